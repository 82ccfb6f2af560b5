// SPDX-License-Identifier: BSL-1.0
// Leases that exist only in the client: renewing one renews each of its claims.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "synod/adapters/detail/lock_engine/system.hpp"
#include "synod/adapters/detail/lock_engine/turn.hpp"
#include "synod/adapters/detail/random_bits.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/coordination/detail/retry_rule.hpp"
#include "synod/service/detail/lease.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

/// For the client's thread.
class claim_table {
 public:
  /// A lock's name and token, or an empty name and the request number of a registration.
  using claim_id = std::pair<std::string, std::uint64_t>;

  claim_table(environment& in, server_api& server) : in_(in), server_(server) {}

  std::size_t leases() const noexcept { return leases_.size(); }
  std::size_t held() const noexcept { return held_; }

  task<reply<lease_id>> grant(call_scope& scope, duration requested) {
    if (requested < seconds(1))
      co_return in_.fail(call_status::invalid_ttl, "a TTL must be at least 1 s");
    instant const began = scope.now();
    auto const ttl = co_await server_.negotiate_ttl(scope, requested);
    if (!ttl) co_return ttl.status();
    auto const added = std::make_shared<lease_entry>();
    added->id = first_lease_ + lease_count_++;
    added->ttl = *ttl;
    leases_[added->id] = added;
    begin_renewal(*added, began);
    co_return lease_id{added->id};
  }
  synod::detail::lease_terms terms_of(lease_id id) const {
    auto const entry = find(id);
    return entry ? synod::detail::lease_terms{entry->ttl, entry->lost}
                 : synod::detail::lease_terms{};
  }
  task<reply<void>> renew(call_scope& scope, lease_id id) {
    auto const entry = find(id);
    if (!entry) co_return call_status::lease_expired;
    begin_renewal(*entry, scope.now());
    std::vector<job_ptr> renewals;
    for (auto const& each : held_by(*entry))
      renewals.push_back(supervise(entry, each, &claim::renew, scope.remaining()));
    call_status const status = co_await await_all(scope, renewals);
    co_return entry->lost.is_cancelled() ? call_status::lease_expired : status;
  }
  task<reply<void>> revoke(call_scope& scope, lease_id id) {
    if (!find(id)) co_return call_status::lease_expired;
    std::vector<job_ptr> const releases = end_lease(id.value);
    co_return co_await await_all(scope, releases);
  }

  task<reply<std::uint64_t>> acquire(call_scope& scope, lease const& owner, lock_request request) {
    auto const entry = find_for(owner);
    if (!entry) co_return entry.status();
    request.ttl = (*entry)->ttl;
    auto const made = server_.make_lock(request);
    if (!made) co_return made.status();
    auto const delay = in_.clock.delay_stop();
    scope.end_on((*entry)->lost, call_status::lease_expired);
    // Without a queue at the server, only one of this client's waiters needs to compete there.
    std::optional<turn> place;
    if (request.waits && !server_.has_queue()) {
      place.emplace(turns_, request.name);
      instant const began = scope.now();
      co_await scope.wait(place->has_come());
      // With a wrong configuration, the waiters before it would have failed at once.
      (*made)->has_waited = scope.now() - began > seconds(1);
    }
    call_status const status = co_await take(scope, owner, *entry, *made);
    if ((*made)->has_waited)
      synod::detail::lease_access::keeper_of(owner).note_queued(request.number);
    if (status != call_status::done) co_return status;
    keep(*entry, claim_id(request.name, (*made)->token), *made);
    co_return (*made)->token;
  }
  task<reply<void>> add(call_scope& scope, lease const& owner, registry_calls::add const& call) {
    auto const entry = find_for(owner);
    if (!entry) co_return entry.status();
    auto const made = server_.make_registration(call, (*entry)->ttl);
    if (!made) co_return made.status();
    auto const delay = in_.clock.delay_stop();
    scope.end_on((*entry)->lost, call_status::lease_expired);
    call_status const status = co_await take(scope, owner, *entry, *made);
    if (status == call_status::done) keep(*entry, claim_id("", call.request), *made);
    co_return status;
  }
  /// The release continues in the background if the scope ends first.
  task<reply<void>> release(call_scope& scope, lease_id owner, claim_id id) {
    auto const entry = find(owner);
    if (!entry) co_return call_status::lease_expired;
    auto const found = entry->claims.extract(id);
    if (!found) co_return call_status::stale_token;
    std::vector<job_ptr> const releases(1, release_held(found.mapped(), entry->ttl));
    co_return co_await await_all(scope, releases);
  }
  task<reply<void>> proclaim(call_scope& scope, lock_calls::proclaim const& call) {
    auto const entry = find(call.lease);
    if (!entry) co_return call_status::lease_expired;
    auto const found = entry->claims.find(claim_id(call.token.name, call.token.value));
    if (found == entry->claims.end()) co_return call_status::stale_token;
    held_claim const held = found->second;
    call_status const status = co_await held.at_server->proclaim(scope, call.value);
    if (status == call_status::lease_expired && held.released.is_cancelled() &&
        !entry->lost.is_cancelled())
      co_return call_status::stale_token;
    co_return status != call_status::done&& status == scope.status() ? call_status::unknown
                                                                     : status;
  }

 private:
  struct held_claim {
    claim_ptr at_server;
    cancellation released{};
  };
  struct lease_entry {
    std::uint64_t id = 0;
    duration ttl;
    instant renewal_began;
    cancellation lost;
    std::map<claim_id, held_claim> claims;
    scheduler::timer expiry;
  };
  using lease_ptr = std::shared_ptr<lease_entry>;
  /// An operation on a claim that runs in the background.
  struct job {
    job(scheduler& clock, duration timeout) : scope(clock, timeout) { scope.is_urgent = true; }
    call_scope scope;
    cancellation finished;
    call_status status = call_status::unknown;
  };
  using job_ptr = std::shared_ptr<job>;
  using operation = task<call_status> (claim::*)(call_scope&);

  lease_ptr find(lease_id id) const {
    auto const found = leases_.find(id.value);
    return found != leases_.end() ? found->second : nullptr;
  }
  reply<lease_ptr> find_for(lease const& owner) const {
    if (owner.id().value - first_lease_ >= lease_count_) return call_status::invalid_argument;
    if (auto entry = find(owner.id()); entry && owner.is_held()) return entry;
    return call_status::lease_expired;
  }
  static std::vector<held_claim> held_by(lease_entry const& entry) {
    std::vector<held_claim> all;
    all.reserve(entry.claims.size());
    for (auto const& each : entry.claims) all.push_back(each.second);
    return all;
  }
  /// Not every lease is revoked when its renewals end.
  void begin_renewal(lease_entry& entry, instant now) {
    entry.renewal_began = now;
    in_.clock.cancel_timer(entry.expiry);
    entry.expiry =
        in_.clock.start_timer(now + entry.ttl + entry.ttl, [this, id = entry.id](bool is_due) {
          if (is_due) end_lease(id);
        });
  }
  /// Holders learn of it before any claim is given back.
  std::vector<job_ptr> end_lease(std::uint64_t id) {
    std::vector<job_ptr> releases;
    auto const ended = leases_.extract(id);
    if (!ended) return releases;
    lease_entry& entry = *ended.mapped();
    in_.clock.cancel_timer(entry.expiry);
    entry.lost.cancel();
    for (auto const& each : std::exchange(entry.claims, {}))
      releases.push_back(release_held(each.second, entry.ttl));
    return releases;
  }

  task<call_status> take(call_scope& scope, lease const& owner, lease_ptr entry, claim_ptr wanted) {
    if (!scope.is_active()) co_return scope.status();
    call_status status = call_status::done;
    // Retrying here keeps the waiter's turn, and its place at the server.
    for (std::uint64_t failures = 0;; ++failures) {
      status = co_await wanted->take(scope);
      // A renewal that began meanwhile extends the lease without having covered this claim.
      while (status == call_status::done && wanted->renewed_at < entry->renewal_began)
        status = co_await wanted->renew(scope);
      if (!wanted->has_waited || !may_pass(scope, status)) break;
      co_await scope.sleep(coordination::detail::standing_pauses.at(failures));
    }
    if (status == call_status::done && (entry->lost.is_cancelled() || !owner.is_held()))
      status = call_status::lease_expired;
    if (status == call_status::done) co_return status;
    if (status == call_status::lease_expired) end_lease(entry->id);
    job_ptr const withdrawal = give_back(wanted, entry->ttl, server_.has_queue());
    call_scope grace(in_.clock, milliseconds(500));
    co_await grace.wait(withdrawal->finished);
    co_return status;
  }
  void keep(lease_ptr const& entry, claim_id const& id, claim_ptr const& granted) {
    held_claim const held{granted};
    // A restore can make the server repeat a token. The earlier claim is then gone.
    if (!entry->claims.emplace(id, held).second) {
      give_back(granted, entry->ttl);
      return (void)end_lease(entry->id);
    }
    ++held_;
    supervise(entry, held, &claim::await_loss, no_timeout);
  }
  job_ptr release_held(held_claim const& held, duration ttl) {
    --held_;
    held.released.cancel();
    return give_back(held.at_server, ttl);
  }
  /// Without a queue, a claim expires by itself, so the attempts may end. The job finishes at the
  /// first denial, and the attempts go on if it `blocks_others`.
  job_ptr give_back(claim_ptr const& which, duration ttl, bool blocks_others = true) {
    auto running = std::make_shared<job>(
        in_.clock, server_.has_queue() ? no_timeout : std::max(ttl, seconds(30)));
    spawn(which->give_back(running->scope), [running, which, blocks_others,
                                             delay = in_.clock.delay_stop()](call_status status) {
      running->status = status == running->scope.status() && status != call_status::done
                            ? call_status::unknown
                            : status;
      if (blocks_others && may_pass(running->scope, status))
        spawn(persist(running->scope, which, &claim::give_back), [running, delay](call_status) {});
      running->finished.cancel();
    });
    return running;
  }
  static bool may_pass(call_scope const& scope, call_status failure) {
    return scope.is_active() && failure != call_status::lease_expired &&
           failure != call_status::not_supported &&
           coordination::detail::is_worth_retrying(failure);
  }
  static task<call_status> persist(call_scope& scope, claim_ptr which, operation what) {
    for (std::uint64_t failures = 0;; ++failures) {
      call_status const status = co_await (which.get()->*what)(scope);
      if (!may_pass(scope, status)) co_return status;
      co_await scope.sleep(coordination::detail::standing_pauses.at(failures));
    }
  }
  /// Ends the lease if `what` finds that the claim is gone.
  job_ptr supervise(lease_ptr const& entry, held_claim const& held, operation what,
                    duration timeout) {
    auto running = std::make_shared<job>(in_.clock, timeout);
    running->scope.is_urgent = timeout != no_timeout;
    running->scope.end_on(held.released, call_status::cancelled);
    spawn(timeout == no_timeout ? persist(running->scope, held.at_server, what)
                                : (held.at_server.get()->*what)(running->scope),
          [this, running, held, id = entry->id](call_status status) {
            running->status = held.released.is_cancelled() ? call_status::done : status;
            if (running->status == call_status::lease_expired) {
              in_.errors.report("a lock or registration is no longer on the server");
              end_lease(id);
            }
            running->finished.cancel();
          });
    return running;
  }
  static task<call_status> await_all(call_scope& scope, std::vector<job_ptr> const& jobs) {
    for (job_ptr const& each : jobs) {
      co_await scope.wait(each->finished);
      if (each->status != call_status::done) co_return each->status;
    }
    co_return call_status::done;
  }

  environment& in_;
  server_api& server_;
  std::map<std::uint64_t, lease_ptr> leases_;
  turn_table turns_;
  std::size_t held_ = 0;
  std::uint64_t first_lease_ = (random_bits() >> 2) + 1;
  std::uint64_t lease_count_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
