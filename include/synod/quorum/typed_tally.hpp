// SPDX-License-Identifier: BSL-1.0
// Counting votes by the user's own voter type, with a compile-time or run-time capacity.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <concepts>
#include <cstddef>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/quorum/named_tally.hpp"
#include "synod/quorum/value_tally.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

/// A `yes_no_tally` with its own electorate, and the interface of `named_tally`.
template <class Voter, class System>
class dynamic_tally : public yes_no_tally<electorate<Voter>> {
  static_assert(compares_by_value<Voter>,
                "typed_tally: pointers to text are compared by address; use std::string_view");
  using base = yes_no_tally<electorate<Voter>>;

 public:
  /// `members` is a range or a braced list. Errors: those of `electorate::make`.
  template <lists_voters<Voter> Range = std::span<Voter const>>
  static result<dynamic_tally> make(System const& system, Range&& members) {
    return of(electorate<Voter>::make(members, system));
  }
  template <lists_voters<Voter> Range = std::span<Voter const>>
    requires std::same_as<System, majority>
  static result<dynamic_tally> make(Range&& members) {
    return of(electorate<Voter>::make(members));
  }
  template <names_voter<Voter> Given, std::size_t N>
  static result<dynamic_tally> make(System const& system, Given (&&members)[N]) {
    return make(system, converted(members));
  }
  template <names_voter<Voter> Given, std::size_t N>
    requires std::same_as<System, majority>
  static result<dynamic_tally> make(Given (&&members)[N]) {
    return make(converted(members));
  }

  /// Records the vote and returns the verdict. Errors: `unknown` (not a member).
  template <class Given = Voter, class Yes>
    requires(!misspelled_vote<Given, Yes, Voter>)
  result<verdict> vote(Given const& voter, Yes yes) {
    if (base::vote(voter, static_cast<bool>(yes)) == vote_status::not_a_member) {
      return error{errc::unknown, "typed_tally: the voter is not a member", 0};
    }
    return this->now();
  }
  template <class Given = Voter, class Yes>
    requires misspelled_vote<Given, Yes, Voter>
  result<verdict> vote(Given const&, Yes) = delete;  // write vote(voter, true), or false

  void for_each_pending(auto visit) const {
    for (Voter const& voter : this->pending()) visit(voter);
  }

 private:
  explicit dynamic_tally(electorate<Voter> const& members) : base(members) {}

  static std::vector<Voter> converted(auto const& members) {
    std::vector<Voter> voters;
    for (auto const& each : members) voters.push_back(as_voter<Voter>(each));
    return voters;
  }
  static result<dynamic_tally> of(result<electorate<Voter>> const& members) {
    if (!members) return members.error();
    return dynamic_tally{members.value()};
  }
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
/// `reset`. With the capacity `std::dynamic_extent` it allocates, takes any number of voters, and
/// also has the members of a `yes_no_tally`.
template <std::equality_comparable Voter, std::size_t Capacity = voter_set::max_slots,
          class System = majority>
using typed_tally = typename detail::tally_for<Voter, Capacity, System>::type;

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
