// SPDX-License-Identifier: BSL-1.0
// The initial state, limits and eras of sharded services.
#include <set>

#include "synod/adapters/files/sharded_backup.hpp"
#include "tests/runtime/shard/kv_support.hpp"
#include "tests/runtime/shard/net_rig.hpp"
#include "tests/support/log_script.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace kv_test {
using namespace ::kv_test;  // the linter nests this file in another namespace
namespace {

namespace sharding = synod::runtime::sharding;
using synod::seconds;

struct take_number {};
struct issued_number {
  std::uint64_t number = 0;
  std::uint64_t index = 0;
  std::uint64_t session = 0;
  bool has_history_rules = false;
};
struct dispenser {
  using calls = synod::calls<take_number>;
  static inline int hook_runs = 0;
  std::uint64_t last = 0;

  issued_number apply(synod::context const& in, take_number const&) {
    return {++last, in.index.value, in.session.value, synod::detail::has_history_rules};
  }
  void era_began(synod::context const&, synod::era const& begun) {
    ++hook_runs;
    last = begun.advance(last);
  }
};

/// Programs that differ only in a default value.
template <std::uint64_t Default>
struct limited_dispenser {
  using calls = synod::calls<take_number>;
  std::uint64_t last = 0;
  std::uint64_t highest = Default;

  std::uint64_t apply(take_number const&) { return last < highest ? ++last : 0; }
};

template <class Machine>
struct rig_for : ::net_test::net_rig {
  struct caller final : synod::sharded<Machine> {
    explicit caller(sharding::shard_calls& to) : synod::sharded<Machine>(to) {}
  };

  rig_for() { configure({}); }
  ~rig_for() { kill_all(); }

  void configure(Machine const& initial, synod::transaction_limits const& limits = {}) {
    for (auto& [id, each] : hosts) {
      each.options.transactions = limits;
      each.make_state = sharding::shard_factory(initial, limits);
    }
  }
  caller& connect() {
    return callers.emplace_back(sharding::runner_of(client({.servers = "h:21,h:22,h:23"})).calls());
  }
  void start_empty() {
    for (std::size_t const id : {1U, 2U, 3U}) wipe(id);
    start({1, 2, 3});
  }
  int reports_of(std::string const& part) const {
    int count = 0;
    for (auto at = events.find(part); at != events.npos; at = events.find(part, at + 1)) ++count;
    return count;
  }
  std::string restore_error(synod::era_options const& next_era = {}) {
    try {
      synod::restore(connect(), file, next_era);
    } catch (synod::service_error const& failure) {
      return failure.what();
    }
    return "";
  }

  std::deque<caller> callers;
  caller& service = connect();
  synod::test::scratch_directory directory;
  std::string file = directory / "backup";
};
using store_rig = rig_for<machine>;
using dispenser_rig = rig_for<dispenser>;

machine store_with_values_up_to(std::uint32_t bytes) {
  co::store_machine store;
  store.max_value_bytes = bytes;
  return {{}, {store}};
}
std::uint64_t limit_of(auto const& service, std::string const& name) {
  auto const all = synod::list_limits(service).value();
  auto const found = std::ranges::find(all, name, &synod::limit_info::name);
  return found != all.end() ? found->value : 0;
}

TEST_CASE_METHOD(store_rig, "sharded history: another initial state changes no outcome",
                 "[shard_initial_state_is_local]") {
  configure(store_with_values_up_to(100));
  GENERATE(false, true) ? start({1, 2, 3}) : start({1, 2});
  co::sharded_store const db{service};
  values const accepted{{fake_store::key(0, "a"), std::string(50, 'x')},
                        {fake_store::key(0, "b"), ""}};
  REQUIRE(db.transact([&](co::transaction& tx) {
              for (auto const& each : accepted) tx.put(each.first, each.second);
            }).done());
  CHECK(db.put("rejected", std::string(500, 'x')).status() == call_status::value_too_large);
  CHECK(reports_of("warning") == 0);

  configure(store_with_values_up_to(GENERATE(10U, 1000U)), {.max_operations = 1});
  start({1, 2});
  kill(3);
  CHECK(values_of(db.scan(co::prefix(""))) == accepted);
  CHECK(reports_of("store.max_value_bytes is 100 in the cluster") == 2);
  CHECK(reports_of("transactions.max_operations is 4096 in the cluster") == 2);
  CHECK(reports_of("warning") == 4);
}

TEST_CASE_METHOD(rig_for<limited_dispenser<2>>,
                 "sharded history: another default value changes no outcome") {
  std::uint64_t const snapshot_entries = GENERATE(2U, 1000U);
  for (auto& [id, each] : hosts) each.options.snapshot_entries = snapshot_entries;
  start({1, 2, 3});
  for (std::uint64_t const response : {1U, 2U, 0U})
    REQUIRE(*service.call("a", take_number{}) == response);
  for (auto& [id, each] : hosts) each.make_state = sharding::shard_factory<limited_dispenser<9>>();
  start({1, 2, 3});
  CHECK(*service.call("a", take_number{}) == 0);
  CHECK(reports_of("bootstrapped with another") == 3);
}

TEST_CASE_METHOD(store_rig,
                 "sharded limits: a change survives restarts and reaches joining nodes") {
  std::uint64_t const snapshot_entries = GENERATE(2U, 1000U);
  for (auto& [id, each] : hosts) each.options.snapshot_entries = snapshot_entries;
  start({1, 2, 3});
  caller const node{network(1).calls()};
  CHECK(synod::set_limit(node, "store.max_value_bytes", 20).done());
  CHECK(synod::set_limit(service, "transactions.max_images", 7).done());
  CHECK(synod::set_limit(service, "transactions.max_imgs", 8).status() ==
        call_status::unknown_limit);
  for (int const bad : {-1, 0})
    CHECK(synod::set_limit(service, "transactions.max_images", bad).status() ==
          call_status::limit_out_of_range);
  CHECK(synod::set_limit(service.at(fake_store::key(2)), "store.max_value_bytes", 90).done());

  configure({}, {.max_images = 7});
  start({1, 2, 3, 4});
  service.replace_node(1, "4=h:14").value();
  service.wait_until_balanced({.timeout = seconds(60)}).value();
  start({4});
  world.pass(seconds(10));
  CHECK(limit_of(service.at(key_led_by(4)), "transactions.max_images") == 7);
  CHECK(limit_of(service, "transactions.max_images") == 7);
  CHECK(limit_of(service, "store.max_value_bytes") == 20);
  for (std::uint32_t shard = 0; shard < shards; ++shard)
    CHECK(co::sharded_store{service}.put(fake_store::key(shard), std::string(50, 'x')).done() ==
          (shard == 2));
}

TEST_CASE_METHOD(dispenser_rig, "sharded limits: the advice of a rejection works") {
  configure({}, {.max_image_bytes = 1});
  for (auto& [id, each] : hosts) each.options.max_sessions = 1;
  start({1, 2, 3});
  service.call("a", take_number{}).value();
  caller const& second = connect();
  CHECK(second.call("a", take_number{}).status() == call_status::too_many_sessions);
  CHECK(synod::set_limit(second, "sessions.max_sessions", 1000).done());
  CHECK(second.call("a", take_number{}).done());
  CHECK_THROWS_AS(synod::backup(service, file), synod::service_error);
  CHECK(synod::set_limit(service, "transactions.max_image_bytes", 1000).done());
  CHECK_NOTHROW(synod::backup(service, file));
}

TEST_CASE("sharded limits: a partial change is unknown, and can be repeated",
          "[partial_limit_is_done]") {
  std::set<call_status> seen;
  for (std::uint64_t delay = 0; delay < 8000; delay += 500) {
    dispenser_rig rig;
    for (auto& [id, each] : rig.hosts) each.options.replicas = 1;
    rig.start({1, 2, 3});
    std::string const name = "transactions.max_images";
    std::size_t victim = 0;  // has a shard, but not the first
    for (sharding::group_id shard = 1; shard < dispenser_rig::shards; ++shard) {
      auto const nodes = rig.network(1).map()->nodes_of(shard);
      if (nodes != rig.network(1).map()->nodes_of(0))
        victim = static_cast<std::size_t>(nodes[0].value);
    }
    rig.world.after(synod::microseconds(delay), [&] { rig.kill(victim); });
    auto const outcome = synod::set_limit(rig.service, name, 9, {.timeout = seconds(1)});
    seen.insert(outcome.status());
    rig.world.pass(seconds(1));
    rig.start({victim});
    for (std::uint32_t shard = 0; shard < dispenser_rig::shards && !outcome.unknown(); ++shard)
      CHECK(limit_of(rig.service.at(fake_store::key(shard)), name) == (outcome ? 9 : 2));
    CHECK(synod::set_limit(rig.service, name, 9).done());
    CHECK(limit_of(rig.service, name) == 9);
  }
  CHECK(seen.contains(call_status::unknown));
  CHECK(seen.contains(call_status::shard_unavailable));
}

TEST_CASE_METHOD(dispenser_rig, "sharded upgrade: waits for no absent node") {
  start({1});
  hosts[1].disk->put_record("bootstrap", {});  // as in the directory of an older release
  start({2});
  synod::backup(service, file);
  CHECK(restore_error().empty());
  CHECK(service.call("a", take_number{}).value().has_history_rules);
  CHECK(synod::set_limit(service, "transactions.max_images", 3));
}

TEST_CASE_METHOD(dispenser_rig, "sharded restore: no number is issued twice",
                 "[shard_load_keeps_sessions][shard_load_skips_hooks]") {
  start({1, 2, 3});
  service.call("a", take_number{}).value();
  std::uint64_t const bound = synod::backup(service, file).era_bound;
  issued_number before = service.call("a", take_number{}).value();
  for (std::uint64_t const later : {1000U, 2000U}) {
    start_empty();
    REQUIRE(restore_error({.floor = bound + later}).empty());
    world.pass(seconds(1));
    dispenser::hook_runs = 0;
    start({1, 2, 3});
    issued_number const after = service.call("a", take_number{}).value();
    CHECK(dispenser::hook_runs == 0);
    CHECK(after.number > before.number);
    CHECK(after.index > std::max(before.index, bound + later));
    CHECK(after.session > std::max(before.session, bound + later));
    before = after;
  }
}

TEST_CASE_METHOD(dispenser_rig, "sharded restore: rejects a clock earlier than the backup",
                 "[sharded_restore_ignores_clock]") {
  constexpr std::uint64_t future = 8'000'000'000'000'000;
  start({1, 2, 3});
  std::uint64_t const bound = synod::backup(service, file).era_bound;
  CHECK(restore_error({.floor = bound}).ends_with("must be above " + std::to_string(bound)));
  REQUIRE(restore_error({.floor = future}).empty());
  file += "2";
  CHECK(synod::backup(service, file).era_bound > future);
  start_empty();
  CHECK(restore_error().find("the clock is earlier") != std::string::npos);
  REQUIRE(restore_error({.floor = future + 1000}).empty());
  CHECK(connect().call("a", take_number{}).value().number == future + 1001);
}

TEST_CASE_METHOD(store_rig, "sharded restore: a client that outlives it is told") {
  start({1, 2, 3});
  co::sharded_store const db{service};
  std::vector<synod::lease_id> leases;
  auto const grant_everywhere = [&] {
    for (std::uint32_t shard = 0; shard < shards; ++shard)
      leases.push_back(
          service.at(fake_store::key(shard)).call(synod::grant_lease{seconds(600)}).value());
  };
  grant_everywhere();
  synod::backup(service, file);
  grant_everywhere();
  auto const changes = db.watch({"a"}).value();
  if (GENERATE(false, true)) {
    db.put("a", "lost").value();
    changes.next().value();
  }
  auto const ending = std::make_shared<call_status>(call_status::done);
  changes.next({}, [ending](auto const& batch) { *ending = batch.status(); });
  start_empty();
  REQUIRE(restore_error().empty());
  world.pass(seconds(3));
  CHECK(*ending == call_status::compacted);
  CHECK(service.at(fake_store::key(0)).call(synod::renew_lease{leases[0]}).status() ==
        call_status::lease_expired);
  grant_everywhere();
  CHECK(std::set(leases.begin(), leases.end()).size() == leases.size());
}

TEST_CASE_METHOD(dispenser_rig, "sharded client: leaves its cluster only for a restore of it",
                 "[clients_mix_clusters]") {
  start({1, 2, 3});
  service.call("a", take_number{}).value();
  synod::backup(service, file);
  std::string const own = std::exchange(file, file + "-other");

  start_empty();
  CHECK(service.call("a", take_number{}).not_done());
  CHECK(
      has_reported("it belongs to another cluster than the one that this client has used at h:2"));
  synod::backup(connect(), file);
  start_empty();
  REQUIRE(restore_error().empty());
  CHECK(service.call("a", take_number{}).not_done());

  file = own;
  bool const awaits_restore = GENERATE(false, true);
  for (auto& [id, each] : hosts) each.options.awaits_restore = awaits_restore;
  start_empty();
  REQUIRE(restore_error().empty());
  start({1, 2, 3});
  CHECK(service.call("a", take_number{}).done());
}

TEST_CASE_METHOD(store_rig, "sharded restore: clients cannot use the shards that await it") {
  start({1, 2, 3});
  co::sharded_store const db{service};
  db.put("a", "kept").value();
  synod::backup(service, file);
  for (auto& [id, each] : hosts) each.options.awaits_restore = true;
  start_empty();
  reset_clients();
  world.pass(seconds(3));
  CHECK(db.put("a", "early").status() == call_status::shard_unavailable);
  CHECK(db.get("a").not_done());
  CHECK(synod::set_limit(service, "store.max_depth", 3).status() ==
        call_status::limit_out_of_range);
  auto const write_all = [](co::transaction& tx) {
    for (std::uint32_t shard = 0; shard < shards; ++shard) tx.put(fake_store::key(shard), "early");
  };
  CHECK(db.transact(write_all).not_done());
  if (GENERATE(false, true)) {
    REQUIRE(restore_error().empty());
    CHECK(db.get("a")->value().value == "kept");
  } else {
    REQUIRE(synod::set_limit(service, "shard.awaits_restore", 0));
  }
  CHECK(db.put("a", "new"));
  CHECK(reports_of("warning") == 0);
}

TEST_CASE_METHOD(rig_for<synod::test::flag_board>, "sharded restore: wakes the queries that wait",
                 "[shard_load_wakes_nobody]") {
  start({1, 2, 3});
  service.call("a", synod::test::raise_flag{"a"}).value();
  synod::backup(service, file);
  start_empty();
  reset_clients();
  auto const has_seen = std::make_shared<bool>(false);
  service.call("a", synod::test::await_flag{"a"},
               [has_seen](auto const& flag) { *has_seen = flag.done(); });
  world.pass(seconds(3));
  REQUIRE(restore_error().empty());
  world.pass(synod::milliseconds(100));
  CHECK(*has_seen);
}

}  // namespace
}  // namespace kv_test
// NOLINTEND(bugprone-chained-comparison)
