// SPDX-License-Identifier: BSL-1.0
// The store's calls to the shards of a service, without the type of its machine.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/coordination/detail/store_backend.hpp"
#include "synod/runtime/shard/base/shard_key.hpp"
#include "synod/runtime/shard/calls/gather.hpp"
#include "synod/runtime/shard/machine/transaction_hooks.hpp"
#include "synod/runtime/shard/store/store_locks.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// One revision of each shard, which together form a state that the whole store had.
using store_cut = std::vector<std::int64_t>;

/// Cheap to copy. Except for `calls`, it is for the client's thread.
class store_link {
 public:
  template <class Call>
  using response_to = answer_of<coordination::store_machine, Call>;

  template <class Machine>
  static store_link to(transaction_runner const& runner) {
    static constexpr encoders table = encoders_of<Machine>(coordination::store_machine::calls{});
    return {runner, table};
  }

  transaction_runner const& runner() const { return runner_; }
  shard_calls& calls() const { return runner().calls(); }
  std::uint32_t shards() const { return calls().shards(); }
  group_id shard_for(std::string const& key) const { return shard_of(key, shards()); }

  template <class Call>
  participant part(group_id shard, action what, Call const& call) const {
    return {shard, store_locks::of(call), what, std::get<encoder<Call>>(*encoders_)(call)};
  }
  /// With `held`, the call is a query under those locks.
  template <class Call>
  void send(group_id shard, Call const& call, call_options const& options,
            detail::completion<response_to<Call>> then,
            std::optional<held_locks> const& held = {}) const {
    participant request =
        part(shard, question_of<Call, coordination::store_machine> ? action::query : action::apply,
             call);
    auto decode = decode_one(std::move(then));
    if (held) return held->read(shard, request.call, options, std::move(decode));
    runner().call(std::move(request), options, std::move(decode));
  }
  /// One transaction with the same call for every shard.
  template <class T, class Call>
  void run_everywhere(action what, Call const& call, call_options const& options,
                      detail::completion<std::vector<T>> then) const {
    sharding::run_everywhere(runner_, part(0, what, call), options, decode_each(std::move(then)));
  }
  /// Writers wait only while the revisions are read.
  void take_cut(call_options const& options, detail::completion<store_cut> then) const {
    run_everywhere<coordination::store_status>(action::query, store_calls::status{}, options,
                                               [done = std::move(then)](auto const& all) {
                                                 if (!all) return done(as_not_done(all.status()));
                                                 store_cut revisions;
                                                 for (auto const& each : *all)
                                                   revisions.push_back(each.revision);
                                                 done(std::move(revisions));
                                               });
  }

 private:
  template <class Call>
  using encoder = byte_string (*)(Call const&);
  template <class Machine, class... Calls>
  static constexpr std::tuple<encoder<Calls>...> encoders_of(synod::calls<Calls...>) {
    static_assert(
        (call_of<Calls, Machine> && ...),
        "sharded_store: the machine needs a synod::part<store_machine> with all its calls");
    return {&call_bytes<Machine, Calls>...};
  }
  template <class... Calls>
  static std::tuple<encoder<Calls>...> table_for(synod::calls<Calls...>);
  using encoders = decltype(table_for(coordination::store_machine::calls{}));

  store_link(transaction_runner const& runner, encoders const& table)
      : runner_(runner), encoders_(&table) {}

  transaction_runner runner_;
  encoders const* encoders_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
