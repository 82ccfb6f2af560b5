// SPDX-License-Identifier: BSL-1.0
// Takes a backup: the loop reads the log, and another thread writes and verifies the file.
#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "synod/adapters/detail/backup_file.hpp"
#include "synod/base/chrono.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/backup_download.hpp"
#include "synod/runtime/asio/loop_bridge.hpp"
#include "synod/runtime/node/disk_state.hpp"
#include "synod/runtime/plain/backup_source.hpp"
#include "synod/runtime/plain/backup_taker.hpp"
#include "synod/runtime/plain/service_node.hpp"
#include "synod/service/go_on_alone.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class backup_runner final : public backup_taker {
 public:
  backup_runner(boost::asio::io_context& loop, adapters::service_node& node,
                outstanding_calls& calls)
      : bridge_(loop), node_(node), calls_(calls) {}
  ~backup_runner() { stop(); }

  backup_info take(std::string const& path, duration timeout, bool is_final) override {
    claim const exclusive{is_busy_, path};
    if (!is_final) return write(path, timeout, false);
    prepare_to_seal(path, now() + timeout);
    try {
      return write(path, timeout, true);
    } catch (service_error const& failure) {
      throw service_error(std::string{failure.what()} + adapters::detail::may_be_sealed,
                          failure.kind);
    }
  }
  void start(std::string const& path, duration timeout,
             std::function<void(std::string const&)> done) override {
    std::optional<claim> claimed{std::in_place, is_busy_, path};
    if (worker_.joinable()) worker_.join();
    worker_ = std::thread(
        [this, path, timeout, exclusive = std::move(claimed), tell = std::move(done)]() mutable {
          std::string problem;
          try {
            write(path, timeout, false);
          } catch (std::exception const& failure) {
            problem = failure.what();
          }
          exclusive.reset();
          bridge_.post([on_end = std::move(tell), problem] { on_end(problem); });
        });
  }
  std::vector<std::byte> serve(read_backup_part const& request) override {
    return download_.serve(request);
  }
  bool holds_download() const noexcept override { return download_.is_held(); }

  void stop() override {
    bridge_.close();
    if (worker_.joinable()) worker_.join();
  }

 private:
  class claim {
   public:
    claim(std::atomic<bool>& flag, std::string const& path) : flag_(&flag) {
      if (flag.exchange(true))
        adapters::detail::throw_backup_error(path, "another backup is in progress");
    }
    claim(claim&& other) noexcept : flag_(std::exchange(other.flag_, nullptr)) {}
    ~claim() {
      if (flag_ != nullptr) *flag_ = false;
    }

   private:
    std::atomic<bool>* flag_;
  };

  static constexpr int max_attempts = 16;

  static instant now() { return from_chrono(std::chrono::steady_clock::now()); }
  static void pause() { std::this_thread::sleep_for(std::chrono::milliseconds(5)); }
  std::uint64_t index_offset() const {
    return machine::sessions<any_machine>::history_access::of(node_.state()).index_offset;
  }
  std::uint64_t era_bound() const {
    return std::max(synod::detail::unix_microseconds(),
                    node_.current_metrics().applied.value + index_offset());
  }
  void on_loop(std::string const& path, std::function<void()> const& step) {
    bool const ran = bridge_.run([&] {
      if (maybe_error const& why = node_.failure())
        adapters::detail::throw_backup_error(path, why->what());
      step();
    });
    if (!ran) adapters::detail::throw_backup_error(path, "the service has stopped");
  }

  /// Keeps the log's snapshot of a machine on disk from being replaced by a stub.
  class snapshot_pin {
   public:
    snapshot_pin(backup_runner& runner, std::string const& path) : bridge_(runner.bridge_) {
      runner.on_loop(path, [&] {
        auto* const disk = runtime::disk_of(runner.node_.state());
        if (disk != nullptr) (disk_ = disk->shared_from_this())->pin_snapshot(true);
      });
    }
    snapshot_pin(snapshot_pin const&) = delete;
    snapshot_pin& operator=(snapshot_pin const&) = delete;
    ~snapshot_pin() {
      if (disk_) bridge_.post([disk = std::move(disk_)] { disk->pin_snapshot(false); });
    }

   private:
    loop_bridge& bridge_;
    std::shared_ptr<runtime::disk_state> disk_;
  };

  void await_full_snapshot(std::string const& path) {
    for (bool is_full = false;; pause()) {
      on_loop(path, [&] {
        auto* const disk = runtime::disk_of(node_.state());
        is_full = disk == nullptr || disk->request_full_snapshot();
        if (!is_full) node_.wake();
      });
      if (is_full) return;
    }
  }

  /// Finds what would make the backup fail, before anything has changed.
  void prepare_to_seal(std::string const& path, instant deadline) {
    adapters::detail::backup_output const probe{path};
    catch_up(path, deadline, false);
    for (bool is_supported = false;; pause()) {
      on_loop(path, [&] { is_supported = node_.state().protocol() >= one_history_version; });
      if (is_supported) return;
      if (now() >= deadline)
        adapters::detail::throw_backup_error(path, adapters::detail::cannot_seal);
    }
  }
  backup_info write(std::string const& path, duration timeout, bool is_final) {
    snapshot_pin const pin{*this, path};
    for (int attempt = 0; attempt < max_attempts; ++attempt) {
      adapters::detail::backup_output file{path};
      attempt == 0 ? catch_up(path, now() + timeout, is_final) : pause();
      await_full_snapshot(path);
      if (copy(path, file)) return file.publish([&] { on_loop(path, [] {}); });
    }
    adapters::detail::throw_backup_error(
        path,
        "new snapshots keep overtaking the backup; use a faster volume or reduce "
        "the write rate");
  }
  void catch_up(std::string const& path, instant deadline, bool is_final) {
    on_loop(path, [&] {
      if (!keeps_term_and_vote(node_.log().note(protocol_note).value_or("")))
        adapters::detail::throw_backup_error(path, "backups support Raft, Paxos and Zab only");
      barrier_.start(calls_, node_.new_order(), deadline, node_.current_metrics(), is_final);
      node_.wake();
    });
    for (char const* obstacle = ""; obstacle != nullptr;) {
      pause();
      on_loop(path, [&] {
        if (barrier_.is_pending()) return;
        obstacle = barrier_.obstacle(node_.current_metrics(), node_.state(), node_.log());
        if (obstacle != nullptr && now() >= deadline)
          adapters::detail::throw_backup_error(path, obstacle);
      });
    }
  }
  bool copy(std::string const& path, adapters::detail::backup_output& file) {
    std::optional<backup_source> source;
    on_loop(path, [&] {
      source.emplace(node_.log(), node_.current_metrics(), node_.nodes(), node_.program(),
                     era_bound());
    });
    file.require_space(source->estimated_bytes());
    for (auto bytes = source->first_frame(); !bytes.empty();) {
      file.append(bytes);
      if (source->is_done()) return true;
      on_loop(path, [&] {
        bytes = source->next_frame();
        if (node_.log().failure())
          adapters::detail::throw_backup_error(path, node_.log().last_error());
      });
    }
    return false;
  }

  loop_bridge bridge_;
  adapters::service_node& node_;
  outstanding_calls& calls_;
  backup_barrier barrier_;
  std::atomic<bool> is_busy_{false};
  backup_download download_{node_};
  std::thread worker_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
