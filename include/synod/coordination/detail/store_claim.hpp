// SPDX-License-Identifier: BSL-1.0
// Creates the key of a lock request or registration, and withdraws it after a failure.
#pragma once

#include <array>
#include <charconv>
#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/backoff.hpp"
#include "synod/coordination/detail/store_steps.hpp"
#include "synod/service/detail/lease.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

inline std::string lease_in_hex(lease_id id) {
  std::array<char, 16> digits{};
  return {digits.data(),
          std::to_chars(digits.data(), digits.data() + digits.size(), id.value, 16).ptr};
}
/// The end of a claim's key. No key is used twice, so a delayed delete is harmless.
inline std::string claim_suffix(lease_id id, std::uint64_t request) {
  std::string suffix = lease_in_hex(id);
  if (request != 1) suffix.append("-").append(std::to_string(request));
  return suffix;
}

/// The locks and registrations that a client holds. A restore or an operator can remove their keys
/// while their leases still renew. The loss is reported by abandoning the lease. `remove` is
/// thread-safe; the rest is for the client's thread.
class granted_claims : public std::enable_shared_from_this<granted_claims> {
 public:
  /// What a release specifies.
  struct claim_id {
    std::uint64_t owner = 0;
    std::uint64_t token = 0;    ///< of a lock
    std::uint64_t request = 0;  ///< of a registration

    auto operator<=>(claim_id const&) const = default;
  };

  /// `is_stale`: whether a lease is older than a restore.
  granted_claims(mvcc::backend_ptr store, std::function<bool(lease_id)> is_stale)
      : store_(std::move(store)), is_stale_(std::move(is_stale)) {}

  /// A txn that this store rejects as `over_quota` may have been executed all the same.
  mvcc::backend_ptr const& store() const noexcept { return store_; }
  void abandon_if_stale(lease const& owner) const {
    if (is_stale_(owner.id())) owner.abandon();
  }
  void add(claim_id const& id, lease const& owner, std::string const& key) {
    auto const added = std::make_shared<entry>(entry{id, owner, key});
    {
      std::lock_guard const lock(mutex_);
      entries_.emplace(id, added);
    }
    added->on_loss = owner.on_lost([weak = weak_from_this(), id] {
      if (auto const self = weak.lock()) self->remove(id);
    });
  }
  void remove(claim_id const& id) { take(id); }
  /// Other clients may still hold locks that the restore has removed, for up to `delay`.
  void on_restore(duration delay) {
    grants_from_ = store_->clock().now() + delay;
    while (auto const first = after({})) abandon(first->id);
  }
  /// For how long no lock may be granted.
  duration recovery_left() const { return grants_from_ - store_->clock().now(); }

  /// Reads the keys, one at a time. Claims never reuse a key, so it only needs to have the lease.
  void verify() { verify_after({}, 0, ++round_); }
  /// Only those of this lease, unless the last such check is still in flight.
  void verify(lease_id owner) {
    if (verifying_.insert(owner.value).second) verify_after({owner.value}, owner.value, 0);
  }

 private:
  struct entry {
    claim_id id;
    lease owner;
    std::string key;
    subscription on_loss{};
  };

  // Entries are destroyed after unlocking, as that can run callbacks.
  std::shared_ptr<entry> take(claim_id const& id) {
    std::lock_guard const lock(mutex_);
    auto found = entries_.extract(id);
    return found ? std::move(found.mapped()) : nullptr;
  }
  std::shared_ptr<entry> after(claim_id const& id) {
    std::lock_guard const lock(mutex_);
    auto const found = entries_.upper_bound(id);
    return found != entries_.end() ? found->second : nullptr;
  }
  void abandon(claim_id const& id) {
    if (auto const lost = take(id)) lost->owner.abandon();
  }
  /// `only` is a lease, or 0 for all of them; a later `round` then replaces this one.
  void verify_after(claim_id const& last, std::uint64_t only, std::uint64_t round) {
    auto const next = after(last);
    if (!next || (only != 0 ? next->id.owner != only : round != round_))
      return (void)verifying_.erase(only);
    store_->send(
        store_calls::range{.keys = {next->key}, .keys_only = true}, {no_timeout},
        [=, self = shared_from_this(), id = next->id](reply<store_result> const& found) {
          if (found.status() == call_status::not_running) return;
          if (found.status() == call_status::overloaded) return self->retry(last, only, round);
          if (found && (found->items.empty() || found->items.front().lease.value != id.owner))
            self->abandon(id);
          self->verify_after(id, only, round);
        });
  }
  void retry(claim_id const& last, std::uint64_t only, std::uint64_t round) {
    store_->clock().start_timer(store_->clock().now() + milliseconds(100),
                                [=, self = shared_from_this()](bool is_due) {
                                  if (is_due) self->verify_after(last, only, round);
                                });
  }

  mvcc::backend_ptr store_;
  std::function<bool(lease_id)> is_stale_;
  std::uint64_t round_ = 0;
  std::set<std::uint64_t> verifying_;  // leases
  instant grants_from_;
  std::mutex mutex_;
  std::map<claim_id, std::shared_ptr<entry>> entries_;
};
using granted_claims_ptr = std::shared_ptr<granted_claims>;

/// A put without a response may still arrive after its claim has ended, and would then block others
/// for as long as the lease is renewed. So each put is conditional on the revision of a barrier
/// key, which is written after a lost response. There is at most one per name and lease.
class store_claim : public std::enable_shared_from_this<store_claim> {
 public:
  /// `then` receives the key's create revision. A failure is never `unknown`.
  store_claim(granted_claims_ptr granted, lease const& owner, std::string const& name,
              store_calls::put claim, call_options const& options, completion<std::uint64_t> then)
      : limits_(granted->store(), {options.timeout, cancellation{}}),
        granted_(std::move(granted)),
        owner_(owner),
        put_(std::move(claim)),
        barrier_{reserved_key(name, "barriers/" + lease_in_hex(owner.id()))},
        then_(std::move(then)) {
    auto const interrupt = [stop = *limits_.cancel] { stop.cancel(); };
    on_loss_ = owner.on_lost(interrupt);
    if (options.cancel) on_cancel_ = options.cancel->subscribe(interrupt);
  }

  std::string const& key() const noexcept { return put_.key; }
  std::int64_t revision() const noexcept { return revision_; }
  duration recovery_left() const { return granted_->recovery_left(); }
  void note_queued(std::uint64_t request) const {
    if (owner_) synod::detail::lease_access::keeper_of(*owner_).note_queued(request);
  }
  /// Their failure withdraws the claim.
  store_steps steps() {
    return limits_.or_else([self = shared_from_this()](call_status why) { self->withdraw(why); });
  }

  /// Calls `next` once the key exists.
  void create(std::function<void()> const& next) {
    auto const self = shared_from_this();
    store_calls::txn request{
        {store_calls::is_unchanged(barrier_)}, {put_}, {store_calls::range{{barrier_.key}}}};
    steps().send_or_resolve(
        request,
        [self, next](store_result const& outcome) {
          if (outcome.succeeded) return self->created(outcome.revision, next);
          auto const& found = outcome.results.front().items;
          self->barrier_.mod_revision = found.empty() ? 0 : found.front().mod_revision;
          self->create(next);
        },
        [self, next] { self->resolve(next); });
  }
  /// A registration passes its `request`; a lock is identified by its token.
  void grant(std::uint64_t request = 0) {
    auto const token = static_cast<std::uint64_t>(revision_);
    granted_->abandon_if_stale(*owner_);
    if (owner_->is_held())
      granted_->add({owner_->id().value, request == 0 ? token : 0, request}, *owner_, key());
    finish(token);
  }
  void withdraw(call_status why) {
    bool const may_exist = revision_ != 0 || is_in_doubt_ || why == call_status::over_quota;
    if (!may_exist || why == call_status::lease_expired || !owner_->is_held()) return finish(why);
    // A full etcd rejects every txn that writes, but not a plain deletion.
    store_calls::operation request = store_calls::erase{{key()}};
    if (is_in_doubt_)
      request = store_calls::txn{.then = {store_calls::erase{{key()}}, raise_barrier()}};
    settle(limits_.store, *owner_, request,
           [self = shared_from_this(), why] { self->finish(why); });
  }

 private:
  store_calls::put raise_barrier() const { return {barrier_.key, {}, put_.lease}; }
  void created(std::int64_t at, std::function<void()> const& next) {
    revision_ = at;
    granted_->abandon_if_stale(*owner_);  // it could wait for a claim that it has released
    next();
  }
  void resolve(std::function<void()> const& next) {
    is_in_doubt_ = true;
    steps().resend(store_calls::txn{.then = {raise_barrier(), store_calls::range{{key()}}}},
                   [self = shared_from_this(), next](store_result const& outcome) {
                     self->is_in_doubt_ = false;
                     self->barrier_.mod_revision = outcome.revision;
                     auto const& found = outcome.results.back().items;
                     found.empty() ? self->create(next)
                                   : self->created(found.front().create_revision, next);
                   });
  }
  /// Repeats the request while the lease is held and etcd may still accept it. After a final
  /// rejection, only the end of the lease removes the key. `then` follows the first attempt.
  static void settle(mvcc::backend_ptr const& store, lease const& owner,
                     store_calls::operation const& request, std::function<void()> const& then,
                     duration pause = milliseconds(100)) {
    store->send(request, {seconds(1)}, [=](reply<store_result> const& response) {
      then();
      if (response.done() || !owner.is_held()) return;
      if (!is_transient(response.status())) return owner.abandon();
      store->clock().start_timer(store->clock().now() + pause, [=](bool is_due) {
        if (is_due)
          settle(store, owner, request, [] {}, synod::detail::backoff{{}, seconds(2)}.after(pause));
      });
    });
  }
  void finish(reply<std::uint64_t> outcome) {
    on_loss_.reset();
    on_cancel_.reset();
    if (outcome.status() == call_status::lease_expired) owner_->abandon();
    if (!owner_->is_held() && outcome.status() != call_status::not_running)
      outcome = call_status::lease_expired;
    owner_.reset();
    std::exchange(then_, nullptr)(outcome);
  }

  store_steps limits_;
  granted_claims_ptr granted_;
  std::optional<lease> owner_;
  store_calls::put put_;
  key_value barrier_;
  completion<std::uint64_t> then_;
  subscription on_loss_;
  subscription on_cancel_;
  std::int64_t revision_ = 0;
  bool is_in_doubt_ = false;
};

}  // namespace synod::inline SYNOD_ABI::coordination::detail
