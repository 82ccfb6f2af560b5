// SPDX-License-Identifier: BSL-1.0
// Queries that wait on keys, and queries that a follower serves.
#include <algorithm>
#include <map>

#include "synod/machine/detail/blocking.hpp"
#include "tests/toolkit/replica/stage.hpp"

using namespace synod;
using namespace synod::test;

namespace {

/// A query waits for the first entry. Nothing ever wakes its key.
struct sleepy_book : diary {
  std::size_t query(std::span<std::byte const>, std::span<std::byte> out) const noexcept {
    if (!entries.empty()) return respond_text("there", out);
    wait_on("entry");
    return no_answer_yet;
  }
  void save(std::vector<std::byte>& out) const { out.resize(out.size() + entries.size()); }
  result<sleepy_book> restored(std::span<std::byte const> bytes) const {
    sleepy_book made;
    made.entries.resize(bytes.size());
    return made;
  }
  friend bool operator==(sleepy_book const&, sleepy_book const&) = default;
};

struct reader : stage<sleepy_book, test::client, forwarding_transport> {
  explicit reader(replica_options const& chosen = {}) : stage(3, {}, chosen) {
    node->set_follower_reads(true);
    follow();
  }
  void watch(std::uint64_t id) { node->query_until_cancelled({id}, bytes_of("?"), now); }
  /// Replies to the last request.
  void grant(std::uint64_t index) {
    forwarded_request reply = requests.back().what;
    REQUIRE(reply.type == forwarded_type::read_index);
    reply.type = forwarded_type::commit_index;
    node->receive({2}, reply, synod::detail::encode_commit({{index}, {1}}), now);
  }
  void receive_entry() {
    raft::message append = shows_itself(1, at{1, 0}, 1);
    append.count = 1;
    append.entry_term = {1};
    hear(2, append, {"a"});
  }
  void pass_period() {
    now = now + duration{options.answer_timeout.ns / 2};
    follow();
    poll();
  }
};

TEST_CASE("range_index agrees with a linear search") {
  splitmix64 random{7};
  auto const any_key = [&] { return std::to_string(random.below(200)); };
  synod::detail::range_index<std::uint64_t> index;
  std::map<std::uint64_t, std::pair<synod::detail::wake_range, std::size_t>> all;
  for (int i = 0; i < 2000; ++i) {
    std::uint64_t const id = random.below(150);
    if (auto const old = all.extract(id)) {
      index.erase(old.mapped().second);
    } else {
      synod::detail::wake_range const range{any_key(), any_key()};
      all[id] = {range, index.insert(range, id)};
    }
    std::string const key = any_key();
    std::vector<std::uint64_t> expected;
    for (auto const& [value, one] : all) {
      if (one.first.first <= key && key < one.first.end) expected.push_back(value);
    }
    std::vector<std::uint64_t> found;
    index.find(key, found);
    std::sort(found.begin(), found.end());
    REQUIRE(found == expected);
  }
}

TEST_CASE_METHOD(reader, "follower reads: queries share a round, and need no further append") {
  receive_entry();
  for (std::uint64_t id = 1; id <= 5; ++id) watch(id);
  CHECK(hears.answers.empty());
  grant(2);
  CHECK(hears.answers == std::vector{response(1, "there")});
  grant(2);
  CHECK(hears.answers.size() == 5);
  CHECK(requests.size() == 2);
}

TEST_CASE_METHOD(reader, "follower reads: a lagging follower forwards until it has caught up") {
  watch(1);
  grant(2);
  poll(milliseconds(50));
  watch(2);
  CHECK(node->counters().forwarded == 2);
  receive_entry();
  hear(2, shows_itself(1, at{2, 1}, 2));
  watch(3);
  grant(2);
  CHECK(hears.answers == std::vector{response(3, "there")});
}

TEST_CASE_METHOD(reader, "follower reads: a malformed read index leads to forwarding") {
  watch(1);
  forwarded_request reply = requests.back().what;
  reply.type = forwarded_type::commit_index;
  hear(2, reply, "too short");
  CHECK(requests.back().what.type == forwarded_type::query);
}

TEST_CASE_METHOD(reader, "keyed queries are held only while read rounds succeed",
                 "[isolated_node_keeps_waiters]") {
  watch(1);
  for (int i = 0; i < 5; ++i) {
    grant(1);
    pass_period();
  }
  CHECK(hears.answers.empty());
  CHECK(node->counters().blocked_runs == 1);
  pass_period();
  pass_period();
  CHECK(hears.answers == std::vector{refused(1, refusal::not_leader)});
}

TEST_CASE_METHOD(reader, "keyed queries end if they are timed, or cancelled before they ran") {
  watch(1);
  query(2, "?");
  node->cancel_query({1});
  poll();
  pass_period();
  grant(1);
  grant(1);
  CHECK(node->counters().keyed_queries == 2);
  pass_period();
  REQUIRE(hears.answers.size() == 2);
  CHECK(node->counters().keyed_queries == 0);
}

TEST_CASE_METHOD(reader, "a snapshot wakes all keyed queries", "[snapshot_wakes_nobody]") {
  watch(1);
  grant(1);
  sleepy_book later;
  later.entries.emplace_back();
  (void)node->install_machine(later, {{{5}, {1}}, node->core().members().who}, now);
  CHECK(hears.answers == std::vector{response(1, "there")});
}

TEST_CASE("of the queries beyond max_keyed_bytes, 128 are rerun, and the rest returned in time") {
  reader full{{.max_keyed_bytes = 400}};
  for (std::uint64_t id = 1; id <= 130; ++id) {
    full.watch(id);
    full.grant(1);
  }
  CHECK(full.node->counters().keyed_overflows == 129);
  full.receive_entry();
  full.hear(2, shows_itself(1, at{2, 1}, 2));
  REQUIRE(full.hears.answers.size() == 128);
  CHECK(full.hears.answers.back() == response(129, "there"));
  full.pass_period();
  REQUIRE(full.hears.answers.size() == 129);
  CHECK(full.hears.answers.back().what == outcome::pending);
}

TEST_CASE("only a wait for the locks of a transaction is marked as such") {
  synod::detail::wait_recorder waits;
  wait_on("entry");
  CHECK_FALSE(waits.awaits_locks);
  wait_on(synod::detail::lock_tickets, 7);
  CHECK(waits.awaits_locks);
}

TEST_CASE("commit notices wait for an append, unless the follower has active waiters") {
  synod::detail::commit_notices notices{replica_options{}};
  auto const notified = [&](std::uint64_t commit, std::uint64_t ms) {
    std::string nodes;
    notices.serve({commit}, instant{} + milliseconds(ms),
                  [&](node_id to) { nodes += std::to_string(to.value); });
    return nodes;
  };
  notices.subscribe({2}, true, {1}, {});
  notices.subscribe({3}, false, {1}, {});
  CHECK(notified(2, 0) == "2");
  notices.carried({2});
  CHECK(notified(3, 5) == "2");
  CHECK(notices.next_deadline() == instant{} + milliseconds(7));
  CHECK(notified(3, 7) == "3");
  CHECK(notified(4, 5000).empty());
}

}  // namespace
