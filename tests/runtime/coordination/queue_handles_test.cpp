// SPDX-License-Identifier: BSL-1.0
// Queue handles on a local_cluster, and their histories under faults.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "synod/coordination/queue.hpp"
#include "synod/local_cluster.hpp"
#include "synod/service/leased.hpp"
#include "tests/support/catch.hpp"

namespace queue_handles_test {

using namespace std::chrono_literals;
namespace co = synod::coordination;
using synod::call_status;
using synod::reply;
using queue_cluster = synod::local_cluster<synod::with_leases<co::queue_machine>>;
using batch = std::vector<co::message>;

TEST_CASE("queue: configure and set_backoff change only what they are given") {
  queue_cluster cluster{3};
  co::queue const jobs{cluster};
  auto const settings = [&](char const* topic) { return jobs.statistics(topic).value().settings; };
  co::topic_settings expected{11, 12'000, 13s, 14, true, 15min, 16h};
  REQUIRE(jobs.configure("t", {11, 12'000, 13s, 14, true, 15min, 16h}));
  REQUIRE(jobs.produce({"t", "", "kept"}));
  REQUIRE(jobs.consumer("t", "first").process([](co::message const&) {}));

  auto const check = [&](co::topic_changes const& changes, auto& member, auto value) {
    REQUIRE(jobs.configure("t", changes));
    member = value;
    CHECK(synod::equal(settings("t"), expected));
  };
  check({.max_messages = 21}, expected.max_messages, 21U);
  check({.max_messages = std::optional{20}, .min_age = std::optional<std::chrono::hours>{}},
        expected.max_messages, 20U);
  check({.max_bytes = 22'000}, expected.max_bytes, 22'000U);
  check({.visibility_timeout = 23s}, expected.visibility_timeout, 23s);
  check({.max_deliveries = 0}, expected.max_deliveries, 0U);
  check({.drop_oldest = false}, expected.drop_oldest, false);
  check({.min_age = 25min}, expected.min_age, 25min);
  check({.max_age = 0s}, expected.max_age, 0s);
  CHECK(jobs.configure("t", {.max_age = 1min}).status() == call_status::invalid_argument);
  cluster.pass(10s);
  auto const& first = jobs.statistics("t")->groups.at("first");  // a copy
  CHECK(first.acknowledged == 1);
  CHECK(jobs.consumer("t", "late").receive({1s}).value().body == "kept");

  REQUIRE(synod::set_limit(cluster, "queues.defaults.max_deliveries", 4));
  REQUIRE(jobs.configure("new", {.max_messages = 5}));
  CHECK(synod::equal(settings("new"), co::topic_settings{.max_messages = 5, .max_deliveries = 4}));

  REQUIRE(jobs.set_backoff("t", {.initial = 0s}));
  REQUIRE(jobs.set_backoff("t", {.max = 1h}));
  CHECK(jobs.backoff("t").value() == co::retry_backoff{0s, 1h});
}

TEST_CASE("queue: a lease of another cluster is rejected, although its ID exists here too") {
  queue_cluster cluster{1}, other{1};
  auto const own = cluster.lease(1h).value(), foreign = other.lease(1h).value();
  REQUIRE(own.id() == foreign.id());
  co::queue const jobs{cluster, {.lease = foreign}};
  REQUIRE(jobs.produce({"t"}));
  CHECK(jobs.consumer("t", "g").receive().status() == call_status::invalid_argument);
}

TEST_CASE("queue: a waiting receive ends for the right reason, and leaves nothing behind") {
  std::optional<call_status> status;
  call_status expected = call_status::done;
  {
    queue_cluster cluster{3};
    cluster.leader();
    co::queue const jobs{cluster};
    synod::cancellation const stop;
    co::queue{cluster, {.ttl = 1s}}.consumer("t", "g").receive(
        {.timeout = 12s, .cancel = stop},
        [&](reply<co::message> const& got) { status = got.status(); });
    cluster.pass(200ms);
    REQUIRE(jobs.statistics("t").value().groups.at("g").waiters == 1);
    SECTION("a message, after an outage that outlasts the lease") {
      cluster.kill(1);
      cluster.kill(2);
      cluster.pass(2s);
      cluster.start(1);
      cluster.pass(5s);
      REQUIRE(jobs.produce({"t"}));
    }
    SECTION("timeout") {
      cluster.pass(12s);
      expected = call_status::timed_out;
    }
    SECTION("cancellation") {
      stop.cancel();
      expected = call_status::cancelled;
    }
    SECTION("deletion") {
      REQUIRE(jobs.delete_group("t", "g"));
      expected = call_status::not_found;
    }
    SECTION("the client stops") { expected = call_status::not_running; }
    cluster.pass(500ms);
    CHECK(cluster.state(cluster.leader()).machine->receives.open.size() == (status ? 0U : 1U));
  }
  CHECK(status == expected);
}

TEST_CASE("queue: idle workers share a lease and enroll once") {
  int served = 0;
  queue_cluster cluster{1};
  co::queue const jobs{cluster};
  for (int i = 0; i < 100; ++i)
    jobs.consumer("t", "g").receive({}, [&](reply<co::message> const&) { ++served; });
  cluster.pass(3s);
  REQUIRE(jobs.produce_batch({{"t"}, {"t"}}));
  cluster.pass(100ms);
  CHECK(served == 2);
  CHECK(cluster.state(1).leases->live.size() == 1);
  CHECK(cluster.state(1).machine->receives.last_ticket == 100);
}

TEST_CASE("queue: the largest message, a supplied lease, and administration") {
  queue_cluster cluster{1};
  auto const mine = cluster.lease(10s).value();
  co::queue const jobs{cluster, {.lease = mine}};
  auto const worker = jobs.consumer("t", "g", {.visibility_timeout = 1s});
  CHECK(worker.try_receive()->empty());
  REQUIRE(jobs.produce({"t", "", std::string(1'000'000, 'x')}));
  CHECK(*jobs.producer("p")->produce(0, {"t"}) == 2);
  batch const large = *worker.receive_batch(2);
  REQUIRE(large.size() == 1);
  REQUIRE(worker.dead_letter(large));
  CHECK(jobs.dead_letters("t", "g")->at(0).body.size() == 1'000'000);
  REQUIRE(jobs.discard("t", "g", {1}));
  REQUIRE(worker.extend(*worker.receive(), 1h));
  CHECK(worker.receive({.timeout = 2s}).status() == call_status::timed_out);
  REQUIRE(mine.revoke());
  CHECK(worker.receive().status() == call_status::lease_expired);
  CHECK(jobs.statistics("t").value().groups.at("g").ready == 1);
  CHECK(jobs.topics()->size() == 1);
  CHECK(jobs.delete_producer("p"));
  CHECK(jobs.delete_topic("t"));
  CHECK(jobs.topics()->empty());
  CHECK(co::queue{cluster, {.ttl = 0s}}.consumer("t", "g").receive().status() ==
        call_status::invalid_ttl);
}

/// Each producer sends 0, 1, 2... under its name as the key. Workers of two groups copy what they
/// receive to a topic named after their group, atomically with the acknowledgement. The oracle
/// sees only responses: each copy must be exactly 0, 1, 2... per key.
class history {
 public:
  history(std::uint64_t seed, std::set<std::string>& exercised)
      : random_{seed}, exercised_(exercised) {}

  void run() {
    REQUIRE(jobs_.configure("in", {.visibility_timeout = 700ms, .max_deliveries = 0}));
    REQUIRE(jobs_.set_backoff("in", {100ms, 400ms}));
    for (std::string const group : {"g", "h"}) {
      REQUIRE(jobs_.create_group("in", group));
      for (int i = 0; i < 3; ++i) start_worker(group);
    }
    for (std::string const name : {"a", "b", "c", "d"}) start_producer(name, 0);
    for (int i = 0; i < 4; ++i) disturb();
    for (int i = 0; i < 100 && (finished_ < 4 || jobs_.statistics("in")->messages != 0); ++i)
      pass(20);
    CHECK(violations_ == std::vector<std::string>{});
    check_copy("g");
    check_copy("h");
  }

 private:
  static constexpr std::uint64_t per_key = 16;

  void later(std::uint64_t ticks, std::function<void()> action) {
    due_.emplace(tick_ + 1 + random_.below(ticks), std::move(action));
  }
  void pass(std::uint64_t ticks) {
    for (std::uint64_t const end = tick_ + ticks; tick_ < end; ++tick_) {
      cluster_.pass(50ms);
      while (!due_.empty() && due_.begin()->first <= tick_) due_.extract(due_.begin()).mapped()();
    }
  }
  void disturb() {
    pass(20);
    std::size_t const leader = cluster_.leader();
    bool const kills = random_.below(2) == 0;
    kills ? cluster_.kill(leader) : cluster_.cut(leader);
    pass(10 + random_.below(50));
    kills ? cluster_.start(leader) : cluster_.reconnect(leader);
  }

  void start_producer(std::string const& name, std::uint64_t from) {
    jobs_.producer(name, {}, [=, this](reply<co::producer> const& opened) {
      later(2, [=, this] { opened ? produce(*opened, name, from) : start_producer(name, from); });
    });
  }
  void produce(co::producer const& sender, std::string const& name, std::uint64_t from) {
    if (from == per_key) return void(++finished_);
    if (from < sender.next_sequence()) exercised_.insert("repeated produce");
    std::uint64_t const end = std::min(per_key, from + 1 + random_.below(3));
    std::vector<co::outgoing> all;
    for (auto n = from; n < end; ++n) all.push_back({"in", name, std::to_string(n)});
    sender.produce_batch(from, all, {.timeout = 300ms}, [=, this](auto const& sent) {
      if (sent.unknown()) exercised_.insert("unknown produce");
      if (sent.status() >= call_status::lease_expired) violations_.emplace_back(sent.what());
      later(15, [=, this] {
        if (random_.below(5) == 0) return start_producer(name, from);  // crashed and forgot
        produce(sender, name, sent ? end : from);
      });
    });
  }

  void start_worker(std::string const& group) {
    receive(co::queue{cluster_, {.ttl = 2s}}.consumer("in", group), group);
  }
  void receive(co::consumer const& worker, std::string const& group) {
    worker.receive_batch(1 + random_.below(3), {.timeout = 1s}, [=, this](reply<batch> const& got) {
      if (!got) return later(1, [=, this] { receive(worker, group); });
      for (co::message const& one : *got) {
        auto& seen = deliveries_[{group, one.offset}];
        if (!seen.insert(one.deliveries).second)
          violations_.emplace_back("one delivery, two workers");
      }
      later(random_.below(5) == 0 ? 40 : 2, [=, this] { process(worker, group, *got); });
    });
  }
  void process(co::consumer const& worker, std::string const& group, batch const& got) {
    bool is_zombie = false;
    std::vector<co::outgoing> copies;
    for (co::message const& one : got) {
      is_zombie |= *deliveries_[{group, one.offset}].rbegin() > one.deliveries;
      copies.push_back({group, "", one.key + one.body});
    }
    auto const then = [=, this](auto const& response) {
      if (is_zombie && response.done()) violations_.emplace_back("a zombie's receipt was accepted");
      if (is_zombie && response.status() == call_status::stale_receipt) exercised_.insert("zombie");
      later(1, [=, this] { receive(worker, group); });
    };
    switch (random_.below(10)) {
      case 0: exercised_.insert("dead worker"); return start_worker(group);
      case 1: return worker.nack(got, 100ms, {}, then);
      default: return worker.settle(got, copies, {.timeout = 300ms}, then);
    }
  }

  void check_copy(std::string const& group) {
    batch const all = *jobs_.consumer(group, "oracle").try_receive(1000);
    CHECK(all.size() == 4 * per_key);
    std::map<char, int> next;
    for (auto const& one : all) REQUIRE(one.body.substr(1) == std::to_string(next[one.body[0]]++));
  }

  synod::splitmix64 random_;
  std::set<std::string>& exercised_;
  std::vector<std::string> violations_;
  std::map<std::pair<std::string, std::uint64_t>, std::set<std::uint64_t>> deliveries_;
  std::multimap<std::uint64_t, std::function<void()>> due_;
  std::uint64_t tick_ = 0;
  int finished_ = 0;
  queue_cluster cluster_{3};  // its destructor runs callbacks that use the members above
  co::queue jobs_{cluster_};
};

void check_histories(std::uint64_t seeds) {
  std::set<std::string> exercised;
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    CAPTURE(seed);
    history{seed, exercised}.run();
  }
  CHECK(exercised ==
        std::set<std::string>{"dead worker", "repeated produce", "unknown produce", "zombie"});
}

TEST_CASE("queue: a pipeline under faults copies each message once, in order per key",
          "[queue_ignores_keys][queue_settles_in_part]") {
  check_histories(2);
}
TEST_CASE("queue: histories, many seeds", "[.search]") { check_histories(60); }

}  // namespace queue_handles_test
