// SPDX-License-Identifier: BSL-1.0
// A `scheduler` on an Asio loop and the lease clock.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <memory>

#include "synod/adapters/detail/lease_clock.hpp"
#include "synod/base/chrono.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/runtime/asio/any_handler.hpp"
#include "synod/service/detail/scheduler.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class loop_scheduler final : public synod::detail::scheduler,
                             public std::enable_shared_from_this<loop_scheduler> {
 public:
  explicit loop_scheduler(boost::asio::io_context& loop);

  instant now() const override { return adapters::detail::lease_clock_now(); }
  bool can_block() const override { return !loop_.get_executor().running_in_this_thread(); }
  synod::detail::process_identity identity() const override { return current_identity(); }
  /// In the loop's thread.
  void stop();

 private:
  // All virtual functions are inline: clang would emit a strong vtable beside the definition of the
  // first other one, which each implementation header has.
  void on_earlier_timer() override { arm_in_loop(); }
  synod::detail::process_identity current_identity() const;
  void arm_in_loop();
  void arm();

  boost::asio::io_context& loop_;
  boost::asio::steady_timer alarm_;
  synod::detail::process_identity identity_;
};

}  // namespace synod::inline SYNOD_ABI::runtime

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/runtime/asio/loop_scheduler.ipp"
#endif
