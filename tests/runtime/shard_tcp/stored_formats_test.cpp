// SPDX-License-Identifier: BSL-1.0
// The directories and the backups of compatibility/fixtures/write_sharded.cpp and
// write_diverged.cpp.
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <vector>

#include "synod/adapters/files/sharded_backup.hpp"
#include "synod/service.hpp"
#include "synod/shard/store.hpp"
#include "synod/sharded_service.hpp"
#include "tests/packaging/compatibility/fixtures/inventory.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/free_port.hpp"
#include "tests/support/stored_fixture.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace {

namespace co = synod::coordination;
using store_node = synod::sharded_service<synod::with_leases<co::store_machine>>;
using descriptions = std::vector<std::string>;

constexpr std::uint32_t shard_count = 4;

/// Shard, key, value, create revision, mod revision and version.
descriptions stored_keys() {
  return {"0 large x... 2 2 1",     "0 log/0 new 5 6 2",       "0 log/4 new 5 6 2",
          "0 log/5 new 5 6 2",      "0 log/leased held 7 7 1", "0 snapshot/2 new 3 4 2",
          "0 snapshot/4 new 3 4 2", "1 log/2 new 5 6 2",       "1 snapshot/0 new 2 3 2",
          "1 snapshot/6 new 2 3 2", "1 snapshot/7 new 2 3 2",  "1 snapshot/leased held 4 4 1",
          "2 log/6 new 6 7 2",      "2 log/7 new 6 7 2",       "2 snapshot/3 new 2 3 2",
          "3 log/1 new 4 5 2",      "3 log/3 new 4 5 2",       "3 snapshot/1 new 2 3 2",
          "3 snapshot/5 new 2 3 2"};
}
descriptions stored_keys_without(std::uint32_t shard) {
  descriptions keys = stored_keys();
  std::erase_if(keys, [&](std::string const& each) { return std::stoul(each) == shard; });
  return keys;
}
constexpr std::int64_t stored_revisions[shard_count] = {7, 8, 7, 5};

std::string description_of(std::uint32_t shard, co::key_value const& item) {
  std::string text = std::to_string(shard) + " " + item.key + " ";
  text += item.value == std::string(40'000, 'x') ? "x..." : item.value;
  for (std::int64_t const number : {item.create_revision, item.mod_revision, item.version})
    text += " " + std::to_string(number);
  return text;
}

descriptions keys_of(store_node& node, std::uint32_t except_shard = shard_count) {
  descriptions found;
  for (std::uint32_t shard = 0; shard < shard_count; ++shard) {
    if (shard == except_shard) continue;
    for (co::key_value const& item : co::sharded_store{node}.shard(shard).scan(co::prefix(""))) {
      if (!item.key.starts_with("written/")) found.push_back(description_of(shard, item));
    }
  }
  return found;
}

void check_contents(store_node& node) {
  CHECK(keys_of(node) == stored_keys());
  for (std::string const key : {"snapshot/leased", "log/leased"}) {
    synod::lease_id const lease = co::sharded_store{node}.get(key).value().value().lease;
    CHECK(node.at(key).call(synod::describe_lease{lease}).value().ttl == synod::hours(1000));
  }
}

void check_history(store_node& node) {
  co::sharded_store const db{node};
  for (std::string const key : {"snapshot/0", "log/0"}) {
    std::int64_t const created = db.get(key).value().value().create_revision;
    co::store_calls::range const first{.keys = {key}, .revision = created};
    CHECK(db.at(key).execute(first).value().items.at(0).value == "old");
  }
}

void check_placement(store_node& node) {
  synod::cluster_status const status = node.status().value();
  std::vector<std::vector<std::uint64_t>> placement;
  placement.reserve(status.shards.size());
  for (synod::shard_placement const& shard : status.shards) placement.push_back(shard.nodes);
  CHECK(placement == decltype(placement){{3, 2, 1}, {4, 2, 1}, {2, 3, 4}, {1, 2, 4}});
  CHECK(status.moves_done == 4);
  CHECK(status.is_balanced);
}

std::int64_t revision_of(store_node& node, std::uint32_t shard) {
  co::store_calls::range const all{co::prefix("")};
  return co::sharded_store{node}.shard(shard).execute(all).value().revision;
}

/// One transaction on all shards, which also shows that no key is left locked.
synod::call_status try_writing(store_node& node, int count) {
  auto const written = co::sharded_store{node}.transact([&](co::transaction& tx) {
    for (int i = 0; i < 16; ++i) tx.put("written/" + std::to_string(i), std::to_string(count));
  });
  return written.status();
}
void write_everywhere(store_node& node, int count) {
  REQUIRE(try_writing(node, count) == synod::call_status::done);
}

std::string peer_list(std::uint64_t nodes) {
  std::string peers;
  for (std::uint64_t id = 1; id <= nodes; ++id) {
    peers += (id == 1 ? "" : ",") + std::to_string(id) +
             "=127.0.0.1:" + std::to_string(synod::test::free_port());
  }
  return peers;
}

synod::sharded_options node_options(std::uint64_t id, std::string const& peers,
                                    std::string const& data) {
  return {.id = id,
          .peers = peers,
          .data = data,
          .shards = shard_count,
          .call_timeout = synod::minutes(1),
          .events = {}};
}

}  // namespace

TEST_CASE("a sharded cluster continues from its directories") {
  std::string const name = GENERATE(as<char const*>{}, "cf587d5-sharded", "sharded-protocol-9",
                                    "1a226ec5-sharded", "32f306fa-sharded");
  INFO(name);
  synod::test::stored_fixture const stored{name};
  REQUIRE(std::filesystem::exists(stored / "1/group-snapshot-1"));
  bool const has_schemas = name == "32f306fa-sharded";
  std::string const peers = peer_list(4);
  // Without node 1, shards 1 and 3 need the replicas that were moved to node 4.
  for (int start = 0; std::uint64_t const first : {2U, 1U}) {
    std::vector<std::unique_ptr<store_node>> nodes;
    auto const start_node = [&](std::uint64_t id) {
      nodes.push_back(
          std::make_unique<store_node>(node_options(id, peers, stored / std::to_string(id))));
    };
    for (std::uint64_t id = first; id <= 4; ++id) start_node(id);
    store_node& node = *nodes.front();
    check_contents(node);
    check_history(node);
    check_placement(node);
    auto written = std::async(std::launch::async, try_writing, std::ref(node), ++start);
    if (first != 1 && !has_schemas) {
      CHECK(written.wait_for(std::chrono::seconds(1)) == std::future_status::timeout);
      start_node(1);
    }
    REQUIRE(written.get() == synod::call_status::done);
    for (std::uint32_t shard = 0; shard < shard_count; ++shard)
      CHECK(revision_of(node, shard) == stored_revisions[shard] + start);
    for (auto const& each : nodes) CHECK(each->failure().empty());
  }
}

TEST_CASE("a stored sharded backup is restored") {
  synod::test::stored_fixture const stored{GENERATE(as<char const*>{}, "cf587d5-sharded",
                                                    "sharded-protocol-9", "1a226ec5-sharded",
                                                    "32f306fa-sharded")};
  synod::sharded_options options = node_options(1, peer_list(1), stored / "restored");
  options.replicas = 1;
  for (int const start : {1, 2}) {
    store_node node{options};
    if (start == 1) synod::restore(node, stored / "store.backup");
    check_contents(node);
    write_everywhere(node, start);
    for (std::uint32_t shard = 0; shard < shard_count; ++shard)
      CHECK(revision_of(node, shard) >= stored_revisions[shard] + start);
  }
}

TEST_CASE("a stored partial backup is restored, and a node that has restored it continues") {
  synod::test::stored_fixture const stored{
      GENERATE(as<char const*>{}, "1a226ec5-sharded", "32f306fa-sharded")};
  constexpr std::uint32_t missing = 2;
  for (std::string const data : {"restored", "from-partial"}) {
    synod::sharded_options options = node_options(1, peer_list(1), stored / data);
    options.replicas = 1;
    store_node node{options};
    if (data == "restored") {
      CHECK(synod::restore(node, stored / "partial.backup").missing_shards == std::vector{missing});
    }
    CHECK(keys_of(node) == stored_keys_without(missing));
    write_everywhere(node, 1);
    CHECK(revision_of(node, missing) > 1'000'000'000'000'000);  // in an era
  }
}

TEST_CASE("a node continues after a stored forced recovery, and rejects a node that it gave up") {
  synod::test::stored_fixture const stored{
      GENERATE(as<char const*>{}, "1a226ec5-sharded-forced", "32f306fa-sharded-forced")};
  std::string const peers = peer_list(4);
  store_node survivor{node_options(2, peers, stored / "2")};
  CHECK(keys_of(survivor) == stored_keys());
  write_everywhere(survivor, 1);
  CHECK(revision_of(survivor, 0) > 1'000'000'000'000'000);  // in an era
  store_node const lost{node_options(1, peers, stored / "1")};
  REQUIRE(synod::test::eventually([&] { return !lost.failure().empty(); }));
  INFO(lost.failure());
  CHECK(lost.failure().find("forced recovery") != std::string::npos);
  CHECK(survivor.failure().empty());
}

TEST_CASE("a node continues after a stored recovery plan, and its lost shard stays lost") {
  synod::test::stored_fixture const stored{"32f306fa-recovery"};
  constexpr std::uint32_t lost = 2;
  store_node survivor{node_options(1, peer_list(4), stored / "recovered")};
  descriptions expected = stored_keys_without(lost);
  expected.erase(expected.begin());  // `large` was erased after the recovery
  CHECK(keys_of(survivor, lost) == expected);
  CHECK(revision_of(survivor, 0) > 1'000'000'000'000'000);  // in an era
  auto const rejected = co::sharded_store{survivor}.put("log/6", "in the lost shard");
  INFO(rejected.what());
  CHECK(rejected.status() == synod::call_status::shard_unavailable);
}

TEST_CASE("a stored node whose state has diverged does not serve") {
  synod::test::stored_fixture const stored{
      GENERATE(as<char const*>{}, "1a226ec5-diverged", "32f306fa-diverged")};
  auto const check = [&]<class Node>(std::string const& kind, auto options) {
    options.peers = peer_list(3);
    options.events = {};
    for (options.id = 1; options.id <= 3; ++options.id) {
      options.data = stored / (kind + "-" + std::to_string(options.id));
      if (std::filesystem::exists(options.data)) break;
    }
    std::string failure;
    try {
      Node const node{options};
      synod::test::eventually([&] { return !(failure = node.failure()).empty(); });
    } catch (synod::service_error const& rejected) {
      failure = rejected.what();
    }
    INFO(kind << ": " << failure);
    CHECK(failure.find("state diverged at or before index") != std::string::npos);
  };
  check.operator()<synod::service<::fixture::inventory>>("plain", synod::service_options{});
  check.operator()<synod::sharded_service<::fixture::inventory>>(
      "sharded", synod::sharded_options{.peers = {}, .shards = 1});
}
// NOLINTEND(bugprone-chained-comparison)
