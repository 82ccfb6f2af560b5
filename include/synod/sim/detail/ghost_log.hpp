// SPDX-License-Identifier: BSL-1.0
// What the outside knows of one node's log: what it believes, and what is on its disk.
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
#include "synod/consensus/detail/fingerprint.hpp"
#include "synod/consensus/log.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/hash/detail/little_endian.hpp"

namespace synod::inline SYNOD_ABI {

/// A 64-bit hash of bytes, the same on every platform.
inline std::uint64_t ghost_hash(std::span<std::byte const> bytes) noexcept {
  std::uint64_t h = mix64(bytes.size() + 1);
  auto const* const data = reinterpret_cast<char const*>(bytes.data());
  for (std::size_t at = 0; at + 8 < bytes.size(); at += 8) {
    h = mix64(h ^ detail::load64(data + at)) + 0x9e3779b97f4a7c15;
  }
  if (bytes.size() >= 8) return mix64(h ^ detail::load64(data + bytes.size() - 8));
  for (std::byte const one : bytes) h = (h << 8 | h >> 56) ^ std::to_integer<std::uint64_t>(one);
  return mix64(h);
}

/// One entry: whose it is, what it says, and everything before it. Two entries of one index with
/// equal chains stand at the end of equal logs.
struct ghost_entry {
  synod::ballot ballot;
  std::uint64_t content = 0;
  std::uint64_t chain = 0;

  friend bool operator==(ghost_entry const&, ghost_entry const&) = default;
};

constexpr ghost_entry ghost_after(std::uint64_t chain, ballot in, std::uint64_t content) noexcept {
  return {in, content, mix64(chain + mix64(in.value ^ content << 1))};
}

/// What an entry without payload says: its kind, and a configuration's members.
inline std::uint64_t ghost_content(entry_kind k,
                                   std::optional<detail::wide_membership> const& who) noexcept {
  std::uint64_t h = mix64(static_cast<std::uint64_t>(k) + 77);
  if (!who) return h;
  fingerprint_visitor members;
  members("who", *who);
  return mix64(h + members.value());
}

/// What a node's hard state promises, in words that all protocols share.
struct log_promise {
  synod::ballot ballot;         ///< it takes part in none before
  std::optional<node_id> vote;  ///< whom it elects in that ballot
};

/// A node's persistent state.
struct ghost_state {
  log_promise promise;
  std::vector<ghost_entry> entries;  ///< entry i is at i - 1

  log_index last() const noexcept { return {entries.size()}; }
  ghost_entry const& at(log_index i) const noexcept {
    return entries[static_cast<std::size_t>(i.value - 1)];
  }
  /// 0 for the beginning, and for what it does not hold.
  std::uint64_t chain_at(log_index i) const noexcept {
    return i == log_index{} || i > last() ? 0 : at(i).chain;
  }
  bool holds(log_index i, std::uint64_t chain) const noexcept {
    return i <= last() && chain_at(i) == chain;
  }
};

/// One node's log as its writes tell it: `live` with every write issued, `disk` with those that
/// are durable, in order.
class ghost_log {
 public:
  ghost_state const& live() const noexcept { return live_; }
  ghost_state const& disk() const noexcept { return disk_; }

  /// An empty log. Keeps its memory.
  void clear() noexcept {
    forget(live_);
    forget(disk_);
    issued_.clear();
    pool_.clear();
  }

  /// What an empty store was founded with: on disk at once.
  void found(detail::wide_membership const& who) {
    live_.entries.push_back(ghost_after(0, {}, ghost_content(entry_kind::configuration, who)));
    disk_ = live_;
  }

  /// A write was issued; `visit(index, entry)` sees every entry it brings.
  template <class Visit>
  void wrote(detail::wide_log_batch const& batch, log_promise const& promise, payload content,
             write_id id, Visit&& visit) {
    std::size_t kept = live_.entries.size();
    if (batch.truncate_from) {
      kept = std::min(kept, static_cast<std::size_t>(batch.truncate_from->value) - 1);
    }
    live_.promise = promise;
    live_.entries.resize(kept);
    if (batch.entries) append(batch, content, visit);
    issue(id, kept);
  }

  /// A write was issued that installs a snapshot. What it stands for is in the log from then on,
  /// `committed(index)`; what is behind it stays if the log held its last entry.
  template <class Committed>
  void installed(log_position at, log_promise const& promise, write_id id, Committed&& committed) {
    live_.promise = promise;
    std::size_t kept = live_.entries.size();
    if (at.index > live_.last() || live_.at(at.index).ballot != at.ballot) {
      kept = std::min(kept, static_cast<std::size_t>(at.index.value));
      while (kept != 0 && live_.entries[kept - 1] != committed(log_index{kept})) --kept;
      live_.entries.resize(kept);
      while (live_.last() < at.index) live_.entries.push_back(committed(next(live_.last())));
    }
    issue(id, kept);
  }

  /// This write and all before it are on disk.
  void settle_through(write_id id) {
    for (std::size_t n = 0; n < issued_.size(); ++n) {
      if (issued_[n].id == id) return settle(n + 1);
    }
  }
  /// Of the issued writes the oldest `kept` are on disk, the others never will be.
  void crash(std::size_t kept) {
    settle(kept);
    issued_.clear();
    pool_.clear();
    live_ = disk_;
  }

 private:
  struct issued {
    write_id id;
    log_promise promise;
    std::size_t kept = 0;   // entries before it
    std::size_t added = 0;  // entries it brings, in the pool
  };

  static void forget(ghost_state& s) noexcept {
    s.promise = {};
    s.entries.clear();
  }

  // All behind the first `kept` entries is new.
  void issue(write_id id, std::size_t kept) {
    std::size_t const added = live_.entries.size() - kept;
    issued_.push_back({id, live_.promise, kept, added});
    pool_.insert(pool_.end(), live_.entries.end() - static_cast<std::ptrdiff_t>(added),
                 live_.entries.end());
  }

  template <class Visit>
  void append(detail::wide_log_batch const& batch, payload content, Visit&& visit) {
    payload_reader reader{content};
    bool const carries = batch.entries->kind == entry_kind::payload;
    if (carries) {
      for (std::uint32_t i = 0; i < batch.skip; ++i) reader.next();
    }
    for (log_index i = batch.entries->first.index; i <= batch.entries->last; i = next(i)) {
      std::uint64_t const says =
          carries ? ghost_hash(reader.next()) : ghost_content(batch.entries->kind, batch.who);
      live_.entries.push_back(
          ghost_after(live_.chain_at(live_.last()), batch.entries->first.ballot, says));
      visit(i, live_.entries.back());
    }
  }

  void settle(std::size_t n) {
    std::size_t used = 0;
    for (std::size_t w = 0; w < n; ++w) {
      issued const& oldest = issued_[w];
      disk_.promise = oldest.promise;
      disk_.entries.resize(oldest.kept);
      auto const from = pool_.begin() + static_cast<std::ptrdiff_t>(used);
      disk_.entries.insert(disk_.entries.end(), from,
                           from + static_cast<std::ptrdiff_t>(oldest.added));
      used += oldest.added;
    }
    issued_.erase(issued_.begin(), issued_.begin() + static_cast<std::ptrdiff_t>(n));
    pool_.erase(pool_.begin(), pool_.begin() + static_cast<std::ptrdiff_t>(used));
  }

  ghost_state live_;
  ghost_state disk_;
  std::vector<issued> issued_;     // and not yet on disk, oldest first
  std::vector<ghost_entry> pool_;  // the entries they bring, one after another
};

}  // namespace synod::inline SYNOD_ABI
