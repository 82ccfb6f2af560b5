// SPDX-License-Identifier: BSL-1.0
// Runs a `shard_node` on an Asio loop, with files, TLS and the status pages.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "synod/adapters/files/shared_log.hpp"
#include "synod/base/abi.hpp"
#include "synod/runtime/asio/background_hasher.hpp"
#include "synod/runtime/asio/background_worker.hpp"
#include "synod/runtime/asio/blocked_signals.hpp"
#include "synod/runtime/asio/certificate_watch.hpp"
#include "synod/runtime/asio/forked_child.hpp"
#include "synod/runtime/asio/node_runner.hpp"
#include "synod/runtime/asio/node_shell.hpp"
#include "synod/runtime/asio/sharded_host.hpp"
#include "synod/runtime/asio/status_pages.hpp"
#include "synod/runtime/asio/thread_background.hpp"
#include "synod/runtime/node/large_snapshots.hpp"
#include "synod/runtime/node/status_text.hpp"
#include "synod/runtime/shard/log/memory_storage.hpp"
#include "synod/runtime/shard/network/node_network.hpp"
#include "synod/runtime/shard/node/running_node.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class sharded_node_host final : public sharded_node_base, private status_source {
 public:
  sharded_node_host(boost::asio::io_context& loop, sharded_options const& options)
      : sharded_node_base(loop, options.events),
        options_(options),
        shell_(loop, options, event_sink()),
        client_tls_(shell_.tls().get()),
        runner_(std::make_shared<node_runner>(loop)),
        certificates_(runner_->node(), shell_.tls().get()) {
    options_.events = event_sink();
  }

  void start(sharding::local_program const& machine, sharding::state_factory const& make_state) {
    sharding::node_addresses const at = sharding::check_options(options_);
    require_data(options_.data);
    shell_.probe(at.listen, at.listen_option);
    shell_.listen(*this);
    open_storage();
    node_ = sharding::make_shard_node<sharding::running_node>(
        {.node = runner_->node(),
         .clock = host_timers(),
         .storage = *storage_,
         .machine = machine,
         .make_state = make_state,
         .on_failure = [this](service_error const& why) { fail(why.what(), why.kind); },
         .background = workers(),
         .tls = {shell_.tls().get(), &client_tls_}},
        options_);
    node_->start();
    router_ = node_->network().shared_calls();
    shell_.start();
    certificates_.start();
  }

  sharding::shard_calls& router() const override { return *router_; }
  sharded_metrics metrics() override {
    return read_in_loop(&sharded_node_host::current_metrics, last_metrics_);
  }
  std::string metrics_text() override {
    return read_in_loop(&sharded_node_host::prometheus_text, last_text_);
  }

 private:
  using task = std::function<void()>;

  /// From any thread. The action is dropped if the node has stopped by then.
  void post_while_running(task action) {
    post_while_alive(loop_, weak_from_this(), [this, run = std::move(action)] {
      if (node_) run();
    });
  }

  void open_storage() {
    if (options_.data == in_memory) {
      storage_ = std::make_unique<sharding::memory_storage>(adapters::random_bits());
      return;
    }
    auto const on_progress = [this] {
      post_while_running([this] { node_->on_storage_progress(); });
    };
    std::string why;
    auto opened = adapters::open_shared_log(
        options_.data, {options_.cluster, {options_.id}},
        {.entropy = adapters::random_bits(), .on_progress = on_progress}, why);
    if (!opened) refuse("data", why, failure_kind::data);
    storage_ = std::move(opened).value();
  }

  sharding::shard_workers workers() {
    using sharding::group_sessions;
    return {
        {[this](task work, task then) { run_in_background(std::move(work), std::move(then)); },
         [this] { return fork(); }},
        [] { return std::make_unique<background_hasher<sharding::group_machine>>(); },
        [this](snapshot_target<sharding::group_sessions>& target, sharding::group_sessions like) {
          return std::make_unique<
              background_snapshots<sharding::group_sessions, thread_background>>(loop_, target,
                                                                                 std::move(like));
        }};
  }
  void run_in_background(task work, task then) {
    if (!worker_) {
      blocked_signals const inherited;
      runs_without_exception([this] { worker_ = std::make_unique<boost::asio::thread_pool>(1); });
    }
    auto job = [this, run = std::move(work), after = std::move(then)]() mutable {
      std::exchange(run, nullptr)();
      post_while_running(std::move(after));
    };
    if (!worker_) return job();  // no thread is available
    boost::asio::post(*worker_, std::move(job));
  }

  std::unique_ptr<sharding::forked_process> fork() {
    return forked_child::start(loop_, [this](std::shared_ptr<background_worker> killed) {
      if (node_) run_in_background([last = std::move(killed)] {}, [] {});
    });
  }

  std::string unready() const override { return certificates_.unready(node_->unready()); }
  detail::status_report tables() const override { return node_->status(); }

  sharded_metrics network_metrics() const {
    sharded_metrics all = node_->network().metrics();
    all.certificate_expires_at = certificates_.expires_at();
    return all;
  }

  sharded_metrics current_metrics() const {
    sharded_metrics all = network_metrics();
    auto const& hosted = node_->groups();
    for (sharding::group_id const id : hosted.groups()) {
      if (id == sharding::metadata_group) continue;
      all.replicas.push_back(
          {id, hosted.leads(id), hosted.is_asleep(id), hosted.applied(id).value});
    }
    return all;
  }

  std::string prometheus_text() const override {
    sharded_metrics const all = network_metrics();
    detail::metrics_writer out;
    synod::detail::write_connections(out, all, all);
    out.add("map_version", "Version of this node's shard map; 0 until a joining node is added.",
            all.map_version);
    out.add("requests", "Requests that this node is serving.", all.requests);
    out.add("relayed_total", "Requests relayed for clients without a direct connection.",
            all.relayed);
    return out.take() + node_->metrics() + metrics_of(shell_.for_anyone(node_->status()));
  }

  /// Metrics are computed on demand, because their cost grows with the number of shards.
  template <class T>
  T read_in_loop(T (sharded_node_host::*compute)() const, T& last) {
    auto const done = std::make_shared<bool>(false);
    auto const refresh = [this, compute, &last, done] {
      std::lock_guard const lock(metrics_mutex_);
      if (!has_ended_) last = (this->*compute)();
      *done = true;
      metrics_changed_.notify_all();
    };
    if (loop_.get_executor().running_in_this_thread()) refresh();
    std::unique_lock lock(metrics_mutex_);
    if (!*done && !has_ended_) post_while_running(refresh);
    metrics_changed_.wait_for(lock, std::chrono::seconds(2), [&] { return *done || has_ended_; });
    return last;
  }

  void end() noexcept override {
    {
      std::lock_guard const lock(metrics_mutex_);
      last_metrics_ = current_metrics();
      last_text_ = prometheus_text();
      has_ended_ = true;
      metrics_changed_.notify_all();
    }
    certificates_.stop();
    shell_.stop();
    node_->stop();
  }

  void close() noexcept override {
    // A failed node ends its calls before it reports, so it may be below a callback on the stack.
    if (node_->failure() && failure().empty())
      return post_to(loop_, [this, self = shared_from_this()] { release(); });
    release();
  }

  void release() noexcept {
    worker_.reset();
    node_.reset();
    storage_.reset();
  }

  sharded_options options_;
  node_shell shell_;
  client_port_encryption client_tls_;
  std::shared_ptr<node_runner> runner_;
  certificate_watch certificates_;
  std::unique_ptr<sharding::group_storage> storage_;
  std::unique_ptr<sharding::shard_node> node_;
  std::shared_ptr<sharding::shard_calls> router_;
  std::unique_ptr<boost::asio::thread_pool> worker_;  // started by the first backup

  std::mutex metrics_mutex_;
  std::condition_variable metrics_changed_;
  sharded_metrics last_metrics_;
  std::string last_text_;
  bool has_ended_ = false;
};

template <class Host>
std::shared_ptr<loop_host> start_sharded_node(boost::asio::io_context& loop,
                                              sharded_options const& options,
                                              sharding::local_program const& machine,
                                              sharding::state_factory const& make_state) {
  auto host = std::make_shared<Host>(loop, options);
  host->start(machine, make_state);
  return host;
}

}  // namespace synod::inline SYNOD_ABI::runtime

#include "synod/base/detail/restore_macros.inc"
