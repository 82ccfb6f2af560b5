// SPDX-License-Identifier: BSL-1.0
// An ordered, multi-version key-value store with etcd's semantics, as a state machine.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "synod/base/abi.hpp"
#include "synod/coordination/detail/store_compaction.hpp"
#include "synod/coordination/detail/store_events.hpp"
#include "synod/coordination/detail/store_txn.hpp"
#include "synod/coordination/store_calls.hpp"
#include "synod/machine/blocking.hpp"
#include "synod/machine/lease_table.hpp"
#include "synod/machine/page.hpp"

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
  std::int64_t oldest_watchable() const noexcept {
    return std::max(compacted.revision, imported_revision + 1);
  }
  /// Like `query`, with a page size of the caller's choice.
  fallible<store_result> read(store_calls::range const& request, std::uint64_t max_bytes) const {
    return execute(data, {}, request, max_bytes);
  }
  fallible<store_result> read(store_calls::read_txn const& call, std::uint64_t max_bytes) const {
    using synod::detail::mvcc::has_leaf;
    if (has_leaf<store_calls::put>(call.request) || has_leaf<store_calls::erase>(call.request))
      return call_status::invalid_argument;
    return execute(data, {}, call.request, max_bytes);
  }

  /// Whether the compares hold. If this does not reject the txn, `apply` does not.
  fallible<bool> validate(context const& in, store_calls::txn const& request) const {
    if (is_importing) return call_status::busy;
    auto checked = plan(in, request);
    if (!checked.is_valid()) return checked.status();
    return checked.next_branch();
  }

  fallible<store_result> apply(context const& in, store_calls::put const& request) {
    return write(in, request);
  }
  fallible<store_result> apply(context const& in, store_calls::erase const& request) {
    return write(in, request);
  }
  fallible<store_result> apply(context const& in, store_calls::txn const& request) {
    return write(in, request);
  }
  fallible<store_result> apply(context const& in, store_calls::erase_txn const& call) {
    if (synod::detail::mvcc::has_leaf<store_calls::put>(call.request))
      return call_status::invalid_argument;
    return write(in, call.request);
  }
  fallible<store_status> apply(context const& in, store_calls::compact const& request) {
    if (is_importing) return call_status::busy;
    if (request.revision <= compacted.revision) return call_status::compacted;
    if (request.revision > data.revision()) return call_status::future_revision;
    compact(in, request.revision);
    return query(store_calls::status{});
  }

  /// One shard's part of a transaction (shard/store.hpp): compares, and plain puts and erases.
  /// Returns the number of keys in the erased ranges, or `conflict` if a compare fails.
  fallible<std::int64_t> prepare(context const& in, auto const& /*transaction*/,
                                 store_calls::txn const& request) const {
    if (!request.otherwise.empty()) return call_status::not_supported;
    auto const holds = validate(in, request);
    if (!holds.done()) return holds.status();
    if (SYNOD_MUTANT(store_prepare_ignores_compares, !*holds, false)) return call_status::conflict;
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

  bool query(store_calls::changed_since const& request) const {
    if (request.revision >= data.revision()) return false;
    return request.revision < compacted.retained ||
           std::any_of(
               request.keys.begin(), request.keys.end(),
               [&](std::string const& key) {
                 auto const change = data.seek_undo(key, {request.revision + 1});
                 return change != data.undo.end() && change->first.first.view() == key;
               });
  }
  fallible<store_result> query(store_calls::range const& request) const {
    return read(request, max_result_bytes);
  }
  fallible<store_result> query(store_calls::read_txn const& call) const {
    return read(call, max_result_bytes);
  }
  fallible<store_result> query(store_calls::next_page const& call) const {
    if (is_importing) return call_status::busy;
    if (call.rest > data.next) return call_status::future_revision;
    if (call.rest.revision <= compacted.retained) return call_status::compacted;
    if (!call.after.empty() &&
        (!call.request.keys.contains(call.after) || data.find(call.after, call.rest) == nullptr))
      return call_status::invalid_argument;
    page_budget budget{max_result_bytes};
    return synod::detail::mvcc::range_reader{
        data, call.request, SYNOD_MUTANT(store_pages_read_latest, call.rest, data.next), budget}
        .read(call.after);
  }
  store_status query(store_calls::status const&) const {
    return {data.revision(), std::max<std::int64_t>(compacted.revision, 0), data.live.size(),
            data.log.size()};
  }
  page<std::string, std::string> query(store_calls::lease_keys const& request) const {
    page<std::string, std::string> found;
    page_budget budget{max_result_bytes};
    auto at =
        data.leased.lower_bound({request.lease, synod::detail::mvcc::shared_text{request.cursor}});
    for (; !found.next && at != data.leased.end() && at->first.first == request.lease; ++at) {
      auto const& key = at->first.second;
      if (budget.take(encoded_size(key))) {
        found.items.emplace_back(key.view());
      } else {
        found.next.emplace(key.view());
      }
    }
    return found;
  }
  blocking<fallible<store_calls::watch_page>> query(store_calls::watch const& request) const {
    if (is_importing) return call_status::busy;
    bool const is_new = request.mode == store_calls::watch_mode::start;
    if (request.from.revision < (is_new ? 0 : 1) || !request.keys.contains(request.keys.key))
      return call_status::invalid_argument;
    store_position const from = request.from.revision == 0 ? data.next : request.from;
    std::int64_t const oldest = is_new ? compacted.revision : compacted.retained;
    if (SYNOD_MUTANT(store_watch_skips_compacted, from.revision < oldest, false) ||
        from.revision <= imported_revision)
      return store_calls::watch_page{{}, from, data.revision(), oldest_watchable()};
    synod::detail::mvcc::event_reader reader{data, request, oldest, page_budget{max_result_bytes}};
    reader.read(from);
    bool const must_advance =
        reader.examined > max_rescanned ||
        SYNOD_MUTANT(store_idle_watch_falls_behind, from.revision < compacted.revision, false);
    if (request.mode != store_calls::watch_mode::wait || must_advance ||
        !reader.found.events.empty())
      return std::move(reader.found);
    return wait_for_change(request.keys);
  }

  /// Serves `data` as the state at `revision`, with all earlier history compacted.
  void finish_import(context const& in, std::int64_t revision) {
    is_importing = false;
    if (revision == 1) return;  // the source was never written
    data.next = {revision + 1};
    compacted = {.revision = revision, .retained = revision, .checkpoint = revision};
    imported_revision = revision;
    in.wake(compaction_space, "");
  }

  /// Jumps forward to `revision` and compacts all history, so that every earlier watch fails.
  void advance_to(context const& in, std::int64_t revision) {
    if (is_importing || revision <= data.revision()) return;
    data.next = {revision + 1};
    imported_revision = revision;
    compact(in, revision);
  }

  void lease_ended(context const& in, lease_id ended) {
    for (;;) {
      auto const first = data.leased.lower_bound({ended, {}});
      if (first == data.leased.end() || first->first.first != ended) break;
      if (data.erase({std::string{first->first.second.view()}}) == 0) break;
    }
    close_revision(in);
  }
  std::optional<instant> next_deadline() const { return compacted.next_deadline(); }
  void expire(context const& in) { compacted.step(data, in.now); }

 private:
  static constexpr wake_key key_space{"store"};
  static constexpr wake_key compaction_space{"store.compaction"};
  static constexpr std::size_t max_rescanned = 32;  // by a waiting watch, each time it is woken

  template <class Request>
  synod::detail::mvcc::txn_plan plan(context const& in, Request const& request) const {
    return {data,
            compacted.revision,
            {max_value_bytes, max_operations, max_depth, max_keys_per_command},
            in,
            request};
  }
  template <class Versions, class Request>
  fallible<store_result> execute(Versions& on, context const& in, Request const& request,
                                 std::uint64_t max_bytes) const {
    if (is_importing) return call_status::busy;
    auto checked = plan(in, request);
    if (!checked.is_valid()) return checked.status();
    return synod::detail::mvcc::txn_executor<Versions>{on, checked,
                                                       page_budget{max_bytes}}(request);
  }
  template <class Request>
  fallible<store_result> write(context const& in, Request const& request) {
    auto response = execute(data, in, request, max_result_bytes);
    close_revision(in);
    return response;
  }

  /// Closes the revision in progress, if anything changed.
  void close_revision(context const& in) {
    std::uint64_t const changes = data.next.index;
    if (SYNOD_MUTANT(store_no_op_takes_revision, changes == 0, false)) return;
    auto change = data.log.end();
    for (std::uint64_t i = 0; i < changes; ++i) in.wake(key_space, (--change)->second.key.view());
    data.next = {data.next.revision + 1};
    compacted.remove(data, 2 * changes);  // so that removal outpaces any rate of writes
    enforce_retention(in);
  }
  void enforce_retention(context const& in) {
    auto const reaches = [](std::uint64_t used, std::uint64_t limit) {
      return limit != 0 && used >= limit;
    };
    if (!reaches(static_cast<std::uint64_t>(data.revision() - compacted.checkpoint),
                 retained_revisions) &&
        !reaches(data.logged_bytes - compacted.checkpoint_bytes, retained_bytes))
      return;
    if (compacted.checkpoint > compacted.revision) compact(in, compacted.checkpoint);
    compacted.checkpoint = data.revision();
    compacted.checkpoint_bytes = data.logged_bytes;
  }
  void compact(context const& in, std::int64_t revision) {
    compacted.schedule(revision, in.now + compaction_grace);
    in.wake(compaction_space, "");
  }
  static not_yet_type wait_for_change(key_range const& keys) {
    wait_on(compaction_space, "");
    if (keys.end.empty()) return wait_on(key_space, keys.key);
    return wait_on_range(key_space, keys.key,
                         keys.is_unbounded() ? std::string_view{} : std::string_view{keys.end});
  }
};

}  // namespace synod::inline SYNOD_ABI::coordination

#include "synod/base/detail/restore_macros.inc"
