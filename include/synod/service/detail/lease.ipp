// SPDX-License-Identifier: BSL-1.0
// The definitions of service/detail/lease.hpp.
#pragma once

#include "synod/service/detail/lease.hpp"

namespace synod::inline SYNOD_ABI {

SYNOD_INLINE lease::lease(std::shared_ptr<detail::lease_keeper> const& running)
    : keeper_(running.get(), [running](detail::lease_keeper*) { running->abandon(); }) {}

SYNOD_INLINE duration lease::remaining() const& { return keeper_->remaining(); }

SYNOD_INLINE bool lease::is_held() const& { return remaining() != duration{}; }

SYNOD_INLINE subscription lease::on_lost(std::function<void()> callback) const& {
  return keeper_->lost.subscribe(std::move(callback));
}

SYNOD_INLINE void lease::abandon() const { keeper_->abandon(); }

}  // namespace synod::inline SYNOD_ABI

namespace synod::inline SYNOD_ABI::detail {

template <class = void>  // so that only its users compile it
class replicated_leases final : public lease_backend {
 public:
  explicit replicated_leases(channel<lease_table> table) : table_(table) {}

  scheduler& clock() const override { return table_.clock(); }
  void grant(duration ttl, call_options const& options, completion<lease_id> then) const override {
    table_.send(grant_lease{ttl}, options, std::move(then));
  }
  void renew(lease_id id, call_options const& options, completion<void> then) const override {
    table_.send(renew_lease{id}, options, [done = std::move(then)](reply<duration> const& renewed) {
      done(renewed.status());
    });
  }
  void revoke(lease_id id, call_options const& options, completion<void> then) const override {
    table_.send(revoke_lease{id}, options, std::move(then));
  }
  bool is_cut_off() const override { return cut_off_ && *cut_off_; }
  std::uint64_t shard() const override { return table_.shard(); }

 private:
  channel<lease_table> table_;
  std::shared_ptr<std::atomic<bool>> cut_off_ = table_.cut_off();
};

SYNOD_LAZY_INLINE std::shared_ptr<lease_backend const> leases_on(channel<lease_table> table) {
  return std::make_shared<replicated_leases<>>(table);
}

SYNOD_LAZY_INLINE void start_lease(std::shared_ptr<lease_backend const> const& backend,
                                   duration ttl, call_options const& options,
                                   completion<lease> const& then, int retries) {
  if (backend->clock().is_inherited() || backend->clock().stopping.is_cancelled())
    return then(call_status::not_running);
  instant const sent = backend->clock().now();
  backend->grant(ttl, options, [=](reply<lease_id> const& granted) {
    if (granted.unknown()) {  // a lease whose ID nobody knows holds nothing
      return then(options.cancel && options.cancel->is_cancelled() ? call_status::cancelled
                                                                   : call_status::timed_out);
    }
    if (!granted) return then(granted.status());
    lease_terms const terms = backend->terms_of(*granted);
    duration const period = terms.ttl && *terms.ttl < ttl ? *terms.ttl : ttl;
    if (instant const now = backend->clock().now(); (now - sent).ns > period.ns / 2) {
      if (retries == 0) return then(call_status::lease_expired);
      call_options rest = options;
      if (rest.timeout) rest.timeout = (sent + *rest.timeout) - now;
      return start_lease(backend, ttl, rest, then, retries - 1);
    }
    auto const keeper = std::make_shared<lease_keeper>(backend, *granted, period);
    keeper->start(sent, terms.lost);
    then(lease{keeper});
  });
}

}  // namespace synod::inline SYNOD_ABI::detail
