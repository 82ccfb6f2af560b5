// SPDX-License-Identifier: BSL-1.0
// Whatever arrives: no crash, no broken invariant, and what no node can have sent changes nothing.
#include <limits>

#include "tests/toolkit/raft/besieged.hpp"
#include "tests/toolkit/raft/group.hpp"

using namespace synod;
using namespace synod::test;

namespace {

constexpr std::uint64_t top = std::numeric_limits<std::uint64_t>::max();

struct impossible {
  char const* what;
  message f;
  std::uint32_t entries = 0;
};

std::vector<impossible> impossible_messages() {
  std::vector<impossible> all;
  auto const add = [&](char const* what, message f, std::uint32_t entries, auto&& spoil) {
    spoil(f);
    all.push_back({what, f, entries});
  };
  message const append = appends(9, at{2, 1}, 1, 2);
  message const vote = asks_for_vote(9, at{2, 1});
  auto const as_it_is = [](message&) {};
  add("an unknown verb", vote, 0, [](message& f) { f.type = static_cast<message_type>(13); });
  add("an unknown verb", vote, 0, [](message& f) { f.type = static_cast<message_type>(255); });
  add("an unknown kind", append, 2, [](message& f) { f.kind = static_cast<entry_kind>(3); });
  add("a term beyond its limit", vote, 0, [](message& f) { f.term = {max_ballot + 1}; });
  add("a term beyond its limit", vote, 0, [](message& f) { f.term = {top}; });
  add("term 0", vote, 0, [](message& f) { f.term = {}, f.position = {}; });
  add("a log of a later term", vote, 0, [](message& f) { f.position.ballot = {10}; });
  add("an index beyond its limit", vote, 0, [](message& f) { f.position.index = {max_index + 1}; });
  add("an index beyond its limit", append, 2, [](message& f) { f.position.index = {top}; });
  add("a commit beyond its limit", append, 2, [](message& f) { f.commit = {top}; });
  add("payload beside a vote", vote, 1, as_it_is);
  add("a count in a vote", vote, 0, [](message& f) { f.count = 1; });
  add("payload beside a pre-vote", asks_for_pre_vote(9, at{2, 1}), 1, as_it_is);
  add("payload beside a request to confirm", asks_to_confirm(9, 1), 1, as_it_is);
  add("a count in a confirmation", confirms(9, 1), 0, [](message& f) { f.count = 1; });
  add("payload beside an answer to a part", expects(9, at{2, 1}, 1), 1, as_it_is);
  add("payload beside a reply", acknowledges(9, 2), 1, as_it_is);
  add("a count in a reply", rejects(9, 2, at{1, 0}), 0, [](message& f) { f.count = 1; });
  add("fewer entries than it says", append, 1, as_it_is);
  add("more entries than it says", append, 3, as_it_is);
  add("payload beside a no-op", append, 2, [](message& f) { f.kind = entry_kind::no_op; });
  add("payload beside nothing", shows_itself(9, at{2, 1}), 1, as_it_is);
  add("entries of a later term than its own", append, 2, [](message& f) { f.entry_term = {10}; });
  add("a falling term", append, 2, [](message& f) { f.position.ballot = {2}; });
  message configuration = append;
  configuration.kind = entry_kind::configuration;
  configuration.count = 1;
  add("a configuration without members", configuration, 0, as_it_is);
  add("a configuration of nobody", configuration, 0, [](message& f) { f.who.emplace(); });
  configuration.who = members_of({1, 2});
  add("two configurations in one message", configuration, 0, [](message& f) { f.count = 2; });
  add("payload beside a configuration", configuration, 1, as_it_is);
  return all;
}

}  // namespace

TEST_CASE("what no node can have sent is dropped without effect", "[O-ROBUST][S49][T7-06]") {
  for (auto const was : {role::follower, role::candidate, role::leader}) {
    group g(3);
    g.elect(was == role::leader ? 1 : 2);
    if (was == role::candidate) g.tick(1);
    REQUIRE(g.role(1) == was);
    for (impossible const& m : impossible_messages()) {
      CAPTURE(m.what, static_cast<int>(was));
      g.hear(1, 2, m.f, std::vector<std::string>(m.entries, "x"));
      CHECK(g.unmoved(1));
    }
  }
}

TEST_CASE("a message of its own is dropped", "[O-ROBUST]") {
  group g(3);
  g.elect(1);
  for (message const& f : {asks_for_vote(9, at{9, 8}), votes(9, true), shows_itself(9, at{1, 0}),
                           acknowledges(9, 2), rejects(9, 2, at{1, 0})}) {
    g.hear(1, 1, f);
    CHECK(g.unmoved(1));
  }
}

TEST_CASE("an append at the far end of all indices is refused or dropped", "[T7-06][T7-08]") {
  group g(3);
  for (std::uint64_t const index : {max_index, max_index - 1, max_index - 2}) {
    g.hear(2, 1, appends(1, at{index, 1}, 1, 2), {"x", "y"});
    CHECK(g.last(2) == 1);
    CHECK(g.said_to(2, 1).size() == (index + 2 > max_index ? 0 : 1));
    for (raft::message const& f : g.said_to(2, 1)) CHECK_FALSE(f.yes);
  }
}

TEST_CASE("a commit index from the far end commits what is verified, no more", "[S23][T7-06]") {
  group g(3);
  g.elect(1);
  g.hear(2, 1, shows_itself(1, at{2, 1}, max_index));
  CHECK(g.commit(2) == 2);
}

TEST_CASE("behind a committed entry comes none of an earlier term", "[O-ROBUST]") {
  group g(3);
  g.elect(1);
  g.hear(2, 1, shows_itself(1, at{2, 1}, 2));
  REQUIRE(g.commit(2) == 2);
  g.hear(2, 1, appends(1, at{2, 0}, 0, 1), {"y"});
  g.hear(2, 1, appends(1, at{1, 0}, 0, 2), {"x", "y"});
  CHECK(g.last(2) == 2);  // from such a log it could not start again
}

namespace {

/// Reads as a store of one configuration; forgets what it is told.
struct bottomless {
  std::optional<entry_run> run_at(log_index) const noexcept { return std::nullopt; }
  log_index fits(log_index, log_index last, std::uint64_t) const noexcept { return last; }
  log_position base() const noexcept { return {}; }
  std::optional<configuration> configuration_before(log_index) const noexcept {
    return configuration{at{1, 0}, members_of({1, 2, 3})};
  }
  void write(log_batch const&, payload, write_id) noexcept {}
};
struct forgetful : raft::with<option::storage<bottomless>> {};

}  // namespace

TEST_CASE("a message of 40 bytes does not make a node write 4 thousand million entries",
          "[T7-01][S49]") {
  std::vector<entry_run> const runs{{at{1, 0}, {1}, entry_kind::configuration}};
  std::vector<configuration> const configurations{{at{1, 0}, members_of({1, 2, 3})}};
  recovered_log const held{{1}, {}, {}, runs, configurations, {1}};
  using core = raft::core<forgetful>;
  core node = core::start({.self = {2}}, held, instant{}).value();
  core const before = node;
  message f = appends(1, at{1, 0}, 1, 0xffffffff);
  f.kind = entry_kind::no_op;  // a leader appends one a term
  bottomless store;
  std::vector<effect<message>> did;
  recorder<message, bottomless> host{store, {}, did};
  node.step(received<message>{{1}, f, 0}, instant{}, host);
  CHECK(node == before);
  CHECK(did.empty());
}

TEST_CASE("a grant that was not asked for yet makes no leader", "[S01][O-ROBUST]") {
  group g(3);
  g.tick(1);  // its request waits for its own vote, which is on its way to the disk
  g.hear(1, 2, votes(1, true));
  g.hear(1, 3, votes(1, true));
  CHECK(g.role(1) == role::candidate);
  CHECK(g[1].broken_invariant() == nullptr);
}

TEST_CASE("among hostile nodes a node never breaks an invariant", "[O-ROBUST][T7-05][T7-11]") {
  std::size_t led = 0, stopped = 0, dropped = 0, moved = 0;
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    besieged<plain> node(seed);
    for (int i = 0; i < 2'000; ++i) node.step();
    led += node.led;
    stopped += node.stopped;
    dropped += node.dropped;
    moved += node.moved;
  }
  // And something did happen.
  CHECK(led > 1'000);
  CHECK(stopped > 10);
  CHECK(dropped > 1'000);
  CHECK(moved > 10'000);
}

TEST_CASE("a part of a snapshot is dropped where the store keeps none", "[O-ROBUST]") {
  std::vector<entry_run> const runs{{at{1, 0}, {1}, entry_kind::configuration}};
  std::vector<configuration> const configurations{{at{1, 0}, members_of({1, 2, 3})}};
  recovered_log const held{{1}, {}, {}, runs, configurations, {1}};
  using core = raft::core<forgetful>;
  core node = core::start({.self = {2}}, held, instant{}).value();
  core const before = node;
  bottomless store;
  std::vector<effect<message>> did;
  recorder<message, bottomless> host{store, {}, did};
  message const f = brings(1, at{9, 1}, 0, 10, 40, members_of({1, 2, 3}));
  node.step(received<message>{{1}, f, 0, 10}, instant{}, host);
  CHECK(node == before);
  CHECK(did.empty());
}
