// SPDX-License-Identifier: BSL-1.0
// The two versions of the simulated program. The second adds the coordination machines, and grows
// its records.
#pragma once

#include <cstdint>
#include <optional>

#include "synod/coordination/counter_machine.hpp"
#include "synod/coordination/lock_machine.hpp"
#include "synod/coordination/queue_machine.hpp"
#include "synod/coordination/registry_machine.hpp"
#include "synod/coordination/store_machine.hpp"
#include "synod/runtime/shard/machine/shard_state.hpp"
#include "synod/runtime/shard/machine/typed_shard.hpp"
#include "synod/shard/sharded.hpp"
#include "tests/runtime/sim/grown_records.hpp"
#include "tests/runtime/sim/shard/ledger.hpp"

namespace synod::test::shard_sim {

struct plain_bank {
  using calls = calls_with_parts<>;

  part<ledger> accounts{};
  sim_records::record_map<sim_records::first_record> records{{0, {1}}, {1, {2}}};
};

struct coordinated_bank {
  using calls = calls_with_parts<>;
  static constexpr std::uint32_t version = 1;

  static constexpr synod::calendar calendar{};

  part<ledger> accounts{};
  sim_records::record_map<sim_records::grown_record> records{{0, {1}}, {1, {2}}};
  std::optional<calendar_time> next_record{};
  part<lease_table> leases{};
  part<coordination::store_machine> store{};
  part<coordination::lock_machine> locks{{.max_ttl = seconds(5)}};
  part<coordination::queue_machine> queues{};
  part<coordination::counter_machine> counters{};
  part<coordination::registry_machine> services{};

  void migrate(migration_step const&) {
    migrate_records(records);
    next_record = calendar_time{std::chrono::milliseconds{detail::simulated_unix_ms + 5000}};
  }
  std::optional<instant> next_deadline() const {
    return next_record ? std::optional{calendar.deadline(*next_record)} : std::nullopt;
  }
  void expire(instant) {
    if (!next_record || calendar.now() < *next_record) return;
    write_record(records, version, 3);
    next_record.reset();
  }
};

/// It works with nodes of both versions.
struct bank_client : sharded<coordinated_bank> {
  explicit bank_client(runtime::sharding::shard_calls& to) : sharded(to) {}
};

enum class program : std::uint8_t { plain, coordinated };

runtime::sharding::local_program describe(program which);
runtime::sharding::state_factory state_factory_of(program which, ledger initial,
                                                  transaction_limits const& limits);
program program_in(runtime::sharding::shard_state const& state);
ledger const& ledger_in(runtime::sharding::shard_state const& state);

}  // namespace synod::test::shard_sim
