// SPDX-License-Identifier: BSL-1.0
// Makes all nodes hash their state at the same index, within a CPU budget (docs/divergence.md).
//
// A node with unchecked changes sends a request to the leader. The leader announces a random token
// and appends a marker entry with it. Each node hashes when it applies that entry, and reports to
// all peers. Markers that were not announced to this process are skipped, so replay costs nothing.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/compiler.hpp"
#include "synod/base/mutant.hpp"
#include "synod/machine/session_commands.hpp"
#include "synod/node/detail/divergence_guard.hpp"
#include "synod/node/detail/node_driver.hpp"
#include "synod/node/detail/state_hasher.hpp"
#include "synod/node/replica_host_options.hpp"
#include "synod/replica/forwarded_request.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// `State` is the machine inside `sessions`. The sessions are not hashed: their stored responses
/// legitimately differ during an upgrade. All references outlive the check.
template <class State>
class state_check {
 public:
  state_check(replica_host_options const& options, node_driver& driver, any_log const& log,
              node_reports const& reports, divergence_guard& guard)
      : options_(options), driver_(driver), log_(log), reports_(reports), guard_(guard) {}

  /// Call this before recovery.
  void start(State const& initial, state_hasher<State>& hasher) {
    hasher_ = &hasher;
    if (!is_enabled()) return;
    if (!is_unused(log_)) request_at_ = instant{};  // a restart is checked without delay
    if constexpr (!saves_canonically<State>) {
      hashed_state const hashed = hash_state(initial);
      if (hashed.digest) format_ = hashed.digest->saved + mix64(hashed.digest->fingerprint);
      hasher.replaced(hashed.bytes);
    }
  }
  bool is_enabled() const noexcept { return options_.state_check_percent != 0; }

  // --- events ---

  void applied(log_index index, std::span<std::byte const> command, auto const& sessions) noexcept {
    if (is_unchecked_ && (command.empty() || command.front() != marker_verb)) return;
    inspect(index, command, sessions);
  }
  void restored() noexcept {
    is_unchecked_ = true;
    if (auto const held = log_.snapshot()) hasher_->replaced(held->bytes);
  }
  /// The peer may have missed the last check.
  void connected() noexcept { is_unchecked_ = true; }
  void receive(node_id from, std::span<std::byte const> bytes) {
    auto const message = decode_check(bytes);
    if (!message) return;
    switch (message->step) {
      case check_step::request: is_requested_ = true; break;
      case check_step::announce: expect(message->number, driver_.now()); break;
      case check_step::report:
        marker_at_ = std::max(marker_at_, driver_.now() + std::min(message->pause, max_pause));
        if (is_enabled()) guard_.add(from, {message->number}, message->digest);
    }
  }

  // --- turns ---

  /// Returns a framed entry to propose; usually none. `peers` is a `peer_table`.
  std::vector<std::byte> serve(auto const& replica, auto& peers, instant now) {
    if (!is_possible_) is_possible_ = can_check(replica, peers);
    if (auto const due = next_deadline(); !due || now < *due) return {};
    if (job_) collect(peers, now);
    is_possible_ = can_check(replica, peers);
    if (job_ || !is_possible_) return {};
    leadership const who = replica.core().leadership();
    if (wants_check()) request(who, peers, now);
    is_requested_ = is_requested_ && who.leads;
    if (!is_requested_ || now < marker_at_) return {};
    is_requested_ = false;
    std::uint64_t const token = driver_.random_bits();
    expect(token, now);
    broadcast(peers, {check_step::announce, token});
    return framed_marker(token);
  }
  std::optional<instant> next_deadline() const noexcept {
    if (job_) return job_->poll_at;
    if (!is_possible_) return std::nullopt;
    if (is_requested_) return marker_at_;
    if (wants_check()) return request_at_.value_or(instant{});
    return std::nullopt;
  }

 private:
  static constexpr duration interval = seconds(1);
  static constexpr duration poll_interval = milliseconds(20);
  static constexpr duration min_patience = seconds(5);
  static constexpr duration retry_pause = seconds(10);
  static constexpr duration max_pause = seconds(86'400);

  struct hash_job {
    log_index index;
    membership group;
    instant began;
    instant poll_at;
  };
  /// Changes when something expires: the machine's next deadline, and the number of sessions.
  using expiry_state = std::pair<std::optional<instant>, std::size_t>;

  static expiry_state expiry_state_of(auto const& sessions) noexcept {
    expiry_state found{std::nullopt, sessions.open_sessions()};
    if constexpr (keeps_time<State> || expires<State>)
      found.first = sessions.inner().next_deadline();
    return found;
  }
  /// A node without peers checks only to end an alarm, as the last voter.
  bool can_check(auto const& replica, auto& peers) const {
    return replica.machine().protocol() >= state_check_version &&
           (peers.connected() != 0 || guard_.is_raised());
  }
  bool wants_check() const noexcept { return is_unchecked_ && is_enabled(); }

  SYNOD_NOINLINE void inspect(log_index index, std::span<std::byte const> command,
                              auto const& sessions) noexcept {
    if (auto const token = marker_token(command)) return reached(index, *token, sessions);
    auto const is = [&](machine::session_verb verb) {
      return !command.empty() && command.front() == static_cast<std::byte>(verb);
    };
    bool const only_time =
        is(machine::session_verb::advance) || is(machine::session_verb::keep_alive);
    if (!only_time || expiry_state_of(sessions) != expiry_) is_unchecked_ = true;
  }
  void reached(log_index index, std::uint64_t token, auto const& sessions) noexcept {
    if (SYNOD_MUTANT(replay_hashes_every_marker, std::erase(tokens_, token) == 0, false)) return;
    is_requested_ = false;
    instant const now = driver_.now();
    auto const group = log_.configuration_before(next(index));
    is_unchecked_ = !is_enabled() || job_ || now < hash_at_ || !group;
    if (is_unchecked_) return;
    request_at_.reset();
    expiry_ = expiry_state_of(sessions);
    job_ = hash_job{index, group->who, now, now};
    hasher_->begin(sessions.inner());
  }
  void expect(std::uint64_t token, instant now) {
    if (tokens_.size() == divergence_guard::max_rounds) tokens_.erase(tokens_.begin());
    tokens_.push_back(token);
    request_at_ = now + interval;
    marker_at_ = std::max(marker_at_, now + interval);
  }
  /// Repeats until this node has hashed, since requests and markers can be lost.
  void request(leadership const& who, auto& peers, instant now) {
    request_at_ = std::max(request_at_.value_or(now + interval), hash_at_);
    if (now < *request_at_) return;
    request_at_ = now + (who.leader ? interval : options_.heartbeat);
    if (who.leads) {
      is_requested_ = true;
    } else if (who.leader) {
      send(peers, *who.leader, {});
    }
  }
  void collect(auto& peers, instant now) {
    std::optional<hashed_state> hashed = hasher_->take();
    job_->poll_at = now + poll_interval;
    if (!hashed) return;
    hash_job const job = *std::exchange(job_, {});
    duration const pause =
        std::min(duration{hashed->cost.ns * 100 / options_.state_check_percent}, max_pause);
    if (!hashed->digest) {
      if (!std::exchange(has_failed_, true))
        reports_.warn("cannot hash the state: this node is not compared with the others");
      hash_at_ = now + std::max(pause, retry_pause);
      is_unchecked_ = true;
      return;
    }
    has_failed_ = false;
    hash_at_ = job.began + duration{pause.ns - pause.ns / 16};  // the leader's clock may be faster
    marker_at_ = std::max(marker_at_, now + pause);
    hashed->digest->format = format_;
    broadcast(peers, {check_step::report, job.index.value, *hashed->digest, pause});
    guard_.add_own(job.index, *hashed->digest, job.group,
                   now + min_patience + duration{4 * (now - job.began).ns});
  }

  void broadcast(auto& peers, check_message const& message) {
    for (node_id const peer : peers.connected_peers()) send(peers, peer, message);
  }
  void send(auto& peers, node_id to, check_message const& message) {
    if (peers.protocol_of(to) < state_check_version) return;
    forwarded_request what;
    what.type = forwarded_type::state_check;
    if (!peers.send(to, what, encode_check(message))) is_unchecked_ = true;
  }

  replica_host_options const& options_;
  node_driver& driver_;
  any_log const& log_;
  node_reports const& reports_;
  divergence_guard& guard_;
  state_hasher<State>* hasher_ = nullptr;
  std::uint64_t format_ = 0;
  std::vector<std::uint64_t> tokens_;  // announced, and not applied yet
  std::optional<hash_job> job_;
  expiry_state expiry_;                // at the last hash
  std::optional<instant> request_at_;  // empty: one interval after the next change
  instant marker_at_;                  // the earliest that all nodes' budgets allow
  instant hash_at_;                    // the earliest that this node's budget allows
  bool is_possible_ = false;
  bool is_unchecked_ = true;
  bool is_requested_ = false;
  bool has_failed_ = false;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#include "synod/base/detail/restore_macros.inc"
