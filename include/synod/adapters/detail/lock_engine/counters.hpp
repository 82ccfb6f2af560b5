// SPDX-License-Identifier: BSL-1.0
// Counters by compare-and-swap, with exactly-once writes.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "synod/adapters/detail/lock_engine/counter_record.hpp"
#include "synod/adapters/detail/lock_engine/system.hpp"
#include "synod/adapters/detail/lock_engine/turn.hpp"
#include "synod/adapters/detail/random_bits.hpp"
#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/coordination/counter_machine.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

/// For the client's thread.
class counters {
 public:
  counters(environment& in, server_api& server) : in_(in), server_(server) {}

  task<reply<coordination::counter_value>> get(call_scope& scope, std::string const& name) {
    auto const found = co_await read(scope, name);
    if (!found) co_return found.status();
    co_return coordination::counter_value{found->record.value, visible_version(found->record)};
  }
  task<reply<coordination::counter_change>> add(call_scope& scope,
                                                coordination::counter_calls::add const& call) {
    return write(scope, call.name, &call);
  }
  task<reply<void>> erase(call_scope& scope, std::string const& name) {
    auto const erased = co_await write(scope, name, nullptr);
    co_return erased.status();
  }

 private:
  struct stored {
    counter_record record;
    std::optional<std::uint64_t> server_version;
  };

  static std::uint64_t visible_version(counter_record const& record) {
    return record.exists ? record.version : 0;
  }
  task<reply<stored>> read(call_scope& scope, std::string const& name) {
    auto const found = co_await server_.read_counter(scope, name);
    if (!found) co_return found.status();
    auto const record = found->version ? parse_counter(found->text) : counter_record{};
    if (!record)
      co_return in_.fail(call_status::invalid_argument, "a counter's key has other data");
    co_return stored{*record, found->version};
  }
  /// Erases if `addition` is null.
  static reply<counter_record> successor(counter_record next,
                                         coordination::counter_calls::add const* addition) {
    if (addition == nullptr) {
      next.value = 0;
    } else if (addition->expected_version && addition->expected_version != visible_version(next)) {
      return call_status::conflict;
    } else if (SYNOD_ADD_OVERFLOW(next.value, addition->amount, &next.value)) {
      return call_status::overflow;
    }
    next.exists = addition != nullptr;
    ++next.version;
    if (next.writers.size() == counter_record::max_writers) next.writers.pop_back();
    next.writers.insert(next.writers.begin(), random_bits());
    return next;
  }
  task<reply<coordination::counter_change>> write(
      call_scope& scope, std::string const& name,
      coordination::counter_calls::add const* addition) {
    turn const place(turns_, name);
    co_await scope.wait(place.has_come());
    coordination::counter_change change;
    std::uint64_t my_id = 0;
    bool is_uncertain = false;
    for (std::uint64_t conflicts = 1; scope.is_active(); ++conflicts) {
      instant const began = scope.now();
      auto const old = co_await read(scope, name);
      auto const winner = old ? writer_of(old->record, change.version) : std::nullopt;
      if (winner == my_id) co_return change;
      if (is_uncertain && !winner) co_return call_status::unknown;
      is_uncertain = false;
      if (!old) co_return old.status();
      if (addition == nullptr && !old->record.exists) co_return change;
      auto const next = successor(old->record, addition);
      if (!next) co_return next.status();
      if (!scope.is_active()) break;
      change = {old->record.value, next->value, next->version};
      my_id = next->writers.front();
      versioned_text const text{format_counter(*next), old->server_version};
      auto const outcome = co_await server_.swap_counter(scope, name, text);
      if (!outcome) co_return outcome.status();
      if (*outcome == swap_outcome::written) co_return change;
      is_uncertain = *outcome == swap_outcome::uncertain;
      // A random number of round trips thins out a crowd.
      duration const round_trip = std::min(scope.now() - began, milliseconds(50));
      duration const pause{random_bits() %
                           (round_trip.ns * std::min(conflicts, std::uint64_t{4}) + 1)};
      if (!is_uncertain) co_await scope.sleep(pause);
    }
    co_return is_uncertain ? call_status::unknown : scope.status();
  }
  /// Nothing if the record does not reach back to that version.
  static std::optional<std::uint64_t> writer_of(counter_record const& record,
                                                std::uint64_t version) {
    if (version == 0 || record.version - version >= record.writers.size()) return std::nullopt;
    return record.writers[static_cast<std::size_t>(record.version - version)];
  }

  environment& in_;
  server_api& server_;
  turn_table turns_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
