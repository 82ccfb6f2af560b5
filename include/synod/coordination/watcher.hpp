// SPDX-License-Identifier: BSL-1.0
// A stream of the store's changes, in order and without gaps.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/coordination/detail/store_backend.hpp"

namespace synod::inline SYNOD_ABI::coordination {

struct watch_options {
  std::int64_t start_revision = 0;  ///< 0: after the current one
  bool prev_kv = false;
  bool no_put = false;
  bool no_delete = false;
  bool fragment = false;  ///< a large revision may be split between batches
  /// After this long without events, deliver an empty batch. Zero: never.
  clamped_duration progress_interval{};
  /// Reading ahead pauses here, once a batch is ready.
  std::size_t max_buffer_bytes = std::size_t{1} << 20;
};

struct watch_batch {
  std::vector<watch_event> events{};
  std::int64_t revision = 0;  ///< all events up to this revision have now been delivered
};

}  // namespace synod::inline SYNOD_ABI::coordination

namespace synod::inline SYNOD_ABI::detail::mvcc {

/// Keeps a query in flight even when nobody waits, so that an idle watch advances past compactions.
/// Private state is used only in the client's thread.
class watch_stream : public std::enable_shared_from_this<watch_stream> {
 public:
  using batch = coordination::watch_batch;

  watch_stream(backend_ptr backend, api::watch request, coordination::watch_options options)
      : backend_(std::move(backend)), request_(std::move(request)), options_(options) {}

  cancellation const closed{};
  std::atomic<std::int64_t> compact_revision{0};

  scheduler& clock() const { return backend_->clock(); }
  /// In the client's thread, with the response to the first query.
  void start(api::watch_page first) {
    accept(std::move(first));
    advance();
  }
  void next(call_options const& options, completion<batch> const& then) {
    instant const deadline = call_deadline{*backend_, options}.end();
    clock().start_timer(
        {}, [self = shared_from_this(), deadline, cancel = options.cancel, then](bool is_due) {
          if (!is_due) return then(call_status::not_running);
          if (self->waiter_) return then(call_status::busy);
          if (cancel && cancel->is_cancelled()) return then(call_status::cancelled);
          self->wait(deadline, cancel, then);
        });
  }
  void request_progress() {
    clock().start_timer({}, [self = shared_from_this()](bool is_due) {
      if (!is_due) return;
      self->wants_progress_ = true;
      if (self->in_flight_ && self->request_.mode == api::watch_mode::wait)
        self->in_flight_->cancel();
    });
  }

 private:
  struct waiter {
    completion<batch> then;
    scheduler::timer timeout{};
    subscription link{};
  };

  void wait(instant deadline, std::optional<cancellation> const& cancel,
            completion<batch> const& then) {
    waiter_ = waiter{then};
    auto const end_at = [self = shared_from_this(), id = ++waits_](instant due,
                                                                   call_status status) {
      return self->clock().start_timer(due, [self, id, status](bool is_due) {
        if (is_due && self->waiter_ && self->waits_ == id) self->complete(status);
      });
    };
    if (deadline.ns != UINT64_MAX) waiter_->timeout = end_at(deadline, call_status::timed_out);
    if (cancel) waiter_->link = cancel->subscribe([end_at] { end_at({}, call_status::cancelled); });
    advance();
  }
  void complete(reply<batch> response) {
    auto const then = std::move(waiter_->then);
    clock().cancel_timer(waiter_->timeout);
    waiter_.reset();
    then(std::move(response));
  }

  /// Sends the next query and serves the waiter, where possible.
  void advance() {
    if (closed.is_cancelled()) failure_ = call_status::cancelled;
    std::optional<batch> ready;
    if (waiter_ && (has_events() || has_progress_)) ready = take_batch();
    bool const is_full = has_events() && buffered_bytes_ >= options_.max_buffer_bytes;
    if (!failure_ && !in_flight_ && !is_full) send();
    if (!waiter_) return;
    if (ready) return complete(*std::move(ready));
    if (failure_) complete(*failure_);
  }
  bool is_deliverable(coordination::watch_event const& event) const {
    return SYNOD_MUTANT(watcher_splits_revisions, options_.fragment, true) ||
           event.item.mod_revision <= revision_;
  }
  bool has_events() const { return !buffer_.empty() && is_deliverable(buffer_.front()); }
  batch take_batch() {
    auto const end = std::partition_point(
        buffer_.begin(), buffer_.end(), [this](auto const& each) { return is_deliverable(each); });
    batch ready{{std::make_move_iterator(buffer_.begin()), std::make_move_iterator(end)},
                revision_};
    buffer_.erase(buffer_.begin(), end);
    for (auto const& each : ready.events) buffered_bytes_ -= encoded_size(each);
    has_progress_ = false;
    return ready;
  }

  bool reports_progress() const { return options_.progress_interval.ns != 0; }
  void send() {
    instant const now = clock().now();
    bool const polls =
        std::exchange(wants_progress_, false) || (reports_progress() && progress_due_ <= now);
    request_.mode = polls ? api::watch_mode::poll : api::watch_mode::wait;
    cancellation const stop = in_flight_.emplace();
    close_link_ = closed.subscribe([stop] { stop.cancel(); });
    backend_->send(request_,
                   {reports_progress() && !polls ? progress_due_ - now : no_timeout, stop},
                   [self = shared_from_this()](reply<api::watch_page> response) {
                     self->on_response(std::move(response));
                   });
  }
  void on_response(reply<api::watch_page> response) {
    call_status const status = response.status();
    if (request_.mode == api::watch_mode::poll) {
      bool const has_caught_up = response && response->next.revision > response->revision;
      (has_caught_up ? has_progress_ : wants_progress_) = true;
    }
    if (status == call_status::overloaded || status == call_status::too_many_clients)
      return pause();
    if (response) {
      accept(*std::move(response));
    } else if (status != call_status::timed_out && status != call_status::cancelled) {
      failure_ = status;
    }
    in_flight_.reset();
    advance();
  }
  void pause() {
    clock().start_timer(clock().now() + milliseconds(50), [self = shared_from_this()](bool is_due) {
      self->on_response(is_due ? call_status::timed_out : call_status::not_running);
    });
  }
  void accept(api::watch_page found) {
    if (found.compact_revision != 0) {
      compact_revision = found.compact_revision;
      failure_ = call_status::compacted;
      return;
    }
    if (request_.mode != api::watch_mode::wait || !found.events.empty())
      progress_due_ = clock().now() + options_.progress_interval;
    request_.from = found.next;
    request_.previous_after = found.previous_after;
    revision_ = std::min(found.next.revision - 1, found.revision);
    for (auto& each : found.events) {
      buffered_bytes_ += encoded_size(each);
      buffer_.push_back(std::move(each));
    }
  }

  backend_ptr backend_;
  api::watch request_;
  coordination::watch_options options_;
  std::vector<coordination::watch_event> buffer_;
  std::size_t buffered_bytes_ = 0;
  std::int64_t revision_ = 0;  // received completely
  instant progress_due_;
  bool wants_progress_ = false;
  bool has_progress_ = false;
  std::optional<call_status> failure_;
  std::optional<cancellation> in_flight_;
  subscription close_link_;
  std::optional<waiter> waiter_;
  std::uint64_t waits_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::detail::mvcc

namespace synod::inline SYNOD_ABI::coordination {

/// Made by `store::watch`. Thread-safe. Copies share the stream; destroying the last one ends the
/// watch, and a pending `next` as `cancelled`.
class watcher {
 public:
  explicit watcher(std::shared_ptr<synod::detail::mvcc::watch_stream> const& running)
      : stream_(running.get(), [running](auto*) { running->closed.cancel(); }) {}

  /// Waits for a `watch_batch`. No event is lost by a timeout or cancellation. `compacted` is
  /// final; `busy` means that another `next` is pending.
  template <class Token = use_blocking>
  auto next(call_options const& options = {}, Token&& token = {}) const {
    return synod::detail::run_operation<watch_batch>(
        stream_->clock(), options, std::forward<Token>(token),
        [stream = stream_->shared_from_this()](call_options const& chosen, auto const& then) {
          stream->next(chosen, then);
        });
  }
  /// Causes a batch, possibly empty, whose revision is at least the store's current one.
  void request_progress() const { stream_->request_progress(); }
  /// After `compacted`: the oldest revision from which a watch could start.
  std::int64_t compact_revision() const noexcept { return stream_->compact_revision; }

 private:
  std::shared_ptr<synod::detail::mvcc::watch_stream> stream_;
};

}  // namespace synod::inline SYNOD_ABI::coordination

#include "synod/base/detail/restore_macros.inc"
