// SPDX-License-Identifier: BSL-1.0
// `indexed_log` keeps the laws of a store, its format, and its data when the disk fails.
#include "synod/store/indexed_log.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "examples/bare_core/host.hpp"
#include "synod/replica.hpp"
#include "synod/replica/core_host.hpp"
#include "synod/store/check_storage.hpp"
#include "tests/packaging/compatibility/fixtures/indexed_log_1.hpp"
#include "tests/support/catch.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
using namespace synod;

namespace {

struct test_disk {
  tutorial::records synced;
  int calls_left = -1;  // until one call fails
};

class transaction {
 public:
  explicit transaction(test_disk& disk) : disk_(&disk), open_(disk.synced) {}

  bool put(std::uint64_t key, std::span<std::byte const> bytes) {
    return works() && open_.put(key, bytes);
  }
  bool get(std::uint64_t key, std::vector<std::byte>& found) {
    return works() && open_.get(key, found);
  }
  bool erase(std::uint64_t first, std::uint64_t last) {
    return works() && open_.erase(first, last);
  }
  bool sync() {
    if (!works()) return false;
    disk_->synced = open_;
    return true;
  }

 private:
  bool works() { return disk_->calls_left-- != 0; }

  test_disk* disk_;
  tutorial::records open_;
};
using store = indexed_log<transaction>;
static_assert(snapshot_store<store> && fallible_store<store>);

struct on_store : raft::with<option::storage<store>> {};
struct no_peers {
  void send(node_id /*to*/, raft::message const& /*message*/, payload /*data*/) noexcept {}
};
struct idle_machine {
  std::size_t apply(log_index /*at*/, std::span<std::byte const> /*command*/,
                    std::span<std::byte> /*out*/) noexcept {
    return 0;
  }
  std::uint64_t fingerprint() const noexcept { return 0; }
  bool operator==(idle_machine const&) const = default;
};
struct deaf_handler {
  void on_answer(ticket /*id*/, answer const& /*what*/) noexcept {}
};

std::vector<std::byte> state_frame() {
  std::vector<std::byte> frame(frame_overhead + 3, std::byte{'s'});
  (void)seal_frame(1, 3, frame);
  return frame;
}

/// Leaves "b" and "c" at 3 and 4, and a snapshot at 3. Returns whether that write was completed.
bool fill(store& log) {
  membership who;
  who.add_voter({1});
  if (!log.bootstrap(who) || !log.recover()) return false;
  std::vector<std::byte> entries(3 * framed_bytes(1));
  for (std::size_t i = 0; i < 3; ++i)
    frame_entry(std::as_bytes(std::span{"abc"}).subspan(i, 1), &entries[i * framed_bytes(1)]);
  log_batch batch;
  batch.hard.words = {5, 6, 7};
  batch.entries = {{{2}, {5}}, {4}};
  log.write(batch, {entries, 3}, {{1}, 1});
  if (!log.poll({})) return false;
  log.keep_snapshot({{{3}, {5}}, who, state_frame().size()}, state_frame());
  log.compact({2});
  (void)log.recover();
  return true;
}

/// Whether the store opens, and has what `fill` left.
bool is_whole(test_disk& disk) {
  store log{disk};
  auto const recovered = log.recover();
  if (!recovered) return false;
  auto const entries = log.read({{{3}, {5}}, {4}});
  auto const saved = log.read_snapshot({{{3}, {5}}, 0, 27, 27});
  REQUIRE(log.failure().has_value() == (!entries || !saved));
  if (log.failure()) return false;
  CHECK(std::string(reinterpret_cast<char const*>(entries->bytes.data()), 10) ==
        std::string("\1\0\0\0b\1\0\0\0c", 10));
  CHECK(std::vector(saved->begin(), saved->end()) == state_frame());
  CHECK((recovered->life == life{3} && recovered->hard.words[2] == 7 &&
         recovered->commit == log_index{3}));
  CHECK(log.base() == log_position{{2}, {5}});
  CHECK(log.configuration_before({5}).value().who.members.size() == 1);
  return true;
}

test_disk released_disk() {
  test_disk disk;
  for (auto const& [key, hex] : fixture::indexed_log_1) {
    for (std::size_t i = 0; i < hex.size(); i += 2)
      disk.synced.all[key].push_back(
          static_cast<std::byte>(std::stoi(std::string{hex.substr(i, 2)}, nullptr, 16)));
  }
  return disk;
}

}  // namespace

TEST_CASE("indexed_log keeps every law, with restarts and crashes") {
  std::map<std::uint64_t, test_disk> disks;
  auto const open = [&](std::uint64_t number) { return store{disks[number]}; };
  storage_report const report =
      check_storage(open, [](store& /*loses its transaction*/) {}, {.seed = GENERATE(1U, 2U)});
  INFO(report);
  CHECK(report);
  CHECK(report.not_exercised.empty());
}

TEST_CASE("the tutorial's storage serves check_storage and core_host too") {
  CHECK(check_storage<tutorial::disk>());
  struct no_network {
    void send(node_id /*to*/, tutorial::wire::message const& /*message*/,
              payload /*data*/) noexcept {}
  };
  struct deaf {
    void read_ready(ticket /*id*/, log_index /*at*/) noexcept {}
    void read_failed(ticket /*id*/, refusal /*kind*/, std::optional<node_id> /*leader*/) noexcept {}
  };
  tutorial::disk disk;
  membership alone;
  alone.add_voter({1});
  REQUIRE(disk.bootstrap(alone));
  core_host<tutorial::core, tutorial::disk, no_network> host{
      disk.start<tutorial::core>({.self = {1}}, {}).value(), disk, {}};
  host.step(timer_expired{}, {}, {}, deaf{});
  host.complete_writes({}, deaf{});
  CHECK(host.core().commit() == log_index{2});
}

TEST_CASE("a replica stops with the store's error when it cannot read a committed entry") {
  test_disk disk;
  store log{disk};
  membership alone;
  alone.add_voter({1});
  REQUIRE(log.bootstrap(alone));
  deaf_handler handler;
  auto node = replica<raft::core<on_store>, no_peers, idle_machine, deaf_handler>::start(
                  {.self = {1}}, log, {}, {}, handler, {})
                  .value();
  for (int i = 0; i < 4; ++i) node.poll({});
  std::vector<std::byte> const entry(framed_bytes(0));
  node.propose({entry, 1}, {});
  REQUIRE(log.run_at({3}));
  disk.calls_left = 2;  // the header and the sync
  node.poll({});
  CHECK(std::string{node.stopped().what} == "indexed_log: get failed");
}

TEST_CASE("indexed_log reads and writes format 1") {
  test_disk written;
  store log{written};
  REQUIRE(fill(log));
  test_disk released = released_disk();
  CHECK(written.synced.all == released.synced.all);
  CHECK(is_whole(released));
}

TEST_CASE("indexed_log notices each damaged, misplaced or missing record") {
  for (auto const& [key, hex] : fixture::indexed_log_1) {
    for (std::size_t at = 0; at < hex.size() / 2; ++at) {
      test_disk disk = released_disk();
      disk.synced.all[key][at] ^= std::byte{4};
      REQUIRE_FALSE(is_whole(disk));
    }
    test_disk missing = released_disk();
    missing.synced.all.erase(key);
    CHECK_FALSE(is_whole(missing));
    test_disk misplaced = released_disk();
    misplaced.synced.all[key] = misplaced.synced.all[key == 4 ? 3 : 4];
    CHECK_FALSE(is_whole(misplaced));
  }
}

TEST_CASE("after each failure of the disk, indexed_log stops and has lost no completed write") {
  for (int calls = 0;; ++calls) {
    test_disk disk{{}, calls};
    store log{disk};
    bool const has_completed = fill(log);
    if (disk.calls_left >= 0) break;
    REQUIRE(log.failure());
    CHECK_FALSE(log.next_completion());
    store reopened{disk};
    REQUIRE(reopened.recover());
    CHECK(reopened.read({{{4}, {5}}, {4}}).has_value() == has_completed);
  }
}
// NOLINTEND(bugprone-chained-comparison)
