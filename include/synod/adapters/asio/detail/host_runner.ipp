// SPDX-License-Identifier: BSL-1.0
// The definitions of adapters/asio/running_host.hpp.
#pragma once

#include "synod/adapters/asio/detail/watch_forks.hpp"
#include "synod/adapters/asio/running_host.hpp"

namespace synod::inline SYNOD_ABI::adapters {

SYNOD_INLINE running_host::own_loop::own_loop() : loop(1), work(loop.get_executor()) {}
SYNOD_INLINE running_host::own_loop::~own_loop() = default;

SYNOD_INLINE running_host::~running_host() { stop(); }

SYNOD_INLINE void running_host::start_thread() {
  detail::watch_forks();
  host_->timers()->bind_to_process();
  own_->thread = std::thread([loop = &own_->loop] {
    ignore_broken_pipes();
    loop->run();
  });
}

SYNOD_INLINE void running_host::stop(std::source_location by) {
  if (host_->timers()->is_inherited()) return abandon();
  if (!own_) {
    host_->revoke_leases_now();
    return host_->stop();
  }
  SYNOD_EXPECTS_OF(by, !own_->loop.get_executor().running_in_this_thread(),
                   "service: destroying it from its own callback would deadlock");
  std::lock_guard const lock(own_->stopping);
  if (!own_->thread.joinable()) return;
  detail::post_to(own_->loop, [this] {
    host_->timers()->begin_stop([this] {
      host_->prepare_to_stop([this] {
        host_->stop();
        own_->loop.stop();
      });
    });
  });
  own_->thread.join();
}

SYNOD_INLINE void running_host::abandon() noexcept {
  if (own_) own_.release()->abandoned = host_;
}

// Whoever reads the standard error may end before a service does.
SYNOD_INLINE void running_host::ignore_broken_pipes() noexcept {
  sigset_t pipes;
  sigemptyset(&pipes);
  sigaddset(&pipes, SIGPIPE);
  pthread_sigmask(SIG_BLOCK, &pipes, nullptr);
}

}  // namespace synod::inline SYNOD_ABI::adapters
