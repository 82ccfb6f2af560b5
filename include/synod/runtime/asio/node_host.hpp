// SPDX-License-Identifier: BSL-1.0
// Runs a plain or a sharded `node` on an Asio loop, with TLS and the status pages.
#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/certificate_watch.hpp"
#include "synod/runtime/asio/heap_trimmer.hpp"
#include "synod/runtime/asio/loop_host.hpp"
#include "synod/runtime/asio/loopback_check.hpp"
#include "synod/runtime/asio/node_runner.hpp"
#include "synod/runtime/asio/peer_acceptor.hpp"
#include "synod/runtime/asio/status_pages.hpp"
#include "synod/runtime/node/access_requirement.hpp"
#include "synod/runtime/node/checked_options.hpp"
#include "synod/runtime/node/node.hpp"
#include "synod/runtime/node/node_reports.hpp"
#include "synod/runtime/node/status_text.hpp"
#include "synod/wire/detail/encryption.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// What the host needs of `service_options` or `sharded_options`, and of the tuning.
struct host_options {
  explicit host_options(auto const& options)
      : cluster(options.cluster),
        id(options.id),
        clients(options.clients),
        status(options.status),
        tls(options.tls),
        events(options.events),
        trims_heap(options.memory_bytes != 0),
        trusts_network(options.trusts_network),
        status_shows_names(options.status_shows_names) {}

  std::string cluster;
  std::uint64_t id;
  std::string clients;
  std::string status;
  open_encryption tls;
  std::function<void(std::string_view)> events;
  bool trims_heap;  ///< otherwise the heap is the program's business
  bool trusts_network;
  bool status_shows_names;
  reporter reports;  ///< if set, in place of `events`
  std::function<std::string()> more_metrics;
  access_requirement const* access = nullptr;  ///< outlives the host
};

/// Create it with `make_shared`. The constructor and the steps of the start throw `service_error`.
class node_host final : public loop_host {
 public:
  node_host(boost::asio::io_context& loop, host_options options)
      : loop_host(loop, options.events),
        options_(std::move(options)),
        tls_(open(options_.tls, true, tls_events())),
        trimmer_(options_.trims_heap ? keep_heap_trimmed(loop) : nullptr),
        runner_(std::make_shared<node_runner>(loop)) {}

  /// After a failed start, the threads of the node's storage still refer to this host.
  ~node_host() {
    if (node_) node_->close();
    release();
  }

  /// Called in `stop`: while the node still serves, and just before the host drops it.
  std::function<void()> before_stop;
  std::function<void()> before_release;

  // --- the start ---

  /// Call it before the directory records the node's ID: a wrong one usually shows as another
  /// node's address.
  void probe(adapters::peer_address const& own, char const* option) const {
    require_protection(option, own);
    if (!options_.clients.empty())
      require_protection("clients", read_address("clients", options_.clients));
    if (!options_.status.empty())
      require_protection("status", read_address("status", options_.status));
    if (auto const why = peer_acceptor{loop_}.listen(own))
      refuse(option, *why, failure_kind::address);
  }
  /// Binds the status address, if any.
  void listen_for_status() {
    if (options_.status.empty()) return;
    auto const page = [this] {
      return page_of(for_anyone(node_->status()), options_.cluster, options_.id, node_->unready());
    };
    pages_ = std::make_shared<adapters::status_pages>(
        loop_,
        adapters::status_pages::host{
            .metrics = [this] { return prometheus_text() + runtime::tls_metrics(tls_.get()); },
            .unready = [this] { return node_->unready(); },
            .page = page,
            .warn = tls_events()});
    adapters::peer_address const at = read_address("status", options_.status);
    if (!options_.trusts_network && !hides_names() && is_loopback(at))
      pages_->require_host(at.host);
    if (auto const why = pages_->listen(at)) refuse("status", *why, failure_kind::address);
  }

  node_environment environment() {
    return {runner_->node(),
            host_timers(),
            [this](service_error const& why) { fail(why.what(), why.kind); },
            {tls_.get(), &client_tls_, &certificates_},
            poster()};
  }
  void report(report_level level, std::string_view line) const {
    options_.reports ? options_.reports(level, single_line(line)) : say(line);
  }
  using loop_host::event_sink;
  /// From any thread, until the node is closed: its storage or its database has made progress.
  void on_storage_progress() {
    if (is_progress_posted_.exchange(true)) return;
    post_while_alive(loop_, weak_from_this(), [this] {
      is_progress_posted_ = false;
      if (node_) node_->on_storage_progress();
    });
  }
  /// From any thread. The action is dropped if the node is closed by then.
  void post_while_running(std::function<void()> action) {
    post_while_alive(loop_, weak_from_this(), [this, run = std::move(action)] {
      if (node_) run();
    });
  }

  /// Once the node is closed, the host drops it and then `storage`. It keeps `handle`, which
  /// callers may still use, for as long as it exists itself.
  void start(std::shared_ptr<node> one, std::shared_ptr<void> handle,
             std::shared_ptr<void> storage = {}) {
    handle_ = std::move(handle);
    storage_ = std::move(storage);
    node_ = std::move(one);
    node_->start();
  }
  /// After `start` and `listen_for_status`.
  void serve() {
    if (pages_) pages_->begin();
    certificates_.start();
  }

  // --- while it runs ---

  /// The node's metrics and those of its state machines.
  std::string prometheus_text() const {
    return node_->prometheus_text() + metrics_of(for_anyone(node_->status())) +
           (options_.more_metrics ? options_.more_metrics() : "");
  }
  bool has_node() const noexcept { return node_ != nullptr; }
  void prepare_to_stop(std::function<void()> const& ready) override {
    is_stopped_ ? ready() : node_->prepare_to_stop(ready);
  }

 private:
  void send_now() override { node_->send_now(); }
  void end() noexcept override {
    if (before_stop) before_stop();
    certificates_.stop();
    trimmer_.reset();
    if (pages_) pages_->stop();
    node_->stop();
  }
  void close() override {
    std::exception_ptr const thrown = node_->notify_callers();
    node_->close();
    // A failed node ends its calls before it reports, so it may be below a callback on the stack.
    if (node_->failure() && failure().empty()) {
      post_to(loop_, [this, self = shared_from_this()] { release(); });
    } else {
      release();
    }
    if (thrown) std::rethrow_exception(thrown);
  }
  void release() noexcept {
    if (node_ && before_release) before_release();
    node_.reset();
    storage_.reset();
  }

  std::function<void(std::string_view)> tls_events() const {
    return [this](std::string_view event) {
      report(event == adapters::detail::certificates_reloaded ? report_level::info
                                                              : report_level::warning,
             event);
    };
  }
  void require_protection(char const* option, adapters::peer_address const& at) const {
    if (!tls_ && !options_.trusts_network && !is_loopback(at))
      refuse(option, open_listener_text(at, "`tls`"));
  }
  /// What the status port may show of it.
  status_report for_anyone(status_report all) const {
    if (hides_names()) remove_names(all);
    return all;
  }
  bool hides_names() const noexcept {
    return !options_.status_shows_names &&
           (tls_ || (options_.access != nullptr && options_.access->is_required));
  }

  host_options options_;
  std::shared_ptr<adapters::encryption> tls_;  // null without TLS
  client_port_encryption client_tls_{tls_.get()};
  std::shared_ptr<void> trimmer_;
  std::shared_ptr<node_runner> runner_;
  certificate_watch certificates_{runner_->node(), tls_.get()};
  std::shared_ptr<adapters::status_pages> pages_;  // serves only from `serve` to `stop`
  std::atomic<bool> is_progress_posted_{false};
  // These refer to the members above, so they are destroyed first.
  std::shared_ptr<void> handle_;
  std::shared_ptr<void> storage_;
  std::shared_ptr<node> node_;  // from `start` until it is closed
};

}  // namespace synod::inline SYNOD_ABI::runtime
