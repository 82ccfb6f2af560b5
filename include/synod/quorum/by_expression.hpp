// SPDX-License-Identifier: BSL-1.0
// A quorum expression over the ids of nodes, as a rule for protocols.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "synod/base/detail/ids.hpp"
#include "synod/quorum/detail/common_slots.hpp"
#include "synod/quorum/detail/quorum_rule.hpp"
#include "synod/quorum/expression.hpp"
#include "synod/quorum/must_intersect.hpp"
#include "synod/quorum/voter_set.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

// The id that a name is in decimal digits; node 0, which there is not, where it is none.
constexpr node_id id_in(std::string_view name) noexcept {
  std::uint64_t id = 0;
  for (char const digit : name) {
    if (digit < '0' || digit > '9' || id > (~std::uint64_t{0} - 9) / 10) return {};
    id = id * 10 + static_cast<std::uint64_t>(digit - '0');
  }
  return {id};
}

}  // namespace detail

/// A system with the ids of nodes for names, asked among the voters of a group. Voters that it does
/// not name have no say; whom it names and who does not vote is as if down. So quorums that meet in
/// the system meet here, whoever votes. Refers to the system.
template <named_quorum_system System>
class expression_among {
 public:
  constexpr expression_among() = default;
  /// At most 64 voters.
  constexpr expression_among(System const& system, std::span<node_id const> voters) noexcept
      : system_(&system), size_(voters.size()) {
    SYNOD_EXPECTS(voters.size() <= slots_.size(), "expression_among: more than 64 voters");
    for (std::size_t i = 0; i < voters.size(); ++i) {
      std::size_t slot = 0;
      while (slot < system.size() && detail::id_in(system.names()[slot]) != voters[i]) ++slot;
      slots_[i] = static_cast<std::uint8_t>(slot);
    }
  }

  constexpr std::size_t size() const noexcept { return size_; }
  constexpr bool is_quorum(voter_set who) const noexcept {
    voter_set named;
    for (std::size_t i = 0; i < size_; ++i) {
      if (who.contains(i) && slots_[i] < system_->size()) named.insert(slots_[i]);
    }
    return size_ != 0 && system_->is_quorum(named);
  }

  friend constexpr bool operator==(expression_among const&, expression_among const&) = default;

 private:
  System const* system_ = nullptr;
  std::array<std::uint8_t, voter_set::max_slots> slots_{};  // by voter; beyond the system: unnamed
  std::size_t size_ = 0;
};

/// What wins an expression over the ids of nodes decides; that any two quorums meet is proved while
/// compiling.
///
///     constexpr auto n1 = synod::quorum_node<"1">;  // and n2, n3
///     constexpr auto first_and_another = n1 & (n2 | n3);
///     option::quorum<synod::by_expression<first_and_another>>
///
/// A group in which nobody could win it, since those it needs do not vote, is refused.
template <auto Expression>
struct by_expression {
  static constexpr auto system = Expression;
  static_assert(must_intersect<1, Expression, Expression>);

  static constexpr bool names_nodes = [] {
    for (std::string_view const name : system.names()) {
      if (detail::id_in(name) == node_id{}) return false;
    }
    return true;
  }();
  static_assert(names_nodes, "by_expression: a member is not named by the id of a node");

  static constexpr auto of(std::span<node_id const> voters) noexcept {
    return expression_among{system, voters};
  }
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
