// SPDX-License-Identifier: BSL-1.0
// Gives a sharded node its files and threads, and starts it on a `node_host`.
#pragma once

#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "synod/adapters/files/detail/shared_log.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/background_hasher.hpp"
#include "synod/runtime/asio/background_worker.hpp"
#include "synod/runtime/asio/blocked_signals.hpp"
#include "synod/runtime/asio/forked_child.hpp"
#include "synod/runtime/asio/node_host.hpp"
#include "synod/runtime/asio/start_sharded.hpp"
#include "synod/runtime/asio/thread_background.hpp"
#include "synod/runtime/node/large_snapshots.hpp"
#include "synod/runtime/shard/log/memory_storage.hpp"
#include "synod/runtime/shard/node/running_node.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Connects the node with other threads: its workers, and the readers of its metrics.
class sharded_threads final : public sharded_handle {
 public:
  /// The host owns this object.
  sharded_threads(boost::asio::io_context& loop, node_host& host) : loop_(loop), host_(host) {
    host.before_stop = [this] { keep_last_metrics(); };
    host.before_release = [this] { worker_.reset(); };
  }

  sharding::shard_workers workers() {
    using sharding::group_sessions;
    return {{[this](task work, task then) { run_in_background(std::move(work), std::move(then)); },
             [this] { return fork(); }},
            [] { return std::make_unique<background_hasher<sharding::group_machine>>(); },
            [this](snapshot_target<group_sessions>& target, group_sessions like) {
              return std::make_unique<background_snapshots<group_sessions, thread_background>>(
                  loop_, target, std::move(like));
            }};
  }
  /// After the node has started.
  void attach(sharding::shard_node& started) {
    node_ = &started;
    router_ = started.network().shared_calls();
  }

  sharding::shard_calls& router() const override { return *router_; }
  sharded_metrics metrics() override {
    return read_in_loop([this] { return node_->metrics(); }, last_metrics_);
  }
  std::string metrics_text() override {
    return read_in_loop([this] { return host_.prometheus_text(); }, last_text_);
  }

 private:
  using task = std::function<void()>;

  void run_in_background(task work, task then) {
    if (!worker_) {
      blocked_signals const inherited;
      runs_without_exception([this] { worker_ = std::make_unique<boost::asio::thread_pool>(1); });
    }
    auto job = [this, run = std::move(work), after = std::move(then)]() mutable {
      std::exchange(run, nullptr)();
      host_.post_while_running(std::move(after));
    };
    if (!worker_) return job();  // no thread is available
    boost::asio::post(*worker_, std::move(job));
  }
  std::unique_ptr<sharding::forked_process> fork() {
    return forked_child::start(loop_, [this](std::shared_ptr<background_worker> killed) {
      if (host_.has_node()) run_in_background([last = std::move(killed)] {}, [] {});
    });
  }

  /// Metrics are computed on demand, because their cost grows with the number of shards.
  template <class T>
  T read_in_loop(auto const& compute, T& last) {
    auto const done = std::make_shared<bool>(false);
    auto const refresh = [this, compute, &last, done] {
      std::lock_guard const lock(mutex_);
      if (node_ != nullptr) last = compute();
      *done = true;
      changed_.notify_all();
    };
    if (loop_.get_executor().running_in_this_thread()) refresh();
    std::unique_lock lock(mutex_);
    if (!*done && node_ != nullptr) host_.post_while_running(refresh);
    changed_.wait_for(lock, std::chrono::seconds(2), [&] { return *done || node_ == nullptr; });
    return last;
  }
  void keep_last_metrics() {
    std::lock_guard const lock(mutex_);
    last_metrics_ = std::exchange(node_, nullptr)->metrics();
    last_text_ = host_.prometheus_text();
    changed_.notify_all();
  }

  boost::asio::io_context& loop_;
  node_host& host_;
  std::shared_ptr<sharding::shard_calls> router_;
  std::unique_ptr<boost::asio::thread_pool> worker_;  // from the first backup to the release

  std::mutex mutex_;  // guards the rest
  std::condition_variable changed_;
  sharding::shard_node* node_ = nullptr;  // from `attach` to the stop
  sharded_metrics last_metrics_;
  std::string last_text_;
};

/// Throws `service_error`.
inline std::shared_ptr<sharding::group_storage> open_storage_of(sharded_options const& options,
                                                                node_host& host) {
  if (options.data == in_memory)
    return std::make_shared<sharding::memory_storage>(adapters::random_bits());
  std::string why;
  auto opened = adapters::open_shared_log(
      options.data, {options.cluster, {options.id}},
      {.entropy = adapters::random_bits(), .on_progress = [&host] { host.on_storage_progress(); }},
      why);
  if (!opened) refuse("data", why, failure_kind::data);
  return std::move(opened).value();
}

template <class Handle>
started_host<sharded_handle> start_sharded_node(boost::asio::io_context& loop,
                                                sharded_options const& chosen,
                                                sharding::local_program const& machine,
                                                sharding::state_factory const& make_state) {
  auto const host = std::make_shared<node_host>(loop, host_options{chosen});
  sharded_options options = chosen;
  options.events = host->event_sink();
  sharding::node_addresses const at = sharding::check_options(options);
  require_data(options.data);
  host->probe(at.listen, at.listen_option);
  host->listen_for_status();
  auto storage = open_storage_of(options, *host);
  auto const handle = std::make_shared<Handle>(loop, *host);
  std::shared_ptr<sharding::shard_node> made = sharding::make_shard_node(
      host->environment(), {*storage, machine, make_state, handle->workers()}, options);
  sharding::shard_node& one = *made;
  host->start(std::move(made), handle, std::move(storage));
  handle->attach(one);
  host->serve();
  return {host, *handle};
}

}  // namespace synod::inline SYNOD_ABI::runtime
