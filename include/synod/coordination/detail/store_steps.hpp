// SPDX-License-Identifier: BSL-1.0
// The calls to a store that make up one operation of a lock, counter or registry.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/backoff.hpp"
#include "synod/coordination/detail/service_names.hpp"
#include "synod/coordination/detail/store_paging.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

/// A key for a handle's own data. It begins with the name, so that permissions by prefix cover it,
/// and is outside `name/`, where every key blocks clientv3's locks.
inline std::string reserved_key(std::string const& name, std::string const& rest) {
  return name + ".synod/" + rest;
}

/// The steps share a deadline. Each calls either its continuation or `fail`.
struct store_steps {
  using continuation = std::function<void(store_result const&)>;
  using failure = std::function<void(call_status)>;

  mvcc::backend_ptr store;
  instant deadline;
  std::optional<cancellation> cancel;
  failure fail;

  store_steps(mvcc::backend_ptr to, call_options const& options, failure on_failure = {})
      : store(std::move(to)),
        deadline(store->clock().now() +
                 (options.timeout ? duration{*options.timeout} : call_timeout())),
        cancel(options.cancel),
        fail(std::move(on_failure)) {}

  store_steps or_else(failure other) const {
    store_steps changed = *this;
    changed.fail = std::move(other);
    return changed;
  }
  /// Why an operation without a response has ended.
  call_status interruption() const {
    return cancel && cancel->is_cancelled() ? call_status::cancelled : call_status::timed_out;
  }
  call_options limited_to(duration longest) const {
    return {std::min(longest, deadline - store->clock().now()), cancel};
  }

  /// The last continuation of an operation that yields only a status.
  continuation succeed() const {
    return [end = fail](store_result const&) { end(call_status::done); };
  }
  /// If false, the operation fails in the client's thread.
  bool accepts(fallible<> valid) const {
    if (valid) return true;
    store->clock().start_timer(store->clock().now(),
                               [end = fail, valid](bool) { end(valid.status()); });
    return false;
  }
  void after(duration pause, std::function<void()> const& next) const {
    instant const due = std::min(deadline, store->clock().now() + pause);
    store->clock().start_timer(due, [steps = *this, due, next](bool is_due) {
      if (!is_due) return steps.fail(call_status::not_running);
      call_status const why = steps.interruption();
      due == steps.deadline || why == call_status::cancelled ? steps.fail(why) : next();
    });
  }
  /// Calls `in_doubt` if the request may have been executed, or may still be.
  void send_once(store_calls::operation const& request, continuation const& next,
                 std::function<void()> const& in_doubt, duration longest = no_timeout) const {
    mvcc::collect(store, request, limited_to(std::min(longest, call_timeout())),
                  [=, steps = *this](reply<store_result> const& response) {
                    if (response) return next(*response);
                    bool const is_read = std::holds_alternative<store_calls::range>(request);
                    if (!response.not_done() && !is_read) return in_doubt();
                    // A compaction can overtake the pages of a read.
                    if (response.status() != call_status::timed_out &&
                        response.status() != call_status::compacted)
                      return steps.fail(response.status());
                    steps.after(retry_pause, [=] { steps.send_once(request, next, in_doubt); });
                  });
  }
  /// For a write whose outcome `resolve` can determine. It does not wait for etcd's own timeout (7
  /// s), which is how a request that was forwarded to a dead leader ends.
  void send_or_resolve(store_calls::operation const& request, continuation const& next,
                       std::function<void()> const& resolve) const {
    send_once(request, next, resolve, seconds(2));
  }
  /// For a request whose copies do no harm, however late they arrive.
  void send(store_calls::operation const& request, continuation const& next) const {
    send_once(request, next, [=, steps = *this] { steps.resend(request, next); });
  }
  /// Like `send`, but a failure after a lost response is `unknown`.
  void write(store_calls::operation const& request, continuation const& next) const {
    send_or_resolve(request, next, [=, steps = *this] { steps.doubtful().resend(request, next); });
  }
  void resend(store_calls::operation const& request, continuation const& next,
              duration pause = retry_pause) const {
    duration const longer = synod::detail::backoff{retry_pause, milliseconds(300)}.after(pause);
    after(pause, [=, steps = *this] {
      steps.send_once(request, next, [=] { steps.resend(request, next, longer); });
    });
  }
  store_steps doubtful() const {
    return or_else([end = fail](call_status) { end(call_status::unknown); });
  }
  /// Yields the first event after `revision`, or null if the history was compacted or nothing has
  /// happened for long. Callers then read again: older etcd versions can lose a compacted deletion.
  void await_event(key_range keys, std::int64_t revision,
                   std::function<void(watch_event const*)> const& next) const {
    await_events(std::move(keys), {revision + 1}, [next](store_calls::watch_page const* page) {
      next(page != nullptr ? &page->events.front() : nullptr);
    });
  }
  /// Likewise, but yields all that have arrived.
  void await_events(key_range keys, store_position from,
                    std::function<void(store_calls::watch_page const*)> const& next) const {
    watch({std::move(keys), from, store_calls::watch_mode::wait}, next);
  }

 private:
  static constexpr duration retry_pause = milliseconds(20);

  duration call_timeout() const { return store->timeout().value_or(seconds(10)); }
  void watch(store_calls::watch call,
             std::function<void(store_calls::watch_page const*)> const& next) const {
    store->send(call, limited_to(seconds(60)),
                [=, steps = *this](reply<store_calls::watch_page> const& found) mutable {
                  if (found.status() == call_status::timed_out)
                    return steps.after(retry_pause, [next] { next(nullptr); });
                  if (!found) return steps.fail(found.status());
                  if (found->compact_revision != 0) return next(nullptr);
                  if (!found->events.empty()) return next(&*found);
                  call.from = found->next;
                  steps.watch(call, next);
                });
  }
};

}  // namespace synod::inline SYNOD_ABI::coordination::detail
