// SPDX-License-Identifier: BSL-1.0
// Builds KV responses from the local state and its history.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "apps/etcd/errors.hpp"
#include "apps/etcd/key_values.hpp"
#include "synod/coordination/detail/store_range.hpp"

namespace synod_etcd::kv {

using synod::call_status;
using synod::coordination::store_machine;

inline store_calls::range to_range(pb::RangeRequest const& request) {
  return {
      .keys = {request.key(), request.range_end()},
      .limit = request.limit(),
      .sort_by = static_cast<store_calls::sort_target>(request.sort_target()),  // numbered alike
      .descending = request.sort_order() == pb::RangeRequest::DESCEND,
      .keys_only = request.keys_only(),
      .count_only = request.count_only(),
      .min_mod_revision = request.min_mod_revision(),
      .max_mod_revision = request.max_mod_revision(),
      .min_create_revision = request.min_create_revision(),
      .max_create_revision = request.max_create_revision()};
}

inline call_status check_revision(store_machine const& store, std::int64_t revision) {
  if (store.is_importing) return call_status::busy;
  if (revision > store.data.revision()) return call_status::future_revision;
  if (revision > 0 && revision < store.compacted.revision) return call_status::compacted;
  return call_status::done;
}

/// The error of a request that has changed nothing.
inline rpc_status read_error(call_status status) {
  if (status != call_status::result_too_large) return status_of(status);
  return {status_code::resource_exhausted,
          "synod-etcd: the response exceeds --max-response-mib; set a limit"};
}

inline void move_items(store_calls::range const& range, mvcc::store_result& from,
                       pb::RangeResponse& to) {
  // etcd 3.7 serves these from its index, which has no leases.
  bool const omits_leases = range.keys_only && range.sort_by != store_calls::sort_target::value;
  for (auto& each : from.items) {
    if (omits_leases) each.lease = {};
    move_item(each, *to.add_kvs());
  }
}

/// Follows the operations of one executed request, and reads the state that each of them saw.
/// As in etcd, a nested header has only a revision, and that of a nested txn is empty.
class response_builder {
 public:
  /// `max_keys` limits each range that has to be read to its end.
  response_builder(store_machine const& store, std::uint64_t max_bytes,
                   std::size_t max_keys = SIZE_MAX)
      : store_(store), budget_(max_bytes), max_keys_(max_keys) {
    budget_.take(1);  // an unused budget admits an item of any size
  }

  /// `result_too_large` beyond these limits; `compacted` if the history is gone.
  call_status status() const noexcept { return status_; }

  void build(pb::RangeRequest const& request, mvcc::store_result const& done,
             pb::RangeResponse& out) {
    auto at = advance(done, 0, *out.mutable_header());
    if (request.revision() > 0) at = {request.revision() + 1};
    auto range = to_range(request);
    if (request.sort_order() == pb::RangeRequest::NONE) limit_before_sorting(range, at);
    auto found = read(range, at);
    if (status_ != call_status::done) return;
    move_items(range, found, out);
    out.set_more(found.more);
    bool const is_partial = found.more || range.count_only || mvcc::has_filters(range);
    out.set_count(is_partial ? store_.data.count({request.key(), request.range_end()}, at)
                             : out.kvs_size());
  }
  void build(pb::PutRequest const& request, mvcc::store_result const& done, pb::PutResponse& out) {
    auto const at = advance(done, 1, *out.mutable_header());
    if (!request.prev_kv()) return;
    for (auto& each : read({{request.key()}}, at).items) move_item(each, *out.mutable_prev_kv());
  }
  void build(pb::DeleteRangeRequest const& request, mvcc::store_result const& done,
             pb::DeleteRangeResponse& out) {
    auto const at = advance(done, done.count, *out.mutable_header());
    out.set_deleted(done.count);
    if (!request.prev_kv()) return;
    for (auto& each : read({{request.key(), request.range_end()}}, at).items)
      move_item(each, *out.add_prev_kvs());
  }
  void build(pb::TxnRequest const& request, mvcc::store_result const& done, pb::TxnResponse& out) {
    out.mutable_header();
    out.set_succeeded(done.succeeded);
    std::size_t index = 0;
    for (auto const& each : done.succeeded ? request.success() : request.failure())
      build(each, done.results.at(index++), *out.add_responses());
  }

 private:
  void build(pb::RequestOp const& one, mvcc::store_result const& done, pb::ResponseOp& out) {
    if (status_ != call_status::done) return;
    if (one.has_request_range())
      return build(one.request_range(), done, *out.mutable_response_range());
    if (one.has_request_put()) return build(one.request_put(), done, *out.mutable_response_put());
    if (one.has_request_txn()) return build(one.request_txn(), done, *out.mutable_response_txn());
    build(one.request_delete_range(), done, *out.mutable_response_delete_range());
  }

  /// Moves past an operation, and returns the position before it.
  mvcc::store_position advance(mvcc::store_result const& done, std::int64_t changes,
                               pb::ResponseHeader& header) {
    header.set_revision(done.revision);
    std::uint32_t const before = changes_;
    changes_ += static_cast<std::uint32_t>(changes);
    return {changes_ != 0 ? done.revision : done.revision + 1, before};
  }
  mvcc::store_result read(store_calls::range const& range, mvcc::store_position at) {
    if (at.revision <= store_.compacted.retained || at > store_.data.next) {
      status_ = call_status::compacted;
      return {};
    }
    if (is_too_wide(range)) {
      status_ = call_status::result_too_large;
      return {};
    }
    auto found = mvcc::range_reader{store_.data, range, at, budget_}.read();
    if (!found.rest) return found;
    status_ = call_status::result_too_large;
    return {};
  }
  bool is_too_wide(store_calls::range const& range) const {
    bool const stops_early =
        (range.count_only || (range.limit > 0 && range.sort_by == store_calls::sort_target::key)) &&
        !mvcc::has_filters(range);
    return !stops_early && !range.keys.end.empty() &&
           mvcc::count_in(store_.data.live, range.keys) > max_keys_;
  }
  /// Given a sort target but no order or filter, etcd sorts only the first `limit` + 1 keys.
  void limit_before_sorting(store_calls::range& range, mvcc::store_position at) const {
    if (range.sort_by == store_calls::sort_target::key || range.limit <= 0 ||
        mvcc::has_filters(range))
      return;
    std::int64_t left = range.limit;
    std::string_view end;
    store_.data.scan(range.keys, at, false, [&](std::string_view key, mvcc::record const&) {
      if (left-- < 0) end = key;
      return end.empty();
    });
    if (!end.empty()) range.keys.end = end;
  }

  store_machine const& store_;
  synod::page_budget budget_;
  std::size_t max_keys_;
  std::uint32_t changes_ = 0;
  call_status status_ = call_status::done;
};

}  // namespace synod_etcd::kv
