// SPDX-License-Identifier: BSL-1.0
// Mistakes of hosts, default options, and the events that only a bare core has.
#include <chrono>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "synod/raft.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/violation.hpp"
#include "tests/toolkit/raft/group.hpp"

// NOLINTBEGIN(bugprone-chained-comparison)
namespace {

using namespace synod;
using namespace synod::test;

struct forgetful_wire {
  using message = raft::message;
  static message const* read(message const& given) noexcept { return &given; }
};

/// Has in memory only the entries that the test has loaded.
struct cold_log : memory_log {
  inline static log_index loaded;
  bool fetch_entries(entry_run const& which) const noexcept { return which.last <= loaded; }
};
struct cold : raft::with<option::storage<cold_log>> {};

struct quiet_sink {
  log_index committed;
  void send(node_id, raft::message const&, payload) noexcept {}
  void decided(log_index upto) noexcept { committed = upto; }
  void appended(log_position) noexcept {}
  void refused(refusal, std::optional<node_id>) noexcept {}
  void read_ready(ticket, log_index) noexcept {}
  void read_failed(ticket, refusal, std::optional<node_id>) noexcept {}
};

raft::core<usual> started_on(memory_log& log, raft::options const& options = {.self = {1}}) {
  log.bootstrap(members_of({1, 2, 3})).value();
  return raft::core<usual>::start(options, log.recover().value(), {}).value();
}

raft::message from_a_leader(raft::message_type type, std::uint32_t count) {
  raft::message made;
  made.type = type;
  made.term = made.entry_term = {1};
  made.position = {{type == raft::message_type::snapshot ? 9U : 1U}, {}};
  made.count = count;
  if (type == raft::message_type::snapshot) made.total = count;
  made.who = members_of({1, 2, 3});
  return made;
}

bool names_the_step(char const* words, auto const& misuse) {
  return violation_of(misuse).find(words) != std::string::npos;
}

}  // namespace

TEST_CASE("payloads and snapshots are checked where they enter", "[raft]") {
  memory_log log;
  core_host host{started_on(log), log, quiet_sink{}};
  quiet_sink sink;
  std::string const text =
      GENERATE(std::string{"set greeting to hello, world"}, std::string(30, '\0'));
  auto const raw = std::as_bytes(std::span{text});
  test::framed const two({"a", "b"});
  CHECK(names_the_step("frame_entry", [&] { host.step(propose{}, {raw, 1}, {}, sink); }));
  CHECK(names_the_step("propose::count", [&] { host.step(propose{}, two, {}, sink); }));
  CHECK(names_the_step("seal_frame",
                       [&] { log.keep_snapshot({{{1}, {}}, members_of({1}), raw.size()}, raw); }));
  std::byte empty[frame_overhead];
  REQUIRE(seal_frame(1, 0, empty));
  CHECK(names_the_step("info::who",
                       [&] { log.keep_snapshot({{{1}, {}}, {}, sizeof empty}, empty); }));

  auto const append = from_a_leader(raft::message_type::append, 2);
  payload const cut{std::span{two.bytes}.first(9), 2};
  CHECK(names_the_step("frame_entry", [&] { log_table{}.append({{{1}, {1}}, {2}}, {}, 0, cut); }));
  host.step(received<raft::message>{{2}, append}, cut, {}, sink);
  CHECK(log.last() == log_index{1});
  host.step(received<raft::message>{{2}, append}, two, {}, sink);
  CHECK(log.last() == log_index{3});

  auto const snapshot =
      from_a_leader(raft::message_type::snapshot, static_cast<std::uint32_t>(raw.size()));
  host.step(received<raft::message>{{2}, snapshot}, {raw, 0}, {}, sink);
  CHECK(!host.is_running());
  CHECK(host.core().commit() == log_index{1});
  CHECK(sink.committed == log_index{});
}

TEST_CASE("a forgotten field is reported, and a lost payload is not", "[raft]") {
  basic_group<usual> g{3};
  using event = received<raft::message>;
  auto const append = from_a_leader(raft::message_type::append, 2);
  auto const snapshot = from_a_leader(raft::message_type::snapshot, 30);
  CHECK(names_the_step("received::entries", [&] { g.step(1, event{{2}, append}); }));
  CHECK(names_the_step("received::bytes", [&] { g.step(1, event{{2}, snapshot, 0}); }));
  g.step(1, event{{2}, append, 0, 0});
  g.step(1, event{{2}, snapshot, 0, 0});
  CHECK(g.term(1) == 0);
  g.step(1, event{{2}, from_a_leader(raft::message_type::append, 0)});
  CHECK(g.term(1) == 1);

  configuration const members[] = {{{{5}, {}}, members_of({1})}};
  recovered_log const termless{{1}, {}, {{5}, {}}, {}, members, {5}};
  CHECK(raft::core<usual>::start({.self = {1}}, termless, {}).error() ==
        error{errc::bad_recovered, "", 5});

  auto lossy = snapshot;
  lossy.total = 0;
  CHECK(names_the_step("`total`",
                       [&] { detail::expect_rare_fields<forgetful_wire>(snapshot, lossy); }));
}

TEST_CASE("the numbers of a message carry every field", "[raft]") {
  std::vector<std::uint64_t> const numbers{8, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 2, 11, 3, 12, 4};
  auto const read = raft::read_fields(numbers).value();
  CHECK(chunk_in(read) == snapshot_chunk{{{5}, {6}}, 9, 3, 10});
  CHECK(read.who->find({12})->learner);
  std::vector<std::uint64_t> written;
  raft::write_fields(read, [&](std::uint64_t field) { written.push_back(field); });
  CHECK(written == numbers);
  CHECK(!raft::read_fields(std::span{numbers}.first(15)));
  written[3] = std::uint64_t{1} << 32;
  CHECK(!raft::read_fields(written));
}

TEST_CASE("nodes with the same options draw different time-outs", "[raft]") {
  raft::options options{.self = {}, .seed = GENERATE(0U, 2U, 42U)};
  options.heartbeat = std::chrono::milliseconds{50};
  CHECK(options.heartbeat == milliseconds(50));
  std::set<instant> deadlines;
  for (options.self = {1}; options.self.value <= 3; ++options.self.value) {
    memory_log log;
    deadlines.insert(*started_on(log, options).next_deadline());
  }
  CHECK(deadlines.size() == 3);
}

TEST_CASE("a node campaigns on request, and does not depose a leader", "[raft]") {
  basic_group<cold> g{3};
  for (name const asked : {2U, 2U, 3U}) {
    g.step(asked, campaign_now{});
    g.settle();
    CHECK(g.role(2) == raft::role::leader);
    CHECK(g.term(2) == 1);
  }
  g.join(4);
  g.step(4, campaign_now{});
  CHECK(g.unmoved(4));
}

TEST_CASE("entries are sent as soon as the store has fetched them", "[raft]") {
  basic_group<cold> g{3};
  g.elect(1);
  cold_log::loaded = {};
  g.propose(1, "a");
  beat(g, 1);
  CHECK(g.last(2) == 2);
  cold_log::loaded = {3};
  g.step(1, entries_fetched{});
  g.settle();  // no time passes
  CHECK(g.commit(1) == 3);
}

TEST_CASE("campaigns and fetches at any moment keep a group safe and live", "[raft]") {
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    CAPTURE(seed);
    splitmix64 random{seed};
    basic_group<cold> g{3};  // its oracles watch every step
    for (int step = 0; step < 300; ++step) {
      name const node = 1 + random.below(3);
      name const other = 1 + (node + random.below(2)) % 3;
      cold_log::loaded = {random.below(2) * max_index};
      switch (random.below(10)) {
        case 0: g.step(node, campaign_now{}); break;
        case 1: g.step(node, entries_fetched{}); break;
        case 2: g.propose(node, "x"); break;
        case 3: g.lose(node, other); break;
        case 4: g.sync(node); break;
        case 5: g.pass(milliseconds(200)); break;
        default:
          if (g.under_way(node, other) != 0) g.deliver(node, other);
      }
      if (step % 100 != 50) continue;
      g.crash(node);
      g.restart(node);
    }
    cold_log::loaded = {max_index};
    g.pass(seconds(6));
    for (name const node : {1U, 2U, 3U}) CHECK(g.commit(node) == g.last(1));
    CHECK(g.commit(1) > 1);
  }
}
// NOLINTEND(bugprone-chained-comparison)
