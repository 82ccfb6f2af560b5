// SPDX-License-Identifier: BSL-1.0
#include "apps/demo/sharded/scenario.hpp"

#include <functional>
#include <future>
#include <memory>
#include <numeric>
#include <stdexcept>

#include "apps/demo/screen.hpp"
#include "apps/demo/sharded/nodes.hpp"
#include "apps/demo/sharded/tellers.hpp"
#include "synod/sharded_client.hpp"

namespace demo::sharded {
namespace {

// A phase lasts until it has reached these and no replica moves, so a slow host only takes longer.
constexpr double min_phase_seconds = 3.5;
constexpr std::uint64_t min_transfers = 5 * teller_count;
constexpr std::uint64_t min_audits = 3;
constexpr int max_phase_seconds = 120;
constexpr std::chrono::milliseconds sample_interval{50};
constexpr std::uint64_t victim = 2;

void require(bool holds, std::string const& otherwise) {
  if (!holds) throw std::runtime_error{otherwise};
}

template <class Call>
auto on_every_account(auto... arguments) {
  std::vector<synod::keyed_call<Call>> calls;
  calls.reserve(account_count);
  for (std::size_t i = 0; i < account_count; ++i)
    calls.push_back(synod::on(account(i), Call{account(i), arguments...}));
  return calls;
}

class scenario {
 public:
  explicit scenario(std::string const& folder) : nodes_(folder) {}

  history run() {
    try {
      open_accounts();
      run_phase("three nodes", [] {});
      for (std::uint64_t id = initial_nodes + 1; id <= node_count; ++id) add(id);
      kill_and_drain(victim);
      verify_balances();
    } catch (std::runtime_error const& failure) {
      seen_.failure = failure.what();
    }
    seen_.calls = tellers_.counts();
    return seen_;
  }

 private:
  void check() {
    require(interrupted() == 0, "interrupted");
    require(tellers_.counts().wrong_audits == 0, "an audit read a wrong total");
    nodes_.check();
  }

  /// Calls `start(options, callback)` and waits for the value, watching for signals and crashes.
  template <class Value>
  Value await(std::string const& what, auto const& start) {
    auto const promise = std::make_shared<std::promise<synod::reply<Value>>>();
    auto future = promise->get_future();
    start(synod::call_options{.timeout = std::chrono::seconds(max_phase_seconds)},
          [promise](synod::reply<Value> const& response) { promise->set_value(response); });
    while (future.wait_for(sample_interval) != std::future_status::ready) check();
    auto const response = future.get();
    require(response.done(), what + ": " + response.what());
    return response.value();
  }
  std::vector<std::int64_t> transact(std::string const& what, auto const& calls) {
    return await<std::vector<std::int64_t>>(
        what, [&](auto const&... rest) { bank_.transact(calls, rest...); });
  }
  synod::cluster_status status() {
    return await<synod::cluster_status>("status",
                                        [&](auto const&... rest) { bank_.status(rest...); });
  }

  void open_accounts() {
    screen_.event("bank: " + grouped(account_count) + " accounts on " + grouped(shard_count) +
                  " shards hold " + grouped(expected_total) + "; " + grouped(teller_count) +
                  " tellers transfer, an auditor reads the total");
    auto const initial = status();
    transact("opening the accounts", on_every_account<banking::credit>(opening_balance));
    clock_ = {};
    record(initial);
    tellers_.start();
  }

  void add(std::uint64_t id) {
    std::string const name = "node " + std::to_string(id);
    run_phase(name + " joins", [&] {
      std::string const entry = nodes_.start_joining(id);
      await<void>("add_node", [&](auto const&... rest) { bank_.add_node(entry, rest...); });
    });
    phase const& joined = seen_.phases.back();
    require(joined.moved() != 0, "no replica moved to " + name);
    require(joined.moved() == joined.last.map.replicas_on(id), "replicas moved between old nodes");
  }

  void kill_and_drain(std::uint64_t id) {
    std::string const name = "node " + std::to_string(id);
    dead_node_ = id;
    run_phase(name + " is killed", [&] { nodes_.kill(id); });
    run_phase(name + " is drained", [&] {
      await<void>("drain_node", [&](auto const&... rest) { bank_.drain_node(id, rest...); });
    });
    phase const& drained = seen_.phases.back();
    require(drained.last.map.replicas_on(id) == 0 &&
                drained.moved() == drained.first.map.replicas_on(id),
            "the replicas that moved are not those of " + name);
  }

  void run_phase(std::string const& name, std::function<void()> const& begin) {
    phase& now = seen_.phases.emplace_back(
        phase{name, seen_.samples.back(), seen_.samples.back(), dead_node_});
    screen_.event(fixed(now.first.at, 1) + " s  " + name);
    begin();
    while (!observe(now)) std::this_thread::sleep_for(sample_interval);
    screen_.event("  " + progress(now));
  }

  /// Returns whether the phase is complete.
  bool observe(phase& now) {
    check();
    auto const cluster = status();
    now.last = record(cluster);
    show(now.last);
    double const elapsed = now.last.at - now.first.at;
    require(elapsed < max_phase_seconds, "'" + now.name + "' timed out after " + progress(now));
    return elapsed >= min_phase_seconds && cluster.is_balanced &&
           now.transfers() >= min_transfers && now.audits() >= min_audits;
  }

  static std::string progress(phase const& now) {
    return grouped(now.transfers()) + " transfers, " + grouped(now.audits()) + " audits, " +
           grouped(now.moved()) + " replicas moved";
  }

  sample const& record(synod::cluster_status const& cluster) {
    placement map;
    for (auto const& shard : cluster.shards) map.shards.push_back(shard.nodes);
    return seen_.samples.emplace_back(sample{clock_.seconds(), tellers_.counts(), std::move(map)});
  }

  void show(sample const& now) {
    std::string line = "  replicas";
    for (std::uint64_t id = 1; id <= node_count; ++id) {
      line += " [" + grouped(id) + (id == dead_node_ ? " down: " : ": ") +
              grouped(now.map.replicas_on(id)) + "]";
    }
    screen_.status(synod::instant{static_cast<std::uint64_t>(now.at * 1e9)},
                   line + "  transfers " + grouped(now.calls.transfers));
  }

  /// The total alone would miss a transfer that was lost or applied twice.
  void verify_balances() {
    auto const& expected = tellers_.finish();
    check();
    auto const found = transact("reading the balances", on_every_account<banking::balance_of>());
    require(std::reduce(found.begin(), found.end()) == expected_total, "the final total is wrong");
    for (std::size_t i = 0; i < account_count; ++i) {
      require(found.at(i) >= 0, account(i) + " is overdrawn");
      if (!expected[i]) continue;
      require(found[i] == *expected[i], account(i) + " does not match the committed transfers");
      ++seen_.balances_verified;
    }
    require(seen_.balances_verified > account_count / 2,
            "too many transfers have unknown outcomes");
  }

  nodes nodes_;
  synod::sharded_client<banking::sharded_accounts> bank_{synod::client_options{
      .servers = nodes_.servers(), .call_timeout = synod::seconds(30), .events = {}}};
  tellers tellers_{bank_};
  screen screen_;
  stopwatch clock_;
  history seen_;
  std::uint64_t dead_node_ = 0;
};

}  // namespace

history run_scenario(std::string const& folder) { return scenario{folder}.run(); }

}  // namespace demo::sharded
