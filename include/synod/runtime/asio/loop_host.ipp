// SPDX-License-Identifier: BSL-1.0
// The definitions of runtime/asio/loop_host.hpp.
#pragma once

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/blocked_signals.hpp"
#include "synod/runtime/asio/loop_host.hpp"
#include "synod/runtime/wire/single_line.hpp"

namespace synod::inline SYNOD_ABI::runtime {

SYNOD_INLINE loop_host::loop_host(boost::asio::io_context& loop,
                                  std::function<void(std::string_view)> events)
    : loop_(loop), scheduler_(std::make_shared<loop_scheduler>(loop)), events_(std::move(events)) {}

SYNOD_INLINE void loop_host::stop() {
  if (std::exchange(is_stopped_, true)) return;
  end();
  try {
    scheduler_->stop();
  } catch (...) {  // from a user's callback; the callers that wait are still told
    close();
    throw;
  }
  close();
}

SYNOD_INLINE std::function<void(std::string_view)> loop_host::event_sink() const {
  return [this](std::string_view event) { say(event); };
}

SYNOD_INLINE std::string loop_host::failure() const {
  std::lock_guard const lock(failure_mutex_);
  return failure_ ? failure_->what() : "";
}

SYNOD_INLINE void loop_host::say(std::string_view event) const {
  if (!events_) return;
  [[maybe_unused]] discarded_sigpipe const guard{};  // the default writes to stderr
  events_(single_line(event));
}

SYNOD_INLINE void loop_host::fail(std::string const& why, failure_kind kind) {
  say("stopped: " + why);
  {
    std::lock_guard const lock(failure_mutex_);
    failure_.emplace(why, kind);
  }
  post_while_alive(loop_, weak_from_this(), [this] { stop(); });
}

}  // namespace synod::inline SYNOD_ABI::runtime
