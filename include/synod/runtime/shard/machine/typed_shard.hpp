// SPDX-License-Identifier: BSL-1.0
// Makes the shards of a typed state machine.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/machine/replay/first_signature.hpp"
#include "synod/runtime/shard/machine/shard_state.hpp"
#include "synod/runtime/shard/machine/transaction_hooks.hpp"
#include "synod/service/detail/call_type.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

template <class Machine, class List = detail::all_calls<Machine>>
class hook_dispatch;

template <class Machine, class... Calls>
class hook_dispatch<Machine, calls<Calls...>> {
  static_assert(sizeof(sharded_report<Machine>) != 0);

 public:
  static constexpr std::array<bool, sizeof...(Calls)> has_hooks{transactional<Calls, Machine>...};
  static constexpr std::array<detail::call_type, sizeof...(Calls)> admission{detail::call_type{
      .number = detail::number_in<Calls>(typename detail::routing<Machine>::lists{}),
      .allowed_when_full = detail::is_allowed_when_full<Calls>(),
      .is_administrative = detail::is_administrative<Calls>,
      .uses_reserve = detail::uses_reserve<Calls>}...};

  static std::size_t run(any_machine& held, hook_phase phase, context const& in, transaction id,
                         byte_view command, std::span<std::byte> out) noexcept {
    context versioned = in;
    versioned.version =
        held.has_agreed() ? held.agreed().in_force.rules : detail::declared_version<Machine>;
    auto const execute = [&](detail::call_terms const& terms) {
      // `held` is mutable, but exposes its value only as const.
      invocation one{const_cast<Machine&>(held.value<Machine>()),
                     phase,
                     versioned,
                     id,
                     command,
                     terms,
                     {out, {}, shard_versions::vote_members(held, command), terms.spill()}};
      std::size_t size = 0;
      bool const is_known = (try_run<Calls>(one, size) || ...);
      return is_known ? size : write_status(call_status::not_understood, out);
    };
    if (!detail::call_translation::may_be_described(command) &&
        !(held.has_agreed() && held.describes_calls())) [[likely]]
      return execute({});
    std::size_t const number = detail::number_of_call(command);
    if (std::ranges::count(admission, number, &detail::call_type::number) == 0) return execute({});
    return detail::translate_call(held.types(), held.agreed(number / detail::numbers_per_list), {},
                                  true, command, out, execute, detail::call_role::vote);
  }

 private:
  struct invocation {
    Machine& whole;
    hook_phase phase;
    context in;
    transaction id;
    byte_view command;
    detail::call_terms const& terms;
    detail::response_sink vote;
  };

  template <class Call>
  static bool try_run([[maybe_unused]] invocation& one, [[maybe_unused]] std::size_t& size) {
    if constexpr (transactional<Call, Machine>) {
      if (detail::number_of_call(one.command) !=
          detail::number_in<Call>(typename detail::routing<Machine>::lists{}))
        return false;
      Call call{};
      detail::call_head head;
      if (detail::get_any_form(one.terms.members_of(one.command), call, head).code != errc::ok)
        return false;
      one.vote.form = head.form;
#if defined(__cpp_exceptions)
      try {
        size = run_phase(one, call);
      } catch (...) {
        detail::thrown_at(one.in, detail::qualified_type_name<Call>(), one.command,
                          hook_name(one.phase));
      }
#else
      size = run_phase(one, call);
#endif
    }
    return transactional<Call, Machine>;
  }
  template <class Call>
  static std::size_t run_phase(invocation const& one, Call const& call) {
    detail::lease_scope const scope{one.whole};
    if (one.phase == hook_phase::prepare) return prepare(one, call);
    if (one.phase == hook_phase::commit) {
      sharding::call_hook<commit_hook>(one.whole, one.in, one.id, call);
    } else {
      sharding::call_hook<abort_hook>(one.whole, one.in, one.id, call);
    }
    detail::run_lease_hooks(one.whole, one.in);
    return 0;
  }
  template <class Call>
  static std::size_t prepare(invocation const& one, Call const& call) {
    if constexpr (detail::has_leases<Machine> && detail::names_lease<Call>) {
      if (!one.in.has_lease(call.lease))
        return write_status(call_status::lease_expired, one.vote.out);
    }
    auto const vote = sharding::call_prepare(one.whole, one.in, one.id, call);
    return vote.done() ? one.vote.write(*vote) : write_status(vote.status(), one.vote.out);
  }
};

/// Every shard starts as a copy of `initial`.
template <class Machine>
state_factory shard_factory(Machine initial = {}, transaction_limits const& limits = {}) {
  return [user = any_machine{typed_machine<Machine>{std::move(initial)}}, limits,
          versions = shard_versions{typed_machine<Machine>::known_versions()}](
             group_id shard, std::uint32_t shards) -> std::unique_ptr<group_state> {
    // Lease IDs derive from index and time, which shards with the same leader may have in common.
    shard_machine_data const skewed{.image_time = {shard}};
    return std::make_unique<shard_state>(
        shard_machine{{shard, shards, limits, &hook_dispatch<Machine>::run,
                       hook_dispatch<Machine>::admission, versions},
                      user,
                      skewed});
  };
}

template <class Machine>
local_program program_of() {
  using dispatch = hook_dispatch<Machine>;
  machine_program own{.versions = typed_machine<Machine>::known_versions()};
  for (std::size_t i = 0; i < dispatch::has_hooks.size(); ++i) {
    if (dispatch::has_hooks[i]) own.transactional.push_back(dispatch::admission[i].number);
  }
  own.signature = signature_of(own.versions, dispatch::has_hooks);
  local_program program{own};
  program.uses_dates = typed_machine<Machine>::synod_date_use != detail::date_use::none;
  program.types = detail::describe_program<Machine, true>();
  if constexpr (detail::is_composed<Machine>) {
    using owners = typename detail::joined_lists<calls<Machine>,
                                                 typename detail::routing<Machine>::parts>::type;
    replay::reduce(program.released, dispatch::has_hooks, owners{},
                   typename detail::routing<Machine>::lists{});
  }
  return program;
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
