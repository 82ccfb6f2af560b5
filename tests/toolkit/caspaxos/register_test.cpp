// SPDX-License-Identifier: BSL-1.0
// Registers of three nodes in one process, as programs use them: what a change costs, and what
// becomes of it. Whole clusters under all faults run in the simulator.
#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "synod/caspaxos.hpp"
#include "synod/reflect/decode.hpp"
#include "synod/reflect/encode.hpp"
#include "synod/reflect/frame.hpp"
#include "tests/support/catch.hpp"

using namespace synod;

namespace {

using stored = caspaxos::record<std::int64_t>;
using message = caspaxos::message<std::int64_t>;

struct counted_record : memory_record<stored> {
  std::size_t writes = 0;

  void write(stored const& whole, payload content, write_id id) noexcept {
    ++writes;
    memory_record<stored>::write(whole, content, id);
  }
};

struct sent {
  node_id from, to;
  message what;
};
struct wire {
  std::deque<sent>* net;
  node_id self;

  void send(node_id to, message const& what) noexcept { net->push_back({self, to, what}); }
};

membership voters(std::vector<node_id> const& nodes) { return membership::make(nodes).value(); }

// The nodes 1 to 3 are the founders; 4 to 6 wait to be taken in.
struct group {
  using node = caspaxos::replicated_register<std::int64_t, counted_record, wire>;

  std::deque<sent> net;
  std::array<counted_record, 6> disks;
  std::array<std::optional<node>, 6> nodes;
  std::array<bool, 6> is_cut{};
  instant now;
  std::size_t messages = 0;
  std::size_t trips = 0;  // one way, the longest chain of messages
  std::optional<reply<std::int64_t>> answer;

  group() {
    for (std::size_t i = 0; i < nodes.size(); ++i) i < 3 ? bootstrap(i) : start(i);
  }
  static caspaxos::options options_of(std::size_t i, std::uint64_t age = 0) {
    return {
        .self = {i + 1}, .who = voters({{1}, {2}, {3}}), .seed = i, .joins = i >= 3, .age = age};
  }
  void bootstrap(std::size_t i, std::uint64_t age = 0) {
    nodes[i].emplace(node::bootstrap(options_of(i, age), disks[i], {&net, {i + 1}}, now).value());
    disks[i].writes = 0;
  }
  void start(std::size_t i) {
    auto made = node::start(options_of(i), disks[i], wire{&net, {i + 1}}, now);
    REQUIRE(made);
    nodes[i].emplace(std::move(made).value());
  }
  void deliver(int most_trips = 1000) {
    while (!net.empty() && most_trips-- > 0) {
      ++trips;
      for (auto const& m : std::exchange(net, {})) {
        ++messages;
        std::size_t const to = m.to.value - 1;
        if (is_cut[to] || is_cut[m.from.value - 1] || !nodes[to]) continue;
        nodes[to]->receive(m.from, m.what, now);
      }
    }
  }
  void pass(duration span) {
    for (instant const end = now + span; now < end; now = now + milliseconds(5)) {
      for (auto& one : nodes) {
        if (one) one->poll(now);
      }
      deliver();
    }
  }
  std::size_t writes() const { return disks[0].writes + disks[1].writes + disks[2].writes; }

  node::answer_function note() {
    answer.reset();
    return [this](auto const& told) { answer = told; };
  }
  reply<std::int64_t> await() {
    for (int i = 0; i < 1000 && !answer; ++i) pass(milliseconds(10));
    return answer.value();
  }
  reply<std::int64_t> read(std::size_t at) {
    nodes[at]->read(note(), seconds(1), now);
    return await();
  }
  reply<std::int64_t> change_members(std::size_t at, std::vector<node_id> const& who) {
    nodes[at]->change_members(voters(who), note(), seconds(1), now);
    return await();
  }
  reply<std::int64_t> erase(std::size_t at) {
    nodes[at]->erase(note(), seconds(1), now);
    return await();
  }

  // Adds at a node; the answer, if there is one before anything times out.
  std::optional<reply<std::int64_t>> add(std::size_t at, std::int64_t amount) {
    nodes[at]->change([=](std::int64_t sum) { return sum + amount; }, note(), seconds(5), now);
    deliver();
    return answer;
  }
};

// The rest is zeros.
std::vector<std::byte> file_of(std::size_t size, std::string const& hex) {
  std::vector<std::byte> bytes(size);
  for (std::size_t i = 0; i < hex.size(); i += 2) {
    bytes[i / 2] = static_cast<std::byte>(std::stoi(hex.substr(i, 2), nullptr, 16));
  }
  return bytes;
}

// What `file_record` held before registers had epochs, while node 1 added 7.
auto const old_promise =
    file_of(57,
            "53594e31010000002100000000000000394af10b561d9b41010000000000000003000000"
            "00000000010000000000000001");
auto const old_acceptance =
    file_of(257,
            "53594e3101000000e9000000000000003138914afbe28813010000000000000004000000"
            "000000000100000000000000010000000000000001030000000000000001000000000000"
            "00010000000000000007000000000000000300000000000000010000000000000001");

}  // namespace

TEST_CASE("in the steady state a change takes one round trip, and one write at each node",
          "[C7][cas_prepares_always]") {
  group g;
  CHECK(**g.add(0, 1) == 1);
  for (std::int64_t sum = 2; sum <= 100; ++sum) {
    std::size_t const messages = g.messages;
    std::size_t const trips = g.trips;
    std::size_t const writes = g.writes();
    CHECK(**g.add(0, 1) == sum);
    CHECK(g.trips - trips == 2);        // there and back
    CHECK(g.messages - messages == 4);  // with two other nodes
    CHECK(g.writes() - writes == 3);
  }
}

TEST_CASE("any node changes the register, also while another one is gone", "[C7]") {
  group g;
  CHECK(**g.add(0, 1) == 1);
  CHECK(**g.add(1, 10) == 11);
  CHECK_FALSE(g.add(0, 100));  // a conflict: node 2 is ahead
  g.pass(milliseconds(100));
  CHECK(**g.answer == 111);
  g.is_cut[0] = true;
  std::optional<std::int64_t> read;
  g.nodes[2]->read([&](auto const& told) { read = *told; }, seconds(5), g.now);
  g.pass(seconds(1));
  CHECK(read == 111);
}

TEST_CASE("a busy node keeps no other from its turn") {
  group g;
  g.add(2, 1);
  g.add(2, 1);
  int done = 0;
  for (std::size_t const at : {std::size_t{2}, std::size_t{0}}) {  // at the same time
    g.nodes[at]->change([](std::int64_t sum) { return sum + 1; },
                        [&](auto const& told) { done += told.done(); }, seconds(5), g.now);
  }
  g.deliver();
  CHECK(done == 2);
}

TEST_CASE("changes at one node wait for each other, and may ask for more") {
  group g;
  std::vector<std::int64_t> told;
  auto const one_more = [](std::int64_t sum) { return sum + 1; };
  for (int i = 0; i < 3; ++i) {
    g.nodes[0]->change(
        one_more,
        [&](auto const& first) {
          told.push_back(*first);
          g.nodes[0]->change(
              one_more, [&](auto const& second) { told.push_back(*second); }, seconds(5), g.now);
        },
        seconds(5), g.now);
  }
  g.deliver();
  CHECK(told == std::vector<std::int64_t>{1, 2, 3, 4, 5, 6});
}

TEST_CASE("changes that come meanwhile go together") {
  group g;
  g.add(0, 1);
  std::size_t const trips = g.trips;
  std::int64_t sum = 0;
  std::int64_t answers = 0;
  for (std::int64_t i = 1; i <= 100; ++i) {
    g.nodes[0]->change([i](std::int64_t now) { return now + i; },
                       [&, i](auto const& told) {
                         sum = *told;
                         answers += sum == 1 + i * (i + 1) / 2;
                       },
                       seconds(5), g.now);
  }
  g.deliver();
  CHECK(sum == 5051);
  CHECK(answers == 100);        // each has its own
  CHECK(g.trips - trips == 4);  // the first one, and the others
}

TEST_CASE("without a quorum a change is not done, or unknown if it has left") {
  group g;
  g.is_cut = {false, true, true};
  auto const ask = [&] {
    std::optional<call_status> told;
    g.nodes[0]->change([](std::int64_t sum) { return sum + 1; },
                       [&](auto const& answer) { told = answer.status(); }, seconds(5), g.now);
    g.pass(seconds(6));
    return told;
  };
  CHECK(ask() == call_status::timed_out);
  g.is_cut = {};
  CHECK(ask() == call_status::done);
  g.is_cut = {false, true, true};
  CHECK(ask() == call_status::unknown);
  CHECK(ask() == call_status::timed_out);
}

TEST_CASE("what was acknowledged survives the restart of all nodes") {
  group g;
  CHECK(**g.add(0, 7) == 7);
  for (std::size_t i = 0; i < 3; ++i) g.start(i);
  CHECK(**g.add(2, 1) == 8);
}

TEST_CASE("messages and records travel as bytes") {
  group g;
  g.add(0, 7);
  auto const comes_back = [](auto const& value) {
    std::vector<std::byte> bytes(encoded_size(value));
    REQUIRE(encode(value, bytes));
    auto const read = decode<std::remove_cvref_t<decltype(value)>>(bytes);
    return read && *read == value;
  };
  CHECK(comes_back(g.disks[1].record()));
  message const asked{caspaxos::phase::accept,
                      {2, {1}, {1}},
                      {3, {1}, {1}},
                      g.disks[1].record().acceptor().accepted,
                      g.nodes[1]->config()};
  CHECK(comes_back(asked));
}

TEST_CASE("a register goes on from records without epochs") {
  group g;
  for (std::size_t const i : {1u, 2u}) {
    auto const held =
        decode_frame<recovered_record<stored>>(1, i == 1 ? old_acceptance : old_promise, 1024);
    REQUIRE(held);
    CHECK(held->record.acceptor().promised.round == (i == 1 ? 4 : 3));
    g.disks[i].write(held->record, {}, {held->life, 1});
    for (bool const joins : {false, true}) {  // they are a founder's, and of age 0
      caspaxos::options const o{
          .self = {1}, .who = voters({{1}}), .joins = joins, .age = joins ? 0u : 1u};
      CHECK_FALSE(group::node::start(o, g.disks[i], {}, g.now));
    }
    g.start(i);
  }
  g.is_cut[0] = true;
  CHECK(*g.change_members(2, {{4}, {5}, {6}}) == 7);
}

TEST_CASE("records keep the format without epochs until the first one ends") {
  group g;
  auto const file = [&] {
    recovered_record<stored> const held{{1}, g.disks[1].record()};
    std::vector<std::byte> bytes(frame_overhead + encoded_size(held));
    REQUIRE(encode_frame(1, held, bytes));
    return bytes;
  };
  g.nodes[0]->change([](std::int64_t sum) { return sum + 7; }, g.note(), seconds(1), g.now);
  g.deliver(1);
  CHECK(file() == old_promise);
  g.deliver();
  CHECK(file() == old_acceptance);
  g.nodes[0]->change_members(voters({{4}}), g.note(), seconds(1), g.now);
  g.deliver(3);
  REQUIRE(g.nodes[1]->config().epoch == 1);
  CHECK(g.disks[1].record().acceptor().accepted->value.successors == voters({{4}}));
  CHECK(file()[old_promise.size() - 1] == std::byte{2});
}

TEST_CASE("three acceptors become four, with the quorum of four, and three again", "[C8]") {
  group g;
  g.add(0, 7);
  CHECK(g.read(3).status() == call_status::timed_out);
  CHECK(*g.change_members(3, {{1}, {2}, {3}, {4}}) == 7);
  for (std::size_t i = 0; i < 4; ++i) g.start(i);  // with the options of the first day
  g.is_cut = {false, false, true, true};
  CHECK(g.read(0).not_done());
  g.is_cut[3] = false;
  CHECK(*g.read(3) == 7);
  CHECK(*g.change_members(0, {{1}, {2}, {3}}) == 7);
  g.is_cut[3] = true;
  CHECK(*g.read(0) == 7);
}

TEST_CASE("acceptors are replaced one by one by empty ones, and the value stays",
          "[C8][pitfall-26][cas_hands_over_nothing]") {
  group g;
  g.add(0, 7);
  for (std::uint64_t dead = 1; dead <= 3; ++dead) {
    g.is_cut[dead - 1] = true;
    CHECK(g.change_members(dead, {{dead + 1}, {dead + 2}, {dead + 3}}).done());
  }
  CHECK(*g.read(5) == 7);
}

TEST_CASE("once the acceptors have changed the old ones may go, whenever all had crashed",
          "[C8][cas_skips_the_identity]") {
  int const trips = GENERATE(range(0, 9));
  CAPTURE(trips);
  group g;
  g.add(0, 7);
  g.nodes[0]->change_members(voters({{4}, {5}, {6}}), g.note(), seconds(1), g.now);
  g.deliver(trips);
  CHECK(g.answer.has_value() == (trips == 8));
  g.net.clear();
  for (std::size_t i = 0; i < 6; ++i) g.start(i);
  if (!g.answer) REQUIRE(g.change_members(1, {{4}, {5}, {6}}).done());
  g.is_cut = {true, true, true, true};
  CHECK(*g.read(4) == 7);
}

TEST_CASE("a register is not handed to nodes that do not answer", "[cas_hands_over_to_the_dead]") {
  group g;
  g.add(0, 7);
  g.is_cut[4] = g.is_cut[5] = true;
  CHECK(g.change_members(0, {{1}, {5}, {6}}).status() == call_status::timed_out);
  CHECK(*g.read(1) == 7);
}

TEST_CASE("a register is not handed over while a newcomer is absent",
          "[cas_skips_absent_newcomers]") {
  group g;
  g.add(0, 7);
  g.is_cut[3] = true;
  CHECK(g.change_members(0, {{1}, {2}, {4}}).status() == call_status::timed_out);
  g.is_cut[3] = false;
  CHECK(*g.change_members(0, {{1}, {2}, {4}}) == 7);
}

TEST_CASE("a register is bootstrapped once, and restarts before its first change") {
  group g;
  g.start(0);
  CHECK(group::node::bootstrap(group::options_of(0), g.disks[0], {}, g.now).error().code ==
        errc::not_empty);
  CHECK(group::node::bootstrap(group::options_of(3), g.disks[3], {}, g.now).error().code ==
        errc::bad_option);
  CHECK(*g.read(0) == 0);
}

TEST_CASE("a member that lost its store takes no part",
          "[cas_founds_by_itself][cas_votes_without_its_store]") {
  bool const has_joined = GENERATE(false, true);
  bool const joins = has_joined || GENERATE(false, true);
  bool const asks_first = GENERATE(false, true);
  CAPTURE(has_joined, joins, asks_first);
  std::size_t const lost = has_joined ? 3 : 1;
  group g;
  g.is_cut[1] = has_joined;  // it stays in the first epoch
  if (has_joined) REQUIRE(g.change_members(0, {{1}, {3}, {4}}).done());
  g.is_cut[2] = true;
  g.add(0, 100);

  g.nodes[lost].reset();
  g.disks[lost] = {};
  caspaxos::options o = group::options_of(lost);
  o.joins = joins;
  auto made = group::node::start(o, g.disks[lost], {&g.net, o.self}, g.now);
  CHECK(made.has_value() == joins);
  if (made) g.nodes[lost].emplace(std::move(made).value());
  g.is_cut = {true};
  if (made && asks_first) CHECK(g.read(lost).not_done());
  CHECK(g.read(2).not_done());
  CHECK((!made || g.nodes[lost]->stopped().code == errc::bad_recovered));
  CHECK(g.disks[lost].record() == stored{});

  g.is_cut = {};
  CHECK(*g.change_members(2, {{1}, {3}, {5}}) == 100);
}

TEST_CASE("newcomers do not serve a register that was not handed to them", "[C10][pitfall-24]") {
  group g;
  g.add(0, 7);
  g.is_cut = {true, true, true};
  for (std::size_t i = 3; i < 6; ++i) {  // as after the change of some other register
    caspaxos::options const o{.self = {i + 1}, .who = voters({{4}, {5}, {6}}), .joins = true};
    g.nodes[i].emplace(group::node::start(o, g.disks[i], {&g.net, o.self}, g.now).value());
  }
  CHECK(g.read(3).not_done());
  CHECK(g.change_members(3, {{4}, {5}, {6}}).not_done());
  g.is_cut = {};
  REQUIRE(g.change_members(0, {{4}, {5}, {6}}).done());
  CHECK(*g.read(3) == 7);
}

TEST_CASE("changes of the value and of the acceptors keep their order") {
  group g;
  std::vector<std::int64_t> told;
  auto const note = [&](auto const& answer) { told.push_back(*answer); };
  for (int i = 0; i < 4; ++i) {
    if (i == 2) g.nodes[0]->change_members(voters({{1}, {4}}), note, seconds(1), g.now);
    g.nodes[0]->change([](std::int64_t sum) { return sum + 1; }, note, seconds(1), g.now);
  }
  g.deliver();
  CHECK(told == std::vector<std::int64_t>{1, 2, 2, 3, 4});
}

TEST_CASE("a quorum ends a register, but its stores stay until all have the tombstone",
          "[C9][pitfall-27][cas_erases_by_majority]") {
  group g;
  g.add(0, 42);
  g.is_cut[0] = true;
  CHECK(g.erase(1).unknown());  // without the other two stores, node 1 would bring 42 back
  CHECK(g.read(2).status() == call_status::not_running);
  g.is_cut[0] = false;
  CHECK_FALSE(g.read(0).done());  // by the promise that it still had
  CHECK(g.erase(2).done());
  for (std::size_t i = 0; i < 3; ++i) {
    CHECK(g.disks[i].record().acceptor().accepted->value.value == 0);
    g.start(i);
    CHECK(g.change_members(i, {{4}}).status() == call_status::not_running);
  }
}

TEST_CASE("a late message does not bring an erased value into the next register of that name",
          "[C9][pitfall-27][cas_hears_other_ages]") {
  group g;
  g.add(0, 42);
  REQUIRE(g.change_members(0, {{1}, {2}}).done());  // an epoch that the next one has not reached
  g.nodes[0]->read(g.note(), seconds(1), g.now);
  std::deque<sent> const late = g.net;
  g.deliver();
  REQUIRE(g.erase(0).done());
  caspaxos::options const next{.self = {1}, .who = voters({{1}}), .age = 1};
  CHECK(group::node::start(next, g.disks[0], {}, g.now).error().code == errc::bad_recovered);
  g.disks = {};
  for (std::size_t i = 0; i < 3; ++i) g.bootstrap(i, 1);
  g.net = late;
  g.deliver();
  CHECK(*g.read(1) == 0);
}

TEST_CASE("a change that waits behind another one ends when its own time is up") {
  group g;
  g.is_cut[0] = true;
  auto const add = [](std::int64_t n) { return [n](std::int64_t sum) { return sum + n; }; };
  g.nodes[0]->change(add(1), [](auto const&) {}, seconds(60), g.now);
  g.nodes[0]->change(add(10), g.note(), milliseconds(1), g.now);
  CHECK(g.nodes[0]->next_deadline() == g.now + milliseconds(1));
  g.pass(milliseconds(10));
  REQUIRE(g.answer);
  CHECK(g.answer->status() == call_status::timed_out);
  g.is_cut[0] = false;
  CHECK(*g.read(0) == 1);
}

TEST_CASE("answers that ask again follow each other, and do not nest") {
  group g;
  REQUIRE(g.change_members(0, {{1}}));
  int depth = 0;
  int deepest = 0;
  group::node::answer_function again = [&](reply<std::int64_t> const& told) {
    deepest = std::max(deepest, ++depth);
    if (*told < 100) {
      g.nodes[0]->change([](std::int64_t sum) { return sum + 1; }, again, seconds(1), g.now);
    }
    --depth;
  };
  g.nodes[0]->read(again, seconds(1), g.now);
  g.pass(milliseconds(10));
  CHECK(*g.read(0) == 100);
  CHECK(deepest == 1);
}
