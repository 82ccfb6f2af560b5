// SPDX-License-Identifier: BSL-1.0
// What a CASPaxos register brings to the simulator: clients at every node, who read, write, and
// compare and set; and the oracles O-PERSIST and O-LIN. In half of the runs they also change the
// acceptors, and a quarter end with the register erased.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "synod/caspaxos/core.hpp"
#include "synod/check/register_model.hpp"
#include "synod/sim/detail/client_history.hpp"
#include "synod/sim/detail/quiet_model.hpp"
#include "synod/sim/detail/simulation.hpp"
#include "synod/store/detail/crashable.hpp"
#include "synod/store/detail/memory_record.hpp"
#include "synod/text.hpp"

namespace synod::test::caspaxos {

using content = std::optional<std::uint64_t>;
using object = register_model<std::uint64_t>;

/// The operation of a client, as a change of the register.
struct change {
  object::input asked;

  content operator()(content const& now) const noexcept {
    object next{now};
    next.step(asked, std::nullopt);
    return next.value;
  }
  friend bool operator==(change const&, change const&) = default;
};

using core = synod::caspaxos::core<content, change>;
using record = synod::caspaxos::record<content>;

/// The simulator asks for the stores before the model chooses the founders, so the first start of a
/// founder bootstraps its store.
struct founded_record : memory_record<record> {
  membership const* founders = nullptr;
  node_id self;

  auto recover() noexcept {
    if (record() == caspaxos::record{} && founders->find(self) != nullptr)
      write(caspaxos::record::of({}, {0, 1, *founders}, true), {}, {});
    return memory_record::recover();
  }
};

class model : public quiet_model<model, core, crashable<founded_record, record>> {
 public:
  static constexpr duration election_timeout = milliseconds(100);
  static constexpr std::uint64_t goal = 100;

  store found(membership const& who, std::size_t slot) {
    founded_record empty;
    empty.founders = &who_;
    empty.self = who.members[slot].node;
    return store{empty};
  }
  core::options options_of(node_id self, std::uint64_t seed) const {
    return {.self = self,
            .who = who_,
            .seed = seed,
            .timeout = election_timeout,
            .joins = who_.find(self) == nullptr};
  }
  void begin(simulator& s, membership const& who, splitmix64 random) {
    sim_ = &s;
    random_ = random;
    changes_members_ = random_.below(2) == 0;
    erases_ = random_.below(4) == 0;
    is_erased_ = false;
    who_ = changes_members_ ? some_nodes() : who;
    history_.begin(s.verdict());
    waiting_ = {};
    asked_ = ids_ = done_ = 0;
    silent_ = false;
    last_.reset();
    for (std::size_t slot = 0; slot < who.members.size(); ++slot) s.wake_later(slot, pause());
  }

  // --- clients: one a node, one operation at a time ---

  void wake(std::uint64_t client) {
    auto const slot = static_cast<std::size_t>(client);
    if (!silent_ && !waiting_[slot]) ask(slot);
    sim_->wake_later(client, pause());
  }
  void silence() { silent_ = true; }
  void resume() { silent_ = false; }

  void decided(std::size_t slot, core::decision const& told) {
    std::optional<waiting> const who = waiting_[slot];
    if (!who || who->id != told.id.value) {
      return sim_->verdict().report("O-ANSWER", "somebody is told what he did not ask");
    }
    waiting_[slot].reset();
    if (who->members) {
      if (told.answer.done()) judge_disks(slot, *who->members);
      return;
    }
    if (told.answer.not_done()) return history_.refused(who->operation);
    if (!told.answer.done()) return;
    if (who->is_too_late) sim_->verdict().report("O-LIN", "an erased register has a value");
    ++done_;
    last_ = slot;
    content const& now = *told.answer;
    // Values are written once each: who finds the new one there has set it.
    bool const is_set = now == who->what.value;
    history_.answered(who->operation, {now, is_set}, sim_->now());
  }

  // --- oracles ---

  void crashed(std::size_t slot, std::size_t) { waiting_[slot].reset(); }
  void said(std::size_t slot, std::size_t, core::message const& m) {
    using synod::caspaxos::phase;
    auto const disk = disk_of(slot).acceptor();
    auto const config = disk_of(slot).config(who_);
    if (config.epoch > m.config.epoch) return;
    bool const accepts = m.phase == phase::accepted;
    if (((accepts || m.phase == phase::promise) && config != m.config) ||
        (accepts && (!disk.accepted || disk.accepted->number < m.number)) ||
        (m.phase == phase::promise && disk.promised < m.number)) {
      sim_->verdict().report("O-PERSIST", describe(m) + ", which is not on disk");
    }
  }
  history_counts ended() { return history_.judge(); }

  bool done() const { return done_ >= goal && is_erased_ == erases_; }
  std::uint64_t committed() const { return done_; }
  std::optional<std::size_t> leader() const { return last_; }

  // --- for people ---

  static std::string describe(core::message const& m) {
    return std::string(name_of(m.phase)) + " " + to_text(m.number) + " in epoch " +
           to_text(m.config.epoch) +
           (m.proposal ? " (" + to_text(m.proposal->number) + " = " +
                             object{m.proposal->value.value}.text() + ")"
                       : "");
  }
  static std::string describe_decision(core::decision const& d) {
    return to_text(d.id.value) + ": " + to_text(d.answer);
  }
  std::string describe_node(std::size_t slot) const {
    return "promised " + to_text(disk_of(slot).promised);
  }

 private:
  struct waiting {
    std::uint64_t id = 0;
    std::size_t operation = 0;
    object::input what{};
    bool is_too_late = false;  // asked after the register was erased
    std::optional<membership> members{};
  };

  duration pause() { return {random_.below(election_timeout.ns / 4)}; }

  record const& disk_of(std::size_t slot) const {
    return sim_->nodes()[slot].store.image().record();
  }
  membership some_nodes() {
    membership who;
    std::uint64_t bits = 1 + random_.below((std::uint64_t{1} << sim_->nodes().size()) - 1);
    for (std::uint64_t id = 1; bits != 0; ++id, bits /= 2) {
      if (bits % 2 != 0) who.add_voter({id});
    }
    return who;
  }

  // Stores may be removed now: a majority of the new acceptors has the value, or all the tombstone.
  void judge_disks(std::size_t slot, membership const& asked) {
    auto const& config = sim_->nodes()[slot].process->core().config();
    std::size_t const all = config.who.members.size();
    std::size_t have_it = 0;
    for (group_member const& one : config.who.members) {
      have_it += disk_of(one.node.value - 1).config(who_).epoch >= config.epoch;
    }
    bool const erased = asked.members.empty();
    if (erased ? !config.is_erased || have_it < all : config.who != asked || 2 * have_it <= all) {
      sim_->verdict().report("O-PERSIST", "too few disks have epoch " + to_text(config.epoch));
    }
    is_erased_ = is_erased_ || erased;
    if (!erased) sim_->count(sim_fault::new_members);
  }

  void ask(std::size_t slot) {
    object::input what;
    what.verb = static_cast<register_verb>(random_.below(3));
    if (what.verb != register_verb::read) what.value = ++asked_;
    if (what.verb == register_verb::compare_and_set) what.expected = asked_ - random_.below(4);
    std::uint64_t const id = ++ids_;
    duration const timeout{random_.below(20 * election_timeout.ns)};
    std::optional<membership> members;
    if (changes_members_ && random_.below(12) == 0) members = some_nodes();
    if (erases_ && done_ >= goal && random_.below(12) == 0) members.emplace();
    sim_->call(slot, [&](process& p, instant now) {
      std::size_t const operation = members ? 0 : history_.asked(slot, what, sim_->now());
      waiting_[slot] = {id, operation, what, is_erased_, members};
      p.ask({{id}, {what}, now + timeout, members}, now);
    });
  }

  simulator* sim_ = nullptr;
  membership who_;
  splitmix64 random_;
  client_history<object> history_;
  std::array<std::optional<waiting>, max_group_size> waiting_;
  std::optional<std::size_t> last_;
  std::uint64_t asked_ = 0;
  std::uint64_t ids_ = 0;
  std::uint64_t done_ = 0;
  bool silent_ = false;
  bool changes_members_ = false;
  bool erases_ = false;
  bool is_erased_ = false;
};

}  // namespace synod::test::caspaxos
