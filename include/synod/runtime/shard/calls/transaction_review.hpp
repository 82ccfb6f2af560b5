// SPDX-License-Identifier: BSL-1.0
// Lists and resolves the transactions that a lost majority has left behind.
#pragma once

#include <algorithm>
#include <cstddef>
#include <map>
#include <source_location>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/calls/admin_requests.hpp"
#include "synod/runtime/shard/calls/gather.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Every function blocks.
class transaction_review {
 public:
  /// By transaction and shard.
  using part_table = std::map<transaction, std::map<group_id, prepared_part>>;

  explicit transaction_review(transaction_runner runner, call_options options = {},
                              std::source_location by = std::source_location::current())
      : runner_(std::move(runner)), options_(std::move(options)), by_(by) {}

  reply<node_view> view() const {
    return wait<node_view>(
        [&](auto const& then) { metadata::admin_request{runner_.calls(), options_}.view(then); });
  }
  /// The shards that can respond; not empty.
  reply<std::vector<group_id>> reachable_shards() const {
    auto const seen = view();
    if (!seen) return seen.status();
    auto const map = decode_map(seen->map);
    std::vector<group_id> shards;
    for (group_id shard = 0; map && shard < map->shards(); ++shard) {
      if (seen->health.is_available(shard)) shards.push_back(shard);
    }
    if (shards.empty()) return call_status::shard_unavailable;
    return shards;
  }

  /// Runs a linearizable query on each shard. A node answers the listings from its own state, which
  /// is up to date only after that.
  reply<void> confirm_leaders(std::vector<group_id> const& shards) const {
    auto const all = wait<std::vector<std::uint8_t>>([&](auto const& then) {
      auto const start = [&](std::size_t at, detail::completion<std::uint8_t> const& done) {
        runner_.calls().send(
            shards[at], delivery::question, request_bytes(await_locks{}), options_,
            [done](call_status status, byte_view) {
              done(status == call_status::done ? reply<std::uint8_t>{std::uint8_t{0}} : status);
            });
      };
      gather<std::uint8_t>(shards.size(), start, then);
    });
    return all.status();
  }

  reply<part_table> prepared(std::vector<group_id> shards, bool only_in_doubt) const {
    if (auto const confirmed = confirm_leaders(shards); !confirmed) return confirmed.status();
    using page = std::vector<prepared_part>;
    part_table all;
    for (std::map<group_id, transaction> last; !shards.empty();) {
      auto const pages = wait<std::vector<page>>([&](auto const& then) {
        auto const start = [&](std::size_t at, detail::completion<page> const& done) {
          ask<page>(shards[at], list_prepared{last[shards[at]], only_in_doubt}, done);
        };
        gather<page>(shards.size(), start, then);
      });
      if (!pages) return pages.status();
      std::vector<group_id> const asked = std::exchange(shards, {});
      for (std::size_t at = 0; at < asked.size(); ++at) {
        for (prepared_part const& each : (*pages)[at])
          all[last[asked[at]] = each.id][asked[at]] = each;
        if (!(*pages)[at].empty()) shards.push_back(asked[at]);
      }
    }
    return all;
  }
  /// Any shard knows them all.
  reply<std::vector<torn_transaction>> torn(group_id any,
                                            std::vector<transaction> const& dismiss = {}) const {
    return record(any, {dismiss});
  }

  /// `not_found` unless it is in doubt; `busy` if its decider may still decide it.
  call_status resolve(transaction id, bool commits) const {
    auto const shards = reachable_shards();
    if (!shards) return shards.status();
    auto const all = prepared(*shards, true);
    if (!all) return all.status();
    if (!all->contains(id)) return call_status::not_found;
    auto const& parts = all->at(id);
    if (std::ranges::none_of(parts, [](auto const& each) { return each.second.needs_operator; }))
      return call_status::busy;
    // First, for the parts that this call will not reach.
    list_torn verdict;
    (commits ? verdict.commit : verdict.abort).insert(id);
    if (!record(parts.begin()->first, verdict)) return call_status::unknown;
    for (auto const& each : parts) {
      auto const ended = wait<void>([&](auto const& then) {
        runner_.calls().send(each.first, delivery::exactly_once,
                             request_bytes(finish_transactions{{id}, commits}), options_,
                             [then](call_status status, byte_view) { then(status); });
      });
      if (!ended) return call_status::unknown;
    }
    return call_status::done;
  }

 private:
  reply<std::vector<torn_transaction>> record(group_id any, list_torn const& news) const {
    using list = std::vector<torn_transaction>;
    return wait<list>([&](auto const& then) { ask<list>(any, news, then); });
  }
  template <class T>
  void ask(group_id shard, data_request const& request, detail::completion<T> const& then) const {
    runner_.calls().send(shard, delivery::question, request_bytes(request), options_,
                         [then](call_status status, byte_view bytes) {
                           status == call_status::done ? then(value_in<T>(bytes)) : then(status);
                         });
  }
  template <class T, class Step>
  reply<T> wait(Step const& step) const {
    return wait_for_step<T>(runner_, options_, step, by_);
  }

  transaction_runner runner_;
  call_options options_;
  std::source_location by_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
