// SPDX-License-Identifier: BSL-1.0
// A `shared_ptr<void>` that reports a lack of memory instead of throwing.
#pragma once

#include <cstddef>
#include <new>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

class shared_object {
 public:
  shared_object() = default;
  shared_object(shared_object const& other) noexcept : held_(other.held_) {
    if (held_ != nullptr) SYNOD_REFCOUNT_INCREMENT(held_->owners);
  }
  shared_object(shared_object&& other) noexcept : held_(std::exchange(other.held_, nullptr)) {}
  shared_object& operator=(shared_object other) noexcept {
    std::swap(held_, other.held_);
    return *this;
  }
  SYNOD_NOINLINE ~shared_object() {
    if (held_ != nullptr && SYNOD_REFCOUNT_DECREMENT(held_->owners) == 0) delete held_;
  }

  /// Once. Returns the new object, or null.
  template <class T>
  T* emplace(auto const&... arguments) noexcept {
    auto* const made = new (std::nothrow) box<T>(arguments...);
    held_ = made;
    return made == nullptr ? nullptr : &made->value;
  }
  /// `emplace` of a copy.
  template <class T>
  T const* hold(T const& value) noexcept {
    return emplace<T>(value);
  }

 private:
  struct counted {
    virtual ~counted() = default;
    std::size_t owners = 1;
  };
  template <class T>
  struct box final : counted {
    explicit box(auto const&... arguments) : value(arguments...) {}
    T value;
  };

  counted* held_ = nullptr;
};

}  // namespace synod::inline SYNOD_ABI::detail
