// SPDX-License-Identifier: BSL-1.0
// Leases in etcd.
#pragma once

#include <cstdint>
#include <utility>

#include "synod/adapters/etcd/detail/connection.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/service/detail/lease_keeper.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::etcd {

/// etcd gets the TTL rounded up to seconds, and may raise it further. The client goes by the TTL
/// that it requested, so it gives up a lease before etcd does.
class remote_leases final : public synod::detail::lease_backend {
 public:
  explicit remote_leases(connection_ptr to) : to_(std::move(to)) {}

  synod::detail::scheduler& clock() const override { return to_->loop(); }
  bool is_cut_off() const override { return to_->is_cut_off(); }
  void grant(duration ttl, call_options const& options, completion<lease_id> then) const override {
    if (ttl == duration{}) return to_->reject(call_status::invalid_ttl, std::move(then));
    auto const whole = static_cast<std::int64_t>((ttl.ns - 1) / seconds(1).ns + 1);
    to_->call({"/etcdserverpb.Lease/LeaseGrant", field_writer{}.number(1, whole).finish()},
              read_lease, options,
              [to = to_, whole, latest = clock().now() + duration{ttl.ns / 2},
               done = std::move(then)](reply<lease_response> const& granted) {
                if (!granted) return done(granted.status());
                if (granted->ttl_seconds < whole) return done(call_status::invalid_ttl);
                // `start_lease` drops a slower grant without revoking it.
                if (to->loop().now() <= latest) to->history().add_lease(granted->id);
                done(granted->id);
              });
  }
  // On the wire, a stream of one request and one response is a unary call.
  void renew(lease_id id, call_options const& options, completion<void> then) const override {
    to_->call({"/etcdserverpb.Lease/LeaseKeepAlive", field_writer{}.number(1, id.value).finish(),
               effect::renewal},
              read_lease, options,
              [to = to_, id, done = std::move(then)](reply<lease_response> const& renewed) {
                if (!renewed) return done(renewed.status());
                bool const exists = renewed->ttl_seconds > 0;
                if (exists && !to->history().is_stale(id)) {
                  to->verify_claims_of(id);
                  return done(call_status::done);
                }
                done(call_status::lease_expired);  // before its locks can pass to others
                exists ? remote_leases{to}.revoke(id, {}, [](reply<void>) {})
                       : to->history().remove_lease(id);
              });
  }
  void revoke(lease_id id, call_options const& options, completion<void> then) const override {
    to_->loop().after({}, [to = to_, id] { to->history().remove_lease(id); });
    to_->call({"/etcdserverpb.Lease/LeaseRevoke", field_writer{}.number(1, id.value).finish(),
               effect::revocation},
              read_header, options, [done = std::move(then)](reply<std::int64_t> const& revoked) {
                done(revoked.status());
              });
  }

 private:
  connection_ptr to_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::etcd
