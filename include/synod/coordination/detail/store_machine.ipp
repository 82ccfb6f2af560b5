// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/store_machine.hpp.
#pragma once

#include "synod/coordination/detail/store_events.hpp"
#include "synod/coordination/detail/store_txn.hpp"
#include "synod/coordination/store_machine.hpp"

namespace synod::inline SYNOD_ABI::coordination {

template <class Request>
synod::detail::mvcc::txn_plan store_machine::plan(context const& in, Request const& request) const {
  return {data,
          compacted.revision,
          {max_value_bytes, max_operations, max_depth, max_keys_per_command},
          in,
          request};
}

template <class Versions, class Request>
fallible<store_result> store_machine::execute(Versions& on, context const& in,
                                              Request const& request,
                                              std::uint64_t max_bytes) const {
  if (is_importing) return call_status::busy;
  auto checked = plan(in, request);
  if (!checked.is_valid()) return checked.status();
  return synod::detail::mvcc::txn_executor<Versions>{on, checked, page_budget{max_bytes}}(request);
}

template <class Request>
fallible<store_result> store_machine::write(context const& in, Request const& request) {
  auto response = execute(data, in, request, max_result_bytes);
  close_revision(in);
  return response;
}

SYNOD_LAZY_INLINE std::int64_t store_machine::oldest_watchable() const noexcept {
  return std::max(compacted.revision, imported_revision + 1);
}

SYNOD_LAZY_INLINE fallible<store_result> store_machine::read(store_calls::range const& request,
                                                             std::uint64_t max_bytes) const {
  return execute(data, {}, request, max_bytes);
}

SYNOD_LAZY_INLINE fallible<store_result> store_machine::read(store_calls::read_txn const& call,
                                                             std::uint64_t max_bytes) const {
  using synod::detail::mvcc::has_leaf;
  if (has_leaf<store_calls::put>(call.request) || has_leaf<store_calls::erase>(call.request))
    return call_status::invalid_argument;
  return execute(data, {}, call.request, max_bytes);
}

SYNOD_LAZY_INLINE fallible<bool> store_machine::validate(context const& in,
                                                         store_calls::txn const& request) const {
  if (is_importing) return call_status::busy;
  auto checked = plan(in, request);
  if (!checked.is_valid()) return checked.status();
  return checked.next_branch();
}

SYNOD_LAZY_INLINE fallible<store_result> store_machine::apply(context const& in,
                                                              store_calls::put const& request) {
  return write(in, request);
}

SYNOD_LAZY_INLINE fallible<store_result> store_machine::apply(context const& in,
                                                              store_calls::erase const& request) {
  return write(in, request);
}

SYNOD_LAZY_INLINE fallible<store_result> store_machine::apply(context const& in,
                                                              store_calls::txn const& request) {
  return write(in, request);
}

SYNOD_LAZY_INLINE fallible<store_result> store_machine::apply(context const& in,
                                                              store_calls::erase_txn const& call) {
  if (synod::detail::mvcc::has_leaf<store_calls::put>(call.request))
    return call_status::invalid_argument;
  return write(in, call.request);
}

SYNOD_LAZY_INLINE fallible<store_status> store_machine::apply(context const& in,
                                                              store_calls::compact const& request) {
  if (is_importing) return call_status::busy;
  if (request.revision > data.revision()) return call_status::future_revision;
  std::int64_t const oldest = request.revision + (request.inclusive ? 1 : 0);
  if (oldest <= compacted.revision) return call_status::compacted;
  if (oldest > data.revision()) data.next = {oldest + 1};
  compact(in, oldest);
  return query(store_calls::status{});
}

SYNOD_LAZY_INLINE bool store_machine::query(store_calls::changed_since const& request) const {
  if (request.revision >= data.revision()) return false;
  return request.revision < std::max(compacted.retained, imported_revision) ||
         std::any_of(
             request.keys.begin(), request.keys.end(),
             [&](std::string const& key) {
               auto const change = data.seek_undo(key, {request.revision + 1});
               return change != data.undo.end() && change->first.first.view() == key;
             });
}

SYNOD_LAZY_INLINE fallible<store_result> store_machine::query(
    store_calls::range const& request) const {
  return read(request, max_result_bytes);
}

SYNOD_LAZY_INLINE fallible<store_result> store_machine::query(
    store_calls::read_txn const& call) const {
  return read(call, max_result_bytes);
}

SYNOD_LAZY_INLINE fallible<store_result> store_machine::query(
    store_calls::next_page const& call) const {
  if (is_importing) return call_status::busy;
  if (call.rest > data.next) return call_status::future_revision;
  if (call.rest.revision <= std::max(compacted.retained, imported_revision))
    return call_status::compacted;
  if (!call.after.empty() &&
      (!call.request.keys.contains(call.after) || data.find(call.after, call.rest) == nullptr))
    return call_status::invalid_argument;
  page_budget budget{max_result_bytes};
  return synod::detail::mvcc::range_reader{data, call.request, call.rest, budget}.read(call.after);
}

SYNOD_LAZY_INLINE store_status store_machine::query(store_calls::status const&) const {
  return {data.revision(), std::max<std::int64_t>(compacted.revision, 0), data.live.size(),
          data.log.size()};
}

SYNOD_LAZY_INLINE page<std::string, std::string> store_machine::query(
    store_calls::lease_keys const& request) const {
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

SYNOD_LAZY_INLINE blocking<fallible<store_calls::watch_page>> store_machine::query(
    store_calls::watch const& request) const {
  if (is_importing) return call_status::busy;
  bool const is_new = request.mode == store_calls::watch_mode::start;
  if (request.from.revision < (is_new ? 0 : 1) || !request.keys.contains(request.keys.key))
    return call_status::invalid_argument;
  store_position const from = request.from.revision == 0 ? data.next : request.from;
  std::int64_t const oldest = is_new ? compacted.revision : compacted.retained;
  if (from.revision < oldest || from.revision <= imported_revision)
    return store_calls::watch_page{{}, from, data.revision(), oldest_watchable()};
  synod::detail::mvcc::event_reader reader{data, request, oldest, page_budget{max_result_bytes}};
  // A watch that was held has found nothing before the revision that woke it.
  auto const [source, woken_at] = synod::detail::current_wake_mark;
  bool const resumes = source == &data;
  reader.read(resumes ? std::max(from, store_position{woken_at}) : from);
  bool const must_advance = reader.examined > max_rescanned || from.revision < compacted.revision;
  if (request.mode != store_calls::watch_mode::wait || must_advance || !reader.found.events.empty())
    return std::move(reader.found);
  return wait_for_change(request.keys);
}

SYNOD_LAZY_INLINE void store_machine::finish_import(context const& in, std::int64_t revision) {
  is_importing = false;
  if (revision == 1) return;  // the source was never written
  data.next = {revision + 1};
  compacted = {.revision = revision, .retained = revision, .checkpoint = revision};
  imported_revision = revision;
  in.wake(compaction_space, "");
}

SYNOD_LAZY_INLINE void store_machine::advance_to(context const& in, std::int64_t revision) {
  if (is_importing || revision <= data.revision()) return;
  data.next = {revision + 1};
  imported_revision = revision;
  compact(in, revision);
}

SYNOD_LAZY_INLINE std::size_t store_machine::synod_count_keys(lease_id lease,
                                                              std::size_t limit) const {
  std::size_t count = 0;
  auto at = data.leased.lower_bound({lease, {}});
  for (; count < limit && at != data.leased.end() && at->first.first == lease; ++at) ++count;
  return count;
}

SYNOD_LAZY_INLINE void store_machine::lease_ended(context const& in, lease_id ended) {
  for (;;) {
    auto const first = data.leased.lower_bound({ended, {}});
    if (first == data.leased.end() || first->first.first != ended) break;
    if (data.erase({std::string{first->first.second.view()}}) == 0) break;
  }
  close_revision(in);
}

SYNOD_LAZY_INLINE std::optional<instant> store_machine::next_deadline() const {
  return compacted.next_deadline();
}

SYNOD_LAZY_INLINE void store_machine::expire(context const& in) { compacted.step(data, in.now); }

SYNOD_LAZY_INLINE void store_machine::close_revision(context const& in) {
  std::uint64_t const changes = data.next.index;
  if (changes == 0) return;
  auto change = data.log.end();
  synod::detail::current_wake_mark = {&data, data.next.revision};
  for (std::uint64_t i = 0; i < changes; ++i) in.wake(key_space, (--change)->second.key.view());
  synod::detail::current_wake_mark = {};
  data.next = {data.next.revision + 1};
  compacted.remove(data, 2 * changes);  // so that removal outpaces any rate of writes
  enforce_retention(in);
}

SYNOD_LAZY_INLINE void store_machine::enforce_retention(context const& in) {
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

SYNOD_LAZY_INLINE void store_machine::compact(context const& in, std::int64_t revision) {
  compacted.schedule(revision, in.now + compaction_grace);
  in.wake(compaction_space, "");
}

SYNOD_LAZY_INLINE not_yet_type store_machine::wait_for_change(key_range const& keys) {
  wait_on(compaction_space, "");
  if (keys.end.empty()) return wait_on(key_space, keys.key);
  return wait_on_range(key_space, keys.key,
                       keys.is_unbounded() ? std::string_view{} : std::string_view{keys.end});
}

SYNOD_LAZY_INLINE void store_machine::visit_limits(limit_visitor const& visit) {
  visit("store.max_value_bytes", max_value_bytes, 1, 520'000);
  visit("store.max_operations", max_operations, 1, 65'536);
  visit("store.max_depth", max_depth, 1, 30);
  visit("store.max_keys_per_command", max_keys_per_command);
  visit("store.max_result_bytes", max_result_bytes, 1, 1'000'000);
  visit("store.retained_revisions", retained_revisions, 0);
  visit("store.retained_bytes", retained_bytes, 0);
  visit("store.compaction_grace_ms", compaction_grace, 0);
}

SYNOD_LAZY_INLINE void store_machine::era_began(context const& in, era const& begun) {
  advance_to(in,
             static_cast<std::int64_t>(begun.advance(static_cast<std::uint64_t>(data.revision()))));
}

}  // namespace synod::inline SYNOD_ABI::coordination
