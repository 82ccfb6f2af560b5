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
#include <ctime>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "synod/adapters/asio/detail/background_hasher.hpp"
#include "synod/adapters/asio/detail/background_worker.hpp"
#include "synod/adapters/asio/detail/blocked_signals.hpp"
#include "synod/adapters/asio/detail/forked_child.hpp"
#include "synod/adapters/asio/detail/node_runner.hpp"
#include "synod/adapters/asio/detail/sharded_host.hpp"
#include "synod/adapters/asio/detail/thread_background.hpp"
#include "synod/adapters/asio/large_machine.hpp"  // released programs rely on it
#include "synod/adapters/asio/status_pages.hpp"
#include "synod/adapters/files/shared_log.hpp"
#include "synod/base/abi.hpp"
#include "synod/node/detail/large_snapshots.hpp"
#include "synod/node/detail/status_text.hpp"
#include "synod/shard/detail/network/node_network.hpp"
#include "synod/shard/detail/node/running_node.hpp"
#include "synod/shard/log/memory_storage.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

class sharded_node_host final : public sharded_node_base {
 public:
  sharded_node_host(boost::asio::io_context& loop, sharded_options const& options)
      : sharded_node_base(loop, options.events),
        options_(options),
        tls_(detail::open(options.tls, true, event_sink())),
        client_tls_(tls_.get()),
        runner_(std::make_shared<node_runner>(loop)),
        certificate_check_(runner_->node(), [this] { check_certificates(); }) {
    options_.events = event_sink();
  }

  void start(sharding::local_program const& machine, sharding::state_factory const& make_state) {
    sharding::node_addresses const at = sharding::check_options(options_);
    // A wrong `id` usually shows here, before the directory records it.
    if (auto const why = peer_acceptor{loop_}.listen(at.listen))
      refuse(at.listen_option, *why, failure_kind::address);
    if (!options_.status.empty()) listen_for_status();
    open_storage();
    node_ = sharding::make_shard_node<sharding::running_node>(
        {.node = runner_->node(),
         .clock = *timers(),
         .storage = *storage_,
         .machine = machine,
         .make_state = make_state,
         .on_failure = [this](service_error const& why) { fail(why.what(), why.kind); },
         .background = workers(),
         .tls = {tls_.get(), &client_tls_}},
        options_);
    if (auto const failed = node_->start()) throw service_error(*failed);
    router_ = node_->network().shared_calls();
    if (status_) status_->begin();
    if (tls_) check_certificates();
  }

  sharding::shard_calls& router() const override { return *router_; }
  sharded_metrics metrics() override {
    return read_in_loop(&sharded_node_host::current_metrics, last_metrics_);
  }
  std::string metrics_text() override {
    return read_in_loop(&sharded_node_host::current_text, last_text_);
  }

 private:
  using task = std::function<void()>;

  /// From any thread. The action is dropped if the node has stopped by then.
  void post_while_running(task action) {
    post_to(loop_, [this, weak = weak_from_this(), run = std::move(action)] {
      if (auto const self = weak.lock(); self && node_) run();
    });
  }

  void open_storage() {
    if (options_.data.empty()) {
      storage_ = std::make_unique<sharding::memory_storage>(random_bits());
      return;
    }
    auto const on_progress = [this] {
      post_while_running([this] { node_->on_storage_progress(); });
    };
    std::string why;
    auto opened = open_shared_log(options_.data, {options_.cluster, {options_.id}},
                                  {.entropy = random_bits(), .on_progress = on_progress}, why);
    if (!opened) refuse("data", why, failure_kind::data);
    storage_ = std::move(opened).value();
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

  void listen_for_status() {
    status_ = std::make_shared<status_pages>(
        loop_, status_pages::host{.metrics = [this] { return current_text(); },
                                  .unready = [this] { return unready(); },
                                  .page =
                                      [this] {
                                        return detail::page_of(node_->status(), options_.cluster,
                                                               options_.id, unready());
                                      },
                                  .warn = event_sink()});
    if (auto const why = status_->listen(read_address("status", options_.status)))
      refuse("status", *why, failure_kind::address);
  }

  std::string unready() const {
    std::uint64_t const expiry = tls_ ? tls_->expires_at() : 0;
    if (expiry != 0 && expiry < static_cast<std::uint64_t>(std::time(nullptr)))
      return "its certificate has expired";
    return node_->unready();
  }

  void check_certificates() {
    tls_->look();
    certificate_check_.set(now() + seconds(1));
  }

  sharded_metrics network_metrics() const {
    sharded_metrics all = node_->network().metrics();
    if (tls_) all.certificate_expires_at = tls_->expires_at();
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

  std::string current_text() const {
    sharded_metrics const all = network_metrics();
    sharding::metrics_text out;
    out.add("map_version", all.map_version);
    out.add("connected_nodes", all.connected);
    out.add("waiting_calls", all.calls);
    out.add("requests", all.requests);
    out.add("relayed_total", all.relayed);
    out.add("clients", all.clients);
    out.add("client_rejections_total", all.client_rejections);
    if (all.certificate_expires_at != 0)
      out.add("certificate_expiry_timestamp_seconds", all.certificate_expires_at);
    return out.take() + node_->metrics() + metrics_of(node_->status());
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
      last_text_ = current_text();
      has_ended_ = true;
      metrics_changed_.notify_all();
    }
    certificate_check_.cancel();
    if (status_) status_->stop();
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
  std::shared_ptr<encryption> tls_;
  client_port_encryption client_tls_;
  std::shared_ptr<node_runner> runner_;
  alarm_queue::alarm certificate_check_;
  std::shared_ptr<status_pages> status_;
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
std::shared_ptr<call_host> start_sharded_node(boost::asio::io_context& loop,
                                              sharded_options const& options,
                                              sharding::local_program const& machine,
                                              sharding::state_factory const& make_state) {
  auto host = std::make_shared<Host>(loop, options);
  host->start(machine, make_state);
  return host;
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#include "synod/base/detail/restore_macros.inc"
