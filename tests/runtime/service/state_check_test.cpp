// SPDX-License-Identifier: BSL-1.0
// The schedule and the verdicts of the state check, in virtual time and on an ideal log.
#include "synod/runtime/node/state_check.hpp"
#include "synod/runtime/node/disk_state.hpp"
#include "tests/runtime/service/scripted_group.hpp"

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "synod/machine/kv.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/service/detail/memory_disk.hpp"
#include "tests/support/catch.hpp"

namespace state_check_test {
namespace {

using namespace synod;
using namespace synod::adapters;
using namespace synod::runtime;
using bytes = std::vector<std::byte>;

/// A machine that cannot be saved, and the `sessions` around it.
struct number {
  std::uint64_t value = 1;
  std::uint32_t version = synod::oldest_protocol_version;
  std::optional<instant> deadline;

  std::uint64_t fingerprint() const noexcept { return value; }
  std::optional<instant> next_deadline() const noexcept { return deadline; }
  void expire(instant) noexcept { deadline.reset(); }
  number const& inner() const { return *this; }
  static std::size_t open_sessions() { return 0; }
  std::uint32_t protocol() const { return version; }
};

struct scripted_hasher : state_hasher<number> {
  int hashes = 0;
  duration cost;
  bool is_stuck = false;
  bool fails = false;

  void begin(number const& state) noexcept override {
    ++hashes;
    result_ = fails ? hashed_state{} : hash_state(state);
    result_->cost = cost;
  }
  std::optional<hashed_state> take() noexcept override {
    return is_stuck ? std::nullopt : state_hasher::take();
  }
};

/// Node 1 leads.
struct cluster final : node_driver {
  /// Also stands in for the node's group.
  struct process final : test::scripted_environment {
    process(cluster& in, std::uint64_t self, std::uint32_t percent)
        : scripted_environment(any_log{in.disks[self]}),
          all(in),
          settings{{self}, {}, {}, percent} {
      groups.add(*this);
      check.hasher = make_hasher();
      check.is_unchecked = true;
    }

    cluster& all;
    host_settings settings;
    number state;
    check_status<number> check;
    group_table<process> groups{*this};
    state_check<process> checker{groups, *this, settings, all};

    scripted_hasher& hasher() const { return dynamic_cast<scripted_hasher&>(*check.hasher); }
    static std::unique_ptr<state_hasher<number>> make_hasher() {
      return std::make_unique<scripted_hasher>();
    }
    synod::runtime::disk_state* disk = nullptr;
    static void set_alarm(bool, instant) {}
    static node_id node_of(node_id member) { return member; }
    static std::optional<node_id> leader() { return node_id{1}; }
    bool leads() const { return settings.self == node_id{1}; }
    bool knows_state_check() const { return state.version >= synod::oldest_protocol_version; }
    bool is_up(node_id peer) const override { return all.nodes.contains(peer.value); }
    bool has_peers() const { return all.nodes.size() > 1; }
    std::vector<node_id> peers() const {
      std::vector<node_id> others;
      for (auto const& each : all.nodes) {
        if (each.first != settings.self.value) others.push_back({each.first});
      }
      return others;
    }
    bool send_check(node_id to, bytes const& message) const {
      if (all.delivers && is_up(to))
        all[to.value].checker.receive(all[to.value], settings.self, message, all.time);
      return all.delivers;
    }
    void propose_unanswered(bytes const& marker, instant) const {
      all.append({marker.end() - 9, marker.end()});
    }
    void apply(log_index index, bytes const& command) {
      auto const token = marker_token(command);
      token ? checker.reached(*this, index, *token, state) : check.applied(command, state);
    }
  };

  explicit cluster(std::uint64_t voters, std::uint64_t learners = 0) {
    membership group;
    for (std::uint64_t id = 1; id <= voters + learners; ++id)
      group.members.push_back({.node = {id}, .incoming = id <= voters, .learner = id > voters});
    for (std::uint64_t id = 1; id <= voters + learners; ++id) {
      disks[id] = std::make_shared<memory_disk>(id);
      REQUIRE(disks[id]->bootstrap(group));
      start(id);
    }
  }
  process& operator[](std::uint64_t id) { return *nodes.at(id); }
  errc start(std::uint64_t id, std::uint32_t percent = 2) {
    process& node = *(nodes[id] = std::make_unique<process>(*this, id, percent));
    errc const code = node.checker.open(0).code;
    for (std::size_t i = 0; i < entries.size(); ++i) node.apply({i + 2}, entries[i]);
    return code;
  }
  void append(bytes const& command) {
    entries.push_back(command);
    for (auto const& [id, node] : nodes) node->apply({entries.size() + 1}, command);
  }
  void write(machine::session_verb verb = machine::session_verb::request) {
    append({static_cast<std::byte>(verb)});
  }
  /// Returns the number of markers.
  std::size_t run(std::uint64_t for_seconds) {
    std::size_t const before = entries.size();
    for (instant const end = time + seconds(for_seconds); time < end;
         time = time + milliseconds(100)) {
      for (auto const& [id, node] : nodes) {
        node->checker.update(*node, time);
        node->checker.turn(time);
      }
    }
    return entries.size() - before;
  }
  /// For each node: fenced, alarm, verified or nothing.
  std::string verdicts() const {
    std::string text;
    for (auto const& [id, node] : nodes) {
      divergence_guard const* const guard = node->checker.guard_of(0);
      if (guard != nullptr && guard->is_raised()) {
        text += node->has_diverged ? 'F' : 'A';
      } else {
        text += guard == nullptr || guard->verified() == log_index{} ? '-' : 'v';
      }
    }
    return text;
  }

  instant now() const noexcept override { return time; }
  std::uint64_t random_bits() override { return ++tokens; }
  void set_timer(std::optional<instant>) override {}
  std::shared_ptr<peer_network> make_network(peer_options const&, link_events&) override {
    return {};
  }

  instant time;
  std::uint64_t tokens = 0;
  bool delivers = true;
  std::vector<bytes> entries;
  std::map<std::uint64_t, std::shared_ptr<memory_disk>> disks;
  std::map<std::uint64_t, std::unique_ptr<process>> nodes;
};

/// One letter for each node's state, learners last; '.' is a node that is down.
std::string verdicts_of(std::string const& states, std::uint64_t learners = 0) {
  cluster group(states.size() - learners, learners);
  for (std::size_t i = 0; i < states.size(); ++i) {
    group[i + 1].state.value = static_cast<unsigned char>(states[i]);
    if (states[i] == '.') group.nodes.erase(i + 1);
  }
  group.run(3);
  return group.verdicts();
}

std::string hex(bytes const& all) {
  std::string text;
  for (std::byte const each : all) {
    for (int const shift : {4, 0})
      text += "0123456789abcdef"[std::to_integer<int>(each) >> shift & 15];
  }
  return text;
}

}  // namespace

TEST_CASE("state check: the minority is fenced, and a tie raises the alarm",
          "[minority_keeps_serving][diverged_replica_keeps_serving]") {
  CHECK(verdicts_of("aaa") == "vvv");
  CHECK(verdicts_of("aab") == "vvF");
  CHECK(verdicts_of("baa") == "Fvv");
  CHECK(verdicts_of("abc") == "AAA");
  CHECK(verdicts_of("aa.") == "vv");
  CHECK(verdicts_of("ab.") == "AA");
  CHECK(verdicts_of("aabb") == "AAAA");
  CHECK(verdicts_of("aab..") == "AAA");
  CHECK(verdicts_of("aa...") == "--");
  CHECK(verdicts_of("abb", 2) == "vFF");
  CHECK(verdicts_of("a..b", 1) == "-A");
}

TEST_CASE("state check: a joint configuration needs a majority of both halves") {
  membership joint;
  digests_by_node digests;
  for (std::uint64_t id = 1; id <= 5; ++id) {
    joint.members.push_back({.node = {id}, .incoming = id >= 3, .outgoing = id <= 3});
    digests[{id}] = id >= 3 ? state_digest{1, 1} : state_digest{2, 2};
  }
  CHECK(tally_states(joint, digests, {2, 2}) == state_verdict::disputed);
  digests[{2}] = {1, 1};
  CHECK(tally_states(joint, digests, {2, 2}) == state_verdict::minority);
  CHECK(tally_states(joint, digests, {.saved = 2, .format = 7}) == state_verdict::open);
}

TEST_CASE("state check: only changes and restarts cause markers", "[replay_hashes_every_marker]") {
  cluster three(3);
  three[1].state.deadline = instant{1};
  CHECK(three.run(10) == 1);
  CHECK(three[1].checker.next_turn() == instant{UINT64_MAX});
  three.write(machine::session_verb::advance);
  three.write(machine::session_verb::keep_alive);
  CHECK(three.run(10) == 0);
  three[1].state.expire({});
  three.write(machine::session_verb::advance);
  CHECK(three.run(10) == 1);
  three[2].check.restored(0);
  CHECK(three.run(10) == 1);
  three.start(3);
  CHECK(three[3].hasher().hashes == 0);
  CHECK(three.run(10) == 1);
  CHECK(three.verdicts() == "vvv");
  CHECK(cluster(1).run(10) == 0);
}

TEST_CASE("state check: it waits for its protocol version, and survives full queues") {
  cluster three(3);
  for (auto const& each : three.nodes)
    each.second->state.version = synod::oldest_protocol_version - 1;
  CHECK(three.run(10) == 0);
  for (auto const& each : three.nodes) each.second->state.version = synod::oldest_protocol_version;
  three.delivers = false;
  three.run(3);
  three[1].checker.receive(three[1], {2}, bytes(3), three.time);
  CHECK(three.verdicts() == "---");
  three.delivers = true;
  three.run(3);
  CHECK(three.verdicts() == "vvv");
}

TEST_CASE("state check: the slowest node's budget sets the pace") {
  cluster three(3);
  three[3].hasher().cost = milliseconds(400);
  for (int second = 0; second < 100; ++second) three.write(), three.run(1);
  CHECK(three[3].hasher().hashes == 5);
  CHECK(three[1].hasher().hashes == 5);
}

TEST_CASE("state check: a slow voter may break a tie, but does not hold back the alarm") {
  cluster three(3);
  three[2].state.value = 2;
  three[3].hasher().is_stuck = true;
  three.run(4);
  CHECK(three.verdicts() == "---");
  three.run(4);
  CHECK(three.verdicts() == "AA-");
  three[3].hasher().is_stuck = false;
  three.run(1);
  CHECK(three.verdicts() == "vFv");
  CHECK(three[1].said("node 2 has diverged from the majority's at index 2"));
}

TEST_CASE("state check: a node that does not hash leaves the others checked") {
  cluster three(3);
  three.start(1, 0);
  three[2].hasher().fails = true;
  three.run(5);
  CHECK(three.verdicts() == "---");
  CHECK(three[2].said("cannot hash"));
  three[2].hasher().fails = false;
  three.run(10);
  CHECK(three.verdicts() == "-vv");
  CHECK(three[1].hasher().hashes == 0);
}

TEST_CASE("state check: its findings survive a restart", "[diverged_node_restarts]") {
  cluster three(3);
  three[3].state.value = 2;
  three.run(3);
  CHECK(three.disks[3]->note("divergence") == "2 minority");
  CHECK(three.start(3) == errc::corrupt);
  CHECK(three.start(3, 0) == errc::ok);
  CHECK(three[3].said("serving anyway"));
  CHECK(three.disks[3]->note("divergence") == "2");
  CHECK(three.start(3) == errc::ok);
  CHECK(three.verdicts() == "vvA");
  three.run(3);
  CHECK(three.verdicts() == "vvv");
  CHECK(three.disks[3]->note("divergence") == "");
  three.disks[3]->put_note("divergence", "2 x");
  CHECK(three.start(3) == errc::corrupt);
}

TEST_CASE("state check: the formats of protocol 8 are fixed") {
  bytes const marker = framed_marker(0x0102);
  CHECK(hex(marker) == "09000000800201000000000000");
  machine::sessions<machine::kv> state;
  auto const before = state;
  state.apply({1}, std::span{marker}.last(9), {});
  CHECK((state == before));

  bytes message = encode_check({check_step::report, 1, {2, 3, 4, 5}, {6}});
  CHECK(hex(message) ==
        "02010000000000000002000000000000000300000000000000"
        "040000000000000005000000000000000600000000000000");
  message[0] = std::byte{3};
  CHECK_FALSE(decode_check(message));

  CHECK(hash_state(state.inner()).digest.value().saved == 0x3d4908a67577f258u);
  auto const of_user = hash_saved_bytes(false, [&](auto const& sink) { sink(marker); });
  CHECK(of_user.digest.value().unordered == 0x96055ecc3158b755u);
}

}  // namespace state_check_test
