// SPDX-License-Identifier: BSL-1.0
// Takes calls from any thread to the loop that serves them, and tells what became of them.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <source_location>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/byte_queue.hpp"
#include "synod/base/chrono.hpp"
#include "synod/base/contract.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/machine/session_nodes.hpp"
#include "synod/runtime/asio/any_handler.hpp"
#include "synod/runtime/asio/blocked_signals.hpp"
#include "synod/runtime/asio/loop_host.hpp"
#include "synod/runtime/asio/loop_scheduler.hpp"
#include "synod/runtime/calls/call_limits.hpp"
#include "synod/runtime/calls/call_router.hpp"
#include "synod/runtime/calls/outstanding_calls.hpp"
#include "synod/runtime/node/node_list.hpp"
#include "synod/runtime/wire/single_line.hpp"
#include "synod/service/call_target.hpp"
#include "synod/service/call_type.hpp"
#include "synod/service/load_metrics.hpp"
#include "synod/service/service_options.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// Code that runs in the loop of a host, and calls without a lock and without a copy of the answer:
/// a server for clients of another protocol.
class loop_caller {
 public:
  /// As of `reply_handler`, for the call that was added with this ticket.
  virtual void on_reply(ticket, call_status, std::span<std::byte const> /*answer*/) noexcept {}
  /// In every turn of the host, and again after replies: the place to `add` calls. It may not stop
  /// or destroy the host, nor call `turn`: post that to the loop.
  virtual void on_turn() noexcept {}
  /// All calls have had their replies. `failed`: why the host has ended by itself; or null.
  virtual void on_end(service_error const* failed) noexcept = 0;

 protected:
  ~loop_caller() = default;
};

/// What a service and a client share. Whoever derives from it says how entries and questions travel
/// (`propose`, `query`), and drives it by `turn` after everything that happens in the loop.
/// Listeners are told in a turn of the loop of their own: they may do anything, also end the host.
class call_host : public synod::detail::call_target,
                  public runtime::loop_host,
                  public std::enable_shared_from_this<call_host> {
 public:
  // --- from any thread ---

  void call(synod::detail::untyped_call const& call, synod::detail::call_listener listener,
            std::source_location by) override {
    submit_and_wait(call, listener, by);
  }

  void submit(synod::detail::untyped_call const& call,
              synod::detail::call_listener listener) override {
    pass_to_router(call, listener);
  }
  void cancel(synod::detail::cancel_scope& scope) override {
    if (!scheduler_->is_inherited()) router_.cancel(scope);
  }
  std::uint64_t new_order() noexcept override { return ++orders_; }
  log_index last_index() const noexcept override { return {last_index_}; }
  synod::detail::scheduler* timers() noexcept override { return scheduler_.get(); }

  /// As `service::change_nodes`.
  void change_nodes(std::string const& list, std::source_location by);

  /// A turn of the loop is due.
  void wake();

  /// Calls that were not answered yet.
  std::size_t waiting_calls() const noexcept { return router_.waiting_calls(); }

  // --- in the thread of the loop ---

  /// One caller at most, before it adds calls. It outlives the host's `stop`.
  void attach(loop_caller& caller) noexcept { caller_ = &caller; }
  /// A call of that caller, which ends at `until`, by the steady clock. `order` is of `new_order`,
  /// or 0. It is sent in the next `turn`, or in this one. The reply may come before this returns.
  void add(ticket id, delivery how, std::uint64_t order, instant until,
           std::span<std::byte const> bytes);

  virtual void propose(ticket id, payload entries) noexcept = 0;
  virtual void query(ticket id, std::span<std::byte const> question) noexcept = 0;

  /// Something has happened: serves what is to be served, and sets the timer.
  void turn() noexcept;

  /// Before a `stop` that cannot wait: sends the revocations once.
  void revoke_leases_now() override {
    if (is_stopped_ || is_in_caller_) return;
    runtime::loop_host::revoke_leases_now();
    if (scheduler_->is_stop_delayed()) turn();
  }

 protected:
  call_host(boost::asio::io_context& loop, std::span<synod::detail::call_type const> types,
            runtime::call_limits const& chosen, std::function<void(std::string_view)> events);
  ~call_host() = default;

  /// Commands of a session keep it open for so long.
  static constexpr duration session_timeout = runtime::call_session_timeout;

  static std::optional<instant> earlier(std::optional<instant> a, std::optional<instant> b) {
    return !a || (b && *b < *a) ? b : a;
  }

  /// Sends calls, and whatever else is due.
  virtual void serve(instant now) noexcept = 0;
  /// When `on_time` is due, but for calls.
  virtual std::optional<instant> next_deadline() noexcept { return std::nullopt; }
  virtual void on_time() noexcept {}

  void add_call_metrics(load_metrics& to) const noexcept {
    to.call_latency.add(call_latency_);
    to.overload_rejections += router_.overload_rejections();
  }
  runtime::outstanding_calls calls_;

 private:
  static constexpr int max_rounds = 8;  // of one turn

  std::weak_ptr<runtime::loop_host> weak_loop_host() final { return weak_from_this(); }
  void end_calls_and_timers() final { end_calls(); }
  void end_calls();
  void pass_to_router(synod::detail::untyped_call const& call,
                      synod::detail::call_listener listener);
  void submit_and_wait(synod::detail::untyped_call const& call,
                       synod::detail::call_listener listener, std::source_location by);

  static constexpr char const* has_stopped = "nodes: the service has stopped";
  static constexpr char const* knows_no_roles =
      "nodes: not all nodes are known to support learners and priorities; upgrade them first";
  static constexpr char const* is_denied = "nodes: this client is not among the administrators";
  void tell_settled(char const* why_not);

  // --- what became of calls ---

  struct sole_route final : runtime::call_router::route {
    explicit sole_route(call_host& of);
    ~sole_route();

    void on_outcome(outstanding_call const& call, call_status status,
                    std::span<std::byte const> response) noexcept override {
      host.has_replied_ = true;
      if (!host.replied_at_) host.replied_at_ = now();
      host.count(call, status, *host.replied_at_);
      host.caller_->on_reply(call.id, status, response);
    }

    call_host& host;
  };

  void count(outstanding_call const& call, call_status status, instant at) noexcept {
    if (status == call_status::done) call_latency_.add(at - call.since);
  }
  void tell_later();
  void tell();

  // --- time ---

  void arm(std::optional<instant> due);

  std::span<synod::detail::call_type const> types_;
  runtime::call_router router_;
  sole_route route_{*this};

  std::atomic<std::uint64_t> orders_{0};
  std::atomic<std::uint64_t> last_index_{0};

  std::vector<std::shared_ptr<std::promise<char const*>>> when_settled_;
  loop_caller* caller_ = nullptr;
  bool has_replied_ = false;           // to that one
  instant round_began_;                // of the current round of a turn
  std::optional<instant> replied_at_;  // one reading of the clock serves a round's replies
  duration_histogram call_latency_;
  bool is_in_caller_ = false;
  bool is_telling_ = false;
  boost::asio::steady_timer timer_;
  std::optional<instant> armed_;
};

}  // namespace synod::inline SYNOD_ABI::adapters

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/adapters/asio/detail/call_host.ipp"
#endif

#include "synod/base/detail/restore_macros.inc"
