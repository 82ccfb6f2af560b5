// SPDX-License-Identifier: BSL-1.0
// `admin` on both kinds of service.
// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "synod/adapters/files/restore.hpp"
#include "tests/runtime/admin/rig.hpp"
#include "tests/runtime/tls/authority.hpp"

namespace admin_test {
using namespace ::admin_test;  // the linter nests this file in another namespace

std::vector<std::uint64_t> settled_members(synod::admin& cluster) {
  REQUIRE(eventually([&] { return cluster.status().value().is_settled; }));
  std::vector<std::uint64_t> ids;
  for (synod::member_status const& each : cluster.status().value().members) ids.push_back(each.id);
  return ids;
}
template <class Node>
synod::replicated<std::conditional_t<rig<Node>::is_sharded, shard_state, co::machine>>& locks_of(
    auto& service) {
  if constexpr (rig<Node>::is_sharded) {
    return service.at("key");
  } else {
    return service;
  }
}

TEMPLATE_TEST_CASE("admin: changes members, leaders and limits without the types", "", plain,
                   sharded) {
  using ids = std::vector<std::uint64_t>;
  rig<TestType> nodes{3};
  nodes.start_all();
  synod::admin cluster{nodes.client_of(1)};
  CHECK(settled_members(cluster) == ids{1, 2, 3});
  CHECK(cluster.status()->sharded.has_value() == nodes.is_sharded);
  REQUIRE(eventually([&] { return cluster.set_limit("locks.max_waiters", 77).done(); }));
  CHECK(std::ranges::count(cluster.limits().value(), 77U, &synod::limit_info::value) == 1);
  CHECK(cluster.set_limit("nothing", 1).status() == call_status::unknown_limit);

  std::optional<std::uint32_t> const shard = nodes.is_sharded ? std::optional{2U} : std::nullopt;
  for (std::uint64_t const next : ids{2, 3}) CHECK(cluster.transfer_leadership(next, shard));
  CHECK(cluster.transfer_leadership(9, shard).status() == call_status::not_found);

  CHECK(cluster.add_node("nonsense").status() == call_status::invalid_argument);
  CHECK(cluster.add_node("2=127.0.0.1:1").status() == call_status::already_exists);
  CHECK(cluster.drain_node(9).status() == call_status::not_found);
  for (int repeat = 0; repeat < 2; ++repeat) REQUIRE(cluster.replace_node(3, nodes.entry(4)));
  CHECK(!cluster.status()->is_settled);
  nodes.start(4);
  CHECK(settled_members(cluster) == ids{1, 2, 4});
  REQUIRE(cluster.add_node(nodes.entry(5)));
  nodes.start(5);
  CHECK(settled_members(cluster) == ids{1, 2, 4, 5});
  REQUIRE(cluster.drain_node(2));
  CHECK(settled_members(cluster) == ids{1, 4, 5});
}

TEST_CASE("admin: keeps the quorum of a plain service") {
  rig<plain> nodes{3};
  nodes.options(1).bootstrap = nodes.options(2).bootstrap = synod::bootstrap_policy::majority;
  nodes.start(1);
  nodes.start(2);
  synod::admin cluster{nodes.client_of(1)};
  REQUIRE(co::counter{*nodes.nodes[1], "c"}.add(1));
  CHECK(cluster.drain_node(2).status() == call_status::too_few_nodes);
  nodes.nodes.erase(2);
  CHECK(eventually([&] { return !cluster.status().value().problem.empty(); }));
}

TEST_CASE("admin: a backup of a plain service arrives in parts, and restores") {
  rig<plain> nodes{1};
  nodes.start_all();
  for (char const* const key : {"a", "b", "c"})
    REQUIRE(co::store{*nodes.nodes[1]}.put(key, std::string(500'000, *key)));
  synod::admin cluster{nodes.client_of(1)};
  std::string const file = nodes.files / "backup";
  CHECK(cluster.backup(file) > 1'500'000);
  CHECK_THROWS_AS(cluster.backup(file), synod::service_error);
  CHECK(cluster.backup(nodes.files / "second") > 1'500'000);
  synod::service_options const options{
      .id = 1, .peers = "1=127.0.0.1:0", .data = nodes.files / "new", .events = {}};
  synod::restore_backup(file, options);
  plain restored{options};
  CHECK(co::store{restored}.get("c").value().value().value == std::string(500'000, 'c'));
}

TEST_CASE("admin: a backup of a sharded service restores under its types") {
  rig<sharded> nodes{1};
  nodes.start_all();
  REQUIRE(nodes.nodes[1]->call("key", synod::grant_lease{synod::seconds(60), {7}}));
  std::string const file = nodes.files / "backup";
  synod::admin{nodes.client_of(1)}.backup(file);
  rig<sharded> other{1};
  other.options(1).awaits_restore = true;
  other.start_all();
  synod::restore(*other.nodes[1], file);
  CHECK(other.nodes[1]->call("key", synod::describe_lease{{7}}));
}

TEMPLATE_TEST_CASE("admin: only the named certificates administer", "[every_client_administers]",
                   plain, sharded) {
  using client = std::conditional_t<rig<TestType>::is_sharded, synod::sharded_client<shard_state>,
                                    synod::client<co::machine>>;
  synod::test::scratch const files;
  synod::test::authority const authority{files, "ca"};
  rig<TestType> nodes{1};
  nodes.options(1).administrators = {"operator"};
  CHECK_THROWS_AS(nodes.start(1), synod::service_error);
  nodes.options(1).tls = authority.sign("node");
  nodes.start(1);
  std::string const name = GENERATE("operator", "operator2");
  call_status const expected =
      name == "operator" ? call_status::done : call_status::permission_denied;
  synod::client_options options = nodes.client_of(1);
  options.tls = authority.sign(name, {.use = synod::test::client_use});

  client user{options};
  auto& locks = locks_of<TestType>(user);
  auto const guard = co::mutex{locks, "m"}.lock().value();
  co::admin const operating{locks};
  CHECK(
      operating.claims().begin()->owner.process.ends_with("[" + std::to_string(::getpid()) + "]"));
  CHECK(locks.call(synod::list_leases{}).status() == expected);
  synod::ordered in_order{locks};
  auto forced = in_order.submit(co::lock_calls::force_release{guard.token(), true});
  auto later = in_order.submit(synod::grant_lease{synod::seconds(1)});
  REQUIRE(forced.get().status() == expected);
  CHECK(later.get());

  synod::admin cluster{options};
  CHECK(cluster.status());
  CHECK(eventually([&] { return cluster.limits().done(); }));
  CHECK(cluster.set_limit("locks.max_waiters", 5).status() == expected);
  if (expected != call_status::done)
    CHECK_THROWS_AS(cluster.backup(nodes.files / "b"), synod::service_error);
  CHECK(cluster.add_node(nodes.entry(2)).status() == expected);
}

TEMPLATE_TEST_CASE("admin: only its creator or an administrator ends a lease or its claims",
                   "[leases_have_no_owner]", plain, sharded) {
  using client = std::conditional_t<rig<TestType>::is_sharded, synod::sharded_client<shard_state>,
                                    synod::client<co::machine>>;
  synod::test::scratch const files;
  synod::test::authority const authority{files, "ca"};
  audit_lines audit;
  rig<TestType> nodes{3};
  for (std::uint64_t id = 1; id <= 3; ++id) {
    nodes.options(id).administrators = {"operator"};
    nodes.options(id).tls = authority.sign("node");
    nodes.options(id).events = std::ref(audit);
  }
  nodes.start_all();
  auto const as = [&](std::string const& name, std::uint64_t node) {
    synod::client_options options = nodes.client_of(node);
    options.tls = authority.sign(name, {.use = synod::test::client_use});
    return options;
  };
  client app{as("app", 1)}, twin{as("app", 2)}, other{as("other", 3)}, root{as("operator", 2)};
  bool const is_embedded = GENERATE(false, true);
  auto& holder = is_embedded ? locks_of<TestType>(*nodes.nodes[1]) : locks_of<TestType>(app);
  client probe{as("probe", 3)};
  REQUIRE(eventually([&] {  // leases have no owner until every member has announced its version
    synod::lease_id const early = holder.call(synod::grant_lease{synod::seconds(600)}).value();
    return locks_of<TestType>(probe).call(synod::revoke_lease{early}).status() ==
           call_status::permission_denied;
  }));
  synod::lease_id const lease = holder.call(synod::grant_lease{synod::seconds(60)}).value();
  co::fencing_token const token{"m", *holder.call(co::lock_calls::acquire{lease, 1, "m"}).value()};

  auto& stranger = locks_of<TestType>(other);
  constexpr call_status denied = call_status::permission_denied;
  CHECK(stranger.call(synod::revoke_lease{lease}).status() == denied);
  CHECK(stranger.call(co::lock_calls::release{lease, token}).status() == denied);
  CHECK(stranger.call(co::lock_calls::withdraw{lease, 1}).status() == denied);
  CHECK(stranger.call(co::lock_calls::force_release{token}).status() == denied);
  CHECK(stranger.call(synod::renew_lease{lease}));
  REQUIRE(stranger.call(co::lock_calls::check_token{token}));
  for (std::string const action : {"revoke_lease", "release", "withdraw", "force_release"})
    CHECK(audit.count({"client=\"other\"", "access=denied action=" + action}) == 1);

  CHECK(locks_of<TestType>(twin).call(co::lock_calls::release{lease, token}).done() != is_embedded);
  CHECK(locks_of<TestType>(root).call(synod::revoke_lease{lease}));
  synod::admin cluster{as("operator", 1)};
  CHECK(eventually([&] { return cluster.set_limit("locks.max_waiters", 5).done(); }));
  CHECK(audit.count({"audit: time=2", "Z client=\"operator\" address=127.0.0.1:",
                     " access=allowed action=set_limit name=\"locks.max_waiters\" value=5"}) != 0);
}

}  // namespace admin_test
// NOLINTEND(bugprone-chained-comparison)
