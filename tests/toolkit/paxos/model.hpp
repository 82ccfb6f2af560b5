// SPDX-License-Identifier: BSL-1.0
// What single-decree Paxos brings to the simulator: clients that ask for different values, and the
// oracles AGR, LRN and O-PERSIST.
#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "synod/paxos/single_decree.hpp"
#include "synod/sim/detail/quiet_model.hpp"
#include "synod/sim/detail/simulation.hpp"
#include "synod/store/detail/crashable.hpp"
#include "synod/store/detail/memory_record.hpp"
#include "synod/text.hpp"

namespace synod::test::paxos {

using synod::paxos::acceptor;
using synod::paxos::decree_message;
using synod::paxos::decree_phase;
using synod::paxos::proposal;
using synod::paxos::proposal_number;

/// Every proposal that was ever accepted on a disk. Outside of all nodes, so that it survives
/// their crashes.
class acceptances {
 public:
  explicit acceptances(std::size_t nodes = 0) : nodes_(nodes) {}

  /// Who accepted what, durably. AGR: a number has one value.
  void durable(std::size_t slot, proposal<std::uint64_t> const& accepted, sim_verdict& verdict) {
    seen& s = at(accepted);
    if (s.what != accepted) verdict.report("AGR", "two values accepted under one number");
    s.who |= std::uint64_t{1} << slot;
  }
  /// LRN: what a learner announces, a majority has accepted under one number. AGR: it is what every
  /// other learner announced.
  void announced(std::uint64_t what, sim_verdict& verdict) {
    if (!chosen_) chosen_ = what;
    if (*chosen_ != what) {
      verdict.report("AGR", std::to_string(*chosen_) + " and " + std::to_string(what) +
                                " are both announced as chosen");
    }
    for (seen const& s : seen_) {
      if (s.what.value == what && 2 * static_cast<std::size_t>(std::popcount(s.who)) > nodes_)
        return;
    }
    verdict.report("LRN", std::to_string(what) +
                              " is announced, but no proposal of it is "
                              "accepted by a majority");
  }
  std::optional<std::uint64_t> chosen() const noexcept { return chosen_; }

 private:
  struct seen {
    proposal<std::uint64_t> what;
    std::uint64_t who = 0;
  };

  seen& at(proposal<std::uint64_t> const& accepted) {
    for (seen& s : seen_) {
      if (s.what.number == accepted.number) return s;
    }
    seen_.push_back({accepted, 0});
    return seen_.back();
  }

  std::size_t nodes_ = 0;
  std::vector<seen> seen_;
  std::optional<std::uint64_t> chosen_;
};

/// O-PERSIST: whether a disk holds what a message says of it.
inline char const* unfounded(decree_message<std::uint64_t> const& m,
                             acceptor<std::uint64_t> const& disk) {
  if (m.phase != decree_phase::promise && m.phase != decree_phase::accepted) return nullptr;
  if (disk.promised < m.number) return "a promise that is not on disk";
  if (!m.proposal) return nullptr;
  if (!disk.accepted || disk.accepted->number < m.proposal->number ||
      (disk.accepted->number == m.proposal->number && disk.accepted != m.proposal)) {
    return "an acceptance that is not on disk";
  }
  return nullptr;
}

using synod::paxos::single_decree;

class model : public quiet_model<
                  model, single_decree<std::uint64_t>,
                  crashable<memory_record<acceptor<std::uint64_t>>, acceptor<std::uint64_t>>> {
 public:
  using core = single_decree<std::uint64_t>;
  static constexpr duration election_timeout = milliseconds(100);

  store found(membership const&) { return store{}; }
  core::options options_of(node_id self, std::uint64_t seed) const {
    // Now and then a proposer is impatient, so that answers to its last attempt meet the next.
    return {self, who_, seed,
            seed % 8 == 0 ? duration{election_timeout.ns / 32} : election_timeout};
  }
  void begin(simulator& s, membership const& who, splitmix64 random) {
    sim_ = &s;
    who_ = who;
    random_ = random;
    ghost_ = acceptances{who.members.size()};
    for (auto& writes : issued_) writes.clear();
    asked_ = announced_ = attempts_ = 0;
    silent_ = false;
    proposer_.reset();
    prepared_.clear();
    for (std::size_t slot = 0; slot < who.members.size(); ++slot) {
      s.wake_later(slot, {random_.below(election_timeout.ns)});
    }
  }

  // --- clients: one a node, each time with a new value ---

  void wake(std::uint64_t client) {
    if (!silent_) {
      core::request const next{++asked_};
      sim_->call(static_cast<std::size_t>(client),
                 [&](process& p, instant now) { p.ask(next, now); });
    }
    sim_->wake_later(client, {election_timeout.ns / 4 + random_.below(election_timeout.ns)});
  }
  void silence() { silent_ = true; }
  void resume() { silent_ = false; }

  // --- oracles ---

  void wrote(std::size_t slot, acceptor<std::uint64_t> const& whole, payload, write_id id) {
    issued_[slot].push_back({id, whole.accepted});
  }
  // One report may settle several writes: each of them was on the disk for a moment.
  void settled(std::size_t slot, write_id through) {
    for (std::size_t n = 0; n < issued_[slot].size(); ++n) {
      if (issued_[slot][n].id == through) return settle(slot, n + 1);
    }
  }
  void crashed(std::size_t slot, std::size_t kept) {
    settle(slot, kept);
    issued_[slot].clear();
  }
  void said(std::size_t slot, std::size_t, core::message const& m) {
    if (char const* what = unfounded(m, disk_of(slot))) {
      sim_->verdict().report("O-PERSIST",
                             "n" + std::to_string(slot + 1) + " says " + what + ": " + describe(m));
    }
    if (m.phase == decree_phase::accept) proposer_ = slot;
    if (m.phase != decree_phase::prepare) return;
    ++attempts_;
    std::uint32_t const lives = sim_->nodes()[slot].lives;
    for (auto const& [number, used_in] : prepared_) {
      if (number != m.number) continue;
      if (used_in != lives) sim_->verdict().report("AGR", "a number is used again after a restart");
      return;
    }
    prepared_.emplace_back(m.number, lives);
  }
  void decided(std::size_t, std::uint64_t what) {
    ++announced_;
    ghost_.announced(what, sim_->verdict());
    if (what == 0 || what > asked_) sim_->verdict().report("AGR", "a value that nobody asked for");
  }
  void check_all() {
    for (auto const& n : sim_->nodes()) {
      if (!n.up()) continue;
      core const& c = n.process->core();
      if (c.chosen() && c.chosen() != ghost_.chosen()) {
        sim_->verdict().report("AGR", "a node holds another value than was announced");
      }
      if (c.acceptor_state().promised < n.store.image().record().promised) {
        sim_->verdict().report("O-PERSIST", "a node promises less than its disk");
      }
    }
  }

  bool done() const {
    for (auto const& n : sim_->nodes()) {
      if (!n.up() || !n.process->core().chosen()) return false;
    }
    return true;
  }
  std::uint64_t committed() const { return announced_; }
  std::uint64_t elections() const { return attempts_ / who_.members.size(); }
  std::optional<std::size_t> leader() const { return proposer_; }

  // --- for people ---

  static std::string describe(core::message const& m) {
    return std::string(name_of(m.phase)) + " " + to_text(m.number) + describe(m.proposal);
  }
  static std::string describe_decision(std::uint64_t what) { return std::to_string(what); }
  std::string describe_node(std::size_t slot) const {
    acceptor<std::uint64_t> const& disk = disk_of(slot);
    return "promised " + to_text(disk.promised) + ", accepted" + describe(disk.accepted);
  }

 private:
  static std::string describe(std::optional<proposal<std::uint64_t>> const& p) {
    return p ? " (" + to_text(p->number) + " = " + std::to_string(p->value) + ")" : "";
  }
  acceptor<std::uint64_t> const& disk_of(std::size_t slot) const {
    return sim_->nodes()[slot].store.image().record();
  }
  void settle(std::size_t slot, std::size_t n) {
    auto const end = issued_[slot].begin() + static_cast<std::ptrdiff_t>(n);
    for (auto w = issued_[slot].begin(); w != end; ++w) {
      if (w->accepted) ghost_.durable(slot, *w->accepted, sim_->verdict());
    }
    issued_[slot].erase(issued_[slot].begin(), end);
  }

  struct issued {
    write_id id;
    std::optional<proposal<std::uint64_t>> accepted;
  };

  simulator* sim_ = nullptr;
  membership who_;
  splitmix64 random_;
  acceptances ghost_;
  std::array<std::vector<issued>, max_group_size> issued_;  // and not yet on disk, oldest first
  std::optional<std::size_t> proposer_;
  std::vector<std::pair<proposal_number, std::uint32_t>> prepared_;  // in which life
  std::uint64_t asked_ = 0;
  std::uint64_t announced_ = 0;
  std::uint64_t attempts_ = 0;
  bool silent_ = false;
};

}  // namespace synod::test::paxos
