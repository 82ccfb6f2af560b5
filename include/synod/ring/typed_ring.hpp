// SPDX-License-Identifier: BSL-1.0
// A placement of keys on the user's own node objects (docs/rings.md).
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <source_location>
#include <span>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/result.hpp"
#include "synod/ring/detail/any_placement.hpp"
#include "synod/ring/detail/mapped_walk.hpp"
#include "synod/ring/hash_members.hpp"
#include "synod/ring/hash_ring.hpp"
#include "synod/ring/placement.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

struct ring_state;

template <class Node, auto Projection>
using projected_type = std::remove_cvref_t<std::invoke_result_t<decltype(Projection), Node const&>>;

template <class Node, auto Projection>
constexpr bool is_numbered_by() noexcept {
  using projected = projected_type<Node, Projection>;
  if constexpr (std::same_as<projected, node_id> || std::same_as<projected, numbered_node> ||
                integer_key<projected>) {
    return true;
  } else {
    static_assert(text_key<projected> || std::convertible_to<projected, ring_node>,
                  "typed_ring: the projection must return text, an integer, a node_id, a ring_node "
                  "or a numbered_node");
    return false;
  }
}

template <class Node, auto Projection>
using default_placement =
    std::conditional_t<is_numbered_by<Node, Projection>(), numbered_hash_ring, hash_ring>;

}  // namespace detail

/// Holds the user's nodes beside a `Placement` of their names, and has exactly its owners.
/// `Projection` is a member pointer or a function that returns a node's name, or its `ring_node` or
/// `numbered_node` with weight and zone. It is called once, when the node is added.
///
/// Immutable and thread-safe. A node is never copied after it was added: it keeps its address in
/// all copies and successors of the ring, and lives as long as one of them holds it. Errors are
/// those of `Placement`; building may also throw what allocating, the projection or moving a node
/// throws.
template <class Node, auto Projection,
          placement Placement = detail::default_placement<Node, Projection>>
class typed_ring {
 public:
  using node = Node;
  using name_type = decltype(Placement::node::name);
  using placement_type = Placement;
  using hasher = typename Placement::hasher;
  using synod_error_type = named_error;
  /// What `->` of a temporary `result` points to.
  template <class Base>
  struct as_temporary : detail::temporary_ring<Base, Node> {
    using as_temporary::temporary_ring::temporary_ring;
    SYNOD_CALL_ON_RVALUE(placement)
    Node const& owner(detail::unused_argument) const SYNOD_STORE_THE_RING;
    Node const& owner_of(detail::unused_argument) const SYNOD_STORE_THE_RING;
    Node const* find(detail::unused_argument) const SYNOD_STORE_THE_RING;
    Node const& operator[](std::size_t) const SYNOD_STORE_THE_RING;
  };

  /// Has no nodes, so looking up an owner is a contract violation.
  typed_ring() = default;

  /// Moves the nodes out of an rvalue container, and otherwise copies them. `option` is that of
  /// `Placement::make`.
  template <class Nodes>
    requires requires(Nodes& all) { std::begin(all); }
  static result<typed_ring> make(Nodes&& nodes) {
    return build(entries_of(std::forward<Nodes>(nodes)));
  }
  static result<typed_ring> make(std::initializer_list<Node> nodes) {
    return build(entries_of(nodes));
  }
  template <class Nodes = std::initializer_list<Node>, class P = Placement>
  static result<typed_ring> make(Nodes&& nodes, typename P::make_option const& option) {
    return build(entries_of(std::forward<Nodes>(nodes)), option);
  }

  /// On an rvalue, `with`, `without` and `replaced` work in place where `Placement` does.
  result<typed_ring> with(Node added) const& { return typed_ring{*this}.with(std::move(added)); }
  result<typed_ring> with(Node added) && {
    entry_ptr const one = std::make_shared<entry const>(std::move(added));
    return become([&](Placement&& from) { return std::move(from).with(one->view()); }, {&one, 1});
  }
  /// Adds all of them or none. Moves or copies them as `make` does.
  template <class Nodes>
    requires(!std::convertible_to<Nodes, Node> && requires(Nodes& all) { std::begin(all); })
  result<typed_ring> with(Nodes&& added) const& {
    return typed_ring{*this}.with(std::forward<Nodes>(added));
  }
  template <class Nodes>
    requires(!std::convertible_to<Nodes, Node> && requires(Nodes& all) { std::begin(all); })
  result<typed_ring> with(Nodes&& added) && {
    auto const all = entries_of(std::forward<Nodes>(added));
    std::vector<node_view> const views = views_of(all);
    return become([&](Placement&& from) { return std::move(from).with(std::span{views}); }, all);
  }
  template <std::same_as<Node> Same>
  result<typed_ring> with(std::initializer_list<Same> added) const
    requires std::copy_constructible<Node>
  {
    return with(std::span{added.begin(), added.size()});
  }

  /// Takes one name or several, and then perhaps `allow_empty`.
  result<typed_ring> without(name_type name) const& { return typed_ring{*this}.without(name); }
  result<typed_ring> without(name_type name) && {
    return become([&](Placement&& from) { return std::move(from).without(name); }, {});
  }
  template <class Names = std::initializer_list<detail::given_name<name_type>>, class... AllowEmpty>
  result<typed_ring> without(Names const& names, AllowEmpty... empty) const&
    requires requires(Placement const& from) { from.without(names, empty...); }
  {
    return typed_ring{*this}.without(names, empty...);
  }
  template <class Names = std::initializer_list<detail::given_name<name_type>>, class... AllowEmpty>
  result<typed_ring> without(Names const& names, AllowEmpty... empty) &&
    requires requires(Placement const& from) { from.without(names, empty...); }
  {
    return become([&](Placement&& from) { return std::move(from).without(names, empty...); }, {});
  }
  template <detail::number_for<name_type> Given>
  result<typed_ring> without(std::initializer_list<Given> names, auto... empty) const {
    return without(std::span{names.begin(), names.size()}, empty...);
  }

  /// The next ring, which has exactly these nodes, as of `Placement::with_only`. It moves or copies
  /// them as `make` does. If nodes have `==`, an equal node that is already there keeps its object.
  template <class Nodes = std::initializer_list<Node>>
    requires requires(Nodes& all) { std::begin(all); }
  result<typed_ring> with_only(Nodes&& listed, std::same_as<allow_empty_t> auto... empty) const {
    return relisted(entries_of(std::forward<Nodes>(listed)), empty...);
  }

  /// Replaces the node of the same name, and applies its weight and zone if `Projection` gives
  /// them. Errors: `unknown`; those of `Placement` for the weight.
  result<typed_ring> replaced(Node changed) const& {
    return typed_ring{*this}.replaced(std::move(changed));
  }
  result<typed_ring> replaced(Node changed) && {
    description const wanted = describe(changed);
    std::uint32_t const index = placement_.index_of(wanted.name);
    if (index == no_node) return detail::unknown_node(name_type{wanted.name});
    node_view const old = placement_.nodes()[index];
    bool const is_reweighted = has_weights && old.weight != wanted.weight;
    if ((has_weights && old.zone != wanted.zone) ||
        (is_reweighted && !weighted_placement<Placement>))
      return redescribed(index, std::move(changed));
    entry_ptr const one = std::make_shared<entry const>(std::move(changed), *table_.get()[index]);
    if constexpr (weighted_placement<Placement>) {
      auto const reweight = [&](Placement&& from) {
        return std::move(from).reweighted(one->view().name, wanted.weight);
      };
      if (is_reweighted) return become(reweight, {&one, 1});
    }
    return successor(result<Placement>{placement_}, {&one, 1});
  }

  /// `key` is text, bytes, an integer, or what `hash_members` takes.
  template <class Key>
  static constexpr std::uint64_t hash_of(Key const& key) noexcept {
    static_assert(sizeof(detail::key_check<Placement, Key>) != 0);
    if constexpr (hashable_key<Key>) {
      return hash_key<hasher>(key);
    } else if constexpr (detail::has_mistyped_key_hook<Key>) {
      return 0;  // reported above
    } else {
      return hash_key<hasher>(hash_members(key));
    }
  }
  template <class Key>
  Node const& owner(Key const& key,
                    std::source_location by = std::source_location::current()) const& noexcept {
    static_assert(sizeof(detail::key_check<Placement, Key>) != 0);
    return owner_of(hash_of(key), by);
  }
  Node const& owner_of(std::uint64_t hash,
                       std::source_location by = std::source_location::current()) const& noexcept {
    std::uint32_t const index = placement_.owner_index_of(hash);
    SYNOD_EXPECTS_OF(by, index != no_node, "typed_ring: no nodes");
    return table_.get()[index]->value;
  }
  /// The first of the key's replicas that `is_healthy` accepts, so the owner if possible; null if
  /// it accepts no node. It may be called several times for a node.
  template <class Key, detail::predicate_of<Node const&> IsHealthy>
  Node const* owner_if(Key const& key, IsHealthy&& is_healthy) const& {
    static_assert(sizeof(detail::key_check<Placement, Key>) != 0);
    std::uint32_t const index = detail::owner_index_if(
        placement_, hash_of(key),
        [&](std::uint32_t i) { return static_cast<bool>(is_healthy(table_.get()[i]->value)); });
    return index == no_node ? nullptr : &table_.get()[index]->value;
  }
  /// A lazy range of `Node const&`, the owner first, with `size()` and `shortfall()`.
  template <class Key>
  auto replicas(Key const& key, std::size_t count, spread how = spread::nodes) const& noexcept {
    static_assert(sizeof(detail::key_check<Placement, Key>) != 0);
    return replicas_of(hash_of(key), count, how);
  }
  template <class Key>
  auto replicas(Key const& key, replication rule) const& noexcept {
    static_assert(sizeof(detail::key_check<Placement, Key>) != 0);
    return replicas_of(hash_of(key), rule);
  }
  auto replicas_of(std::uint64_t hash, replication rule) const& noexcept {
    return replicas_of(hash, rule.count, rule.how);
  }
  auto replicas_of(std::uint64_t hash, std::size_t count,
                   spread how = spread::nodes) const& noexcept {
    return detail::mapped_walk{placement_.replicas_of(hash, count, how), at_index{table_.get()}};
  }

  /// Indices for `operator[]`; `no_node` if there is none.
  template <class Key>
  std::uint32_t owner_index(Key const& key) const noexcept {
    static_assert(sizeof(detail::key_check<Placement, Key>) != 0);
    return owner_index_of(hash_of(key));
  }
  std::uint32_t owner_index_of(std::uint64_t hash) const noexcept {
    return placement_.owner_index_of(hash);
  }
  template <class Given = name_type>
  std::uint32_t index_of(Given const& name) const noexcept {
    return placement_.index_of(name);
  }
  template <class Key>
  replica_count replicas(Key const& key, std::span<std::uint32_t> out,
                         spread how = spread::nodes) const noexcept {
    static_assert(sizeof(detail::key_check<Placement, Key>) != 0);
    return placement_.replicas_of(hash_of(key), out, how);
  }
  replica_count replicas_of(std::uint64_t hash, std::span<std::uint32_t> out,
                            spread how = spread::nodes) const noexcept {
    return placement_.replicas_of(hash, out, how);
  }
  /// Each node's name and share, if `Placement` knows them.
  auto balance() const& noexcept
    requires requires(Placement const& names) { names.balance(); }
  {
    return placement_.balance();
  }

  /// A range of `Node const&`, in the order of `placement().nodes()`.
  auto nodes() const& noexcept {
    return detail::mapped_walk{std::span<entry_ptr const>{table_.get(), size()}, at_entry{}};
  }
  /// The results of a temporary ring would dangle.
  Node const& owner(auto const&) const&& SYNOD_STORE_THE_RING;
  Node const* owner_if(auto const&, auto&&) const&& SYNOD_STORE_THE_RING;
  Node const& owner_of(std::uint64_t) const&& SYNOD_STORE_THE_RING;
  std::span<Node const> replicas(auto const&, std::size_t,
                                 spread = {}) const&& SYNOD_STORE_THE_RING;
  std::span<Node const> replicas(auto const&, replication) const&& SYNOD_STORE_THE_RING;
  std::span<Node const> replicas_of(std::uint64_t, std::size_t,
                                    spread = {}) const&& SYNOD_STORE_THE_RING;
  std::span<Node const> replicas_of(std::uint64_t, replication) const&& SYNOD_STORE_THE_RING;
  std::span<Node const> nodes() const&& SYNOD_STORE_THE_RING;
  void balance() const&& = delete;
  Node const* find(name_type) const&& SYNOD_STORE_THE_RING;
  Node const* find(detail::raw_name<name_type> auto const&) const&& SYNOD_STORE_THE_RING;
  Node const& operator[](std::size_t) const&& SYNOD_STORE_THE_RING;

  /// Null if no node has this name.
  Node const* find(name_type name) const& noexcept {
    std::uint32_t const index = placement_.index_of(name);
    return index == no_node ? nullptr : &table_.get()[index]->value;
  }
  Node const* find(detail::raw_name<name_type> auto const& name) const& noexcept {
    return find(detail::as_name<name_type>(name));
  }
  /// For an index, as from a batched lookup.
  Node const& operator[](std::size_t index) const& noexcept {
    SYNOD_EXPECTS(index < size(), "typed_ring: no node has this index");
    return table_.get()[index]->value;
  }
  std::size_t size() const noexcept { return table_ ? placement_.size() : 0; }
  bool empty() const noexcept { return size() == 0; }
  Placement const& placement() const& noexcept { return placement_; }
  Placement placement() const&& noexcept { return placement_; }

  /// Equal placements; and equal nodes, if they can be compared. A template, so that a program's
  /// own operator takes precedence.
  template <std::derived_from<typed_ring> Same>
  friend bool operator==(typed_ring const& a, Same const& b) {
    if (a.placement_ != b.placement_) return false;
    if constexpr (std::equality_comparable<Node>) {
      for (std::size_t i = 0; i < a.size(); ++i) {
        if (a[i] != b[i]) return false;
      }
    }
    return true;
  }

 private:
  friend detail::ring_state;

  using node_view = basic_ring_node<name_type>;
  using description =
      std::conditional_t<std::same_as<name_type, node_id>, numbered_node, ring_node>;

  struct entry {
    explicit entry(Node given)
        : value(std::move(given)),
          described(std::make_shared<description const>(describe(value))) {}
    entry(Node given, entry const& replaced)
        : value(std::move(given)), described(replaced.described) {}
    node_view view() const noexcept { return *described; }

    Node value;
    // As the name was first added: a `static_ring` refers to these texts.
    std::shared_ptr<description const> described;
  };
  using entry_ptr = std::shared_ptr<entry const>;

  struct at_index {
    entry_ptr const* table = nullptr;
    Node const& operator()(auto const& at) const noexcept { return table[at.index()]->value; }
  };
  struct at_entry {
    Node const& operator()(auto const& at) const noexcept { return (*at)->value; }
  };

  using projected = detail::projected_type<Node, Projection>;
  /// Whether `Projection` gives weights and zones. If not, a loaded ring may still have them.
  static constexpr bool has_weights =
      !integer_key<projected> && !text_key<projected> && !std::same_as<projected, node_id>;

  static description describe(Node const& one) {
    if constexpr (integer_key<projected>) {
      return {detail::as_name<node_id>(std::invoke(Projection, one))};
    } else if constexpr (!has_weights) {
      return {std::invoke(Projection, one)};
    } else {
      return std::invoke(Projection, one);
    }
  }
  template <class Nodes>
  static std::vector<entry_ptr> entries_of(Nodes&& nodes) {
    constexpr bool owns = !std::is_reference_v<Nodes> && requires { nodes.get_allocator(); };
    std::vector<entry_ptr> all;
    for (auto&& each : nodes) {
      using passed =
          std::conditional_t<owns, std::remove_reference_t<decltype(each)>&&, decltype(each)>;
      all.push_back(std::make_shared<entry const>(static_cast<passed>(each)));
    }
    return all;
  }
  static std::vector<node_view> views_of(std::vector<entry_ptr> const& all) {
    std::vector<node_view> views;
    views.reserve(all.size());
    for (entry_ptr const& each : all) views.push_back(each->view());
    return views;
  }

  /// `replaced`, for a change that only the whole list can express.
  result<typed_ring> redescribed(std::uint32_t index, Node changed) const {
    entry_ptr const one = std::make_shared<entry const>(std::move(changed));
    std::vector<node_view> views(placement_.nodes().begin(), placement_.nodes().end());
    views[index] = one->view();
    std::span<node_view const> const listed{views};
    result<Placement> placed = [&] {
      if constexpr (requires { placement_.with_only(listed); }) {
        return placement_.with_only(listed);
      } else {  // a user's placement
        return result<Placement>{
            error{errc::bad_input,
                  "typed_ring: this placement cannot change a node's weight or zone", 0}};
      }
    }();
    if (!placed) return detail::caused_by(placed.error(), views[index].name);
    return successor(std::move(placed), {&one, 1});
  }
  result<typed_ring> relisted(std::vector<entry_ptr> all, auto... empty) const {
    std::vector<node_view> views = views_of(all);
    for (std::size_t i = 0; i < all.size(); ++i) {
      std::uint32_t const index = placement_.index_of(views[i].name);
      if (index == no_node) continue;
      node_view const old = placement_.nodes()[index];
      if (!has_weights) views[i] = {views[i].name, old.weight, old.zone};
      if constexpr (std::equality_comparable<Node>) {
        if (old.zone != views[i].zone || !((*this)[index] == all[i]->value)) continue;
        views[i] = {old.name, views[i].weight, old.zone};  // the listed object's texts go with it
        all[i] = table_.get()[index];
      }
    }
    return successor(placement_.with_only(std::span<node_view const>{views}, empty...), all);
  }

  static result<typed_ring> build(std::vector<entry_ptr> const& all, auto const&... option) {
    std::vector<node_view> const views = views_of(all);
    return typed_ring{}.successor(Placement::make(std::span<node_view const>{views}, option...),
                                  all);
  }
  /// Consumes this ring, unless `change` of its placement fails.
  result<typed_ring> become(auto change, std::span<entry_ptr const> added) {
    std::span<entry_ptr const> const old{table_.get(), size()};
    result<typed_ring> next = assemble(change(std::move(placement_)), old, added);
    if (next) *this = {};
    return next;
  }
  result<typed_ring> successor(result<Placement>&& placed, std::span<entry_ptr const> added) const {
    return assemble(std::move(placed), {table_.get(), size()}, added);
  }
  static result<typed_ring> assemble(result<Placement>&& placed, std::span<entry_ptr const> old,
                                     std::span<entry_ptr const> added) {
    if (!placed) return placed.error();
    typed_ring next;
    next.placement_ = std::move(placed).value();
    auto const nodes = next.placement_.nodes();
    // Not `reset(new ...[])`: if `reset` throws, g++ 12 destroys the elements twice.
    next.table_ = std::make_unique<entry_ptr[]>(nodes.size());
    entry_ptr* const table = next.table_.get();
    std::size_t missing = nodes.size();
    for (std::span<entry_ptr const> const some : {added, old}) {
      std::uint32_t expected = 0;  // most nodes keep their order, which saves the search
      for (std::size_t i = 0; i < some.size() && missing > 0; ++i) {
        name_type const name = some[i]->view().name;
        bool const is_next = expected < nodes.size() && nodes[expected].name == name;
        std::uint32_t const index = is_next ? expected : next.placement_.index_of(name);
        if (index == no_node) continue;
        if (!table[index]) {
          table[index] = some[i];
          --missing;
        }
        expected = index + 1;
      }
    }
    return next;
  }

  Placement placement_;
  std::shared_ptr<entry_ptr[]> table_;  // by the placement's indices
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
