// SPDX-License-Identifier: BSL-1.0
// A CASPaxos core, rule by rule: what it answers to one event, and when it may be heard.
#include <cstdint>
#include <optional>
#include <vector>

#include "synod/caspaxos/core.hpp"
#include "synod/quorum/flexible.hpp"
#include "synod/store/detail/memory_record.hpp"
#include "tests/support/catch.hpp"

using namespace synod;
using caspaxos::phase;

namespace {

struct add {
  std::int64_t amount = 0;

  std::int64_t operator()(std::int64_t sum) const noexcept { return sum + amount; }
  bool operator==(add const&) const = default;
};

using core = caspaxos::core<std::int64_t, add>;
using message = core::message;
using stored = caspaxos::record<std::int64_t>;
using versioned = caspaxos::versioned<std::int64_t>;
using number = paxos::proposal_number;

static_assert(protocol<core>);
static_assert(protocol<caspaxos::core<std::int64_t, add, writes_by<2>>>);

constexpr number n(std::uint64_t round, std::uint64_t by, std::uint64_t life = 1) {
  return {round, {by}, {life}};
}
constexpr instant late = instant{} + seconds(3600);

caspaxos::configuration epoch(std::uint64_t which, std::vector<node_id> const& nodes) {
  return {.epoch = which, .who = membership::make(nodes).value()};
}

// Node 1 of three, and everything it did.
struct node {
  explicit node(core::recovered const& held = {{1}, {}}) {
    core::options o{.self = {1}};
    for (std::uint64_t id = 1; id <= 3; ++id) o.who.add_voter({id});
    auto started =
        held.record == stored{} ? core::bootstrap(o, held, {}) : core::start(o, held, {});
    REQUIRE(started);
    it = *started;
  }

  void write(stored const& whole, write_id id) noexcept { disk.write(whole, {}, id); }
  void send(node_id, sealed<message> const& m) noexcept { sent.push_back(m); }
  void decided(core::decision const& d) noexcept { told.push_back(d); }
  void stopped(error why) noexcept { why_stopped = why.code; }

  void ask(std::int64_t amount, instant until = late) {
    sent.clear();
    it.step(core::request{{1}, {amount}, until}, now, *this);
  }
  // A message without a configuration is of this node's, here and in `heard`.
  void hear(std::uint64_t from, message m) {
    if (m.config.epoch == 0) m.config = it.config();
    sent.clear();
    it.step(received<message>{{from}, m}, now, *this);
  }
  void expire() {
    sent.clear();
    now = *it.next_deadline();
    it.step(timer_expired{}, now, *this);
  }
  void sync() {
    while (auto const done = disk.poll(now)) it.step(persisted{*done}, now, *this);
  }
  std::optional<message> heard() const {
    if (sent.empty()) return std::nullopt;
    message const* const open = sent.front().open(it.durable_upto());
    if (open == nullptr) return std::nullopt;
    message m = *open;
    if (m.config == it.config()) m.config = {};
    return m;
  }

  // Two others promise the running attempt, and tell this.
  void promise(std::optional<paxos::proposal<versioned>> const& accepted) {
    number const attempt = heard()->number;
    hear(2, {phase::promise, attempt, {}, accepted});
    hear(3, {phase::promise, attempt, {}, accepted});
  }
  void accept(message const& asked) {
    hear(2, {phase::accepted, asked.number, asked.next});
    hear(3, {phase::accepted, asked.number, asked.next});
  }

  core it;
  instant now;
  errc why_stopped = errc::ok;
  memory_record<stored> disk;
  std::vector<sealed<message>> sent;
  std::vector<core::decision> told;
};

message accept(number in, number next, std::int64_t value) {
  return {phase::accept, in, next, paxos::proposal<versioned>{in, {value, {}}}};
}

}  // namespace

TEST_CASE("an acceptance is durable before it is heard", "[C1][cas_accepts_in_memory]") {
  node one;
  one.hear(2, accept(n(1, 2), n(2, 2), 5));
  CHECK_FALSE(one.heard());
  one.sync();
  CHECK(one.heard() == message{phase::accepted, n(1, 2), n(2, 2)});
}

TEST_CASE("a repeated prepare is answered once the first one is durable") {
  node one;
  one.hear(2, {phase::prepare, n(1, 2)});
  one.hear(2, {phase::prepare, n(1, 2)});
  CHECK_FALSE(one.heard());
  one.sync();
  CHECK(one.heard() == message{phase::promise, n(1, 2)});
}

TEST_CASE("an acceptance promises the next number too", "[C7][cas_forgets_the_next]") {
  node one;
  one.hear(2, accept(n(1, 2), n(3, 2), 5));
  one.sync();
  one.hear(3, {phase::prepare, n(2, 3)});
  CHECK(one.heard() == message{phase::reject, n(3, 2)});
  one.hear(2, accept(n(1, 2), n(3, 2), 5));  // a copy gets the same answer
  CHECK(one.heard() == message{phase::accepted, n(1, 2), n(3, 2)});
}

TEST_CASE("a change that was accepted after all is not made again", "[C6][cas_changes_again]") {
  node one;
  one.ask(7);
  one.promise(std::nullopt);
  message const first = *one.heard();
  CHECK(first.proposal->value.value == 7);
  one.expire();
  one.promise(first.proposal);
  CHECK(one.heard()->proposal->value == first.proposal->value);
  CHECK(one.told.empty());
  one.accept(*one.heard());
  REQUIRE(one.told.size() == 1);
  CHECK(*one.told[0].answer == 7);
}

TEST_CASE("another one's value that has the change already tells so") {
  node one;
  one.ask(7);
  one.promise(std::nullopt);
  versioned others = one.heard()->proposal->value;
  others.value += 100;
  one.expire();
  one.promise(paxos::proposal<versioned>{n(2, 3), others});
  CHECK(one.heard()->proposal->value == others);
  one.accept(*one.heard());
  CHECK(*one.told.at(0).answer == 7);  // what it was right after the change
}

TEST_CASE("a change that got nowhere is made again, on the latest value", "[C1]") {
  node one;
  one.ask(7);
  one.promise(std::nullopt);
  one.expire();
  one.promise(paxos::proposal<versioned>{n(2, 3), {100, {}}});
  CHECK(one.heard()->proposal->value.value == 107);
}

TEST_CASE("where an earlier attempt took effect, the answer of a later one is not given") {
  node one;
  one.ask(7);
  one.promise(std::nullopt);
  versioned const first = one.heard()->proposal->value;
  one.expire();
  one.promise(paxos::proposal<versioned>{n(2, 3), {100, {}}});
  REQUIRE(one.heard()->proposal->value.value == 107);
  one.expire();
  one.promise(paxos::proposal<versioned>{n(9, 2), first});
  REQUIRE(one.heard()->proposal->value == first);
  one.accept(*one.heard());
  CHECK(one.told.at(0).answer.unknown());
}

TEST_CASE("a change of an earlier life is not taken for this one", "[cas_takes_old_lives]") {
  node one{{{2}, {}}};
  one.ask(7);
  one.promise(std::nullopt);
  one.expire();
  versioned old;
  old.value = 50;
  old.changed_in[0] = n(90, 1, 1);  // was on its way when the node stopped
  one.promise(paxos::proposal<versioned>{n(90, 1, 1), old});
  CHECK(one.heard()->proposal->value.value == 57);
}

TEST_CASE("what a node reads has been accepted by a quorum",
          "[C4][pitfall-23][cas_writes_no_reads]") {
  node one;
  one.ask(0);
  one.promise(paxos::proposal<versioned>{n(1, 0), {5, {}}});
  CHECK(one.told.empty());
  one.accept(*one.heard());
  CHECK(*one.told.at(0).answer == 5);
}

TEST_CASE("what has left may still take effect", "[C6][cas_forgets_what_left]") {
  node one;
  one.ask(7, one.now + milliseconds(1));
  one.expire();
  CHECK(one.told.at(0).answer.status() == call_status::timed_out);
  one.ask(7, one.now + milliseconds(1));
  one.promise(std::nullopt);
  one.expire();
  CHECK(one.told.at(1).answer.status() == call_status::unknown);
  one.ask(7, one.now);
  CHECK(one.told.at(2).answer.status() == call_status::timed_out);
}

TEST_CASE("one change at a time; none after a failed write") {
  node one;
  one.ask(7);
  one.ask(8);
  CHECK(one.told.at(0).answer.status() == call_status::overloaded);
  one.it.step(write_failed{{{1}, 1}}, {}, one);
  CHECK(one.told.at(1).answer.status() == call_status::not_running);
  one.ask(9);
  CHECK(one.told.at(2).answer.status() == call_status::not_running);
}

TEST_CASE("a conflict shortens the wait, and the next attempt begins above it",
          "[C5][pitfall-25]") {
  node one;
  one.ask(7);
  instant const patient = *one.it.next_deadline();
  one.hear(2, {phase::reject, n(9, 3)});
  CHECK(*one.it.next_deadline() < patient);
  one.expire();
  CHECK(one.heard() == message{phase::prepare, n(12, 1)});
}

TEST_CASE("nothing below the promise or the accepted number is taken", "[C1][C2]") {
  node one;
  one.hear(2, accept(n(5, 2), n(6, 2), 1));  // without a prepare
  one.hear(3, accept(n(4, 3), n(9, 3), 2));
  CHECK(one.heard() == message{phase::reject, n(6, 2)});
  one.hear(3, {phase::prepare, n(8, 3)});
  CHECK_FALSE(one.heard());
  one.hear(2, accept(n(6, 2), n(7, 2), 3));
  CHECK(one.heard() == message{phase::reject, n(8, 3)});
  CHECK(one.it.acceptor_state().accepted->value.value == 1);
}

TEST_CASE("promises to an earlier life count for nothing, although the round is the same", "[C3]") {
  node before;
  before.ask(7);
  number const old = before.heard()->number;
  node one{{{2}, {}}};
  one.ask(8);
  REQUIRE(one.heard()->number.round == old.round);
  one.hear(2, {phase::promise, old});
  one.hear(3, {phase::promise, old});
  CHECK(one.sent.empty());
}

TEST_CASE("the last value of an epoch is completed as it is, and changed in the next one",
          "[C8][cas_changes_the_last_value]") {
  auto const next = epoch(2, {{1}, {2}, {3}, {4}});
  versioned const last{5, {}, next.who};
  node one;
  one.ask(7);
  one.promise(paxos::proposal<versioned>{n(1, 3), last});
  CHECK(one.heard()->proposal->value == last);
  one.accept(*one.heard());
  CHECK(one.disk.record().config({}) == next);
  one.expire();
  message const prepare = *one.heard();
  one.promise(prepare.proposal);
  REQUIRE(one.sent.empty());  // two of four
  one.hear(4, {phase::promise, prepare.number, {}, prepare.proposal});
  CHECK(one.heard()->proposal->value.value == 12);
}

TEST_CASE("an acceptor takes nothing of an epoch that has ended", "[C8][cas_serves_old_epochs]") {
  node one;
  message stale = accept(n(9, 3), n(10, 3), 1);
  stale.config = one.it.config();
  message later = accept(n(1, 2), n(2, 2), 5);
  later.config = epoch(2, {{1}, {2}});
  one.hear(2, later);
  one.hear(3, stale);
  CHECK(one.heard() == message{phase::epoch, {}, {}, later.proposal});
  CHECK(one.disk.record() == stored{n(2, 2), stored::with_epoch{later.proposal, later.config}});
}

TEST_CASE("who got a proposal with its epoch still has to promise the next number", "[C7]") {
  node one;
  message const asked = accept(n(1, 2), n(3, 2), 5);
  one.hear(3, {phase::epoch, {}, {}, asked.proposal, epoch(2, {{1}, {2}, {3}})});
  one.hear(2, asked);
  CHECK(one.disk.record().promised == n(3, 2));
}

TEST_CASE("an epoch that a node is told of is written, with its value") {
  node one;
  auto const next = epoch(2, {{1}, {2}});
  paxos::proposal<versioned> const held{n(1, 2), {5, {}}};
  one.hear(2, {phase::epoch, {}, {}, held, next});
  CHECK(one.disk.record() == stored{n(1, 2), stored::with_epoch{held, next}});
}

TEST_CASE("what a node was promised in one epoch is void in the next") {
  node one;
  one.ask(7);
  one.promise(std::nullopt);
  one.accept(*one.heard());
  one.hear(2, {phase::epoch, {}, {}, paxos::proposal<versioned>{{}, {100}}, epoch(2, {{1}, {2}})});
  one.ask(1);
  CHECK(one.heard()->phase == phase::prepare);
}

TEST_CASE("an epoch is ended only for successors that answer the running attempt") {
  node one;
  one.it.step(core::request{{1}, {}, late, epoch(2, {{4}}).who}, one.now, one);
  one.hear(4, {phase::promise, one.heard()->number});
  one.expire();
  number const attempt = one.heard()->number;
  one.promise(std::nullopt);
  CHECK(one.sent.empty());
  one.hear(4, {phase::promise, attempt});
  CHECK(one.heard().value().phase == phase::accept);
}

TEST_CASE("whose changes a value has goes with the nodes", "[cas_keeps_places]") {
  versioned const last{5, {n(1, 1), n(2, 2), n(3, 3)}, epoch(2, {{3}, {4}}).who};
  CHECK(first_value(epoch(1, {{1}, {2}, {3}}), last) == versioned{5, {n(3, 3)}});
}

TEST_CASE("a node that may have been out does not make its change again",
          "[cas_overlooks_absence]") {
  node one;
  one.ask(7);
  one.promise(std::nullopt);
  one.hear(2, {phase::epoch, {}, {}, paxos::proposal<versioned>{{}, {7}}, epoch(3, {{1}, {2}})});
  CHECK(one.told.at(0).answer.unknown());
}

TEST_CASE("where epochs end a node stops, and its record stays readable") {
  auto const last = epoch(caspaxos::max_epoch, {{1}, {2}, {3}});
  paxos::proposal<versioned> const ends{n(1, 3), {5, {}, last.who}};
  node one;
  one.hear(3, {phase::epoch, {}, {}, ends, last});
  one.ask(7);
  one.promise(ends);
  one.accept(*one.heard());
  node const again{{{2}, one.disk.record()}};
  CHECK(one.why_stopped == errc::exhausted);
  CHECK(one.told.at(0).answer.status() == call_status::not_running);
}

TEST_CASE("what no node of this register can have said changes nothing") {
  node one;
  one.ask(7);
  core const before = one.it;
  std::vector<message> all(9, accept(n(5, 2), n(6, 2), 1));
  all[0].proposal.reset();
  all[1].next = n(4, 2);
  all[2].next.round = ~std::uint64_t{0};
  all[3].phase = static_cast<phase>(99);
  all[4].config = epoch(1, {{1}, {2}});  // founded with another list
  all[5].config = epoch(~std::uint64_t{0}, {{1}});
  all[6].config.epoch = 2;  // of nobody
  all[7].proposal->value.successors.emplace().members.push_back({});
  all[8] = {phase::prepare, n(5, 2), {}, {}, epoch(2, {{1}})};  // an epoch without its value
  for (message const& m : all) {
    one.hear(2, m);
    CHECK(one.it == before);
    CHECK(one.sent.empty());
  }
}

TEST_CASE("among hostile nodes a register writes nothing that it could not start from") {
  splitmix64 random{1};
  auto const some = [&] {
    membership who;
    for (std::uint64_t id = 1; id <= max_group_size; ++id) {
      if (random.below(2) == 0) who.add_voter({id});
    }
    return who;
  };
  std::uint64_t epochs = 0;
  for (int run = 0; run < 50; ++run) {
    node one;
    message m = accept(n(1, 2), n(2, 2), 1);
    for (int i = 0; i < 200; ++i) {
      if (!one.it.is_busy()) one.ask(1);
      if (random.below(16) == 0) one.expire();
      m = one.heard().value_or(m);  // its own words, twisted
      m.phase = static_cast<phase>(random.below(7));
      if (random.below(50) == 0) m.number.round = ~std::uint64_t{0} >> random.below(3);
      if (!m.proposal) m.proposal = {m.number, {}};
      if (random.below(8) == 0) m.proposal->value.successors = some();
      if (random.below(16) == 0) m.config = {0, one.it.config().epoch + random.below(3), some()};
      for (std::uint64_t from = random.below(9); from > 0; --from) one.hear(from, m);
      one.sync();
      node const again{{{2}, one.disk.record()}};  // requires that it starts
      if (one.it.config().is_erased) break;
    }
    epochs += one.it.config().epoch - 1;
  }
  CHECK(epochs > 50);
}
