// SPDX-License-Identifier: BSL-1.0
// Voters in groups: a majority of the groups, each by a majority of its own.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <array>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <span>
#include <type_traits>

#include "synod/base/result.hpp"
#include "synod/quorum/detail/slot_index.hpp"
#include "synod/quorum/system.hpp"

namespace synod::inline SYNOD_ABI {

/// Where a member belongs and what it counts there.
struct grouped {
  /// Of a member that belongs to no group: whatever it says is ignored.
  static constexpr std::uint32_t nowhere = ~std::uint32_t{0};

  std::uint32_t group = nowhere;  ///< any number; equal numbers are one group
  std::uint64_t weight = 1;       ///< 0: it belongs there and does not count
};

/// More than half of the weight in more than half of the groups, as ZooKeeper's hierarchical
/// quorums: a group without any weight is left out of the count of groups, and a member without a
/// group is ignored. Any two quorums meet. Three groups of three: quorums of 4 instead of 5; any
/// three failures are survived, and a whole group with one more node of each other. Kumar,
/// Hierarchical Quorum Consensus, IEEE Transactions on Computers 40(9), 1991.
///
/// Up to `Capacity` members, 30 bytes each. Judging is at most linear in the members; those of the
/// same group and weight are counted up to 64 at a time.
template <std::size_t Capacity>
class basic_hierarchy {
  static_assert(Capacity <= max_members, "hierarchy: at most 65535 members");

  // A dependent type, so that including this header does not instantiate the span.
  using grouped_span = std::conditional_t<Capacity <= max_members, std::span<grouped const>, void>;

 public:
  /// Of nobody: no quorum.
  constexpr basic_hierarchy() = default;

  /// `members` is a `std::span<grouped const>`, by slot. Errors: `empty` (no members, or none has a
  /// group and a weight), `too_large` (more than Capacity, place: how many; or the weight of a
  /// group leaves 64 bits, place: the member that does it).
  static constexpr result<basic_hierarchy> make(grouped_span members) noexcept {
    if (members.empty()) return error{errc::empty, "hierarchy: no members", 0};
    if (members.size() > Capacity) {
      return error{errc::too_large,
                   "hierarchy: more members than the capacity; use basic_hierarchy<N>",
                   members.size()};
    }
    basic_hierarchy made;
    std::array<std::uint32_t, Capacity> names{};
    std::array<std::uint64_t, Capacity> totals{};
    detail::slot_index<Capacity> index;
    std::size_t groups = 0;
    for (std::size_t slot = 0; slot < members.size(); ++slot) {
      auto const& [name, weight] = members[slot];
      if (name == grouped::nowhere || weight == 0) {
        made.add(slot, 0, 0);
        continue;
      }
      std::size_t const group = index.find(
          name, [&](std::size_t known) { return names[known] == members[slot].group; }, groups);
      if (group == groups) {
        index.add(name, group);
        names[groups++] = name;
      }
      if (weight > ~totals[group]) {
        return error{errc::too_large, "hierarchy: the weight of a group overflows", slot};
      }
      totals[group] += weight;
      made.add(slot, group, weight);
    }
    if (groups == 0) return error{errc::empty, "hierarchy: all weights are zero", 0};
    for (std::size_t group = 0; group < groups; ++group) {
      made.needed_[group] = totals[group] / 2 + 1;
    }
    made.groups_ = static_cast<std::uint16_t>(groups);
    made.size_ = static_cast<std::uint16_t>(members.size());
    return made;
  }
  static constexpr result<basic_hierarchy> make(std::initializer_list<grouped> members) noexcept {
    return make(grouped_span{members});
  }
  /// Groups of the same size, each member of weight 1; slots group by group. Errors: `empty` (no
  /// groups, or nobody in them), `too_large` (more than Capacity members; place: the number of
  /// groups).
  static constexpr result<basic_hierarchy> make(std::size_t groups, std::size_t each) noexcept {
    if (groups == 0 || each == 0) return error{errc::empty, "hierarchy: no members", 0};
    if (groups > Capacity / each) {
      return error{errc::too_large,
                   "hierarchy: more members than the capacity; use basic_hierarchy<N>", groups};
    }
    std::array<grouped, Capacity> members{};
    for (std::size_t slot = 0; slot < groups * each; ++slot) {
      members[slot].group = static_cast<std::uint32_t>(slot / each);
    }
    return make(grouped_span{members}.first(groups * each));
  }

  constexpr std::size_t size() const noexcept { return size_; }
  /// The groups that count.
  constexpr std::size_t groups() const noexcept { return groups_; }
  template <std::size_t Words>
  constexpr bool is_quorum(basic_voter_set<Words> const& set) const noexcept {
    std::array<std::uint64_t, Capacity> sums;
    for (std::size_t group = 0; group < groups_; ++group) sums[group] = 0;
    for (std::size_t block = 0; block < blocks_ && word_[block] < Words; ++block) {
      std::uint64_t const present = set.word(word_[block]) & members_[block];
      bool const is_single = (members_[block] & (members_[block] - 1)) == 0;
      sums[group_[block]] +=
          (is_single ? present != 0 : detail::count_bits(present)) * weights_[block];
    }
    std::size_t won = 0;
    for (std::size_t group = 0; group < groups_; ++group) won += sums[group] >= needed_[group];
    return 2 * won > groups_;
  }

  friend constexpr bool operator==(basic_hierarchy const&, basic_hierarchy const&) = default;

 private:
  friend detail::running_sums<basic_hierarchy>;

  // Slots come in ascending order. One joins a recent block if it can.
  constexpr void add(std::size_t slot, std::size_t group, std::uint64_t weight) noexcept {
    constexpr std::size_t recent = 8;
    std::size_t block = blocks_ > recent ? blocks_ - recent : 0;
    while (block < blocks_ &&
           (weights_[block] != weight || group_[block] != group || word_[block] != slot / 64)) {
      ++block;
    }
    if (block == blocks_) ++blocks_;
    members_[block] |= std::uint64_t{1} << slot % 64;
    weights_[block] = weight;
    group_[block] = static_cast<std::uint16_t>(group);
    word_[block] = static_cast<std::uint16_t>(slot / 64);
    block_of_[slot] = static_cast<std::uint16_t>(block);
  }

  // A block holds members with the same group and weight in one word of a set. A member that does
  // not count has weight 0 in group 0.
  std::array<std::uint64_t, Capacity> members_{};  // this and the next three: by block
  std::array<std::uint64_t, Capacity> weights_{};
  std::array<std::uint16_t, Capacity> group_{};
  std::array<std::uint16_t, Capacity> word_{};
  std::array<std::uint64_t, Capacity> needed_{};    // by group
  std::array<std::uint16_t, Capacity> block_of_{};  // by slot
  std::uint16_t blocks_ = 0;
  std::uint16_t groups_ = 0;
  std::uint16_t size_ = 0;
};

namespace detail {
template <std::size_t Capacity>
struct running_sums<basic_hierarchy<Capacity>> {
  std::uint64_t sums[Capacity]{};  // by group
  std::size_t won = 0;

  constexpr bool change(basic_hierarchy<Capacity> const& system, std::size_t slot,
                        bool joins) noexcept {
    std::size_t const block = system.block_of_[slot];
    std::size_t const group = system.group_[block];
    won -= sums[group] >= system.needed_[group];
    sums[group] += joins ? system.weights_[block] : 0 - system.weights_[block];
    won += sums[group] >= system.needed_[group];
    return 2 * won > system.groups_;
  }
};
}  // namespace detail

using hierarchy = basic_hierarchy<64>;

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
