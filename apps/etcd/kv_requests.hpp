// SPDX-License-Identifier: BSL-1.0
// Validates KV requests in etcd's order, and translates them into the store's calls.
//
// The calls request no keys or values. Only the member that responds needs those, and it reads them
// from its history (kv_responses.hpp).
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "apps/etcd/errors.hpp"
#include "apps/etcd/key_values.hpp"

namespace synod_etcd::kv {

using rejection = std::optional<etcd_error>;

inline rejection check(pb::RangeRequest const& request) {
  if (request.key().empty()) return errors::empty_key;
  if (!pb::RangeRequest::SortOrder_IsValid(request.sort_order()) ||
      !pb::RangeRequest::SortTarget_IsValid(request.sort_target()))
    return errors::invalid_sort_option;
  return {};
}
inline rejection check(pb::PutRequest const& request) {
  if (request.key().empty()) return errors::empty_key;
  if (request.ignore_value() && !request.value().empty()) return errors::value_provided;
  if (request.ignore_lease() && request.lease() != 0) return errors::lease_provided;
  return {};
}
inline rejection check(pb::DeleteRangeRequest const& request) {
  if (request.key().empty()) return errors::empty_key;
  return {};
}
inline rejection check(pb::TxnRequest const& request, std::int64_t max_operations);
inline rejection check(pb::RequestOp const& one, std::int64_t max_operations) {
  if (one.has_request_range()) return check(one.request_range());
  if (one.has_request_put()) return check(one.request_put());
  if (one.has_request_delete_range()) return check(one.request_delete_range());
  if (one.has_request_txn()) return check(one.request_txn(), max_operations);
  return errors::key_not_found;
}
/// The store checks for duplicate keys.
inline rejection check(pb::TxnRequest const& request, std::int64_t max_operations) {
  int const width =
      std::max({request.compare_size(), request.success_size(), request.failure_size()});
  if (width > max_operations) return errors::too_many_operations;
  for (auto const& each : request.compare()) {
    if (each.key().empty()) return errors::empty_key;
  }
  for (auto const* branch : {&request.success(), &request.failure()}) {
    for (auto const& each : *branch) {
      if (auto const error = check(each, max_operations - width)) return error;
    }
  }
  return {};
}

inline bool all_operations(pb::TxnRequest const& request, bool (*test)(pb::RequestOp const&)) {
  return std::all_of(request.success().begin(), request.success().end(), test) &&
         std::all_of(request.failure().begin(), request.failure().end(), test);
}
inline bool is_read_only(pb::TxnRequest const& request) {
  return all_operations(request, [](pb::RequestOp const& one) {
    return one.has_request_range() || (one.has_request_txn() && is_read_only(one.request_txn()));
  });
}
inline bool is_serializable(pb::RangeRequest const& request) { return request.serializable(); }
/// Unlike in etcd, a txn of only compares is linearizable: nothing in it asks for stale data.
inline bool is_serializable(pb::TxnRequest const& request) {
  return request.success_size() + request.failure_size() != 0 &&
         all_operations(
             request, [](pb::RequestOp const& one) { return one.request_range().serializable(); });
}

/// Moves the value out of the request.
inline store_calls::put to_call(pb::PutRequest& request) {
  return {.key = request.key(),
          .value = std::move(*request.mutable_value()),
          .lease = synod::lease_id{static_cast<std::uint64_t>(request.lease())},
          .ignore_value = request.ignore_value(),
          .ignore_lease = request.ignore_lease()};
}
inline store_calls::erase to_call(pb::DeleteRangeRequest const& request) {
  return {{request.key(), request.range_end()}};
}
/// Only checks the revision.
inline store_calls::range to_call(pb::RangeRequest const& request) {
  return {.keys = {request.key()}, .revision = request.revision(), .count_only = true};
}

inline store_calls::compare to_call(pb::Compare const& test) {
  using store_calls::relation;
  using target = store_calls::compare_target;
  mvcc::key_range keys{test.key(), test.range_end()};
  // In etcd, an unknown relation holds unless a value is missing, and an unknown target is equal.
  if (!pb::Compare::CompareResult_IsValid(test.result()))
    return {std::move(keys), target::count, relation::greater,
            test.target() == pb::Compare::VALUE ? 0 : -1};
  auto const is = static_cast<relation>(test.result());  // numbered alike
  switch (test.target()) {
    case pb::Compare::VERSION: return {std::move(keys), target::version, is, test.version()};
    case pb::Compare::CREATE:
      return {std::move(keys), target::create_revision, is, test.create_revision()};
    case pb::Compare::MOD: return {std::move(keys), target::mod_revision, is, test.mod_revision()};
    case pb::Compare::VALUE: return {std::move(keys), target::value, is, 0, test.value()};
    case pb::Compare::LEASE: return {std::move(keys), target::lease, is, test.lease()};
    default:
      return {std::move(keys), target::count,
              is == relation::equal ? relation::greater : relation::less, -1};
  }
}

inline store_calls::txn to_call(pb::TxnRequest& request);
inline store_calls::operation to_call(pb::RequestOp& one) {
  if (one.has_request_range()) return to_call(one.request_range());
  if (one.has_request_put()) return to_call(*one.mutable_request_put());
  if (one.has_request_delete_range()) return to_call(one.request_delete_range());
  return to_call(*one.mutable_request_txn());
}
inline store_calls::txn to_call(pb::TxnRequest& request) {
  store_calls::txn call;
  for (auto const& each : request.compare()) call.compares.push_back(to_call(each));
  for (auto& each : *request.mutable_success()) call.then.push_back(to_call(each));
  for (auto& each : *request.mutable_failure()) call.otherwise.push_back(to_call(each));
  return call;
}

}  // namespace synod_etcd::kv
