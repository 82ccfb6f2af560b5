// SPDX-License-Identifier: BSL-1.0
// The network of a simulated cluster: it carries bytes, loses, delays, repeats and reorders them.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/log.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/sim/detail/faults.hpp"
#include "synod/sim/detail/links.hpp"
#include "synod/sim/detail/pool.hpp"

namespace synod::inline SYNOD_ABI {

/// A message by value, with a copy of its payload: never a reference into a store.
template <class Message>
struct sim_letter {
  Message message{};
  std::vector<std::byte> bytes;
  std::uint32_t entries = 0;
  std::uint8_t from = 0;
  std::uint8_t to = 0;
  std::uint32_t life = 0;    ///< of the receiver, when it was sent
  std::uint64_t number = 0;  ///< on its link, in the order sent

  payload content() const noexcept { return {bytes, entries}; }
};

/// `Trim` keeps the first entries of a message: `entries_in(message)`, `trim(message&, count)`; a
/// type without them does not.
template <class Message, class Trim, class Sim>
class sim_network {
 public:
  static constexpr bool trims = requires(Message& m) { Trim::trim(m, std::uint32_t{1}); };

  sim_links cut;   ///< by partitions
  sim_links trap;  ///< by ambushes

  void begin(std::uint64_t seed, fault_mix const& mix, Sim& sim) {
    random_ = splitmix64{seed};
    mix_ = &mix;
    sim_ = &sim;
    mail_.clear();
    cut.mend();
    trap.mend();
    sent_.fill(0);
    arrived_.fill(0);
  }

  sim_letter<Message> const& operator[](std::uint32_t at) const noexcept { return mail_[at]; }
  void drop(std::uint32_t at) { mail_.drop(at); }
  bool open(std::size_t from, std::size_t to) const noexcept {
    return cut.open(from, to) && trap.open(from, to);
  }

  /// Takes a message over, with a copy of its payload. `deliver(at, span)` is called for every copy
  /// that will arrive, so much later. `born`: the life of its receiver.
  template <class Deliver>
  void send(std::size_t from, std::size_t to, std::uint32_t born, Message const& m, payload content,
            Deliver&& deliver) {
    std::uint64_t const fate = random_();
    auto const drawn = [fate](int part) {
      return static_cast<std::uint32_t>(fate >> (20 * part)) & (fault_mix::certain - 1);
    };
    if (!open(from, to)) return;
    if (drawn(0) < mix_->lost && strikes(sim_fault::loss)) return;
    bool const late = drawn(1) < mix_->delayed && strikes(sim_fault::late);
    std::uint32_t at = post(from, to, born, m, content);
    deliver(at, transit(late));
    if (drawn(2) >= mix_->duplicated || !strikes(sim_fault::duplication)) return;
    at = post(from, to, born, m, content);
    deliver(at, transit((fate >> 60 & 3) == 0 && mix_->delayed != 0));
  }

  /// One arrives; false where the link is cut by now, but for a few that were past the cut. `born`:
  /// the life of its receiver.
  bool arrives(std::uint32_t at, std::uint32_t born) noexcept {
    sim_letter<Message> const& l = mail_[at];
    if (!trap.open(l.from, l.to)) return false;
    if (!cut.open(l.from, l.to)) {
      if (mix64(l.number) % 4 != 0 || !strikes(sim_fault::outlived)) return false;
    }
    std::uint64_t& newest = arrived_[l.from * largest_group_size + l.to];
    if (l.number < newest) sim_->count(sim_fault::reorder);
    newest = std::max(newest, l.number);
    if (l.life != born) sim_->count(sim_fault::old_copy);
    return true;
  }

  /// How long something travels.
  duration transit(bool late = false) noexcept {
    std::uint64_t span = mix_->transit_least.ns + random_.below(mix_->transit_spread.ns + 1);
    if (late) span += random_.below(mix_->late_most.ns);
    return {span};
  }

 private:
  std::uint32_t post(std::size_t from, std::size_t to, std::uint32_t born, Message const& m,
                     payload content) {
    std::uint32_t const at = mail_.add();
    sim_letter<Message>& l = mail_[at];
    l.message = m;
    l.bytes.assign(content.bytes.begin(), content.bytes.end());
    l.entries = content.entries;
    l.from = static_cast<std::uint8_t>(from);
    l.to = static_cast<std::uint8_t>(to);
    l.life = born;
    l.number = ++sent_[from * largest_group_size + to];
    if constexpr (trims) {
      if (mix_->trimmed != 0 && random_.below(fault_mix::certain) < mix_->trimmed) trim(l);
    }
    return at;
  }

  // Keeps some of the entries, or none: a message that its sender might have sent just as well.
  void trim(sim_letter<Message>& l) {
    std::uint32_t const all = Trim::entries_in(l.message);
    if (all == 0 || !strikes(sim_fault::trimmed)) return;
    auto const kept = static_cast<std::uint32_t>(random_.below(all));
    Trim::trim(l.message, kept);
    l.entries = std::min(l.entries, kept);
    std::size_t end = 0;
    for (std::uint32_t i = 0; i < l.entries; ++i) {
      end += framed_bytes(framed_length(l.bytes.data() + end));
    }
    l.bytes.resize(end);
  }

  bool strikes(sim_fault f) noexcept {
    if (!sim_->happens()) return false;
    sim_->count(f);
    return true;
  }

  splitmix64 random_;
  fault_mix const* mix_ = nullptr;
  Sim* sim_ = nullptr;
  sim_pool<sim_letter<Message>> mail_;
  std::array<std::uint64_t, largest_group_size * largest_group_size> sent_{};  // by link
  std::array<std::uint64_t, largest_group_size * largest_group_size>
      arrived_{};  // the newest, by link
};

}  // namespace synod::inline SYNOD_ABI
