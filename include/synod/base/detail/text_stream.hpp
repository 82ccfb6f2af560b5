// SPDX-License-Identifier: BSL-1.0
// Where people read: what values print themselves on, without a header of streams.
#pragma once

#include <concepts>
#include <cstdint>
#include <type_traits>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI {

/// Where people read: `std::ostream` is one. So that headers need not include one.
template <class Stream>
concept text_stream = requires(Stream& out, char const* text, std::uint64_t number) {
  out.flush();  // first: for a `stream_stand_in`, the next line would check this concept again
  out << text << number;
};

namespace detail {
template <class Stream>
struct stream_stand_in {
  operator Stream&() const;
};
/// Whether T has an `operator<<` for a base of the stream, such as `std::ostream`. An operator that
/// takes any type of some form would be a better match, so it must exclude these types.
template <class T, class Stream>
concept has_stream_operator =
    requires(T const& value) { operator<<(stream_stand_in<Stream>{}, value); };
template <class Stream, class T>
concept needs_operator_for = text_stream<Stream> && !has_stream_operator<T, Stream>;
}  // namespace detail

/// An enumeration is printed by name where a function beside it gives one:
/// `constexpr char const* name_of(color)`.
template <class E>
concept named_enum = std::is_enum_v<E> && requires(E e) {
  { name_of(e) } -> std::convertible_to<char const*>;
};

/// `not_leader`. Namespaces further in, which do not look here by themselves, have a
/// `using synod::operator<<`.
template <class Stream, named_enum E>
  requires detail::needs_operator_for<Stream, E>
Stream& operator<<(Stream& out, E value) {
  out << name_of(value);
  return out;
}

}  // namespace synod::inline SYNOD_ABI
