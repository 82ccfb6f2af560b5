// SPDX-License-Identifier: BSL-1.0
// Counting votes by the user's own voter type, with a compile-time or run-time capacity.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <numeric>
#include <span>
#include <type_traits>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/quorum/named_tally.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

/// The interface of `named_tally`, on the heap. Voters with `<` are found in logarithmic time.
template <class Voter, class System>
class dynamic_tally {
  static_assert(counting_system<System> || weighing_system<System>,
                "typed_tally: a run-time capacity needs a system that counts or weighs votes; give "
                "a Capacity");
  static_assert(compares_by_value<Voter>,
                "typed_tally: pointers to text are compared by address; use std::string_view");

 public:
  static result<dynamic_tally> make(System const& system, std::span<Voter const> members) {
    if (members.size() != system.size())
      return error{errc::bad_option, "typed_tally: the system has another number of members",
                   members.size()};
    dynamic_tally made{system, members};
    for (std::size_t slot = 0; slot < members.size(); ++slot) {
      if (made.slot_of(members[slot]) != slot)
        return error{errc::duplicate, "typed_tally: a member is named twice", slot};
    }
    return made;
  }
  static result<dynamic_tally> make(std::span<Voter const> members)
    requires std::same_as<System, majority>
  {
    result<majority> const system = majority::make(members.size());
    return system ? make(*system, members) : system.error();
  }

  template <names_voter<Voter> Given, std::size_t N>
  static result<dynamic_tally> make(System const& system, Given (&&members)[N]) {
    std::vector<Voter> voters;
    for (Given const& each : members) voters.push_back(as_voter<Voter>(each));
    return make(system, voters);
  }
  template <names_voter<Voter> Given, std::size_t N>
    requires std::same_as<System, majority>
  static result<dynamic_tally> make(Given (&&members)[N]) {
    return make(majority{N}, std::move(members));
  }

  result<verdict> vote(Voter const& voter, bool yes) {
    std::size_t const slot = slot_of(voter);
    if (slot == voters_.size())
      return error{errc::unknown, "typed_tally: the voter is not a member", 0};
    if (!has_voted_[slot]) (yes ? yes_ : no_) += votes_of(slot);
    has_voted_[slot] = true;
    return now();
  }
  template <converts_loosely<Voter> Given, class Yes>
    requires(!misspelled_vote<Given, Yes, Voter>)
  result<verdict> vote(Given const& voter, Yes yes) {
    return vote_exactly<Voter>(*this, voter, yes);
  }
  template <class Given = Voter, class Yes>
    requires misspelled_vote<Given, Yes, Voter>
  result<verdict> vote(Given const&, Yes) = delete;  // write vote(voter, true), or false
  verdict now() const noexcept {
    if (yes_ >= system_.votes_needed()) return verdict::won;
    return total_ - no_ < system_.votes_needed() ? verdict::lost : verdict::pending;
  }
  void for_each_pending(auto visit) const {
    for (std::size_t slot = 0; slot < voters_.size(); ++slot) {
      if (!has_voted_[slot]) visit(voters_[slot]);
    }
  }
  void reset() noexcept {
    std::fill(has_voted_.begin(), has_voted_.end(), false);
    yes_ = no_ = 0;
  }

 private:
  static constexpr bool is_ordered = std::totally_ordered<Voter>;

  dynamic_tally(System const& system, std::span<Voter const> members)
      : system_(system), voters_(members.begin(), members.end()), has_voted_(members.size()) {
    for (std::size_t slot = 0; slot < members.size(); ++slot) total_ += votes_of(slot);
    if constexpr (is_ordered) {
      sorted_.resize(members.size());
      std::iota(sorted_.begin(), sorted_.end(), std::size_t{0});
      std::stable_sort(sorted_.begin(), sorted_.end(),
                       [&](std::size_t a, std::size_t b) { return members[a] < members[b]; });
    }
  }
  std::uint64_t votes_of([[maybe_unused]] std::size_t slot) const noexcept {
    if constexpr (weighing_system<System>) return system_.votes_of(slot);
    return 1;
  }
  /// The first one; `voters_.size()` for a stranger.
  std::size_t slot_of(Voter const& voter) const {
    if constexpr (is_ordered) {
      auto const found = std::partition_point(
          sorted_.begin(), sorted_.end(), [&](std::size_t slot) { return voters_[slot] < voter; });
      return found != sorted_.end() && voters_[*found] == voter ? *found : voters_.size();
    } else {
      return static_cast<std::size_t>(std::find(voters_.begin(), voters_.end(), voter) -
                                      voters_.begin());
    }
  }

  System system_;
  std::vector<Voter> voters_;
  std::vector<std::size_t> sorted_;  // slots, by voter
  std::vector<bool> has_voted_;
  std::uint64_t total_ = 0;
  std::uint64_t yes_ = 0;
  std::uint64_t no_ = 0;
};

template <class Voter, std::size_t Capacity, class System>
struct tally_for {
  static_assert(
      std::default_initializable<Voter>,
      "typed_tally: a voter without a default constructor needs the capacity std::dynamic_extent");
  using type = named_tally<System, Capacity, Voter>;
};
template <class Voter, class System>
struct tally_for<Voter, std::dynamic_extent, System> {
  using type = dynamic_tally<Voter, System>;
};

}  // namespace detail

/// A `named_tally` of any copyable `Voter` with `==`: `make`, `vote`, `now`, `for_each_pending` and
/// `reset`. With the capacity `std::dynamic_extent` it allocates, and takes as many voters as
/// `System` does.
template <std::equality_comparable Voter, std::size_t Capacity = voter_set::max_slots,
          class System = majority>
using typed_tally = typename detail::tally_for<Voter, Capacity, System>::type;

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
