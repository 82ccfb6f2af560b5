// SPDX-License-Identifier: BSL-1.0
// Single-decree Paxos, rule by rule: the three roles, and what a node answers to one event, and
// when it may be heard. Whole clusters run in the simulator.
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/paxos/single_decree.hpp"
#include "synod/quorum/flexible.hpp"
#include "synod/store/detail/memory_record.hpp"
#include "tests/support/catch.hpp"

using namespace synod;
using paxos::decree_phase;

namespace {

using core = paxos::single_decree<std::uint64_t>;
using message = core::message;
using proposal = paxos::proposal<std::uint64_t>;
using number = paxos::proposal_number;
using acceptor = paxos::acceptor<std::uint64_t>;

static_assert(protocol<core>);
static_assert(!log_protocol<core>, "it has no log, and asks its host for no storage");
static_assert(record_store<memory_record<acceptor>, acceptor>);

// A number of the first life of node `by`.
constexpr number n(std::uint64_t round, std::uint64_t by) { return {round, {by}, {1}}; }

// One node of three, and everything it did.
struct node {
  explicit node(std::uint64_t self = 1, core::recovered const& held = {{1}, {}}) {
    options.self = {self};
    for (std::uint64_t id = 1; id <= 3; ++id) options.who.add_voter({id});
    auto started = core::start(options, held, {});
    REQUIRE(started);
    it = *started;
  }

  void write(acceptor const& whole, write_id id) noexcept {
    writes.push_back(whole);
    disk.write(whole, {}, id);
  }
  void send(node_id to, sealed<message> const& m) noexcept { sent.push_back({to, m}); }
  void decided(std::uint64_t what) noexcept { chosen.push_back(what); }
  void stopped(error) noexcept { stops = true; }

  void ask(std::uint64_t what) { it.step(core::request{what}, now, *this); }
  void tick_at(instant at) {
    sent.clear();
    now = at;
    it.step(timer_expired{}, now, *this);
  }
  void hear(std::uint64_t from, message const& m) {
    sent.clear();
    it.step(received<message>{{from}, m}, now, *this);
  }
  void sync() {
    while (auto const done = disk.poll(now)) it.step(persisted{*done}, now, *this);
  }

  // The only message of the last step that says anything new, if it may be heard.
  std::optional<message> heard() const {
    if (sent.empty()) return std::nullopt;
    message const* const open = sent.front().content.open(it.durable_upto());
    return open != nullptr ? std::optional{*open} : std::nullopt;
  }

  struct sent_message {
    node_id to;
    sealed<message> content;
  };
  core::options options;
  core it;
  instant now;
  memory_record<acceptor> disk;
  std::vector<acceptor> writes;
  std::vector<sent_message> sent;
  std::vector<std::uint64_t> chosen;
  bool stops = false;
};

message prepare(number in) { return {decree_phase::prepare, in, {}}; }
message promise(number in, std::optional<proposal> last = {}) {
  return {decree_phase::promise, in, last};
}
message accept(number in, std::uint64_t what) {
  return {decree_phase::accept, in, proposal{in, what}};
}
message accepted(number in, std::uint64_t what) {
  return {decree_phase::accepted, in, proposal{in, what}};
}

// Three acceptors, and a learner that hears all of them.
struct roles {
  std::array<acceptor, 3> acceptors;
  paxos::learner<std::uint64_t> learner{3};

  proposal prepare_at(std::vector<std::size_t> const& some, number in, std::uint64_t wanted) {
    paxos::proposer<std::uint64_t> p(in, 3);
    for (std::size_t const i : some) {
      if (acceptors[i].prepare(in)) p.promised(i, in, acceptors[i].accepted);
    }
    REQUIRE(p.may_propose());
    return p.propose(wanted);
  }
  // Whether the learner calls it chosen.
  bool accept_at(std::vector<std::size_t> const& some, proposal const& p) {
    bool is_chosen = false;
    for (std::size_t const i : some) is_chosen = acceptors[i].accept(p) && learner.accepted(i, p);
    return is_chosen;
  }
};

}  // namespace

TEST_CASE("an acceptor promises once, accepts what is not below, and that is a promise",
          "[S3][S5][pitfall-3][P02]") {
  acceptor a;
  CHECK(a.prepare(n(2, 1)));
  CHECK(a.prepare(n(2, 1)));
  CHECK_FALSE(a.prepare(n(1, 3)));
  CHECK_FALSE(a.accept({n(1, 3), 9}));
  CHECK(a.accept({n(5, 2), 7}));
  CHECK(a.promised == n(5, 2));
  CHECK_FALSE(a.accept({n(4, 1), 9}));
  CHECK(a.accepted == proposal{n(5, 2), 7});
}

TEST_CASE("a proposer takes over the value of the highest number it is told",
          "[G6][S7][S8][S9][P03]") {
  paxos::proposer<std::uint64_t> p(n(4, 1), 5);
  CHECK_FALSE(p.promised(0, n(4, 1), proposal{n(1, 1), 100}));
  CHECK_FALSE(p.promised(0, n(4, 1), proposal{n(1, 1), 100}));  // an acceptor counts once
  CHECK_FALSE(p.promised(1, n(4, 1), proposal{n(3, 2), 50}));
  CHECK(p.promised(2, n(4, 1), std::nullopt));
  CHECK_FALSE(p.promised(3, n(4, 1), proposal{n(3, 3), 1}));  // too late: the value is fixed
  CHECK(p.propose(7) == proposal{n(4, 1), 50});
}

TEST_CASE("a proposer is free where nobody has accepted anything", "[S7]") {
  paxos::proposer<std::uint64_t> p(n(1, 1), 3);
  p.promised(0, n(1, 1), std::nullopt);
  CHECK(p.promised(2, n(1, 1), std::nullopt));
  CHECK(p.propose(7) == proposal{n(1, 1), 7});
}

TEST_CASE("promises for another number do not count", "[G5][S6][P06]") {
  paxos::proposer<std::uint64_t> p(n(2, 1), 3);
  CHECK_FALSE(p.promised(0, n(2, 1), std::nullopt));
  CHECK_FALSE(p.promised(1, n(1, 1), std::nullopt));
  CHECK(p.promised(1, n(2, 1), std::nullopt));
}

TEST_CASE("acceptors of one value under different numbers do not add up", "[P05]") {
  paxos::learner<std::uint64_t> l(3);
  CHECK_FALSE(l.accepted(0, {n(1, 1), 5}));
  CHECK_FALSE(l.accepted(1, {n(3, 2), 5}));
  CHECK_FALSE(l.accepted(0, {n(1, 1), 5}));
  CHECK(l.accepted(2, {n(3, 2), 5}));
}

TEST_CASE("the two phases may have quorums of different sizes", "[F2]") {
  paxos::proposer<std::uint64_t, writes_by<2>> p(n(1, 1), 5);
  for (std::size_t i = 0; i < 3; ++i) CHECK_FALSE(p.promised(i, n(1, 1), std::nullopt));
  CHECK(p.promised(3, n(1, 1), std::nullopt));
  paxos::learner<std::uint64_t, writes_by<2>> l(5);
  CHECK_FALSE(l.accepted(0, {n(1, 1), 5}));
  CHECK(l.accepted(1, {n(1, 1), 5}));
  static_assert(protocol<paxos::single_decree<std::uint64_t, writes_by<2>>>);
}

TEST_CASE("a core that has not started is nobody") {
  CHECK(core{} == core{});
  CHECK_FALSE(core{}.next_deadline());
  CHECK(core{}.broken_invariant() == nullptr);
}

TEST_CASE("what cannot be started is refused") {
  core::options o;
  o.self = {1};
  CHECK(core::start(o, {{1}, {}}, {}).error().code == errc::bad_option);
  o.who.add_voter({1});
  CHECK(core::start(o, {{1}, {}}, {}));
  core::recovered const torn{{1}, {n(1, 1), proposal{n(2, 1), 5}}};
  CHECK(core::start(o, torn, {}).error().code == errc::bad_recovered);
}

TEST_CASE("a promise is durable before it is heard; a prepare promises nothing", "[G2][S4][P01]") {
  node one;
  one.ask(7);
  REQUIRE(one.sent.size() == 3);
  CHECK(one.heard() == prepare(n(1, 1)));
  CHECK(one.writes.empty());
  one.hear(2, prepare(n(5, 2)));
  CHECK(one.writes.back().promised == n(5, 2));
  CHECK_FALSE(one.heard());
  one.sync();
  CHECK(one.heard() == promise(n(5, 2)));
}

TEST_CASE("a repeated prepare is answered again, as of now, and writes nothing", "[S3]") {
  node one;
  one.hear(2, prepare(n(5, 2)));
  one.sync();
  auto const writes = one.writes.size();
  one.hear(2, prepare(n(5, 2)));
  CHECK(one.heard() == promise(n(5, 2)));
  CHECK(one.writes.size() == writes);
}

TEST_CASE("a lower prepare or accept gets the advice to go higher, at once", "[S11]") {
  node one;
  one.hear(2, prepare(n(5, 2)));
  for (message const& low : {prepare(n(4, 3)), accept(n(5, 1), 9)}) {
    one.hear(3, low);
    CHECK(one.heard() == message{decree_phase::reject, n(5, 2), {}});
  }
  CHECK_FALSE(one.writes.back().accepted);
}

TEST_CASE("an acceptance is durable before it is heard, and told to whoever prepares next",
          "[G4][S5]") {
  node one;
  one.hear(2, accept(n(3, 2), 8));
  CHECK(one.writes.back() == acceptor{n(3, 2), proposal{n(3, 2), 8}});
  CHECK_FALSE(one.heard());
  one.sync();
  CHECK(one.heard() == accepted(n(3, 2), 8));
  one.hear(3, prepare(n(4, 3)));
  one.sync();
  CHECK(one.heard() == promise(n(4, 3), proposal{n(3, 2), 8}));
}

TEST_CASE("a repeated accept is answered once the first one is durable") {
  node one;
  one.hear(2, accept(n(3, 2), 8));
  one.hear(2, accept(n(3, 2), 8));
  CHECK(one.writes.size() == 1);
  CHECK_FALSE(one.heard());
  one.sync();
  CHECK(one.heard() == accepted(n(3, 2), 8));
}

TEST_CASE("the same value under a higher number is written again") {
  node one;
  one.hear(2, accept(n(3, 2), 8));
  one.sync();
  one.hear(3, accept(n(5, 3), 8));
  CHECK(one.writes.back() == acceptor{n(5, 3), proposal{n(5, 3), 8}});
  CHECK_FALSE(one.heard());
}

TEST_CASE("a node asks to accept once, when a quorum has promised", "[S6][S9]") {
  node one;
  one.ask(7);
  one.hear(2, promise(n(1, 1)));
  CHECK(one.sent.empty());
  one.hear(3, promise(n(1, 1)));
  CHECK(one.heard() == accept(n(1, 1), 7));
  one.hear(1, promise(n(1, 1)));
  CHECK(one.sent.empty());
}

TEST_CASE("a value is decided once, and told to whoever asks") {
  node one;
  one.hear(2, accepted(n(1, 2), 5));
  one.hear(3, accepted(n(1, 2), 5));
  one.hear(1, accepted(n(1, 2), 5));
  CHECK(one.chosen == std::vector<std::uint64_t>{5});
  one.hear(3, prepare(n(9, 3)));
  CHECK(one.heard()->phase == decree_phase::chosen);
  CHECK(one.heard()->proposal->value == 5);
  CHECK(one.writes.empty());
  CHECK_FALSE(one.it.next_deadline());
  node other;
  other.hear(1, *one.heard());
  CHECK(other.chosen == std::vector<std::uint64_t>{5});
}

TEST_CASE("no number is used twice, not even after a restart that remembers nothing",
          "[S2][S11][P04]") {
  node first;
  first.ask(7);
  node again{1, {{2}, {}}};
  again.ask(8);
  CHECK(again.heard()->number > first.heard()->number);
  again.hear(2, {decree_phase::reject, n(40, 2), {}});
  again.tick_at(*again.it.next_deadline());
  CHECK(again.heard()->number == number{41, {1}, {2}});
}

TEST_CASE("what no node can have said changes nothing") {
  node one;
  one.ask(7);
  core const before = one.it;
  number const none;
  number const beyond{std::uint64_t{1} << 63, {2}, {1}};
  for (message const& m :
       {prepare(none), prepare(beyond), message{decree_phase::reject, beyond, {}},
        message{decree_phase::accept, n(2, 2), {}}, message{decree_phase::chosen, n(2, 2), {}},
        message{decree_phase::accepted, n(2, 2), proposal{n(3, 2), 1}}}) {
    one.hear(2, m);
    CHECK(one.it == before);
  }
  one.hear(4, prepare(n(2, 4)));  // no member
  CHECK(one.it == before);
}

TEST_CASE("a node whose write failed says no more") {
  node one;
  one.it.step(write_failed{{{1}, 1}}, {}, one);
  CHECK(one.stops);
  one.hear(2, prepare(n(5, 2)));
  one.ask(7);
  CHECK(one.sent.empty());
  CHECK(one.writes.empty());
}

TEST_CASE("equal histories have equal fingerprints; clocks and generators do not count") {
  node a;
  node b;
  b.options.seed = 99;
  b.it = *core::start(b.options, {{1}, {}}, {});
  b.now = instant{} + seconds(5);
  CHECK(a.it.fingerprint() == b.it.fingerprint());
  a.ask(7);
  CHECK(a.it.fingerprint() != b.it.fingerprint());
  b.ask(7);
  CHECK(a.it.fingerprint() == b.it.fingerprint());
  a.hear(2, prepare(n(5, 2)));
  CHECK(a.it.fingerprint() != b.it.fingerprint());
}

TEST_CASE("numbers are ordered by round, then by proposer; none is below all", "[S1]") {
  CHECK(number{} < n(1, 1));
  CHECK(number{1, {1}, {9}} < n(1, 2));
  CHECK(n(1, 3) < n(2, 1));
}

TEST_CASE("a promise that was heard binds after a restart", "[S4][P-01][P01]") {
  node one;
  one.hear(2, prepare(n(1, 2)));
  one.sync();
  acceptor disk = one.writes.back();
  one.hear(3, prepare(n(2, 3)));
  if (!one.heard()) {
    one.sync();
    disk = one.writes.back();
  }
  REQUIRE(one.heard() == promise(n(2, 3)));
  node again{1, {{2}, disk}};
  again.hear(2, accept(n(1, 2), 9));
  CHECK(again.heard() == message{decree_phase::reject, n(2, 3), {}});
}

TEST_CASE("a late accept does not overwrite what is chosen", "[S5][pitfall-5][P-02][P02]") {
  roles all;
  proposal const late = all.prepare_at({0, 1}, n(1, 1), 9);
  REQUIRE(all.accept_at({0, 1}, all.prepare_at({1, 2}, n(2, 2), 5)));
  all.accept_at({0}, late);
  CHECK(all.prepare_at({0, 2}, n(3, 3), 7).value == 5);
}

TEST_CASE("neither the greatest value counts, nor the first, the last or the most frequent",
          "[S7][P-03][P03]") {
  paxos::proposer<std::uint64_t> p(n(3, 3), 5);
  p.promised(0, n(3, 3), proposal{n(1, 1), 9});
  p.promised(1, n(3, 3), proposal{n(2, 2), 5});
  p.promised(2, n(3, 3), proposal{n(1, 1), 9});
  CHECK(p.propose(7).value == 5);
}

TEST_CASE("copies of promises from before a restart make no quorum",
          "[S2][pitfall-1][pitfall-4][P-04][P04]") {
  node again{1, {{2}, {}}};
  if (GENERATE(false, true)) again.ask(8);  // or it knows of no attempt at all
  again.hear(2, promise(n(1, 1)));
  again.hear(3, promise(n(1, 1)));
  CHECK(again.sent.empty());
}

TEST_CASE("a value that a majority holds under two numbers may still lose", "[S10][P-05][P05]") {
  roles all;
  all.accept_at({0}, all.prepare_at({0, 1}, n(1, 1), 9));
  all.acceptors[2].accept(all.prepare_at({1, 2}, n(2, 2), 5));  // the learner does not hear it
  CHECK_FALSE(all.accept_at({1}, all.prepare_at({0, 1}, n(3, 1), 9)));
  CHECK(all.accept_at({0, 2}, all.prepare_at({0, 2}, n(4, 3), 7)));
  CHECK(all.learner.latest().value == 5);
}

TEST_CASE("a late promise does not hide what was chosen since", "[S6][pitfall-2][P-06][P06]") {
  node one;
  one.ask(9);
  one.tick_at(*one.it.next_deadline());
  one.hear(1, promise(n(2, 1)));
  one.hear(2, promise(n(1, 1)));
  one.hear(2, promise(n(2, 1), proposal{n(1, 3), 5}));
  CHECK(one.heard() == accept(n(2, 1), 5));
}

TEST_CASE("a value of phase 1 is not chosen before phase 2, and an empty one is a value",
          "[S13][S14]") {
  node one;
  one.ask(7);
  one.tick_at(*one.it.next_deadline());
  one.hear(2, promise(n(2, 1), proposal{n(1, 2), 0}));
  one.hear(3, promise(n(2, 1)));
  CHECK(one.heard() == accept(n(2, 1), 0));
  one.hear(2, accepted(n(2, 1), 0));
  CHECK(one.chosen.empty());
  one.hear(3, accepted(n(2, 1), 0));
  CHECK(one.chosen == std::vector<std::uint64_t>{0});
}

TEST_CASE("proposers that are outbid wait for times that differ, and grow", "[S12]") {
  node a;
  node b;
  b.options.seed = 1;
  b.it = *core::start(b.options, {{1}, {}}, {});
  for (node* const one : {&a, &b}) {
    one->ask(7);
    for (std::uint64_t attempt = 1; attempt <= 20; ++attempt) {
      one->hear(3, {decree_phase::reject, n(10 * attempt, 3), {}});
      CHECK(one->sent.empty());
      one->tick_at(*one->it.next_deadline());
    }
    CHECK(one->now.ns > 20 * (2 * one->options.backoff.ns));  // twenty first waits at their longest
  }
  CHECK(a.now != b.now);
}
