// SPDX-License-Identifier: BSL-1.0
// The fast paths of a stable group have the same effects as the general rules.
#include <array>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/random.hpp"
#include "tests/toolkit/raft/group.hpp"

using namespace synod;
using namespace synod::test;

namespace {

/// A message that cannot be read at the first attempt takes the general path.
struct hesitant_messages {
  using message = raft::message;
  static inline bool hesitates = false;

  static message const& make(message const& f) noexcept { return f; }
  static message const* read(message const& f) noexcept {
    return std::exchange(hesitates, false) ? nullptr : &f;
  }
};
struct hesitant : raft::with<option::storage<memory_log>, option::message<hesitant_messages>> {};

/// Takes every step twice: as usual, and on a copy of the node by the general rules.
class twice_stepped_group {
 public:
  explicit twice_stepped_group(std::uint64_t seed) : seed_(seed << 32) {
    membership who = members_of({1, 2, 3});
    if (seed % 5 == 0) who.members[2] = {.node = {3}, .learner = true};
    raft::options options{.self = {}, .seed = seed, .max_message_bytes = 24, .max_in_flight = 3};
    for (node& one : nodes_) {
      REQUIRE(one.log.bootstrap(who));
      options.self = next(options.self);
      one.core = core::start(options, *one.log.recover(), now_).value();
    }
  }

  void step() {
    now_ = now_ + milliseconds(1);
    node& one = nodes_[below(3)];
    if (below(one.core.leads() ? 15 : one.core.leadership().leader ? 1000 : 60) == 0) {
      now_ = std::max(now_, one.core.next_deadline().value_or(now_));
      run(one, timer_expired{}, {});
    } else if (below(6) == 0) {
      propose_to(one);
    } else if (auto const done = one.log.poll(now_)) {
      run(one, persisted{*done}, {});
    } else if (!wire_.empty()) {
      deliver();
    }
  }
  std::uint64_t committed() const { return nodes_[0].core.commit().value; }

 private:
  using core = raft::core<hesitant>;
  using host = recorder<message, memory_log>;
  using effects = std::vector<effect<message>>;
  struct node {
    twice_stepped_group::core core;
    memory_log log{{}, 64};  // some proposals span two chunks
  };
  struct packet {
    node_id from, to;
    message what;
  };

  std::uint64_t below(std::uint64_t n) { return mix64(++seed_) % n; }

  effects run(node& one, auto const& event, payload entries) {
    effects did;
    host to{one.log, entries, did};
    one.core.step(event, now_, to);
    for (auto const& e : did) {
      if (e.what == emitted::send && below(40) != 0)
        wire_.push_back({one.core.observe().options.self, e.to, e.content()});
    }
    return did;
  }

  void propose_to(node& one) {
    framed const commands(std::vector<std::string>(1 + below(4), "x"));
    propose const proposal{{1}, commands.entries, commands.bytes.size()};
    auto s = one.core.observe();
    if (detail::rejection_of(s, proposal) != nullptr) return;
    memory_log log = one.log;
    effects expected;
    host to{log, commands, expected};
    raft::step_context<hesitant, host> plain{s, to, now_};
    log_position const first{next(s.log.last_index()), s.term};
    plain.append({first, {first.index.value + proposal.count - 1}});
    to.appended(proposal.id, first);
    raft::replicate_to_all(plain);
    REQUIRE((run(one, proposal, commands) == expected && one.core.observe() == s));
  }

  void deliver() {
    packet p = wire_.front();
    if (below(20) != 0) wire_.pop_front();
    framed commands;
    if (auto const which = core::payload_of(p.what))
      commands = framed(std::vector<std::string>(which->length(), "x"));
    message& f = p.what;
    // Only the outcome of an altered message is compared; the group continues without it.
    bool const is_altered = below(3) == 0;
    if (is_altered) alter(p);
    node plain = nodes_[p.to.value - 1];
    node copy = plain;
    node& usual = is_altered ? copy : nodes_[p.to.value - 1];
    received<message> const event{p.from, f, commands.entries, commands.bytes.size()};
    effects expected;
    host to{plain.log, commands, expected};
    hesitant_messages::hesitates = true;
    plain.core.step(event, now_, to);
    std::size_t const waiting = wire_.size();
    REQUIRE((run(usual, event, commands) == expected && usual.core == plain.core));
    if (is_altered) wire_.resize(waiting);
  }
  void alter(packet& p) {
    message& f = p.what;
    switch (below(9)) {
      case 0: p.from = {1 + below(4)}; break;
      case 1: f.yes = !f.yes; break;
      case 2: f.term = next(f.term); break;
      case 3: f.total = 1; break;
      case 4: f.position.index = next(f.position.index); break;
      case 5: f.position.ballot = previous(f.position.ballot); break;
      case 6: f.entry_term = next(f.entry_term); break;
      case 7: f.commit = {max_index + below(2)}; break;
      default: ++f.count;
    }
  }

  std::uint64_t seed_;
  instant now_;
  std::array<node, 3> nodes_;
  std::deque<packet> wire_;
};

TEST_CASE("raft: the fast paths agree with the general rules", "[raft]") {
  std::uint64_t committed = 0;
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    twice_stepped_group nodes(seed);
    for (int i = 0; i < 2000; ++i) nodes.step();
    committed += nodes.committed();
  }
  CHECK(committed > 500);
}

}  // namespace
