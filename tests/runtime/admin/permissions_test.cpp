// SPDX-License-Identifier: BSL-1.0
// The access policy of synod-coordinator, on a node with TLS.
// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <functional>
#include <future>
#include <map>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "apps/coordinator/access_policy.hpp"
#include "tests/runtime/admin/rig.hpp"
#include "tests/runtime/tls/authority.hpp"
#include "tests/support/named.hpp"

namespace admin_test {
using namespace ::admin_test;  // the linter nests this file in another namespace
using synod_coordinator::kind;
using synod_coordinator::level;
using synod_coordinator::permissions;

class guarded_node {
 public:
  explicit guarded_node(std::optional<permissions> rules) {
    synod::service_options options = nodes_.options(1);
    options.tls = authority_.sign("node");
    options.administrators = {"root"};
    options.events = std::ref(audit);
    node_.emplace(loop_, options);
    policy_.guard(
        *node_->node().synod_client_port(), std::move(rules), [this]() -> co::machine const& {
          return is_lagging ? initial_ : node_->node().state().inner().value<co::machine>();
        });
    thread_ = std::thread{[this] { loop_.run(); }};
  }
  ~guarded_node() {
    boost::asio::post(loop_, [this] { node_->stop(), loop_.stop(); });
    thread_.join();
  }

  synod::client_options as(std::string const& name) {
    synod::client_options options = nodes_.client_of(1);
    options.tls = authority_.sign(name, {.use = synod::test::client_use});
    return options;
  }
  void reload(permissions const& rules) {
    std::promise<void> done;
    boost::asio::post(loop_, [&] { policy_.replace(rules), done.set_value(); });
    done.get_future().wait();
  }

  audit_lines audit;
  std::atomic<bool> is_lagging = false;  ///< like a follower that has not applied any grant

 private:
  synod::test::scratch files_;
  synod::test::authority authority_{files_, "ca"};
  rig<plain> nodes_{1};
  co::machine initial_;
  synod_coordinator::access_policy policy_;
  boost::asio::io_context loop_;
  std::optional<plain> node_;
  std::thread thread_;
};
using coordinator_client = synod::client<co::machine>;
constexpr call_status not_permitted = call_status::permission_denied;

void grant_all_kinds(permissions& to, std::string const& name, level how,
                     std::string const& prefix) {
  for (kind const what :
       {kind::keys, kind::locks, kind::topics, kind::producers, kind::counters, kind::services})
    to.by_name[name].push_back({how, what, prefix});
}

/// All its names are "a/x".
template <class Call>
Call call_on_a() {
  Call call{};
  std::string const name = "a/x";
  if constexpr (requires { call.name; }) call.name = name;
  if constexpr (requires { call.topic; }) call.topic = name;
  if constexpr (requires { call.key; }) call.key = name;
  if constexpr (requires { call.service; }) call.service = name;
  if constexpr (requires { call.producer; }) call.producer = name;
  if constexpr (requires { call.prefix; }) call.prefix = name;
  if constexpr (requires { call.token; }) call.token.name = name;
  if constexpr (requires { call.keys; }) call.keys = {name};
  if constexpr (requires { call.produce; }) call.produce = {{name}};
  if constexpr (requires { call.request.keys; }) call.request.keys = {name};
  if constexpr (requires { call.then; }) call.otherwise = {co::store_calls::put{name}};
  if constexpr (requires { call.request.then; }) call.request.compares = {{{name}}};
  if constexpr (std::is_same_v<Call, co::store_calls::erase_txn>)
    call.request.then = {co::store_calls::erase{{name}}};
  return call;
}

TEST_CASE("permissions: every call, as each class of client") {
  // The clients that may make each call, besides the administrator of everything: `r`, `w` and `a`
  // have that level on "a/", and `o` administers only "b/".
  std::map<std::string, std::string> allowed;
  for (auto const& [clients, calls] : std::map<std::string, std::vector<std::string>>{
           {"", {"list_leases", "store.compact", "queue.list_topics", "registry.list_services"}},
           {"a",
            {"lock.force_release", "queue.resolve_dead_letters", "queue.configure_topic",
             "queue.set_backoff", "queue.delete_group", "queue.delete_topic", "queue.purge"}},
           {"wa",
            {"atomic", "store.put", "store.erase", "store.txn", "store.erase_txn", "lock.acquire",
             "lock.release", "lock.proclaim", "queue.settle", "queue.receive",
             "queue.open_producer", "queue.produce_in_sequence", "queue.delete_producer",
             "queue.create_group", "counter.add", "counter.erase", "registry.add"}},
           {"rwa",
            {"store.range", "store.next_page", "store.read_txn", "store.watch",
             "store.changed_since", "lock.get_holder", "lock.check_token", "lock.list_claims",
             "queue.list_dead_letters", "queue.describe_dead_letters", "queue.describe_topic",
             "queue.get_backoff", "queue.peek", "queue.measure_lag", "counter.get",
             "registry.list"}},
           {"wao",
            {"grant_lease", "renew_lease", "revoke_lease", "describe_lease", "remaining_ttl",
             "lock.await_grant", "lock.withdraw", "queue.acknowledge", "queue.nack", "queue.extend",
             "queue.release", "queue.assigned", "queue.withdraw", "queue.is_receiving",
             "registry.remove"}},
           {"rwao", {"store.status", "store.lease_keys"}}}) {
    for (std::string const& each : calls) allowed[each] = clients;
  }
  permissions rules;
  grant_all_kinds(rules, "r", level::read, "a/");
  grant_all_kinds(rules, "w", level::write, "a/");
  grant_all_kinds(rules, "a", level::administer, "a/");
  grant_all_kinds(rules, "o", level::administer, "b/");
  guarded_node node{rules};
  for (std::string const name : {"root", "r", "w", "a", "o", "nobody"}) {
    coordinator_client user{node.as(name)};
    std::ptrdiff_t denials = 0;
    auto const check = [&](std::string const& call, call_status outcome) {
      CAPTURE(name, call, outcome);
      REQUIRE(allowed.contains(call));
      bool const may = name == "root" || allowed[call].find(name) != std::string::npos;
      CHECK((outcome == not_permitted) != may);
      CHECK((outcome == call_status::done || outcome >= call_status::lease_expired));
      denials += may ? 0 : 1;
    };
    [&]<class... Calls>(synod::calls<Calls...>) {
      (check(synod_coordinator::classified<Calls>().name, user.call(call_on_a<Calls>()).status()),
       ...);
    }(synod::detail::all_calls<co::machine>{});
    CHECK(node.audit.count({"client=\"" + name + "\"", "access=denied"}) == denials);

    synod::admin cluster{node.as(name)};
    call_status const expected = name == "root" ? call_status::done : not_permitted;
    CHECK(cluster.status().status() == expected);
    CHECK(cluster.limits().status() == expected);
    CHECK(cluster.set_limit("locks.max_waiters", 5).status() == expected);
    CHECK(cluster.transfer_leadership(1).status() == expected);
  }
  CHECK(node.audit.count({"client=\"a\"", "access=allowed"}) == 7);
}

TEST_CASE("permissions: a range must lie within one prefix") {
  auto const covers = [](std::string const& prefix, co::key_range const& keys) {
    return synod_coordinator::covers({level::read, kind::keys, prefix},
                                     {level::read, kind::keys, keys});
  };
  CHECK(covers("a/", co::prefix("a/")));
  CHECK(covers("a/", {"a/b", "a/c"}));
  CHECK(covers("", co::prefix("")));
  CHECK(covers("\xff", co::keys_from("\xff\x01")));
  CHECK_FALSE(covers("a/", co::prefix("a")));
  CHECK_FALSE(covers("a/", {"a/", std::string{"a0\0", 3}}));
  CHECK_FALSE(covers("a/", co::keys_from("a/")));
  CHECK_FALSE(covers("a/", co::prefix("")));
}

TEST_CASE("permissions: an exact name covers no other") {
  auto const covers = [](co::key_range const& keys) {
    return synod_coordinator::covers({level::read, kind::keys, "a", false},
                                     {level::read, kind::keys, keys});
  };
  CHECK(covers({"a"}));
  CHECK(covers({"a", std::string{"a\0", 2}}));
  for (co::key_range const& wider :
       {co::key_range{"ab"}, co::prefix("a"), co::keys_from("a"), co::prefix("")})
    CHECK_FALSE(covers(wider));
}

TEST_CASE("permissions: no call hides a name or another client's lease", "[leases_have_no_owner]") {
  namespace store = co::store_calls;
  permissions rules;
  grant_all_kinds(rules, "one", level::write, "a/");
  grant_all_kinds(rules, "two", level::write, "a/");
  guarded_node node{rules};
  coordinator_client one{node.as("one")}, two{node.as("two")};
  CHECK(two.call(store::txn{.then = {store::txn{.otherwise = {store::range{{"b"}}}}}}).status() ==
        not_permitted);
  CHECK(two.call(co::atomic{.compares = {store::has_value("b", "guess")}}).status() ==
        not_permitted);
  CHECK(two.call(co::atomic{.holding = {{"b", 1}}}).status() == not_permitted);
  CHECK(two.call(co::queue_calls::settle{{}, {{"a/x"}, {"b"}}}).status() == not_permitted);
  CHECK(node.audit.count({"action=queue.settle", "needs=\"write topics b\""}) == 1);
  CHECK(synod::test::named(co::mutex{two, "b"}.lock()).status() == not_permitted);
  CHECK(co::queue{two}.consumer("b", "g").receive().status() == not_permitted);

  auto const lease = one.lease(600s).value();
  co::queue const jobs{one, {.lease = lease}};
  REQUIRE(jobs.produce({"a/x"}));
  co::message const held = jobs.consumer("a/x", "g").receive().value();
  CHECK(two.call(co::queue_calls::assigned{lease.id(), held.receipt.request}).status() ==
        not_permitted);
  node.is_lagging = GENERATE(false, true);
  CHECK(two.call(synod::renew_lease{lease.id()}).status() == not_permitted);
  CHECK(two.call(synod::revoke_lease{lease.id()}).status() == not_permitted);
  CHECK(two.call(store::txn{.then = {store::put{"a/k", "", lease.id()}}}).status() ==
        not_permitted);
  CHECK(two.call(co::atomic{.acknowledge = {held.receipt}}).status() == not_permitted);
  CHECK(two.call(co::lock_calls::acquire{lease.id(), 9, "a/m"}).status() == not_permitted);
  CHECK(node.audit.count({"client=\"two\"", "access=denied", "own lease"}) == 6);
  CHECK(jobs.consumer("a/x", "g").acknowledge(held));
}

TEST_CASE("permissions: a reload ends the watch of a client that loses its right") {
  permissions rules;
  grant_all_kinds(rules, "one", level::write, "a/");
  guarded_node node{rules};
  coordinator_client one{node.as("one")};
  auto const revision = co::store{one}.put("a/k", "v").value().revision;
  auto waiting = one.submit(
      co::store_calls::watch{{"a/k"}, {revision + 1}, co::store_calls::watch_mode::wait});
  REQUIRE(co::store{one}.get("a/k").done());
  rules.by_name["one"].erase(rules.by_name["one"].begin());
  node.reload(rules);
  CHECK(waiting.get().status() == not_permitted);
  CHECK(co::mutex{one, "a/m"}.lock());
}

TEST_CASE("permissions: what a client has begun needs the rule for its own topic or lock") {
  permissions rules;
  grant_all_kinds(rules, "one", level::write, "a/");
  permissions const without_b = rules;
  grant_all_kinds(rules, "one", level::write, "b/");
  guarded_node node{rules};
  coordinator_client one{node.as("one")};
  synod::lease_id const lease{7};
  REQUIRE(one.call(synod::grant_lease{synod::seconds(60), lease}));
  REQUIRE(co::queue{one}.produce({"b/t"}));
  REQUIRE(one.call(co::queue_calls::receive{lease, 1, "b/t", "g"}).done());
  REQUIRE(one.call(co::lock_calls::acquire{lease, 2, "b/m"}).done());
  auto const taken = one.call(co::queue_calls::assigned{lease, 1}).value();
  node.reload(without_b);
  CHECK(one.call(co::queue_calls::assigned{lease, 1}).status() == not_permitted);
  CHECK(one.call(co::queue_calls::acknowledge{{taken.at(0).receipt}}).status() == not_permitted);
  CHECK(one.call(co::lock_calls::await_grant{lease, 2}).status() == not_permitted);
  CHECK(one.call(co::lock_calls::withdraw{lease, 2}));
}

TEST_CASE("permissions: without them, only an administrator shortens the life of messages") {
  guarded_node node{std::nullopt};
  coordinator_client app{node.as("app")}, root{node.as("root")};
  co::queue const jobs{app};
  co::topic_changes const usual{.max_messages = 9, .min_age = 1min, .max_age = 1h};
  REQUIRE(jobs.configure("t", usual));
  REQUIRE(jobs.produce({"t"}));
  CHECK(jobs.configure("t", usual));
  CHECK(jobs.configure("t", {.max_messages = 9, .min_age = 1min, .max_age = 1min}).status() ==
        not_permitted);
  CHECK(jobs.configure("t", {.min_age = 0s}).status() == not_permitted);
  CHECK(jobs.configure("t", {.drop_oldest = true, .min_age = 1min}).status() == not_permitted);
  CHECK(node.audit.count({"access=denied action=queue.configure_topic topic=\"t\""}) == 3);
  CHECK(jobs.configure("t", {.max_messages = 6}));  // which keeps min_age
  CHECK(jobs.configure("t", {.max_messages = 5, .min_age = 2min}));
  CHECK(jobs.statistics("t")->messages == 1);
  CHECK(co::queue{root}.configure("t", {.min_age = 0s, .max_age = 1ms}));
}

}  // namespace admin_test
// NOLINTEND(bugprone-chained-comparison)
