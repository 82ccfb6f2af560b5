// SPDX-License-Identifier: BSL-1.0
// What each placement has besides its nodes, as numbers:
//
// | placement          | words                                                         |
// |--------------------|---------------------------------------------------------------|
// | hash, thinned ring | points per node, unless it is the default                     |
// | Maglev, Envoy      | the members of their options                                  |
// | token ring         | each token, and the index of its node                         |
// | anchor             | capacity; buckets that have been used; removed ones, in order |
#pragma once

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/result.hpp"
#include "synod/ring/anchor.hpp"
#include "synod/ring/detail/ring_record.hpp"
#include "synod/ring/envoy_ring.hpp"
#include "synod/ring/maglev.hpp"
#include "synod/ring/plan.hpp"

namespace synod::inline SYNOD_ABI::detail {

inline constexpr error ring_of_another_type{
    errc::bad_option, "load_ring: this ring was saved with another algorithm or hash", 0};

template <class P, class Option>
concept made_with = std::same_as<typename P::make_option, Option>;

struct ring_state {
  using words = std::vector<std::uint64_t>;

  template <class P>
  static ring_record<name_of_t<P>> record_of(P const& ring) {
    return {{ring.nodes().begin(), ring.nodes().end()}, words_of(ring), fingerprint_of(ring)};
  }

  template <class P>
  static result<P> restore(ring_record<name_of_t<P>> record) {
    bool const is_empty = record.nodes.empty();
    name_of_t<P> placeholder{};  // options are set, and checked, only together with a node
    if constexpr (text_key<name_of_t<P>>) placeholder = "placeholder";
    if (is_empty) record.nodes.push_back({placeholder});
    result<P> made = make<P>(record.nodes, record.state);
    if (made && is_empty) made = placement_options::without_nodes(*made);
    if (made && (words_of(*made) != record.state || fingerprint_of(*made) != record.fingerprint))
      return ring_of_another_type;
    return made;
  }

  /// A typed ring of `names`, with its objects from `nodes`.
  template <class Typed, class Nodes>
  static result<Typed> attach(typename Typed::placement_type const& names, Nodes&& nodes) {
    auto const all = Typed::entries_of(std::forward<Nodes>(nodes));
    std::vector<bool> is_given(names.size());
    for (std::size_t i = 0; i < all.size(); ++i) {
      std::uint32_t const index = names.index_of(all[i]->view().name);
      if (index == no_node) continue;
      error_name const name = printable_name(all[i]->view().name);
      if (is_given[index])
        return named_error{{errc::duplicate, "ring: duplicate node name", i}, name};
      if (Typed::has_weights && all[i]->view() != names.nodes()[index])
        return named_error{
            {errc::bad_input, "load_ring: an object's weight or zone is not the saved one", i},
            name};
      is_given[index] = true;
    }
    for (std::size_t i = 0; i < names.size(); ++i) {
      if (!is_given[i])
        return node_error(errc::unknown, "load_ring: no object has a saved node's name",
                          names.nodes(), i);
    }
    return Typed{}.successor(names, all);
  }

 private:
  /// By behavior, so that it covers users' own hashes and placements.
  template <class P>
  static std::uint64_t fingerprint_of(P const& ring) {
    std::uint64_t sum = P::hasher::hash("synod", 0);
    splitmix64 hashes{0};
    for (int i = 0; i < 1024; ++i) sum = mix64(sum + ring.owner_index_of(hashes()));
    if constexpr (interval_placement<P>) {
      for (auto at = points_in_order(ring); !at.done(); at.advance())
        sum = mix64(sum + (*at).point) + (*at).node;
    }
    return sum;
  }

  template <class P>
  static words words_of([[maybe_unused]] P const& ring) {
    words all;
    if constexpr (made_with<P, ring_options>) {
      if (ring.made_with() != ring_options{}) all.push_back(ring.made_with().points_per_node);
    } else if constexpr (made_with<P, maglev_options>) {
      return {ring.made_with().slots, ring.made_with().normalised};
    } else if constexpr (made_with<P, envoy_ring_options>) {
      auto const [least, most, normalised] = ring.made_with();
      return {least, most, normalised};
    } else if constexpr (made_with<P, std::span<ring_point const>>) {
      for (auto at = ring.points(); !at.done(); at.advance()) {
        all.push_back((*at).point);
        all.push_back((*at).node);
      }
    }
    return all;
  }
  template <class Hash, class Name>
  static words words_of(basic_anchor<Hash, Name> const& ring) {
    anchor_view const view = ring.table_.view();
    std::uint32_t used = view.count;
    while (used > ring.size() && view.buckets[used - 1].left == used - 1) --used;
    words all(2 + used - ring.size());
    all[0] = ring.capacity();
    all[1] = used;
    for (std::uint32_t bucket = 0; bucket < used; ++bucket) {
      if (!view.works(bucket)) all[1 + used - view.buckets[bucket].left] = bucket;
    }
    return all;
  }

  /// Words that are missing or out of range fail the comparison in `restore`.
  template <class P>
  static result<P> make(std::span<typename P::node const> nodes,
                        [[maybe_unused]] words const& state) {
    if constexpr (made_with<P, ring_options>) {
      if (state.size() == 1) return P::make(nodes, {static_cast<std::uint32_t>(state[0])});
    } else if constexpr (made_with<P, maglev_options>) {
      if (state.size() == 2) return P::make(nodes, {state[0], state[1] != 0});
    } else if constexpr (made_with<P, envoy_ring_options>) {
      if (state.size() == 3) return P::make(nodes, {state[0], state[1], state[2] != 0});
    } else if constexpr (made_with<P, std::span<ring_point const>>) {
      std::vector<ring_point> tokens;
      for (std::size_t i = 1; i < state.size(); i += 2)
        tokens.push_back({state[i - 1], static_cast<std::uint32_t>(state[i])});
      if (!tokens.empty()) return P::make(nodes, std::span<ring_point const>{tokens});
    } else if constexpr (std::same_as<P, basic_anchor<typename P::hasher, name_of_t<P>>>) {
      if (state.size() >= 2) return make_anchor<P>(nodes, state);
    }
    if (!state.empty()) return ring_of_another_type;
    return P::make(nodes);
  }

  template <class P>
  static result<P> make_anchor(std::span<typename P::node const> nodes, words const& state) {
    std::uint64_t const capacity = state[0];
    std::size_t const used = nodes.size() + state.size() - 2;
    if (capacity > max_ring_nodes || used > (capacity == 0 ? max_ring_nodes : capacity))
      return ring_of_another_type;
    std::vector<std::uint32_t> removed;
    std::vector<bool> is_removed(used);
    for (std::uint64_t const bucket : std::span{state}.subspan(2)) {
      if (bucket >= used || is_removed[static_cast<std::size_t>(bucket)])
        return ring_of_another_type;
      is_removed[removed.emplace_back(static_cast<std::uint32_t>(bucket))] = true;
    }
    result<P> made = P::place(nodes, static_cast<std::uint32_t>(capacity));
    if (!made || removed.empty()) return made;
    anchor_table whole;
    if (!whole.build(static_cast<std::uint32_t>(used), static_cast<std::uint32_t>(capacity)) ||
        !made->table_.remove_from(whole, removed) || !made->index_zones())
      return ring_out_of_memory;
    return made;
  }
};

}  // namespace synod::inline SYNOD_ABI::detail
