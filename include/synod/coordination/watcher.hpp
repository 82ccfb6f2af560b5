// SPDX-License-Identifier: BSL-1.0
// A stream of the store's changes, in order and without gaps.
// Its names are public; its path is not.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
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
  using synod_has_lists = void;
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
  SYNOD_LAZY void start(api::watch_page first);
  SYNOD_LAZY void next(call_options const& options, completion<batch> const& then);
  SYNOD_LAZY void request_progress();

 private:
  struct waiter {
    completion<batch> then;
    scheduler::timer timeout{};
    subscription link{};
  };

  SYNOD_LAZY void wait(instant deadline, std::optional<cancellation> const& cancel,
                       completion<batch> const& then);
  SYNOD_LAZY void complete(reply<batch> response);

  /// Sends the next query and serves the waiter, where possible.
  SYNOD_LAZY void advance();
  SYNOD_LAZY bool is_deliverable(coordination::watch_event const& event) const;
  SYNOD_LAZY bool has_events() const;
  SYNOD_LAZY batch take_batch();

  bool reports_progress() const { return options_.progress_interval.ns != 0; }
  SYNOD_LAZY void send();
  SYNOD_LAZY void on_response(reply<api::watch_page> response);
  SYNOD_LAZY void pause();
  SYNOD_LAZY void accept(api::watch_page found);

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
  explicit watcher(std::shared_ptr<synod::detail::mvcc::watch_stream> const& running);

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
  void request_progress() const;
  /// After `compacted`: the oldest revision from which a watch could start.
  std::int64_t compact_revision() const noexcept { return stream_->compact_revision; }

 private:
  std::shared_ptr<synod::detail::mvcc::watch_stream> stream_;
};

}  // namespace synod::inline SYNOD_ABI::coordination

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/watcher.ipp"
#endif
