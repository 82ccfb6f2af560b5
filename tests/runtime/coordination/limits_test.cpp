// SPDX-License-Identifier: BSL-1.0
// Changing the limits of a running cluster, and offsets after `delete_topic`.
#include <cstdint>
#include <string>

#include "synod/coordination.hpp"
#include "synod/local_cluster.hpp"
#include "tests/support/catch.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace {

namespace co = synod::coordination;
namespace queues = co::queue_calls;
using synod::call_status;
using cluster_type = synod::replicated<co::machine>;

std::uint64_t produce(cluster_type& cluster, std::string const& topic) {
  return cluster.call(queues::settle{.produce = {{topic, "", "body"}}}).value().at(0);
}

}  // namespace

TEST_CASE("each rejection names its limit, and raising that works") {
  synod::local_cluster<co::machine> three;
  cluster_type& cluster = three;
  auto const follow = [&](std::string const& part, std::string const& member, auto const& call) {
    std::string const name = part + "." + member;
    INFO(name);
    REQUIRE(synod::set_limit(cluster, name, 1));
    std::string const advice = cluster.call(call).what();
    for (std::string const& word : {part, member, std::string{"set_limit"}})
      CHECK(advice.find(word) != std::string::npos);
    for (synod::limit_info const& each : synod::list_limits(cluster).value()) {
      if (each.name == name) REQUIRE(synod::set_limit(cluster, name, each.maximum));
    }
    CHECK(cluster.call(call).status() == call_status::done);
  };
  synod::grant_lease const grant{synod::hours(1)};
  auto const lease = cluster.call(grant).value();
  follow("leases", "max_leases", grant);
  follow("leases", "max_ttl_ms", grant);
  follow("locks", "max_ttl_ms", co::lock_calls::acquire{lease, 5, "e"});
  follow("locks", "max_name_bytes", co::lock_calls::acquire{lease, 1, "aa"});
  follow("locks", "max_waiters", co::lock_calls::acquire{lease, 2, "b"});
  follow("locks", "max_value_bytes",
         co::lock_calls::acquire{.lease = lease, .request = 3, .name = "c", .value = "vv"});
  follow("locks", "max_lock_delay_ms",
         co::lock_calls::acquire{
             .lease = lease, .request = 4, .name = "d", .lock_delay = synod::seconds(90)});
  follow("services", "max_weight", co::registry_calls::add{lease, 3, "c", {"a", 200}});
  follow("counters", "max_name_bytes", co::counter_calls::add{"aa"});
  follow("counters", "max_names", co::counter_calls::add{"b"});
  follow("services", "max_name_bytes", co::registry_calls::add{lease, 1, "aa", {"a"}});
  follow("services", "max_names", co::registry_calls::add{lease, 2, "b", {"a"}});
  follow("queues", "max_name_bytes", queues::create_group{"aa", "g"});
  follow("queues", "max_names", queues::create_group{"b", "g"});
  follow("queues", "max_groups", queues::create_group{"b", "h"});
  queues::settle const two{.produce = {{"b", "", "xx"}, {"b", "", "yy"}}};
  follow("queues", "max_value_bytes", two);
  follow("queues", "max_operations", two);
  REQUIRE(cluster.call(queues::open_producer{"a"}));
  follow("queues", "max_producers", queues::open_producer{"b"});
  co::store_calls::txn puts{
      .then = {co::store_calls::put{"a", "v"}, co::store_calls::put{"b", "v"}}};
  follow("store", "max_value_bytes", puts);
  follow("store", "max_operations", puts);
  for (int depth = 1; depth < 30; ++depth) puts = co::store_calls::txn{.then = {puts}};
  follow("store", "max_depth", puts);
  follow("store", "max_keys_per_command", co::store_calls::erase{co::prefix("")});
}

TEST_CASE("a bad change of a limit changes nothing") {
  synod::local_cluster<co::machine> cluster;
  // begin set
  synod::set_limit(cluster, "queues.max_names", 50'000).value();
  std::vector<synod::limit_info> const limits = synod::list_limits(cluster).value();
  // end set
  CHECK(synod::set_limit(cluster, "max_names", 5).status() == call_status::unknown_limit);
  for (int const value : {-1, 0, 1'000'001})
    CHECK(synod::set_limit(cluster, "queues.max_value_bytes", value).status() ==
          call_status::limit_out_of_range);
  CHECK(synod::equal(synod::list_limits(cluster).value(), limits));
  CHECK(cluster.state(cluster.leader()).queues->max_names == 50'000);
}

TEST_CASE("data stays usable with every limit at its minimum") {
  synod::local_cluster<co::machine> three;
  cluster_type& cluster = three;
  auto const lease = cluster.call(synod::grant_lease{synod::seconds(60)}).value();
  for (std::uint64_t request = 0; std::string const name : {"first", "second"}) {
    produce(cluster, name);
    REQUIRE(cluster.call(co::counter_calls::add{name}));
    REQUIRE(cluster.call(co::store_calls::put{name, "value"}));
    REQUIRE(cluster.call(co::lock_calls::acquire{lease, ++request, name}).done());
    REQUIRE(cluster.call(co::registry_calls::add{lease, request, name, {"address"}}));
  }
  for (synod::limit_info const& each : synod::list_limits(cluster).value())
    REQUIRE(synod::set_limit(cluster, each.name, each.minimum));
  CHECK(cluster.call(synod::renew_lease{lease}));
  for (std::string const name : {"first", "second"}) {
    auto const one = cluster.call(queues::receive{lease, 9, name, "g"}).value().value().at(0);
    CHECK(cluster.call(queues::acknowledge{{one.receipt}}));
    CHECK(cluster.call(co::counter_calls::add{name})->value == 2);
    CHECK(co::store{cluster}.get(name)->value().value == "value");
    CHECK(cluster.call(co::lock_calls::get_holder{name})->has_value());
    CHECK(cluster.call(co::registry_calls::list{name}).value().instances.size() == 1);
  }
}

TEST_CASE("offsets rise across the deletion of a topic", "[queue_reuses_offsets]") {
  synod::local_cluster<co::machine> one{1};
  cluster_type& cluster = one;
  for (std::uint64_t offset = 1; offset <= 3; ++offset) {
    REQUIRE(produce(cluster, "mail") == offset);
    REQUIRE(cluster.call(queues::create_group{"mail", "g"}));
    auto const counted = cluster.call(queues::describe_topic{"mail"}).value();
    CHECK(counted.produced == 1);
    CHECK(counted.groups.at("g").missed == 0);
    REQUIRE(cluster.call(queues::delete_topic{"mail"}));
  }
  CHECK(produce(cluster, "unrelated") == 1);
  for (int n = 0; n < 1100; ++n) {
    produce(cluster, std::to_string(n));
    cluster.call(queues::delete_topic{std::to_string(n)}).value();
  }
  CHECK(one.state(1).queues->offset_gaps.deleted.size() < 100);
  CHECK(produce(cluster, "mail") == 4);
}
// NOLINTEND(bugprone-chained-comparison)
