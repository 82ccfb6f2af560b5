// SPDX-License-Identifier: BSL-1.0
// What locks and elections need from an engine, and how synod provides it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/coordination/detail/backend_ref.hpp"
#include "synod/coordination/detail/held_claim.hpp"
#include "synod/coordination/detail/lease_source.hpp"
#include "synod/coordination/lock_machine.hpp"
#include "synod/service/detail/enrollment.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

class lock_backend : public leasing_backend {
 public:
  using leasing_backend::leasing_backend;

  /// Yields the token's value. Requests exclude each other even under one lease. A failure is never
  /// `unknown`: the backend withdraws the request. Unsupported settings are `not_supported`.
  virtual void acquire(lease const&, lock_calls::acquire const&, call_options const&,
                       completion<std::uint64_t>) const = 0;
  /// Must be safe to repeat.
  virtual void release(lock_calls::release const&, call_options const&, completion<void>) const = 0;
};

class election_backend : public lock_backend {
 public:
  using lock_backend::lock_backend;

  virtual void proclaim(lock_calls::proclaim const&, call_options const&,
                        completion<void>) const = 0;
  virtual void get_holder(lock_calls::get_holder const&, call_options const&,
                          completion<std::optional<leader_info>>) const = 0;
};

class replicated_locks final : public election_backend {
 public:
  template <class Machine>
  explicit replicated_locks(replicated<Machine> const& machine)
      : election_backend(std::make_shared<replicated_leases>(machine),
                         channel<lock_machine>{machine}.timeout()),
        to_(machine) {}

  void acquire(lease const& owner, lock_calls::acquire const& call, call_options const& options,
               completion<std::uint64_t> then) const override {
    if (call.max_wait == duration{}) {
      return claim_or_undo<lock_calls::withdraw>(
          to_, owner, call, options,
          [done = std::move(then)](reply<std::optional<std::uint64_t>> const& token) {
            token.status() == call_status::done ? done(**token) : done(token.status());
          });
    }
    enroll(to_, owner, call, options, [done = std::move(then)](reply<std::uint64_t> const& token) {
      // The machine may notice the end of `max_wait` before the client does.
      token.status() == call_status::not_found ? done(call_status::timed_out) : done(token);
    });
  }
  void release(lock_calls::release const& call, call_options const& options,
               completion<void> then) const override {
    to_.send(call, options, std::move(then));
  }
  void proclaim(lock_calls::proclaim const& call, call_options const& options,
                completion<void> then) const override {
    to_.send(call, options, std::move(then));
  }
  void get_holder(lock_calls::get_holder const& call, call_options const& options,
                  completion<std::optional<leader_info>> then) const override {
    to_.send(call, options, std::move(then));
  }

 private:
  channel<lock_machine> to_;
};

using lock_connection = backend_ref<lock_backend, replicated_locks>;
using election_connection = backend_ref<election_backend, replicated_locks>;

}  // namespace synod::inline SYNOD_ABI::coordination::detail
