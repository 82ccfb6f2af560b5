// SPDX-License-Identifier: BSL-1.0
// Histories of concurrent handles under node failures, paused holders and dead clients.
#include <algorithm>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "synod/coordination/counter.hpp"
#include "synod/coordination/fence.hpp"
#include "synod/coordination/mutex.hpp"
#include "synod/coordination/registry.hpp"
#include "synod/local_cluster.hpp"
#include "tests/runtime/coordination/locks_fixture.hpp"

namespace locks_test {
using namespace ::locks_test;  // the linter nests this file in another namespace
namespace {

/// The lease traffic of a process that can be paused.
struct pausable_leases final : synod::detail::lease_backend {
  using options = synod::call_options;
  explicit pausable_leases(synod::replicated<test_machine> const& cluster)
      : real(synod::detail::leases_on(cluster)) {}

  bool is_paused() const { return clock().now() < resumes; }
  synod::detail::scheduler& clock() const override { return real->clock(); }
  void grant(synod::duration ttl, options const& how,
             synod::detail::completion<synod::lease_id> then) const override {
    real->grant(ttl, how, std::move(then));
  }
  void renew(synod::lease_id id, options const& how,
             synod::detail::completion<void> then) const override {
    is_paused() ? then(call_status::timed_out) : real->renew(id, how, std::move(then));
  }
  void revoke(synod::lease_id id, options const& how,
              synod::detail::completion<void> then) const override {
    is_paused() ? then(call_status::timed_out) : real->revoke(id, how, std::move(then));
  }

  std::shared_ptr<synod::detail::lease_backend const> real;
  synod::instant resumes{};
};

struct exercised {
  int writes = 0;
  int fenced = 0;
  int ordered_pairs = 0;
  int gave_up = 0;
  int unknown_adds = 0;
  int vanished = 0;
  int forced = 0;
};

class history {
 public:
  history(std::uint64_t seed, exercised& totals) : random_{seed}, seen_(totals) {
    for (worker& each : workers_) each.process = std::make_shared<pausable_leases>(cluster_);
  }

  void run() {
    for (int round = 0; round < 400; ++round) {
      if (round % 20 == 0) heal();
      if (round % 40 == 0) break_nodes();
      for (worker& each : workers_) act(each);
      if (round % 3 == 0) count();
      if (round % 50 == 25) force_release();
      cluster_.pass(100ms);
      note_queue();
      REQUIRE(std::count_if(workers_.begin(), workers_.end(), [](worker const& each) {
                return each.guard && each.guard->is_held();
              }) <= 1);
      if (round % 40 == 39) check_registry();
    }
    for (worker& each : workers_) each.process->resumes = {UINT64_MAX};
    cluster_.pass(8s);
    CHECK(settled(cluster_).locks->claims.empty());
    CHECK(services_.list().value().instances.empty());
    check_order();
    check_counter();
  }

 private:
  struct attempt {
    int started = 0;
    int seen_queued = 0;
    int granted = 0;
    std::uint64_t token = 0;
  };
  struct addition {
    int started = 0;
    int ended = 0;
    reply<co::counter_change> outcome = call_status::unknown;
  };
  struct worker {
    std::shared_ptr<pausable_leases> process;
    std::optional<synod::lease> lease;
    std::optional<co::registration> listed;
    std::optional<co::lock_guard> guard;
    std::optional<int> has_read;
    attempt* waiting = nullptr;
    std::uint64_t request = 0;  // of that attempt
    synod::cancellation stop;
    bool is_busy = false;
  };

  bool one_in(std::uint64_t n) { return random_() % n == 0; }
  void heal() {
    for (std::size_t id = 1; id <= 3; ++id)
      cluster_.runs(id) ? cluster_.reconnect(id) : cluster_.start(id);
  }
  void break_nodes() {
    std::size_t const leader = cluster_.leader();
    one_in(2) ? cluster_.kill(leader) : cluster_.cut(leader);
    if (one_in(4)) cluster_.kill(leader % 3 + 1);
  }

  void act(worker& self) {
    if (one_in(self.has_read ? 12 : 300)) self.process->resumes = cluster_.now() + 5s;
    if (self.process->is_paused()) return;
    if (one_in(40)) self.stop.cancel();
    if (self.is_busy) return;
    if (self.guard) return use_resource(self);
    self.is_busy = true;
    self.lease&& self.lease->is_held() ? lock(self) : join(self);
  }
  void join(worker& self) {
    self.listed.reset();
    synod::detail::start_lease(
        self.process, synod::seconds(2), {}, [this, &self](reply<synod::lease> const& granted) {
          self.is_busy = granted.done();
          if (!granted) return;
          self.lease = *granted;
          co::registry{cluster_, "s", {.lease = self.lease}}.add(
              {address_of(self)}, {}, [&self](reply<co::registration> added) {
                if (added) self.listed = *std::move(added);
                self.is_busy = false;
              });
        });
  }
  void lock(worker& self) {
    self.stop = {};
    self.request = self.lease->next_request() + 1;
    self.waiting = &attempts_.emplace_back(attempt{++events_});
    co::mutex{cluster_, "m", {.lease = self.lease}}.lock(
        {one_in(4) ? 300ms : 20s, self.stop}, [this, &self](reply<co::lock_guard> guard) {
          attempt& mine = *std::exchange(self.waiting, nullptr);
          self.is_busy = false;
          CHECK(!guard.unknown());
          if (!guard) return (void)++seen_.gave_up;
          mine.granted = ++events_;
          mine.token = guard->token().value;
          self.guard = *std::move(guard);
        });
  }
  /// A read and, one round later, a write. The worker never checks its guard.
  void use_resource(worker& self) {
    if (!fence_.admit(self.guard->token())) {
      CHECK(!self.guard->is_held());
      ++seen_.fenced;
    } else if (!self.has_read) {
      self.has_read = resource_;
      return;
    } else {
      REQUIRE(resource_++ == *self.has_read);
      ++seen_.writes;
    }
    self.guard->unlock({}, [](reply<void>) {});
    self.guard.reset();
    self.has_read.reset();
  }
  /// The holder may go on believing in its lock, so nobody else may get it meanwhile.
  void force_release() {
    for (worker const& each : workers_) {
      if (!each.guard) continue;
      cluster_.submit(lock_calls::force_release{each.guard->token()},
                      [this](reply<synod::duration> const& wait) { seen_.forced += wait.done(); });
    }
  }
  void count() {
    addition& mine = additions_.emplace_back(addition{++events_});
    co::counter{cluster_, "c"}.add(1, {one_in(2) ? 50ms : 5s},
                                   [this, &mine](reply<co::counter_change> outcome) {
                                     mine = {mine.started, ++events_, outcome};
                                   });
  }

  void note_queue() {
    if (!cluster_.runs(1)) return;
    auto const& queued = cluster_.state(1).locks->by_request;
    for (worker const& each : workers_) {
      if (each.waiting == nullptr || each.waiting->seen_queued != 0) continue;
      if (queued.contains({each.lease->id().value, each.request}))
        each.waiting->seen_queued = ++events_;
    }
  }
  void check_order() {
    for (attempt const& a : attempts_) {
      for (attempt const& b : attempts_) {
        if (a.granted == 0 || b.granted == 0) continue;
        if (a.granted < b.granted) REQUIRE(a.token < b.token);
        if (a.seen_queued == 0 || b.started < a.seen_queued || a.granted < b.started) continue;
        REQUIRE(a.granted < b.granted);
        ++seen_.ordered_pairs;
      }
    }
  }
  /// Increments are linearizable if their results are distinct, respect real time, and leave only
  /// gaps that unknown ones, started early enough, can fill.
  void check_counter() {
    std::int64_t const total = co::counter{cluster_, "c"}.get()->value;
    additions_.push_back({events_ + 1, events_ + 2, co::counter_change{total, total + 1}});
    for (addition const& a : additions_) {
      if (a.outcome.unknown()) ++seen_.unknown_adds;
      if (!a.outcome) continue;
      REQUIRE(a.outcome->value == a.outcome->previous + 1);
      std::int64_t possible = 0;
      for (addition const& b : additions_) {
        if (b.outcome.unknown() && b.started < a.ended) ++possible;
        if (!b.outcome || &a == &b) continue;
        if (b.outcome->value < a.outcome->value) {
          ++possible;
        } else {
          REQUIRE((b.outcome->value != a.outcome->value && a.started < b.ended));
        }
      }
      REQUIRE(a.outcome->previous <= possible);
    }
  }
  static std::string address_of(worker const& one) { return std::to_string(one.lease->id().value); }
  void check_registry() {
    for (worker const& each : workers_) {
      if (!each.listed) continue;
      bool const has_ended = cluster_.call(synod::describe_lease{each.lease->id()}).status() ==
                             call_status::lease_expired;
      auto const all = services_.list().value().instances;
      auto const copies = std::count(all.begin(), all.end(), co::instance{address_of(each)});
      if (each.listed->is_registered()) REQUIRE(copies == 1);
      if (has_ended) REQUIRE(copies == 0);
      if (has_ended) ++seen_.vanished;
    }
  }

  synod::splitmix64 random_;
  exercised& seen_;
  int events_ = 0;
  int resource_ = 0;
  co::fence fence_;
  std::deque<attempt> attempts_;
  std::deque<addition> additions_;
  std::vector<worker> workers_{6};
  synod::local_cluster<test_machine> cluster_{3};  // its destructor runs the remaining callbacks
  co::registry services_{cluster_, "s"};
};

void check_histories(std::uint64_t seeds) {
  exercised seen;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    CAPTURE(seed);
    history{seed, seen}.run();
  }
  CHECK(seen.writes > 30);
  CHECK(seen.ordered_pairs > 30);
  CHECK(seen.fenced > 0);
  CHECK(seen.gave_up > 0);
  CHECK(seen.unknown_adds > 0);
  CHECK(seen.vanished > 0);
  CHECK(seen.forced > 0);
}

TEST_CASE("locks: histories are exclusive, FIFO and linearizable",
          "[fence_admits_old_tokens][counter_forgets_previous]") {
  check_histories(4);
}
TEST_CASE("locks: many histories", "[.search]") { check_histories(30); }

}  // namespace
}  // namespace locks_test
