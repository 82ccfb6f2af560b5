// SPDX-License-Identifier: BSL-1.0
// The initial state, the limits and the era of a `sessions` machine, as the log records them.
// docs/stored-formats.md describes the encodings, and docs/internals.md the reasons.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/result.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/machine/detail/command_scope.hpp"
#include "synod/machine/detail/limit_visitor.hpp"
#include "synod/machine/detail/machine_features.hpp"
#include "synod/machine/detail/session_table.hpp"
#include "synod/machine/detail/state_machine.hpp"
#include "synod/reflect/decode.hpp"
#include "synod/reflect/fingerprint.hpp"

namespace synod::inline SYNOD_ABI::machine::detail {

using synod::detail::limit_view;

/// So that a double holds the numbers of an era exactly.
inline constexpr std::uint64_t max_era_floor = 9'000'000'000'000'000;
inline constexpr std::uint32_t largest_max_sessions = std::uint32_t{1} << 20;
/// Room for the response to `list_limits`.
inline constexpr std::size_t limit_list_bytes = 16'384;

/// Replicated, and saved with the sessions.
struct session_history {
  std::uint64_t era_floor = 0;
  log_index era_index;                   ///< of the entry that began the era
  std::uint64_t index_offset = 0;        ///< from log indexes to session IDs and `context::index`
  std::uint64_t initial_hash = 0;        ///< of the logged initial state; 0: there is none
  bool has_limits = false;               ///< snapshots contain the limits
  duration read_lease = {};              ///< the longest that a leader may hold
  bool is_sealed = false;                ///< by a final backup, until it is lifted or an era begins
  std::uint32_t first_max_sessions = 0;  ///< applies to the entries before protocol 8; 0: as later

  friend bool operator==(session_history const&, session_history const&) = default;
};

/// Not saved: a replica takes no snapshot while it waits for the initial state.
struct history_progress {
  bool is_unused = true;  ///< no result has depended on the constructor's arguments yet
  bool replays = false;   ///< see `history_commands::replay_stored_log`
  std::vector<std::byte> received;
  error halt;
  bool has_new_limits = false;  ///< a replay would take some limit from the argument
  log_index needs_snapshot;     ///< from here on, which records them
  std::size_t stored_members = 0;
  synod::detail::command_scope commands;

  void require_snapshot(log_index from) noexcept {
    has_new_limits = false;
    needs_snapshot = from;
  }

  friend bool operator==(history_progress const&, history_progress const&) noexcept { return true; }
};

/// The limits of the sessions, and those that the inner machine lists.
struct saved_settings {
  std::uint64_t initial_hash = 0;
  session_limits sessions;
  std::span<std::byte const> limits;     ///< names and values
  std::uint32_t first_max_sessions = 0;  ///< see `session_history`

  /// `sessions` holds the reader's own limits beforehand.
  bool read(auto& from) {
    std::uint32_t const own_window = sessions.max_outstanding;
    std::uint32_t raised = 0;
    if (!(from.get(initial_hash) && from.get(sessions.max_sessions) && from.get(raised)))
      return false;
    first_max_sessions = raised > sessions.max_sessions ? sessions.max_sessions : 0;
    if (first_max_sessions != 0) sessions.max_sessions = raised;
    return from.get(sessions.max_outstanding) && from.get(sessions.max_reply_bytes) &&
           from.get(sessions.max_timeout.ns) && from.get(limits) && sessions.max_outstanding != 0 &&
           (sessions.max_outstanding <= own_window || sessions.max_outstanding <= 4096);
  }
};

inline std::span<std::byte const> name_bytes(char const* name) noexcept {
  return {reinterpret_cast<std::byte const*>(name), static_cast<std::size_t>(wake_key{name}.value)};
}
inline bool are_equal(std::span<std::byte const> a, std::span<std::byte const> b) noexcept {
  bool is_equal = a.size() == b.size();
  for (std::size_t i = 0; is_equal && i < a.size(); ++i) is_equal = a[i] == b[i];
  return is_equal;
}

void save_limits(auto& out, auto const& inner) {
  synod::detail::read_limits(
      inner, [&](limit_view const& one) { detail::append(out, name_bytes(one.name), one.value); });
}
template <class Bytes>
void save_settings(Bytes& out, std::uint64_t initial_hash, session_limits const& sessions,
                   std::uint32_t first_max_sessions, auto const& inner) {
  Bytes limits;
  detail::save_limits(limits, inner);
  bool const is_raised = first_max_sessions != 0;
  detail::append(out, initial_hash, is_raised ? first_max_sessions : sessions.max_sessions,
                 is_raised ? sessions.max_sessions : 0, sessions.max_outstanding,
                 sessions.max_reply_bytes, sessions.max_timeout.ns, limits);
}

/// Ignores the ranges. A limit that only one side knows belongs to another version of the program.
/// Returns whether all those of `inner` were found.
bool load_limits(auto& inner, std::span<std::byte const> limits) {
  bool has_all = true;
  synod::detail::change_limits(inner, [&](limit_view const& one) {
    synod::detail::byte_reader from{limits};
    std::span<std::byte const> name;
    for (std::uint64_t value = 0; from.get(name) && from.get(value);) {
      if (are_equal(name, name_bytes(one.name))) return value;
    }
    has_all = false;
    return one.value;
  });
  return has_all;
}

/// `like.restored` may enforce the limits of `like`, but the state may exceed any lowered limit.
template <class Inner>
result<Inner> restored_with_limits(Inner const& like, std::span<std::byte const> state,
                                   std::span<std::byte const> limits) {
  // Shrinking bytes allow one attempt. A typed machine enforces no limits while it is read.
  auto const& features = synod::detail::features_of(like);
  bool const is_strict = features.has_limits && !features.measures_itself;
  bool const has_one_attempt = synod::detail::current_input != nullptr;
  result<Inner> made = is_strict && has_one_attempt && !limits.empty()
                           ? result<Inner>{error{errc::unknown, "not attempted"}}
                           : like.restored(state);
  if constexpr (synod::detail::lists_limits<Inner>) {
    if (!features.has_limits || limits.empty() || (!made && has_one_attempt && !is_strict))
      return made;
    if (!made) {
      Inner lenient = like;
      detail::load_limits(lenient, limits);
      synod::detail::change_limits(lenient, [](limit_view const& one) {
        return one.value < one.maximum ? one.maximum : one.value;
      });
      made = lenient.restored(state);
      if (!made) return made;
      std::vector<std::byte> own;
      detail::save_limits(own, like);
      detail::load_limits(*made, own);
    }
    detail::load_limits(*made, limits);
  }
  return made;
}

/// Passes the time of the entry at `index` to a machine that `expires` or `keeps_time`.
template <class Inner>
void advance_time(Inner& inner, instant now, [[maybe_unused]] log_index index,
                  [[maybe_unused]] bool follows_todays_rules) noexcept {
  if constexpr (requires { inner.expire(now, index); }) {
    synod::detail::has_history_rules = follows_todays_rules;
    inner.expire(now, index);
    synod::detail::has_history_rules = false;
  } else if constexpr (expires<Inner>) {
    inner.expire(now);
  } else {
    std::array<std::byte, 64> command;
    std::size_t const size = Inner::advance(now, command);
    SYNOD_EXPECTS(size <= command.size(), "sessions: an `advance` of more than 64 bytes");
    inner.apply(index, std::span{command}.first(size), {});
  }
}

/// See `typed_machine::store_all_members`. 0 for any other machine.
std::size_t store_all_members([[maybe_unused]] auto& inner, [[maybe_unused]] bool is_on) {
  if constexpr (requires { inner.store_all_members(is_on); }) return inner.store_all_members(is_on);
  return 0;
}

/// Never 0. Leaves out the listed limits, which are compared by value. The top 16 bits depend only
/// on their names, and on the number of members.
template <class Inner>
std::uint64_t hash_initial_state([[maybe_unused]] Inner const& initial) {
  std::vector<std::byte> bytes;
  synod::detail::fingerprint_fold names;
  if constexpr (saveable<Inner>) {
    if (synod::detail::features_of(initial).is_saveable) {
      Inner copy = initial;
      names.number(detail::store_all_members(copy, true));
      synod::detail::change_limits(copy, [&](auto const& one) {
        names.add(name_bytes(one.name));
        return 1U;
      });
      copy.save(bytes);
    }
  }
  synod::detail::fingerprint_fold fold;
  fold.add(bytes);
  return names.value() << 48 | fold.value() >> 16 | 1U;
}
/// False if that cannot be decided, because the programs have different limits or members.
constexpr bool initial_states_differ(std::uint64_t a, std::uint64_t b) noexcept {
  return a != b && a >> 48 == b >> 48;
}

/// Whether some node may lack what this program knows of a typed machine, such as a new limit.
bool is_upgrading([[maybe_unused]] auto const& inner) {
  if constexpr (requires { inner.known_versions(); }) {
    auto const known = inner.known_versions();
    for (std::size_t n = 0; inner.has_agreed() && n < known.size(); ++n) {
      if (!inner.agreed(n).in_force.covers(known[n])) return true;
    }
  }
  return false;
}

}  // namespace synod::inline SYNOD_ABI::machine::detail
