// SPDX-License-Identifier: BSL-1.0
// An immutable value that threads read and replace.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <mutex>
#include <source_location>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"

namespace synod::inline SYNOD_ABI {
namespace detail {

/// Data this far apart shares neither a cache line nor a prefetched pair of lines.
inline constexpr std::size_t false_sharing_distance = 128;

/// Thread-safe. No value is built, copied or destroyed under the lock that readers take.
template <class T>
class published {
 public:
  /// Excludes other writers, but not readers, while it exists.
  class writer {
   public:
    explicit writer(published& target, std::source_location by = std::source_location::current())
        : target_(target), lock_(target.writer_mutex_) {
      SYNOD_EXPECTS_OF(by, !target_.writing_, "ring holder: publish or update inside an update");
      target_.writing_ = true;
    }
    ~writer() { target_.writing_ = false; }

    void store(T const& value) {
      auto other = std::make_shared<T const>(value);
      std::lock_guard const lock(target_.value_mutex_);
      target_.value_.swap(other);
      target_.latest_.address.store(target_.value_.get(), std::memory_order_relaxed);
    }

   private:
    published& target_;
    std::lock_guard<std::recursive_mutex> lock_;
  };

  explicit published(T const& value) : value_(std::make_shared<T const>(value)) {
    latest_.address.store(value_.get(), std::memory_order_relaxed);
  }

  std::shared_ptr<T const> load() const {
    std::lock_guard const lock(value_mutex_);
    return value_;
  }
  /// The caller keeps `loaded` alive, so no newer value can have its address. Relaxed order is
  /// enough: the contents of a value reach a thread only through `load`.
  bool is_latest(T const* loaded) const noexcept {
    return latest_.address.load(std::memory_order_relaxed) == loaded;
  }

 private:
  // Padded, because alignment would spread to every type that contains this one.
  struct padded_address {
    std::byte before[false_sharing_distance]{};
    std::atomic<T const*> address{nullptr};
    std::byte after[false_sharing_distance]{};
  };

  padded_address latest_;
  mutable std::mutex value_mutex_;
  std::shared_ptr<T const> value_;
  std::recursive_mutex writer_mutex_;  // recursive to report a nested writer, not deadlock
  bool writing_ = false;
};

}  // namespace detail
}  // namespace synod::inline SYNOD_ABI
