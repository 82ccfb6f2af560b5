// SPDX-License-Identifier: BSL-1.0
// The sessions through which the commands of one program go (outstanding_calls.hpp).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/machine/detail/session_client.hpp"
#include "synod/machine/detail/session_commands.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// How the sessions of a machine are used.
struct session_use {
  /// Commands that one session has under way: at most the machine's `max_outstanding`.
  std::uint32_t window = machine::session_client::max_window;
  std::uint32_t pool_size = 32;  ///< sessions that one caller opens
  /// False: a command of an order that finds no room in a session goes at once, `at_most_once`.
  bool waits_for_session = true;
  /// Random bits, for a caller that may outlive the log. The id of a session is an index, which a
  /// log that is restored or founded anew gives to somebody else. So each session numbers its
  /// commands from a random number on, and never gets the response that is kept for another.
  /// 0: from 1 on.
  std::uint64_t seed = 0;
};

/// Knows how each session stands, and sends nothing. Sessions are named by their index here.
class session_pool {
 public:
  using index = std::uint32_t;

  explicit session_pool(session_use use) noexcept : use_(use), random_(use.seed) {}

  /// Whether late copies of a command that was given up may still be executed.
  bool is_closing() const noexcept { return closing_ != 0; }

  // --- opening ---

  /// The one to be opened next; none where one is being opened, or there are enough. Beside
  /// others, a session for renewals is reserved for them, and counted apart. As many are opened
  /// at once as the `waiting` renewals need, so that no commit delays them twice.
  std::optional<index> begin_opening(bool is_for_renewal = false, std::size_t waiting = 1) {
    auto const is_used = [](session const& each) { return each.now != stage::unused; };
    bool const is_reserved = is_for_renewal && std::any_of(all_.begin(), all_.end(), is_used);
    auto which = static_cast<index>(all_.size());
    std::uint32_t alike = 0;
    for (index i = 0; i < all_.size(); ++i) {
      if (!is_used(all_[i])) which = i;
      if (all_[i].now == stage::opening && all_[i].is_for_renewal == is_for_renewal) {
        if (waiting <= use_.window) return std::nullopt;
        waiting -= use_.window;
      }
      if (is_used(all_[i]) && all_[i].is_reserved == is_reserved) ++alike;
    }
    if (alike == std::uint64_t{use_.pool_size} * (is_reserved ? 8 : 1)) return std::nullopt;
    if (which == all_.size()) all_.emplace_back();
    all_[which] = {stage::opening, {}, 0, {}, is_for_renewal, is_reserved};
    return which;
  }
  void opened(index which, log_index id, instant now) noexcept {
    all_[which].now = stage::open;
    all_[which].client = machine::session_client{id, use_.window};
    all_[which].used = now;
    if (use_.seed != 0) {
      all_[which].client.begin_at(1 + random_() / 4);
    }
  }
  void not_opened(index which) noexcept { all_[which].now = stage::unused; }
  /// Whether one is open that commands get only when this one is full.
  bool has_reserve(index which) const noexcept {
    return std::any_of(all_.begin() + static_cast<std::ptrdiff_t>(which) + 1, all_.end(),
                       [](session const& each) { return each.now == stage::open; });
  }

  // --- commands ---

  /// Numbers a command in the first session that has room; none: all are full. `entry` is long
  /// enough, and is cut to what is written.
  std::optional<index> enter(std::span<std::byte const> command, std::vector<std::byte>& entry,
                             instant now, bool is_renewal = false) {
    for (index i = 0; i < all_.size(); ++i) {
      session& in = all_[i];
      if (in.now != stage::open || in.commands == use_.window) continue;
      if (in.is_reserved && !is_renewal) continue;
      auto const built = in.client.request(command, entry);
      if (!built) continue;
      entry.resize(built->size);
      ++in.commands;
      in.used = now;
      return i;
    }
    return std::nullopt;
  }
  /// False: it answers nothing that is outstanding.
  bool on_response(index which, machine::session_response const& said) noexcept {
    return all_[which].client.on_response(said);
  }
  /// A command is done with its session. Gives the id of that, if it is to be closed now.
  std::optional<log_index> leave(index which) noexcept {
    session& in = all_[which];
    if (--in.commands != 0) return std::nullopt;
    if (in.now == stage::expired) in.now = stage::unused;
    if (in.now != stage::draining) return std::nullopt;
    in.now = stage::closing;
    return in.client.session();
  }

  // --- ends ---

  /// One of its commands will never be answered. It takes no more, and is closed after the last.
  void abandon(index which) noexcept {
    if (all_[which].now != stage::open) return;
    all_[which].now = stage::draining;
    closing_ += 1u;
  }
  void closed(index which) noexcept {
    all_[which].now = stage::unused;
    --closing_;
  }
  /// The machine does not know it any more, or as another caller's, so nothing late can be executed
  /// in it.
  void expired(index which) noexcept {
    if (all_[which].now == stage::draining) --closing_;
    all_[which].now = stage::expired;
  }
  /// Forgets those that have had no command for longer than this.
  void drop_idle(duration longest, instant now) noexcept {
    for (session& each : all_) {
      bool const rests = each.now == stage::open && each.commands == 0 && now - each.used > longest;
      if (rests) each.now = stage::unused;
    }
  }

  /// Calls `each(id)` for those that are open and have no command, and forgets them.
  void take_idle(auto const& each) {
    for (session& one : all_) {
      if (one.now != stage::open || one.commands != 0) continue;
      one.now = stage::unused;
      each(one.client.session());
    }
  }

 private:
  enum class stage : std::uint8_t { unused, opening, open, draining, closing, expired };
  struct session {
    stage now = stage::unused;
    machine::session_client client;
    std::uint32_t commands = 0;  // that wait in it
    instant used;
    bool is_for_renewal = false;  // it was opened for one
    bool is_reserved = false;
  };

  session_use use_;
  splitmix64 random_;
  std::vector<session> all_;
  std::uint32_t closing_ = 0;  // those that drain, too
};

}  // namespace synod::inline SYNOD_ABI::runtime
