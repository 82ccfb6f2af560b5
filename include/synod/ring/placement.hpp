// SPDX-License-Identifier: BSL-1.0
// What every placement of keys on nodes offers, whatever its algorithm.
// Its names are public; its path is not.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
#include <type_traits>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/named_error.hpp"
#include "synod/base/result.hpp"
#include "synod/hash/detail/policy.hpp"
#include "synod/ring/detail/first_candidate.hpp"
#include "synod/ring/detail/key_check.hpp"
#include "synod/ring/detail/node_changes.hpp"
#include "synod/ring/detail/node_list.hpp"
#include "synod/ring/detail/node_removal.hpp"
#include "synod/ring/detail/placement_options.hpp"
#include "synod/ring/detail/print.hpp"
#include "synod/ring/node.hpp"
#include "synod/ring/replicas.hpp"

namespace synod::inline SYNOD_ABI {

/// A value that gives every 64-bit hash an owner among its nodes, names a replica set for it, and
/// makes the placement that follows when a node comes or goes.
///
/// Semantics, which a concept cannot check. Equal placements place alike. A placement never
/// changes; `with` and `without` give the next one, and but for the nodes that came or went
/// everything stays where it was, exactly or nearly, as the algorithm says. Look-ups neither throw
/// nor allocate; where there are no nodes the owner is `no_node`. Indices are places in `nodes()`
/// and belong to that one placement.
template <class P>
concept placement = std::regular<P> && hash_policy<typename P::hasher> &&
                    requires(P const& p, std::uint64_t hash, typename P::node const& node,
                             spread how, std::span<std::uint32_t> out) {
                      { p.size() } noexcept -> std::same_as<std::size_t>;
                      { p.nodes() } noexcept -> std::same_as<std::span<typename P::node const>>;
                      { p.index_of(node.name) } noexcept -> std::same_as<std::uint32_t>;
                      { p.owner_index_of(hash) } noexcept -> std::same_as<std::uint32_t>;
                      { p.candidates_of(hash) } noexcept -> candidate_cursor;
                      { p.replicas_of(hash, out, how) } noexcept -> std::same_as<replica_count>;
                      { p.with(node) } noexcept -> std::same_as<result<P>>;
                      { p.without(node.name) } noexcept -> std::same_as<result<P>>;
                    };

/// A placement whose nodes may have weights, and get others.
template <class P>
concept weighted_placement =
    placement<P> && requires(P const& p, typename P::node const& node, double weight) {
      { p.reweighted(node.name, weight) } noexcept -> std::same_as<result<P>>;
    };

/// The type of a placement's replica walks.
template <class P>
using replica_walk_of = decltype(std::declval<P const&>().replicas_of(0, 0));

namespace detail {

// What compilers say of a wrong argument: these are the return types of functions that are deleted.
struct takes_a_list_of_names_or_nodes;
struct takes_a_key_of_text_bytes_or_an_integer;

/// What a temporary returns in place of a name that refers to it.
template <class Name>
using owned_name = std::conditional_t<std::same_as<Name, std::string_view>, node_text, Name>;

struct unused_argument {
  unused_argument(auto const&);
};

/// What `->` of a temporary `result` points to, if that holds a placement or a typed ring.
template <class Base, class Name>
struct temporary_ring : Base {
  using Base::Base;
  using any = unused_argument;

  SYNOD_CALL_ON_RVALUE(owner)
  SYNOD_CALL_ON_RVALUE(made_with)
  constexpr auto owner_of(std::uint64_t hash) const {
    return static_cast<Base const&&>(*this).owner_of(hash);
  }
  template <class Out>
    requires std::convertible_to<Out, std::span<std::uint32_t>> ||
             std::convertible_to<Out, std::span<node_id>>
  constexpr replica_count replicas(auto const& key, Out&& out, spread how = spread::nodes) const {
    return Base::replicas(key, out, how);
  }
  template <class Out>
    requires std::convertible_to<Out, std::span<std::uint32_t>> ||
             std::convertible_to<Out, std::span<node_id>>
  constexpr replica_count replicas_of(std::uint64_t hash, Out&& out,
                                      spread how = spread::nodes) const {
    return Base::replicas_of(hash, out, how);
  }
  Name owner_if(any, any) const SYNOD_STORE_THE_RING;
  std::span<Name const> replicas(any, any, any = 0) const SYNOD_STORE_THE_RING;
  std::span<Name const> replicas_of(any, any, any = 0) const SYNOD_STORE_THE_RING;
  std::span<typename Base::node const> nodes() const SYNOD_STORE_THE_RING;
  void balance() const = delete;           // store the ring in a variable first
  void points() const = delete;            // store the ring in a variable first
  void zone_numbers() const = delete;      // store the ring in a variable first
  void candidates_of(any) const = delete;  // store the ring in a variable first
};

/// What a placement offers besides its algorithm: keys hashed, names instead of indices, replica
/// sets, and nodes however they are given. `Placement` derives from it and has `make` and `with` of
/// a `std::span<node const>` (and `using` for those here), `nodes()`, `owner_index_of(hash)`,
/// `candidates_of(hash)`, and `zone_numbers()` (of its nodes; null: no two share a zone) and
/// `zone_count()`; and the private members that `placement_options` calls.
template <class Placement, class Hash, class Name>
class placement_base {
  static_assert(detail::is_hash_policy<Hash>,
                "ring: hash policy lacks: "
                "static std::uint64_t hash(std::string_view bytes, std::uint64_t seed) noexcept "
                "(or it is not an empty type)");
  using listed_name = given_name<Name>;
  using listed_node = basic_ring_node<listed_name, given_text>;

 public:
  using hasher = Hash;
  using synod_error_type = named_error;
  template <class Base>
  using as_temporary = temporary_ring<Base, Name>;
  /// A node as it is kept and handed out.
  using node = basic_ring_node<Name>;

  /// `make` of a braced list; of nodes in any container; of names alone, each of weight 1.
  /// Where `make` takes something besides the nodes (`make_option`), so do these.
  static result<Placement> make(std::initializer_list<listed_node> nodes) noexcept {
    return make(std::span{nodes.begin(), nodes.size()});
  }
  template <node_list<Name> Nodes>
  static result<Placement> make(Nodes const& nodes) noexcept {
    return use_kept<Name>(nodes, [](std::span<node const> all) { return Placement::make(all); });
  }
  template <class P = Placement>
  static result<P> make(std::initializer_list<listed_node> nodes,
                        typename P::make_option const& option) noexcept {
    return make(std::span{nodes.begin(), nodes.size()}, option);
  }
  template <node_list<Name> Nodes, class P = Placement>
  static result<P> make(Nodes const& nodes, typename P::make_option const& option) noexcept {
    return use_kept<Name>(nodes, [&](std::span<node const> all) { return P::make(all, option); });
  }

  template <number_for<Name> Given>
  static result<Placement> make(std::initializer_list<Given> names) noexcept {
    return make(std::span{names.begin(), names.size()});
  }
  template <number_for<Name> Given, class P = Placement>
  static result<P> make(std::initializer_list<Given> names,
                        typename P::make_option const& option) noexcept {
    return make(std::span{names.begin(), names.size()}, option);
  }
  // In an `initializer_list` of a deduced type, arrays of characters would become pointers.
  template <std::size_t N>
  static result<Placement> make(given_text const (&&names)[N]) noexcept {
    return make(names);
  }
  template <std::size_t N, class P = Placement>
  static result<P> make(given_text const (&&names)[N],
                        typename P::make_option const& option) noexcept {
    return make(names, option);
  }

  template <class Wrong>
    requires(!node_list<Wrong, Name>)
  static takes_a_list_of_names_or_nodes make(Wrong const&) = delete;

  /// `with` of one node, and of such lists; of a name or several.
  template <class = void>  // so that `two_integers` takes precedence
  result<Placement> with(listed_node const& added) const& noexcept {
    node const one = added;
    return self().with(std::span{&one, 1});
  }
  template <class = void>
  result<Placement> with(listed_node const& added) && noexcept {
    node const one = added;
    return static_cast<Placement&&>(*this).with(std::span{&one, 1});
  }
  result<Placement> with(two_integers<Name>) const& SYNOD_TWO_INTEGERS;
  result<Placement> with(two_integers<Name>) && SYNOD_TWO_INTEGERS;
  result<Placement> with(std::initializer_list<listed_node> added) const& noexcept {
    return with(std::span{added.begin(), added.size()});
  }
  result<Placement> with(std::initializer_list<listed_node> added) && noexcept {
    return std::move(*this).with(std::span{added.begin(), added.size()});
  }
  result<Placement> with(name_for<Name> auto const& name) const& noexcept {
    return with(kept_node<Name>(name));
  }
  result<Placement> with(name_for<Name> auto const& name) && noexcept {
    return std::move(*this).with(kept_node<Name>(name));
  }
  template <std::size_t N>
    requires(N > 1)
  result<Placement> with(given_text const (&&names)[N]) const& noexcept {
    return with(names);
  }
  template <std::size_t N>
    requires(N > 1)
  result<Placement> with(given_text const (&&names)[N]) && noexcept {
    return std::move(*this).with(names);
  }
  template <node_list<Name> Nodes>
  result<Placement> with(Nodes const& added) const& noexcept {
    return use_kept<Name>(added, [&](std::span<node const> all) { return self().with(all); });
  }
  template <node_list<Name> Nodes>
  result<Placement> with(Nodes const& added) && noexcept {
    return use_kept<Name>(added, [&](std::span<node const> all) {
      return static_cast<Placement&&>(*this).with(all);
    });
  }

  template <class Wrong>
    requires(!std::convertible_to<Wrong const&, node> && !std::convertible_to<Wrong const&, Name> &&
             !std::convertible_to<Wrong const&, std::string_view> && !node_list<Wrong, Name> &&
             !number_for<Wrong, Name>)
  takes_a_list_of_names_or_nodes with(Wrong const&) const = delete;

  /// `with` of one node of some weight.
  template <class Given>
    requires std::convertible_to<Given const&, Name> || number_for<Given, Name>
  result<Placement> with(Given const& name, double weight) const& noexcept {
    return with(node{as_name<Name>(name), weight});
  }
  template <class Given>
    requires std::convertible_to<Given const&, Name> || number_for<Given, Name>
  result<Placement> with(Given const& name, double weight) && noexcept {
    return std::move(*this).with(node{as_name<Name>(name), weight});
  }
  result<Placement> with(number_for<Name> auto, integer_key auto) const& SYNOD_TWO_INTEGERS;
  result<Placement> with(number_for<Name> auto, integer_key auto) && SYNOD_TWO_INTEGERS;

  /// `without` of several nodes, in this order: all, or none and the error of the first that cannot
  /// go, with its index in the list.
  result<Placement> without(std::initializer_list<listed_name> names) const& noexcept {
    return placement_options::without<Name>(self(), names, false);
  }
  result<Placement> without(std::initializer_list<listed_name> names) && noexcept {
    return placement_options::without<Name>(static_cast<Placement&&>(*this), names, false);
  }
  template <name_list<Name> Names>
  result<Placement> without(Names const& names) const& noexcept {
    return placement_options::without<Name>(self(), names, false);
  }
  template <name_list<Name> Names>
  result<Placement> without(Names const& names) && noexcept {
    return placement_options::without<Name>(static_cast<Placement&&>(*this), names, false);
  }
  template <number_for<Name> Given>
  result<Placement> without(std::initializer_list<Given> names, auto... empty) const noexcept {
    return without(std::span{names.begin(), names.size()}, empty...);
  }

  /// By an integer, or by an array of characters that need not end with a zero.
  constexpr result<Placement> without(raw_name<Name> auto const& name,
                                      auto... empty) const& noexcept {
    return self().without(as_name<Name>(name), empty...);
  }
  constexpr result<Placement> without(raw_name<Name> auto const& name, auto... empty) && noexcept {
    return static_cast<Placement&&>(*this).without(as_name<Name>(name), empty...);
  }
  constexpr std::uint32_t index_of(raw_name<Name> auto const& name) const noexcept {
    return self().index_of(as_name<Name>(name));
  }

  /// `without` that may remove the last node. What is left keeps its options for the next `with`.
  result<Placement> without(Name name, allow_empty_t) const& noexcept {
    if (size() == 1 && self().index_of(name) == 0) return placement_options::without_nodes(self());
    return self().without(name);
  }
  result<Placement> without(Name name, allow_empty_t) && noexcept {
    return size() == 1 ? without(name, allow_empty) : static_cast<Placement&&>(*this).without(name);
  }
  template <name_list<Name> Names = std::initializer_list<listed_name>>
  result<Placement> without(Names const& names, allow_empty_t) const& noexcept {
    return placement_options::without<Name>(self(), names, true);
  }
  template <name_list<Name> Names = std::initializer_list<listed_name>>
  result<Placement> without(Names const& names, allow_empty_t) && noexcept {
    return placement_options::without<Name>(static_cast<Placement&&>(*this), names, true);
  }

  /// The next placement, which has exactly the listed nodes, weights and zones, and the same
  /// options. It takes the lists that `make` takes, with the same errors; with `allow_empty`, the
  /// list may be empty. docs/placements.md describes what each algorithm keeps of its history.
  result<Placement> with_only(std::span<node const> listed,
                              std::same_as<allow_empty_t> auto... empty) const noexcept {
    if (sizeof...(empty) != 0 && listed.empty()) return placement_options::without_nodes(self());
    return placement_options::remake(self(), listed);
  }
  template <node_list<Name> Nodes>
  result<Placement> with_only(Nodes const& listed,
                              std::same_as<allow_empty_t> auto... empty) const noexcept {
    return use_kept<Name>(listed,
                          [&](std::span<node const> all) { return with_only(all, empty...); });
  }
  result<Placement> with_only(std::initializer_list<listed_node> listed,
                              std::same_as<allow_empty_t> auto... empty) const noexcept {
    return with_only(std::span{listed.begin(), listed.size()}, empty...);
  }
  template <number_for<Name> Given>
  result<Placement> with_only(std::initializer_list<Given> names,
                              std::same_as<allow_empty_t> auto... empty) const noexcept {
    return with_only(std::span{names.begin(), names.size()}, empty...);
  }
  template <std::size_t N>
  result<Placement> with_only(given_text const (&&names)[N],
                              std::same_as<allow_empty_t> auto... empty) const noexcept {
    return with_only(names, empty...);
  }

  /// Where a key is in the hash space. Text is hashed as its characters, bytes as they are,
  /// integers as eight little-endian bytes (hash/detail/policy.hpp).
  template <key_like Key>
  static constexpr std::uint64_t hash_of(Key const& key) noexcept {
    static_assert(sizeof(key_check<Placement, Key>) != 0);
    if constexpr (hashable_key<Key>) {
      return hash_key<Hash>(key, 0);
    } else {
      return 0;  // reported above
    }
  }

  /// The name of the node that a key, or a hash, belongs to; where there are no nodes, `Name{}`.
  template <key_like Key>
  constexpr Name owner(Key const& key) const& noexcept {
    static_assert(sizeof(key_check<Placement, Key>) != 0);
    return owner_of(hash_of(key));
  }
  /// Of a placement that is about to vanish: a text of its own.
  template <key_like Key>
  constexpr owned_name<Name> owner(Key const& key) const&& {
    static_assert(sizeof(key_check<Placement, Key>) != 0);
    return owner(key);
  }
  template <class Wrong>
    requires(!key_like<Wrong>)
  takes_a_key_of_text_bytes_or_an_integer owner(Wrong const&) const = delete;
  constexpr Name owner_of(std::uint64_t hash) const& noexcept {
    std::uint32_t const index = self().owner_index_of(hash);
    return index == no_node ? Name{} : self().nodes()[index].name;
  }
  constexpr owned_name<Name> owner_of(std::uint64_t hash) const&& { return owner_of(hash); }
  /// Its index in `nodes()`, for tables of the caller's own beside them.
  template <key_like Key>
  constexpr std::uint32_t owner_index(Key const& key) const noexcept {
    static_assert(sizeof(key_check<Placement, Key>) != 0);
    return self().owner_index_of(hash_of(key));
  }

  /// The first of the key's replicas whose name `is_healthy` accepts, so the owner if possible;
  /// nothing if it accepts no node. It may be called several times for a node.
  template <key_like Key, predicate_of<Name> IsHealthy>
  constexpr std::optional<Name> owner_if(Key const& key, IsHealthy&& is_healthy) const& {
    static_assert(sizeof(key_check<Placement, Key>) != 0);
    auto const nodes = self().nodes();
    std::uint32_t const index = owner_index_if(self(), hash_of(key), [&](std::uint32_t i) {
      return static_cast<bool>(is_healthy(Name{nodes[i].name}));
    });
    if (index == no_node) return std::nullopt;
    return nodes[index].name;
  }
  Name owner_if(auto const&, auto&&) const&& SYNOD_STORE_THE_RING;

  /// The replica set of a key, lazily: `count` nodes, the owner first. Where there are too few
  /// nodes (or zones), all there can be and a shortfall. Not for a placement about to vanish.
  template <key_like Key>
  constexpr auto replicas(Key const& key, std::size_t count,
                          spread how = spread::nodes) const& noexcept {
    static_assert(sizeof(key_check<Placement, Key>) != 0);
    return replicas_of(hash_of(key), count, how);
  }
  template <key_like Key>
  constexpr auto replicas(Key const& key, replication rule) const& noexcept {
    static_assert(sizeof(key_check<Placement, Key>) != 0);
    return replicas_of(hash_of(key), rule);
  }
  constexpr auto replicas_of(std::uint64_t hash, replication rule) const& noexcept {
    return replicas_of(hash, rule.count, rule.how);
  }
  constexpr auto replicas_of(std::uint64_t hash, std::size_t count,
                             spread how = spread::nodes) const& noexcept {
    return replica_walk<decltype(self().candidates_of(hash)), Name>{
        [&] { return self().owner_index_of(hash); }, [&] { return source(hash, how); },
        self().nodes().data(), available(count, how)};
  }
  std::span<Name const> replicas(auto const&, std::size_t,
                                 spread = {}) const&& SYNOD_STORE_THE_RING;
  std::span<Name const> replicas(auto const&, replication) const&& SYNOD_STORE_THE_RING;
  std::span<Name const> replicas_of(std::uint64_t, std::size_t,
                                    spread = {}) const&& SYNOD_STORE_THE_RING;
  std::span<Name const> replicas_of(std::uint64_t, replication) const&& SYNOD_STORE_THE_RING;

  /// The same into a span, as names or as indices in `nodes()`: fills its first `found` elements
  /// and leaves the rest alone.
  template <key_like Key>
  constexpr replica_count replicas(Key const& key, std::span<Name> out,
                                   spread how = spread::nodes) const& noexcept {
    static_assert(sizeof(key_check<Placement, Key>) != 0);
    return replicas_of(hash_of(key), out, how);
  }
  template <key_like Key>
  constexpr replica_count replicas(Key const& key, std::span<std::uint32_t> out,
                                   spread how = spread::nodes) const noexcept {
    static_assert(sizeof(key_check<Placement, Key>) != 0);
    return replicas_of(hash_of(key), out, how);
  }
  constexpr replica_count replicas_of(std::uint64_t hash, std::span<Name> out,
                                      spread how = spread::nodes) const& noexcept {
    return put_replicas(hash, out.size(), how, [out, this](std::size_t i, std::uint32_t index) {
      out[i] = self().nodes()[index].name;
    });
  }
  constexpr replica_count replicas_of(std::uint64_t hash, std::span<std::uint32_t> out,
                                      spread how = spread::nodes) const noexcept {
    return put_replicas(hash, out.size(), how,
                        [out](std::size_t i, std::uint32_t index) { out[i] = index; });
  }

  replica_count replicas(auto const&, std::span<std::string_view>,
                         spread = {}) const&& SYNOD_STORE_THE_RING;
  replica_count replicas_of(std::uint64_t, std::span<std::string_view>,
                            spread = {}) const&& SYNOD_STORE_THE_RING;

  /// Number of nodes.
  constexpr std::size_t size() const noexcept { return self().nodes().size(); }
  constexpr bool empty() const noexcept { return size() == 0; }

 private:
  constexpr Placement const& self() const noexcept { return static_cast<Placement const&>(*this); }

  constexpr replica_count put_replicas(std::uint64_t hash, std::size_t asked, spread how,
                                       auto put) const noexcept {
    replica_count const count = available(asked, how);
    if (count.found == 1) {
      put(0, self().owner_index_of(hash));
    } else if (count.found > 1) {
      put_several(hash, count.found, how, put);
    }
    return count;
  }
  constexpr void put_several(std::uint64_t hash, std::size_t count, spread how,
                             auto put) const noexcept {
    auto const from = source(hash, how);
    if (count > few_replicas) return for_many_replicas(from, count, put);
    std::uint32_t indices[few_replicas];
    fill_replicas(from, {indices, count});
    for (std::size_t i = 0; i < count; ++i) put(i, indices[i]);
  }

  constexpr auto source(std::uint64_t hash, spread how) const noexcept {
    return replica_source<decltype(self().candidates_of(hash))>{
        .start = self().candidates_of(hash),
        .nodes = static_cast<std::uint32_t>(size()),
        .zones = static_cast<std::uint32_t>(self().zone_count()),
        .relaxes = how == spread::zones_first,
        .zone_of = how == spread::nodes ? nullptr : self().zone_numbers(),
        .rare = placement_options::rare(self(), hash)};
  }
  constexpr replica_count available(std::size_t asked, spread how) const noexcept {
    std::size_t const there = how == spread::zones ? self().zone_count() : size();
    std::size_t const found = std::min(asked, there);
    return {found, asked - found};
  }
};

}  // namespace detail
}  // namespace synod::inline SYNOD_ABI
