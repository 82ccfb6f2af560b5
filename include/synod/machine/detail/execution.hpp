// SPDX-License-Identifier: BSL-1.0
// Runs commands, queries and expiry on a machine and its parts, and enforces their leases.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <type_traits>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/command_scope.hpp"
#include "synod/machine/detail/era.hpp"
#include "synod/machine/detail/typed_checks.hpp"
#include "synod/machine/fallible.hpp"
#include "synod/machine/part.hpp"
#include "synod/reflect/decode.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <class Machine>
concept is_lease_table = requires { typename Machine::lease_table_tag; };
template <class Machine>
concept has_lease_hook =
    requires(Machine& machine, context const& in, lease_id id) { machine.lease_ended(in, id); };

template <class Parts>
inline constexpr bool lists_lease_table = false;
template <class... Parts>
inline constexpr bool lists_lease_table<calls<Parts...>> = (is_lease_table<Parts> || ...);
template <class Machine>
concept has_leases = lists_lease_table<typename routing<Machine>::parts>;

template <class Parts>
inline constexpr bool lists_lease_hook = false;
template <class... Parts>
inline constexpr bool lists_lease_hook<calls<Parts...>> = (has_lease_hook<Parts> || ...);
template <class Machine>
concept needs_leases =
    has_lease_hook<Machine> || lists_lease_hook<typename routing<Machine>::parts>;

template <class Call>
concept names_lease = std::same_as<decltype(Call::lease), lease_id>;

template <class Machine, class F>
void with_lease_table(Machine& machine, F const& f) {
  for_each_part(machine, [&]<class Part>(Part& one) {
    if constexpr (is_lease_table<typename Part::part_type>) f(one.state);
  });
}

/// Calls `f(state, context)` for each part that all nodes have, and then for the machine itself.
template <class Machine, class F>
void for_each_in_context(Machine& machine, context const& in, F const& f) {
  for_each_part(machine, [&](auto& one) {
    if (one.version) f(one.state, context{in.index, in.now, in.session, *one.version});
  });
  f(machine, in);
}

/// Makes `context::has_lease` consult this machine.
class lease_scope {
 public:
  template <class Machine>
  explicit lease_scope(Machine const& machine) {
    with_lease_table(machine, [this]<class Table>(Table const& table) {
      lookup_ = {
          &table,
          [](void const* all, lease_id id) { return static_cast<Table const*>(all)->contains(id); },
          [](void const* all, lease_id id) {
            return const_cast<Table*>(static_cast<Table const*>(all))->stop_renewals(id);
          },
          [](void const* all, lease_id id) { return static_cast<Table const*>(all)->owner_of(id); },
          [](void const* all, lease_id id) { return static_cast<Table const*>(all)->ttl_of(id); }};
      current_leases = &lookup_;
    });
  }
  lease_scope(lease_scope const&) = delete;
  lease_scope& operator=(lease_scope const&) = delete;
  ~lease_scope() { current_leases = outer_; }

 private:
  lease_lookup lookup_{};
  lease_lookup const* outer_ = current_leases;
};

template <class Machine>
void run_lease_hooks(Machine& machine, context const& in) {
  with_lease_table(machine, [&](auto& table) {
    while (!table.ended.empty()) {  // a hook may revoke more
      for (lease_id const id : std::exchange(table.ended, {})) {
        for_each_in_context(machine, in,
                            [&]<class State>(State& one, [[maybe_unused]] context const& own) {
                              if constexpr (has_lease_hook<State>) one.lease_ended(own, id);
                            });
      }
    }
  });
}

/// The machine or part that executes `Call`.
template <class Call>
auto const& state_for(auto const& machine) noexcept {
  auto const& receiver = detail::receiver_of<Call>(machine);
  if constexpr (is_part<std::remove_cvref_t<decltype(receiver)>>) {
    return receiver.state;
  } else {
    return receiver;
  }
}

/// Tells whether a lease belongs to someone other than the caller of the current command.
struct foreign_lease_test {
  lease_lookup const& leases;
  command_caller const& caller;

  bool operator()(lease_id id) const {
    std::uint64_t const owner = leases.owner_of(leases.table, id);
    return owner != 0 && owner != caller.id;
  }
  /// Whether that holds for any lease in the entry's stamp.
  bool finds_in_stamp() const {
    byte_reader from{caller.leases};
    for (lease_id id; from.get(id.value);) {
      if ((*this)(id)) return true;
    }
    return false;
  }
};

/// Whether the state makes this command one for administrators, and its caller is none. The hook
/// `synod_is_administrative(call, is_foreign)` tells that, besides the stamp.
template <class Call>
bool needs_administrator([[maybe_unused]] auto const& machine, [[maybe_unused]] Call const& call) {
  if (current_command == nullptr || !current_command->caller.is_restricted) return false;
  foreign_lease_test const is_foreign{*current_leases, current_command->caller};
  if constexpr (requires {
                  detail::state_for<Call>(machine).synod_is_administrative(call, is_foreign);
                }) {
    if (detail::state_for<Call>(machine).synod_is_administrative(call, is_foreign)) return true;
  }
  return is_foreign.finds_in_stamp();
}

template <class Machine, class Call>
decltype(auto) run_command(Machine& machine, context const& in, Call const& call) {
  if constexpr (has_leases<Machine>) {
    using response = fallible<answer_of<Machine, Call>>;
    lease_scope const scope{machine};
    if (detail::needs_administrator(machine, call)) return response{call_status::permission_denied};
    if constexpr (names_lease<Call>) {
      if (!in.has_lease(call.lease)) return response{call_status::lease_expired};
    }
    response result;
    if constexpr (std::is_void_v<decltype(detail::applied(machine, in, call))>) {
      detail::applied(machine, in, call);
    } else {
      result = detail::applied(machine, in, call);
    }
    detail::run_lease_hooks(machine, in);
    return result;
  } else {
    return detail::applied(machine, in, call);
  }
}

/// The `wake_key` space in which the lease table wakes the ID of a lease that has ended. A wait in
/// this space does not by itself make a query keyed.
inline constexpr wake_key ended_leases{UINT64_MAX};

template <class Machine, class Call>
decltype(auto) run_query(Machine const& machine, Call const& call) {
  auto const& receiver = detail::receiver_of<Call>(machine);
  if constexpr (has_leases<Machine> && names_lease<Call>) {
    using response = blocking<fallible<answer_of<Machine, Call>>>;
    lease_scope const scope{machine};
    if (!context{}.has_lease(call.lease)) return response{call_status::lease_expired};
    auto result = receiver.query(call);
    if constexpr (waits<decltype(result)>) {
      return result.answer() ? response{*result.answer()}
                             : response{wait_on(ended_leases, call.lease)};
    } else {
      return response{std::move(result)};
    }
  } else {
    return receiver.query(call);
  }
}

/// Runs the hook of a machine or part, and that of each `event_history` among its members.
template <class State>
void begin_era_in(State& one, context const& in, era const& begun) {
  if constexpr (is_open<State>) {
    members_of<State>::all_of(one, [&]<class Member>(char const*, [[maybe_unused]] Member& member) {
      if constexpr (requires { typename Member::event_history_tag; }) member.era_began(in, begun);
      return true;
    });
  }
  detail::run_era_hook(one, in, begun);
}
template <class Machine>
void run_era_hooks(Machine& machine, context const& in, era const& begun) {
  lease_scope const scope{machine};
  for_each_in_context(
      machine, in, [&](auto& one, context const& own) { detail::begin_era_in(one, own, begun); });
  detail::run_lease_hooks(machine, in);
}
/// A lost history may have had the parts that come into force now, and issued their first numbers.
/// A part whose `version` may have risen applies its new rules to the era in `synod_catch_up`.
template <class Machine>
void catch_up_with_era(Machine& machine, context const& in, std::uint32_t added_parts) {
  if (current_command == nullptr || current_command->era_floor == 0 || in.index == log_index{})
    return;
  era const current{current_command->era_floor};
  lease_scope const scope{machine};
  for_each_part(machine, [&](auto& one) {
    context const own{in.index, in.now, {}, one.version.value_or(0)};
    if ((added_parts & 1) != 0) detail::begin_era_in(one.state, own, current);
    if constexpr (requires { one.state.synod_catch_up(own, current); })
      one.state.synod_catch_up(own, current);
    added_parts >>= 1;
  });
}

/// In leases and their keys. Further leases that are due end in the next time entry.
inline constexpr std::size_t max_expiry_work = 2048;

/// Leases end first, so that no part hands something to a client whose lease is also due.
template <class Machine>
void run_expiry(Machine& machine, context const& in) {
  lease_scope const scope{machine};
  with_lease_table(machine, [&](auto& table) {
    if (!has_history_rules) return table.expire(in);
    table.expire_some(in, max_expiry_work, [&](lease_id id) {
      std::size_t keys = 0;
      for_each_in_context(machine, in, [&]([[maybe_unused]] auto& one, context const&) {
        if constexpr (requires { one.synod_count_keys(id, max_expiry_work); })
          keys += one.synod_count_keys(id, max_expiry_work);
      });
      return keys;
    });
  });
  detail::run_lease_hooks(machine, in);
  for_each_in_context(machine, in,
                      []<class State>(State& one, [[maybe_unused]] context const& own) {
                        if constexpr (has_own_deadlines<State>) {
                          if (is_lease_table<State> && has_history_rules) return;
                          std::optional<instant> const due = one.next_deadline();
                          if (!due || own.now < *due) return;
                          if constexpr (requires { one.expire(own.now); }) {
                            one.expire(own.now);
                          } else {
                            one.expire(own);
                          }
                        }
                      });
  detail::run_lease_hooks(machine, in);
}

}  // namespace synod::inline SYNOD_ABI::detail
