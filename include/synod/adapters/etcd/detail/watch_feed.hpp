// SPDX-License-Identifier: BSL-1.0
// One watch in etcd. It resumes after failures, and serves consecutive `watch` queries.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "synod/adapters/etcd/detail/call_table.hpp"
#include "synod/adapters/etcd/detail/grpc_stream.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::etcd {

struct watch_environment {
  grpc_loop& loop;
  etcd_options const& options;
  remote::error_log& errors;
  restore_detector& history;
  member_selector& members;
  call_table& calls;
};

/// For the loop's thread. A query's completion must not destroy the feed.
class watch_feed {
 public:
  watch_feed(watch_environment const& environment, api::watch request)
      : in_(environment), request_(std::move(request)), next_(request_.from.revision) {}
  watch_feed(watch_feed const&) = delete;
  watch_feed& operator=(watch_feed const&) = delete;
  ~watch_feed() { disconnect(); }

  bool has_failed() const noexcept { return failure_ || compact_revision_ != 0; }
  /// Yields what follows the previous page.
  void query(api::watch_mode mode, call_options const& options, completion<api::watch_page> then) {
    mode_ = mode;
    then_ = std::move(then);
    limits_.emplace(in_.loop, options, [this](call_status status) { complete(status); });
    bool const is_first = !std::exchange(has_started_, true);
    if (mode == api::watch_mode::poll || next_ == 0) {
      synchronize();
    } else if (is_first) {
      in_.members.prepare() && !in_.history.is_lost(next_ - 1) ? open() : synchronize();
    }
    serve();
  }
  void on_new_link() {
    if (stream_) reconnect();
  }
  void on_restore() {
    if (has_failed()) return;
    revision_ = target_ = 0;
    if (next_ == 0) return reconnect();  // it has no position in the old history
    events_.clear();
    compact_revision_ = in_.history.compact_revision();
    disconnect();
    serve();
  }
  void fail(call_status status) {
    failure_ = status;
    disconnect();
    serve();
  }

 private:
  // etcd serves watchers that are behind every 100 ms.
  static constexpr duration settle_time = milliseconds(300);
  static constexpr duration progress_retry = milliseconds(50);

  /// Reads the current revision. This also waits for a member, and replaces an expired token.
  void synchronize() {
    retry_.cancel();
    if (reading_) reading_->cancel();
    cancellation const stop = reading_.emplace();
    in_.calls.start({range_method, encode(revision_query(request_.keys.key))}, {no_timeout, stop},
                    [this, stop](reply<std::string> const& response) {
                      if (stop.is_cancelled()) return;
                      reading_.reset();
                      if (!response) return fail(response.status());
                      auto const current = decode(*response, read_header);
                      if (!current) return fail(call_status::answer_unreadable);
                      if (in_.history.is_lost(next_ - 1)) return on_restore();
                      target_ = *current;
                      revision_ = std::max(revision_, target_);
                      stream_ ? request_progress() : open();
                      serve();
                    });
  }
  void open() {
    link_ = in_.members.current();
    starts_early_ = std::exchange(is_early_wanted_, false);
    stream_ = std::make_shared<grpc_stream>(
        in_.loop, in_.members.make_context(),
        [this, token = in_.members.token()](grpc::Status const& status,
                                            std::string const& message) {
          if (!status.ok()) return on_error(token, status);
          auto response = decode(message, read_watch);
          if (!response) return fail(call_status::answer_unreadable);
          if (response->is_cancelled && response->compact_revision == 0)
            return on_error(token, {grpc::UNKNOWN, "watch cancelled: " + response->reason});
          accept(*std::move(response));
          serve();
        });
    stream_->open(link_->watches, "/etcdserverpb.Watch/Watch",
                  encode_watch(request_, starts_early_ ? next_ - 1 : next_, wants_fragments_));
  }
  void disconnect() {
    if (stream_) std::exchange(stream_, nullptr)->close();
    if (reading_) std::exchange(reading_, std::nullopt)->cancel();
    retry_.cancel();
    progress_.cancel();
    is_created_ = false;
    partial_.clear();
    partial_bytes_ = 0;
    unsettled_.reset();
  }
  void reconnect() {
    disconnect();
    retry_.set(next_pause(pause_), [this] { synchronize(); });
  }
  void on_error(std::string const& token, grpc::Status const& error) {
    // etcd 3.4 reports an expired token like a missing permission.
    if (mentions(error, "permission denied") && ++denials_ <= 2) return reconnect();
    failure const found = in_.members.on_failure(link_, token, error);
    if (found.blames_member() || found.why == failure::cause::token) return reconnect();
    if (found.why != failure::cause::oversized) return fail(found.status);
    // Only now, because etcd takes quadratic time to split a response of many small events.
    std::exchange(wants_fragments_, true) ? fail_oversized() : reconnect();
  }
  void fail_oversized() {
    in_.errors.report("the events of a watch exceed max_response_bytes");
    fail(call_status::result_too_large);
  }

  void accept(watch_response response) {
    revision_ = std::max(revision_, response.revision);
    in_.history.note_revision(response.revision);
    if (response.compact_revision != 0) {
      if (starts_early_ && link_->fixes.keeps_deletions) return reconnect();
      compact_revision_ = std::max(response.compact_revision, starts_early_ ? next_ + 1 : 0);
      return disconnect();
    }
    // An older etcd accepts a watch from the revision of a compaction, but has dropped its
    // deletions.
    if (response.is_created && !starts_early_ && !link_->fixes.keeps_deletions && next_ > 1 &&
        next_ <= response.revision) {
      disconnect();
      is_early_wanted_ = true;
      return synchronize();
    }
    if (response.is_created) {
      is_created_ = true;
      denials_ = 0;
      if (next_ == 0) next_ = revision_ + 1;
      return is_behind() ? request_progress() : schedule_progress();
    }
    pause_ = {};
    if (!response.events.empty()) return accept_events(std::move(response));
    if (response.is_requested_progress && !link_->fixes.orders_progress)
      return settle(response.revision);
    next_ = std::max(next_, response.revision + 1);
  }
  void accept_events(watch_response response) {
    unsettled_.reset();
    for (watch_event& each : response.events) {
      if (!partial_.empty() && partial_.back().item.mod_revision != each.item.mod_revision)
        end_revision();
      if (each.item.mod_revision < next_) continue;
      partial_bytes_ += each.item.key.size() + each.item.value.size() +
                        (each.previous ? each.previous->value.size() : 0);
      partial_.push_back(std::move(each));
    }
    if (partial_bytes_ > in_.options.max_response_bytes) return fail_oversized();
    if (!response.is_fragment && !partial_.empty()) end_revision();
  }
  void end_revision() {
    in_.history.note_item(partial_.back().item, /*has_value=*/true);
    next_ = partial_.back().item.mod_revision + 1;
    std::move(partial_.begin(), partial_.end(), std::back_inserter(events_));
    partial_.clear();
    partial_bytes_ = 0;
  }
  /// A report that may have overtaken events counts once the stream has stayed free of events for
  /// a while. It never moves `next_`, so an event that is even later is still delivered.
  void settle(std::int64_t revision) {
    if (!is_behind()) return;
    if (!unsettled_) unsettled_ = {revision, in_.loop.now() + settle_time};
    if (progress_requested_ < unsettled_->second) return;
    settled_next_ = std::max(settled_next_, unsettled_->first + 1);
    unsettled_.reset();
  }

  std::int64_t position() const noexcept { return std::max(next_, settled_next_); }
  bool is_behind() const noexcept {
    return then_ && mode_ == api::watch_mode::poll && position() <= target_;
  }
  /// Repeats, because etcd ignores the request while the watcher is catching up.
  void request_progress() {
    if (!is_created_) return;
    if (is_behind() || link_->fixes.orders_progress) {
      progress_requested_ = in_.loop.now();
      stream_->try_write(encode_progress_request());
    }
    schedule_progress();
  }
  void schedule_progress() {
    progress_.set(is_behind() ? progress_retry : duration{in_.options.watch_progress_interval},
                  [this] { request_progress(); });
  }

  bool has_page() const {
    // A poll must report a revision that was read after it began.
    if (mode_ == api::watch_mode::poll && (reading_ || !stream_)) return false;
    return !events_.empty() || (is_created_ && mode_ != api::watch_mode::wait && !is_behind());
  }
  void serve() {
    if (!then_) return;
    if (has_page()) {
      std::int64_t const known = mode_ == api::watch_mode::poll
                                     ? std::max(target_, std::min(revision_, position() - 1))
                                     : revision_;
      return complete(api::watch_page{.events = std::exchange(events_, {}),
                                      .next = {position()},
                                      .revision = known,
                                      .previous_after = in_.history.era()});
    }
    if (compact_revision_ != 0)
      return complete(api::watch_page{{}, {position()}, revision_, compact_revision_});
    if (failure_) return complete(*failure_);
    if (stream_ && events_.empty()) stream_->read();
  }
  void complete(reply<api::watch_page> response) {
    limits_.reset();
    std::exchange(then_, nullptr)(std::move(response));
  }

  watch_environment const& in_;
  api::watch request_;

  api::watch_mode mode_ = api::watch_mode::start;
  completion<api::watch_page> then_;
  std::optional<interruption> limits_;

  std::int64_t next_;  // all earlier events have been received; 0: not known yet
  std::int64_t settled_next_ = 0;
  std::int64_t revision_ = 0;  // the latest known
  std::int64_t target_ = 0;    // from `synchronize`
  std::int64_t compact_revision_ = 0;
  std::optional<call_status> failure_;
  std::vector<watch_event> events_;   // whole revisions
  std::vector<watch_event> partial_;  // of one revision
  std::size_t partial_bytes_ = 0;
  std::optional<std::pair<std::int64_t, instant>> unsettled_;
  instant progress_requested_;

  link_ptr link_;
  std::shared_ptr<grpc_stream> stream_;
  std::optional<cancellation> reading_;
  scoped_timer retry_{in_.loop};
  scoped_timer progress_{in_.loop};
  duration pause_;
  int denials_ = 0;
  bool has_started_ = false;
  bool is_created_ = false;
  bool is_early_wanted_ = false;
  bool starts_early_ = false;  // one revision before `next_`
  bool wants_fragments_ = false;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::etcd
