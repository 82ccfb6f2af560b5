// SPDX-License-Identifier: BSL-1.0
// The definitions of runtime/asio/loop_scheduler.hpp.
#pragma once

#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <string>

#include "synod/runtime/asio/loop_scheduler.hpp"

namespace synod::inline SYNOD_ABI::runtime {

SYNOD_INLINE loop_scheduler::loop_scheduler(boost::asio::io_context& loop)
    : loop_(loop), alarm_(loop) {
  std::array<char, 256> host{};
  if (::gethostname(host.data(), host.size() - 1) == 0) identity_.host = host.data();
#if defined(__GLIBC__) && defined(_GNU_SOURCE)
  identity_.process = program_invocation_short_name;
#elif defined(__APPLE__) || defined(__FreeBSD__)
  identity_.process = ::getprogname();
#endif
}

SYNOD_INLINE synod::detail::process_identity loop_scheduler::current_identity() const {
  auto const since_epoch = std::chrono::system_clock::now().time_since_epoch();
  return {identity_.host, identity_.process + "[" + std::to_string(::getpid()) + "]",
          static_cast<std::uint64_t>(since_epoch / std::chrono::milliseconds(1))};
}

SYNOD_INLINE void loop_scheduler::stop() {
  alarm_.cancel();
  stop_timers();
}

SYNOD_INLINE void loop_scheduler::arm_in_loop() {
  post_to(loop_, [weak = weak_from_this()] {
    if (auto const self = weak.lock()) self->arm();
  });
}

SYNOD_INLINE void loop_scheduler::arm() {
  auto const due = next_timer();
  if (!due) return;
  alarm_.expires_after(to_chrono(std::min(*due - now(), hours(1))));
  runtime::wait_on(alarm_, [weak = weak_from_this()](boost::system::error_code cancelled) {
    auto const self = weak.lock();
    if (cancelled || !self) return;
    self->on_earlier_timer();  // first, because a callback may throw
    self->run_timers(self->now());
  });
}

}  // namespace synod::inline SYNOD_ABI::runtime
