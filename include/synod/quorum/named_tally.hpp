// SPDX-License-Identifier: BSL-1.0
// Counting votes by the name of the voter.
// Its names are public; its path is not.
#pragma once

#include <array>
#include <bit>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <span>
#include <type_traits>
#include <utility>

#include "synod/base/detail/char_array.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/named_error.hpp"
#include "synod/base/result.hpp"
#include "synod/quorum/detail/slot_index.hpp"
#include "synod/quorum/detail/voter_name.hpp"
#include "synod/quorum/tally.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {
/// Not a string for a `string_view`: the elements of a braced list are temporaries.
template <class Given, class Voter>
concept names_voter =
    (std::convertible_to<Given const&, Voter> &&
     (std::is_trivially_destructible_v<Given> || !std::is_trivially_destructible_v<Voter>)) ||
    (std::integral<Given> && std::same_as<Voter, node_id>);

template <class Voter, class Given>
constexpr Voter as_voter(Given const& given) {
  if constexpr (std::integral<Given> && std::same_as<Voter, node_id>) {
    return {static_cast<std::uint64_t>(given)};
  } else {
    if constexpr (std::is_arithmetic_v<Given> && std::is_arithmetic_v<Voter>)
      SYNOD_EXPECTS(static_cast<Given>(static_cast<Voter>(given)) == given,
                    "typed_tally: a number does not fit the type of voters");
    return static_cast<Voter>(given);
  }
}

/// An argument whose implicit conversion to `Voter` could name another voter: a number of another
/// type, or an array of characters, which may have no terminator.
template <class Given, class Voter>
concept converts_loosely =
    (std::is_arithmetic_v<Voter> && std::is_arithmetic_v<Given> && !std::same_as<Given, Voter>) ||
    (char_array<Given> && std::is_constructible_v<Voter, char const*, std::size_t> &&
     std::is_convertible_v<char const*, Voter>);

template <class Range>
using listed_voter = std::remove_cvref_t<decltype(*std::begin(std::declval<Range&>()))>;

/// A range whose elements convert to `Voter` without loss, such as the replicas of a ring.
template <class Range, class Voter>
concept lists_voters =
    (names_voter<listed_voter<Range>, Voter> &&
     (!std::is_arithmetic_v<Voter> || std::same_as<listed_voter<Range>, Voter>)) ||
    (sized_text<listed_voter<Range>> && !std::is_trivially_destructible_v<Voter> &&
     std::constructible_from<Voter, listed_voter<Range>>);

/// Whether converting a number to `To` keeps its value.
template <class To, class From>
constexpr bool holds_exactly(From number) noexcept {
  auto const converted = static_cast<To>(number);
  return static_cast<From>(converted) == number && (converted > To{}) == (number > From{});
}

template <class Voter, class Given, class Made = verdict>
constexpr result<Made> vote_exactly(auto& votes, Given const& given, bool yes) {
  if constexpr (char_array<Given>) {
    return votes.vote(Voter(given, length_of_text(given)), yes);
  } else {
    if (holds_exactly<Voter>(given)) return votes.vote(static_cast<Voter>(given), yes);
    return error{errc::unknown, "typed_tally: the voter is not a member", 0};
  }
}

template <class Given, class Yes, class Voter>
concept misspelled_vote =
    converts_to_vote<Yes> || (std::same_as<Given, bool> && !std::same_as<Voter, bool>);

template <class Voter>
inline constexpr bool compares_by_value =
    !std::is_same_v<Voter, char const*> && !std::is_same_v<Voter, char*>;

/// A standard string or view with the default traits, recognized without its header.
template <class Voter>
inline constexpr bool is_plain_text = false;
template <template <class...> class Text, class Traits, class... Rest>
  requires std::same_as<typename Text<char>::traits_type, Traits> &&
               sized_text<Text<char, Traits, Rest...>>
inline constexpr bool is_plain_text<Text<char, Traits, Rest...>> = true;

/// Names that are equal exactly if their numbers or bytes are.
template <class Voter>
concept hashable_name =
    std::integral<Voter> || std::same_as<Voter, node_id> || is_plain_text<Voter>;

template <hashable_name Voter>
constexpr std::uint64_t hash_of_name(Voter const& name) noexcept {
  if constexpr (is_plain_text<Voter>) {
    std::uint64_t hash = 0;
    std::size_t at = 0;
    for (; at + 8 <= name.size(); at += 8) {
      auto const* const p = name.data() + at;
      char const word[] = {p[0], p[1], p[2], p[3], p[4], p[5], p[6], p[7]};
      hash = std::rotl(hash * 0x9e3779b97f4a7c15, 29) + std::bit_cast<std::uint64_t>(word);
    }
    for (; at < name.size(); ++at) hash = hash * 257 + static_cast<unsigned char>(name[at]);
    return hash;
  } else if constexpr (std::integral<Voter>) {
    return static_cast<std::uint64_t>(name);
  } else {
    return name.value;
  }
}

/// The error if a system names its members, and has this voter's name at another slot.
template <class System, class Voter>
constexpr error check_slot(System const& system, Voter const& voter, std::size_t slot) {
  if constexpr (requires { system.names()[slot] == voter; }) {
    for (std::size_t other = 0; other < system.size(); ++other) {
      if (other == slot || !(system.names()[other] == voter)) continue;
      return {errc::bad_option, "named_tally: list the members in the order of system.names()",
              slot};
    }
  }
  return {};
}
}  // namespace detail

/// A tally that knows its members' names: member i of the list it was made with is slot i. Holds
/// up to `Capacity` names in place. Finding an integer, a `node_id` or a standard string takes
/// constant time; any other name is compared with each member.
template <class System, std::size_t Capacity = voter_set::max_slots, class Voter = node_id>
  requires quorum_system<System, voter_set_for<Capacity>>
class named_tally {
  static_assert(detail::compares_by_value<Voter>,
                "typed_tally: pointers to text are compared by address; use std::string_view");
  // `verdict`, as a dependent type, so that only users compile its `result`.
  using verdict_type = std::conditional_t<true, verdict, Voter>;

 public:
  using votes = tally<System, voter_set_for<Capacity>>;
  using synod_error_type = named_error;

  constexpr named_tally() = default;

  /// Errors: `too_large` (more members than Capacity; place: how many), `bad_option` (their number
  /// is not the system's; place: how many; or the system has a member's name at another slot;
  /// place: that member), `duplicate` (place: the second of two equal names).
  static constexpr result<named_tally> make(System const& system,
                                            std::span<Voter const> members) noexcept {
    if (members.size() > Capacity) return too_many(members.size());
    if (members.size() != system.size()) {
      return error{errc::bad_option, "named_tally: the system has another number of members",
                   members.size()};
    }
    named_tally made;
    made.votes_ = votes{system};
    for (std::size_t i = 0; i < members.size(); ++i) {
      if (made.slot_of(members[i], i) != i) {
        return named_error{{errc::duplicate, "named_tally: a member is named twice", i},
                           detail::voter_name(members[i])};
      }
      if (error const wrong = detail::check_slot(system, members[i], i); wrong.code != errc::ok) {
        return named_error{wrong, detail::voter_name(members[i])};
      }
      made.names_[i] = members[i];
      if constexpr (has_index) {
        if (members.size() > most_scanned) made.index_.add(detail::hash_of_name(members[i]), i);
      }
    }
    return made;
  }
  /// Of a majority of these members.
  static constexpr result<named_tally> make(std::span<Voter const> members) noexcept
    requires std::same_as<System, majority>
  {
    auto const system = majority::make<System>(members.size());
    return system ? make(*system, members) : system.error();
  }

  /// The same of a braced list of anything that a `Voter` can be made from: `make({"a", "b"})`.
  template <detail::names_voter<Voter> Given, std::size_t N>
  static constexpr result<named_tally> make(System const& system, Given (&&members)[N]) noexcept {
    Voter voters[N]{};
    for (std::size_t i = 0; i < N; ++i) voters[i] = detail::as_voter<Voter>(members[i]);
    return make(system, std::span<Voter const>{voters});
  }
  template <detail::names_voter<Voter> Given, std::size_t N>
    requires std::same_as<System, majority>
  static constexpr result<named_tally> make(Given (&&members)[N]) noexcept {
    return make(majority{N}, static_cast<Given(&&)[N]>(members));
  }

  /// The same of any other range, such as `ring.replicas(key, 3)`.
  template <detail::lists_voters<Voter> Range>
    requires(!std::convertible_to<Range const&, std::span<Voter const>>)
  static constexpr result<named_tally> make(System const& system, Range const& members) {
    std::array<Voter, Capacity> voters{};
    std::size_t count = 0;
    for (auto const& member : members) {
      if (count < Capacity) voters[count] = detail::as_voter<Voter>(member);
      ++count;
    }
    if (count > Capacity) return too_many(count);
    return make(system, std::span<Voter const>{voters.data(), count});
  }
  template <detail::lists_voters<Voter> Range>
    requires(std::same_as<System, majority> &&
             !std::convertible_to<Range const&, std::span<Voter const>>)
  static constexpr result<named_tally> make(Range const& members) {
    auto const system = majority::make<System>(std::size(members));
    return system ? make(*system, members) : system.error();
  }

  /// Records the vote of the node with this name and judges. Errors: `unknown` (no member has it;
  /// place: its `node_id`), and nothing has changed: what a stranger sent, or a name misspelt.
  constexpr result<verdict_type> vote(Voter const& voter, bool yes) noexcept {
    std::size_t const slot = slot_of(voter, votes_.system().size());
    if (slot == votes_.system().size()) {
      error stranger{errc::unknown, "named_tally: the voter is not a member", 0};
      if constexpr (std::same_as<Voter, node_id>) stranger.place = voter.value;
      return stranger;
    }
    return votes_.vote(slot, yes);
  }
  template <detail::converts_loosely<Voter> Given, class Yes>
    requires(!detail::misspelled_vote<Given, Yes, Voter>)
  constexpr result<verdict_type> vote(Given const& voter, Yes yes) {
    return detail::vote_exactly<Voter>(*this, voter, yes);
  }
  template <class Given = Voter, class Yes>
    requires detail::misspelled_vote<Given, Yes, Voter>
  result<verdict> vote(Given const&, Yes) = delete;  // write vote(voter, true), or false
  constexpr verdict now() const noexcept { return votes_.now(); }
  /// Calls `visit(voter)` for each member that has not voted, in the order of the list.
  constexpr void for_each_pending(auto visit) const {
    for (std::size_t slot = 0; slot < votes_.system().size(); ++slot) {
      if (!votes_.heard().contains(slot)) visit(names_[slot]);
    }
  }
  /// Forgets all votes, for the next ballot.
  constexpr void reset() noexcept { votes_ = votes{votes_.system()}; }
  constexpr votes const& by_slot() const& noexcept { return votes_; }
  constexpr votes by_slot() const&& noexcept { return votes_; }

  friend constexpr bool operator==(named_tally const& a, named_tally const& b) {
    return a.votes_ == b.votes_ && a.names_ == b.names_;
  }

 private:
  static constexpr std::size_t most_scanned = 8;
  static constexpr bool has_index =
      detail::hashable_name<Voter> && most_scanned < Capacity && Capacity <= max_members;

  static constexpr error too_many(std::size_t members) noexcept {
    return {errc::too_large,
            "named_tally: more members than the capacity; raise Capacity, or use "
            "typed_tally<Voter, std::dynamic_extent>",
            members};
  }
  // The slot of the name among the first `among`; `among` itself where it is a stranger's.
  constexpr std::size_t slot_of(Voter const& name, std::size_t among) const noexcept {
    if constexpr (has_index) {
      if (among > most_scanned) {
        auto const matches = [&](std::size_t slot) { return names_[slot] == name; };
        return index_.find(detail::hash_of_name(name), matches, among);
      }
    }
    std::size_t slot = 0;
    while (slot < among && names_[slot] != name) ++slot;
    return slot;
  }

  votes votes_;
  std::array<Voter, Capacity> names_{};
  detail::slot_index<has_index ? Capacity : 0> index_;
};

}  // namespace synod::inline SYNOD_ABI
