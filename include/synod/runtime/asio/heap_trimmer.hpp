// SPDX-License-Identifier: BSL-1.0
// Returns freed memory to the system, which glibc does by itself only at the top of its heap.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <memory>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#if defined(__GLIBC__)
#include <malloc.h>
#include <sys/resource.h>
#endif

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/any_handler.hpp"

namespace synod::inline SYNOD_ABI::runtime {

#if defined(__GLIBC__)
/// `malloc_trim` makes a system call for each large free block, even if it has released that
/// before.
class heap_trimmer {
 public:
  /// Returns whether it has trimmed. Memory that was used and freed between two calls leaves the
  /// free space unchanged, but has caused page faults.
  bool trim_if_freed() noexcept {
    if (free_bytes() < free_bytes_ + min_bytes && page_faults() < page_faults_ + min_faults)
      return false;
    ::malloc_trim(0);
    free_bytes_ = free_bytes();
    page_faults_ = page_faults();
    return true;
  }

 private:
  static constexpr std::size_t min_bytes = std::size_t{1} << 20;
  static constexpr long min_faults = 256;

  static std::size_t free_bytes() noexcept {
#if __GLIBC_PREREQ(2, 33)
    return ::mallinfo2().fordblks;
#else
    return static_cast<unsigned>(::mallinfo().fordblks);
#endif
  }
  static long page_faults() noexcept {
    ::rusage used{};
    ::getrusage(RUSAGE_SELF, &used);
    return used.ru_minflt;
  }

  std::size_t free_bytes_ = 0;  // after the last trim
  long page_faults_ = 0;
};
#endif

/// Once a second, or less often if it is slow, for as long as the result is kept.
inline std::shared_ptr<void> keep_heap_trimmed([[maybe_unused]] boost::asio::io_context& loop) {
#if defined(__GLIBC__)
  using timer = boost::asio::steady_timer;
  struct trim {
    std::weak_ptr<timer> weak;
    mutable heap_trimmer heap{};

    void operator()(boost::system::error_code) const {
      auto const next = weak.lock();
      if (!next) return;
      auto const start = timer::clock_type::now();
      heap.trim_if_freed();
      next->expires_after(std::clamp<timer::duration>(100 * (timer::clock_type::now() - start),
                                                      std::chrono::seconds{1},
                                                      std::chrono::seconds{10}));
      wait_on(*next, *this);
    }
  };
  auto const first = std::make_shared<timer>(loop, std::chrono::seconds{1});
  wait_on(*first, trim{first});
  return first;
#else
  return nullptr;
#endif
}

}  // namespace synod::inline SYNOD_ABI::runtime
