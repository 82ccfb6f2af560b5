// SPDX-License-Identifier: BSL-1.0
// The transactional store on a sharded service (docs/store.md).
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstdint>
#include <memory>
#include <numeric>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/coordination/store.hpp"
#include "synod/runtime/shard/base/call_keys.hpp"
#include "synod/runtime/shard/store/store_transaction.hpp"
#include "synod/shard/sharded.hpp"

namespace synod::inline SYNOD_ABI::coordination {

/// The operations of `store`, strictly serializable across all shards. Revisions, watches, leases
/// and compaction belong to one shard: see `at`. Thread-safe and cheap to copy. It must not be used
/// after its service or client is destroyed.
class sharded_store {
 public:
  template <class Machine>
  explicit sharded_store(sharded<Machine> const& service, transact_options limits = {})
      : link_(runtime::sharding::store_link::to<Machine>(runtime::sharding::runner_of(service))),
        limits_(limits) {}
  template <class Machine>
  explicit sharded_store(sharded<Machine> const&&, transact_options = {}) = delete;

  /// The store of this key's shard. Its ranges cover that shard only, and it rejects a key of
  /// another shard as `wrong_shard`.
  store at(std::string key) const { return store{backend(std::move(key)), limits_}; }
  /// The same by number, from 0 on.
  store shard(std::uint32_t number) const { return store{backend(number), limits_}; }

  template <class Token = use_blocking>
  auto get(std::string const& key, call_options const& options = {}, Token&& token = {}) const {
    return at(key).get(key, options, std::forward<Token>(token));
  }
  template <class Token = use_blocking>
  auto put(std::string const& key, std::string value, call_options const& options = {},
           Token&& token = {}) const {
    return at(key).put(key, std::move(value), options, std::forward<Token>(token));
  }
  template <class Token = use_blocking>
  auto erase(std::string const& key, call_options const& options = {}, Token&& token = {}) const {
    return at(key).erase(key, options, std::forward<Token>(token));
  }
  /// Atomic. The result of a range has a `count`, but no revision.
  template <class Token = use_blocking>
  auto erase_range(key_range keys, call_options const& options = {}, Token&& token = {}) const {
    return synod::detail::run_operation<store_result>(
        link_.calls().clock(), options, std::forward<Token>(token),
        [self = *this, range = std::move(keys)](call_options const& chosen, auto then) {
          if (range.end.empty()) return self.erase(range.key, chosen, std::move(then));
          self.erase_everywhere(range, chosen, std::move(then));
        });
  }

  /// A lazy view of one state of the whole store, in key order. The timeout applies to each page.
  paged_view<key_value> scan(key_range const& keys, call_options const& options = {}) const {
    if (keys.end.empty()) return at(keys.key).scan(keys, options);
    return paged_view<key_value>{runtime::sharding::merged_scan{link_, keys, options}};
  }

  /// As `store::transact`. The function always reads a consistent state. After two conflicts it
  /// runs under locks, so that other writers cannot starve it.
  template <class Function, class Token = use_blocking>
  auto transact(Function function, call_options const& options = {}, Token&& token = {}) const {
    return synod::detail::mvcc::run_transaction<runtime::sharding::store_transaction>(
        backend(0u), limits_, std::move(function), options, std::forward<Token>(token));
  }

  /// Watches one key. Shards have no common order of events, so a range is `not_supported`: watch
  /// it in each `shard`.
  template <class Token = use_blocking>
  auto watch(key_range keys, watch_options const& what = {}, call_options const& options = {},
             Token&& token = {}) const {
    return synod::detail::run_operation<watcher>(
        link_.calls().clock(), options, std::forward<Token>(token),
        [self = *this, range = std::move(keys), what](call_options const& chosen,
                                                      synod::detail::completion<watcher> then) {
          if (range.end.empty())
            return self.at(range.key).watch(range, what, chosen, std::move(then));
          post_step(
              self.link_.runner(), chosen, std::move(then),
              [](call_options const&, auto const& done) { done(call_status::not_supported); });
        });
  }

 private:
  using shard_store = runtime::sharding::shard_store;

  std::shared_ptr<shard_store const> backend(shard_store::selector which) const {
    return std::make_shared<shard_store>(link_, std::move(which));
  }
  void erase_everywhere(key_range const& keys, call_options const& options,
                        synod::detail::completion<store_result> then) const {
    runtime::sharding::post_step(
        link_.runner(), options, std::move(then),
        [link = link_, keys](call_options const& rest, auto const& done) {
          link.run_everywhere<std::int64_t>(
              runtime::sharding::action::prepare,
              store_calls::txn{.then = {store_calls::erase{keys}}}, rest,
              [done](auto const& counts) {
                if (!counts) return done(counts.status());
                done(store_result{.count = std::reduce(counts->begin(), counts->end())});
              });
        });
  }

  runtime::sharding::store_link link_;
  transact_options limits_;
};

}  // namespace synod::inline SYNOD_ABI::coordination

#include "synod/base/detail/restore_macros.inc"
