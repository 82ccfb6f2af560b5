// SPDX-License-Identifier: BSL-1.0
// The interfaces that the coordination handles use, on Redis.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "synod/adapters/redis/detail/claims.hpp"
#include "synod/adapters/redis/detail/session.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/coordination/detail/counter_backend.hpp"
#include "synod/coordination/detail/lock_backend.hpp"
#include "synod/coordination/detail/name_rule.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// Shared by a client and its handles. The client stops it, so its tasks need not own it.
struct redis_engine {
  static constexpr std::uint64_t max_name_bytes = 1024;

  redis_engine(redis_options const& options, peer_address const& at) : session(loop, options, at) {
    run([this] { session.start(); }, [](call_status) {});
  }
  void run(std::function<void()> task, std::function<void(call_status)> fail) const {
    loop.post([start = std::move(task), reject = std::move(fail)](bool is_running) {
      is_running ? start() : reject(call_status::not_running);
    });
  }
  void stop() {
    loop.stop([this] {
      session.stop();
      claims.stop();
    });
  }

  runtime::client_loop loop;
  redis_session session;
  redis_claims claims{loop, session};
};

class redis_leases final : public synod::detail::lease_backend {
 public:
  explicit redis_leases(std::shared_ptr<redis_engine> engine) : engine_(std::move(engine)) {}

  synod::detail::scheduler& clock() const override { return engine_->loop.clock(); }
  void grant(duration ttl, call_options const& options,
             synod::detail::completion<lease_id> then) const override {
    engine_->run([=, &claims = engine_->claims] { claims.grant(ttl, options, then); }, then);
  }
  void renew(lease_id id, call_options const& options,
             synod::detail::completion<void> then) const override {
    engine_->run([=, &claims = engine_->claims] { claims.renew(id, options, then); }, then);
  }
  void revoke(lease_id id, call_options const& options,
              synod::detail::completion<void> then) const override {
    engine_->run([=, &claims = engine_->claims] { claims.revoke(id, options, then); }, then);
  }

 private:
  std::shared_ptr<redis_engine> engine_;
};

class redis_locks final : public coordination::detail::lock_backend {
 public:
  explicit redis_locks(std::shared_ptr<redis_engine> const& engine)
      : lock_backend(std::make_shared<redis_leases>(engine)), engine_(engine) {}

  void acquire(lease const& owner, coordination::lock_calls::acquire const& call,
               call_options const& options,
               synod::detail::completion<std::uint64_t> then) const override {
    auto start = [=, &claims = engine_->claims] {
      auto const valid = coordination::detail::accept_name(call.name, redis_engine::max_name_bytes);
      if (!valid) return then(valid.status());
      bool const is_mutex =
          call.permits == coordination::lock_calls::all_permits && call.capacity == call.permits;
      if (!is_mutex || call.lock_delay != duration{}) return then(call_status::not_supported);
      claims.acquire(owner, call, options, then);
    };
    engine_->run(std::move(start), then);
  }
  void release(coordination::lock_calls::release const& call, call_options const& options,
               synod::detail::completion<void> then) const override {
    engine_->run([=, &claims = engine_->claims] { claims.release(call, options, then); }, then);
  }

 private:
  std::shared_ptr<redis_engine> engine_;
};

class redis_counters final : public coordination::detail::counter_backend {
 public:
  explicit redis_counters(std::shared_ptr<redis_engine> engine) : engine_(std::move(engine)) {}

  synod::detail::scheduler& clock() const override { return engine_->loop.clock(); }
  void add(coordination::counter_calls::add const& call, call_options const& options,
           synod::detail::completion<coordination::counter_change> then) const override {
    std::string const version = call.expected_version ? std::to_string(*call.expected_version) : "";
    send(redis_effect::recorded, {"add", call.name, std::to_string(call.amount), version}, options,
         [then, &session = engine_->session](reply<redis_response> const& added) {
           if (!added) return then(added.status());
           session.observe(added->number(3));
           then(coordination::counter_change{added->number<std::int64_t>(1),
                                             added->number<std::int64_t>(2), added->number(3)});
         });
  }
  void get(coordination::counter_calls::get const& call, call_options const& options,
           synod::detail::completion<coordination::counter_value> then) const override {
    send(redis_effect::none, {"get", call.name}, options,
         [then, &session = engine_->session](reply<redis_response> const& found) {
           if (!found) return then(found.status());
           session.observe(found->number(2));
           then(coordination::counter_value{found->number<std::int64_t>(1), found->number(2)});
         });
  }
  void erase(coordination::counter_calls::erase const& call, call_options const& options,
             synod::detail::completion<void> then) const override {
    send(redis_effect::recorded, {"erase", call.name}, options,
         [then](reply<redis_response> const& erased) { then(erased.status()); });
  }

 private:
  void send(redis_effect effect, redis_command const& command, call_options const& options,
            redis_session::completion const& then) const {
    auto start = [=, &session = engine_->session] {
      auto const valid =
          coordination::detail::accept_name(command[1], redis_engine::max_name_bytes);
      if (!valid) return then(valid.status());
      if (session.is_full()) return then(call_status::overloaded);
      session.send(effect, command, options, then);
    };
    engine_->run(std::move(start), then);
  }

  std::shared_ptr<redis_engine> engine_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail
