// SPDX-License-Identifier: BSL-1.0
// What a group that elects a leader brings to the simulator: nodes that campaign and resign, and
// the oracles O-ELECT and O-PERSIST.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "synod/election/ballot_leader.hpp"
#include "synod/sim/detail/quiet_model.hpp"
#include "synod/sim/detail/simulation.hpp"
#include "synod/store/detail/crashable.hpp"
#include "synod/store/detail/memory_record.hpp"

namespace synod::test::election {

using core = synod::election::ballot_leader<>;

class model : public quiet_model<model, core, crashable<memory_record<ballot>, ballot>> {
 public:
  static constexpr duration election_timeout = milliseconds(150);

  store found(membership const&) { return store{}; }
  core::options options_of(node_id self, std::uint64_t) const {
    return {.self = self, .who = who_};
  }
  void begin(simulator& s, membership const& who, splitmix64 random) {
    sim_ = &s;
    who_ = who;
    random_ = random;
    led_.clear();
    last_.reset();
    silent_ = false;
    for (std::size_t slot = 0; slot < who.members.size(); ++slot) s.wake_later(slot, pause());
  }

  // --- who may lead changes now and then, until the group is left alone ---

  void wake(std::uint64_t client) {
    if (!silent_) campaign(client, random_.below(4) != 0);
    sim_->wake_later(client, pause());
  }
  void silence() {
    silent_ = true;
    for (std::size_t slot = 0; slot < who_.members.size(); ++slot) campaign(slot, true);
  }

  // --- oracles ---

  void decided(std::size_t slot, leadership const& now) {
    if (!now.leads) return;
    last_ = slot;
    auto const& node = sim_->nodes()[slot];
    if (!led_.insert({now.ballot.value, node.id.value, node.lives}).second) return;
    for (auto const& one : led_) {
      if (one.ballot == now.ballot.value &&
          one != term{now.ballot.value, node.id.value, node.lives}) {
        sim_->verdict().report("O-ELECT", "a ballot is led in twice");
      }
    }
  }
  void said(std::size_t slot, std::size_t, synod::election::heartbeat const& m) {
    if (sim_->nodes()[slot].store.image().record() < m.followed) {
      sim_->verdict().report("O-PERSIST", "a ballot is followed that is not on disk");
    }
  }

  // Healed and left alone, all follow one leader, who knows that it leads. Nobody ever led in a
  // higher ballot: whoever obeyed that one would refuse this one for ever.
  bool converged() const {
    if (!led_.empty() && led_.rbegin()->ballot > highest_ballot().value) return false;
    std::size_t leaders = 0;
    for (auto const& n : sim_->nodes()) {
      if (!n.up() || n.process->core().current().ballot != highest_ballot()) return false;
      if (!n.process->core().current().leader) return false;
      leaders += n.process->core().current().leads;
    }
    return leaders == 1;
  }
  ballot highest_ballot() const {
    ballot highest;
    for (auto const& n : sim_->nodes()) {
      if (n.up()) highest = std::max(highest, n.process->core().current().ballot);
    }
    return highest;
  }
  bool done() const { return true; }
  std::uint64_t committed() const { return led_.size(); }
  std::uint64_t elections() const { return led_.size(); }
  std::optional<std::size_t> leader() const { return last_; }

  // --- for people ---

  static std::string describe(synod::election::heartbeat const& m) {
    return std::string(m.is_answer ? "answer" : "asks") + " in round " + std::to_string(m.round) +
           ", follows " + std::to_string(m.followed.value) + (m.has_leader ? "" : ", no leader");
  }
  static std::string describe_decision(leadership const& l) {
    return "ballot " + std::to_string(l.ballot.value) +
           (l.leads    ? ": leads"
            : l.leader ? ": follows n" + std::to_string(l.leader->value)
                       : ": no leader");
  }

 private:
  struct term {
    std::uint64_t ballot, node, life;
    friend auto operator<=>(term const&, term const&) = default;
  };

  duration pause() { return {random_.below(20 * election_timeout.ns)}; }
  void campaign(std::size_t slot, bool may_lead) {
    sim_->call(slot, [&](process& p, instant now) { p.ask({may_lead}, now); });
  }

  simulator* sim_ = nullptr;
  membership who_;
  splitmix64 random_;
  std::set<term> led_;
  std::optional<std::size_t> last_;
  bool silent_ = false;
};

}  // namespace synod::test::election
