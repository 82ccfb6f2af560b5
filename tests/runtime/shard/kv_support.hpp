// SPDX-License-Identifier: BSL-1.0
// A sharded store in virtual time.
#pragma once

#include <map>
#include <string>

#include "synod/shard/store.hpp"
#include "tests/runtime/shard/fake_shards.hpp"
#include "tests/support/catch.hpp"

namespace kv_test {

namespace co = synod::coordination;
namespace op = co::store_calls;
using synod::call_status;
using machine = synod::with_leases<co::store_machine>;
using values = std::map<std::string, std::string>;

inline values values_of(auto const& items) {
  values all;
  for (auto const& item : items) all[item.key] = item.value;
  return all;
}

struct fake_store {
  static constexpr std::uint32_t shards = 4;

  explicit fake_store(co::store_machine const& limits = {}, std::uint64_t seed = 1)
      : service{shards, seed, machine{{}, {limits}}} {}

  /// A key of that shard.
  static std::string key(std::uint32_t shard, std::string name = "k") {
    while (synod::runtime::sharding::shard_of(name, shards) != shard) name += '+';
    return name;
  }
  values contents() const { return values_of(db.scan(co::prefix(""))); }
  synod::reply<void> put_all(values const& all) const {
    return db.transact([&](co::transaction& tx) {
      for (auto const& each : all) tx.put(each.first, each.second);
    });
  }

  shard_test::fake_sharded<machine> service;
  co::sharded_store db{service};
};

}  // namespace kv_test
