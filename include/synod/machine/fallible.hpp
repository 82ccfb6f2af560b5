// SPDX-License-Identifier: BSL-1.0
// The response of a call that the machine may reject.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <concepts>
#include <optional>
#include <source_location>
#include <type_traits>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/reply.hpp"
#include "synod/machine/calls.hpp"

namespace synod::inline SYNOD_ABI {

/// `apply` and `query` may return a `T`, or a status from `lease_expired` on. The caller's
/// `reply<T>` then has that status and is `not_done()`, so reject before changing any state. A
/// query that may also block returns `blocking<fallible<T>>`.
///
///     synod::fallible<job> apply(remove const& r) {
///       if (!jobs.contains(r.id)) return synod::call_status::not_found;
template <class T = void>
class fallible : public reply<T> {
 public:
  /// Success, with a default value.
  fallible()
    requires std::is_void_v<T>
      : reply<T>(call_status::done) {}
  fallible()
    requires(!std::is_void_v<T>)
      : reply<T>(std::in_place) {}
  template <class Value = T>
    requires(std::convertible_to<Value, T> && !std::same_as<std::decay_t<Value>, fallible>)
  fallible(Value&& response) : reply<T>(std::in_place, std::forward<Value>(response)) {}
  fallible(call_status why, std::source_location by = std::source_location::current())
      : reply<T>(why) {
    SYNOD_EXPECTS_OF(
        by, why >= call_status::lease_expired || (std::is_void_v<T> && why == call_status::done),
        "fallible: this status is not one of a machine's rejections");
  }
};

namespace detail {

template <class T>
struct without_rejection<fallible<T>> {
  using type = T;
};
template <class T>
concept may_reject = !std::same_as<T, typename without_rejection<T>::type>;

}  // namespace detail

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
