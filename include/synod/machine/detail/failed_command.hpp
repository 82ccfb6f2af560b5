// SPDX-License-Identifier: BSL-1.0
// Reports a committed command that a node cannot execute, and finds the operator's rejection of it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <exception>
#include <new>
#include <span>
#include <string>
#include <string_view>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/error.hpp"
#include "synod/machine/detail/call_encoding.hpp"
#include "synod/machine/detail/command_scope.hpp"
#include "synod/machine/detail/context.hpp"
#include "synod/machine/detail/schema_mismatch.hpp"
#include "synod/reflect/fingerprint.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// If set, a command that throws halts its `sessions` and does not end the program. That state must
/// then be discarded: it is a copy, or belongs to a simulated node.
SYNOD_SHARED inline thread_local bool halts_after_throw = false;

inline bool is_checked_command() noexcept {
  return current_command != nullptr && current_command->is_checked;
}

/// Of the execution that `take_rejection` has counted last. Requires a `current_command`.
inline command_id identify_command(context const& in, std::span<std::byte const> call) noexcept {
  fingerprint_fold fold;
  fold.number(in.session.value);
  fold.number(current_command->executions);
  fold.add(call);
  return {current_command->shard, current_command->index, static_cast<std::uint32_t>(fold.value())};
}

SYNOD_NOINLINE inline bool match_rejection(context const& in,
                                           std::span<std::byte const> call) noexcept {
  if (current_command->failure.code != errc::ok) return true;  // the state is damaged
  for (command_id const& each : *current_command->rejected) {
    if (each.index == current_command->index && each == identify_command(in, call))
      return current_command->needs_snapshot = true;
  }
  return false;
}
/// Whether the caller must skip this execution.
inline bool take_rejection(context const& in, std::span<std::byte const> call) noexcept {
  if (current_command == nullptr) return false;
  ++current_command->executions;
  return current_command->rejected != nullptr && match_rejection(in, call);
}

/// A sentence with the command's ID, for `failed_command_in` too; empty outside a node. It
/// allocates nothing.
struct rejection_advice {
  char text[224] = {};

  rejection_advice(context const& in, std::span<std::byte const> call) noexcept {
    if (!is_checked_command()) return;
    std::snprintf(text, sizeof text,
                  ". To skip this command if every member fails at it, run `synod-log reject "
                  "DIRECTORY %s` for each node (docs/data-safety.md)",
                  command_id_text{identify_command(in, call)}.text);
  }
};

#if defined(__cpp_exceptions)
/// In the handler of an exception from a command. Ends the program, unless `halts_after_throw`.
SYNOD_COLD SYNOD_NOINLINE inline void thrown_at(context const& in, std::string_view name,
                                                std::span<std::byte const> call,
                                                char const* hook = "apply") noexcept {
  char text[896];
  name = name.substr(0, 250);
  auto const blame_command = [&](char const* what) {
    std::snprintf(text, sizeof text,
                  "machine: %s(%.*s) threw %.200s. This node aborts at this log entry, also "
                  "after a restart, until the program is fixed%s",
                  hook, static_cast<int>(name.size()), name.data(), what,
                  rejection_advice{in, call}.text);
  };
  try {
    throw;
  } catch (std::bad_array_new_length const& thrown) {
    blame_command(thrown.what());
  } catch (std::bad_alloc const&) {
    std::snprintf(
        text, sizeof text,
        "machine: out of memory in %s(%.*s) %s. Give this node more memory, and restart it", hook,
        static_cast<int>(name.size()), name.data(),
        is_checked_command() ? command_id_text{identify_command(in, call)}.text : "");
  } catch (std::exception const& thrown) {
    blame_command(thrown.what());
  } catch (...) {
    blame_command("something");
  }
  if (!halts_after_throw || current_command == nullptr)
    violated(error{errc::broken_invariant, text, in.index.value}, {});
  if (current_command->failure.code == errc::ok)
    current_command->failure = {errc::broken_invariant, kept_text(text), in.index.value};
  current_command->needs_snapshot = true;
}
#endif

/// Returns the error of `migrate`, if it throws.
error try_migration(auto const& migrate) noexcept {
  // A later program may lack the migration.
  if (current_command != nullptr) current_command->needs_snapshot = true;
#if defined(__cpp_exceptions)
  std::string what = "something";
  try {
    return migrate(), error{};
  } catch (std::bad_alloc const&) {
    return {errc::broken_invariant,
            "machine: out of memory in migrate. Give this node more memory, and restart it"};
  } catch (std::exception const& thrown) {
    what = thrown.what();
  } catch (...) {  // NOLINT(bugprone-empty-catch): reported below
  }
  return {errc::broken_invariant,
          kept_text("machine: migrate threw " + what.substr(0, 200) + "; fix it, and restart")};
#else
  return migrate(), error{};
#endif
}

/// `call` has the agreed types, and a node has decoded it before it was logged.
SYNOD_COLD inline error undecodable_command(context const& in, std::span<std::byte const> call,
                                            program_types types) {
  std::size_t const number = number_of_call(call);
  return {errc::unknown,
          kept_text("machine: a committed " +
                    call_text(types, number / numbers_per_list, number % numbers_per_list) +
                    " no longer decodes: has the order or equality of a map's keys changed? Run "
                    "the previous program" +
                    rejection_advice{in, call}.text),
          in.index.value};
}

}  // namespace synod::inline SYNOD_ABI::detail
