// SPDX-License-Identifier: BSL-1.0
// The interfaces that the coordination handles use, on an `engine`.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "synod/adapters/detail/lock_engine/engine.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/coordination/detail/counter_backend.hpp"
#include "synod/coordination/detail/lock_backend.hpp"
#include "synod/coordination/detail/name_rule.hpp"
#include "synod/coordination/detail/registry_backend.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

/// Fails an operation with an invalid argument, in the client's thread.
template <class T>
bool accepts(engine& on, fallible<> valid, completion<T> const& then) {
  if (!valid) on.loop.post([valid, then](bool) { then(valid.status()); });
  return static_cast<bool>(valid);
}

class engine_leases final : public synod::detail::lease_backend {
 public:
  explicit engine_leases(engine_ptr on) : on_(std::move(on)) {}

  scheduler& clock() const override { return on_->loop.clock(); }
  void grant(duration ttl, call_options const& options, completion<lease_id> then) const override {
    on_->run<lease_id>(
        call_kind::grant, options, std::move(then),
        [&claims = on_->claims, ttl](call_scope& scope) { return claims.grant(scope, ttl); });
  }
  void renew(lease_id id, call_options const& options, completion<void> then) const override {
    on_->run<void>(
        call_kind::essential, options, std::move(then),
        [&claims = on_->claims, id](call_scope& scope) { return claims.renew(scope, id); });
  }
  void revoke(lease_id id, call_options const& options, completion<void> then) const override {
    on_->run<void>(
        call_kind::essential, options, std::move(then),
        [&claims = on_->claims, id](call_scope& scope) { return claims.revoke(scope, id); });
  }
  synod::detail::lease_terms terms_of(lease_id id) const override {
    return on_->claims.terms_of(id);
  }
  bool is_cut_off() const override { return on_->in.is_stale(); }

 private:
  engine_ptr on_;
};

class engine_locks final : public coordination::detail::election_backend {
 public:
  engine_locks(engine_ptr const& on, bool is_election)
      : election_backend(std::make_shared<engine_leases>(on)), on_(on), is_election_(is_election) {}

  void acquire(lease const& owner, lock_calls::acquire const& call, call_options const& options,
               completion<std::uint64_t> then) const override {
    if (!accepts(*on_, validate(call), then)) return;
    lock_request const request{call.name,    call.value,  {}, call.max_wait != duration{},
                               is_election_, call.request};
    on_->run<std::uint64_t>(request.waits ? call_kind::waiting : call_kind::ordinary, options,
                            std::move(then),
                            [&claims = on_->claims, owner, request](call_scope& scope) {
                              return claims.acquire(scope, owner, request);
                            });
  }
  void release(lock_calls::release const& call, call_options const& options,
               completion<void> then) const override {
    on_->run<void>(call_kind::essential, options, std::move(then),
                   [&claims = on_->claims, call](call_scope& scope) {
                     return claims.release(scope, call.lease, {call.token.name, call.token.value});
                   });
  }
  void proclaim(lock_calls::proclaim const& call, call_options const& options,
                completion<void> then) const override {
    if (!accepts(*on_, validate({.name = call.token.name, .value = call.value}), then)) return;
    on_->run<void>(
        call_kind::ordinary, options, std::move(then),
        [&claims = on_->claims, call](call_scope& scope) { return claims.proclaim(scope, call); });
  }
  void get_holder(lock_calls::get_holder const& call, call_options const& options,
                  completion<std::optional<leader_info>> then) const override {
    if (!accepts(*on_, validate({.name = call.name}), then)) return;
    on_->run<std::optional<leader_info>>(call_kind::ordinary, options, std::move(then),
                                         [&server = *on_->server, call](call_scope& scope) {
                                           return server.get_holder(scope, call);
                                         });
  }

 private:
  fallible<> validate(lock_calls::acquire const& call) const {
    if (call.permits != lock_calls::all_permits || call.capacity != lock_calls::all_permits ||
        call.lock_delay != duration{})
      return call_status::not_supported;
    if (call.value.size() > limits_.max_value_bytes) return call_status::value_too_large;
    return coordination::detail::accept_name(call.name, limits_.max_name_bytes);
  }

  engine_ptr on_;
  bool is_election_;
  coordination::lock_machine limits_;
};

class engine_counters final : public coordination::detail::counter_backend {
 public:
  explicit engine_counters(engine_ptr on) : on_(std::move(on)) {}

  scheduler& clock() const override { return on_->loop.clock(); }
  void add(coordination::counter_calls::add const& call, call_options const& options,
           completion<coordination::counter_change> then) const override {
    if (!accepts(*on_, validate(call.name), then)) return;
    on_->run<coordination::counter_change>(
        call_kind::ordinary, options, std::move(then),
        [&all = on_->counters, call](call_scope& scope) { return all.add(scope, call); });
  }
  void get(coordination::counter_calls::get const& call, call_options const& options,
           completion<coordination::counter_value> then) const override {
    if (!accepts(*on_, validate(call.name), then)) return;
    on_->run<coordination::counter_value>(
        call_kind::ordinary, options, std::move(then),
        [&all = on_->counters, call](call_scope& scope) { return all.get(scope, call.name); });
  }
  void erase(coordination::counter_calls::erase const& call, call_options const& options,
             completion<void> then) const override {
    if (!accepts(*on_, validate(call.name), then)) return;
    on_->run<void>(
        call_kind::ordinary, options, std::move(then),
        [&all = on_->counters, call](call_scope& scope) { return all.erase(scope, call.name); });
  }

 private:
  fallible<> validate(std::string const& name) const {
    return coordination::detail::accept_name(name, max_name_bytes_);
  }

  engine_ptr on_;
  std::uint64_t max_name_bytes_ = coordination::counter_machine{}.max_name_bytes;
};

class engine_registry final : public coordination::detail::registry_backend {
 public:
  explicit engine_registry(engine_ptr const& on)
      : registry_backend(std::make_shared<engine_leases>(on)), on_(on) {}

  void add(lease const& owner, registry_calls::add const& call, call_options const& options,
           completion<void> then) const override {
    if (!accepts(*on_, limits_.validate(call), then)) return;
    on_->run<void>(call_kind::ordinary, options, std::move(then),
                   [&claims = on_->claims, owner, call](call_scope& scope) {
                     return claims.add(scope, owner, call);
                   });
  }
  void remove(registry_calls::add const& added, call_options const& options,
              completion<void> then) const override {
    on_->run<void>(call_kind::essential, options, std::move(then),
                   [&claims = on_->claims, id = added.lease, request = added.request](
                       call_scope& scope) { return claims.release(scope, id, {"", request}); });
  }
  void list(registry_calls::list const& call, call_options const& options,
            completion<instance_list> then) const override {
    if (!accepts(*on_, coordination::detail::accept_name(call.service, limits_.max_name_bytes),
                 then))
      return;
    on_->run<instance_list>(
        call_kind::ordinary, options, std::move(then),
        [&server = *on_->server, call](call_scope& scope) { return server.list(scope, call); });
  }

 private:
  engine_ptr on_;
  coordination::registry_machine limits_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
