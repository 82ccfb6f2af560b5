// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/detail/lock_backend.hpp.
#pragma once

#include "synod/coordination/detail/lock_backend.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

template <class = void>  // so that only its users compile it
class replicated_locks final : public election_backend {
 public:
  replicated_locks(channel<lock_machine> to, channel<lease_table> table)
      : election_backend(leases_on(table), to.timeout()), to_(to) {}

  void acquire(lease const& owner, lock_calls::acquire const& call, call_options const& options,
               completion<std::uint64_t> then) const override {
    auto [host, process, now] = to_.clock().identity();
    if (now == 0) return send(to_, owner, call, options, std::move(then));
    lock_calls::acquire named = call;
    named.owner = {std::move(host), std::move(process), now};
    send(to_, owner, named, options,
         [to = to_, owner, call, options,
          done = std::move(then)](reply<std::uint64_t> const& token) {
           bool const is_older_cluster = token.status() == call_status::not_understood;
           is_older_cluster ? send(to, owner, call, options, done) : done(token);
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
  static void send(channel<lock_machine> const& to, lease const& owner,
                   lock_calls::acquire const& call, call_options const& options,
                   completion<std::uint64_t> then) {
    if (call.max_wait == duration{}) {
      return claim_or_undo<lock_calls::withdraw>(
          to, owner, call, options,
          [done = std::move(then)](reply<std::optional<std::uint64_t>> const& token) {
            token.status() == call_status::done ? done(**token) : done(token.status());
          });
    }
    enroll(to, owner, call, options, [done = std::move(then)](reply<std::uint64_t> const& token) {
      // The machine may notice the end of `max_wait` before the client does.
      token.status() == call_status::not_found ? done(call_status::timed_out) : done(token);
    });
  }

  channel<lock_machine> to_;
};

SYNOD_LAZY_INLINE std::shared_ptr<election_backend const> locks_on_synod::through(
    channel<lock_machine> to, channel<lease_table> leases) {
  return std::make_shared<replicated_locks<>>(to, leases);
}

}  // namespace synod::inline SYNOD_ABI::coordination::detail
