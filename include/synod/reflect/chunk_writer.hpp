// SPDX-License-Identifier: BSL-1.0
// Encodes a large value in chunks, without holding the whole encoding in memory.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <span>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/reflect/encode.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Produces the bytes of `byte_writer`. Strings and unordered containers are not split.
class chunk_writer {
 public:
  /// `sink(bytes)` returns false to stop.
  template <class Sink>
  explicit chunk_writer(Sink* sink)
      : sink_(sink),
        pass_([](void* to, bytes chunk) -> bool { return (*static_cast<Sink*>(to))(chunk); }) {}

  template <class T>
  void put(T const& value) {
    constexpr shape kind = known_shape_of<T>();
    if constexpr (kind == shape::structure) {
      members_of<T>::all_of(value,
                            [this](char const*, auto const& m) { return this->put(m), true; });
    } else if constexpr (kind == shape::pair) {
      put(value.first);
      put(value.second);
    } else if constexpr (is_split<T>()) {
      put(static_cast<length_field>(value.size()));
      for (element_of<T> const& element : value) {
        if (is_stopped_) break;
        put(element);
      }
    } else {
      byte_writer{reserve(encoded_size(value))}.put(value);
    }
  }
  bool is_stopped() const noexcept { return is_stopped_; }

  void flush() {
    is_stopped_ = is_stopped_ || (used_ != 0 && !pass_(sink_, {buffer_.data(), used_}));
    used_ = 0;
  }

 private:
  using bytes = std::span<std::byte const>;

  template <class T>
  static consteval bool is_split() {
    if constexpr (shape_of<T>() == shape::growing)
      return !is_byte_like<std::remove_cv_t<element_of<T>>>;
    return shape_of<T>() == shape::inserting;
  }
  std::byte* reserve(std::size_t size) {
    if (size > buffer_.size() - used_) {
      flush();
      if (size > buffer_.size()) buffer_.resize(size);
    }
    used_ += size;
    return buffer_.data() + used_ - size;
  }

  void* sink_;
  bool (*pass_)(void*, bytes);
  std::vector<std::byte> buffer_ = std::vector<std::byte>(std::size_t{64} << 10);
  std::size_t used_ = 0;
  bool is_stopped_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
