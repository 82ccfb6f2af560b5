// SPDX-License-Identifier: BSL-1.0
// Who may vote, with what weight, and what a quorum is. value_tally.hpp counts their votes.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/named_error.hpp"
#include "synod/base/result.hpp"
#include "synod/quorum/detail/counting_rule.hpp"
#include "synod/quorum/detail/voter_keys.hpp"
#include "synod/quorum/detail/weight_threshold.hpp"
#include "synod/quorum/system.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

template <class Electorate>
class tally_base;

/// The default weight of a voter.
struct one_vote {
  constexpr std::uint64_t operator()(auto const& /*voter*/) const noexcept { return 1; }
};

template <class Voter, auto Projection>
using projection_of = std::remove_cvref_t<std::invoke_result_t<decltype(Projection), Voter const&>>;

}  // namespace detail

/// An immutable list of any number of voters, and the rule that decides among them. Build it once
/// for each configuration; its tallies and copies share it, also between threads.
///
/// `Key` and `Weight` are member pointers or functions of a `Voter`. By default a voter is its own
/// key and weighs 1. A key needs `==`. A weight is an integer, and may be 0.
///
///     using validators = synod::electorate<validator, &validator::key, &validator::stake>;
///     auto const voters = validators::make(list, synod::more_than(2, 3)).value();
template <class Voter, auto Key = std::identity{}, auto Weight = detail::one_vote{}>
class electorate {
  using projected_key = detail::projection_of<Voter, Key>;
  static constexpr bool has_text_key =
      detail::c_string<projected_key> || detail::standard_text<projected_key>;
  static constexpr bool has_integer_weight =
      detail::weight_number<detail::projection_of<Voter, Weight>>;
  static_assert(has_text_key || std::equality_comparable<projected_key>,
                "electorate: a key needs ==; name one, as in electorate<Voter, &Voter::key>");
  static_assert(has_integer_weight, "electorate: a weight must be an integer of at most 64 bits");

 public:
  using voter_type = Voter;
  using key_type = std::conditional_t<has_text_key, std::string_view, projected_key>;
  using synod_error_type = named_error;

  /// `rule` is `more_than(...)`, `at_least(...)` or a quorum system with as many members as there
  /// are voters. A system decides alone, whatever the voters weigh. If it has names, and the
  /// keys are text or it names any voter, voters are matched by name; otherwise voter i is slot i.
  ///
  /// An error about a voter has its key as the name, and its index as the place: `duplicate`,
  /// `bad_input` (a negative weight), `too_large` (the total weight overflows), `unknown` (the
  /// system lacks its name). Other errors: `empty` (no voters), `bad_input` (an impossible
  /// threshold), `bad_option` (the system has another size, or no quorum).
  template <class Rule = weight_threshold>
  static result<electorate> make(std::vector<Voter> voters, Rule const& rule = more_than(1, 2)) {
    constexpr bool is_rule =
        std::same_as<Rule, weight_threshold> || detail::any_quorum_system<Rule>;
    static_assert(is_rule || !quorum_pair<Rule>, "electorate: pass the pair's reads() or writes()");
    static_assert(is_rule || quorum_pair<Rule>,
                  "electorate: the rule must be more_than(...), at_least(...) or a quorum system");
    auto made = std::make_shared<state>();
    made->voters = std::move(voters);
    named_error failure = enroll(*made);
    if constexpr (is_rule) {
      if (failure.code == errc::ok) failure = adopt(*made, rule);
    }
    if (failure.code != errc::ok) return failure;
    return electorate{std::move(made)};
  }
  /// Copies the voters from any other range.
  template <detail::lists_voters<Voter> Range, class Rule = weight_threshold>
    requires(!std::same_as<std::remove_cvref_t<Range>, std::vector<Voter>>)
  static result<electorate> make(Range&& voters, Rule const& rule = more_than(1, 2)) {
    std::vector<Voter> all;
    for (auto const& voter : voters) all.push_back(detail::as_voter<Voter>(voter));
    return make(std::move(all), rule);
  }

  // There is no move, so that no electorate is ever empty.
  electorate(electorate const&) = default;
  electorate& operator=(electorate const&) = default;
  ~electorate() = default;

  [[nodiscard]] std::size_t size() const noexcept { return state_->voters.size(); }
  [[nodiscard]] std::uint64_t total_weight() const noexcept { return state_->rule.total.weight; }
  /// The least weight of a quorum; empty if weight alone does not decide.
  [[nodiscard]] std::optional<std::uint64_t> weight_needed() const noexcept {
    if (!state_->is_by_weight) return std::nullopt;
    return state_->rule.votes_needed;
  }
  /// Takes a key or a voter, as do all functions that identify a voter.
  template <class Given = key_type>
  [[nodiscard]] bool contains(Given const& voter) const {
    return index_of(voter) != absent;
  }
  /// 0 for a non-member.
  template <class Given = key_type>
  [[nodiscard]] std::uint64_t weight_of(Given const& voter) const {
    std::uint32_t const index = index_of(voter);
    return index == absent ? 0 : state_->rule.voters[index].weight;
  }

 private:
  friend detail::tally_base<electorate>;
  template <class>
  friend class voter_list;

  static constexpr std::uint32_t absent = detail::voter_key_list<key_type>::absent;
  static constexpr std::size_t max_voters = std::size_t{1} << 30U;
  static constexpr bool has_weights =
      !std::same_as<std::remove_cv_t<decltype(Weight)>, detail::one_vote>;

  struct state {
    std::vector<Voter> voters;
    detail::voter_key_list<key_type> keys;
    std::string key_text;  // all text keys in one block, which keeps lookups in the cache
    detail::unique_list<void const*, false> nodes;  // the voters' addresses, if a ring holds them
    detail::counting_rule rule;
    bool is_by_weight = true;
  };

  explicit electorate(std::shared_ptr<state const> made) noexcept : state_(std::move(made)) {}

  /// Text keys refer to `made.key_text`.
  static std::vector<key_type> keys_of(state& made) {
    std::vector<key_type> keys;
    keys.reserve(made.voters.size());
    if constexpr (has_text_key) {
      std::vector<std::size_t> starts{0};
      for (Voter const& voter : made.voters) {
        made.key_text += detail::text_or_empty(std::invoke(Key, voter));
        starts.push_back(made.key_text.size());
      }
      for (std::size_t i = 0; i < made.voters.size(); ++i) {
        keys.emplace_back(made.key_text.data() + starts[i], starts[i + 1] - starts[i]);
      }
    } else {
      for (Voter const& voter : made.voters) keys.push_back(std::invoke(Key, voter));
    }
    return keys;
  }

  /// Indexes the voters' keys and sums their weights.
  static named_error enroll(state& made) {
    std::size_t const size = made.voters.size();
    if (size == 0) return error{errc::empty, "electorate: no voters"};
    if (size > max_voters) return error{errc::too_large, "electorate: more than 2^30 voters", size};
    made.keys.reserve(size);
    made.rule.voters.reserve(size);
    std::uint64_t total = 0;
    std::vector<key_type> keys = keys_of(made);
    for (Voter const& voter : made.voters) {
      key_type key = std::move(keys[made.keys.size()]);
      auto const fault = [&](errc code, char const* what) {
        return named_error{{code, what, made.keys.size()}, detail::voter_key_name(key)};
      };
      if (made.keys.find(key) != absent) {
        return fault(errc::duplicate, "electorate: duplicate voter");
      }
      auto const given = std::invoke(Weight, voter);
      if (!detail::holds_exactly<std::uint64_t>(given)) {
        return fault(errc::bad_input, "electorate: negative weight");
      }
      auto const weight = static_cast<std::uint64_t>(given);
      if (weight > ~total) return fault(errc::too_large, "electorate: the total weight overflows");
      total += weight;
      made.rule.voters.push_back({weight, weight});
      made.keys.add(std::move(key));
      if constexpr (detail::is_ring_voter<Voter>) made.nodes.add(voter.node);
    }
    made.rule.total = {total, total};
    return {};
  }

  static named_error adopt(state& made, weight_threshold const& threshold) {
    std::uint64_t const total = made.rule.total.weight;
    if (total == 0) return error{errc::bad_input, "electorate: no voter has any weight"};
    made.rule.votes_needed = threshold.weight_needed(total);
    if (made.rule.votes_needed != 0) return {};
    return {
        {errc::bad_input, "electorate: the threshold must be from 1 to the total weight", total},
        detail::voter_name(threshold.text())};
  }

  template <detail::any_quorum_system System>
  static named_error adopt(state& made, System const& system) {
    static_assert(sizeof(detail::system_report<System>) != 0);
    detail::counting_rule& rule = made.rule;
    if (system.size() != made.voters.size()) {
      std::string const sizes = std::to_string(system.size()) + " members";
      return {{errc::bad_option, "electorate: the system's size is not the number of voters",
               made.voters.size()},
              detail::voter_name(sizes)};
    }
    named_error failure = assign_slots(made, system);
    if (failure.code == errc::ok) failure = rule.decide_by(system);
    made.is_by_weight = rule.is_by_sum();
    for (detail::vote_weight& voter : rule.voters) {
      if (!has_weights) voter.weight = voter.votes;
      if (voter.weight != voter.votes) made.is_by_weight = false;
    }
    if (!has_weights) rule.total.weight = rule.total.votes;
    return failure;
  }

  template <class System>
  static named_error assign_slots(state& made, [[maybe_unused]] System const& system) {
    std::uint32_t const size = made.keys.size();
    std::vector<std::uint32_t>& slots = made.rule.slots;
    slots.assign(size, absent);
    bool is_by_name = false;
    if constexpr (requires { std::string_view{system.names()[0]}; }) {
      is_by_name = has_text_key;
      auto const& names = system.names();
      auto const voter_named = name_lookup(made);
      for (std::uint32_t slot = 0; slot < size; ++slot) {
        std::uint32_t const voter = voter_named(std::string_view{names[slot]});
        if (voter == absent) continue;
        slots[voter] = slot;
        is_by_name = true;
      }
    }
    for (std::uint32_t voter = 0; voter < size; ++voter) {
      if (!is_by_name) slots[voter] = voter;
      if (slots[voter] != absent) continue;
      return {{errc::unknown, "electorate: the system has no member of this name", voter},
              detail::voter_key_name(made.keys[voter])};
    }
    return {};
  }

  /// A function from a name to the first voter with it, or `absent`. A key that is not text has the
  /// name that it prints, such as `7`.
  static auto name_lookup(state const& made) {
    if constexpr (has_text_key) {
      return [&made](std::string_view name) { return made.keys.find(name); };
    } else {
      detail::unique_list<std::string, false> printed;
      std::vector<std::uint32_t> voters;
      for (std::uint32_t voter = 0; voter < made.keys.size(); ++voter) {
        error_name const shown = detail::voter_key_name(made.keys[voter]);
        std::string name = shown.c_str();
        if (printed.find(name) != absent) continue;
        printed.add(std::move(name));
        voters.push_back(voter);
      }
      return [printed = std::move(printed), voters = std::move(voters)](std::string_view name) {
        std::uint32_t const found = printed.find(name.substr(0, name.find('\0')));
        return found == absent ? absent : voters[found];
      };
    }
  }

  template <class Given>
  [[nodiscard]] std::uint32_t index_of(Given const& given) const {
    static_assert(!std::same_as<Given, bool> || std::same_as<key_type, bool>,
                  "electorate: the voter comes first, as in vote(voter, true)");
    if constexpr (detail::is_ring_node_of<Voter, Given>) {
      void const* const address = std::addressof(given);
      if (std::uint32_t const own = state_->nodes.find(address); own != absent) return own;
      std::uint32_t copy = absent, copies = 0;
      if constexpr (std::equality_comparable<Given>) {
        for (std::uint32_t index = 0; index < size(); ++index) {
          if (*state_->voters[index].node == given) copy = index, ++copies;
        }
      }
      return copies == 1 ? copy : absent;
    } else if constexpr (std::same_as<Given, Voter> && !std::same_as<Voter, projected_key>) {
      return detail::find_voter_key(state_->keys, std::invoke(Key, given));
    } else {
      constexpr bool is_key =
          !std::is_void_v<decltype(detail::find_voter_key(state_->keys, given))>;
      static_assert(is_key, "electorate: identify a voter by its key, or pass the voter itself");
      if constexpr (is_key) return detail::find_voter_key(state_->keys, given);
      return absent;
    }
  }

  std::shared_ptr<state const> state_;
};

/// Some voters of an electorate, in its order. A snapshot: later votes do not change it, and it may
/// outlive its tally.
template <class Electorate>
class voter_list {
 public:
  using reference =
      decltype(detail::visible_voter(std::declval<typename Electorate::voter_type>()));
  using value_type = std::remove_cvref_t<reference>;

  class iterator {
   public:
    using reference = typename voter_list::reference;
    using value_type = typename voter_list::value_type;
    using pointer = value_type const*;
    using difference_type = std::ptrdiff_t;
    using iterator_category = std::forward_iterator_tag;

    iterator() = default;

    reference operator*() const noexcept { return detail::visible_voter(voters_[*index_]); }
    pointer operator->() const noexcept { return std::addressof(**this); }
    iterator& operator++() noexcept {
      ++index_;
      return *this;
    }
    iterator operator++(int) noexcept { return {voters_, index_++}; }
    bool operator==(iterator const&) const = default;

   private:
    friend voter_list;
    iterator(typename Electorate::voter_type const* voters, std::uint32_t const* index) noexcept
        : voters_(voters), index_(index) {}

    typename Electorate::voter_type const* voters_ = nullptr;
    std::uint32_t const* index_ = nullptr;
  };

  [[nodiscard]] iterator begin() const noexcept { return at(0); }
  [[nodiscard]] iterator end() const noexcept { return at(size()); }
  [[nodiscard]] std::size_t size() const noexcept { return indices_.size(); }
  [[nodiscard]] bool empty() const noexcept { return indices_.empty(); }
  reference operator[](std::size_t index) const noexcept { return *at(index); }

 private:
  friend detail::tally_base<Electorate>;
  explicit voter_list(Electorate const& voters) noexcept : voters_(voters) {}

  [[nodiscard]] iterator at(std::size_t index) const noexcept {
    return {voters_.state_->voters.data(), indices_.data() + index};
  }

  Electorate voters_;
  std::vector<std::uint32_t> indices_;
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
