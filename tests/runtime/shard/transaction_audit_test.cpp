// SPDX-License-Identifier: BSL-1.0
#include "synod/runtime/shard/recovery/transaction_audit.hpp"

#include <set>
#include <string>
#include <vector>

#include "tests/support/catch.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
TEST_CASE("a recovery lists a transaction that an intact decider can still commit") {
  namespace sharding = synod::runtime::sharding;
  bool const is_aborted = GENERATE(false, true);
  bool const is_other_lost = GENERATE(false, true);
  sharding::replica_report decider{.has_all_transactions = true};
  decider.transactions.push_back(
      {.id = {1, 2}, .decider = 0, .keys = {"ann"}, .is_aborted = is_aborted});
  sharding::replica_report const other{.has_all_transactions = true};

  sharding::transaction_audit audit;
  audit.add_shard(0, &decider, false);
  audit.add_shard(1, is_other_lost ? nullptr : &other, is_other_lost);
  sharding::recovery_history history;
  audit.add_to(history, {});

  REQUIRE(history.torn.size() == (is_other_lost && !is_aborted ? 1U : 0U));
  for (auto const& each : history.torn) {
    CHECK_FALSE(each.is_certain);
    CHECK(each.keys.at(0) == std::vector<std::string>{"ann"});
  }
}

TEST_CASE("a recovery lists a transaction whose prepare has not reached its intact decider") {
  namespace sharding = synod::runtime::sharding;
  sharding::replica_report const decider{.has_all_transactions = true};
  sharding::replica_report writer{.has_all_transactions = true};
  writer.transactions.push_back({.id = {1, 2}, .decider = 0, .keys = {"bob"}});

  sharding::transaction_audit audit;
  audit.add_shard(0, &decider, false);
  audit.add_shard(1, &writer, false);
  audit.add_shard(2, nullptr, true);
  sharding::recovery_history history;
  audit.add_to(history, {});

  REQUIRE(history.torn.size() == 1);
  CHECK_FALSE(history.torn[0].is_certain);
  CHECK(history.torn[0].keys.at(1) == std::vector<std::string>{"bob"});
}

TEST_CASE("a torn transaction names the shards that lack it only if no other one can") {
  namespace sharding = synod::runtime::sharding;
  using shards = std::set<sharding::group_id>;
  sharding::group_id const also_lost = GENERATE(0U, 3U);  // only a higher shard can be a writer
  sharding::replica_report writer{.has_all_transactions = true};
  writer.transactions.push_back(
      {.id = {1, 2}, .decider = 1, .keys = {"bob"}, .is_committed = true});

  sharding::transaction_audit audit;
  audit.add_evidence(writer);
  audit.add_shard(1, nullptr, true);
  audit.add_shard(2, &writer, false);
  audit.add_shard(also_lost, nullptr, true);
  sharding::recovery_history history;
  audit.add_to(history, {});

  REQUIRE(history.torn.size() == 1);
  CHECK(history.torn[0].is_certain);
  CHECK(history.torn[0].missing_from == (also_lost == 0 ? shards{1} : shards{}));
}
// NOLINTEND(bugprone-chained-comparison)
