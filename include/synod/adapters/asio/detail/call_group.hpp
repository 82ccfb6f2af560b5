// SPDX-License-Identifier: BSL-1.0
// Calls that are cancelled together.
// Its names are public; its path is not.
#pragma once

#include <mutex>
#include <stop_token>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters {

#pragma GCC diagnostic push
#if !defined(__clang__)  // g++ 12 warns of its own std::stop_source, whose constructor passes *this
#pragma GCC diagnostic ignored "-Wmaybe-uninitialized"
#endif

/// The calls of a page, a connection, a user: `cancel` ends them, and so does the end of the group.
/// Their handlers are called later, with `operation_aborted`. A call belongs to it as soon as
/// `async_call` has returned, in whatever thread. Cancel and destroy it in the thread or strand of
/// the calls, or while their loop does not run.
class call_group {
 public:
  call_group() = default;
  ~call_group() { source_.request_stop(); }

  /// Ends the calls that were made until now; later ones are not concerned.
  void cancel() {
    std::stop_source ended;  // whoever is cancelled may begin other calls, and end this group
    {
      std::lock_guard const lock(mutex_);
      ended.swap(source_);
    }
    ended.request_stop();
  }
  /// Is stopped by the next `cancel`, or by the end of the group. From any thread.
  std::stop_token token() const {
    std::lock_guard const lock(mutex_);
    return source_.get_token();
  }

 private:
  mutable std::mutex mutex_;
  std::stop_source source_;
};

#pragma GCC diagnostic pop

}  // namespace synod::inline SYNOD_ABI::adapters
