// SPDX-License-Identifier: BSL-1.0
// Hashes a large state off the loop: its frozen view in a thread, or else in a child process.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <chrono>
#include <concepts>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <thread>
#include <utility>

#include "synod/adapters/asio/detail/blocked_signals.hpp"
#include "synod/adapters/detail/posix.hpp"
#include "synod/adapters/detail/resource_usage.hpp"
#include "synod/base/abi.hpp"
#include "synod/node/detail/state_hasher.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

template <class State>
class background_hasher final : public state_hasher<State> {
  using state_hasher<State>::result_;

 public:
  ~background_hasher() override { cancel(); }

  void replaced(std::uint64_t bytes) noexcept override {
    is_outdated_ = true;
    resident_when_small_ = bytes <= small_bytes ? resident_bytes() : std::nullopt;
  }
  void begin(State const& state) noexcept override {
    instant const start = thread_cpu_clock();
    is_outdated_ = false;
    resident_ = resident_bytes();
    try {
      if (is_small(state)) {
        result_ = hash_state(state);
      } else {
        begin_in_background(state);
      }
    } catch (...) {
      result_ = hashed_state{};
    }
    loop_cost_ = thread_cpu_clock() - start;
  }
  std::optional<hashed_state> take() noexcept override {
    if (thread_.joinable()) {
      if (!is_thread_done_) return std::nullopt;
      thread_.join();
    }
    bool const has_forked = socket_ >= 0;
    if ((has_forked && !collect_child()) || !result_) return std::nullopt;
    hashed_state done = *std::exchange(result_, {});
    if (!has_forked) done.cost.ns += loop_cost_.ns;
    bool const was_small = done.digest && done.bytes <= small_bytes && done.cost <= small_cost;
    if (!is_outdated_) resident_when_small_ = was_small ? resident_ : std::nullopt;
    if (has_forked) done.cost.ns += fork_cost_factor * loop_cost_.ns;
    return done;
  }
  /// Ends the thread or the child, and waits for it.
  void cancel() noexcept {
    is_cancelled_ = true;
    if (thread_.joinable()) thread_.join();
    while (socket_ >= 0 && !collect_child()) ::usleep(1000);
  }

 private:
  static constexpr std::uint64_t small_bytes = 256 << 10;
  static constexpr duration small_cost = milliseconds(5);
  static constexpr std::uint64_t small_growth = 4 << 20;
  /// Allows for what cannot be measured: the parent's copy-on-write faults and the child's exit.
  static constexpr std::uint64_t fork_cost_factor = 4;
  /// A child deadlocks if it needs a lock that another thread held during the `fork`.
  static constexpr std::chrono::minutes child_timeout{30};

  /// A short command can add any amount of state. So a machine that does not know its size counts
  /// as small only if it was small when last measured, and the process has hardly grown since.
  bool is_small([[maybe_unused]] State const& state) const {
    if constexpr (std::same_as<State, machine::kv>) {
      return state.bytes() + std::uint64_t{32} * state.size() <= small_bytes;
    } else if constexpr (requires { state.saves_within(small_bytes); }) {
      return state.saves_within(4 * small_bytes);  // it charges for elements as well as bytes
    } else {
      return resident_ && resident_when_small_ &&
             *resident_ <= *resident_when_small_ + small_growth;
    }
  }
  void begin_in_background(State const& state) {
    blocked_signals const inherited;
    if constexpr (requires { state.can_freeze(); }) {
      if (!state.can_freeze()) return begin_child(state);
    }
    if constexpr (freezable<State>) {
      begin_thread(state.freeze());
    } else {
      begin_child(state);
    }
  }

  template <class View>
  void begin_thread(View view) {
    is_thread_done_ = false;
    thread_ = std::thread([this, frozen = std::move(view)]() mutable {
      lower_thread_priority();
      instant const start = thread_cpu_clock();
      hashed_state done = hash_saved_bytes<State>([&](auto const& sink) {
        View last = std::move(frozen);  // destroying it may be slow too
        last.save([&](std::span<std::byte const> chunk) { return sink(chunk), !is_cancelled_; });
      });
      done.cost = thread_cpu_clock() - start;
      result_ = is_cancelled_ ? hashed_state{} : done;
      is_thread_done_ = true;
    });
  }

  void begin_child(State const& state) noexcept {
    result_ = hashed_state{};  // unless the child sends one
    std::array<int, 2> ends{};
    if (!open_socket_pair(ends)) return;
    child_ = ::fork();
    if (child_ == 0) hash_in_child(state, ends[1]);
    ::close(ends[1]);
    socket_ = ends[0];
    kill_at_ = std::chrono::steady_clock::now() + child_timeout;
  }
  [[noreturn]] static void hash_in_child(State const& state, int to) noexcept {
    close_other_descriptors(to);
    exit_with_parent();
    lower_thread_priority();
    instant const start = thread_cpu_clock();
    hashed_state done = hash_state(state);
    done.cost = thread_cpu_clock() - start;
    ::_exit(::send(to, &done, sizeof done, MSG_NOSIGNAL) < 0 ? 1 : 0);
  }
  /// False while the child runs. The application may have reaped it already.
  bool collect_child() noexcept {
    if (child_ > 0 && ::waitpid(child_, nullptr, WNOHANG) == 0) {
      if (is_cancelled_ || std::chrono::steady_clock::now() >= kill_at_) ::kill(child_, SIGKILL);
      return false;
    }
    hashed_state sent;
    if (::recv(socket_, &sent, sizeof sent, MSG_DONTWAIT) == ssize_t{sizeof sent}) result_ = sent;
    ::close(std::exchange(socket_, -1));
    return true;
  }

  std::optional<std::uint64_t> resident_;  // when the current hash began
  std::optional<std::uint64_t> resident_when_small_;
  bool is_outdated_ = false;  // the state was replaced during the current hash
  duration loop_cost_;
  std::thread thread_;  // owns `result_` while it runs
  std::atomic<bool> is_thread_done_{false};
  std::atomic<bool> is_cancelled_{false};
  pid_t child_ = 0;
  int socket_ = -1;
  std::chrono::steady_clock::time_point kill_at_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#include "synod/base/detail/restore_macros.inc"
