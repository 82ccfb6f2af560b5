// SPDX-License-Identifier: BSL-1.0
// The code of docs/custom-backends.md, and what the conformance suite makes of wrong backends.
#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "synod/balance.hpp"
#include "synod/check_backend.hpp"
#include "synod/coordination/live_balancer.hpp"
#include "synod/coordination/live_ring.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/named.hpp"

namespace {

using namespace std::chrono_literals;

// begin backend
namespace co = synod::coordination;
using synod::call_options, synod::call_status, synod::lease_id;
using synod::backends::completion, synod::backends::event_loop, synod::backends::scheduler;

struct database {  // stands for your server
  std::mutex mutex;
  std::uint64_t last_number = 0;
  std::map<std::uint64_t, synod::duration> ttls;
  std::map<std::uint64_t, synod::instant> deadlines;  // by lease
  std::map<std::string, std::uint64_t> holders;       // a lease for each lock
  std::map<std::string, std::uint64_t> tokens;
};

struct client {
  database& db;
  event_loop loop{};

  // Runs `step` in the client's thread, and passes its result on.
  template <class T>
  void run(completion<T> then, auto step) {
    loop.post([this, then, step](bool is_running) {
      if (!is_running) return then(call_status::not_running);
      std::unique_lock lock(db.mutex);
      synod::reply<T> result = step(db, loop.clock().now());
      lock.unlock();
      then(std::move(result));
    });
  }
};

struct my_leases : synod::backends::lease_backend {
  explicit my_leases(std::shared_ptr<client> with) : at(std::move(with)) {}
  std::shared_ptr<client> at;

  scheduler& clock() const override { return at->loop.clock(); }
  void grant(synod::duration ttl, call_options const&, completion<lease_id> then) const override {
    at->run(then, [ttl](database& db, synod::instant now) -> synod::reply<lease_id> {
      if (ttl == synod::duration{}) return call_status::invalid_ttl;
      db.ttls[++db.last_number] = ttl;
      db.deadlines[db.last_number] = now + ttl;
      return lease_id{db.last_number};
    });
  }
  void renew(lease_id id, call_options const&, completion<void> then) const override {
    at->run(then, [id](database& db, synod::instant now) {
      if (db.deadlines[id.value] < now) return call_status::lease_expired;
      db.deadlines[id.value] = now + db.ttls[id.value];
      return call_status::done;
    });
  }
  void revoke(lease_id id, call_options const&, completion<void> then) const override {
    at->run(then, [id](database& db, synod::instant) {
      return db.deadlines.erase(id.value) != 0 ? call_status::done : call_status::lease_expired;
    });
  }
};

struct my_locks : synod::backends::lock_backend {
  explicit my_locks(std::shared_ptr<my_leases> const& table) : lock_backend(table), at(table->at) {}
  std::shared_ptr<client> at;

  void acquire(synod::lease const& owner, co::lock_calls::acquire const& call,
               call_options const& options, completion<std::uint64_t> then) const override {
    poll(at, owner, call, options, clock().now() + call.max_wait.value_or(synod::hours(1'000'000)),
         then);
  }
  void release(co::lock_calls::release const& call, call_options const&,
               completion<void> then) const override {
    at->run(then, [call](database& db, synod::instant) {
      if (db.tokens[call.token.name] != call.token.value) return call_status::stale_token;
      db.holders.erase(call.token.name);
      return call_status::done;
    });
  }

  static void poll(std::shared_ptr<client> const& at, synod::lease const& owner,
                   co::lock_calls::acquire const& call, call_options const& options,
                   synod::instant deadline, completion<std::uint64_t> const& then) {
    auto const attempt = [=](database& db, synod::instant now) -> synod::reply<std::uint64_t> {
      if (call.name.empty()) return call_status::invalid_argument;
      if (call.name.size() > 1024) return call_status::name_too_long;
      if (call.permits != co::lock_calls::all_permits || call.capacity != call.permits ||
          call.lock_delay != synod::duration{})
        return call_status::not_supported;
      if (options.cancel && options.cancel->is_cancelled()) return call_status::cancelled;
      if (!owner.is_held()) return call_status::lease_expired;
      if (db.deadlines[db.holders[call.name]] >= now) return call_status::busy;
      db.holders[call.name] = call.lease.value;
      return db.tokens[call.name] = ++db.last_number;
    };
    at->run<std::uint64_t>(
        [=](synod::reply<std::uint64_t> const& outcome) {
          if (outcome.status() != call_status::busy || call.max_wait == synod::duration{})
            return then(outcome);
          scheduler& timers = at->loop.clock();
          if (timers.now() >= deadline) return then(call_status::timed_out);
          timers.start_timer(timers.now() + synod::milliseconds(5),
                             [=](bool) { poll(at, owner, call, options, deadline, then); });
        },
        attempt);
  }
};

template <class Leases = my_leases, class Locks = my_locks>
synod::backends::connection connect(database& db) {
  std::shared_ptr<client> const at{new client{db}};
  return {.locks = std::make_shared<Locks>(std::make_shared<Leases>(at)),
          .owner = std::shared_ptr<void>(nullptr, [at](void*) { at->loop.stop(); })};
}
// end backend

struct repeats_tokens : my_locks {
  using my_locks::my_locks;
  void acquire(synod::lease const& owner, co::lock_calls::acquire const& call,
               call_options const& options, completion<std::uint64_t> then) const override {
    my_locks::acquire(owner, call, options,
                      [then](auto const& got) { got ? then(std::uint64_t{1}) : then(got); });
  }
};
struct ignores_case : my_locks {
  using my_locks::my_locks;
  void acquire(synod::lease const& owner, co::lock_calls::acquire const& call,
               call_options const& options, completion<std::uint64_t> then) const override {
    auto lower = call;
    if (lower.name.ends_with('A')) lower.name.back() = 'a';
    my_locks::acquire(owner, lower, options, then);
  }
};
struct never_renews : my_leases {
  using my_leases::my_leases;
  void renew(lease_id, call_options const&, completion<void> then) const override {
    at->run(then, [](database&, synod::instant) { return call_status::done; });
  }
};
struct never_revokes : my_leases {
  using my_leases::my_leases;
  void revoke(lease_id, call_options const&, completion<void> then) const override {
    at->run(then, [](database&, synod::instant) { return call_status::done; });
  }
};

template <class Leases, class Locks>
bool fails(char const* name) {
  database db;
  auto const report = synod::backends::check_backend(
      {[&](std::uint16_t) { return connect<Leases, Locks>(db); }}, {.only = {name}});
  return !report && report.failed.size() == 1 &&
         report.failed[0] != name + std::string(": no such check");
}

struct with_terms : my_leases {
  using my_leases::my_leases;
  static synod::cancellation& loss() {
    static synod::cancellation signal;
    return signal;
  }
  synod::backends::lease_terms terms_of(lease_id) const override {
    return {synod::seconds(100), loss()};
  }
};

}  // namespace

TEST_CASE("the backend of the manual passes the conformance suite") {
  // begin check
  database db;
  auto const report = synod::backends::check_backend(
      {.connect = [&](std::uint16_t) { return connect(db); }, .is_fifo = false});
  // end check
  CAPTURE(report.text());
  CHECK(report);
  CHECK(report.passed.size() == 7);
}

TEST_CASE("the conformance suite rejects wrong backends") {
  CHECK(fails<my_leases, repeats_tokens>("mutex_excludes"));
  CHECK(fails<my_leases, ignores_case>("names_are_independent"));
  CHECK(fails<never_renews, my_locks>("holder_outlasts_ttl"));
  CHECK(fails<never_revokes, my_locks>("leases_end_locks"));
  CHECK(!synod::backends::check_backend({}, {.only = {"misspelt"}}));
}

TEST_CASE("a backend can shorten a TTL, and report a loss between renewals") {
  database db;
  with_terms::loss() = {};
  auto const at = connect<with_terms>(db);
  CHECK(synod::test::named(at.lease(50s))->ttl() == synod::seconds(50));
  auto const held = co::mutex{at, "job", {.ttl = 1000s}}.lock().value();
  CHECK(held.remaining() <= synod::seconds(90));
  std::atomic<bool> is_notified{false};
  auto const watching = held.on_lost([&] { is_notified = true; });
  with_terms::loss().cancel();
  CHECK((is_notified && !held.is_held()));
  auto const other = connect(db);
  CHECK(synod::test::named(co::mutex{other, "job"}.lock({synod::test::hang_guard()})).done());
}

TEST_CASE("an instance feed drives a ring and a balancer") {
  // begin feed
  co::instance_feed const feed;
  co::live_ring const ring{feed.view()};
  feed.publish({{.address = "b:6379"}, {.address = "a:6379", .weight = 2}}).value();
  // end feed
  auto const& kept = *feed.view().current();
  feed.publish({{.address = "c:6379"}}).value();
  CHECK(kept.instances.size() == 2);
  feed.publish(kept.instances).value();
  CHECK(ring.current().value().size() == 2);
  auto const before = feed.view().current();
  CHECK(before->instances[0].address == "a:6379");
  CHECK(feed.publish({{"a:1"}, {"a:1", 2}}).status() == call_status::already_exists);
  CHECK(feed.publish({{"a:1", 0}}).status() == call_status::invalid_argument);
  CHECK(feed.publish(before->instances).done());
  CHECK(feed.view().current() == before);
  CHECK(feed.publish({{"c:1"}}).done());
  CHECK(ring.owner("key").value() == "c:1");
  auto balancer = co::live_balancer<synod::smooth_weighted>::make(feed.view()).value();
  synod::splitmix64 random{1};
  CHECK(balancer.pick({}, random).value().target->address == "c:1");
  CHECK(feed.publish({}).done());
  CHECK(!ring.owner("key"));
}
