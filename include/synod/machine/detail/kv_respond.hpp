// SPDX-License-Identifier: BSL-1.0
// A `kv_response` that has a value, written in place.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>

#include "synod/base/compiler.hpp"
#include "synod/machine/detail/kv_commands.hpp"
#include "synod/machine/detail/respond.hpp"

namespace synod::inline SYNOD_ABI::machine::detail {

/// As `respond`, for a value of that length, which write(place) fills in.
template <class Write>
std::size_t respond_in_place(std::span<std::byte> out, std::int64_t number, std::size_t length,
                             Write const& write) noexcept {
  std::size_t const head = encoded_size(kv_response{{}, 0, std::span<std::byte const>{}});
  if (head + length > out.size()) [[unlikely]]
    return head + length;
  synod::detail::byte_writer to{out.data()};
  to.put(kv_status::ok);
  to.put(number);
  to.put(true);
  to.put(static_cast<synod::detail::length_field>(length));
  write(out.data() + head);
  return head + length;
}

// Not inlined, so that the caller needs no stack frame.
SYNOD_NOINLINE inline std::size_t respond_with_long(std::span<std::byte const> value,
                                                    std::span<std::byte> out) noexcept {
  return respond_in_place(out, 0, value.size(),
                          [&](std::byte* to) { std::memcpy(to, value.data(), value.size()); });
}

/// The size of a short value decides branches here, and no address as it does in `memcpy`. A store
/// whose address waits for a cache miss can hold up later loads, and with them the next look-up.
inline std::size_t respond_with(std::span<std::byte const> value,
                                std::span<std::byte> out) noexcept {
  std::size_t const size = value.size();
  if (size >= 128) [[unlikely]]
    return respond_with_long(value, out);
  return respond_in_place(out, 0, size, [&](std::byte* to) {
    std::byte const* from = value.data();
    auto const piece = [&](std::size_t bytes) {
      if ((size & bytes) == 0) return;
      std::memcpy(to, from, bytes);
      to += bytes;
      from += bytes;
    };
    piece(64), piece(32), piece(16);
    if (size % 16 != 0) piece(8), piece(4), piece(2), piece(1);
  });
}

/// The value is a vector of the codec: each(put) puts its elements, twice. A negative `number`
/// stands for the number of elements that are present.
template <class Each>
std::size_t respond_with_all(std::span<std::byte> out, std::size_t max_length, Each&& each,
                             std::int64_t number = -1) noexcept {
  using synod::detail::length_field;
  std::size_t length = sizeof(length_field);
  length_field count = 0;
  std::int64_t there = 0;
  each([&](std::optional<std::span<std::byte const>> const& element) {
    length += encoded_size(element);
    there += element ? 1 : 0;
    ++count;
  });
  if (length > max_length)
    return synod::detail::respond(kv_response{kv_status::value_too_large}, out);
  return respond_in_place(out, number < 0 ? there : number, length, [&](std::byte* at) {
    synod::detail::byte_writer to{at};
    to.put(count);
    each([&](std::optional<std::span<std::byte const>> const& element) { to.put(element); });
  });
}

}  // namespace synod::inline SYNOD_ABI::machine::detail
