// SPDX-License-Identifier: BSL-1.0
// Merges the keys of all shards into one lazy, ordered sequence.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/store/store_link.hpp"
#include "synod/service/pages.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// A read of a revision that may be in its compaction grace period. It takes no lock.
inline store_calls::next_page read_at(std::int64_t revision, detail::mvcc::key_range keys,
                                      std::int64_t limit) {
  return {{std::move(keys), limit}, {revision + 1}};
}

/// A position in the scan, holding at most one page of each shard. Copies are independent.
class merged_scan {
 public:
  merged_scan(store_link const& link, detail::mvcc::key_range keys, call_options options)
      : link_(link), keys_(std::move(keys)), options_(std::move(options)) {}

  /// As a `page_source`. Blocks.
  reply<std::shared_ptr<detail::fetched_page<detail::mvcc::key_value>>> operator()() const {
    if (keys_.key.empty()) return call_status::invalid_argument;
    merged_scan next = *this;
    auto const filled =
        wait_for_step<void>(link_.runner(), options_, [&](detail::completion<void> const& then) {
          sources_.empty() ? next.begin(then) : next.refill(then);
        });
    if (!filled) return filled.status();
    auto fetched = std::make_shared<detail::fetched_page<detail::mvcc::key_value>>();
    std::string const* const last = next.last_certain_key();
    fetched->items = next.take_until(last);
    if (last != nullptr) fetched->next = std::move(next);
    return fetched;
  }

 private:
  static constexpr std::int64_t buffered_keys = 65'536;  // of all shards together

  struct source {
    std::int64_t revision = 0;
    std::shared_ptr<detail::mvcc::store_result const> fetched{};
    std::size_t taken = 0;

    bool continues() const { return fetched->more || fetched->rest; }
    bool needs_page() const { return !fetched || (taken == fetched->items.size() && continues()); }
  };

  void begin(detail::completion<void> const& then) {
    link_.take_cut(options_, [this, then](reply<store_cut> const& cut) {
      if (!cut) return then(cut.status());
      for (std::int64_t const revision : *cut) sources_.push_back({revision});
      refill(then);
    });
  }
  void refill(detail::completion<void> const& then) {
    std::vector<group_id> empty;
    for (group_id shard = 0; shard < sources_.size(); ++shard) {
      if (sources_[shard].needs_page()) empty.push_back(shard);
    }
    auto const fetch = [&](std::size_t i, detail::completion<detail::mvcc::store_result> done) {
      source const& from = sources_[empty[i]];
      auto call = read_at(from.revision, keys_, 1 + buffered_keys / std::ssize(sources_));
      if (from.fetched) call.after = from.fetched->items.back().key;
      link_.send(empty[i], call, options_, std::move(done));
    };
    gather<detail::mvcc::store_result>(empty.size(), fetch, [this, empty, then](auto response) {
      if (!response) return then(as_not_done(response.status()));
      auto found = *std::move(response);
      for (std::size_t i = 0; i < empty.size(); ++i) {
        source& into = sources_[empty[i]];
        into = {into.revision, std::make_shared<detail::mvcc::store_result>(std::move(found[i]))};
      }
      then(call_status::done);
    });
  }
  /// No shard has an unfetched key before this one. Null if all keys are fetched.
  std::string const* last_certain_key() const {
    std::string const* last = nullptr;
    for (source const& each : sources_) {
      if (each.continues() && (last == nullptr || each.fetched->items.back().key < *last))
        last = &each.fetched->items.back().key;
    }
    return last;
  }
  std::vector<detail::mvcc::key_value> take_until(std::string const* last) {
    std::vector<detail::mvcc::key_value> merged;
    for (source& each : sources_) {
      auto const& items = each.fetched->items;
      while (each.taken < items.size() && (last == nullptr || items[each.taken].key <= *last))
        merged.push_back(items[each.taken++]);
    }
    std::ranges::sort(merged, {}, &detail::mvcc::key_value::key);
    return merged;
  }

  store_link link_;
  detail::mvcc::key_range keys_;
  call_options options_;
  std::vector<source> sources_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
