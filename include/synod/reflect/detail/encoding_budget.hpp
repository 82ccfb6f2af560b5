// SPDX-License-Identifier: BSL-1.0
// Decides in bounded time whether a value is cheap to encode.
#pragma once

#include <cstdint>
#include <type_traits>

#include "synod/base/detail/abi.hpp"
#include "synod/reflect/encode.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// A writer for `put_open` that only counts, and stops when the budget is spent. The cost is about
/// the encoded size, plus `node_cost` for each element that must be chased by pointer or sorted.
class encoding_budget {
 public:
  static constexpr std::uint64_t node_cost = 128;

  explicit encoding_budget(std::uint64_t budget) noexcept : left_(budget) {}
  bool is_exceeded() const noexcept { return is_exceeded_; }

  /// Returns false once the budget is exceeded.
  template <class T>
  bool put(T const& value) noexcept {
    constexpr shape kind = known_shape_of<T>();
    if constexpr (kind == shape::optional) {
      return spend(1) && (!value || put(*value));
    } else if constexpr (kind == shape::pair) {
      return put(value.first) && put(value.second);
    } else if constexpr (kind == shape::variant) {
      return spend(1) && alternatives<T>::visit(value.index(), [&]<std::size_t I, class>() {
               return this->put(*get_if<I>(&value));
             });
    } else if constexpr (kind == shape::structure) {
      return members_of<T>::all_of(value,
                                   [this](char const*, auto const& m) { return this->put(m); });
    } else if constexpr (!requires { value.size(); }) {
      return spend(sizeof(T));
    } else {
      constexpr bool has_nodes = kind == shape::inserting || kind == shape::unordered;
      std::uint64_t const count = value.size();
      if (!spend(sizeof(length_field) + (has_nodes ? count * node_cost : 0))) return false;
      if constexpr (std::is_scalar_v<element_of<T>>) {
        return spend(count * sizeof(element_of<T>));
      } else {
        for (element_of<T> const& element : value) {
          if (!put(element)) break;
        }
        return !is_exceeded_;
      }
    }
  }

 private:
  bool spend(std::uint64_t cost) noexcept {
    is_exceeded_ = is_exceeded_ || cost > left_;
    if (!is_exceeded_) left_ -= cost;
    return !is_exceeded_;
  }

  std::uint64_t left_;
  bool is_exceeded_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail
