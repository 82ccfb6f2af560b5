// SPDX-License-Identifier: BSL-1.0
// What `adapters::replica_host` is to a real node: a member with snapshots in the background.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/runtime/plain/cluster_member.hpp"
#include "synod/sim/detail/simulated_background.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

template <class Machine, class Owner, log_protocol Core>
class simulated_member : public runtime::cluster_member<Machine, Owner, Core> {
  using member = runtime::cluster_member<Machine, Owner, Core>;

 public:
  simulated_member(simulated_driver& host, runtime::replica_host_options chosen, Owner& owner)
      : member(host.alarms(), std::move(chosen), owner), driver_(host) {}

  error start(Machine initial) {
    this->options_.replica.snapshot_in_place_bytes = driver_.snapshot_in_place_bytes;
    like_.emplace(initial);
    if (auto* const disk = runtime::disk_of(initial)) {
      disk->open([this] { this->wake(); },
                 [this](std::function<void()> step, bool is_bulk) {
                   is_bulk ? database_.after_job(std::move(step))
                           : database_.after_database_step(std::move(step));
                 });
      if (error const why = disk->drain(); why.code != errc::ok) return why;
    }
    return member::start(std::move(initial));
  }

 private:
  std::unique_ptr<runtime::snapshot_worker> make_worker(
      runtime::snapshot_target<Machine>& target) override {
    if (!like_) return nullptr;
    return std::make_unique<simulated_snapshots<Machine>>(driver_, target,
                                                          *std::exchange(like_, std::nullopt));
  }

  simulated_driver& driver_;
  host_events database_{driver_};
  std::optional<Machine> like_;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim

#include "synod/base/detail/restore_macros.inc"
