// SPDX-License-Identifier: BSL-1.0
// The store's requests and responses as messages of etcd's v3 API.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <sstream>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "synod/adapters/etcd/detail/fields.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/coordination/store_calls.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::etcd {

namespace api = coordination::store_calls;
using coordination::key_range;
using coordination::key_value;
using coordination::store_result;
using coordination::watch_event;

inline constexpr int max_txn_depth = 32;
inline constexpr char const* range_method = "/etcdserverpb.KV/Range";
inline constexpr char const* put_method = "/etcdserverpb.KV/Put";
inline constexpr char const* erase_method = "/etcdserverpb.KV/DeleteRange";

/// Whether the response's header is always up to date. That of a txn without operations is not.
inline bool has_linearizable_header(std::string_view method) {
  return method == range_method || method == put_method || method == erase_method;
}

/// The cheapest linearizable read.
inline coordination::store_calls::range revision_query(std::string key = {}) {
  if (key.empty()) key.push_back('\0');
  return {.keys = {std::move(key)}, .count_only = true};
}

// The enumerations of `store_calls`, and the alternatives of `operation`, are in etcd's order.
inline std::string encode(coordination::store_calls::range const& request) {
  // Old versions read the whole range if any order is specified.
  int const ascending = request.sort_by == coordination::store_calls::sort_target::key ? 0 : 1;
  return field_writer{}
      .text(1, request.keys.key)
      .text(2, request.keys.end)
      .number(3, request.limit)
      .number(4, std::max<std::int64_t>(request.revision, 0))
      .number(5, request.descending ? 2 : ascending)
      .number(6, request.sort_by)
      .number(8, request.keys_only)
      .number(9, request.count_only)
      .number(10, request.min_mod_revision)
      .number(11, request.max_mod_revision)
      .number(12, request.min_create_revision)
      .number(13, request.max_create_revision)
      .finish();
}
inline std::string encode(coordination::store_calls::put const& request) {
  return field_writer{}
      .text(1, request.key)
      .text(2, request.value)
      .number(3, request.lease.value_or(lease_id{}).value)
      .number(4, request.prev_kv)
      .number(5, request.ignore_value)
      .number(6, request.ignore_lease)
      .finish();
}
inline std::string encode(coordination::store_calls::erase const& request) {
  return field_writer{}
      .text(1, request.keys.key)
      .text(2, request.keys.end)
      .number(3, request.prev_kv)
      .finish();
}
inline std::string encode(coordination::store_calls::compare const& test) {
  field_writer out;
  out.number(1, test.is).number(2, test.target).text(3, test.keys.key).text(64, test.keys.end);
  int const operand = 4 + static_cast<int>(test.target);
  if (test.target == coordination::store_calls::compare_target::value)
    return out.bytes(operand, test.value).finish();
  return out.number(operand, test.number).finish();
}
inline std::string encode(coordination::store_calls::txn const& request) {
  auto const wrap = [](coordination::store_calls::operation const& one) {
    std::string const body = std::visit([](auto const& each) { return etcd::encode(each); }, one);
    return field_writer{}.bytes(static_cast<int>(one.index()) + 1, body).finish();
  };
  field_writer out;
  for (auto const& each : request.compares) out.bytes(1, encode(each));
  for (auto const& each : request.then) out.bytes(2, wrap(each));
  for (auto const& each : request.otherwise) out.bytes(3, wrap(each));
  return out.finish();
}
inline std::string encode_watch(coordination::store_calls::watch const& request, std::int64_t start,
                                bool fragment) {
  field_writer create;
  create.text(1, request.keys.key).text(2, request.keys.end).number(3, start);
  create.number(4, /*progress_notify*/ true).number(6, request.prev_kv).number(8, fragment);
  if (request.no_put) create.number(5, 0);
  if (request.no_delete) create.number(5, 1);
  return field_writer{}.bytes(1, create.finish()).finish();
}
inline std::string encode_progress_request() { return field_writer{}.bytes(3, {}).finish(); }

/// Callers may add one.
inline std::int64_t read_revision(field_reader const& in, int field) {
  std::int64_t const revision = in.number(field);
  in.require(revision >= 0 && revision < INT64_MAX);
  return revision;
}
inline std::int64_t read_header(field_reader const& in) { return read_revision(in.message(1), 3); }
inline key_value read_item(field_reader const& in) {
  return {std::string{in.text(1)},
          std::string{in.text(5)},
          read_revision(in, 2),
          read_revision(in, 3),
          in.number(4),
          lease_id{static_cast<std::uint64_t>(in.number(6))}};
}
inline store_result read_items(field_reader const& in, int field) {
  store_result found{read_header(in)};
  in.for_each(field, [&](field_reader const& each) { found.items.push_back(read_item(each)); });
  return found;
}
inline store_result read_range(field_reader const& in) {
  store_result found = read_items(in, 2);
  found.more = in.number(3) != 0;
  found.count = in.number(4);
  in.require(!found.more || !found.items.empty());
  return found;
}
inline store_result read_put(field_reader const& in) { return read_items(in, 2); }
inline store_result read_erase(field_reader const& in) {
  store_result found = read_items(in, 3);
  found.count = in.number(2);
  return found;
}
/// A nested txn has no revision of its own in etcd.
inline store_result read_nested_txn(field_reader const& in, std::int64_t revision, int depth) {
  store_result found{revision, in.number(2) != 0};
  if (!in.require(depth <= max_txn_depth)) return found;
  in.for_each(3, [&](field_reader const& one) {
    one.for_each(1, [&](auto const& each) { found.results.push_back(read_range(each)); });
    one.for_each(2, [&](auto const& each) { found.results.push_back(read_put(each)); });
    one.for_each(3, [&](auto const& each) { found.results.push_back(read_erase(each)); });
    one.for_each(4, [&](auto const& each) {
      found.results.push_back(read_nested_txn(each, revision, depth + 1));
    });
  });
  return found;
}
inline store_result read_txn(field_reader const& in) {
  return read_nested_txn(in, read_header(in), 1);
}

/// Zero means unknown.
struct response_header {
  std::int64_t cluster = 0;
  std::int64_t member = 0;
  std::int64_t revision = 0;
  std::uint64_t term = 0;
};
inline response_header read_whole_header(field_reader const& in) {
  field_reader const header = in.message(1);
  return {header.number(1), header.number(2), read_revision(header, 3),
          static_cast<std::uint64_t>(header.number(4))};
}
/// Of any response. The rest is not parsed if the header comes first, as it does in practice.
inline response_header header_of(std::string_view response) {
  if (response.size() > 2 && response[0] == '\x0a') {
    std::size_t const length = static_cast<unsigned char>(response[1]);
    if (length < 0x80) response = response.substr(0, 2 + length);
  }
  return decode(response, read_whole_header).value_or(response_header{});
}

struct watch_response {
  std::int64_t revision = 0;
  std::int64_t compact_revision = 0;
  bool is_requested_progress = false;
  bool is_created = false;
  bool is_cancelled = false;
  bool is_fragment = false;
  std::string reason{};
  std::vector<watch_event> events{};
};
inline watch_response read_watch(field_reader const& in) {
  watch_response found{.revision = read_header(in),
                       .compact_revision = read_revision(in, 5),
                       .is_requested_progress = in.number(2) == -1,
                       .is_created = in.number(3) != 0,
                       .is_cancelled = in.number(4) != 0,
                       .is_fragment = in.number(7) != 0,
                       .reason = std::string{in.text(6)}};
  in.for_each(11, [&](field_reader const& each) {
    watch_event event{read_item(each.message(2))};
    each.for_each(3, [&](field_reader const& old) { event.previous = read_item(old); });
    found.events.push_back(std::move(event));
  });
  return found;
}

/// The response to LeaseGrant, LeaseKeepAlive or LeaseTimeToLive.
struct lease_response {
  lease_id id{};
  std::int64_t ttl_seconds = 0;
  std::vector<std::string> keys{};
};
inline lease_response read_lease(field_reader const& in) {
  lease_response found{lease_id{static_cast<std::uint64_t>(in.number(2))}, in.number(3)};
  in.for_each_text(5, [&](std::string_view key) { found.keys.emplace_back(key); });
  return found;
}

/// The token becomes a gRPC header, which must be printable.
inline std::string read_token(field_reader const& in) {
  std::string token{in.text(2)};
  in.require(std::all_of(token.begin(), token.end(), [](char c) { return c > ' ' && c <= '~'; }));
  return token;
}
/// What a member's version gets right.
struct member_fixes {
  bool orders_progress = false;  ///< otherwise a requested progress report may overtake events
  bool keeps_deletions = false;  ///< otherwise a compaction drops those of its own revision
};
/// From a Status response.
inline member_fixes read_member_fixes(field_reader const& in) {
  std::istringstream text{std::string{in.text(2)}};
  std::tuple version{0, 0, 0};
  char dot = 0;
  text >> std::get<0>(version) >> dot >> std::get<1>(version) >> dot >> std::get<2>(version);
  auto const is_at_least = [&](int patch_of_3_4, int patch_of_3_5) {
    return version >= std::tuple{3, 5, patch_of_3_5} ||
           (version >= std::tuple{3, 4, patch_of_3_4} && version < std::tuple{3, 5, 0});
  };
  return {is_at_least(31, 13), is_at_least(36, 18)};
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail::etcd
