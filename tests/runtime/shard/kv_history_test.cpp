// SPDX-License-Identifier: BSL-1.0
// Concurrent clients of a sharded store, one of which crashes. A search looks for a serial order
// that explains every read and respects real time.
#include <array>
#include <deque>
#include <set>

#include "tests/runtime/shard/kv_support.hpp"

namespace kv_test {
using namespace ::kv_test;  // the linter nests this file in another namespace
namespace {

struct recorded {
  std::vector<co::key_range> reads{};
  values writes{};  // an empty value erases
  std::vector<values> seen{};
  std::int64_t began = 0;
  std::int64_t ended = INT64_MAX;
  call_status status = call_status::unknown;

  void run(co::transaction& tx) {
    seen.clear();
    for (auto const& keys : reads) seen.push_back(values_of(tx.scan(keys)));
    for (auto const& [key, value] : writes) value.empty() ? tx.erase(key) : tx.put(key, value);
  }
  bool replay(values& state) const {
    std::vector<values> wanted(reads.size(), state);
    for (std::size_t i = 0; i < reads.size(); ++i)
      std::erase_if(wanted[i], [&](auto const& each) { return !reads[i].contains(each.first); });
    for (auto const& [key, value] : writes) {
      state[key] = value;
      if (value.empty()) state.erase(key);
    }
    return seen == wanted;
  }
};

struct store_history {
  static constexpr std::size_t clients = 5;
  static constexpr std::size_t length = 8;
  using progress = std::array<std::size_t, clients>;

  std::uint64_t seed;
  synod::splitmix64 random{seed};
  std::int64_t ticks = 0;
  std::array<std::deque<recorded>, clients> logs{};
  std::set<std::pair<progress, values>> visited{};
  values final_state{};
  fake_store kv{{.max_result_bytes = 50}, seed};
  shard_test::fake_client<machine> doomed{kv.service.world};

  std::string any_key() {
    auto const n = static_cast<std::uint32_t>(random.below(4));
    return fake_store::key(n % 3, std::to_string(n));
  }
  void issue(std::size_t client) {
    if (logs[client].size() == length) return;
    recorded& t = logs[client].emplace_back(recorded{.began = ++ticks});
    for (auto n = random.below(3); n != 0; --n)
      t.reads.push_back({any_key(), seed % 2 == 0 && random.below(2) == 0 ? "9" : ""});
    for (auto n = random.below(3); n != 0; --n) {
      std::string const key = any_key();
      t.writes[key] = random.below(4) == 0 ? "" : std::to_string(t.began);
    }
    auto const end = [this, &t, client](auto const& outcome) {
      t.status = outcome.status();
      if (!outcome.done()) return;
      t.ended = ++ticks;
      issue(client);
    };
    co::sharded_store const db = client == 0 ? co::sharded_store{doomed} : kv.db;
    if (!t.reads.empty() || t.writes.size() != 1)
      return db.transact([&t](co::transaction& tx) { t.run(tx); }, {synod::seconds(50)}, end);
    auto const& [key, value] = *t.writes.begin();
    value.empty() ? db.erase(key, {}, end) : db.put(key, value, {}, end);
  }
  void run() {
    doomed.link.sends_left = static_cast<std::size_t>(random.below(60));
    for (std::size_t client = 0; client < clients; ++client) issue(client);
    kv.service.world.pass(synod::seconds(60));
    for (std::size_t client = 1; client < clients; ++client)
      REQUIRE(logs[client].back().status == call_status::done);
    final_state = kv.contents();
  }

  bool has_order(progress const& at, values const& state) {
    if (!visited.emplace(at, state).second) return false;
    std::int64_t first_end = INT64_MAX;
    for (std::size_t i = 0; i < clients; ++i) {
      if (at[i] < logs[i].size()) first_end = std::min(first_end, logs[i][at[i]].ended);
    }
    if (first_end == INT64_MAX && state == final_state) return true;
    for (std::size_t i = 0; i < clients; ++i) {
      if (at[i] == logs[i].size()) continue;
      progress next = at;
      values after = state;
      recorded const& t = logs[i][next[i]++];
      if (t.began < first_end && !synod::reply<void>{t.status}.not_done() && t.replay(after) &&
          has_order(next, after))
        return true;
    }
    return false;
  }
};

void check_store_histories(std::uint64_t seeds) {
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    CAPTURE(seed);
    store_history history{seed};
    history.run();
    REQUIRE(history.has_order({}, {}));
  }
}

TEST_CASE("sharded store: concurrent histories are strictly serializable",
          "[store_prepare_ignores_compares][sharded_ranges_lock_nothing]"
          "[sharded_compares_lock_nothing]") {
  check_store_histories(30);
}
TEST_CASE("sharded store: histories, many seeds", "[.search]") { check_store_histories(500); }

}  // namespace
}  // namespace kv_test
