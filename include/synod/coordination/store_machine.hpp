// SPDX-License-Identifier: BSL-1.0
// An ordered, multi-version key-value store with etcd's semantics, as a state machine.
// Its names are public; its path is not.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/detail/store_compaction.hpp"
#include "synod/coordination/detail/store_versions.hpp"
#include "synod/coordination/store_calls.hpp"
#include "synod/machine/detail/blocking.hpp"
#include "synod/machine/detail/era.hpp"
#include "synod/machine/detail/limit_visitor.hpp"
#include "synod/machine/lease_table.hpp"
#include "synod/machine/page.hpp"

namespace synod::inline SYNOD_ABI::detail::mvcc {
class txn_plan;
}

namespace synod::inline SYNOD_ABI::coordination {

/// Run it as `with_leases<store_machine>`, or as a `part` next to a `lease_table`.
struct store_machine {
  using calls =
      synod::calls<store_calls::range, store_calls::next_page, store_calls::put, store_calls::erase,
                   store_calls::txn, store_calls::read_txn, store_calls::erase_txn,
                   store_calls::compact, store_calls::status, store_calls::lease_keys,
                   store_calls::watch, store_calls::changed_since>;
  static constexpr bool snapshot_by_copy = true;

  /// Of a key and its value together. A watch event holds two, and must fit in one response.
  std::uint64_t max_value_bytes = 520'000;
  /// Of a txn's compares and of each branch; eight times as many with all nested txns.
  std::uint64_t max_operations = 1024;
  std::uint64_t max_depth = 16;
  /// Keys that one command deletes, compares, filters or sorts; also the keys of one lease.
  std::uint64_t max_keys_per_command = 100'000;
  /// Of one page. Longer results continue in further pages.
  std::uint64_t max_result_bytes = default_page_bytes;
  /// Automatic compaction keeps one to two times this much history, by whichever limit is reached
  /// first. 0 disables a limit.
  std::uint64_t retained_revisions = 100'000;
  std::uint64_t retained_bytes = std::uint64_t{32} << 20;
  /// How long compacted history stays available to watches and paged reads that have started.
  duration compaction_grace = seconds(5);

  synod::detail::mvcc::versions data{};
  synod::detail::mvcc::compaction compacted{};
  /// The revision that an import or `advance_to` has set. Its events are unknown.
  std::int64_t imported_revision = 0;
  /// While that copy is incomplete, reads, writes and watches are rejected as `busy`.
  bool is_importing = false;

  /// The lowest revision at which a watch can start.
  SYNOD_LAZY std::int64_t oldest_watchable() const noexcept;
  /// Like `query`, with a page size of the caller's choice.
  SYNOD_LAZY fallible<store_result> read(store_calls::range const& request,
                                         std::uint64_t max_bytes) const;
  SYNOD_LAZY fallible<store_result> read(store_calls::read_txn const& call,
                                         std::uint64_t max_bytes) const;

  /// Whether the compares hold. If this does not reject the txn, `apply` does not.
  SYNOD_LAZY fallible<bool> validate(context const& in, store_calls::txn const& request) const;

  SYNOD_LAZY fallible<store_result> apply(context const& in, store_calls::put const& request);
  SYNOD_LAZY fallible<store_result> apply(context const& in, store_calls::erase const& request);
  SYNOD_LAZY fallible<store_result> apply(context const& in, store_calls::txn const& request);
  SYNOD_LAZY fallible<store_result> apply(context const& in, store_calls::erase_txn const& call);
  SYNOD_LAZY fallible<store_status> apply(context const& in, store_calls::compact const& request);

  /// One shard's part of a transaction (shard/store.hpp): compares, and plain puts and erases.
  /// Returns the number of keys in the erased ranges, or `conflict` if a compare fails.
  fallible<std::int64_t> prepare(context const& in, auto const& /*transaction*/,
                                 store_calls::txn const& request) const {
    if (!request.otherwise.empty()) return call_status::not_supported;
    auto const holds = validate(in, request);
    if (!holds.done()) return holds.status();
    if (!*holds) return call_status::conflict;
    std::int64_t erased = 0;
    for (auto const& each : request.then) {
      auto const* const put = std::get_if<store_calls::put>(&each);
      if (auto const* erase = std::get_if<store_calls::erase>(&each)) {
        erased += data.count(erase->keys, data.next);
      } else if (put == nullptr || put->ignore_value || put->ignore_lease) {
        return call_status::not_supported;
      }
    }
    return erased;
  }
  /// Checks nothing again. A lease that has ended since `prepare` deletes its keys afterwards.
  void commit(context const& in, auto const& /*transaction*/, store_calls::txn const& request) {
    for (auto const& each : request.then) {
      if (auto const* put = std::get_if<store_calls::put>(&each)) data.put(*put);
      if (auto const* erase = std::get_if<store_calls::erase>(&each)) data.erase(erase->keys);
    }
    close_revision(in);
    for (auto const& each : request.then) {
      auto const* const put = std::get_if<store_calls::put>(&each);
      if (put != nullptr && put->lease && !in.has_lease(*put->lease)) lease_ended(in, *put->lease);
    }
  }
  void abort(auto const& /*transaction*/, store_calls::txn const&) const {}

  SYNOD_LAZY bool query(store_calls::changed_since const& request) const;
  SYNOD_LAZY fallible<store_result> query(store_calls::range const& request) const;
  SYNOD_LAZY fallible<store_result> query(store_calls::read_txn const& call) const;
  SYNOD_LAZY fallible<store_result> query(store_calls::next_page const& call) const;
  SYNOD_LAZY store_status query(store_calls::status const&) const;
  SYNOD_LAZY page<std::string, std::string> query(store_calls::lease_keys const& request) const;
  SYNOD_LAZY blocking<fallible<store_calls::watch_page>> query(
      store_calls::watch const& request) const;

  void synod_report(auto& to) const {
    store_status const now = query(store_calls::status{});
    to.add("store_keys", "Keys in the store.", now.keys);
    to.add("store_history_events", "Changes that the store keeps for watches and old reads.",
           now.history_events);
    to.add("store_revision", "The store's revision.", static_cast<std::uint64_t>(now.revision));
  }

  /// Serves `data` as the state at `revision`, with all earlier history compacted.
  SYNOD_LAZY void finish_import(context const& in, std::int64_t revision);

  /// Jumps forward to `revision` and compacts all history, so that every earlier watch fails.
  SYNOD_LAZY void advance_to(context const& in, std::int64_t revision);

  /// The keys of this lease, up to `limit`.
  SYNOD_LAZY std::size_t synod_count_keys(lease_id lease, std::size_t limit) const;
  SYNOD_LAZY void lease_ended(context const& in, lease_id ended);
  SYNOD_LAZY std::optional<instant> next_deadline() const;
  SYNOD_LAZY void expire(context const& in);

  SYNOD_LAZY void visit_limits(limit_visitor const& visit);
  SYNOD_LAZY void era_began(context const& in, era const& begun);

 private:
  static constexpr wake_key key_space{"store"};
  static constexpr wake_key compaction_space{"store.compaction"};
  static constexpr std::size_t max_rescanned = 32;  // by a waiting watch, each time it is woken

  template <class Request>
  synod::detail::mvcc::txn_plan plan(context const& in, Request const& request) const;
  template <class Versions, class Request>
  fallible<store_result> execute(Versions& on, context const& in, Request const& request,
                                 std::uint64_t max_bytes) const;
  template <class Request>
  fallible<store_result> write(context const& in, Request const& request);

  /// Closes the revision in progress, if anything changed.
  SYNOD_LAZY void close_revision(context const& in);
  SYNOD_LAZY void enforce_retention(context const& in);
  SYNOD_LAZY void compact(context const& in, std::int64_t revision);
  SYNOD_LAZY static not_yet_type wait_for_change(key_range const& keys);
};

}  // namespace synod::inline SYNOD_ABI::coordination

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/store_machine.ipp"
#endif
