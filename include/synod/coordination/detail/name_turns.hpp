// SPDX-License-Identifier: BSL-1.0
// Runs a client's operations on one name one after another.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/coordination/detail/store_steps.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

/// For the client's thread only.
class name_turns : public std::enable_shared_from_this<name_turns> {
 public:
  explicit name_turns(std::size_t limit) : limit_(limit) {}

  /// Either `steps` fails, or `run` is called, which must lead to `leave`.
  void enter(std::string const& name, store_steps const& steps, std::function<void()> const& run) {
    if (turns_.size() >= limit_) return steps.fail(call_status::overloaded);
    ticket const mine{name, ++last_ticket_};
    turn& added = turns_.emplace(mine, turn{steps, run}).first->second;
    if (first(name)->first == mine) return start(added);
    auto const give_up = [self = shared_from_this(), mine](bool is_due) {
      self->drop(mine, is_due);
    };
    added.timer = steps.store->clock().start_timer(steps.deadline, give_up);
    if (!steps.cancel) return;
    added.on_cancel = steps.cancel->subscribe([store = steps.store, give_up] {
      store->clock().start_timer(store->clock().now(), [give_up](bool is_due) {
        if (is_due) give_up(true);
      });
    });
  }
  void leave(std::string const& name) {
    auto const next = turns_.erase(first(name));
    if (next == turns_.end() || next->first.first != name) return;
    // By a timer, so that a stopping client does not recurse through the whole queue.
    scheduler& clock = next->second.steps.store->clock();
    clock.start_timer(clock.now(), [self = shared_from_this(), name](bool is_due) {
      if (!is_due) return;
      auto const oldest = self->first(name);
      if (oldest != self->turns_.end() && oldest->first.first == name) start(oldest->second);
    });
  }

 private:
  using ticket = std::pair<std::string, std::uint64_t>;
  struct turn {
    store_steps steps;
    std::function<void()> run;  ///< empty once started
    scheduler::timer timer{};
    subscription on_cancel{};
  };

  std::map<ticket, turn>::iterator first(std::string const& name) {
    return turns_.lower_bound({name, 0});
  }
  static void start(turn& one) {
    one.steps.store->clock().cancel_timer(one.timer);
    if (auto const run = std::exchange(one.run, nullptr)) run();
  }
  void drop(ticket const& which, bool is_running) {
    auto const found = turns_.find(which);
    if (found == turns_.end() || !found->second.run) return;
    store_steps const steps = found->second.steps;
    steps.store->clock().cancel_timer(found->second.timer);
    turns_.erase(found);
    steps.fail(is_running ? steps.interruption() : call_status::not_running);
  }

  std::size_t limit_;
  std::uint64_t last_ticket_ = 0;
  std::map<ticket, turn> turns_;
};

}  // namespace synod::inline SYNOD_ABI::coordination::detail
