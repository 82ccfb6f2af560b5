// SPDX-License-Identifier: BSL-1.0
// Compacts the store's history while the state is at its quota.
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <boost/system/error_code.hpp>
#include <chrono>
#include <cstdint>
#include <iterator>

#include "apps/daemon/log.hpp"
#include "apps/daemon/node_process.hpp"
#include "synod/coordination/machine.hpp"
#include "synod/service.hpp"

namespace synod_coordinator {

/// The history holds deleted and overwritten values, and only further writes compact it. The quota
/// rejects those writes, so deleting keys would free nothing.
class history_trimmer {
 public:
  using machine = synod::coordination::machine;

  history_trimmer(synod::service<machine>& running, synod_daemon::node_process& process)
      : running_(running), out_(process.out()), timer_(process.loop()) {
    wait();
  }

 private:
  void wait() {
    timer_.expires_after(std::chrono::seconds{1});
    timer_.async_wait([this](boost::system::error_code const& cancelled) {
      if (cancelled) return;
      trim();
      wait();
    });
  }
  void trim() {
    synod::service_metrics const node = running_.node().current_metrics();
    if (!node.who_leads.leads || !node.limits.is_over_quota) return;
    auto const& store = running_.node().state().inner().value<machine>().store.state;
    bool const keeps_all = store.retained_revisions == 0 && store.retained_bytes == 0;
    if (keeps_all || store.data.log.empty()) return;
    std::int64_t const last_change = std::prev(store.data.log.end())->first.revision;
    if (store.compacted.revision > last_change) return;
    out_.write(synod_daemon::log_level::warn, event_,
               "the quota is reached: compacting the history of the store");
    // The plain form goes first, because only that one is possible until all nodes are upgraded.
    // The timer repeats a failure.
    synod::coordination::store_calls::compact const command{
        .revision = last_change, .inclusive = store.compacted.revision == last_change};
    running_.submit(command, [](synod::reply<synod::coordination::store_status> const&) {});
  }

  synod::service<machine>& running_;
  synod_daemon::event_log& out_;
  synod_daemon::repeated_event event_;
  boost::asio::steady_timer timer_;
};

}  // namespace synod_coordinator
