// SPDX-License-Identifier: BSL-1.0
// The answer to a question that may have to wait for it.
// Its names are public; its path is not.
#pragma once

#include <concepts>
#include <optional>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/context.hpp"

namespace synod::inline SYNOD_ABI {

struct not_yet_type {};
/// Stands for an answer that is not there yet.
inline constexpr not_yet_type not_yet{};

/// Like `not_yet`, but the query is rerun only after `context::wake` with this key, so it costs
/// other commands nothing. Call it several times to wait for any of several keys.
inline not_yet_type wait_on(wake_key space, wake_key key) noexcept {
  if (detail::current_wake_sink != nullptr) detail::current_wake_sink->wait_on(space, key);
  return {};
}
inline not_yet_type wait_on(wake_key key) noexcept { return wait_on("", key); }
/// Waits for any string key in [first, end). An empty `end` is unbounded.
inline not_yet_type wait_on_range(wake_key space, wake_key first, wake_key end) noexcept {
  if (detail::current_wake_sink != nullptr)
    detail::current_wake_sink->wait_on_range(space, first, end);
  return {};
}

/// What a `query` returns that may have to wait: a T, or `not_yet`. Then whoever asked waits, and
/// the question is asked again whenever commands were executed, until there is an answer or the
/// time of the call is up. So a lock is waited for, a queue until something is in it, a key until
/// it changes.
///
///     synod::blocking<job> query(next_job const&) const {
///       if (jobs.empty()) return synod::not_yet;
///       return jobs.front();
///     }
///
/// A caller is answered with the T alone.
template <class T>
class blocking {
 public:
  using value_type = T;

  constexpr blocking(not_yet_type) noexcept {}
  template <std::convertible_to<T> Value = T>
  constexpr blocking(Value&& answer) : answer_(std::in_place, std::forward<Value>(answer)) {}

  constexpr std::optional<T> const& answer() const& noexcept { return answer_; }
  constexpr std::optional<T> answer() const&& { return answer_; }

 private:
  std::optional<T> answer_;
};

}  // namespace synod::inline SYNOD_ABI
