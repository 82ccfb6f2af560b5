// SPDX-License-Identifier: BSL-1.0
// Turns an operator's request to reject a command into a rejection, if every member fails at that
// command (docs/data-safety.md).
//
// A node cannot know whether an earlier process has executed an entry, so it holds its machine
// before the entry and attempts it: on a copy, or for real if the state is on disk. It stores a
// failure before it reports it, and then makes no further attempt. The leader, which knows the
// latest members, decides; the others adopt its decision. Meanwhile the log is replicated as usual.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/failed_command.hpp"
#include "synod/replica/detail/logged_commands.hpp"
#include "synod/runtime/node/rejection_ledger.hpp"
#include "synod/runtime/node/rejection_tally.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Of one replica. `group` is its `hosted_group`.
class rejection_vote {
  using command_id = rejection_ledger::command_id;
  using stage = rejection_ledger::stage;

 public:
  /// Before the replica starts. The ledger outlives it.
  void attach(rejection_ledger& ledger, std::uint32_t shard) noexcept {
    ledger_ = &ledger;
    shard_ = shard;
    hold_ = ledger.first_hold(shard, {});
  }
  bool is_idle() const noexcept { return hold_ == rejection_ledger::no_hold && !is_active_; }
  /// The last entry that may be applied; `max_index` if there is no limit.
  log_index limit(log_index applied, auto const& log) noexcept {
    if (hold_ != rejection_ledger::no_hold) [[unlikely]]
      pass(std::max(applied, log.base().index));
    return previous(hold_);
  }
  std::optional<instant> next_deadline() const noexcept {
    return tally_ ? std::optional{asks_at_} : std::nullopt;
  }
  /// Empty unless it waits for other members.
  std::string const& unready() const noexcept { return waiting_text_; }

  /// At the end of each turn, unless it `is_idle`.
  void turn(auto& group, instant now) {
    log_index const applied = group.replica().applied();
    log_index const last = limit(applied, group.log());
    if (released_ != log_index{} && applied >= released_)
      cancel_requests(group, std::exchange(released_, {}));
    bool const is_held = applied == last && last < group.replica().core().commit();
    auto const* own = ledger_->find(shard_, hold_, stage::confirmed);
    if (own == nullptr) own = ledger_->find(shard_, hold_, stage::requested);
    if (own == nullptr || !group.log().run_at(hold_)) {
      tally_.reset();
      waiting_text_.clear();
    } else if (!tally_ || tally_->request.id != own->id) {
      tally_.emplace(*own, now);
      asks_at_ = now;
    }
    is_active_ = tally_ || released_ != log_index{};
    bool const has_failed = own != nullptr && own->stage == stage::confirmed;
    if ((tally_ && decide(group, is_held, has_failed, now)) ||
        (is_held && !has_failed && attempt(group))) {
      is_active_ = true;
      hold_ = ledger_->first_hold(shard_, std::max(applied, released_));
      group.resume(now);
    }
  }

  void receive(auto& group, node_id from, fate_report const& theirs, instant now) {
    if (ledger_ == nullptr || theirs.id.shard != shard_) return;
    if (tally_ && tally_->request.id == theirs.id) {
      tally_->add(from, theirs.fate, now);
      group.on_progress();
    }
    if (theirs.wants_reply) send(group, theirs.id, false, from);
  }

  /// A database has failed, and the node is about to stop.
  void on_failure(auto& group, error const& why) {
    auto const id = synod::detail::failed_command_in(why.what);
    if (ledger_ == nullptr || !id) return;
    auto const* const own = ledger_->find(*id);
    if (own == nullptr) {
      ledger_->set_stage(*id, stage::failed);
    } else if (own->stage == stage::requested && ledger_->set_stage(*id, stage::confirmed)) {
      send(group, *id, false);
      group.host->report(group.id(), report_level::warning,
                         "this node has now failed at command " + name_of(*id) +
                             " too. Start it again: its request to reject the command is stored");
    }
  }

 private:
  static constexpr duration inquiry_interval = milliseconds(200);

  static std::string name_of(command_id const& id) {
    return synod::detail::command_id_text{id}.text;
  }
  void pass(log_index passed) noexcept {
    if (passed >= hold_) hold_ = ledger_->first_hold(shard_, passed);
  }
  command_fate fate_of(command_id const& id, log_index applied) const noexcept {
    if (ledger_->is_rejected(id)) return command_fate::rejected;
    auto const* const own = ledger_->find(id);
    bool const is_past = applied.value >= id.index;
    if (own != nullptr && own->stage == stage::confirmed)
      return is_past ? command_fate::skipped : command_fate::failed;
    return is_past || (own != nullptr && own->stage == stage::cancelled) ? command_fate::executed
                                                                         : command_fate::open;
  }
  /// To one node, or to all.
  void send(auto& group, command_id const& id, bool wants_reply, node_id to = {}) const {
    auto const bytes = encode_report({id, fate_of(id, group.replica().applied()), wants_reply});
    for (node_id const peer : group.peers()) {
      if (to == node_id{} || group.node_of(peer) == to) group.send_check(peer, bytes);
    }
  }
  static std::vector<node_id> others_in(auto& group, auto const& configuration) {
    std::vector<node_id> nodes;
    if (!configuration) return nodes;
    for (group_member const& one : configuration->who.members) {
      if (group.node_of(one.node) != group.host->settings.self)
        nodes.push_back(group.node_of(one.node));
    }
    return nodes;
  }

  /// Returns whether the request has ended.
  bool decide(auto& group, bool is_held, bool has_failed, instant now) {
    command_id const id = tally_->request.id;
    auto const latest = group.log().configuration_before({max_index});
    auto const found = tally_->count(
        others_in(group, latest), others_in(group, group.log().configuration_before(hold_)), now);
    bool const is_unanimous = has_failed && found.missing.empty() && group.leads() && latest &&
                              latest->at.index <= group.replica().core().commit();
    if (!found.is_rejected && found.executed_by != node_id{}) {
      if (!ledger_->set_stage(id, stage::cancelled)) return false;
      group.host->report(group.id(), report_level::warning,
                         "the rejection of command " + name_of(id) + " is cancelled: node " +
                             std::to_string(found.executed_by.value) +
                             " has executed it, and its caller may have seen it succeed. Repair or "
                             "replace the nodes that fail at it (docs/data-safety.md)");
      return true;
    }
    if (is_held && (found.is_rejected || is_unanimous)) {
      if (!ledger_->reject(id)) return false;
      send(group, id, false);
      group.host->report(group.id(), report_level::warning,
                         "command " + name_of(id) + " is rejected: every member has failed at it");
      return true;
    }
    waiting_text_ = waiting_text(id, found.missing);
    if (now < asks_at_) return false;
    asks_at_ = now + inquiry_interval;
    send(group, id, true);
    if (now - tally_->since >= seconds(1) &&
        std::exchange(reported_text_, waiting_text_) != waiting_text_)
      group.host->report(group.id(), report_level::warning, waiting_text_);
    return false;
  }

  /// The entry is committed, and the next to be applied. Returns whether anything has changed.
  bool attempt(auto& group) {
    // That record would be wrong if this attempt succeeded.
    if (auto const* const old = ledger_->find(shard_, hold_, stage::failed))
      return ledger_->erase(old->id);
    auto const* const own = ledger_->find(shard_, hold_, stage::requested);
    if (own == nullptr) return true;
    if (!group.disk) {
      error const why = try_on_copy(group.replica().machine(), group.log());
      if (why.code == errc::ok) return cancel_requests(group, hold_);
      auto const id = synod::detail::failed_command_in(why.what);
      auto const* const named = id ? ledger_->find(*id) : nullptr;
      if (named != nullptr && named->stage == stage::requested)
        return ledger_->set_stage(*id, stage::confirmed);
    }
    released_ = hold_;  // if it fails, the node stops with the right ID
    return true;
  }
  template <class Machine>
  error try_on_copy(Machine copy, auto const& log) const {
    std::vector<std::byte> buffer(copy.max_response_bytes());
    std::span<std::byte> out = buffer;
    if constexpr (requires { copy.inner().response_buffer(); })
      out = copy.inner().response_buffer();
    bool const before = std::exchange(synod::detail::halts_after_throw, true);
    synod::detail::for_each_logged_command(
        log, previous(hold_), hold_,
        [&](std::span<std::byte const> entry) { copy.apply(hold_, entry, out); });
    synod::detail::halts_after_throw = before;
    return copy.halted();
  }
  /// This node can execute that entry.
  bool cancel_requests(auto& group, log_index at) {
    while (auto const* const own = ledger_->find(shard_, at, stage::requested)) {
      command_id const id = own->id;
      if (!ledger_->set_stage(id, stage::cancelled)) return false;
      group.host->report(group.id(), report_level::warning,
                         "the rejection of command " + name_of(id) +
                             " is cancelled: this node has executed that entry");
    }
    return true;
  }

  log_index hold_ = rejection_ledger::no_hold;
  bool is_active_ = false;              // `turn` has work even without a hold
  rejection_ledger* ledger_ = nullptr;  // null: the machine's commands have no IDs
  std::uint32_t shard_ = command_id::no_shard;
  log_index released_;  // an entry with a request that is being executed for real
  std::optional<rejection_tally> tally_;
  instant asks_at_;
  std::string waiting_text_;
  std::string reported_text_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
