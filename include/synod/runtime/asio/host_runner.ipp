// SPDX-License-Identifier: BSL-1.0
// The definitions of runtime/asio/host_runner.hpp.
#pragma once

#include <signal.h>  // NOLINT(modernize-deprecated-headers): of POSIX

#include "synod/runtime/asio/host_runner.hpp"
#include "synod/runtime/asio/watch_forks.hpp"

namespace synod::inline SYNOD_ABI::runtime {

SYNOD_INLINE host_runner::own_loop::own_loop() : loop(1), work(loop.get_executor()) {}
SYNOD_INLINE host_runner::own_loop::~own_loop() = default;

SYNOD_INLINE host_runner::~host_runner() { stop(); }

SYNOD_INLINE void host_runner::start_thread() {
  watch_forks();
  host_->host_timers().bind_to_process();
  own_->thread = std::thread([loop = &own_->loop] {
    ignore_broken_pipes();
    loop->run();
  });
}

SYNOD_INLINE void host_runner::stop(std::source_location by) {
  if (host_->host_timers().is_inherited()) return abandon();
  if (!own_) {
    host_->revoke_leases_now();
    return host_->stop();
  }
  SYNOD_EXPECTS_OF(by, !own_->loop.get_executor().running_in_this_thread(),
                   "service: destroying it from its own callback would deadlock");
  std::lock_guard const lock(own_->stopping);
  if (!own_->thread.joinable()) return;
  post_to(own_->loop, [this] {
    host_->host_timers().begin_stop([this] {
      host_->prepare_to_stop([this] {
        host_->stop();
        own_->loop.stop();
      });
    });
  });
  own_->thread.join();
}

SYNOD_INLINE void host_runner::abandon() noexcept {
  if (own_) own_.release()->abandoned = host_;
}

// Whoever reads the standard error may end before a service does.
SYNOD_INLINE void host_runner::ignore_broken_pipes() noexcept {
  sigset_t pipes;
  sigemptyset(&pipes);
  sigaddset(&pipes, SIGPIPE);
  pthread_sigmask(SIG_BLOCK, &pipes, nullptr);
}

}  // namespace synod::inline SYNOD_ABI::runtime
