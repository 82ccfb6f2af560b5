// SPDX-License-Identifier: BSL-1.0
// Takes calls from any thread to the thread that serves them, and delivers their outcomes.
// Its names are public; its path is not.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <source_location>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/runtime/calls/call_limits.hpp"
#include "synod/runtime/calls/call_router.hpp"
#include "synod/runtime/calls/outstanding_calls.hpp"
#include "synod/runtime/node/node.hpp"
#include "synod/service/detail/call_target.hpp"
#include "synod/service/detail/call_type.hpp"
#include "synod/service/detail/load_metrics.hpp"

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

/// The calls of a plain node or of its client, without I/O. The derived class sends them in its
/// `turn`. Listeners are notified in an event of their own, so they may even destroy the service.
class call_host : public synod::detail::call_target {
 public:
  call_host(call_host const&) = delete;
  call_host& operator=(call_host const&) = delete;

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
    if (!clock_.is_inherited()) router_.cancel(scope);
  }
  std::uint64_t new_order() noexcept override { return ++orders_; }
  log_index last_index() const noexcept override { return {last_index_}; }
  synod::detail::scheduler* timers() noexcept override { return &clock_; }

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

  /// Something has happened: serves what is to be served, and sets the timer.
  virtual void turn() noexcept = 0;

 protected:
  call_host(runtime::node_environment const& environment,
            std::span<synod::detail::call_type const> types, runtime::call_limits const& limits);
  ~call_host() = default;

  instant now() const noexcept { return alarms_.now(); }
  bool is_stopped() const noexcept { return is_stopped_; }
  bool can_block() const { return clock_.can_block(); }

  // --- the phases of a `turn` ---

  /// False after the stop, and inside another turn, which then gets one more round.
  bool begin_turn() noexcept;
  /// Lets the `loop_caller` add calls. Returns the time, or nothing if no more round is needed.
  std::optional<instant> begin_round() noexcept;
  void end_turn() noexcept;

  void turn_soon() { alarm_.set({}); }
  void turn_unless_in_caller() noexcept {
    if (!is_in_caller_) turn();
  }

  // --- the phases of a stop ---

  void close_inbox();
  /// After the connections are closed.
  void end_calls(runtime::maybe_error const& failure);
  /// After the clock has stopped. Runs every callback, and returns the first exception.
  [[nodiscard]] std::exception_ptr deliver_last_outcomes();

  void add_call_metrics(load_metrics& to) const noexcept {
    to.call_latency.add(call_latency_);
    to.overload_rejections += router_.overload_rejections();
  }
  /// Between turns.
  char const* broken_call_invariant() const {
    if (rounds_ || is_in_caller_) return "calls: a turn has not ended";
    if (!is_stopped_ && calls_.waits() && !alarm_.is_set()) return "calls: they cannot time out";
    if (!when_settled_.empty() && calls_.is_settled()) return "calls: a change of nodes is done";
    return router_.broken_invariant();
  }

  runtime::outstanding_calls calls_;

 private:
  static constexpr int max_rounds = 8;  // of one turn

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
      host.needs_round_ = true;
      if (!host.replied_at_) host.replied_at_ = host.now();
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

  runtime::alarm_queue& alarms_;
  synod::detail::scheduler& clock_;
  std::function<void(std::function<void()>)> post_;
  std::span<synod::detail::call_type const> types_;
  runtime::call_router router_;
  sole_route route_{*this};

  std::atomic<std::uint64_t> orders_{0};
  std::atomic<std::uint64_t> last_index_{0};

  // Callers of `change_nodes`. After a turn, there are none unless `calls_` is unsettled.
  std::vector<std::shared_ptr<std::promise<char const*>>> when_settled_;
  loop_caller* caller_ = nullptr;
  std::optional<int> rounds_;          // that have begun; set exactly inside a turn
  bool needs_round_ = false;           // after a reply to the caller, or an event inside the turn
  instant round_began_;                // of the current round
  std::optional<instant> replied_at_;  // one reading of the clock serves a round's replies
  duration_histogram call_latency_;
  bool is_in_caller_ = false;  // only inside a turn
  bool is_telling_ = false;    // exactly one `tell` is posted or running
  bool is_stopped_ = false;
  runtime::alarm_queue::alarm alarm_;  // after a turn, set while a call waits
};

}  // namespace synod::inline SYNOD_ABI::adapters

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/runtime/node/call_host.ipp"
#endif
