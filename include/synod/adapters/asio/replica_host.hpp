// SPDX-License-Identifier: BSL-1.0
// A replica with its log and its connections to the other nodes, in one loop.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <atomic>
#include <boost/asio/io_context.hpp>
#include <cstddef>
#include <cstdint>
#include <ctime>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "synod/adapters/asio/asio_transport.hpp"
#include "synod/base/abi.hpp"
#include "synod/runtime/asio/any_handler.hpp"
#include "synod/runtime/asio/background_hasher.hpp"
#include "synod/runtime/asio/certificate_watch.hpp"
#include "synod/runtime/asio/node_runner.hpp"
#include "synod/runtime/asio/snapshot_saver.hpp"
#include "synod/runtime/asio/thread_background.hpp"
#include "synod/runtime/node/large_snapshots.hpp"
#include "synod/runtime/plain/cluster_member.hpp"
#include "synod/service/metrics.hpp"
#include "synod/service/raft_on_any_log.hpp"
#include "synod/wire/encryption.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// A `cluster_member` (runtime/plain/cluster_member.hpp, which describes `Owner` and the other
/// member functions) on an Asio loop, with TLS and with snapshots and state hashes in the
/// background.
template <class Machine, class Owner, log_protocol Core = raft::core<raft_on_any_log>>
class replica_host : private runtime::runner_owner,
                     public runtime::cluster_member<Machine, Owner, Core> {
  using member = runtime::cluster_member<Machine, Owner, Core>;
  using member::options_;

 public:
  /// The loop and the owner outlive it.
  replica_host(boost::asio::io_context& loop, runtime::replica_host_options chosen, Owner& owner)
      : runtime::runner_owner(loop), member(runner->node(), std::move(chosen), owner) {}
  /// The log's thread calls `wake` until the log is closed.
  ~replica_host() override { this->close(); }

  error start(Machine initial) {
    if (initial.inner().is_saveable()) {
      std::uint64_t& limit = options_.replica.snapshot_in_place_bytes;
      limit = std::min(limit, in_place_bytes(initial));
      like_.emplace(initial);
    }
    if (auto* const disk = runtime::disk_of(initial)) {
      {
        runtime::blocked_signals const inherited;
        disk->open([this] { wake(); }, {});
      }
      if (error const why = disk->drain(); why.code != errc::ok) return why;
    }
    return member::start(std::move(initial));
  }

  /// From any thread: the log has got on.
  void wake() noexcept {
    if (is_woken_.exchange(true)) return;
    runtime::post_to(runner->loop(), [this, here = std::weak_ptr(runner)] {
      if (here.expired()) return;
      is_woken_ = false;
      this->poll();
    });
  }

  [[nodiscard]] std::optional<std::string> listen() {
    auto failed = member::listen();
    if (!failed) certificates_.start();
    return failed;
  }
  void end() noexcept {
    certificates_.stop();
    member::end();
  }

  std::string unready() const { return certificates_.unready(member::unready()); }
  service_metrics metrics(std::size_t calls) const {
    service_metrics all = member::metrics(calls);
    all.certificate_expires_at = certificates_.expires_at();
    return all;
  }

 private:
  /// To save or restore so much takes about as long as a thread, or a child process, takes to
  /// begin.
  static std::uint64_t in_place_bytes(Machine const& state) noexcept {
    return state.synod_features().is_freezable ? 128 << 10 : 4 << 20;
  }

  std::unique_ptr<runtime::state_hasher<typename member::state_type>> make_hasher() override {
    return std::make_unique<runtime::background_hasher<typename member::state_type>>();
  }
  std::unique_ptr<runtime::snapshot_worker> make_worker(
      [[maybe_unused]] runtime::snapshot_target<Machine>& target) override {
    if constexpr (member::takes_snapshots) {
      if (!like_) return nullptr;
      return std::make_unique<runtime::background_snapshots<Machine, runtime::thread_background>>(
          runner->loop(), target, *std::exchange(like_, std::nullopt));
    }
    return nullptr;
  }

  runtime::certificate_watch certificates_{runner->node(), options_.tls.get()};
  std::atomic<bool> is_woken_{false};
  std::optional<Machine> like_;  // the initial machine, for the worker
};

}  // namespace synod::inline SYNOD_ABI::adapters

#include "synod/base/detail/restore_macros.inc"
