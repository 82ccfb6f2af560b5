// SPDX-License-Identifier: BSL-1.0
// The requests and responses of the store. They follow etcd's KV and Watch APIs.
// Its names are public; its path is not.
#pragma once

#include <compare>
#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/context.hpp"

namespace synod::inline SYNOD_ABI::coordination {

/// The keys in [key, end), in byte order. An empty `end` selects only `key`; an `end` of one zero
/// byte is unbounded.
struct key_range {
  std::string key{};
  std::string end{};

  bool is_unbounded() const noexcept { return end.size() == 1 && end[0] == '\0'; }
  bool ends_after(std::string_view other) const noexcept {
    return end.empty() ? other <= key : is_unbounded() || other < end;
  }
  bool contains(std::string_view other) const noexcept { return key <= other && ends_after(other); }
};

inline key_range keys_from(std::string first) {
  if (first.empty()) first.push_back('\0');
  return {std::move(first), std::string(1, '\0')};
}
/// The empty prefix selects all keys.
inline key_range prefix(std::string start) {
  std::string end = start.substr(0, start.find_last_not_of('\xff') + 1);
  if (end.empty()) return keys_from(std::move(start));
  end.back() = static_cast<char>(end.back() + 1);
  return {std::move(start), std::move(end)};
}

struct key_value {
  std::string key{};
  std::string value{};
  std::int64_t create_revision = 0;
  std::int64_t mod_revision = 0;
  std::int64_t version = 0;  ///< the number of puts since the key was created
  lease_id lease{};

  bool operator==(key_value const&) const = default;
};

struct watch_event {
  key_value item{};  ///< of a deletion, only `key` and `mod_revision`
  std::optional<key_value> previous{};

  bool is_delete() const noexcept { return item.version == 0; }
  bool operator==(watch_event const&) const = default;
};

/// Identifies one change: the `index`-th of its revision.
struct store_position {
  std::int64_t revision = 0;
  std::uint32_t index = 0;

  auto operator<=>(store_position const&) const = default;
};

/// The response to a range, put, erase or txn.
struct store_result {
  using synod_has_lists = void;
  std::int64_t revision = 0;       ///< of the store after the operation
  bool succeeded = true;           ///< false if a txn ran `otherwise`
  std::vector<key_value> items{};  ///< the keys read, or with `prev_kv` those replaced or deleted
  std::int64_t count = 0;  ///< keys deleted, or keys in the range regardless of limit and filters
  bool more = false;       ///< `limit` left some out
  std::vector<store_result> results{};  ///< of the operations that a txn ran
  /// Set if `items` continues in a `next_page`. The `store` handle fetches those itself.
  std::optional<store_position> rest{};
};

struct store_status {
  std::int64_t revision = 0;
  std::int64_t compact_revision = 0;
  std::uint64_t keys = 0;
  std::uint64_t history_events = 0;
};

namespace store_calls {

enum class sort_target : std::uint8_t { key, version, create_revision, mod_revision, value };
constexpr sort_target last_value(sort_target) { return sort_target::value; }

/// A zero disables a limit or filter. Ties are sorted by ascending key.
struct range {
  key_range keys{};
  std::int64_t limit = 0;
  std::int64_t revision = 0;  ///< 0: the current one
  sort_target sort_by = sort_target::key;
  bool descending = false;
  bool keys_only = false;
  bool count_only = false;
  std::int64_t min_mod_revision = 0;
  std::int64_t max_mod_revision = 0;
  std::int64_t min_create_revision = 0;
  std::int64_t max_create_revision = 0;
};
/// Continues a result that has `rest`. Its response has no `count`.
struct next_page {
  range request{};  ///< with `limit` reduced by the items received
  store_position rest{};
  std::string after{};  ///< the last key received, if any
};

struct put {
  using synod_optional_lease = void;
  std::string key{};
  std::string value{};
  std::optional<lease_id> lease{};  ///< none, or 0, detaches the key from its lease
  bool prev_kv = false;
  bool ignore_value = false;  ///< keep the value; `not_found` if the key is missing
  bool ignore_lease = false;  ///< keep the lease, likewise
};
struct erase {
  static constexpr bool allowed_when_full = true;
  key_range keys{};
  bool prev_kv = false;
};

/// `count`, the number of keys in the range, is an addition to etcd's targets.
enum class compare_target : std::uint8_t {
  version,
  create_revision,
  mod_revision,
  value,
  lease,
  count
};
constexpr compare_target last_value(compare_target) { return compare_target::count; }
enum class relation : std::uint8_t { equal, greater, less, not_equal };
constexpr relation last_value(relation) { return relation::not_equal; }

/// Must hold for every key in the range. Without any key, numbers are 0 and a `value` compare
/// fails.
struct compare {
  key_range keys{};
  compare_target target = compare_target::version;
  relation is = relation::equal;
  std::int64_t number = 0;
  std::string value{};
};
inline compare is_missing(std::string key) { return {{std::move(key)}}; }
inline compare has_value(std::string key, std::string value) {
  return {{std::move(key)}, compare_target::value, relation::equal, 0, std::move(value)};
}
inline compare is_unchanged(key_value const& seen) {
  return {{seen.key}, compare_target::mod_revision, relation::equal, seen.mod_revision};
}

struct txn;
using operation = std::variant<range, put, erase, txn>;
/// All compares, nested ones too, see the state before the txn. Operations see earlier ones.
struct txn {
  std::vector<compare> compares{};
  std::vector<operation> then{};
  std::vector<operation> otherwise{};
};
/// A txn without writes, as a query.
struct read_txn {
  txn request{};
};
/// A txn without puts.
struct erase_txn {
  static constexpr bool allowed_when_full = true;
  txn request{};
};

/// Discards the history before `revision`.
struct compact {
  static constexpr bool allowed_when_full = true;
  std::int64_t revision = 0;
  /// Also the events of `revision`. If that is the latest, a revision without events follows it.
  bool inclusive = false;
};
struct status {};
/// Whether any of the keys was put or deleted after `revision`. Also true if that is compacted.
struct changed_since {
  std::vector<std::string> keys{};
  std::int64_t revision = 0;
};
struct lease_keys {
  lease_id lease{};
  std::string cursor{};
};

enum class watch_mode : std::uint8_t {
  start,  ///< the first query of a watch; responds immediately
  poll,   ///< a later one; responds immediately
  wait    ///< a later one; waits for events, or until `from` needs to advance
};
constexpr watch_mode last_value(watch_mode) { return watch_mode::wait; }

struct watch {
  key_range keys{};
  store_position from{};  ///< revision 0: after the current one
  watch_mode mode = watch_mode::start;
  bool prev_kv = false;
  bool no_put = false;
  bool no_delete = false;
  std::int64_t previous_after = 0;  ///< from the last `watch_page`
};
struct watch_page {
  std::vector<watch_event> events{};  ///< all in [from, next); may end within a revision
  store_position next{};
  std::int64_t revision = 0;          ///< of the store
  std::int64_t compact_revision = 0;  ///< nonzero: `from` is compacted, and the watch has failed
  std::int64_t previous_after = 0;    ///< events up to this compacted revision have no `previous`
};

// For shards: these call `visit` for each single key of a request. A range has keys in any shard.
void synod_visit_keys(put const& call, auto const& visit) { visit(call.key); }
template <class Call>
  requires std::same_as<Call, range> || std::same_as<Call, erase> || std::same_as<Call, compare> ||
           std::same_as<Call, watch>
void synod_visit_keys(Call const& call, auto const& visit) {
  if (call.keys.end.empty()) visit(call.keys.key);
}
void synod_visit_keys(changed_since const& call, auto const& visit) {
  for (std::string const& key : call.keys) visit(key);
}
void synod_visit_keys(txn const& call, auto const& visit) {
  for (compare const& each : call.compares) synod_visit_keys(each, visit);
  for (auto const* branch : {&call.then, &call.otherwise}) {
    for (operation const& each : *branch)
      std::visit([&](auto const& one) { synod_visit_keys(one, visit); }, each);
  }
}
void synod_visit_keys(read_txn const& call, auto const& visit) {
  synod_visit_keys(call.request, visit);
}
void synod_visit_keys(erase_txn const& call, auto const& visit) {
  synod_visit_keys(call.request, visit);
}

}  // namespace store_calls

}  // namespace synod::inline SYNOD_ABI::coordination
