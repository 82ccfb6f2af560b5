// SPDX-License-Identifier: BSL-1.0
// Finds a member that has a hook's name and cannot be used as that hook.
//
//     template <class Sink>
//     inline constexpr auto wrong_sink_hook =
//         first_wrong(SYNOD_MISTYPED(sink_hook, Sink, stepped, has_stepped<Sink>), ...);
//
//     template <sink_hook::id Wrong, class Sink>
//     struct sink_report {
//       static_assert(is_not(Wrong, sink_hook::stepped), "sink: write `void stepped()`");
//     };
//
//     static_assert(sizeof(sink_report<wrong_sink_hook<Sink>, Sink>) != 0);  // at the entry point
//
// Finding never fails to compile. The entry point instantiates the report, so that there is one
// error with a short backtrace, and instantiates nothing else unless the result is `none`.
#pragma once

#include <type_traits>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/hook_list.hpp"

/// Whether `Type` has a function or a data member `name`, which must be in the list `Hooks`. It may
/// be private, inherited, overloaded or a template. In a final class, only public members are
/// found. A nested type is no hook. False without looking if `skip` is true.
#define SYNOD_HAS_MEMBER(Hooks, Type, name, skip)                                       \
  (requires(::synod::detail::hook_subject<Type, Hooks, (skip)> synod_of) {              \
    requires(!requires { synod_of.probe->name; } && !SYNOD_NAMES_A_TYPE(Type, name)) || \
                requires { &decltype(synod_of)::if_final::name; } ||                    \
                requires { synod_of.closed->name(synod_of); } ||                        \
                requires { synod_of.closed->name(synod_of, synod_of); } ||              \
                requires { synod_of.closed->name(synod_of, synod_of, synod_of); };      \
  })

#if defined(__clang__)  // which takes the name of the class itself for its constructor
#define SYNOD_NAMES_A_TYPE(Type, name) \
  (requires { typename Type::name; } || requires { sizeof(struct Type::name*); })
#else
#define SYNOD_NAMES_A_TYPE(Type, name) requires { typename Type::name; }
#endif

/// `Hooks::name` if `Type` has such a member although `is_usable` is false, or else `Hooks::none`.
#define SYNOD_MISTYPED(Hooks, Type, name, is_usable) \
  (SYNOD_HAS_MEMBER(Hooks, Type, name, is_usable) ? Hooks::name : Hooks::none)

/// Likewise for a `static constexpr bool`. Also finds `using name = std::true_type`.
#define SYNOD_MISTYPED_FLAG(Hooks, Type, name)                \
  ((SYNOD_HAS_MEMBER(Hooks, Type, name, false) && !requires { \
     typename std::bool_constant<Type::name>;                 \
   }) || requires { Type::name::value; } ? Hooks::name : Hooks::none)

namespace synod::inline SYNOD_ABI::detail {

/// A name of `Hooks` is ambiguous here if `Type` has it too.
template <class Type, class Hooks, bool Skip,
          bool = !Skip && std::is_class_v<Type> && !std::is_final_v<Type>>
struct name_probe : Hooks {};
template <class Type, class Hooks>
struct name_probe<Type, Hooks, false, true> : Type, Hooks {};

struct not_final {};

/// No class derives from a final one, so its members are tried, with this as any argument.
template <class Type, class Hooks, bool Skip>
struct hook_subject {
  using if_final = std::conditional_t<!Skip && std::is_final_v<Type>, Type, not_final>;

  name_probe<Type, Hooks, Skip>* probe;
  if_final* closed;

  template <class T>
  operator T&() const noexcept;  // NOLINT(google-explicit-constructor)
};

/// Unlike `!=`, this adds no note to a failed `static_assert`.
constexpr bool is_not(int wrong, int hook) noexcept { return wrong != hook; }

/// The first that is not `none`.
template <class Id, class... Ids>
constexpr Id first_wrong(Id first, Ids... others) noexcept {
  ((first = first != Id{} ? first : others), ...);
  return first;
}

/// For a check of several types, such as a machine and its calls: specialize this for the `id` of a
/// role, and instantiate the `report` of the `first_finding`.
template <auto Wrong, class Type>
struct hook_report {};

template <auto Wrong, class Type>
struct hook_finding {
  using report = hook_report<Wrong, Type>;
};
using no_finding = hook_finding<0, void>;
template <auto Wrong, class Type>
using finding_of = std::conditional_t<is_not(Wrong, 0), hook_finding<Wrong, Type>, no_finding>;

template <auto Wrong, class Type, class Next>
std::conditional_t<is_not(Wrong, 0), hook_finding<Wrong, Type>, Next> operator|(
    hook_finding<Wrong, Type>, Next);
template <class... Findings>
using first_finding = decltype((no_finding{} | ... | Findings{}));

/// One of synod's wrappers, which checks what it wraps. It has constrained members with the names
/// of hooks that the wrapped type lacks.
template <class Type>
concept is_checked_wrapper = requires { typename Type::synod_checked_wrapper; };

}  // namespace synod::inline SYNOD_ABI::detail
