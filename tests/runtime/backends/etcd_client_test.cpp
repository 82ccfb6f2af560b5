// SPDX-License-Identifier: BSL-1.0
// What is specific to `etcd_client`: its connection, and the limits of etcd's API.
#include <atomic>
#include <chrono>
#include <future>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "synod/etcd.hpp"
#include "tests/runtime/backends/servers.hpp"
#include "tests/runtime/tls/authority.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/named.hpp"

namespace etcd_client_test {

using namespace std::chrono_literals;
namespace co = synod::coordination;
namespace op = co::store_calls;
using synod::call_status;
using synod::etcd_options;
using synod::test::etcd_cluster;
using synod::test::eventually;

struct session {
  explicit session(etcd_options options) : at(quiet(std::move(options))) {}
  static etcd_options quiet(etcd_options options) {
    options.events = nullptr;
    return options;
  }
  bool reports(char const* text) const { return at.last_error().find(text) != std::string::npos; }
  /// Whether calls fail, with this reason.
  bool fails_with(char const* text) const {
    bool is_rejected = true;
    eventually([&] {
      return reports(text) || !(is_rejected = db.put("key", "", {.timeout = 100ms}).not_done());
    });
    return is_rejected && reports(text);
  }
  void fill(int keys, std::size_t bytes = 1) const {
    db.transact([&](auto& tx) {
        for (int i = 0; i < keys; ++i)
          tx.put("k" + std::to_string(1000 + i), std::string(bytes, 'v'));
      }).value();
  }

  synod::etcd_client at;
  co::store db{at};
};

std::string next_key(co::watcher const& changes) {
  return changes.next().value().events.at(0).item.key;
}

TEST_CASE("etcd_client names an invalid option") {
  auto const blames = [](etcd_options const& options, std::string const& name) {
    try {
      synod::etcd_client const at{options};
    } catch (synod::service_error const& error) {
      return std::string{error.what()}.starts_with("etcd_options::" + name + ":");
    }
    return false;
  };
  std::string const nobody = synod::test::loopback(synod::test::free_port());
  std::vector<std::string> const invalid{"", "127.0.0.1", nobody + ",", "ftp://" + nobody,
                                         "http://" + nobody + ",https://" + nobody};
  for (auto const& bad : invalid) CHECK(blames({bad}, "endpoints"));
  CHECK_FALSE(blames({nobody + ", http://" + nobody + "/"}, "endpoints"));
  CHECK(blames({.endpoints = nobody, .password = "secret"}, "password"));
  CHECK(blames({.endpoints = nobody, .failover_timeout = 0s}, "failover_timeout"));
  CHECK(blames({.endpoints = nobody, .tls = synod::etcd_tls{.key = "key.pem"}}, "tls"));
  CHECK(
      blames({.endpoints = nobody, .tls = synod::etcd_tls{.authorities = "."}}, "tls.authorities"));
}

TEST_CASE("etcd_client reports unsent writes as not done") {
  session client{{.endpoints = synod::test::loopback(synod::test::free_port()),
                  .failover_timeout = 50ms,
                  .max_calls = 2}};
  CHECK(client.fails_with("refused"));
  synod::cancellation const stop;
  std::vector<call_status> ends;
  auto const record = [&](synod::reply<co::store_result> const& one) {
    ends.push_back(one.status());
  };
  client.db.put("a", "", {.cancel = stop}, record);
  client.db.put("b", "", {}, record);
  CHECK(client.db.put("c", "").status() == call_status::overloaded);
  stop.cancel();
  client.at.stop();
  CHECK(ends == std::vector{call_status::cancelled, call_status::not_running});
}

TEST_CASE("etcd_client may be destroyed before its handles") {
  etcd_cluster servers;
  std::optional<synod::etcd_client> at{
      etcd_options{.endpoints = servers.endpoints(), .events = {}}};
  co::store const db{*at};
  auto const changes = db.watch({"key"}).value();
  auto const kept = at->lease(60s).value();
  std::promise<call_status> ended;
  changes.next({},
               [&](synod::reply<co::watch_batch> const& one) { ended.set_value(one.status()); });
  db.execute(op::put{"leased", "", synod::test::named(at->lease(60s))->id()}).value();
  db.get("key", {}, [&](synod::reply<std::optional<co::key_value>> const&) { at.reset(); });
  CHECK(ended.get_future().get() == call_status::not_running);
  CHECK_FALSE(kept.is_held());
  CHECK(db.put("key", "").status() == call_status::not_running);
  session const other{{servers.endpoints()}};
  CHECK(eventually([&] { return !other.db.get("leased").value(); }));
}

TEST_CASE("etcd_client repeats only what is safe to repeat", "[etcd_repeats_lost_write]") {
  etcd_cluster servers;
  synod::test::tcp_relay relay{servers[0].port()};
  session const client{{relay.endpoint()}};
  relay.drop_response_to("marked");
  CHECK(client.db.put("marked", "1").unknown());
  relay.drop_response_to("marked");
  REQUIRE(eventually([&] { return client.db.get("marked")->has_value(); }));
  CHECK(client.db.get("marked").value()->version == 1);
  CHECK(relay.faults() == 2);
}

TEST_CASE("etcd_client pages ranges and rejects what etcd cannot do", "[etcd_pages_read_latest]") {
  etcd_cluster servers;
  session const client{{.endpoints = servers.endpoints(), .max_response_bytes = 20'000}};
  co::store const& db = client.db;
  client.fill(300, 100);
  auto const last =
      db.execute(op::range{.keys = co::prefix("k"), .limit = 299, .descending = true}).value();
  CHECK((last.more && last.count == 300 && last.items.size() == 299 &&
         last.items.back().key == "k1001"));
  auto const tied = db.execute(op::range{.keys = co::prefix("k"),
                                         .limit = 2,
                                         .sort_by = op::sort_target::version,
                                         .descending = true,
                                         .keys_only = true})
                        .value();
  CHECK((tied.more && tied.items.size() == 2 && tied.items[1].key == "k1001"));
  CHECK(db.execute(op::txn{.then = {op::range{co::prefix("k")}}}).status() ==
        call_status::result_too_large);
  CHECK(client.reports("max_response_bytes"));
  int seen = 0;
  for ([[maybe_unused]] auto const& item : db.scan(co::prefix("k"))) {
    if (++seen == 1)
      CHECK(db.execute(op::erase{co::prefix("k"), true}).status() ==
            call_status::response_too_large);
  }
  CHECK(seen == 300);

  CHECK(db.put("", "").status() == call_status::invalid_argument);
  CHECK(db.put("big", std::string(3'000'000, 'v')).status() == call_status::too_large);
  CHECK(db.execute(op::txn{{{{"k"}, op::compare_target::count}}}).status() ==
        call_status::not_supported);
  auto const lease = client.at.lease(60s).value();
  db.execute(op::put{"leased", "", lease.id()}).value();
  CHECK(*db.lease_keys(lease.id()).begin() == "leased");
  CHECK(db.compact(3)->keys == 1);
  CHECK(db.status()->compact_revision == 3);
}

TEST_CASE("etcd_client resumes watches", "[etcd_watch_resumes_late]") {
  etcd_cluster servers;
  synod::test::tcp_relay relay{servers[0].port()};
  session const client{
      {.endpoints = relay.endpoint(), .max_watches = 2, .max_response_bytes = 2'200'000}};
  session const writer{{servers.endpoints()}};
  auto const changes = client.db.watch(co::prefix("k"), {.prev_kv = true}).value();
  relay.set_partitioned(true);
  for (int i = 0; i < 6; ++i) writer.db.put("k", std::string(300'000, 'v')).value();
  relay.set_partitioned(false);
  for (std::int64_t version = 0; version < 6;) {
    auto const batch = changes.next({.timeout = synod::test::hang_guard()}).value();
    for (auto const& event : batch.events) REQUIRE(event.item.version == ++version);
  }
  std::int64_t const revision = writer.db.put("other", "")->revision;
  writer.db.compact(revision).value();
  changes.request_progress();
  CHECK(changes.next()->revision == revision);

  auto const late = client.db.watch({"k"}, {.start_revision = 2}).value();
  CHECK(late.next().status() == call_status::compacted);
  CHECK(late.compact_revision() == revision);
  auto const second = client.db.watch({"k"}).value();
  CHECK(client.db.watch({"k"}).status() == call_status::overloaded);
}

TEST_CASE("etcd_client detects a deletion in a scanned range of any size") {
  synod::test::arguments flags;  // an election could leave a commit unknown
  if (!etcd_cluster::is_synod()) flags.emplace_back("--election-timeout=2500");
  etcd_cluster servers{3, flags};
  session const client{{servers.endpoints()}};
  for (int const keys : {5, 400}) {
    client.fill(keys);
    int runs = 0;
    client.db
        .transact([&](auto& tx) {
          auto const all = tx.scan(co::prefix("k"));
          if (++runs == 1) client.db.erase(all.back().key).value();
          tx.put("total" + std::to_string(all.size()), "");
        })
        .value();
    CHECK(runs == 2);
  }
  for (std::size_t member = 0; member < 3; ++member) {
    session const reader{{servers[member].endpoint()}};
    CHECK(reader.db.execute(op::range{co::prefix("total")})->count == 2);
  }
}

TEST_CASE("etcd_client leaves frozen, dead and leaderless members") {
  etcd_cluster servers{3};
  session const client{{.endpoints = servers.endpoints(), .connect_timeout = 1500ms}};
  auto const changes = client.db.watch(co::prefix("k")).value();
  auto const works = [&](std::string const& key) {
    return eventually([&] {
             client.db.get(key, {.timeout = 30s}).value();
             return client.db.execute(op::txn{{op::is_missing(key)}, {op::put{key}}}).done();
           }) &&
           next_key(changes) == key;
  };
  servers[0].freeze();
  CHECK(works("k1"));
  servers[1].kill();
  // "no leader" may be left from the first failover. A call that outlasts `failover_timeout` starts
  // a health check, and the client sends nothing until one succeeds.
  CHECK(client.db.get("key", {.timeout = 1s}).status() == call_status::timed_out);
  CHECK(eventually([&] {
    return !client.db.get("key", {.timeout = 50ms}).done() && client.reports("no leader");
  }));
  CHECK(client.db.put("k-unsent", "", {.timeout = 100ms}).status() == call_status::timed_out);
  servers[2].kill();
  servers[0].thaw();
  servers[1].restart();
  CHECK(works("k2"));
}

TEST_CASE("etcd_client logs in, and again when its token is void") {
  if (etcd_cluster::is_synod()) return;  // it has no users
  etcd_cluster servers{1, {"--bcrypt-cost=4"}};
  session const client{{servers.endpoints(), "ann", "secret"}};
  CHECK(client.db.put("k0", "").done());
  for (auto const& words : std::vector<synod::test::arguments>{
           {"user", "add", "root:root"},
           {"user", "add", "ann:secret"},
           {"role", "add", "app"},
           {"role", "grant-permission", "app", "readwrite", "k", "--prefix"},
           {"user", "grant-role", "ann", "app"},
           {"auth", "enable"}})
    servers.etcdctl(words);
  auto const changes = client.db.watch(co::prefix("k"), {.start_revision = 2}).value();
  CHECK(next_key(changes) == "k0");
  CHECK(client.db.put("other", "").status() == call_status::permission_denied);
  CHECK(client.db.watch({"k", "z"}).status() == call_status::permission_denied);
  CHECK(client.reports("permission denied"));
  CHECK(session{{servers.endpoints(), "ann", "wrong"}}.fails_with("password"));
  session const anonymous{{servers.endpoints()}};  // its write is sent, so it must not time out
  CHECK(anonymous.db.put("key", "").status() == call_status::permission_denied);
  CHECK(anonymous.reports("user name is empty"));

  servers.etcdctl({"--user=root:root", "user", "delete", "ann"});
  servers.etcdctl({"--user=root:root", "user", "add", "ann:secret"});
  servers.etcdctl({"--user=root:root", "user", "grant-role", "ann", "app"});
  CHECK(client.db.put("k1", "").done());
  CHECK(next_key(changes) == "k1");
  servers[0].restart();
  session{{servers.endpoints(), "root", "root"}}.db.put("k2", "").value();
  CHECK(next_key(changes) == "k2");
}

TEST_CASE("etcd_client verifies the server and presents its certificate") {
  if (etcd_cluster::is_synod()) return;  // it has other flags
  synod::test::scratch const files;
  synod::test::authority const ours{files, "ours"};
  synod::test::authority const foreign{files, "foreign"};
  auto const server = ours.sign("localhost", {.names = nullptr});
  auto const mine = foreign.sign("client");
  etcd_cluster servers{1,
                       {"--cert-file=" + server.certificate, "--key-file=" + server.key,
                        "--trusted-ca-file=" + ours.file(), "--client-cert-auth"},
                       "https"};
  auto const with = [&](synod::etcd_tls const& tls) {
    return session{{.endpoints = servers.endpoints(), .tls = tls}};
  };
  session const client = with({mine.certificate, mine.key, ours.file(), "localhost"});
  CHECK(client.fails_with("TLS"));
  ours.sign("client");
  (void)client.db.get("key");  // outlasts a handshake that began with the old certificate
  CHECK(client.db.put("key", "").done());
  CHECK(client.db.watch({"key"}).done());
  CHECK(with({mine.certificate, mine.key, foreign.file(), "localhost"}).fails_with("TLS"));
  CHECK(with({mine.certificate, mine.key, ours.file()}).fails_with("TLS"));
  for (synod::etcd_tls const& untrusting :
       {synod::etcd_tls{mine.certificate, mine.key, foreign.file(), "localhost"},
        synod::etcd_tls{mine.certificate, mine.key, ours.file()}}) {
    session const wrong = with(untrusting);
    call_status const status = wrong.db.put("key", "").status();
    CAPTURE(wrong.at.last_error());
    CHECK(status == call_status::permission_denied);
  }
  CHECK(with({mine.certificate, server.key, ours.file(), "localhost"}).fails_with("TLS"));
  CHECK(session{{servers.endpoints()}}.fails_with("TLS"));
}

/// `client` can be cut off while `admin` writes to the restored cluster.
struct restorable {
  restorable() { admin().db.put("k", "saved").value(); }
  static etcd_options options_for(std::string const& endpoint) {
    return {.endpoints = endpoint, .call_timeout = synod::test::hang_guard(), .recovery_delay = {}};
  }
  session admin() const { return session{options_for(servers.endpoints())}; }
  void restore_unseen(std::string const& token = "etcd-cluster") {
    relay.set_partitioned(true);
    servers.restore_snapshot(token);
  }
  /// Returns the last revision.
  std::int64_t overtake() const {
    session const writer = admin();
    for (int i = 0; i < 5; ++i) writer.db.put("k", "new").value();
    return writer.db.put("k", "new")->revision;
  }
  void reconnect() {
    relay.set_partitioned(false);
    client.db.get("other").value();
  }

  etcd_cluster servers{1, {"--heartbeat-interval=10", "--election-timeout=100", "--bcrypt-cost=4"}};
  synod::test::tcp_relay relay{servers[0].port()};
  session client{options_for(relay.endpoint())};
};

TEST_CASE("etcd_client ends its watches after a restore", "[restore][etcd_ignores_restore]") {
  if (etcd_cluster::is_synod()) return;  // it has other snapshots
  std::string const evidence =
      GENERATE("revision went back", "revision 3 has changed", "cluster ID", "term");
  CAPTURE(evidence);
  restorable at;
  co::store const& db = at.client.db;
  at.servers.save_snapshot();
  if (evidence == "term") at.servers[0].restart();
  auto const paused = db.watch({"k"}, {.start_revision = 2, .max_buffer_bytes = 1}).value();
  auto const changes = db.watch({"k"}, {.start_revision = 2}).value();
  CHECK(next_key(changes) == "k");
  at.admin().db.put("k", "old").value();
  CHECK(next_key(changes) == "k");

  at.restore_unseen(evidence == "cluster ID" ? "another" : "etcd-cluster");
  bool const stays_behind = evidence == "revision went back";
  if (!stays_behind) at.overtake();
  at.reconnect();
  REQUIRE(changes.next().status() == call_status::compacted);
  CHECK(at.client.reports(evidence.c_str()));
  CHECK(eventually([&] { return paused.next().status() == call_status::compacted; }));
  if (stays_behind)
    CHECK(db.watch({"k"}, {.start_revision = 4})->next().status() == call_status::compacted);
  auto const again = db.watch({"k"}).value();
  db.put("k", "last").value();
  CHECK(again.next().value().events.at(0).item.value == "last");
}

TEST_CASE("etcd_client gives up leases that a restore has kept", "[restore]") {
  if (etcd_cluster::is_synod()) return;
  std::atomic<bool> has_leader{false};
  restorable at;
  co::mutex const released{at.client.at, "released", {.ttl = 1h}};
  co::election const primary{at.client.at, "primary", {.ttl = 1h}};
  co::registry const caches{at.client.at, "cache", {.ttl = 1h}};
  auto const observer =
      primary.observe([&](synod::reply<co::leader_info> const& now) { has_leader = now.done(); });
  auto const plain = at.client.at.lease(3s).value();
  auto const guard = released.lock().value();
  CHECK(primary.campaign("first").value().resign().done());
  auto const saved = caches.add({"a:1"}).value();
  at.servers.save_snapshot();
  CHECK(guard.unlock().done());
  auto const unsaved = caches.add({"b:1"}).value();
  auto const term = primary.campaign("second").value();
  CHECK(eventually([&] { return has_leader.load(); }));

  at.restore_unseen();
  at.overtake();
  at.reconnect();
  REQUIRE_FALSE(term.is_held());
  CHECK(eventually([&] { return !has_leader; }));
  CHECK(eventually([&] { return synod::test::named(released.try_lock()).done(); }));
  CHECK(eventually([&] { return caches.list().value().instances.size() == 2; }));
  CHECK(eventually([&] { return !plain.is_held(); }));
  auto const next = primary.campaign("third").value();
  CHECK(eventually([&] { return has_leader.load(); }));
}

TEST_CASE("etcd_client leaves the holders that a restore has removed time to notice",
          "[restore][etcd_restore_grants_locks]") {
  if (etcd_cluster::is_synod()) return;
  restorable at;
  session const rival{{.endpoints = at.servers.endpoints(),
                       .call_timeout = synod::test::hang_guard(),
                       .recovery_delay = 5s}};
  at.servers.save_snapshot();
  auto const held = co::mutex{at.client.at, "job", {.ttl = 5s}}.lock().value();
  rival.db.get("k").value();
  at.restore_unseen();
  auto const taken = co::mutex{rival.at, "job"}.lock().value();
  CHECK(!held.is_held());
  CHECK(rival.reports("recovery_delay"));
}

TEST_CASE("etcd_client checks its locks when a compaction hides a restore", "[restore]") {
  if (etcd_cluster::is_synod()) return;
  restorable at;
  co::mutex const lock{at.client.at, "job", {.ttl = 1h}};
  CHECK(synod::test::named(lock.lock()).done());
  auto const saved = co::mutex{at.client.at, "saved", {.ttl = 1h}}.lock().value();
  at.servers.save_snapshot();
  auto const unsaved = lock.lock().value();
  at.restore_unseen();
  at.admin().db.compact(at.overtake()).value();
  at.reconnect();
  CHECK(eventually([&] { return !unsaved.is_held(); }));
  CHECK(saved.unlock().done());
}

TEST_CASE("etcd_client sees a registration that reuses a revision", "[restore]") {
  if (etcd_cluster::is_synod()) return;
  restorable at;
  at.servers.save_snapshot();
  auto const version_with = [&](std::string const& address) {
    session const owner = at.admin();
    auto const listed = co::registry{owner.at, "cache", {.ttl = 1h}}.add({address}).value();
    return co::registry{at.client.at, "cache"}.list()->version;
  };
  auto const before = version_with("a:1");
  at.servers.restore_snapshot();
  CHECK(version_with("b:1") != before);
}

TEST_CASE("etcd_client detects a restore with permission for one key", "[restore]") {
  if (etcd_cluster::is_synod()) return;
  restorable at;
  for (auto const& words :
       std::vector<synod::test::arguments>{{"user", "add", "root:root"},
                                           {"user", "add", "ann:secret"},
                                           {"role", "add", "app"},
                                           {"role", "grant-permission", "app", "read", "k"},
                                           {"user", "grant-role", "ann", "app"},
                                           {"auth", "enable"}})
    at.servers.etcdctl(words);
  at.servers.save_snapshot({"--user=root:root"});
  at.servers.etcdctl({"--user=root:root", "put", "k", "old"});
  session const idle{{at.servers.endpoints(), "ann", "secret"}};
  session const reader{{at.servers.endpoints(), "ann", "secret"}};
  reader.db.get("k").value();
  std::vector const watches{idle.db.watch({"k"}).value(), reader.db.watch({"k"}).value()};
  at.servers.restore_snapshot();
  for (auto const& each : watches)
    CHECK(each.next({.timeout = synod::test::hang_guard()}).status() == call_status::compacted);
}

TEST_CASE("etcd_client takes neither a restart nor a compaction for a restore", "[restore]") {
  if (etcd_cluster::is_synod()) return;
  restorable at;
  auto const held = co::mutex{at.client.at, "job", {.ttl = 1h}}.lock().value();
  for (bool const compacts : {false, true}) {
    at.client.db.erase("k").value();
    at.client.fill(200);
    at.admin().db.execute(op::erase{co::prefix("k")}).value();
    std::int64_t const last = at.overtake();
    if (compacts) at.admin().db.compact(last).value();
    at.servers[0].restart();
    at.reconnect();
  }
  CHECK(held.unlock().done());
}

TEST_CASE("etcd_client takes neither lag nor reordering for a restore", "[restore]") {
  int restores = 0;
  synod::adapters::detail::etcd::restore_detector history{[&](std::string const&) { ++restores; }};
  auto const early = history.known();
  history.check(early, {.member = 1, .revision = 9, .term = 3}, true);
  history.check(early, {.member = 1, .revision = 8, .term = 3}, true);
  auto const late = history.known();
  history.check(late, {.member = 2, .revision = 5, .term = 2}, false);
  CHECK(history.is_in_doubt());
  history.check(late, {.member = 2, .revision = 9, .term = 2}, true);
  CHECK(restores == 0);
  for (int i = 0; i < 2; ++i) history.check(late, {.member = 2, .revision = 8, .term = 2}, true);
  CHECK(restores == 1);
}

}  // namespace etcd_client_test
