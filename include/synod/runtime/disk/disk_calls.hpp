// SPDX-License-Identifier: BSL-1.0
// The part of a machine on disk that depends on its type: its calls and its hooks.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/type_name.hpp"
#include "synod/machine/calls.hpp"
#include "synod/machine/detail/context.hpp"
#include "synod/machine/detail/disk_machine.hpp"
#include "synod/machine/detail/disk_machine_hooks.hpp"
#include "synod/machine/detail/era.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/runtime/disk/disk_holder.hpp"
#include "synod/runtime/disk/disk_worker.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// A typed machine without state, which passes its calls on to the current database.
template <class Machine>
struct disk_calls {
  static_assert(sizeof(detail::machine_report<Machine>) != 0);
  static_assert(
      !requires(Machine const& m, detail::status_report& to) { m.synod_report(to); },
      "disk_machine: tables on the status page need a state machine in memory");

  using synod_checked_wrapper = void;
  static constexpr detail::date_use synod_date_use = detail::date_use_of<Machine>();
  using calls = typename Machine::calls;
  static constexpr auto version = [] {
    if constexpr (has_version<Machine>) {
      return std::uint32_t{Machine::version};
    } else {
      return nullptr;
    }
  }();

  /// After an exception the node stops, and the response is dropped.
  template <command_of<Machine> Call>
  auto apply(context const& in, Call const& call) {
    using response = typename detail::answer_type<Machine, Call>::type;
    auto const run = [&]() -> decltype(auto) { return detail::applied(machine(), in, call); };
    if constexpr (std::is_void_v<response>) {
      attempt<Call>(run);
    } else {
      response said{};
      attempt<Call>([&] { said = run(); });
      return said;
    }
  }

  template <question_of<Machine> Call>
  auto query(Call const& call) const {
    try {
      return std::as_const(machine()).query(call);
    } catch (...) {
      current_database->note_failed_query(detail::qualified_type_name<Call>());
      throw;
    }
  }

  std::optional<instant> next_deadline() const
    requires detail::has_own_deadlines<Machine>
  {
    std::optional<instant> due;
    current_database->attempt("next_deadline", [&] { due = machine().next_deadline(); });
    return due;
  }

  void expire(context const& in)
    requires detail::has_own_deadlines<Machine>
  {
    current_database->attempt("expire", [&] { detail::run_expiry(machine(), in); });
  }

  void era_began(context const& in, era const& begun) {
    current_database->attempt("era_began", [&] { detail::run_era_hook(machine(), in, begun); });
  }

  /// True outside the database's thread; see `disk_holder::allows_when_full`.
  template <class Call>
  bool allowed_when_full(Call const& call) const
    requires detail::judges_when_full<Machine, Call>
  {
    if (current_database == nullptr) return true;
    bool is_allowed = false;
    current_database->attempt("allowed_when_full", [&] {
      is_allowed = bool{std::as_const(machine()).allowed_when_full(call)};
    });
    return is_allowed;
  }

 private:
  template <class Call>
  static void attempt(auto const& action) noexcept {
    if (current_database->has_failed()) return;
    current_database->command_failure =
        guarded_database::failure_of(detail::qualified_type_name<Call>(), action);
  }
  static Machine& machine() noexcept { return static_cast<Machine&>(current_database->machine()); }
};

template <class Machine>
disk_hooks hooks_of() noexcept {
  disk_hooks found;
  if constexpr (detail::lists_limits<Machine>) {
    found.visit_limits = [](disk_machine& one, limit_visitor const& visit) {
      detail::visit_limits_of(static_cast<Machine&>(one), visit);
    };
  }
  if constexpr (detail::reports_free_space<Machine>) {
    found.available_bytes = [](disk_machine& one) {
      return std::optional<std::uint64_t>(static_cast<Machine&>(one).available_bytes());
    };
  }
  if constexpr (detail::migrates<Machine>) {
    found.migrate = [](disk_machine& one,
                       migration_step const& step) -> std::optional<std::string> {
      return static_cast<Machine&>(one).migrate(step);
    };
  }
  if constexpr (detail::imports<Machine>) {
    using in_memory = typename Machine::imports_from;
    found.make_in_memory = [] { return any_machine{typed_machine<in_memory>{}}; };
    found.import_state = [](disk_machine& one, any_machine const& from) {
      static_cast<Machine&>(one).import_state(from.value<in_memory>());
    };
  }
  return found;
}

/// The database is not opened yet.
template <class Machine>
any_machine erase_on_disk(database_source source) {
  auto const host = std::make_shared<disk_host>(std::move(source), hooks_of<Machine>());
  return any_machine{std::make_unique<disk_holder>(
      host, host->database, any_machine{typed_machine<disk_calls<Machine>>{}})};
}

}  // namespace synod::inline SYNOD_ABI::runtime
