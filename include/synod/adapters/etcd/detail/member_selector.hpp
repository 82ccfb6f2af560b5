// SPDX-License-Identifier: BSL-1.0
// Finds a member that can reach a quorum, logs in, and notices when the member stops working.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "synod/adapters/detail/lock_engine/error_log.hpp"
#include "synod/adapters/etcd/detail/dialer.hpp"
#include "synod/adapters/etcd/detail/failures.hpp"
#include "synod/adapters/etcd/detail/grpc_loop.hpp"
#include "synod/adapters/etcd/detail/messages.hpp"
#include "synod/adapters/etcd/detail/restore_detector.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/backoff.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::etcd {

/// Zero the first time, then doubling.
inline duration next_pause(duration& pause) {
  return std::exchange(pause,
                       synod::detail::backoff{milliseconds(10), milliseconds(250)}.after(pause));
}

/// The health check is a linearizable read, which dead, frozen and leaderless members all fail.
/// Nothing is sent while there are neither calls nor watches. For the loop's thread.
class member_selector {
 public:
  class observer {
   public:
    virtual bool has_calls() const = 0;
    virtual bool has_watches() const = 0;
    virtual void on_ready(bool is_new_link) = 0;
    virtual void on_login_failure(call_status) = 0;

   protected:
    ~observer() = default;
  };

  member_selector(grpc_loop& loop, etcd_options const& options, remote::error_log& errors,
                  restore_detector& history, observer& owner)
      : loop_(loop),
        options_(options),
        errors_(errors),
        history_(history),
        owner_(owner),
        dialer_(options) {}

  link_ptr const& current() const noexcept { return current_; }
  /// From any thread.
  bool is_cut_off() const noexcept { return is_cut_off_; }
  std::string const& token() const noexcept { return token_; }
  /// Whether to send on `current` now. If not, the observer will be notified.
  bool prepare() {
    if (state_ != state::ready || !current_->is_connected() || silence() > idle_period()) check();
    if (!is_monitoring_) monitor();
    return state_ == state::ready;
  }
  context_ptr make_context() const { return make_context(token_); }

  void on_success(link_ptr const& link) {
    if (link == current_) heard_ = loop_.now();
    if (history_.is_in_doubt()) check();
  }
  /// `used`: the token that the request carried.
  failure on_failure(link_ptr const& link, std::string const& used, grpc::Status const& error) {
    failure found = classify(error);
    if (found.why == failure::cause::token && options_.user.empty())
      found.why = failure::cause::rejected;
    if (found.why == failure::cause::rejected || found.why == failure::cause::no_space) {
      report(*link, error);
    } else if (found.why == failure::cause::token && used == token_) {
      needs_login_ = true;
      check();
    } else if (found.blames_member() && link == current_) {
      report(*link, error);
      was_interrupted_ = true;
      check();
    }
    return found;
  }
  void close() { current_.reset(); }

 private:
  enum class state : std::uint8_t { unchecked, checking_one, checking_all, logging_in, ready };
  struct candidate {
    std::size_t member = 0;
    link_ptr link{};
    duration pause = milliseconds(10);
  };

  static context_ptr make_context(std::string const& with_token) {
    auto context = std::make_shared<grpc::ClientContext>();
    context->AddMetadata("hasleader", "true");  // otherwise a leaderless member holds the request
    if (!with_token.empty()) context->AddMetadata("token", with_token);
    return context;
  }
  duration silence() const { return loop_.now() - heard_; }
  duration idle_period() const { return {4 * options_.failover_timeout.ns}; }
  bool is_needed() const { return owner_.has_calls() || owner_.has_watches(); }
  void report(member_link const& link, grpc::Status const& error, char const* hint = "") {
    errors_.report(link.endpoint + ": " + error.error_message() + hint);
  }
  void monitor() {
    is_monitoring_ = true;
    loop_.after({options_.failover_timeout.ns / 4}, [this] {
      is_monitoring_ = false;
      if (!is_needed()) return;
      if (silence() >
          (owner_.has_calls() ? duration{options_.failover_timeout.ns / 2} : idle_period()))
        check();
      monitor();
    });
  }

  /// Invalidates the responses and timers of the previous state.
  void enter(state next) {
    state_ = next;
    ++round_;
  }
  void later(duration delay, std::function<void()> const& task) {
    loop_.after(delay, [this, round = round_, task] {
      if (round == round_) task();
    });
  }
  void send(member_link const& link, context_ptr const& context, char const* method,
            std::string const& request, grpc_loop::response_handler then) {
    context->set_deadline(to_timespan(options_.connect_timeout));
    loop_.call(link.calls, context, method, to_buffer(request), std::move(then));
  }

  void check() {
    if (state_ != state::ready && state_ != state::unchecked) return;
    enter(state::checking_one);
    probe({preferred_, current_});
    later(options_.failover_timeout, [this] {
      if (state_ == state::checking_one)
        errors_.report(dialer_.endpoint(preferred_) + ": no response within failover_timeout");
      check_others();
    });
    // The member may be fine, and only the connection dead.
    later({2 * options_.failover_timeout.ns}, [this] {
      if (current_ && current_->is_connected()) probe({preferred_});
    });
  }
  void check_others() {
    is_cut_off_ = true;
    if (std::exchange(state_, state::checking_all) == state::checking_all) return;
    for (std::size_t member = 0; member < dialer_.size(); ++member) {
      if (member != preferred_) probe({member});
    }
  }
  // A restored cluster would stall on an old token, so this sends none, and each link logs in.
  // A rejection for lack of permission shows health too, since etcd confirms the quorum first.
  void probe(candidate one) {
    if (!one.link || !one.link->is_connected()) one.link = dialer_.dial(one.member);
    send(*one.link, make_context({}), range_method, encode(revision_query()),
         [this, one, round = round_, sent = history_.known()](grpc::Status const& status,
                                                              std::string const& response) {
           if (round != round_) return;
           if (!status.ok() && classify(status).status != call_status::permission_denied)
             return probe_again(one, status);
           history_.check(sent, header_of(response), /*is_linearizable=*/true);
           bool const logs_in = !options_.user.empty() && (needs_login_ || one.link != current_);
           logs_in ? log_in(one) : verify(one);
         });
  }
  void probe_again(candidate one, grpc::Status const& error) {
    bool const may_be_tls = !one.link->is_connected() && !mentions(error, "refused") &&
                            !mentions(error, "DNS") &&
                            error.error_code() != grpc::DEADLINE_EXCEEDED;
    char const* const hint =
        dialer_.uses_tls()
            ? " (if this persists, check the TLS certificate, key, authorities and server_name)"
            : " (if this persists, check whether the member requires TLS)";
    report(*one.link, error, may_be_tls ? hint : "");
    was_interrupted_ = true;
    check_others();
    if (is_misconfigured(one.member, error))
      owner_.on_login_failure(call_status::permission_denied);
    duration const pause = next_pause(one.pause);
    // The connection may be dead, or a load balancer may have a better member.
    if (error.error_code() == grpc::DEADLINE_EXCEEDED || pause == one.pause) one.link.reset();
    later(pause, [this, one] { is_needed() ? probe(one) : enter(state::unchecked); });
  }
  /// Whether no member has ever worked, and TLS fails with each. A connection that is just closed
  /// proves nothing: a proxy does that while its members start.
  bool is_misconfigured(std::size_t member, grpc::Status const& error) {
    untrusted_.erase(member);
    // gRPC has no address left if the key is not that of the certificate.
    for (char const* const each :
         {"Ssl handshake failed", "is not in peer certificate", "empty address list"}) {
      if (dialer_.uses_tls() && mentions(error, each)) untrusted_.insert(member);
    }
    return !current_ && untrusted_.size() == dialer_.size();
  }
  void log_in(candidate const& one) {
    enter(state::logging_in);
    send(*one.link, make_context({}), "/etcdserverpb.Auth/Authenticate",
         field_writer{}.text(1, options_.user).text(2, options_.password).finish(),
         [this, one](grpc::Status const& status, std::string const& response) {
           if (!status.ok() && !mentions(status, "authentication is not enabled"))
             return fail_login(one, status);
           token_ = decode(response, read_token).value_or("");
           needs_login_ = false;
           verify(one);
         });
  }
  void fail_login(candidate const& one, grpc::Status const& error) {
    report(*one.link, error);
    if (failure const found = classify(error); found.why == failure::cause::rejected)
      owner_.on_login_failure(found.status);
    later(milliseconds(100), [this] {  // checking a password is expensive for etcd
      enter(state::unchecked);
      if (is_needed()) check();
    });
  }
  /// A restored cluster may have passed the old revision already, but with other changes.
  void verify(candidate const& one) {
    bool const may_be_restored = one.link != current_ || was_interrupted_ || history_.is_in_doubt();
    may_be_restored ? reread(one, history_.changes()) : adopt(one);
  }
  void reread(candidate const& one, std::vector<known_change> changes) {
    if (changes.empty()) return adopt(one);
    send(*one.link, make_context(), range_method, encode(changes.back().query()),
         [this, one, changes, round = round_, sent = history_.known()](
             grpc::Status const& status, std::string const& response) mutable {
           if (round != round_) return;
           if (status.ok()) {
             history_.check(sent, header_of(response), /*is_linearizable=*/true);
             if (auto const found = decode(response, read_range))
               history_.check(sent, changes.back(), *found);
           } else if (failure const error = classify(status);
                      error.blames_member() ||
                      (error.why == failure::cause::token && !options_.user.empty())) {
             needs_login_ = true;
             return probe_again(one, status);
           } else if (error.why == failure::cause::data && changes.back().is_readable &&
                      sent.era == history_.era()) {
             changes.back().is_readable = false;
             return reread(one, changes);
           }
           changes.pop_back();
           sent.era == history_.era() ? reread(one, changes) : adopt(one);
         });
  }
  void adopt(candidate const& one) {
    was_interrupted_ = false;
    is_cut_off_ = false;
    history_.end_doubt();
    enter(state::ready);
    preferred_ = one.member;
    heard_ = loop_.now();
    bool const is_new = std::exchange(current_, one.link) != one.link;
    if (is_new) {
      send(*current_, make_context(), "/etcdserverpb.Maintenance/Status", {},
           [link = current_](grpc::Status const&, std::string const& response) {
             link->fixes = decode(response, read_member_fixes).value_or(member_fixes{});
           });
    }
    owner_.on_ready(is_new);
  }

  grpc_loop& loop_;
  etcd_options const& options_;
  remote::error_log& errors_;
  restore_detector& history_;
  observer& owner_;
  dialer dialer_;
  state state_ = state::unchecked;
  std::uint64_t round_ = 0;
  std::size_t preferred_ = 0;
  link_ptr current_;
  std::set<std::size_t> untrusted_;  // the members whose last handshake has failed
  instant heard_;
  std::string token_;
  bool needs_login_ = false;
  bool was_interrupted_ = false;  // a link through a proxy can outlast a restore
  bool is_monitoring_ = false;
  std::atomic<bool> is_cut_off_{false};
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::etcd
