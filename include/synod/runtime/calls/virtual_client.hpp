// SPDX-License-Identifier: BSL-1.0
// A client in virtual time: concurrent calls and timers in one thread, without I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/calls/outstanding_calls.hpp"
#include "synod/service/detail/call_type.hpp"
#include "synod/service/detail/scheduler.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// The derived class owns the clock and the route to the nodes. It calls `poll` in every step, and
/// `stop_client` in its destructor.
class virtual_client : public detail::call_target, public detail::scheduler {
 public:
  void call(detail::untyped_call const& request, detail::call_listener listener,
            std::source_location by) override {
    SYNOD_EXPECTS_OF(by, can_block(), "call: would deadlock in a callback; use submit there");
    std::pair waiting{listener, false};
    submit(request, {&waiting, [](void* who, call_status status, void* response) {
                       auto& [caller, is_done] =
                           *static_cast<std::pair<detail::call_listener, bool>*>(who);
                       caller.tell(status, response);
                       is_done = true;
                     }});
    while (!waiting.second) step();
  }
  void submit(detail::untyped_call const& request, detail::call_listener listener) override {
    if (is_stopped_) return listener.tell(call_status::not_running);
    detail::call_type const& type = detail::type_in(types_, request);
    std::vector<std::byte> bytes(type.size(request.call));
    type.write(request.call, bytes);
    detail::cancel_scope* const scope = request.scope;
    if (scope != nullptr && scope->id == 0) scope->id = ++ids_;
    outstanding_call const added{.how = type.how(),
                                 .until = now() + request.timeout.value_or(default_timeout()),
                                 .order = request.order,
                                 .scope = scope != nullptr ? scope->id : 0,
                                 .listener = listener,
                                 .type = &type,
                                 .leeway = {}};
    auto const reject = [&](call_status why) { pending.finished().push({}, added, why); };
    if (scope != nullptr && scope->is_cancelled) return reject(call_status::cancelled);
    if (request.timeout == duration{}) return reject(call_status::timed_out);
    if (bytes.size() > max_call_bytes_) return reject(call_status::too_large);
    pending.add(added, bytes);
  }
  void cancel(detail::cancel_scope& scope) override {
    if (!std::exchange(scope.is_cancelled, true) && scope.id != 0) pending.cancel({&scope.id, 1});
  }
  std::uint64_t new_order() noexcept override { return ++ids_; }
  detail::scheduler* timers() noexcept override { return this; }

  bool can_block() const override { return !is_in_callback_; }
  bool has_thread() const override { return false; }
  void run_until(bool const& is_done) override {
    instant const limit = now() + hours(25);
    while (!is_done) {
      step();
      SYNOD_EXPECTS(now() < limit,
                    "an operation has blocked for over a day of virtual time; it probably waits "
                    "for its own thread, so give it a timeout or a callback");
    }
  }

  /// Sends what is due through `route`, and runs callbacks. Returns whether any ran.
  template <class Route>
  bool poll(Route& route) {
    SYNOD_EXPECTS(can_block(), "virtual time cannot pass inside a callback");
    pending.send(route, now());
    callback_scope const scope{is_in_callback_};
    bool const any = run_timers(now());
    return deliver() || any;
  }
  /// When `poll` is due, but not after `limit`.
  instant next_poll(instant limit) const {
    return std::min({limit, next_timer().value_or(limit), pending.next_deadline().value_or(limit)});
  }
  void stop_client() {
    is_stopped_ = true;
    pending.end();
    stop_timers();
    deliver();
  }

  outstanding_calls pending{seconds(60), seconds(1)};

 protected:
  virtual_client(std::span<detail::call_type const> types, std::size_t max_call_bytes)
      : types_(types), max_call_bytes_(max_call_bytes) {}
  ~virtual_client() = default;

  virtual duration default_timeout() const = 0;
  /// Runs the cluster up to its next event.
  virtual void step() = 0;

 private:
  struct callback_scope {
    explicit callback_scope(bool& flag) : is_inside(flag) { is_inside = true; }
    ~callback_scope() { is_inside = false; }
    bool& is_inside;
  };

  bool deliver() {
    auto& finished = pending.finished();
    bool const any = !finished.empty();
    while (!finished.empty()) {
      finished_call const one = finished.front();
      std::vector const response(finished.front_bytes().begin(), finished.front_bytes().end());
      finished.pop();
      one.status == call_status::done ? one.what.type->tell(one.what.listener, response)
                                      : one.what.listener.tell(one.status);
    }
    return any;
  }

  std::span<detail::call_type const> types_;
  std::size_t max_call_bytes_;
  std::uint64_t ids_ = 0;
  bool is_in_callback_ = false;
  bool is_stopped_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime
