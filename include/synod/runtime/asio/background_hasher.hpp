// SPDX-License-Identifier: BSL-1.0
// Hashes a large state off the loop: its frozen view in a thread, or else in a child process.
#pragma once

#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>

#include "synod/adapters/detail/posix.hpp"
#include "synod/adapters/detail/resource_usage.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/replica/frozen_snapshot.hpp"
#include "synod/runtime/asio/background_worker.hpp"
#include "synod/runtime/node/snapshot_worker.hpp"
#include "synod/runtime/node/state_hasher.hpp"

namespace synod::inline SYNOD_ABI::runtime {

template <class State>
class background_hasher final : public state_hasher<State> {
  using state_hasher<State>::result_;

 public:
  ~background_hasher() override { cancel(); }

  void replaced(std::uint64_t bytes) noexcept override {
    is_outdated_ = true;
    resident_when_small_ = bytes <= small_bytes ? adapters::detail::resident_bytes() : std::nullopt;
  }
  void begin(State const& state) noexcept override {
    auto const began = std::chrono::steady_clock::now();
    instant const start = adapters::detail::thread_cpu_clock();
    is_outdated_ = false;
    resident_ = adapters::detail::resident_bytes();
    try {
      if (is_small(state)) {
        result_ = hash_state(state);
      } else {
        begin_in_background(state);
      }
    } catch (...) {
      result_ = hashed_state{};
    }
    loop_cost_ = adapters::detail::thread_cpu_clock() - start;
    std::chrono::nanoseconds const stall = std::chrono::steady_clock::now() - began;
    loop_stall_ = duration{static_cast<std::uint64_t>(stall.count())};
  }
  std::optional<hashed_state> take() noexcept override {
    if (!worker_.is_idle()) {
      worker_.kill_overdue_child();
      return std::nullopt;
    }
    worker_.finish();
    bool const has_forked = socket_ >= 0;
    if (has_forked) read_child_result();
    if (!result_) return std::nullopt;
    hashed_state done = *std::exchange(result_, {});
    if (!has_forked) done.cost.ns += loop_cost_.ns;
    bool const was_small = done.digest && done.bytes <= small_bytes && done.cost <= small_cost;
    if (!is_outdated_) resident_when_small_ = was_small ? resident_ : std::nullopt;
    if (has_forked) done.cost.ns += fork_cost_factor * loop_cost_.ns;
    if (done.cost < loop_stall_) done.cost = loop_stall_;  // a `save` may block without using CPU
    return done;
  }
  /// Ends the thread or the child, and waits for it.
  void cancel() noexcept {
    is_cancelled_ = true;
    worker_.finish();
    if (socket_ >= 0) read_child_result();
  }

 private:
  static constexpr std::uint64_t small_bytes = 256 << 10;
  static constexpr duration small_cost = milliseconds(5);
  static constexpr std::uint64_t small_growth = 4 << 20;
  /// Allows for what cannot be measured: the parent's copy-on-write faults and the child's exit.
  static constexpr std::uint64_t fork_cost_factor = 4;

  /// A short command can add any amount of state. So a machine that does not know its size counts
  /// as small only if it was small when last measured, and the process has hardly grown since.
  bool is_small(State const& state) const {
    if (auto const cost = synod::detail::hash_cost(state)) return *cost <= small_bytes;
    if constexpr (requires { state.saves_within(small_bytes); }) {
      // It charges for elements as well as bytes.
      if (synod::detail::features_of(state).measures_itself)
        return state.saves_within(4 * small_bytes);
    }
    return resident_ && resident_when_small_ && *resident_ <= *resident_when_small_ + small_growth;
  }
  void begin_in_background(State const& state) {
    if (!has_frozen_view(state)) return begin_child(state);
    bool const is_canonical = synod::detail::features_of(state).is_canonical;
    with_frozen_view(state, [&](auto view) { this->begin_thread(std::move(view), is_canonical); });
  }

  template <class View>
  void begin_thread(View view, bool is_canonical) {
    worker_.start_thread([this, is_canonical, frozen = std::move(view)]() mutable {
      auto const began = std::chrono::steady_clock::now();
      instant const start = adapters::detail::thread_cpu_clock();
      hashed_state done = hash_saved_bytes(is_canonical, [&](auto const& sink) {
        View last = std::move(frozen);  // destroying it may be slow too
        last.save([&](std::span<std::byte const> chunk) { return sink(chunk), !is_cancelled_; });
      });
      done.cost = adapters::detail::thread_cpu_clock() - start;
      std::chrono::nanoseconds const elapsed = std::chrono::steady_clock::now() - began;
      done.elapsed = {static_cast<std::uint64_t>(elapsed.count())};
      result_ = is_cancelled_ ? hashed_state{} : done;
    });
  }

  void begin_child(State const& state) noexcept {
    result_ = hashed_state{};  // unless the child sends one
    std::array<int, 2> ends{};
    if (!adapters::detail::open_socket_pair(ends)) return;
    worker_.start_child(ends[1], [&] {
      instant const start = adapters::detail::thread_cpu_clock();
      hashed_state done = hash_state(state);
      done.cost = adapters::detail::thread_cpu_clock() - start;
      (void)::send(ends[1], &done, sizeof done, MSG_NOSIGNAL);
    });
    socket_ = ends[0];
    worker_.restart_child_timeout();
  }
  void read_child_result() noexcept {
    hashed_state sent;
    if (::recv(socket_, &sent, sizeof sent, MSG_DONTWAIT) == ssize_t{sizeof sent}) result_ = sent;
    ::close(std::exchange(socket_, -1));
  }

  std::optional<std::uint64_t> resident_;  // when the current hash began
  std::optional<std::uint64_t> resident_when_small_;
  bool is_outdated_ = false;  // the state was replaced during the current hash
  duration loop_cost_;
  duration loop_stall_;
  background_worker worker_;  // its thread owns `result_` while it runs
  std::atomic<bool> is_cancelled_{false};
  int socket_ = -1;
};

}  // namespace synod::inline SYNOD_ABI::runtime
