// SPDX-License-Identifier: BSL-1.0
// A core that is told anything, by anybody, at any time.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "tests/toolkit/raft/group.hpp"

namespace synod::test {

/// One node among hostile ones, over a real store.
template <class Config>
class besieged {
 public:
  explicit besieged(std::uint64_t seed) : draw_(seed) { begin(); }

  void step() {
    now_ = now_ + milliseconds(draw_.below(50));
    switch (draw_.below(8)) {
      case 0:
        now_ = std::max(now_, core_.next_deadline().value_or(now_));
        return tell(timer_expired{});
      case 1:
      case 2: return complete();
      case 3: {
        framed const x(std::vector<std::string>(1 + draw_.below(3), "x"));
        return tell(propose{{1}, x.entries, x.bytes.size()}, x);
      }
      default: return hear();
    }
  }
  std::size_t led = 0, stopped = 0, dropped = 0, moved = 0, taken_over = 0;

 private:
  void begin() {
    log_ = memory_log{};
    REQUIRE(log_.bootstrap(members_of({1, 2, 3})));
    auto const held = log_.recover();
    core_ = raft::core<Config>::start({.self = {1}, .max_in_flight = 5}, *held, now_).value();
    outstanding_.clear();
  }

  template <class Event>
  void tell(Event const& event, payload entries = {}) {
    std::vector<effect<message>> did;
    recorder<message, memory_log> host{log_, entries, did};
    core_.step(event, now_, host);
    char const* const broken = core_.broken_invariant();
    CHECK(broken == nullptr);
    CHECK(log_.last() == core_.observe().log.last_index());
    for (auto const& e : did) {
      if (e.what == emitted::write) outstanding_.push_back(e.id);
      if (e.what == emitted::send && !is_reply(e.content().type)) asked_ = e;
    }
    taken_over += core_.campaigns() && !did.empty() && did[0].batch.entries ? 1 : 0;
    led += core_.observe().role == role::leader ? 1 : 0;
    moved += did.empty() ? 0 : 1;
    if (!core_.next_deadline() || broken != nullptr) {
      ++stopped;
      begin();
    }
  }

  void complete() {
    if (outstanding_.empty()) return tell(persisted{});
    std::size_t const which = draw_.below(outstanding_.size());
    write_id const id = outstanding_[which];
    if (draw_.below(4) != 0) outstanding_.erase(outstanding_.begin() + std::ptrdiff_t(which));
    tell(persisted{confirming::confirm(id)});
  }

  /// Near what matters, and now and then from far away.
  std::uint64_t near(std::uint64_t n) {
    switch (draw_.below(16)) {
      case 0: return draw_();
      case 1: return std::uint64_t{1} << draw_.below(64);
      case 2: return 0;
      default: return n + draw_.below(5) - std::min<std::uint64_t>(n, 2);
    }
  }
  /// What only the elections of Paxos and Zab read: ends of logs, leaders, rounds. Mostly it looks
  /// like the answer that the node waits for.
  void meddle(message& f, node_id& from) {
    auto const& s = core_.observe();
    f.number = near(s.log.last_index().value + 1);
    f.total = near(s.log.last().ballot.value);
    if (!core_.campaigns() || asked_.to == node_id{} || draw_.below(4) == 0) return;
    from = asked_.to;
    if (s.role == role::pre_candidate) {
      f = asked_.content();
      if (draw_.below(4) == 0) f.total = near(f.total);
      return;
    }
    f.type = message_type::vote_reply;
    f.yes = true;
    f.term = s.term;
    f.commit = asked_.content().position.index;
    if (draw_.below(2) == 0) f.position = asked_.content().position;
  }
  void hear() {
    auto const& s = core_.observe();
    message f;
    f.type = static_cast<message_type>(draw_.below(5));
    f.yes = draw_.below(2) != 0;
    f.kind = static_cast<entry_kind>(draw_.below(20) == 0 ? 3 : draw_.below(3));
    if (draw_.below(3) != 0) f.count = static_cast<std::uint32_t>(draw_.below(6));
    f.term = {draw_.below(3) != 0 ? s.term.value : near(s.term.value)};
    std::uint64_t const index = near(s.log.last_index().value - draw_.below(4));
    f.position = {{index}, {near(s.log.last().ballot.value)}};
    if (auto const held = log_.run_at(f.position.index); held && draw_.below(3) != 0) {
      f.position.ballot = held->first.ballot;
    }
    f.entry_term = {draw_.below(2) != 0 ? f.term.value : near(f.position.ballot.value)};
    f.commit = {near(draw_.below(2) != 0 ? s.commit.value : s.log.last_index().value)};
    if (draw_.below(3) == 0) {
      f.who.emplace();
      std::size_t const voters = draw_.below(max_group_size + 1);
      for (std::size_t i = 0; i < voters; ++i) f.who->add_voter({1 + i});
    }
    node_id from{draw_.below(5)};
    constexpr message_type also = Config::elections::entries_also_in;
    if constexpr (!std::same_as<typename Config::elections, raft::elections>) meddle(f, from);
    if (f.type == message_type::append) f.total = 0;  // another quorum rule would end the run
    std::uint32_t entries =
        (f.type == message_type::append || f.type == also) && f.kind == entry_kind::payload
            ? f.count
            : 0;
    if (draw_.below(20) == 0) entries = static_cast<std::uint32_t>(draw_.below(4));
    framed const with(std::vector<std::string>(entries, "y"));
    auto const before = core_;
    bool const possible = raft::plausible(f, entries, 0, also);
    tell(received<message>{from, f, entries, 0}, with);
    if (!possible) {
      ++dropped;
      CHECK(core_ == before);
    }
  }

  splitmix64 draw_;
  instant now_;
  effect<message> asked_;  // its last request
  memory_log log_;
  raft::core<Config> core_;
  std::vector<write_id> outstanding_;
};

}  // namespace synod::test
