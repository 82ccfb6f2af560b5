// SPDX-License-Identifier: BSL-1.0
// The store's `transact` across shards.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/coordination/detail/store_transact.hpp"
#include "synod/runtime/shard/store/shard_store.hpp"
#include "synod/runtime/shard/store/store_scan.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// At every read, all that an attempt has read is one state of the whole store. So the function
/// never sees half a transaction, and an attempt without writes needs no commit. There are three
/// ways to read; conflicts lead to the later ones, of which the last cannot be starved.
class store_transaction final : public detail::mvcc::transaction_runner {
 public:
  store_transaction(std::shared_ptr<shard_store const> const& any_shard,
                    coordination::transact_options limits, call_options const& options,
                    body function)
      : detail::mvcc::transaction_runner(any_shard, limits, options, std::move(function)),
        link_(any_shard->link()) {}
  ~store_transaction() override {
    // The function threw. Otherwise locks remain only if the client is being destroyed.
    if (std::uncaught_exceptions() > exceptions_) release();
  }

 private:
  using key_range = detail::mvcc::key_range;
  using store_result = detail::mvcc::store_result;

  enum class mode : std::uint8_t {
    latest,  // single keys; one that is newer than the earlier reads makes it check those again
    cut,     // at fixed revisions of all shards
    locked   // under exclusive locks on what earlier attempts used
  };
  static constexpr std::uint32_t first_locked_attempt = 2;
  static constexpr std::uint32_t cut_attempt = 6;  // finds all keys of a function that reads many
  static constexpr std::uint32_t first_exclusive_attempt = 9;  // its keys keep changing
  static constexpr std::size_t max_rechecks = 1024;            // then a cut is cheaper
  static constexpr std::size_t max_recheck_bytes = 65'536;

  struct attempt {
    std::map<group_id, detail::mvcc::read_set> seen{};
    store_cut cut{};
    std::optional<held_locks> held{};
    bool holds_everything = false;
    std::size_t rechecks = 0;
    std::size_t key_bytes = 0;
  };

  mode current_mode() const {
    if (attempts_ == cut_attempt) return mode::cut;
    if (attempts_ >= first_locked_attempt) return mode::locked;
    return uses_range_ || is_long_ ? mode::cut : mode::latest;
  }
  /// Returns whether it was used before.
  bool note_use(key_range const& keys) {
    return keys.end.empty() ? !used_keys_.insert(keys.key).second
                            : std::exchange(uses_range_, true);
  }
  /// The first shard, and the number of shards.
  std::pair<group_id, std::uint32_t> shards_with(key_range const& keys) const {
    if (keys.end.empty()) return {link_.shard_for(keys.key), 1};
    return {0, link_.shards()};
  }

  void read(key_range const& keys, std::int64_t limit, resume const& then) override {
    if (keys.key.empty()) return finish(call_status::invalid_argument, then);
    link_.calls().post(deadline_.remaining(), [this, keys, limit, then](call_status status) {
      if (status != call_status::done) return finish(status, then);
      bool const is_covered = note_use(keys) || current_.holds_everything;
      if (current_.held && !is_covered) return fail(call_status::conflict, then);
      current_.key_bytes += keys.key.size();
      is_long_ |= current_.rechecks > max_rechecks || current_.key_bytes > max_recheck_bytes;
      resume const proceed = [this, keys, limit, then] { read_shards(keys, limit, then); };
      if (current_mode() == mode::locked && !current_.held) return take_locks(proceed, then);
      if (current_mode() == mode::cut && current_.cut.empty()) return take_cut(proceed, then);
      proceed();
    });
  }
  void take_cut(resume const& proceed, resume const& then) {
    if (!current_.seen.empty()) {  // the function starts again, so that it reads only the cut
      current_ = {};
      reads_ = {};
      return then();
    }
    link_.take_cut(deadline_.remaining(), [this, proceed, then](reply<store_cut> cut) {
      if (!cut) return fail(cut.status(), then);
      current_.cut = *std::move(cut);
      proceed();
    });
  }
  void take_locks(resume const& proceed, resume const& then) {
    current_.holds_everything = uses_range_ || attempts_ >= first_exclusive_attempt;
    std::map<group_id, store_locks> wanted;
    if (current_.holds_everything) {
      for (group_id shard = 0; shard < link_.shards(); ++shard)
        wanted[shard].add(coordination::prefix(""), true);
    } else {
      for (auto const& key : used_keys_) wanted[link_.shard_for(key)].add({key}, true);
    }
    std::vector<participant> parts;
    parts.reserve(wanted.size());
    for (auto const& [shard, locks] : wanted)
      parts.push_back({shard, locks.requests(), action::none, {}});
    link_.runner().lock(std::move(parts), deadline_.remaining(),
                        [this, proceed, then](reply<held_locks> held) {
                          if (!held) return fail(held.status(), then);
                          current_.held = *std::move(held);
                          proceed();
                        });
  }

  void read_shards(key_range const& keys, std::int64_t limit, resume const& then) {
    auto const shards = shards_with(keys);
    auto const start = [&](std::size_t i, detail::completion<store_result> const& done) {
      read_shard(shards.first + static_cast<group_id>(i), {keys, limit}, done);
    };
    gather<store_result>(shards.second, start, [this, keys, limit, shards, then](auto response) {
      if (!response) return fail(response.status(), then);
      auto found = *std::move(response);
      if (current_mode() == mode::latest && !is_old(shards.first, found[0]))
        return recheck(keys, limit, found[0], then);
      record(keys, limit, std::move(found));
      then();
    });
  }
  void read_shard(group_id shard, store_calls::range const& request,
                  detail::completion<store_result> const& then) {
    auto const first = on_page(shard, request, std::make_shared<store_result>(), then);
    if (current_.cut.empty())
      return link_.send(shard, request, deadline_.remaining(), first, current_.held);
    link_.send(shard, read_at(current_.cut[shard], request.keys, request.limit),
               deadline_.remaining(), first);
  }
  detail::completion<store_result> on_page(group_id shard, store_calls::range const& request,
                                           std::shared_ptr<store_result> const& all,
                                           detail::completion<store_result> const& then) {
    return [this, shard, request, all, then](reply<store_result> response) {
      if (!response) return then(response.status());
      if (all->revision == 0) all->revision = response->revision;
      detail::mvcc::append_page(*all, *std::move(response));
      if (!all->rest) return then(std::move(*all));
      link_.send(shard, detail::mvcc::continuation(request, *all), deadline_.remaining(),
                 on_page(shard, request, all, then));
    };
  }
  /// Whether the key had this state when the earlier reads were last known to be current.
  bool is_old(group_id shard, store_result const& found) const {
    auto const earlier = current_.seen.find(shard);
    return earlier != current_.seen.end() &&
           (found.items.empty() ? found.revision : found.items[0].mod_revision) <=
               earlier->second.revision;
  }
  /// If no earlier read has changed by now, all of them were current when `found` was read.
  void recheck(key_range const& keys, std::int64_t limit, store_result const& found,
               resume const& then) {
    current_.rechecks += current_.seen.size();
    auto next = current_.seen.begin();
    auto const start = [&](std::size_t, detail::completion<bool> done) {
      auto const& [shard, earlier] = *next++;
      store_calls::changed_since call{{}, earlier.revision};
      for (auto const& guard : earlier.guards) call.keys.push_back(guard.keys.key);
      link_.send(shard, call, deadline_.remaining(), std::move(done));
    };
    gather<bool>(current_.seen.size(), start,
                 [this, keys, limit, found, then](auto const& changed) {
                   if (!changed) return fail(changed.status(), then);
                   if (std::ranges::count(*changed, true) != 0)
                     return fail(call_status::conflict, then);
                   current_.seen[link_.shard_for(keys.key)].revision = found.revision;
                   record(keys, limit, {found});
                   then();
                 });
  }
  void record(key_range const& keys, std::int64_t limit, std::vector<store_result> found) {
    store_result& merged = reads_.cache[{keys.key, keys.end, limit}];
    group_id shard = shards_with(keys).first;
    for (store_result& each : found) {
      if (!current_.cut.empty()) each.revision = current_.cut[shard];
      if (!current_.held) current_.seen[shard].guard(keys, each);
      merged.more |= each.more;
      std::ranges::move(each.items, std::back_inserter(merged.items));
      ++shard;
    }
    std::ranges::sort(merged.items, {}, &detail::mvcc::key_value::key);
    if (limit <= 0 || std::ssize(merged.items) <= limit) return;
    merged.items.resize(static_cast<std::size_t>(limit));
    merged.more = true;
  }

  void commit(std::vector<store_calls::operation> writes, resume const& then) override {
    if (writes.empty()) return finish(call_status::done, then);
    link_.calls().post(deadline_.remaining(),
                       [this, all = std::move(writes), then](call_status status) {
                         if (status != call_status::done) return finish(status, then);
                         auto const conclude = [this, then](reply<responses> const& outcome) {
                           if (outcome.status() == call_status::conflict)
                             return fail(call_status::conflict, then);
                           finish(outcome.done() ? call_status::done : outcome.status(), then);
                         };
                         if (auto const held = std::exchange(current_.held, std::nullopt))
                           return held->commit(participants(all), deadline_.remaining(), conclude);
                         link_.runner().run(participants(all), deadline_.remaining(), conclude);
                       });
  }
  std::vector<participant> participants(std::vector<store_calls::operation> const& writes) {
    std::map<group_id, store_calls::txn> requests;
    for (auto& [shard, earlier] : current_.seen)
      requests[shard].compares = std::move(earlier.guards);
    for (auto const& each : writes) {
      auto const* const put = std::get_if<store_calls::put>(&each);
      key_range const keys =
          put != nullptr ? key_range{put->key} : std::get<store_calls::erase>(each).keys;
      note_use(keys);
      auto const [first, count] = shards_with(keys);
      for (group_id shard = first; shard < first + count; ++shard)
        requests[shard].then.push_back(each);
    }
    std::vector<participant> parts;
    parts.reserve(requests.size());
    for (auto const& [shard, request] : requests)
      parts.push_back(link_.part(shard, action::prepare, request));
    return parts;
  }

  /// Ends an attempt that has written nothing.
  void fail(call_status why, resume const& then) {
    if (why != call_status::conflict && why != call_status::compacted)
      return finish(as_not_done(why), then);
    release();
    current_ = {};
    retry(why, then);
  }
  void finish(call_status status, resume const& then) override {
    release();
    detail::mvcc::transaction_runner::finish(status, then);
  }
  void release() {
    if (!current_.held) return;
    link_.calls().post({},
                       [held = *std::exchange(current_.held, std::nullopt)](call_status status) {
                         if (status == call_status::done) held.release();
                       });
  }

  store_link link_;
  attempt current_;
  std::set<std::string> used_keys_;  // by any attempt
  bool uses_range_ = false;
  bool is_long_ = false;
  int exceptions_ = std::uncaught_exceptions();
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
