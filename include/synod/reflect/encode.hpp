// SPDX-License-Identifier: BSL-1.0
// The codec, outward: values to bytes.
//
// | type                              | bytes                                             |
// |-----------------------------------|---------------------------------------------------|
// | bool                              | 1: 0 or 1                                         |
// | integer, enum                     | its size, little-endian, two's complement         |
// | strong<Tag>                       | 8, little-endian                                  |
// | double, float                     | its size: the bits of IEEE 754, little-endian     |
// | optional<T>                       | 1: 0 or 1, then the value if there is one         |
// | pair                              | first, second                                     |
// | variant                           | 1: which alternative, from 0 on; then its value   |
// | array<T, N>                       | the N elements                                    |
// | fixed_vector, vector, string,     | 4: how many, little-endian, then the elements     |
// | deque, map, set, span<byte const> |                                                   |
// | unordered_map, unordered_set      | the same, the elements sorted by their bytes      |
// | queue, stack, priority_queue      | the container inside                              |
// | duration, time_point              | its ticks                                         |
// | struct, tuple                     | its members in the order of their description, or |
// |                                   | of declaration where there is none                |
//
// Every value has exactly one encoding. There is no tag and no name in it: both sides know the
// type; frames (reflect/frame.hpp) carry the version of what is inside.
// Its names are public; its path is not.
#pragma once

#include <cstdlib>

#include "synod/base/compiler.hpp"
#include "synod/base/result.hpp"
#include "synod/reflect/detail/shape.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

using length_field = std::uint32_t;
inline constexpr length_field max_length = ~length_field{0};

// Whether numbers lie in memory as they are encoded.
inline constexpr bool has_order_of_codec = SYNOD_LITTLE_ENDIAN;

template <class T>
constexpr std::size_t size_of_encoding(T const& value) noexcept {
  constexpr shape kind = known_shape_of<T>();
  if constexpr (kind == shape::boolean) {
    return 1;
  } else if constexpr (kind == shape::integer || kind == shape::enumeration ||
                       kind == shape::strong_number || kind == shape::floating) {
    return sizeof(T);
  } else if constexpr (kind == shape::optional) {
    return value ? 1 + size_of_encoding(*value) : 1;
  } else if constexpr (kind == shape::pair) {
    return size_of_encoding(value.first) + size_of_encoding(value.second);
  } else if constexpr (kind == shape::variant) {
    std::size_t size = 1;
    alternatives<T>::visit(value.index(), [&]<std::size_t I, class>() {
      size += size_of_encoding(*get_if<I>(&value));
      return true;
    });
    return size;
  } else if constexpr (kind == shape::structure) {
    std::size_t sum = 0;
    members_of<T>::all_of(
        value, [&](char const*, auto const& m) { return sum += size_of_encoding(m), true; });
    return sum;
  } else if constexpr (kind == shape::byte_view) {
    return sizeof(length_field) + value.size();
  } else if constexpr (is_byte_like<std::remove_cv_t<typename T::value_type>>) {
    return (kind == shape::array ? 0 : sizeof(length_field)) + value.size();
  } else {
    std::size_t sum = kind == shape::array ? 0 : sizeof(length_field);
    for (element_of<T> const& element : value) sum += size_of_encoding(element);
    return sum;
  }
}

// As memcmp, for two encodings of one type. Neither is the beginning of a longer one.
inline int compare_encodings(std::span<std::byte const> a, std::span<std::byte const> b) noexcept {
  return SYNOD_STD(memcmp)(a.data(), b.data(), a.size() < b.size() ? a.size() : b.size());
}

// Writes where there is room for certain: the size was computed before.
class byte_writer {
 public:
  constexpr explicit byte_writer(std::byte* at) noexcept : at_(at) {}

  template <class T>
  constexpr void put(T const& value) noexcept {
    constexpr shape kind = known_shape_of<T>();
    if constexpr (kind == shape::boolean) {
      number(value ? 1 : 0, 1);
    } else if constexpr (kind == shape::integer || kind == shape::enumeration) {
      number(number_of(value), sizeof(T));
    } else if constexpr (kind == shape::strong_number) {
      number(value.value, sizeof value.value);
    } else if constexpr (kind == shape::floating) {
      number(bits_of(value), sizeof(T));
    } else if constexpr (kind == shape::optional) {
      put(value.has_value());
      if (value) put(*value);
    } else if constexpr (kind == shape::pair) {
      put(value.first);
      put(value.second);
    } else if constexpr (kind == shape::variant) {
      static_assert(alternatives<T>::count <= 256, "reflect: more than 256 alternatives");
      number(value.index(), 1);
      alternatives<T>::visit(value.index(), [&]<std::size_t I, class>() {
        this->put(*get_if<I>(&value));
        return true;
      });
    } else if constexpr (kind == shape::structure) {
      members_of<T>::all_of(value,
                            [this](char const*, auto const& m) { return this->put(m), true; });
    } else {
      if constexpr (kind != shape::array) put(static_cast<length_field>(value.size()));
      if constexpr (kind == shape::unordered) {
        put_sorted(value);
      } else if constexpr (kind != shape::inserting &&
                           is_byte_like<std::remove_cv_t<typename T::value_type>>) {
        copy(value.data(), value.size());
      } else {
        for (element_of<T> const& element : value) put(element);
      }
    }
  }
  // Without a length.
  constexpr void copy(std::span<std::byte const> all) noexcept { copy(all.data(), all.size()); }
  template <class Byte>
  constexpr void copy(Byte const* from, std::size_t n) noexcept {
    if (!SYNOD_STD(is_constant_evaluated)()) {
      if (n != 0) SYNOD_STD(memcpy)(at_, from, n);
      at_ += n;
      return;
    }
    for (std::size_t i = 0; i < n; ++i) *at_++ = static_cast<std::byte>(from[i]);
  }

 private:
  // Without <vector> and <algorithm>, which all that encode anything would pay for.
  template <class Container>
  void put_sorted(Container const& all) noexcept {
    using bytes = std::span<std::byte const>;
    auto* const unsorted = new std::byte[size_of_encoding(all)];  // NOLINT(*-exception-at-new)
    auto* const elements = new bytes[all.size()];                 // NOLINT(*-exception-at-new)
    byte_writer to{unsorted};
    for (bytes* next = elements; auto const& element : all) {
      std::byte const* const begin = to.at_;
      to.put(element);
      *next++ = bytes(begin, to.at_);
    }
    std::qsort(elements, all.size(), sizeof(bytes), [](void const* a, void const* b) {
      return compare_encodings(*static_cast<bytes const*>(a), *static_cast<bytes const*>(b));
    });
    for (std::size_t i = 0; i < all.size(); ++i) copy(elements[i].data(), elements[i].size());
    delete[] elements;
    delete[] unsorted;
  }
  constexpr void number(std::uint64_t value, std::size_t bytes) noexcept {
    if (has_order_of_codec && !SYNOD_STD(is_constant_evaluated)()) {
      SYNOD_STD(memcpy)(at_, &value, bytes);
      at_ += bytes;
      return;
    }
    for (std::size_t i = 0; i < bytes; ++i) *at_++ = static_cast<std::byte>(value >> 8 * i);
  }

  std::byte* at_;
};

}  // namespace detail

/// The number of bytes that `encode` writes.
template <reflected T>
constexpr std::size_t encoded_size(T const& value) noexcept {
  static_assert(sizeof(detail::description_of<T>) != 0);
  return detail::size_of_encoding(value);
}

/// Writes `value` to the front of `out` and returns the number of bytes. Linear in it; an unordered
/// container is sorted, in memory of its own, and the program ends if there is none.
///
/// Error: `too_large`, nothing written, place: the bytes needed, where they do not fit or, in all,
/// reach 2^32 (so that no length is ever cut).
template <reflected T>
constexpr result<std::size_t> encode(T const& value, std::span<std::byte> out) noexcept {
  static_assert(sizeof(detail::description_of<T>) != 0);
  std::size_t const size = encoded_size(value);
  if (size > detail::max_length) {
    return error{errc::too_large, "encode: 2^32 bytes or more", size};
  }
  if (size > out.size()) return error{errc::too_large, "encode: the buffer is too small", size};
  detail::byte_writer{out.data()}.put(value);
  return size;
}

}  // namespace synod::inline SYNOD_ABI
