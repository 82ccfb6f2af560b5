// SPDX-License-Identifier: BSL-1.0
// Random queue calls, with invariants that recompute the machine's indexes by brute force.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "synod/coordination/queue_machine.hpp"
#include "synod/simulate.hpp"
#include "tests/support/catch.hpp"

namespace queue_simulation_test {

namespace calls = synod::coordination::queue_calls;
using synod::coordination::queue_machine;

struct step {
  std::uint64_t seed = 0;
};

/// A generator cannot guess receipts, so each step derives a call from its seed and the state. It
/// returns a hash of the response, which the simulator compares across replicas and retries.
struct driver {
  using calls = synod::calls<step>;
  static constexpr bool snapshot_by_copy = true;
  synod::with_leases<queue_machine> inner{
      .machine = {{.max_operations = 4,
                   .producer_ttl = synod::seconds(2),
                   .defaults = {.max_messages = 12, .max_deliveries = 2}}}};

  std::uint64_t apply(synod::context const& in, step const& next);
  std::optional<synod::instant> next_deadline() const {
    return synod::detail::first_deadline(inner);
  }
  void expire(synod::context const& in) { synod::detail::run_expiry(inner, in); }
};

struct random_call {
  synod::with_leases<queue_machine>& inner;
  synod::context in;
  synod::splitmix64 random;
  std::string topic = random.below(5) != 0 ? "t" : "u";
  std::string group = random.below(3) != 0 ? "g" : "h";
  synod::lease_id lease{1 + random.below(3)};
  std::uint64_t request = random.below(3);
  synod::duration time = synod::milliseconds(200 * random.below(3));
  bool coin = random.below(2) == 0;

  std::uint64_t run(auto const& call) {
    auto const response = synod::detail::run_command(inner, in, call);
    if constexpr (requires { *response; }) {
      if (response.done()) return synod::fingerprint(*response);
    }
    return static_cast<std::uint64_t>(response.status());
  }
  std::vector<calls::outgoing> messages() {
    std::vector<calls::outgoing> all(coin ? 1 : 3, {topic});
    for (auto& one : all) one.key.assign(static_cast<std::size_t>(random.below(3)), 'k');
    return all;
  }
  std::vector<calls::receipt> receipts() {
    std::vector<calls::receipt> all;
    for (auto const& [id, open] : inner.machine->receives.open) {
      for (std::uint64_t const offset : open.offsets) {  // some are stale
        if (random.below(3) == 0) all.push_back({{id.first}, id.second, open.ticket, offset});
      }
    }
    return all;
  }
  std::uint64_t resolve() {
    auto const dead = inner.machine->query(calls::list_dead_letters{topic, group});
    return run(calls::resolve_dead_letters{
        topic, group, {dead && !dead->empty() ? dead->front().offset : 0}, coin});
  }
  std::uint64_t administer() {
    using std::chrono::milliseconds;
    switch (random.below(11)) {
      case 0: return run(calls::delete_topic{topic});
      case 1: return run(calls::delete_group{topic, group});
      case 2: return run(synod::revoke_lease{lease});
      case 3:
      case 4: return run(calls::open_producer{"p"});
      case 5: return run(calls::purge{topic, coin ? group : ""});
      case 6: return run(calls::measure_lag{topic});
      case 7:
        return run(calls::set_backoff{topic, {milliseconds(100 * request), milliseconds(300)}});
      default:
        return run(calls::configure_topic{
            topic,
            {12, 2000, milliseconds(300), random.below(4), coin,
             milliseconds(100 * random.below(2)), milliseconds(900 * random.below(2))},
            static_cast<std::uint32_t>(coin ? 0 : random.below(128))});
    }
  }
  std::uint64_t any() {
    run(synod::grant_lease{synod::seconds(1), lease});
    switch (random.below(14)) {
      case 0: return run(calls::settle{{}, messages(), time});
      case 1: return run(calls::settle{receipts(), messages()});
      case 2:
        return run(calls::produce_in_sequence{"p", inner.machine->producers.last_epoch, request,
                                              messages()});
      case 3:
      case 4: return run(calls::acknowledge{receipts()});
      case 5: return run(calls::nack{receipts(), time, request == 0, "why"});
      case 6: return run(calls::extend{receipts(), time});
      case 7: return run(calls::withdraw{lease, request});
      case 8: return resolve();
      case 9: return administer();
      case 10: return run(calls::release{receipts(), time});
      default:
        if (group == "g" && request == 0) run(calls::create_group{topic, group});
        return run(calls::receive{lease, request, topic, group, 1 + random.below(3), time, coin,
                                  true, coin ? in.now.ns : 0});
    }
  }
};

std::uint64_t driver::apply(synod::context const& in, step const& next) {
  return random_call{inner, in, synod::splitmix64{next.seed}}.any();
}

std::string group_fault(synod::detail::queue_topic const& topic,
                        synod::detail::queue_extras const& extras,
                        synod::detail::queue_group const& group, std::uint64_t skipped) {
  std::map<std::string, int> active;
  for (auto const& [offset, record] : topic.records) {
    int const is_active = group.backlog.ready.contains(offset) + group.holds.contains(offset);
    int const is_pending = is_active + group.backlog.by_key.contains({record.key, offset});
    if (is_pending + group.dead.contains(offset) + group.done.contains(offset) +
            extras.due_at.contains(offset) !=
        1)
      return "a message is not in exactly one state";
    if (is_pending != 0 && !record.key.empty()) active[record.key] += is_active;
  }
  for (auto const& each : active) {
    if (each.second != 1) return "a key does not have exactly one active message";
  }
  if (group.backlog.ready.size() + group.holds.size() + group.backlog.by_key.size() -
          active.size() + group.dead.size() + extras.due_at.size() + group.acknowledged +
          group.dropped + group.missed !=
      topic.produced - skipped)
    return "a message is unaccounted for";
  if (!group.waiters.empty() && !group.backlog.ready.empty()) return "a waiter was not served";
  for (auto const& each : group.holds) {
    if (each.second.deadline.ns < topic.scheduled) return "a deadline is not scheduled";
  }
  return "";
}

std::string retention_fault(synod::detail::queue_topic const& topic,
                            synod::detail::queue_extras const& extras,
                            synod::detail::queue_details const& details) {
  std::uint64_t pending = 0;
  std::uint64_t bytes = 0;
  std::uint64_t indexed = 0;
  for (auto const& each : extras.returned) {
    if (!topic.records.contains(each.first)) return "retention remembers a removed message";
  }
  for (auto const& each : extras.due_at) {
    if (each.second.ns < topic.scheduled || !topic.records.contains(each.first))
      return "a delay is not scheduled";
  }
  for (auto const& [offset, record] : topic.records) {
    bytes += 80 + record.key.size();
    indexed += record.key.empty() ? 32 : 96 + record.key.size();
    auto const late = details.starts.find(offset);
    bool is_watched = late != details.starts.end()
                          ? details.by_start.contains({late->second.ns, offset})
                          : offset >= extras.drop_from;
    is_watched |= extras.returned.contains(offset);
    if (late != details.starts.end() && extras.due_at.contains(offset))
      pending += 80 + record.key.size();
    for (auto const& each : topic.groups) is_watched |= each.second.is_in_flight(offset);
    if (!is_watched) return "retention has lost sight of a message";
    bool is_needed = topic.groups.empty();
    for (auto const& each : topic.groups) is_needed |= !each.second.done.contains(offset);
    if (!is_needed && offset < topic.sweep_from) return "a message will never be removed";
  }
  for (auto const& each : details.starts) {
    if (!topic.records.contains(each.first)) return "a removed message keeps its start";
  }
  for (auto const& each : details.failures) {
    if (!topic.records.contains(each.first.first)) return "a removed message keeps its failure";
  }
  // Retention spares both those in flight and delayed ones, which together may exceed the limit.
  std::uint64_t const most = std::max(topic.records.size() - details.starts.size(),  //
                                      extras.due_at.size());
  return bytes == topic.bytes && indexed == extras.index_bytes &&
                 pending == details.pending_bytes && most <= 12
             ? ""
             : "the topic's size is wrong";
}

std::string fault(driver const& state) {
  queue_machine const& machine = state.inner.machine.state;
  std::map<synod::detail::receive_id, std::uint64_t> expected;
  for (auto const& [name, topic] : machine.topics) {
    auto const* const more = machine.extras_of(name);
    synod::detail::queue_extras const extras =
        more != nullptr ? *more : synod::detail::queue_extras{};
    auto const* const newer = machine.details_of(name);
    auto const details = newer != nullptr ? *newer : synod::detail::queue_details{};
    if (auto wrong = retention_fault(topic, extras, details); !wrong.empty()) return wrong;
    for (auto const& [group_name, group] : topic.groups) {
      if (auto wrong = group_fault(topic, extras, group, machine.offset_gaps.skipped_in(name));
          !wrong.empty())
        return wrong;
      if (group_name == "h" && group.missed != 0) return "a receive has created a late group";
      for (auto const& each : group.waiters) expected[each.second] = 0;
      for (auto const& each : group.holds) {
        if (!each.second.is_delay()) ++expected[each.second.by];
      }
    }
  }
  std::map<synod::detail::receive_id, std::uint64_t> actual;
  std::uint64_t held = 0;
  for (auto const& [id, open] : machine.receives.open) {
    if (!state.inner.leases->contains({id.first})) return "a receive outlived its lease";
    held += actual[id] = open.held;
  }
  return actual == expected && held == machine.receives.held ? "" : "receives and groups disagree";
}

void search(std::uint64_t seeds) {
  driver alone;  // far more steps than a simulated run has
  for (std::uint64_t n = 0; n < 2000 * seeds; ++n) {
    synod::context const in{{n}, {synod::milliseconds(10 * n).ns}, {}};
    std::set<std::uint64_t> pending;
    if (auto const* const more = alone.inner.machine->extras_of("t");
        more != nullptr && alone.inner.machine->details_of("t") != nullptr) {
      for (auto const& [offset, due] : more->due_at) {
        if (in.now < due) pending.insert(offset);
      }
    }
    alone.expire(in);
    for (std::uint64_t const offset : pending) {
      if (!alone.inner.machine->topics.find("t")->second.records.contains(offset))
        FAIL("step " << n << ": a message is dropped before it is due");
    }
    alone.apply(in, {n});
    if (std::string const wrong = fault(alone); !wrong.empty()) FAIL("step " << n << ": " << wrong);
  }
  CHECK(synod::simulate<driver>(
      seeds, [](synod::splitmix64& random) { return step{random()}; }, fault));
}

TEST_CASE("queue: invariants hold under all faults", "[queue_ignores_keys]") { search(3); }
TEST_CASE("queue: invariants, many seeds", "[.search]") { search(100); }

}  // namespace queue_simulation_test
