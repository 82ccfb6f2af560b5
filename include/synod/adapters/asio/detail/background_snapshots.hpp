// SPDX-License-Identifier: BSL-1.0
// The `snapshot_worker` of real nodes.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <functional>
#include <utility>

#include "synod/adapters/asio/detail/background_worker.hpp"
#include "synod/adapters/asio/large_machine.hpp"
#include "synod/base/abi.hpp"
#include "synod/node/detail/snapshot_worker.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

template <class Machine>
class background_snapshots final : public snapshot_worker {
 public:
  /// `like` has the limits of the replica's machine. The references outlive the worker.
  background_snapshots(boost::asio::io_context& loop, snapshot_target<Machine>& target,
                       Machine like)
      : target_(target), large_(loop, std::move(like)) {}

  bool begin_snapshot() override { return large_.begin_snapshot(target_, target_); }
  void serve() override {
    large_.serve(target_, target_,
                 [this](result<Machine>&& saved, synod::detail::wide_snapshot_info const& whole) {
                   return target_.install_machine(std::move(saved), whole);
                 });
  }
  bool is_busy() override { return large_.is_busy(); }

  void start_job(std::function<void()> const& job) override {
    if (!runs_without_exception([&] { jobs_.start_thread(job, true); })) job();
  }
  bool has_job() override { return !jobs_.is_idle(); }

 private:
  snapshot_target<Machine>& target_;
  large_machine<Machine> large_;
  background_worker jobs_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#include "synod/base/detail/restore_macros.inc"
