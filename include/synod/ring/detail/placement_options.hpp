// SPDX-License-Identifier: BSL-1.0
// How `placement_base` reaches the private members of a placement.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <type_traits>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/ring/detail/node_list.hpp"
#include "synod/ring/detail/node_removal.hpp"
#include "synod/ring/detail/rare_points.hpp"
#include "synod/ring/detail/shared_array.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// A friend of the placements. Each has `remake(nodes)`, for `with_only`; the other members that
/// are used here are optional.
struct placement_options {
  template <class P>
  static constexpr P without_nodes([[maybe_unused]] P const& from) noexcept {
    P made;
    if constexpr (requires { made.options_; }) made.options_ = from.options_;
    return made;
  }
  template <class P>
  static result<P> remake(P const& from, std::span<typename P::node const> listed) noexcept {
    return from.remake(listed);
  }

  /// Removes the names in one step, with the results and errors of removing them one by one.
  template <class Name, class From, class P = std::remove_cvref_t<From>>
  static constexpr result<P> without(From&& from, auto const& names, bool may_empty) noexcept {
    auto scratch = removal_scratch(from);
    if (scratch.data() == nullptr) return ring_out_of_memory;
    auto const check = [&]([[maybe_unused]] std::uint32_t index,
                           [[maybe_unused]] std::size_t left) {
      if constexpr (requires { from.check_removal(index, left); }) {
        return from.check_removal(index, left);
      } else {
        return named_error{};
      }
    };
    node_removal removal;
    auto const wrong = find_removal<Name>(from, names, may_empty, check, scratch.data(), removal);
    if (wrong.code != errc::ok) return wrong;
    if (removal.gone.empty()) return std::forward<From>(from);
    if (removal.remaining() == 0) return without_nodes(from);
    if constexpr (requires { from.removed(removal); }) {
      return std::forward<From>(from).removed(removal);
    } else {
      auto rest = shared_array<typename P::node>::allocate(removal.remaining());
      if (!rest) return ring_out_of_memory;
      removal.copy_rest(from.nodes(), rest.data());
      return from.remake({rest.data(), rest.size()});
    }
  }

  template <class P>
  static constexpr rare_view rare([[maybe_unused]] P const& from,
                                  [[maybe_unused]] std::uint64_t hash) noexcept {
    if constexpr (requires { from.position_of(hash); }) {
      return from.rare_.view(from.position_of(hash));
    } else if constexpr (requires { from.rare_; }) {
      return from.rare_.view(hash);
    } else {
      return {};
    }
  }

 private:
  template <class P>
  static constexpr auto removal_scratch([[maybe_unused]] P const& from) noexcept {
    if constexpr (requires { P::removal_scratch(); }) {
      return P::removal_scratch();
    } else {
      return shared_array<std::uint32_t>::allocate(2 * std::uint64_t{from.size()});
    }
  }
};

}  // namespace synod::inline SYNOD_ABI::detail
