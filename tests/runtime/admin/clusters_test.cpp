// SPDX-License-Identifier: BSL-1.0
// Operators and clients beside stale nodes, other clusters and seals.
// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>

#include "synod/adapters/files/restore.hpp"
#include "tests/runtime/admin/rig.hpp"

namespace admin_test {
using namespace ::admin_test;  // the linter nests this file in another namespace

/// For `events`, by reference.
class event_text {
 public:
  void operator()(std::string_view event) {
    std::lock_guard const lock{mutex_};
    text_.append(event);
  }
  bool has(std::string const& part) const {
    std::lock_guard const lock{mutex_};
    return text_.find(part) != text_.npos;
  }

 private:
  mutable std::mutex mutex_;
  std::string text_;
};

TEST_CASE("admin: a node without a majority decides nothing, and marks its status",
          "[admin_trusts_stale_nodes]") {
  rig<plain> nodes{3};
  nodes.start_all();
  synod::admin patient{nodes.client_of(1)};
  REQUIRE(patient.update_nodes("3/priority=1"));
  REQUIRE(eventually([&] { return patient.status().value().is_settled; }));
  nodes.nodes.erase(2);
  nodes.nodes.erase(3);
  REQUIRE(eventually([&] { return !nodes.nodes[1]->metrics().who_leads.leads; }));

  synod::client_options options = nodes.client_of(1);
  options.call_timeout = 200ms;
  synod::admin cluster{options};
  CHECK(cluster.update_nodes("3/priority=1").status() == call_status::timed_out);
  CHECK(cluster.add_node(nodes.entry(2)).status() == call_status::timed_out);
  CHECK(cluster.drain_node(4).status() == call_status::timed_out);
  CHECK(cluster.cancel_drain(2).status() == call_status::timed_out);
  CHECK(cluster.transfer_leadership(4).status() == call_status::timed_out);
  synod::service_status const view = patient.status().value();
  CHECK((view.is_stale && !view.is_settled && view.members.size() == 3));
}

TEST_CASE("clients: one stale address is outvoted, or stops the client") {
  rig<plain> production{2};
  rig<plain> staging{1};
  production.start_all();
  staging.start_all();
  for (auto* const each : {&*production.nodes[1], &*production.nodes[2]})
    REQUIRE(co::store{*each}.put("key", "production"));
  REQUIRE(co::store{*staging.nodes[1]}.put("key", "staging"));

  event_text events;
  synod::client_options options = staging.client_of(1);
  options.servers += "," + production.options(1).clients;
  options.events = std::ref(events);
  {
    synod::client<co::machine> undecided{options};
    REQUIRE(eventually([&] { return events.has("belong to different clusters"); }));
    CHECK((events.has(staging.options(1).clients) && events.has(production.options(1).clients)));
    CHECK(undecided.within(100ms).call(synod::grant_lease{synod::seconds(1)}).not_done());
  }
  options.servers += "," + production.options(2).clients;
  for (int start = 0; start < 4; ++start) {
    synod::client<co::machine> client{options};
    CHECK(co::store{client}.get("key").value().value().value == "production");
  }
}

TEST_CASE("admin: finds the kind of service that most addresses have") {
  rig<plain> one{2};
  rig<sharded> other{2};
  one.start_all();
  other.start_all();
  for (std::uint64_t const id : {1U, 2U}) {
    REQUIRE(synod::admin{other.client_of(id)}.status());
    REQUIRE(co::counter{*one.nodes[id], "c"}.add(1));
  }
  bool const is_sharded = GENERATE(false, true);
  synod::client_options options = one.client_of(1);
  options.servers += "," + other.options(1).clients + "," +
                     (is_sharded ? other.options(2).clients : one.options(2).clients);
  CHECK(synod::admin{options}.status().value().sharded.has_value() == is_sharded);
}

TEST_CASE("clients: follow a restore, but no cluster that is created again",
          "[clients_mix_clusters][recovery_forgets_its_lineage]") {
  rig<plain> nodes{1};
  nodes.start_all();
  event_text events;
  synod::client_options options = nodes.client_of(1);
  options.events = std::ref(events);
  synod::client<co::machine> client{options};
  co::store const store{client};
  REQUIRE(store.put("key", "kept"));
  REQUIRE(eventually([&] { return nodes.nodes[1]->metrics().cluster_id != 0; }));
  nodes.nodes[1]->backup(nodes.files / "backup");

  nodes.nodes.clear();
  nodes.start(1);
  REQUIRE(eventually([&] { return events.has("it belongs to another cluster"); }));
  CHECK(client.within(100ms).call(synod::grant_lease{synod::seconds(1)}).not_done());

  for (char const* const directory : {"first", "second"}) {
    nodes.nodes.clear();
    nodes.options(1).data = nodes.files / directory;
    synod::restore_backup(nodes.files / "backup", nodes.options(1));
    nodes.start(1);
    CHECK(store.get("key").value().value().value == "kept");
  }
}

TEST_CASE("admin: a final backup seals every node, until the move is abandoned",
          "[seal_rejects_nothing][snapshot_forgets_the_seal]") {
  rig<plain> nodes{2};
  for (std::uint64_t const id : {1U, 2U}) nodes.options(id).data = nodes.files / std::to_string(id);
  nodes.start_all();
  synod::client<co::machine> client{nodes.client_of(2)};
  co::store const store{client};
  synod::admin cluster{nodes.client_of(1)};
  REQUIRE(
      eventually([&] { return nodes.nodes[1]->metrics().protocol == synod::protocol_version; }));
  CHECK_THROWS_AS(cluster.final_backup(nodes.files / "missing/backup"), synod::service_error);
  REQUIRE(store.put("key", "early"));
  for (char const* const name : {"backup", "repeated"}) cluster.final_backup(nodes.files / name);

  CHECK(store.put("key", "late").status() == call_status::sealed);
  nodes.nodes.clear();  // they take snapshots
  nodes.start_all();
  for (std::uint64_t const id : {1U, 2U})
    CHECK(co::store{*nodes.nodes[id]}.put("key", "late").status() == call_status::sealed);
  CHECK(store.get("key").value().value().value == "early");
  CHECK(cluster.set_limit("locks.max_waiters", 5).status() == call_status::sealed);
  CHECK(cluster.status().value().degraded.find("sealed") != std::string::npos);
  REQUIRE(cluster.unseal());
  CHECK(store.put("key", "late"));
}

}  // namespace admin_test
// NOLINTEND(bugprone-chained-comparison)
