// SPDX-License-Identifier: BSL-1.0
// Returns freed memory to the system, which glibc does by itself only at the top of its heap.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#if defined(__GLIBC__)
#include <malloc.h>
#endif

#include "synod/base/abi.hpp"
#include "synod/runtime/asio/any_handler.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Once a second, or less often if it is slow, for as long as the result is kept.
inline std::shared_ptr<void> keep_heap_trimmed([[maybe_unused]] boost::asio::io_context& loop) {
#if defined(__GLIBC__)
  using timer = boost::asio::steady_timer;
  struct trim {
    std::weak_ptr<timer> weak;

    void operator()(boost::system::error_code) const {
      auto const next = weak.lock();
      if (!next) return;
      auto const start = timer::clock_type::now();
      ::malloc_trim(0);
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

#include "synod/base/detail/restore_macros.inc"
