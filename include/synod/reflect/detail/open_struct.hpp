// SPDX-License-Identifier: BSL-1.0
// A struct that may get further members at its end, as bytes: a byte that says how many of its
// members follow, and those (reflect/encode.hpp). The last ones that hold what a new struct holds
// are left out. So a program that has more members and one that has fewer read each other, as long
// as the new members are not used. What is no struct is written as ever.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <type_traits>
#include <vector>

#include "synod/reflect/decode.hpp"
#include "synod/reflect/encode.hpp"
#include "synod/reflect/equality.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <class T>
inline constexpr bool is_open = known_shape_of<T>() == shape::structure;
// A member that is open itself (machine/part.hpp): its `state` is written, in the same way.
template <class T>
concept is_open_member = std::is_same_v<typename T::part_type, decltype(T::state)>;
inline constexpr std::size_t all_members = ~std::size_t{0};

// Tells seconds from milliseconds, also as the keys or values of a map.
template <class T>
inline constexpr std::uint32_t time_unit_number = 0;
template <chrono_time T>
inline constexpr std::uint32_t time_unit_number<T> =
    static_cast<std::uint32_t>(31 * T::period::num + T::period::den);
template <class A, class B>
inline constexpr std::uint32_t time_unit_number<std::pair<A, B>> =
    31 * time_unit_number<A> + time_unit_number<B>;

// Tells most types apart whose bytes differ: by their kind and least size, and those of what they
// contain, three levels deep. It is kept in logs.
template <class T, int Levels = 3>
consteval std::uint32_t layout_number() {
  constexpr shape kind = known_shape_of<T>();
  std::uint32_t layout =
      static_cast<std::uint32_t>(kind) << 24 ^ static_cast<std::uint32_t>(least_encoded_size<T>());
  layout += time_unit_number<T>;
  if constexpr (Levels != 0 && kind == shape::structure) {
    layout += 31 * static_cast<std::uint32_t>(members_of<T>::sum_over_types(
                       []<class M>() { return std::size_t{layout_number<M, Levels - 1>()}; }));
  } else if constexpr (Levels != 0 && requires { typename T::value_type; }) {
    using element = typename writable<std::remove_cv_t<typename T::value_type>>::type;
    layout += 31 * layout_number<element, Levels - 1>();
  }
  return layout;
}
template <class... Members>
consteval std::array<std::uint32_t, sizeof...(Members)> layout_numbers(member_types<Members...>) {
  return {(is_open_member<Members> ? 0 : layout_number<Members>())...};
}
template <class T>
consteval auto member_layouts() {
  if constexpr (is_open<T>) {
    return layout_numbers(members_of<T>::types());
  } else {
    return std::array{layout_number<T>()};
  }
}

// The place behind the last member that differs from that of a new struct.
template <class T>
constexpr std::uint8_t used_members(T const& value, T const& initial) {
  std::uint8_t used = 0, at = 0;
  members_of<T>::all_of_both(value, initial,
                             [&]<class Member>(Member const& mine, Member const& fresh) {
                               ++at;
                               if constexpr (is_open_member<Member>) {
                                 if (!synod::equal(mine.state, fresh.state)) used = at;
                               } else {
                                 if (!synod::equal(mine, fresh)) used = at;
                               }
                               return true;
                             });
  return used;
}
template <class T>
inline constexpr std::size_t member_count = decltype(members_of<T>::types())::count;

// to.put(...) for the first `left` members. `least` is as for `put_open`.
template <class Writer, class T>
constexpr void put_members(Writer& to, T const& value, T const& initial, std::size_t left,
                           std::span<std::uint8_t const> least = {}) noexcept;

// to.put(...) for all that is written of a value. `least` has the number of members that are never
// left out: of the value, and then of each open member.
template <class Writer, class T>
constexpr void put_open(Writer& to, T const& value, T const& initial = T{},
                        [[maybe_unused]] std::span<std::uint8_t const> least = {}) noexcept {
  if constexpr (is_open<T>) {
    std::uint8_t left = used_members(value, initial);
    if (!least.empty() && left < least[0]) left = least[0];
    to.put(left);
    detail::put_members(to, value, initial, left, least);
  } else {
    to.put(value);
  }
}
template <class Writer, class T>
constexpr void put_members(Writer& to, T const& value, T const& initial, std::size_t left,
                           [[maybe_unused]] std::span<std::uint8_t const> least) noexcept {
  members_of<T>::all_of_both(
      value, initial, [&]<class Member>(Member const& mine, Member const& fresh) {
        if (left-- == 0) return false;
        if constexpr (is_open_member<Member>) {
          if (!least.empty()) least = least.subspan(1);
          put_open(to, mine.state, fresh.state, least.first(least.empty() ? 0 : 1));
        } else {
          to.put(mine);
        }
        return true;
      });
}
struct size_counter {
  std::size_t sum = 0;
  constexpr void put(auto const& value) noexcept { sum += encoded_size(value); }
  constexpr void copy(std::span<std::byte const> all) noexcept { sum += all.size(); }
};
template <class T>
constexpr std::size_t open_size(T const& value) noexcept {
  size_counter counter;
  put_open(counter, value);
  return counter.sum;
}
inline constexpr char const* unknown_members = "decode: members that this program does not know";

template <class T>
constexpr error get_members(byte_reader& from, T& value, std::size_t left);

/// Reads the front of what is left into a new value. Errors: as of `decode`; `unknown`, where more
/// than `known` members are there.
template <class T>
constexpr error get_open(byte_reader& from, T& value, std::size_t known = all_members) {
  if constexpr (is_open<T>) {
    std::size_t const place = from.at();
    std::uint8_t used = 0;
    if (!from.get(used)) return from.error();
    if (used > known || used > member_count<T>) return {errc::unknown, unknown_members, place};
    return detail::get_members(from, value, used);
  } else {
    from.get(value);
    return from.error();
  }
}
template <class T>
constexpr error get_members(byte_reader& from, T& value, std::size_t left) {
  error wrong;
  members_of<T>::all_of(value, [&]<class Member>(char const*, Member& member) {
    if (left-- == 0) return false;
    if constexpr (is_open_member<Member>) {
      wrong = get_open(from, member.state);
      return wrong.code == errc::ok;
    } else {
      return from.get(member);
    }
  });
  return wrong.code != errc::ok ? wrong : from.error();
}
/// Errors: as of `decode` and `get_open`.
template <class T>
constexpr result<T> decode_open(std::span<std::byte const> bytes, std::size_t known = all_members) {
  T value{};
  byte_reader reader{bytes};
  if (error const wrong = get_open(reader, value, known); wrong.code != errc::ok) return wrong;
  if (!reader.at_end()) return reader.error();
  return value;
}

}  // namespace synod::inline SYNOD_ABI::detail
