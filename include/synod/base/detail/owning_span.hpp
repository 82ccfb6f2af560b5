// SPDX-License-Identifier: BSL-1.0
// What a temporary returns in place of a span of its own memory.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <span>
#include <utility>

#include "synod/base/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// `Owner` is a vector of the elements, or shares them with its copies.
template <class T, class Owner>
class owning_span : public std::span<T const> {
 public:
  explicit owning_span(Owner owner, std::span<T const> elements = {}) noexcept
      : owner_(std::move(owner)) {
    refer_to(elements);
  }
  owning_span(owning_span const& other) : owning_span(other.owner_, other) {}
  owning_span& operator=(owning_span other) noexcept {
    owner_ = std::move(other.owner_);
    refer_to(other);
    return *this;
  }

 private:
  void refer_to(std::span<T const> elements) noexcept {
    if constexpr (requires { owner_.data(); }) elements = owner_;
    std::span<T const>::operator=(elements);
  }

  Owner owner_;
};

template <class Vector>
auto owning_span_of(Vector const& elements) {
  return owning_span<typename Vector::value_type, Vector>{elements};
}

}  // namespace synod::inline SYNOD_ABI::detail

// As the span that it stands for, so that an algorithm's result can be used in the same expression.
template <class T, class Owner>
inline constexpr bool std::ranges::enable_borrowed_range<synod::detail::owning_span<T, Owner>> =
    true;

#include "synod/base/detail/restore_macros.inc"
