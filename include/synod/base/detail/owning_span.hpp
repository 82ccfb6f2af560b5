// SPDX-License-Identifier: BSL-1.0
// What a temporary returns in place of a span of its own memory.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <span>
#include <utility>

#include "synod/base/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// `Owner` keeps its elements in place when it is moved.
template <class T, class Owner>
class owning_span : public std::span<T const> {
 public:
  owning_span(std::span<T const> elements, Owner&& owner) noexcept
      : std::span<T const>(elements), owner_(std::move(owner)) {}
  owning_span(owning_span&&) noexcept = default;

 private:
  Owner owner_;
};

template <class Vector>
owning_span<typename Vector::value_type, Vector> owning_span_of(Vector copy) noexcept {
  std::span const elements{std::as_const(copy)};
  return {elements, std::move(copy)};
}

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
