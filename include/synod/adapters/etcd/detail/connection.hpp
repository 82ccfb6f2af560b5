// SPDX-License-Identifier: BSL-1.0
// The state that an `etcd_client` shares with its handles.
#pragma once

#include <memory>
#include <string>
#include <type_traits>
#include <utility>

#include "synod/adapters/etcd/detail/watch_table.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/coordination/detail/store_claim.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::etcd {

/// Thread-safe. After `run` has returned, every call completes as `not_running`.
class connection final : private member_selector::observer {
 public:
  explicit connection(etcd_options chosen) : options_(std::move(chosen)) {}

  etcd_options const& options() const noexcept { return options_; }
  grpc_loop& loop() noexcept { return loop_; }
  std::string last_error() const { return errors_.last(); }
  /// For the loop's thread.
  bool is_cut_off() const noexcept { return members_.is_cut_off(); }
  restore_detector& history() noexcept { return history_; }
  /// Before `run`.
  void supervise(coordination::detail::granted_claims_ptr const& claims) { claims_ = claims; }
  /// For the loop's thread. A lease that has lost a key is abandoned.
  void verify_claims_of(lease_id id) {
    if (auto const claims = claims_.lock()) claims->verify(id);
  }

  void run() {
    loop_.run([this] {
      watches_.close();
      calls_.close();
      members_.close();
    });
  }
  /// Waits briefly for writes, such as those of locks and leases that were just destroyed.
  void request_stop() {
    loop_.after({}, [this] {
      loop_.stopping.cancel();
      stop_by(loop_.now() + options_.failover_timeout);
    });
  }

  template <class T>
  void call(unary_request request, T (*read)(field_reader const&), call_options const& limits,
            std::type_identity_t<completion<T>> then) {
    submit<std::string>(
        limits,
        [read, done = std::move(then)](reply<std::string> const& response) {
          if (!response) return done(response.status());
          auto value = decode(*response, read);
          value ? done(*std::move(value)) : done(call_status::answer_unreadable);
        },
        [this, message = std::move(request)](call_options const& rest, auto done) {
          calls_.start(message, rest, std::move(done));
        });
  }
  void watch(api::watch const& request, call_options const& limits,
             completion<api::watch_page> then) {
    submit(limits, std::move(then), [this, request](call_options const& rest, auto const& done) {
      watches_.query(request, rest, done);
    });
  }
  template <class T>
  void reject(call_status status, completion<T> then) {
    submit({}, std::move(then), [status](call_options const&, auto const& done) { done(status); });
  }

 private:
  template <class T, class Start>
  void submit(call_options const& limits, completion<T> then, Start start) {
    instant const now = loop_.now();
    loop_.start_timer(now, [this, end = now + limits.timeout.value_or(options_.call_timeout),
                            cancel = limits.cancel, done = std::move(then),
                            begin = std::move(start)](bool is_running) mutable {
      if (!is_running) return done(call_status::not_running);
      if (cancel && cancel->is_cancelled()) return done(call_status::cancelled);
      if (end <= loop_.now()) return done(call_status::timed_out);
      begin(call_options{end - loop_.now(), cancel}, std::move(done));
    });
  }
  void stop_by(instant deadline) {
    loop_.after(milliseconds(1), [this, deadline] {
      calls_.has_writes() && loop_.now() < deadline ? stop_by(deadline) : loop_.quit();
    });
  }

  bool has_calls() const override { return !calls_.empty(); }
  bool has_watches() const override { return !watches_.empty(); }
  void on_ready(bool is_new_link) override {
    if (is_new_link) {
      calls_.on_new_link();
      watches_.on_new_link();
      if (auto const claims = claims_.lock()) claims->verify();
    }
    calls_.send_waiting();
  }
  void on_login_failure(call_status status) override { calls_.fail_waiting(status); }
  void on_restore(std::string const& evidence) {
    errors_.report("the cluster was restored or replaced (" + evidence +
                   "); earlier watches, leases and locks are lost, and new locks wait for "
                   "recovery_delay (restore " +
                   std::to_string(++restores_) + " for this client)");
    if (auto const claims = claims_.lock()) claims->on_restore(options_.recovery_delay);
    watches_.on_restore();
  }

  etcd_options const options_;
  grpc_loop loop_;
  std::uint64_t restores_ = 0;  // makes each report differ, so that none is suppressed
  remote::error_log errors_{loop_, "etcd", options_.events};
  std::weak_ptr<coordination::detail::granted_claims> claims_;
  restore_detector history_{[this](std::string const& evidence) { on_restore(evidence); }};
  member_selector members_{loop_, options_, errors_, history_, *this};
  call_table calls_{loop_, options_, errors_, history_, members_};
  watch_table watches_{{loop_, options_, errors_, history_, members_, calls_}};
};
using connection_ptr = std::shared_ptr<connection>;

}  // namespace synod::inline SYNOD_ABI::adapters::detail::etcd
