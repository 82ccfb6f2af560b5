// SPDX-License-Identifier: BSL-1.0
// Takes a backup during the faults, and later restores it into a second cluster that has its own.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "synod/adapters/files/sharded_backup.hpp"
#include "synod/sim/detail/disk_testing.hpp"
#include "tests/runtime/sim/shard/coordination_users.hpp"
#include "tests/runtime/sim/shard/setup.hpp"
#include "tests/runtime/sim/shard/workload.hpp"

namespace synod::test::shard_sim {

/// The backup counts as an audit, whose result is what the restored cluster holds. Its file is a
/// real one. Both functions block.
class backup_check {
 public:
  backup_check(shard_world& in, workload& work) : world_(in), work_(work) {}
  backup_check(backup_check const&) = delete;
  backup_check& operator=(backup_check const&) = delete;
  ~backup_check() {
    if (restored_) restored_->kill_all();
  }

  void take(bank_client const& bank) {
    if (!directory_) path_ = directory_.emplace().subdirectory("backups") + "/all";
    std::uint32_t const audit = work_.begin_audit();
    try {
      synod::backup(bank, path_, {world_.up_to(world_.one_in(3) ? milliseconds(300) : seconds(5))});
      world_.count("seen: a backup");
      audit_ = audit;
    } catch (service_error const& failure) {
      world_.count("fault: interrupted backup");
      world_.trace(failure.what());
    }
    work_.end_backup(audit);
  }
  bool has_backup() const { return audit_.has_value(); }

  /// `setup` is that of the first cluster.
  void restore(shard_hosts_setup setup, program which) {
    world_.trace("a second cluster starts");
    setup.options.awaits_restore = true;
    setup.on_start = nullptr;
    setup.machine = describe(which);
    setup.make_state = state_factory_of(which, {}, setup.options.transactions);
    client_ = &restored_.emplace(world_, std::move(setup)).start_client();
    bank_client& bank = bank_.emplace(client_->calls());
    world_.pass(seconds(1));
    for (std::size_t n = world_.below(4); n != 0; --n)
      world_.after(world_.up_to(milliseconds(600)), [this] { crash_a_node(); });
    if (!load(bank)) return;
    auto const tables = bank.query_all(read_shard{}, {seconds(60)});
    if (!tables)
      return world_.violate(std::string{"restore: a query is "} + name_of(tables.status()));
    world_.count("seen: a restore");
    work_.record_audit(*audit_, *tables);
  }
  /// Of the second cluster, after `restore`.
  coordination_users::shard_caller caller() { return {client_, &*bank_}; }

 private:
  static constexpr std::uint64_t year_2200 = 7'258'118'400'000'000;

  /// The operator repeats it until it is done.
  bool load(bank_client& bank) {
    std::string problem;
    for (instant const limit = world_.now() + minutes(2); world_.now() < limit && !world_.is_over();
         world_.pass(milliseconds(200))) {
      duration const timeout = world_.one_in(2) ? world_.up_to(milliseconds(200)) : seconds(20);
      try {
        synod::restore(bank, path_, era_options{.floor = year_2200}, {timeout});
        return true;
      } catch (service_error const& failure) {
        world_.trace(failure.what());
        bool const is_repeated = !std::exchange(problem, failure.what()).empty();
        if (is_repeated && problem.find("been restored") != std::string::npos) return true;
        world_.count("fault: interrupted restore");
      }
    }
    world_.violate("restore: " + problem);
    return false;
  }
  void crash_a_node() {
    std::size_t const id = 1 + world_.below(restored_->nodes().size());
    if (!restored_->at(id).runs()) return;
    world_.trace("node " + std::to_string(id) + " of the second cluster crashes");
    restored_->kill(id, world_.one_in(2));
    world_.after(world_.up_to(seconds(2)), [this, id] { restored_->start(id); });
  }

  shard_world& world_;
  workload& work_;
  std::optional<detail::scratch_directory> directory_;
  std::string path_;
  std::optional<std::uint32_t> audit_;
  std::optional<shard_hosts> restored_;
  shard_process* client_ = nullptr;
  std::optional<bank_client> bank_;
};

}  // namespace synod::test::shard_sim
