// SPDX-License-Identifier: BSL-1.0
// Unary calls: sends them to the selected member, and repeats them only where that is safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "synod/adapters/etcd/detail/member_selector.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::etcd {

enum class effect : std::uint8_t {
  none,        ///< a read, or a write that is harmless if nobody learns of it
  renewal,     ///< likewise; also repeated if slow, since members forward it to a frozen leader
  revocation,  ///< may be repeated, but is `unknown` until it is confirmed
  write        ///< never repeated once it may have been executed
};
struct unary_request {
  char const* method;
  std::string body;
  effect kind = effect::none;
  /// Such a write is `over_quota` instead of `unknown`. It may have been executed, but is not
  /// pending.
  bool reports_quota = false;

  bool is_write() const noexcept { return kind == effect::write || kind == effect::revocation; }
};

/// For the loop's thread.
class call_table {
 public:
  call_table(grpc_loop& loop, etcd_options const& options, remote::error_log& errors,
             restore_detector& history, member_selector& members)
      : loop_(loop), options_(options), errors_(errors), history_(history), members_(members) {}

  bool empty() const noexcept { return calls_.empty(); }
  bool has_writes() const noexcept { return writes_ != 0; }
  void start(unary_request const& request, call_options const& options,
             completion<std::string> then) {
    // There is one renewal per lease at most, and a burst of calls must not cost the leases.
    if (request.kind != effect::renewal &&
        (calls_.size() >= options_.max_calls || bytes_ >= options_.max_pending_bytes)) {
      errors_.report("too many pending calls; raise max_calls or max_pending_bytes");
      return then(call_status::overloaded);
    }
    call_id const id = ++started_;
    call& added = calls_[id];
    added.method = request.method;
    added.body = to_buffer(request.body);
    added.kind = request.kind;
    added.is_write = request.is_write();
    added.reports_quota = request.reports_quota;
    added.then = std::move(then);
    added.limits.emplace(loop_, options, [this, id](call_status status) { fail(id, status); });
    bytes_ += added.body.Length();
    if (added.is_write) ++writes_;
    unsent_.insert(id);
    if (members_.prepare()) send_waiting();
  }
  void send_waiting() {
    for (call_id const id : std::exchange(unsent_, {})) send(id, calls_.at(id));
  }
  /// Gives up on other members. Their writes get a last chance to be confirmed.
  void on_new_link() {
    for (auto const& [id, each] : calls_) {
      if (!each.attempt) continue;
      loop_.after(
          each.kind == effect::write ? duration{2 * options_.failover_timeout.ns} : duration{},
          [attempt = each.attempt] { attempt->TryCancel(); });
    }
  }
  void fail_waiting(call_status status) {
    for (call_id const id : std::exchange(unsent_, {})) fail(id, status);
  }
  void close() {
    while (!calls_.empty()) fail(calls_.begin()->first, call_status::not_running);
  }

 private:
  using call_id = std::uint64_t;
  struct call {
    char const* method = nullptr;
    grpc::ByteBuffer body;
    effect kind = effect::none;
    bool is_write = false;
    bool reports_quota = false;
    bool was_lost = false;  // an earlier attempt may have been executed
    completion<std::string> then;
    std::optional<interruption> limits;
    context_ptr attempt;  // in flight
    context_ptr overdue;  // the first attempt of a renewal, which goes on beside later ones
    std::uint64_t attempts = 0;
    duration pause;
  };

  void send(call_id id, call& one) {
    one.attempt = members_.make_context();
    ++one.attempts;
    if (one.kind == effect::renewal) {
      duration const patience{(one.attempts + 1) * options_.failover_timeout.ns};
      one.attempts == 1 ? repeat_if_slow(id, patience)
                        : one.attempt->set_deadline(to_timespan(patience));
    }
    loop_.call(
        members_.current()->calls, one.attempt, one.method, one.body,
        [this, id, attempt = one.attempt.get(), link = members_.current(), token = members_.token(),
         sent = history_.known()](grpc::Status const& status, std::string const& response) {
          auto const found = calls_.find(id);
          if (found == calls_.end()) return;
          bool const is_overdue = found->second.overdue.get() == attempt;
          if (is_overdue && (!status.ok() || sent.era != history_.era())) return;
          if (!is_overdue) found->second.attempt.reset();
          if (!status.ok())
            return on_failure(id, found->second, members_.on_failure(link, token, status));
          // The response may come from the cluster that was replaced.
          if (sent.era != history_.era()) return on_failure(id, found->second, {});
          history_.check(sent, header_of(response), has_linearizable_header(found->second.method));
          members_.on_success(link);
          finish(id, response);
        });
  }
  void repeat_if_slow(call_id id, duration patience) {
    loop_.after(patience, [this, id, link = members_.current(), token = members_.token()] {
      auto const found = calls_.find(id);
      if (found == calls_.end() || found->second.attempts != 1 || !found->second.attempt) return;
      found->second.overdue = std::exchange(found->second.attempt, {});
      grpc::Status const slow{grpc::DEADLINE_EXCEEDED, "a renewal is slow"};
      on_failure(id, found->second, members_.on_failure(link, token, slow));
    });
  }
  void on_failure(call_id id, call& one, failure error) {
    using cause = failure::cause;
    if (error.why == cause::no_space && one.reports_quota) return fail(id, error.status);
    if (error.why == cause::lost || error.why == cause::no_space) one.was_lost = true;
    if (one.was_lost && one.kind == effect::write) return finish(id, call_status::unknown);
    if (error.why == cause::token || error.blames_member()) return retry(id, one);
    if (error.why == cause::oversized) {
      errors_.report("a response exceeds max_response_bytes");
      if (one.is_write) return finish(id, call_status::response_too_large);
    }
    if (one.kind == effect::revocation && one.was_lost &&
        error.status == call_status::lease_expired)
      return finish(id, std::string{});
    fail(id, error.status);
  }
  void retry(call_id id, call& one) {
    loop_.after(next_pause(one.pause), [this, id] {
      if (!calls_.contains(id)) return;
      unsent_.insert(id);
      if (members_.prepare()) send_waiting();
    });
  }
  void fail(call_id id, call_status status) {
    call const& one = calls_.at(id);
    if (one.attempt) one.attempt->TryCancel();
    finish(id, one.is_write && (one.attempt || one.was_lost) ? call_status::unknown : status);
  }
  void finish(call_id id, reply<std::string> response) {
    auto const ended = calls_.extract(id);
    unsent_.erase(id);
    if (ended.mapped().overdue) ended.mapped().overdue->TryCancel();
    bytes_ -= ended.mapped().body.Length();
    if (ended.mapped().is_write) --writes_;
    ended.mapped().then(std::move(response));
  }

  grpc_loop& loop_;
  etcd_options const& options_;
  remote::error_log& errors_;
  restore_detector& history_;
  member_selector& members_;
  std::map<call_id, call> calls_;
  std::set<call_id> unsent_;
  call_id started_ = 0;
  std::size_t bytes_ = 0;
  std::size_t writes_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::etcd
