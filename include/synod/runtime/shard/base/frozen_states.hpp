// SPDX-License-Identifier: BSL-1.0
// Runs slow jobs on states as they were at one moment, while the node goes on changing them.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Runs `work` in another thread, and afterwards `then` in the node's.
using background_runner =
    std::function<void(std::function<void()> work, std::function<void()> then)>;

/// Empty if the job could not be completed.
using job_handler = std::function<void(std::optional<std::vector<std::byte>>)>;

/// A child process with the node's memory as it was when the child was started.
class forked_process {
 public:
  using job = std::vector<std::byte> (*)(void const* argument);

  /// No handler is called afterwards. A handler may destroy the process.
  virtual ~forked_process() = default;
  /// Jobs run in turn. `then` is called later, in the node's thread.
  virtual void run(job, void const* argument, job_handler then) = 0;
};

/// Without `thread`, everything runs in the node's thread.
struct background_workers {
  background_runner thread{};
  /// Returns null if the system refuses a process.
  std::function<std::unique_ptr<forked_process>()> fork{};
};

/// States that are cheap to copy are copied, and processed in a thread. Others stay in one child
/// process.
template <class State>
class frozen_states {
 public:
  /// `workers` outlives this object.
  frozen_states(background_workers const& workers, std::vector<State const*> states,
                bool are_cheap_to_copy)
      : workers_(workers), originals_(std::move(states)) {
    if (!are_cheap_to_copy && workers.fork) child_ = workers.fork();
    if (child_) return;
    for (State const* const each : originals_) copies_.push_back(std::make_shared<State>(*each));
  }

  /// Calls `then` with the result of `Job(state)`, unless this object is destroyed first: later, or
  /// immediately if there is no thread. `place` is an index into the constructor's list.
  template <auto Job>
  void run(std::size_t place, job_handler then) {
    if (child_) {
      return child_->run([](void const* state) { return Job(*static_cast<State const*>(state)); },
                         originals_[place], std::move(then));
    }
    if (!workers_.thread) return then(Job(*copies_[place]));
    auto const bytes = std::make_shared<std::vector<std::byte>>();
    workers_.thread([bytes, state = copies_[place]] { *bytes = Job(*state); },
                    [bytes, alive = std::weak_ptr{alive_}, next = std::move(then)] {
                      if (!alive.expired()) next(std::move(*bytes));
                    });
  }
  /// Call it last. Freeing a large copy is slow too.
  void release() {
    if (workers_.thread && !copies_.empty())
      workers_.thread([unused = std::exchange(copies_, {})] {}, [] {});
  }

 private:
  background_workers const& workers_;
  std::vector<State const*> originals_;  // valid only in the child
  std::vector<std::shared_ptr<State const>> copies_;
  std::unique_ptr<forked_process> child_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
