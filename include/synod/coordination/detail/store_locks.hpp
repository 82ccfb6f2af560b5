// SPDX-License-Identifier: BSL-1.0
// Mutexes and elections on a store, compatible with etcd's: each request is a leased key under
// `name/`, and the one with the lowest create revision holds the lock. That revision is the token.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/coordination/detail/lock_backend.hpp"
#include "synod/coordination/detail/store_claim.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

class store_locks final : public election_backend {
 public:
  store_locks(mvcc::backend_ptr store, std::shared_ptr<lease_backend const> table,
              granted_claims_ptr granted)
      : election_backend(std::move(table)),
        store_(std::move(store)),
        granted_(std::move(granted)) {}

  void acquire(lease const& owner, lock_calls::acquire const& call, call_options const& options,
               completion<std::uint64_t> then) const override {
    if (!store_steps{store_, options, then}.accepts(validate(call))) return;
    bool const waits = call.max_wait != duration{};
    call_options chosen = options;
    if (waits && !chosen.timeout) chosen.timeout = no_timeout;
    store_calls::put const key{call.name + "/" + claim_suffix(call.lease, call.request), call.value,
                               call.lease};
    waiter{std::make_shared<store_claim>(granted_, owner, call.name, key, chosen, std::move(then)),
           call.name, waits, call.request}
        .enqueue();
  }
  void release(lock_calls::release const& call, call_options const& options,
               completion<void> then) const override {
    granted_->remove({.owner = call.lease.value, .token = call.token.value});
    holder const held{{store_, options, std::move(then)}, leases, call};
    held.find([steps = held.steps](key_value const& mine) {
      steps.write(store_calls::erase{{mine.key}}, steps.succeed());
    });
  }
  void proclaim(lock_calls::proclaim const& call, call_options const& options,
                completion<void> then) const override {
    holder const held{{store_, options, std::move(then)}, leases, {call.lease, call.token}};
    if (held.steps.accepts(validate({.name = call.token.name, .value = call.value})))
      held.publish(call.value);
  }
  void get_holder(lock_calls::get_holder const& call, call_options const& options,
                  completion<std::optional<leader_info>> then) const override {
    store_steps const steps{store_, options, then};
    if (steps.accepts(validate({.name = call.name}))) read_holder(steps, call, then);
  }

 private:
  static store_calls::range queue_of(std::string const& name) {
    return {.keys = prefix(name + "/"), .sort_by = store_calls::sort_target::create_revision};
  }
  /// Reads at least the first `count` requests, if there are so many. Keys without a lease, and
  /// those of locks with longer names (`name/other`), are left out.
  static void read_queue(store_steps const& steps, store_calls::range queue, std::int64_t count,
                         store_steps::continuation const& next) {
    queue.limit = queue.limit == 0 ? count : queue.limit * 16;
    steps.send(queue, [=](store_result found) {
      std::erase_if(found.items, [&](key_value const& each) {
        return each.lease.value == 0 ||
               each.key.find('/', queue.keys.key.size()) != std::string::npos;
      });
      found.more&& std::ssize(found.items) < count ? read_queue(steps, queue, count, next)
                                                   : next(found);
    });
  }
  static void read_holder(store_steps const& steps, lock_calls::get_holder const& call,
                          completion<std::optional<leader_info>> const& then) {
    read_queue(steps, queue_of(call.name), 1, [=](store_result const& found) {
      std::optional<leader_info> leader;
      key_range watched = queue_of(call.name).keys;
      if (!found.items.empty()) {
        key_value const& first = found.items.front();
        leader = {{call.name, static_cast<std::uint64_t>(first.create_revision)}, first.value};
        watched = {first.key};
      }
      if (!call.waits || leader != call.known) return then(leader);
      steps.await_event(watched, found.revision,
                        [=](watch_event const*) { read_holder(steps, call, then); });
    });
  }

  struct waiter {
    std::shared_ptr<store_claim> claim;
    std::string name;
    bool waits;
    std::uint64_t request;

    void enqueue() const {
      claim->create([self = *this] { self.check(); });
    }
    /// Reads its own key and the one before it.
    void check() const {
      store_calls::range queue = queue_of(name);
      queue.descending = true;
      queue.max_create_revision = claim->revision();
      read_queue(claim->steps(), queue, 2,
                 [self = *this](store_result const& found) { self.advance(found); });
    }
    void advance(store_result const& found) const {
      // If the key went with its lease, the new put fails as `lease_expired`.
      bool const is_deleted = found.items.empty() || found.items.front().key != claim->key();
      if (is_deleted) return enqueue();
      bool const is_first = found.items.size() <= 1;
      if (is_first && claim->recovery_left() == duration{}) return claim->grant();
      if (!waits) return claim->withdraw(call_status::busy);
      claim->note_queued(request);
      if (is_first) return await_recovery();
      claim->steps().await_event({found.items[1].key}, found.revision,
                                 [self = *this](watch_event const*) { self.check(); });
    }
    /// In short steps, each of which notices a cancellation.
    void await_recovery() const {
      if (claim->recovery_left() == duration{}) return check();
      claim->steps().after(milliseconds(50), [self = *this] { self.await_recovery(); });
    }
  };

  struct holder {
    store_steps steps;
    std::shared_ptr<lease_backend const> table;
    lock_calls::release grant;

    void find(std::function<void(key_value const&)> const& next) const {
      store_calls::range mine{prefix(grant.token.name + "/" + lease_in_hex(grant.lease))};
      mine.min_create_revision = mine.max_create_revision =
          static_cast<std::int64_t>(grant.token.value);
      steps.send(mine, [self = *this, next](store_result const& found) {
        found.items.empty() ? self.explain_loss() : next(found.items.front());
      });
    }
    void explain_loss() const {
      table->renew(grant.lease, steps.limited_to(no_timeout),
                   [end = steps.fail](reply<void> renewed) {
                     end(renewed.status() == call_status::lease_expired ? call_status::lease_expired
                                                                        : call_status::stale_token);
                   });
    }
    /// The compare keeps a delayed copy from overwriting a later value.
    void publish(std::string const& value) const {
      find([self = *this, value](key_value const& mine) {
        store_calls::txn const request{{store_calls::is_unchanged(mine)},
                                       {store_calls::put{mine.key, value, mine.lease}},
                                       {store_calls::range{{mine.key}}}};
        self.steps.write(request, [self, value](store_result const& outcome) {
          auto const& found = outcome.results.front().items;
          bool const is_published =
              outcome.succeeded || (!found.empty() && found.front().value == value);
          is_published ? self.steps.succeed()(outcome) : self.publish(value);
        });
      });
    }
  };

  fallible<> validate(lock_calls::acquire const& call) const {
    if (call.permits != lock_calls::all_permits || call.capacity != lock_calls::all_permits ||
        call.lock_delay != duration{})
      return call_status::not_supported;
    if (call.value.size() > limits_.max_value_bytes) return call_status::value_too_large;
    return accept_name(call.name, limits_.max_name_bytes);
  }

  mvcc::backend_ptr store_;
  granted_claims_ptr granted_;
  lock_machine limits_;
};

}  // namespace synod::inline SYNOD_ABI::coordination::detail
