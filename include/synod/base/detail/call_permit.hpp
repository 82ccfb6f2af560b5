// SPDX-License-Identifier: BSL-1.0
// The right to one call, given back exactly once.
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <source_location>
#include <type_traits>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/call_outcome.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/time.hpp"

// Where the compiler tells of one that nobody keeps: at the caller's own line.
#define SYNOD_KEEP_PERMIT                            \
  SYNOD_DELETED(                                     \
      "a temporary permit is released immediately: " \
      "write `if (auto permit = ...)` or `auto permit = ...;`")

namespace synod::inline SYNOD_ABI {

/// What a load balancer gives for a request, and a breaker, bulkhead or limit for a call: false
/// where there is no backend to pick, or the call is refused. The call counts until `finish`. A
/// permit that vanishes without one (an early return, an exception, a time-out that nobody
/// reported) counts as cancelled. It can be moved and not copied, and has to be kept in a variable:
/// `if (auto permit = breaker.admit(now))`.
///
/// It belongs to the thread of its `Giver`. That has a type `ticket` and `finish(ticket, how,
/// now)`, and, where it picks backends, `backend(ticket)`.
template <class Giver>
class [[nodiscard]] call_permit {
 public:
  constexpr call_permit() noexcept = default;
  constexpr call_permit(call_permit&& other) noexcept
      : giver_(std::exchange(other.giver_, nullptr)), ticket_(std::move(other.ticket_)) {}
  /// What it held before is given back.
  constexpr call_permit& operator=(call_permit&& other) noexcept {
    if (this == &other) return *this;
    finish(call_outcome::cancelled, {});
    giver_ = std::exchange(other.giver_, nullptr);
    ticket_ = std::move(other.ticket_);
    return *this;
  }
  constexpr ~call_permit() { finish(call_outcome::cancelled, {}); }

  /// Whether the call may begin; false, too, once it is over.
  constexpr explicit operator bool() const& noexcept { return giver_ != nullptr; }
  explicit operator bool() && noexcept SYNOD_KEEP_PERMIT;

  /// The number of the backend. Only where one was picked.
  std::uint32_t backend(std::source_location by = std::source_location::current()) const& noexcept {
    SYNOD_EXPECTS_OF(by, giver_ != nullptr, "load balancer: no backend was picked");
    return giver_->backend(ticket_);
  }
  std::uint32_t backend() && noexcept SYNOD_KEEP_PERMIT;

  /// The call is over; a time-out is a failure. True where that counted: false for the second time,
  /// and where the backend has left meanwhile. A clock that went back makes a latency of 0.
  constexpr bool finish(call_outcome how, instant now) noexcept {
    if (giver_ == nullptr) return false;
    Giver* const giver = giver_;
    giver_ = nullptr;
    if constexpr (std::is_void_v<decltype(giver->finish(std::move(ticket_), how, now))>) {
      giver->finish(std::move(ticket_), how, now);
      return true;
    } else {
      return giver->finish(std::move(ticket_), how, now);
    }
  }

 private:
  friend Giver;
  using ticket = typename Giver::ticket;

  constexpr call_permit(Giver& giver, ticket&& given) noexcept
      : giver_(&giver), ticket_(std::move(given)) {}

  Giver* giver_ = nullptr;
  [[no_unique_address]] ticket ticket_{};
};

}  // namespace synod::inline SYNOD_ABI

#undef SYNOD_KEEP_PERMIT
