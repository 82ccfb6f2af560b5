// SPDX-License-Identifier: BSL-1.0
// Drives a `alarm_queue` with an Asio loop, the steady clock and TCP.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "synod/adapters/detail/lease_clock.hpp"
#include "synod/adapters/detail/random_bits.hpp"
#include "synod/base/chrono.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/any_handler.hpp"
#include "synod/runtime/asio/tcp_network.hpp"
#include "synod/runtime/node/alarm_queue.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class node_runner final : public node_driver, public std::enable_shared_from_this<node_runner> {
 public:
  explicit node_runner(boost::asio::io_context& loop) : loop_(loop), timer_(loop) {}

  boost::asio::io_context& loop() const noexcept { return loop_; }
  alarm_queue& node() noexcept { return node_; }

  instant now() const noexcept override { return from_chrono(std::chrono::steady_clock::now()); }
  std::uint64_t unix_ms() const noexcept override {
    auto const since = std::chrono::system_clock::now().time_since_epoch();
    return static_cast<std::uint64_t>(since / std::chrono::milliseconds{1});
  }
  instant lease_clock() const noexcept override { return adapters::detail::lease_clock_now(); }
  std::uint64_t random_bits() override { return adapters::random_bits(); }
  std::shared_ptr<peer_network> make_network(adapters::peer_options const& options,
                                             link_events& events) override {
    return std::make_shared<tcp_network>(loop_, options, events);
  }

  void set_timer(std::optional<instant> due) override {
    if (!due) {  // a pending wait would keep the loop running
      if (std::exchange(armed_, std::nullopt)) timer_.cancel();
      return;
    }
    if (is_posted_ || (armed_ && *armed_ <= *due)) return;
    if (*due <= now()) return poll_soon();
    armed_ = due;
    timer_.expires_at(to_chrono(*due));
    wait_on(timer_, [weak = weak_from_this()](boost::system::error_code cancelled) {
      auto const self = cancelled ? nullptr : weak.lock();
      if (!self) return;
      self->armed_.reset();
      self->node_.poll();
    });
  }

 private:
  // Saves the system calls that set the timer.
  void poll_soon() {
    is_posted_ = true;
    post_to(loop_, [weak = weak_from_this()] {
      auto const self = weak.lock();
      if (!self) return;
      self->is_posted_ = false;
      self->node_.poll();
    });
  }

  boost::asio::io_context& loop_;
  boost::asio::steady_timer timer_;
  std::optional<instant> armed_;
  bool is_posted_ = false;
  alarm_queue node_{*this};
};

}  // namespace synod::inline SYNOD_ABI::runtime
