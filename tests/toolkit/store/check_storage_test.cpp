// SPDX-License-Identifier: BSL-1.0
// The storage conformance check accepts correct stores, and rejects wrong ones by the right law.
#include "synod/store/check_storage.hpp"

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/support/catch.hpp"
#include "tests/toolkit/store/faulty_store.hpp"

using namespace synod;
using namespace synod::test;

namespace {

storage_report run_with(store_defect defect, storage_check_options options = {}) {
  options.timeout = milliseconds(1);  // the simulated disk needs no real time
  std::map<std::uint64_t, faulty_store::disk> disks;
  auto const open = [&](std::uint64_t n) {
    return faulty_store(disks.try_emplace(n, memory_log(milliseconds(3))).first->second, defect);
  };
  return check_storage(open, [](faulty_store& store) { store.crash(); }, options);
}

// The least that the check accepts: synchronous writes, no payloads to read, no snapshots.
struct bare_store : private memory_log {
  using memory_log::base;
  using memory_log::bootstrap;
  using memory_log::configuration_before;
  using memory_log::fits;
  using memory_log::recover;
  using memory_log::run_at;
  using memory_log::write;
};

// Uses the freedoms of the contract: reverse completions, one entry per read, a short recovery.
struct unusual_store : memory_log {
  std::vector<completion> ready;

  std::optional<completion> poll(instant now) noexcept {
    while (auto const done = memory_log::poll(now)) ready.push_back(*done);
    if (ready.empty()) return std::nullopt;
    completion const newest = ready.back();
    ready.pop_back();
    return newest;
  }
  log_index fits(log_index first, log_index, std::uint64_t) const noexcept { return first; }
  result<recovered_log> recover() {
    recovered_log log = *memory_log::recover();
    if (!log.runs.empty()) log.runs = log.runs.last(1);
    if (!log.configurations.empty()) log.configurations = log.configurations.last(1);
    return log;
  }
};

}  // namespace

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
TEST_CASE("check_storage: memory_log passes, and the report lists the untested laws", "[R24]") {
  storage_report const report = check_storage<memory_log>({.seed = 5});
  CHECK(report);
  CHECK(to_text(report) == "storage check passed: " + std::to_string(report.operations) +
                               " operations, seed 5\n"
                               "  not exercised: durability (open takes no disk number)\n"
                               "  not exercised: crash (no crash hook)");
}

TEST_CASE("check_storage: a volatile store with slow syncs, short pieces and crashes passes") {
  using store = crashable<memory_log>;
  CHECK(check_storage([] { return std::make_unique<store>(memory_log(hours(1), 64)); },
                      [](store& one) { one.crash(0); }));
}

TEST_CASE("check_storage: the freedoms of the contract are accepted") {
  CHECK(check_storage<unusual_store>());
}

TEST_CASE("check_storage: a minimal store is checked as far as it goes") {
  storage_report const report = check_storage<bare_store>();
  CHECK(report);
  CHECK(report.exercised(storage_law::truncation));
  CHECK_FALSE(report.exercised(storage_law::read));
  CHECK_FALSE(report.exercised(storage_law::completion));
  CHECK_FALSE(report.exercised(storage_law::compaction));
}

TEST_CASE("check_storage: the fixed sequence alone exercises every law") {
  storage_report const report = run_with(store_defect::none, {.rounds = 0});
  CHECK(report);
  CHECK(report.not_exercised.empty());
}

TEST_CASE("check_storage: each defect violates its law") {
  using enum store_defect;
  using law = storage_law;
  std::map<law, std::vector<store_defect>> const defects{
      {law::bootstrap, {bootstraps_twice}},
      {law::append, {run_past_the_end, narrows_terms}},
      {law::truncation, {ignores_truncation, truncates_one_late}},
      {law::configurations, {inclusive_configuration, drops_auto_leave}},
      {law::read, {ignores_skip, borrows_payload, reuses_read_buffer}},
      {law::stale_read, {read_ignores_term}},
      {law::fits, {fits_ignores_limit, fits_excludes_limit, fits_nothing}},
      {law::bytes_of, {sizes_without_prefix}},
      {law::completion,
       {never_completes, completes_forever, completes_only_newest, hides_next_completion,
        always_due}},
      {law::boot_count, {constant_life}},
      {law::hard_state, {forgets_vote, saves_vote_only_with_term}},
      {law::recovery, {commits_everything, recovers_no_runs, recovers_old_configuration}},
      {law::durability, {starts_empty}},
      {law::crash, {completes_before_sync, tears_writes}},
      {law::snapshot_install, {install_drops_suffix}},
      {law::snapshot_keep, {ignores_own_snapshot}},
      {law::snapshot_read, {ignores_snapshot_offset, serves_any_snapshot}},
      {law::snapshot_checksum, {hides_corruption}},
      {law::compaction, {never_compacts}},
  };
  for (std::uint64_t seed = 1; seed <= 2; ++seed) {
    CHECK(run_with(none, {.seed = seed}));
    for (auto const& group : defects) {
      for (store_defect const defect : group.second) {
        storage_report const report = run_with(defect, {.seed = seed});
        INFO("defect " << static_cast<int>(defect) << ": " << report);
        REQUIRE(report.violation.has_value());
        CHECK(report.violation->law == group.first);
        CHECK(report.violation->expected != report.violation->actual);
      }
    }
  }
}

TEST_CASE("check_storage: a violation names the law, the operation and both values") {
  CHECK(to_text(run_with(store_defect::ignores_truncation)) ==
        "storage law 'truncation' violated: truncate_from removes that entry and all later ones, "
        "before the append\n"
        "  after:    write(hard state, truncate_from 11)\n"
        "  call:     run_at(3)\n"
        "  expected: entries 3 to 10 of term 1 (payload)\n"
        "  actual:   entries 3 to 16 of term 1 (payload)\n"
        "  seed 1, disk 0, operation 27");
}

TEST_CASE("check_storage: a store that fails to open or is not empty is reported") {
  auto const opening = [](result<memory_log> const& outcome) {
    return check_storage([&] { return outcome; }).violation.value();
  };
  CHECK(opening(error{errc::write_failed, "disk full"}).actual == "disk full");
  memory_log used;
  membership who;
  who.add_voter({1});
  REQUIRE(used.bootstrap(who));
  CHECK(opening(used).law == storage_law::open);
  CHECK_FALSE(check_storage([] { return std::optional<memory_log>(); }));
}

TEST_CASE("check_storage: the seed determines the operations") {
  static std::string traced;
  auto const trace_of = [](std::uint64_t seed) {
    auto const record = [](char const* operation) { traced += operation; };
    CHECK(run_with(store_defect::none, {.seed = seed, .rounds = 1, .steps = 20, .trace = record}));
    return std::exchange(traced, {});
  };
  std::string const first = trace_of(1);
  CHECK(trace_of(1) == first);
  CHECK(trace_of(2) != first);
}
// NOLINTEND(bugprone-chained-comparison)
