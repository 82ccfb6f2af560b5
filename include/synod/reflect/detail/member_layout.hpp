// SPDX-License-Identifier: BSL-1.0
// Finds the bytes of a class that belong to none of its listed members and are not padding.
#pragma once

#include <cstddef>
#include <type_traits>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <auto Member>
struct member_getter {
  template <class Object>
  constexpr auto&& operator()(Object&& object) const noexcept {
    return static_cast<Object&&>(object).*Member;
  }
};

// The class that declares a getter's member; void unless the getter is a pointer to a member.
template <class Getter>
struct declaring_class {
  using type = void;
  using getter = void;
};
template <class Member, class Class, Member Class::* Pointer>
struct declaring_class<member_getter<Pointer>> {
  using type = Class;
  using getter = member_getter<Pointer>;
};

// Provides the addresses of T's members to constant expressions. It is never constructed.
template <class T>
union object_storage {
  object_storage() {}
  ~object_storage() {}

  char bytes[sizeof(T)];
  T object;
};

// Constant expressions can only test these addresses for equality. The search begins at `end`, the
// end of the previous member, and updates it. Not a constant if the member is outside of T.
template <class Getter, class T>
consteval std::size_t offset_in(object_storage<T>& storage, std::size_t& end) {
  auto const* const member = &Getter{}(storage.object);
  for (std::size_t step = 0; step < sizeof(T); ++step) {
    std::size_t const offset = (end + step) % sizeof(T);
    if (static_cast<void const*>(member) != storage.bytes + offset) continue;
    end = offset + sizeof(*member);
    return offset;
  }
  SYNOD_STD(abort)();
}

// The size of T without its tail padding, where the ABI places other objects in that padding.
template <class T>
struct tail_probe {
  [[no_unique_address]] T object;
  char next;
};
struct reusable_tail {
  int number = 0;
  char letter = 0;
};
template <class T>
inline constexpr bool has_reusable_tail =
    sizeof(tail_probe<reusable_tail>) == sizeof(reusable_tail) &&
    !(std::is_trivially_default_constructible_v<T> && std::is_trivially_copyable_v<T>);

struct member_extent {
  std::size_t offset = 0;
  std::size_t size = 0;
  std::size_t alignment = 1;
  bool is_direct = false;  // declared by the class itself, not by a base or a nested struct
};

constexpr std::size_t aligned_offset(std::size_t offset, std::size_t alignment) noexcept {
  return (offset + alignment - 1) / alignment * alignment;
}

// `whole` ends where the data of the class ends, and begins after its vtable pointer. It is direct
// if that end is exact.
template <std::size_t Count>
consteval std::size_t bytes_between(member_extent (&&members)[Count], member_extent whole) {
  std::size_t natural = whole.offset != 0 ? alignof(void*) : 1;
  for (member_extent const& one : members) {
    if (natural < one.alignment) natural = one.alignment;
  }
  // With `alignas`, any member may have the alignment of the class.
  bool const is_aligned_naturally = natural >= whole.alignment;
  members[Count - 1] = {whole.size, 0, 1, whole.is_direct};

  std::size_t unlisted = 0;
  std::size_t end = whole.offset;
  bool follows_direct = true;
  for (std::size_t first = 0; first < Count; ++first) {
    std::size_t lowest = first;
    for (std::size_t i = first; i < Count; ++i) {
      if (members[i].offset < members[lowest].offset) lowest = i;
    }
    member_extent const next = members[lowest];
    members[lowest] = members[first];
    // A base or a nested struct may have padding of its own at either end.
    bool const is_tight =
        follows_direct && next.is_direct && (is_aligned_naturally || next.size == 0);
    std::size_t const latest = aligned_offset(end, is_tight ? next.alignment : whole.alignment);
    if (next.offset > latest) unlisted += next.offset - latest;
    if (end < next.offset + next.size) end = next.offset + next.size;
    follows_direct = next.is_direct;
  }
  return unlisted;
}

template <class T, class Getter>
using type_of_member = std::remove_reference_t<decltype(Getter{}(std::declval<T&>()))>;

template <class T, class Class>
concept has_virtual_base =
    std::is_base_of_v<Class, T> && !requires(Class* base) { static_cast<T*>(base); };

template <class T, class... Getters>
struct class_layout {
  static constexpr bool has_virtual_bases =
      (has_virtual_base<T, typename declaring_class<Getters>::type> || ...);
  static constexpr std::size_t vtable_bytes =
      std::is_polymorphic_v<T> || has_virtual_bases ? sizeof(void*) : 0;

  // Where offsets are not constants, every member may be followed by the most padding.
  static constexpr std::size_t largest_size =
      (vtable_bytes + ... + aligned_offset(sizeof(type_of_member<T, Getters>), alignof(T)));
  using estimate = std::integral_constant<
      std::size_t, sizeof(T) <= largest_size || std::is_empty_v<T> ? 0 : sizeof(T) - largest_size>;

  static consteval std::size_t measure(object_storage<tail_probe<T>>& probe,
                                       object_storage<T>& storage) {
    if constexpr (std::has_unique_object_representations_v<T>) {  // it has no padding
      std::size_t const listed = (std::size_t{0} + ... + sizeof(type_of_member<T, Getters>));
      return listed < sizeof(T) ? sizeof(T) - listed : 0;
    } else {
      std::size_t end = 0;
      return bytes_between(
          {{offset_in<Getters>(storage, end), sizeof(type_of_member<T, Getters>),
            alignof(type_of_member<T, Getters>),
            std::is_same_v<typename declaring_class<Getters>::type, T>}...,
           member_extent{}},
          {vtable_bytes, offset_in<member_getter<&tail_probe<T>::next>>(probe, end), alignof(T),
           has_reusable_tail<T>});
    }
  }
  template <auto* Probe, auto* Storage>
  static auto measured(int) -> std::integral_constant<std::size_t, measure(*Probe, *Storage)>;
  template <auto*, auto*>
  static auto measured(...) -> estimate;

  // Never called, so that the two variables are not part of the program.
  static auto unlisted_bytes() {
    if constexpr (std::is_empty_v<T> || std::is_abstract_v<T> || has_virtual_bases ||
                  !(requires(T& object) { &Getters{}(object); } && ...)) {
      return estimate{};
    } else {
      static object_storage<tail_probe<T>> probe;
      static object_storage<T> storage;
      return decltype(measured<&probe, &storage>(0)){};
    }
  }
};

/// A lower bound on the bytes of T's members that no getter returns. It misses only members that
/// lie where there would otherwise be padding, and most of those only between two other members.
template <class T, class... Getters>
inline constexpr std::size_t unlisted_bytes =
    decltype(class_layout<T, Getters...>::unlisted_bytes())::value;

}  // namespace synod::inline SYNOD_ABI::detail
