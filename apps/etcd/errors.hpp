// SPDX-License-Identifier: BSL-1.0
// etcd's errors. Clients match them by code and text, so neither may change.
#pragma once

#include <string>

#include "apps/etcd/rpc.hpp"
#include "synod/base/reply.hpp"

namespace synod_etcd {

struct etcd_error {
  status_code code;
  char const* text;

  operator rpc_status() const { return {code, std::string{"etcdserver: "} + text}; }
};

namespace errors {
inline constexpr etcd_error empty_key{status_code::invalid_argument, "key is not provided"};
inline constexpr etcd_error key_not_found{status_code::invalid_argument, "key not found"};
inline constexpr etcd_error value_provided{status_code::invalid_argument, "value is provided"};
inline constexpr etcd_error lease_provided{status_code::invalid_argument, "lease is provided"};
inline constexpr etcd_error too_many_operations{status_code::invalid_argument,
                                                "too many operations in txn request"};
inline constexpr etcd_error duplicate_key{status_code::invalid_argument,
                                          "duplicate key given in txn request"};
inline constexpr etcd_error invalid_sort_option{status_code::invalid_argument,
                                                "invalid sort option"};
inline constexpr etcd_error request_too_large{status_code::invalid_argument,
                                              "request is too large"};
inline constexpr etcd_error compacted{status_code::out_of_range,
                                      "mvcc: required revision has been compacted"};
inline constexpr etcd_error future_revision{status_code::out_of_range,
                                            "mvcc: required revision is a future revision"};
inline constexpr etcd_error no_space{status_code::resource_exhausted,
                                     "mvcc: database space exceeded"};
inline constexpr etcd_error corrupt{status_code::data_loss, "corrupt cluster"};
inline constexpr etcd_error too_many_requests{status_code::resource_exhausted, "too many requests"};
inline constexpr etcd_error lease_not_found{status_code::not_found, "requested lease not found"};
inline constexpr etcd_error lease_exists{status_code::failed_precondition, "lease already exists"};
inline constexpr etcd_error lease_ttl_too_large{status_code::out_of_range, "too large lease TTL"};
inline constexpr etcd_error no_leader{status_code::unavailable, "no leader"};
inline constexpr etcd_error not_leader{status_code::failed_precondition, "not leader"};
inline constexpr etcd_error not_capable{status_code::failed_precondition, "not capable"};
inline constexpr etcd_error bad_leader_transferee{status_code::failed_precondition,
                                                  "bad leader transferee"};
inline constexpr etcd_error stopped{status_code::unavailable, "server stopped"};
inline constexpr etcd_error timed_out{status_code::unavailable, "request timed out"};
inline constexpr etcd_error cancelled{status_code::cancelled, "request canceled"};
}  // namespace errors

/// An unknown outcome becomes etcd's timeout, after which its clients do not repeat a write.
/// A limit that etcd lacks is reported in the library's words.
inline rpc_status status_of(synod::call_status status) {
  using from = synod::call_status;
  auto const described = [status](status_code code) {
    return rpc_status{code, std::string{"synod-etcd: "} + name_of(status)};
  };
  switch (status) {
    case from::done: return {};
    case from::timed_out:
    case from::unknown: return errors::timed_out;
    case from::not_running: return errors::stopped;
    case from::cancelled: return errors::cancelled;
    case from::too_large:
    case from::value_too_large: return errors::request_too_large;
    case from::overloaded:
    case from::too_many_clients:
    case from::too_many_sessions: return errors::too_many_requests;
    case from::over_quota:
    case from::disk_full: return errors::no_space;
    case from::diverged: return errors::corrupt;
    case from::not_understood: return errors::not_capable;
    case from::lease_expired: return errors::lease_not_found;
    case from::already_exists: return errors::lease_exists;
    case from::invalid_ttl: return errors::lease_ttl_too_large;
    case from::not_found: return errors::key_not_found;
    case from::too_many_operations: return errors::too_many_operations;
    case from::duplicate_key: return errors::duplicate_key;
    case from::compacted: return errors::compacted;
    case from::future_revision: return errors::future_revision;
    case from::busy: return {status_code::unavailable, "synod-etcd: an import is incomplete"};
    case from::invalid_argument: return described(status_code::invalid_argument);
    case from::log_full:
    case from::too_many_leases:
    case from::too_many_keys:
    case from::result_too_large: return described(status_code::resource_exhausted);
    default: return described(status_code::unknown);
  }
}

}  // namespace synod_etcd
