// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/watcher.hpp.
#pragma once

#include "synod/coordination/watcher.hpp"

namespace synod::inline SYNOD_ABI::detail::mvcc {

SYNOD_LAZY_INLINE void watch_stream::start(api::watch_page first) {
  accept(std::move(first));
  advance();
}

SYNOD_LAZY_INLINE void watch_stream::next(call_options const& options,
                                          completion<batch> const& then) {
  instant const deadline = call_deadline{*backend_, options}.end();
  clock().start_timer(
      {}, [self = shared_from_this(), deadline, cancel = options.cancel, then](bool is_due) {
        if (!is_due) return then(call_status::not_running);
        if (self->waiter_) return then(call_status::busy);
        if (cancel && cancel->is_cancelled()) return then(call_status::cancelled);
        self->wait(deadline, cancel, then);
      });
}

SYNOD_LAZY_INLINE void watch_stream::request_progress() {
  clock().start_timer({}, [self = shared_from_this()](bool is_due) {
    if (!is_due) return;
    self->wants_progress_ = true;
    if (self->in_flight_ && self->request_.mode == api::watch_mode::wait)
      self->in_flight_->cancel();
  });
}

SYNOD_LAZY_INLINE void watch_stream::wait(instant deadline,
                                          std::optional<cancellation> const& cancel,
                                          completion<batch> const& then) {
  waiter_ = waiter{then};
  auto const end_at = [self = shared_from_this(), id = ++waits_](instant due, call_status status) {
    return self->clock().start_timer(due, [self, id, status](bool is_due) {
      if (is_due && self->waiter_ && self->waits_ == id) self->complete(status);
    });
  };
  if (deadline.ns != UINT64_MAX) waiter_->timeout = end_at(deadline, call_status::timed_out);
  if (cancel) waiter_->link = cancel->subscribe([end_at] { end_at({}, call_status::cancelled); });
  advance();
}

SYNOD_LAZY_INLINE void watch_stream::complete(reply<batch> response) {
  auto const then = std::move(waiter_->then);
  clock().cancel_timer(waiter_->timeout);
  waiter_.reset();
  then(std::move(response));
}

SYNOD_LAZY_INLINE void watch_stream::advance() {
  if (closed.is_cancelled()) failure_ = call_status::cancelled;
  std::optional<batch> ready;
  if (waiter_ && (has_events() || has_progress_)) ready = take_batch();
  bool const is_full = has_events() && buffered_bytes_ >= options_.max_buffer_bytes;
  if (!failure_ && !in_flight_ && !is_full) send();
  if (!waiter_) return;
  if (ready) return complete(*std::move(ready));
  if (failure_) complete(*failure_);
}

SYNOD_LAZY_INLINE bool watch_stream::is_deliverable(coordination::watch_event const& event) const {
  return options_.fragment || event.item.mod_revision <= revision_;
}

SYNOD_LAZY_INLINE bool watch_stream::has_events() const {
  return !buffer_.empty() && is_deliverable(buffer_.front());
}

SYNOD_LAZY_INLINE auto watch_stream::take_batch() -> batch {
  auto const end = std::partition_point(buffer_.begin(), buffer_.end(),
                                        [this](auto const& each) { return is_deliverable(each); });
  batch ready{{std::make_move_iterator(buffer_.begin()), std::make_move_iterator(end)}, revision_};
  buffer_.erase(buffer_.begin(), end);
  for (auto const& each : ready.events) buffered_bytes_ -= encoded_size(each);
  has_progress_ = false;
  return ready;
}

SYNOD_LAZY_INLINE void watch_stream::send() {
  instant const now = clock().now();
  bool const polls =
      std::exchange(wants_progress_, false) || (reports_progress() && progress_due_ <= now);
  request_.mode = polls ? api::watch_mode::poll : api::watch_mode::wait;
  cancellation const stop = in_flight_.emplace();
  close_link_ = closed.subscribe([stop] { stop.cancel(); });
  backend_->send(request_, {reports_progress() && !polls ? progress_due_ - now : no_timeout, stop},
                 [self = shared_from_this()](reply<api::watch_page> response) {
                   self->on_response(std::move(response));
                 });
}

SYNOD_LAZY_INLINE void watch_stream::on_response(reply<api::watch_page> response) {
  call_status const status = response.status();
  if (request_.mode == api::watch_mode::poll) {
    bool const has_caught_up = response && response->next.revision > response->revision;
    (has_caught_up ? has_progress_ : wants_progress_) = true;
  }
  if (status == call_status::overloaded || status == call_status::too_many_clients) return pause();
  if (response) {
    accept(*std::move(response));
  } else if (status != call_status::timed_out && status != call_status::cancelled) {
    failure_ = status;
  }
  in_flight_.reset();
  advance();
}

SYNOD_LAZY_INLINE void watch_stream::pause() {
  clock().start_timer(clock().now() + milliseconds(50), [self = shared_from_this()](bool is_due) {
    self->on_response(is_due ? call_status::timed_out : call_status::not_running);
  });
}

SYNOD_LAZY_INLINE void watch_stream::accept(api::watch_page found) {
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

}  // namespace synod::inline SYNOD_ABI::detail::mvcc

namespace synod::inline SYNOD_ABI::coordination {

SYNOD_INLINE watcher::watcher(std::shared_ptr<synod::detail::mvcc::watch_stream> const& running)
    : stream_(running.get(), [running](auto*) { running->closed.cancel(); }) {}

SYNOD_INLINE void watcher::request_progress() const { stream_->request_progress(); }

}  // namespace synod::inline SYNOD_ABI::coordination
