// SPDX-License-Identifier: BSL-1.0
// Encodes a large value in chunks, without holding the whole encoding in memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/reflect/encode.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Produces the bytes of `byte_writer`. Only the keys of an unordered container are encoded at
/// once.
class chunk_writer {
  using bytes = std::span<std::byte const>;

 public:
  /// `sink(bytes)` returns false to stop.
  template <class Sink>
  explicit chunk_writer(Sink* sink)
      : sink_(sink),
        pass_([](void* to, bytes chunk) -> bool { return (*static_cast<Sink*>(to))(chunk); }),
        buffer_(std::size_t{64} << 10),
        room_(buffer_) {}
  /// One chunk, which has room for everything. It needs no `flush`.
  explicit chunk_writer(std::span<std::byte> whole) noexcept : room_(whole) {}
  chunk_writer(chunk_writer const&) = delete;
  chunk_writer& operator=(chunk_writer const&) = delete;

  template <class T>
  void put(T const& value) {
    constexpr shape kind = known_shape_of<T>();
    if constexpr (kind == shape::structure) {
      members_of<T>::all_of(value,
                            [this](char const*, auto const& m) { return this->put(m), true; });
    } else if constexpr (kind == shape::pair) {
      put(value.first);
      put(value.second);
    } else if constexpr (kind == shape::optional) {
      put(value.has_value());
      if (value) put(*value);
    } else if constexpr (kind == shape::variant) {
      put(static_cast<std::uint8_t>(value.index()));
      alternatives<T>::visit(value.index(), [&]<std::size_t I, class>() {
        return this->put(*get_if<I>(&value)), true;
      });
    } else if constexpr (!requires { value.size(); }) {
      byte_writer{reserve(size_of_encoding(value))}.put(value);
    } else if constexpr (kind == shape::unordered) {
      if constexpr (requires { typename T::mapped_type; }) {
        if (put_by_keys(value)) return;
      }
      byte_writer{reserve(size_of_encoding(value))}.put(value);
    } else {
      if constexpr (kind != shape::array) put(static_cast<length_field>(value.size()));
      if constexpr (kind != shape::inserting && is_byte_like<std::remove_cv_t<element_of<T>>>) {
        copy({reinterpret_cast<std::byte const*>(value.data()), value.size()});
      } else {
        for (element_of<T> const& element : value) {
          if (is_stopped_) break;
          put(element);
        }
      }
    }
  }
  /// Without a length.
  void copy(bytes rest) {
    while (!rest.empty() && !is_stopped_) {
      std::size_t const size = rest.size() < room_.size() ? rest.size() : room_.size();
      byte_writer{reserve(size)}.copy(rest.data(), size);
      rest = rest.subspan(size);
    }
  }

  bool is_stopped() const noexcept { return is_stopped_; }
  void flush() {
    is_stopped_ = is_stopped_ || (used_ != 0 && !pass_(sink_, {room_.data(), used_}));
    used_ = 0;
  }

 private:
  struct keyed_element {
    bytes key;
    void const* element = nullptr;

    static int compare(void const* a, void const* b) noexcept {
      return compare_encodings(static_cast<keyed_element const*>(a)->key,
                               static_cast<keyed_element const*>(b)->key);
    }
  };

  /// Writes nothing and returns false if two keys have the same bytes.
  template <class Map, class Keyed = keyed_element>
  bool put_by_keys(Map const& all) {
    std::size_t size = 0;
    for (auto const& each : all) size += size_of_encoding(each.first);
    if (size == 0) return false;
    std::vector<std::byte> keys(size);
    std::vector<Keyed> order(all.size());
    std::byte* at = keys.data();
    for (Keyed* next = order.data(); auto const& each : all) {
      byte_writer{at}.put(each.first);
      *next = {{at, size_of_encoding(each.first)}, &each};
      at += next++->key.size();
    }
    std::qsort(order.data(), order.size(), sizeof(Keyed), &Keyed::compare);
    for (std::size_t i = 1; i < order.size(); ++i) {
      if (Keyed::compare(&order[i - 1], &order[i]) == 0) return false;
    }
    put(static_cast<length_field>(all.size()));
    for (std::size_t i = 0; i < order.size() && !is_stopped_; ++i)
      put(*static_cast<typename Map::value_type const*>(order[i].element));
    return true;
  }

  std::byte* reserve(std::size_t size) {
    if (size > room_.size() - used_) {
      flush();
      if (size > buffer_.size()) buffer_.resize(size);
      room_ = buffer_;
    }
    used_ += size;
    return room_.data() + used_ - size;
  }

  void* sink_ = nullptr;
  bool (*pass_)(void*, bytes) = nullptr;
  std::vector<std::byte> buffer_;
  std::span<std::byte> room_;
  std::size_t used_ = 0;
  bool is_stopped_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail
