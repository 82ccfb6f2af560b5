// SPDX-License-Identifier: BSL-1.0
// Concurrent transactions and watchers under faults. The watchers' log proposes a serial order;
// each transaction's reads, writes and real-time interval must fit it.
#include <deque>

#include "tests/runtime/coordination/store_model.hpp"
#include "tests/support/catch.hpp"

namespace store_test {
using namespace ::store_test;  // the linter nests this file in another namespace
namespace {

using values = std::map<std::string, std::string>;

struct recorded_transaction {
  std::vector<co::key_range> reads;
  std::string target;  // empty: read-only. Writers also put "z" = their number
  bool erases = false;
  std::int64_t began = 0;
  std::int64_t ended = INT64_MAX;
  call_status status = call_status::unknown;
  std::vector<values> seen{};
  std::size_t runs = 0;
  std::size_t order = 0;  // the number of writers up to and including it

  bool matches(values const& state) const {
    std::vector<values> wanted(reads.size(), state);
    for (std::size_t i = 0; i < reads.size(); ++i)
      std::erase_if(wanted[i], [&](auto const& each) { return !selects(reads[i], each.first); });
    return seen == wanted;
  }
};

struct history {
  synod::splitmix64 random;
  std::int64_t ticks = 0;
  std::deque<recorded_transaction> all{};
  std::vector<co::watch_event> logs[2]{};
  bool has_split_revision = false;
  store_cluster cluster{3, with_limits({.max_result_bytes = 130, .retained_revisions = 8})};

  void start_transaction() {
    generator any{random, 0};
    auto const key = [&] { return std::to_string(random.below(6)); };
    std::string const id = std::to_string(all.size());
    auto& t = all.emplace_back(recorded_transaction{
        {{key()}, {key(), "9"}}, any.one_in(4) ? "" : key(), any.one_in(3), ++ticks});
    auto const body = [&t, id](co::transaction& tx) {
      std::vector<values> seen;
      for (auto const& keys : t.reads) {
        seen.emplace_back();
        for (auto const& item : tx.scan(keys)) seen.back()[item.key] = item.value;
      }
      t.seen = seen;
      ++t.runs;
      if (t.target.empty()) return;
      t.erases ? tx.erase(t.target) : tx.put(t.target, id);
      tx.put("z", id);
    };
    synod::cancellation const death;
    bool const dies = any.one_in(6);
    // A dying client gives up just after it has sent its commit.
    auto& clock = synod::detail::channel<co::store_machine>{cluster}.clock();
    co::store{cluster}.transact(
        [=, &clock](co::transaction& tx) {
          body(tx);
          if (dies) clock.start_timer({}, [death](bool) { death.cancel(); });
        },
        {synod::seconds(4), death},
        [this, &t](synod::reply<void> outcome) {
          t.status = outcome.status();
          if (!outcome.unknown()) t.ended = ++ticks;
        });
  }
  void follow(co::watcher const& changes, std::vector<co::watch_event>& log) {
    changes.next({}, [this, changes, &log](synod::reply<co::watch_batch> const& batch) {
      if (!batch) return;
      has_split_revision |= batch->events.back().item.key != "z";
      log.insert(log.end(), batch->events.begin(), batch->events.end());
      follow(changes, log);
    });
  }
  void run() {
    co::store const db{cluster};
    follow(db.watch(co::prefix(""), {.prev_kv = true}).value(), logs[0]);
    follow(db.watch(co::prefix(""), {.prev_kv = true, .max_buffer_bytes = 1}).value(), logs[1]);
    for (int round = 0; round < 8; ++round) {
      std::size_t const victim =
          round < 4 ? cluster.leader() : static_cast<std::size_t>(1 + random.below(3));
      for (int i = 0; i < 12; ++i) {
        start_transaction();
        if (i % 4 == 3) cluster.pass(synod::microseconds(random.below(3000)));
        if (i == 8) round % 2 == 0 ? cluster.kill(victim) : cluster.cut(victim);
      }
      cluster.pass(synod::milliseconds(random.below(3000)));
      round % 2 == 0 ? cluster.start(victim) : cluster.reconnect(victim);
    }
    cluster.pass(synod::seconds(8));
  }

  /// Replays the writers in the order of the log; returns the state after each.
  std::vector<values> replay() {
    std::vector<values> states(1);
    values watched;
    for (auto const& [item, previous] : logs[0]) {
      REQUIRE(item.mod_revision == std::ssize(states) + 1);
      REQUIRE(watched[item.key] == (previous ? previous->value : ""));
      watched[item.key] = item.value;
      if (item.version == 0) watched.erase(item.key);
      if (item.key != "z") continue;
      auto& t = all.at(std::stoul(item.value));
      REQUIRE(std::exchange(t.order, states.size()) == 0);
      REQUIRE(!synod::reply<void>{t.status}.not_done());
      REQUIRE(t.matches(states.back()));
      values next = states.back();
      next[t.target] = next["z"] = item.value;
      if (t.erases) next.erase(t.target);
      REQUIRE(next == watched);
      states.push_back(next);
    }
    return states;
  }
  /// Places each reader as early as possible after all that ended before it began.
  void check_real_time(std::vector<values> const& states) {
    for (auto& t : all) {
      if (t.status != call_status::done && t.order == 0) continue;
      std::size_t earliest = 0;
      for (auto const& other : all) {
        if (other.ended < t.began) earliest = std::max(earliest, other.order);
      }
      if (t.target.empty()) {
        for (t.order = earliest; !t.matches(states[t.order]);) REQUIRE(++t.order < states.size());
      } else {
        REQUIRE(t.order > earliest);
      }
    }
  }
};

void check_histories(std::uint64_t seeds) {
  std::ptrdiff_t unknown = 0;
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    CAPTURE(seed);
    history recorded{synod::splitmix64{seed}};
    recorded.run();
    auto const states = recorded.replay();
    recorded.check_real_time(states);
    auto const status = co::store{recorded.cluster}.status().value();
    CHECK(status.revision == std::ssize(states));
    CHECK(recorded.logs[0] == recorded.logs[1]);
    CHECK(!recorded.has_split_revision);
    CHECK(status.compact_revision > 16);
    CHECK(std::ranges::count_if(recorded.all, [](auto const& t) { return t.runs > 1; }) > 5);
    unknown +=
        std::ranges::count(recorded.all, call_status::unknown, &recorded_transaction::status);
  }
  CHECK(unknown > 0);
}

TEST_CASE("store: transactions are strictly serializable, and watches have no gaps",
          "[transact_misses_puts][transact_misses_deletes][transact_retries_unknown]"
          "[watcher_splits_revisions]") {
  check_histories(2);
}
TEST_CASE("store: histories, many seeds", "[.search]") { check_histories(50); }

}  // namespace
}  // namespace store_test
