// SPDX-License-Identifier: BSL-1.0
// The entries by which a leader records the initial state and the limits of a `sessions` machine.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/consensus/payload.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <class Machine>
concept keeps_history = requires { typename Machine::history_access; };

/// Call `next`, propose the entry, and call `appended` if the core accepted it.
template <class Machine>
class history_entries {
  using history = typename Machine::history_access;

 public:
  /// At startup: a leader that saved a large state would miss its heartbeats, and so would the
  /// next.
  void save_initial_state(Machine const& state) { history::save_initial_state(state, saved_); }
  void begin_term() noexcept {
    offset_ = 0;
    has_initial_state_ = has_settings_ = false;
  }
  void free_if_adopted(Machine const& state) noexcept {
    if (!saved_.empty() && !history::awaits_initial_state(state)) saved_ = std::vector<std::byte>{};
  }

  /// Whether a command would get ahead of the initial state.
  bool blocks_commands(Machine const& state) const noexcept {
    return !has_initial_state_ && history::awaits_initial_state(state);
  }
  /// Chunks follow each other one commit at a time. `is_busy`: a proposal is not yet applied.
  bool is_due(Machine const& state, bool is_busy) const noexcept {
    if (history::awaits_initial_state(state))
      return !has_initial_state_ && (offset_ == 0 || !is_busy);
    return !has_settings_ && history::awaits_settings(state);
  }

  /// Returns a framed entry. A chunk has at most `max_bytes`.
  std::vector<std::byte> next(Machine const& state, std::size_t max_bytes) {
    std::vector<std::byte> entry;
    chunk_bytes_ = 0;
    if (history::awaits_initial_state(state)) {
      std::size_t const room = max_bytes > chunk_overhead ? max_bytes - chunk_overhead : 1;
      chunk_bytes_ = saved_.size() - offset_ < room ? saved_.size() - offset_ : room;
      history::write_chunk(saved_, offset_, chunk_bytes_, entry);
    } else {
      history::write_settings(state, entry);
    }
    std::vector<std::byte> framed(framed_bytes(entry.size()));
    frame_entry(entry, framed.data());
    return framed;
  }
  void appended() noexcept {
    offset_ += chunk_bytes_;
    if (chunk_bytes_ != 0 && offset_ < saved_.size()) return;
    (chunk_bytes_ != 0 ? has_initial_state_ : has_settings_) = true;
  }

 private:
  static constexpr std::size_t chunk_overhead = 32;

  std::vector<std::byte> saved_;
  std::size_t offset_ = 0;
  std::size_t chunk_bytes_ = 0;  // in the last entry; 0: it had the settings
  bool has_initial_state_ = false;
  bool has_settings_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail
