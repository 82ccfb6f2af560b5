// SPDX-License-Identifier: BSL-1.0
// Issues calls, and checks that each history is linearizable and executes a call at most once.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/sim/detail/node_facts.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

/// Every response names its position in its history, so no search is needed.
class call_oracle final : private reply_handler {
 public:
  using command = std::array<std::byte, 8>;

  explicit call_oracle(group_facts& facts) : facts_(facts) {}

  /// The run's next turn sends it.
  command submit(member_run& run, delivery how, bool is_ordered, instant until) {
    std::uint64_t const number = calls_.size();
    calls_.push_back({&run, how, is_ordered, facts_.sim.now()});
    command bytes{};
    byte_writer{bytes.data()}.put(first_token + number);
    run.service->add({.how = how,
                      .until = until,
                      .order = is_ordered ? 1U : 0U,
                      .handler = this,
                      .id = ticket{number}},
                     bytes);
    return bytes;
  }

  void applied(std::uint64_t token, chain_state const& after) {
    if (token - first_token >= calls_.size())
      return facts_.sim.fail("calls: nobody sent a command");
    auto const number = static_cast<std::size_t>(token - first_token);
    call_record& call = calls_[number];
    if (call.effect == after) return;
    std::vector<std::uint64_t>& hashes = histories_[after.history].hashes;
    if (after.length != hashes.size() + 1) return violate("forks its history", number);
    if (call.effect.length != 0) return violate("was executed twice", number);
    if (call.is_not_done) return violate("was executed after it ended as not done", number);
    hashes.push_back(after.hash);
    call.effect = after;
    check_order(number);
  }

 private:
  static constexpr std::uint64_t first_token = 0x70ce'70ce'0000'0000;

  struct call_record {
    member_run* run;
    delivery how;
    bool is_ordered;
    instant began;
    chain_state effect = {};  // of a query: its response
    bool is_not_done = false;

    /// A query comes after the command whose state it saw.
    std::uint64_t rank() const { return 2 * effect.length + (how == delivery::question ? 1 : 0); }
  };
  struct history_record {
    std::vector<std::uint64_t> hashes;
    std::vector<instant> exposed;  // when a response first reflected each command
  };

  void on_reply(outstanding_call const& which, call_status status,
                std::span<std::byte const> response) noexcept override {
    auto const number = static_cast<std::size_t>(which.id.value);
    call_record& call = calls_[number];
    if (status == call_status::unknown) return facts_.sim.count("calls: unknown");
    if (status != call_status::done) {
      call.is_not_done = true;
      if (status == call_status::disk_full)
        facts_.sim.count("seen: a write rejected by the disk reserve");
      if (call.effect.length != 0) violate("ended as not done after it was executed", number);
      return facts_.sim.count("calls: not done");
    }
    facts_.sim.count(call.is_ordered ? "calls: done, ordered" : "calls: done");
    auto const seen = read_chain(response);
    if (!seen) return violate("has an unreadable response", number);
    if (call.how == delivery::question) {
      call.effect = *seen;
      if (seen->length != 0) check_order(number);
    } else {
      if (*seen != call.effect) return violate("has another call's response", number);
      call.run->last_write = std::max(call.run->last_write, call.began);
    }
    check_real_time(number);
  }

  void check_real_time(std::size_t number) {
    call_record const& call = calls_[number];
    std::uint64_t id = call.effect.history != 0 ? call.effect.history : call.run->disk->history;
    if (id == 0 && !facts_.has_admitted_stray && !histories_.empty())
      id = histories_.begin()->first;
    if (id == 0) return;
    history_record& history = histories_[id];
    auto const length = static_cast<std::size_t>(call.effect.length);
    if (length > history.hashes.size() ||
        (length != 0 && history.hashes[length - 1] != call.effect.hash))
      return violate("saw a state that never existed", number);
    std::size_t const before = call.how == delivery::question ? length : length - 1;
    if (before < history.exposed.size() && history.exposed[before] < call.began)
      return violate("misses a write that was visible before it began", number);
    if (length > history.exposed.size()) history.exposed.resize(length, facts_.sim.now());
  }
  void check_order(std::size_t number) {
    call_record const& call = calls_[number];
    for (std::size_t i = 0; call.is_ordered && i < calls_.size(); ++i) {
      call_record const& other = calls_[i];
      if (other.run != call.run || !other.is_ordered || other.effect.length == 0) continue;
      if (i < number ? other.rank() > call.rank() : other.rank() < call.rank())
        return violate("is out of order with call " + std::to_string(i), number);
    }
  }
  void violate(std::string const& what, std::size_t number) {
    facts_.violate_consensus("calls: call " + std::to_string(number) + " at " +
                             calls_[number].run->disk->name() + " " + what);
  }

  group_facts& facts_;
  std::vector<call_record> calls_;
  std::map<std::uint64_t, history_record> histories_;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim

#include "synod/base/detail/restore_macros.inc"
