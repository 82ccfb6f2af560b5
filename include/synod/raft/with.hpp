// SPDX-License-Identifier: BSL-1.0
// The compile-time options of a Raft core. Those given at run time are in options.hpp.
// Its names are public; its path is not.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <type_traits>

#include "synod/base/detail/abi.hpp"
#include "synod/consensus/detail/policies.hpp"
#include "synod/consensus/log.hpp"
#include "synod/quorum/detail/quorum_rule.hpp"
#include "synod/quorum/majority.hpp"
#include "synod/raft/message.hpp"
#include "synod/raft/quorums.hpp"

namespace synod::inline SYNOD_ABI::raft {

struct elections;

/// A set of options, in any order, each at most once:
///
///     struct my_raft : synod::raft::with<option::storage<my_log>, option::message<my_wire>> {};
///     using node = synod::raft::core<my_raft>;
///
/// The named struct keeps symbols and errors short. `storage` must be given; `message` defaults to
/// synod's own, `quorum` to the majority, `pre_vote` and `check_quorum` to true, `max_members`
/// to 7.
template <class... Options>
struct with {
  template <class Given>
  static constexpr bool is_known =
      detail::is_option<option::storage, Given> || detail::is_option<option::message, Given> ||
      detail::is_option<option::quorum, Given> || detail::is_switch<option::pre_vote, Given> ||
      detail::is_switch<option::check_quorum, Given> || detail::members_given<Given> != 0;
  static constexpr bool all_known = (true && ... && is_known<Options>);
  static_assert(all_known,
                "raft: an unknown option; it has: storage, message, quorum, "
                "pre_vote, check_quorum, max_members");

  static constexpr bool each_once = detail::times_given<option::storage, Options...> <= 1 &&
                                    detail::times_given<option::message, Options...> <= 1 &&
                                    detail::times_given<option::quorum, Options...> <= 1 &&
                                    detail::times_switched<option::pre_vote, Options...> <= 1 &&
                                    detail::times_switched<option::check_quorum, Options...> <= 1 &&
                                    (0 + ... + int{detail::members_given<Options> != 0}) <= 1;
  static_assert(each_once, "raft: an option is given twice");

  static constexpr std::size_t member_capacity =
      (false || ... || (detail::members_given<Options> != 0))
          ? (std::size_t{0} + ... + detail::members_given<Options>)
          : max_group_size;
  static_assert(member_capacity >= max_group_size && member_capacity <= largest_group_size,
                "raft: max_members must be between 7 and 32");

  using storage = given_or<option::storage, detail::not_given, Options...>;
  using messages = given_or<option::message, basic_own_messages<member_capacity>, Options...>;
  using quorum = given_or<option::quorum, majority, Options...>;
  using elections = raft::elections;
  /// Whether each term is assigned to one node, the only node that can be elected in it.
  static constexpr bool owned_terms = false;
  static constexpr bool pre_vote = switched_on<option::pre_vote, Options...>;
  static constexpr bool check_quorum = switched_on<option::check_quorum, Options...>;
};

/// Requirements on `Config`. Each check is named, so that a compile error shows which one failed.
template <class Storage>
inline constexpr bool storage_is_given = !std::is_same_v<Storage, detail::not_given>;
template <class Storage>
inline constexpr bool storage_has_run_at = requires(Storage const& s, log_index i) {
  { s.run_at(i) } noexcept -> std::same_as<std::optional<entry_run>>;
};
template <class Storage>
inline constexpr bool storage_has_base = requires(Storage const& s) {
  { s.base() } noexcept -> std::same_as<log_position>;
};
template <class Storage>
inline constexpr bool storage_has_fits = requires(Storage const& s, log_index i, std::uint64_t n) {
  { s.fits(i, i, n) } noexcept -> std::same_as<log_index>;
};
template <class Storage>
inline constexpr bool storage_has_configuration_before = requires(Storage const& s, log_index i) {
  {
    s.configuration_before(i)
  } noexcept -> std::same_as<std::optional<basic_configuration<member_capacity_of<Storage>>>>;
};
template <class Messages, std::size_t N = max_group_size>
inline constexpr bool messages_have_make = requires(basic_message<N> const& f) {
  { Messages::make(f) } noexcept -> std::convertible_to<typename Messages::message>;
};
template <class Messages, std::size_t N = max_group_size>
inline constexpr bool messages_have_read = requires(typename Messages::message const& m) {
  { static_cast<bool>(Messages::read(m)) } noexcept;
  { *Messages::read(m) } noexcept -> std::convertible_to<basic_message<N> const&>;
};

/// Whether it is known at compile time that `quorums_meet` fails for some group size. Quorum rules,
/// and systems that are not constexpr, are checked when the core starts. `ElectionsMeet`: any two
/// election quorums must also intersect.
template <class System, bool ElectionsMeet>
inline constexpr bool has_disjoint_quorums = false;
template <class System, bool ElectionsMeet>
  requires(!quorum_rule<System> && !std::same_as<System, majority> &&
           (quorum_system<System> || quorum_pair<System>) &&
           requires { typename std::bool_constant<meets_in_all_groups<System>(ElectionsMeet)>; })
inline constexpr bool has_disjoint_quorums<System, ElectionsMeet> =
    !meets_in_all_groups<System>(ElectionsMeet);

/// Election rules that keep something for each member have a variant `sized<N>`.
template <class Elections, std::size_t N>
struct sized_elections : std::type_identity<Elections> {};
template <class Elections, std::size_t N>
  requires requires { typename Elections::template sized<N>; }
struct sized_elections<Elections, N> : std::type_identity<typename Elections::template sized<N>> {};

/// Instantiated by the core: reports the first requirement that `Config` does not satisfy.
template <class Config>
struct checked {
  using storage = typename Config::storage;
  using messages = typename Config::messages;
  using quorum = typename Config::quorum;
  static constexpr bool has_storage = storage_is_given<storage>;
  static constexpr bool has_run_at = !has_storage || storage_has_run_at<storage>;
  static constexpr bool has_base = !has_storage || storage_has_base<storage>;
  static constexpr bool has_fits = !has_storage || storage_has_fits<storage>;
  static constexpr bool has_configuration_before =
      !has_storage || storage_has_configuration_before<storage>;
  static constexpr bool has_make = messages_have_make<messages, member_capacity_of<Config>>;
  static constexpr bool has_read = messages_have_read<messages, member_capacity_of<Config>>;
  static constexpr bool has_quorum =
      quorum_system<quorum> || quorum_pair<quorum> || quorum_rule<quorum>;
  /// A pair's election quorums need not intersect, which is safe only with `owned_terms`.
  static constexpr bool pair_has_owned_terms = !quorum_pair<quorum> || Config::owned_terms;
  /// Whether any two election quorums must intersect. With a `quorum_rule` they must, even with
  /// `owned_terms`: terms are assigned by index in the member list, and membership changes shift
  /// these indexes.
  static constexpr bool elections_meet = quorum_rule<quorum> || !Config::owned_terms;
  static constexpr bool quorums_meet =
      !has_quorum || !pair_has_owned_terms || !has_disjoint_quorums<quorum, elections_meet>;

  static_assert(has_storage, "raft: no storage; give option::storage<a log reader>");
  static_assert(has_run_at,
                "raft: storage lacks: optional<entry_run> run_at(log_index) const noexcept");
  static_assert(has_base, "raft: storage lacks: log_position base() const noexcept");
  static_assert(
      has_fits,
      "raft: storage lacks: log_index fits(log_index, log_index, uint64_t) const noexcept");
  static_assert(has_configuration_before,
                "raft: storage lacks: optional<configuration> configuration_before(log_index) "
                "const noexcept");
  static_assert(!has_storage || member_capacity_of<storage> == member_capacity_of<Config>,
                "raft: the storage has another capacity than max_members<N>; use "
                "sized_memory_log<N>, sized_file_log<N> or sized_rocksdb_log<N>, or give yours a "
                "static member_capacity");
  static constexpr bool has_narrow_messages =
      !(has_make && has_read) && messages_have_make<messages> && messages_have_read<messages>;
  static_assert(!has_narrow_messages,
                "raft: with max_members<N>, the message policy converts raft::basic_message<N>");
  static_assert(has_make || has_narrow_messages,
                "raft: message lacks: static M make(raft::message const&) noexcept");
  static_assert(has_read || has_narrow_messages,
                "raft: message lacks: static optional<raft::message> read(M const&) noexcept");
  static_assert(has_quorum, "raft: quorum satisfies neither quorum_system nor quorum_rule");
  static_assert(pair_has_owned_terms,
                "raft: a quorum_pair needs terms that belong to one node each: use Paxos");
  static_assert(quorums_meet, "raft: an election quorum is disjoint from another quorum");
};

}  // namespace synod::inline SYNOD_ABI::raft
