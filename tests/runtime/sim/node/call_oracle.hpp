// SPDX-License-Identifier: BSL-1.0
// Issues calls, and checks that each history is linearizable and executes a call at most once.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/session_commands.hpp"
#include "synod/machine/detail/session_history.hpp"
#include "tests/runtime/sim/node/facts.hpp"
#include "tests/runtime/sim/node/number_oracle.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

/// The states after each command of a history.
using chain_prefix = std::vector<chain_state>;

/// What a recovery promises.
struct recovery_facts {
  char const* how = "";
  std::uint64_t era_floor = 0;
  chain_prefix kept;
};

/// Every response names its position in its history, so no search is needed. It outlives
/// recoveries.
class call_oracle final : private reply_handler {
 public:
  using command = std::vector<std::byte>;
  /// Such a call sets the machine's limit to the call's token.
  static constexpr delivery sets_limit = delivery::entry_at_most_once;

  explicit call_oracle(group_facts& facts) : facts_(&facts), sim_(facts.sim) {}

  std::uint64_t next_token() const noexcept { return first_token + calls_.size(); }
  /// Adds a call to `queue`, whose next turn sends it.
  command submit(caller& from, auto& queue, delivery how, bool is_ordered, instant until,
                 bool must_fit = false) {
    std::uint64_t const number = calls_.size();
    bool const is_command = how != delivery::question && how != sets_limit;
    bool const fits = is_command && facts_->features.has_quota && (must_fit || sim_.one_in(3));
    calls_.push_back({&from, how, is_ordered, fits, sim_.now()});
    command bytes;
    if (how == sets_limit) {
      machine::detail::append(bytes, machine::session_verb::set_limit,
                              machine::detail::name_bytes(chain_machine::limit_name),
                              first_token + number);
    } else {
      chain_call const write = fits ? chain_call::command_when_full : chain_call::command;
      bytes = facts_->kind.encode(is_command ? write : chain_call::query, first_token + number);
    }
    queue.add({.how = how,
               .until = until,
               .order = is_ordered ? 1U : 0U,
               .handler = this,
               .id = ticket{number}},
              bytes);
    return bytes;
  }

  void applied(chain_state const& after) {
    if (after.token - first_token >= calls_.size())
      return sim_.fail("calls: nobody sent a command");
    std::size_t const number = number_of(after.token);
    call_record& call = calls_[number];
    if (call.effect == after) return;
    chain_prefix& states = histories_[after.history].states;
    if (call.effect.length == after.length) return violate("changes its outcome", number);
    if (sealed_history_ == after.history) return violate("was executed after the seal", number);
    if (after.length != states.size() + 1) return violate("forks its history", number);
    if (call.effect.length != 0) return violate("was executed twice", number);
    if (call.is_not_done) return violate("was executed after it ended as not done", number);
    if (call.before_recovery.length != 0 && after.era == era_floor_)
      return violate("was executed in both the lost history and the new era", number);
    if (!states.empty() &&
        (after.counter <= states.back().counter || after.index <= states.back().index))
      return violate("has a number that does not rise", number);
    if (sim_.is_traced())
      sim_.trace("call " + std::to_string(number) + " is command " + std::to_string(after.length) +
                 ", at index " + std::to_string(after.index));
    states.push_back(after);
    call.effect = after;
    numbers_.executed(after);
    check_origin(number);
    check_order(number);
  }
  void session_opened(log_index id) {
    if (!numbers_.session_opened(id.value))
      facts_->violate_consensus("numbers: session ID " + std::to_string(id.value) +
                                " is issued twice");
  }

  /// The history that led to `last`.
  chain_prefix prefix_up_to(chain_state const& last) {
    if (last.length == 0) return {};
    history_record const& history = histories_[last.history];
    if (!history.contains(last)) {
      facts_->violate_consensus("recovery: a node holds a state that never existed");
      return {};
    }
    return {history.states.begin(),
            history.states.begin() + static_cast<std::ptrdiff_t>(last.length)};
  }
  void check_backup(caller const& from, chain_state const& held, instant began) {
    history_record const* const history = history_of(from, held);
    if (history != nullptr && history->exposed_more_than(held.length, began))
      facts_->violate_consensus("backup: misses a write that was visible before it began");
  }
  /// Commands may end as `sealed` from now on.
  void begin_move() { is_moving_ = may_be_sealed_ = true; }
  /// No command may follow a final backup, unless the move has been abandoned.
  void check_final_backup(chain_state const& held) {
    if (!is_moving_ || held.length == 0) return;
    sim_.count("seen: a final backup");
    sealed_history_ = held.history;
    if (histories_[held.history].states.size() > held.length)
      facts_->violate_consensus("backup: a command was executed after the seal");
  }
  void abandon_move() {
    is_moving_ = false;
    sealed_history_.reset();
  }
  /// From now on, every execution and response must extend the kept prefix.
  void recovered(group_facts& successor, recovery_facts const& recovery) {
    chain_prefix const& kept = recovery.kept;
    facts_ = &successor;
    abandon_move();
    era_floor_ = recovery.era_floor;
    first_in_era_ = calls_.size();
    numbers_.recovered(recovery.how);
    for (call_record& call : calls_) {
      chain_state const effect = std::exchange(call.effect, {});
      if (call.how != delivery::question && effect.length != 0) call.before_recovery = effect;
    }
    histories_.clear();
    limit_changes_.clear();
    origin_.reset();
    if (kept.empty()) return;
    for (chain_state const& state : kept) calls_[number_of(state.token)].effect = state;
    histories_[kept.front().history] = {kept, std::vector<instant>(kept.size())};
    origin_ = kept.front().origin;
  }

 private:
  static constexpr std::uint64_t first_token = 0x70ce'70ce'0000'0000;

  struct call_record {
    caller* from;
    delivery how;
    bool is_ordered;
    bool is_allowed_when_full;
    instant began;
    instant done_at = {UINT64_MAX};
    chain_state effect = {};           // of a query: its response
    chain_state before_recovery = {};  // its effect in an earlier cluster
    bool is_not_done = false;

    /// A query comes after the command whose state it saw.
    std::uint64_t rank() const { return 2 * effect.length + (how == delivery::question ? 1 : 0); }
  };
  struct history_record {
    chain_prefix states;
    std::vector<instant> exposed;  // when a response first reflected each command

    bool contains(chain_state const& state) const {
      auto const length = static_cast<std::size_t>(state.length);
      return length == 0 || (length <= states.size() && states[length - 1].hash == state.hash);
    }
    bool exposed_more_than(std::uint64_t length, instant before) const {
      return length < exposed.size() && exposed[static_cast<std::size_t>(length)] < before;
    }
  };

  static std::size_t number_of(std::uint64_t token) {
    return static_cast<std::size_t>(token - first_token);
  }

  void on_reply(outstanding_call const& which, call_status status,
                std::span<std::byte const> response) noexcept override {
    auto const number = static_cast<std::size_t>(which.id.value);
    call_record& call = calls_[number];
    if (sim_.is_traced() && status != call_status::done)
      sim_.trace("call " + std::to_string(number) + ": " + name_of(status));
    if (status == call_status::unknown) {
      if (call.before_recovery.length != 0 && call.effect.length == 0)
        sim_.count("seen: a lost command ends as unknown");
      return sim_.count("calls: unknown");
    }
    if (status != call_status::done) {
      call.is_not_done = true;
      if (status == call_status::disk_full)
        sim_.count("seen: a write rejected by the disk reserve");
      if (status == call_status::over_quota) sim_.count("seen: a write rejected by the quota");
      if (status == call_status::over_quota && !facts_->features.has_quota)
        violate("is over a quota that no node has", number);
      if (status == call_status::sealed) sim_.count("seen: a write rejected by the seal");
      if (status == call_status::sealed && (!may_be_sealed_ || call.how == delivery::question))
        violate("is rejected by a seal that does not apply to it", number);
      if (status == call_status::log_full) sim_.count("seen: a write rejected at the log's cap");
      if (status == call_status::log_full && !facts_->features.has_quota &&
          !sim_.outcome().counts.contains("fault: large entries"))
        violate("is rejected for a log that is short", number);
      if ((status == call_status::over_quota || status == call_status::disk_full ||
           status == call_status::log_full) &&
          (call.is_allowed_when_full || call.how == delivery::question))
        violate("needs no space, but is rejected for the lack of it", number);
      if (call.effect.length != 0 || call.before_recovery.length != 0)
        violate("ended as not done after it was executed", number);
      return sim_.count("calls: not done");
    }
    call.done_at = sim_.now();
    if (number < first_in_era_) sim_.count("calls: done across a recovery");
    call.how == sets_limit ? limit_changed(number, response) : check_response(number, response);
  }
  void limit_changed(std::size_t number, std::span<std::byte const> response) {
    auto const said = machine::read_response(response);
    if (!said || said->status != machine::session_status::ok)
      return violate("cannot set the limit", number);
    sim_.count("change: set_limit");
    limit_changes_.push_back(number);
  }
  void check_response(std::size_t number, std::span<std::byte const> response) {
    call_record& call = calls_[number];
    sim_.count(call.is_ordered ? "calls: done, ordered" : "calls: done");
    auto const seen = read_chain(response);
    if (!seen) return violate("has an unreadable response", number);
    if (call.how == delivery::question) {
      call.effect = *seen;
      call.from->last_read = std::max(call.from->last_read, call.began);
      check_origin(number);
      if (seen->length != 0) check_order(number);
    } else {
      if (*seen != call.effect) return violate("has another call's response", number);
      if (call.before_recovery.length == 0) {
        // Nodes without `--join` have bootstrapped an unrelated cluster, which counts from 1.
        if (call.from->disk == nullptr || !call.from->disk->forgot_join) numbers_.issued(*seen);
      } else if (call.before_recovery != *seen) {
        return violate("is done, but had another outcome in the lost history", number);
      }
      call.from->last_write = std::max(call.from->last_write, call.began);
      check_limit(number);
    }
    check_real_time(number);
  }

  /// Null if an empty state leaves it open.
  history_record* history_of(caller const& from, chain_state const& seen) {
    std::uint64_t id = seen.history;
    if (id == 0 && from.disk != nullptr) id = from.disk->history;
    if (id == 0 && !facts_->has_admitted_stray && !histories_.empty())
      id = histories_.begin()->first;
    return id == 0 ? nullptr : &histories_[id];
  }
  void check_real_time(std::size_t number) {
    call_record const& call = calls_[number];
    history_record* const history = history_of(*call.from, call.effect);
    if (history == nullptr) return;
    if (!history->contains(call.effect)) return violate("saw a state that never existed", number);
    auto const length = static_cast<std::size_t>(call.effect.length);
    bool const is_kept = call.before_recovery.length != 0;  // its position predates the recovery
    if (!is_kept && history->exposed_more_than(call.how == delivery::question ? length : length - 1,
                                               call.began))
      return violate("misses a write that was visible before it began, after command " +
                         std::to_string(length),
                     number);
    if (length > history->exposed.size()) history->exposed.resize(length, sim_.now());
  }
  void check_order(std::size_t number) {
    call_record const& call = calls_[number];
    for (std::size_t i = 0; call.is_ordered && i < calls_.size(); ++i) {
      call_record const& other = calls_[i];
      if (other.from != call.from || !other.is_ordered || other.effect.length == 0) continue;
      if (i < number ? other.rank() > call.rank() : other.rank() < call.rank())
        return violate("is out of order with call " + std::to_string(i), number);
    }
  }
  /// Covers queries before the first command. Strays may bootstrap from their own initial state.
  void check_origin(std::size_t number) {
    std::uint64_t const seen = calls_[number].effect.origin;
    if (std::exchange(origin_, seen).value_or(seen) != seen && !facts_->has_admitted_stray)
      violate("saw a second initial state", number);
  }
  /// A command runs under the limit that its caller set before, or under a later one.
  void check_limit(std::size_t number) {
    call_record const& call = calls_[number];
    std::uint64_t const limit = call.effect.limit;
    instant const set_by = limit < first_token ? instant{} : calls_[number_of(limit)].done_at;
    for (std::size_t const each : limit_changes_) {
      call_record const& change = calls_[each];
      if (change.from == call.from && set_by < change.began && change.done_at < call.began)
        return violate("ignores the limit of call " + std::to_string(each), number);
    }
    if (limit >= first_token) sim_.count("seen: a command under a changed limit");
  }
  void violate(std::string const& what, std::size_t number) {
    disk_record const* const disk = calls_[number].from->disk;
    facts_->violate_consensus("calls: call " + std::to_string(number) + " at " +
                              (disk != nullptr ? disk->name() : "a client") + " " + what);
  }

  group_facts* facts_;  // of the current cluster
  world& sim_;
  number_oracle numbers_{sim_};
  std::vector<call_record> calls_;
  std::map<std::uint64_t, history_record> histories_;
  std::vector<std::size_t> limit_changes_;  // the calls that are done
  std::optional<std::uint64_t> origin_;
  std::optional<std::uint64_t> sealed_history_;
  bool is_moving_ = false;
  bool may_be_sealed_ = false;
  std::uint64_t era_floor_ = 0;
  std::size_t first_in_era_ = 0;  // among the calls
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
