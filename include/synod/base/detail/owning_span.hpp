// SPDX-License-Identifier: BSL-1.0
// What a temporary returns in place of a span of its own memory.
#pragma once

#include <memory>
#include <span>
#include <utility>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// The copies of `Owner` share the elements.
template <class T, class Owner>
class owning_span : public std::span<T const> {
 public:
  owning_span(Owner owner, std::span<T const> elements) noexcept
      : std::span<T const>(elements), owner_(std::move(owner)) {}
  using std::span<T const>::operator=;

 private:
  Owner owner_;
};

template <class Vector>
auto owning_span_of(Vector const& elements) {
  auto const copy = std::make_shared<Vector const>(elements);
  return owning_span{copy, std::span{*copy}};
}

}  // namespace synod::inline SYNOD_ABI::detail

// As the span that it stands for, so that an algorithm's result can be used in the same expression.
template <class T, class Owner>
inline constexpr bool std::ranges::enable_borrowed_range<synod::detail::owning_span<T, Owner>> =
    true;
