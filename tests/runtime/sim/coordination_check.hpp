// SPDX-License-Identifier: BSL-1.0
// Uses the lock, the store, a queue, a counter and the registry of one log, and checks the
// responses. It outlives recoveries.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "synod/coordination/counter_machine.hpp"
#include "synod/coordination/lock_machine.hpp"
#include "synod/coordination/queue_machine.hpp"
#include "synod/coordination/registry_machine.hpp"
#include "synod/coordination/store_machine.hpp"
#include "synod/sim/detail/node_world.hpp"

namespace synod::test {

/// A `Caller` is cheap to copy. Its `send(call, then)` calls `then(response)` in a later event, if
/// the call is done and not rejected. So each use ends at its first failure. No lease is renewed.
template <class Caller>
class coordination_check {
 public:
  coordination_check(detail::node_sim::world& sim, std::function<void(std::string const&)> violate)
      : sim_(sim), violate_(std::move(violate)) {}

  void use_any(Caller const& via) {
    duration const ttl = milliseconds(200 + sim_.below(1500));
    challenge(via);
    switch (sim_.below(9)) {
      case 0: return put(via);
      case 1: return add(via);
      case 2: return read(via);
      case 3: return produce(via);
      case 4: return consume(via, ttl, sim_.one_in(3));
      case 5: return attach(via, ttl);
      case 6: return hold_new_lock(via);
      default: return contend(via, ttl);
    }
  }
  /// Takes a lock that nobody else wants until the next era, and keeps it for the longest TTL.
  void hold_new_lock(Caller const& via) {
    try_lock(via, std::to_string(++lock_names_), longest_ttl);
  }
  /// Requests the locks whose holders belong to an earlier era, and still rely on them.
  void challenge(Caller const& via) {
    for (auto const& [lock, holder] : holders_) {
      if (holder.era != era_ && sim_.now() < holder.until && sim_.one_in(2))
        try_lock(via, lock, milliseconds(500));
    }
  }
  /// A recovery may lose any write, but no number is issued again.
  void begin_era() {
    ++era_;
    known_ = {};
  }

  /// After the faults. Returns what is still missing since `healed`, and asks for it.
  std::string probe_lock(Caller const& via, instant healed) {
    if (last_grant_ >= healed) return {};
    challenge(via);
    contend(via, longest_ttl);
    return "locks: nobody gets the lock";
  }
  std::string probe(Caller const& via, instant healed) {
    if (last_grant_ < healed) return probe_lock(via, healed);
    if (!known_.undelivered.empty())
      return consume(via, seconds(5), false), "queue: a message is never delivered";
    if (last_found_empty_ >= healed) return {};
    find(via, "lease/", [this, began = sim_.now()](std::size_t keys, std::size_t instances) {
      if (keys + instances == 0) last_found_empty_ = std::max(last_found_empty_, began);
    });
    return "leases: a key or an instance outlasts its lease";
  }

  /// Of the lock, key, topic, counter and service.
  static constexpr char const* name = "name";
  static constexpr std::array outcomes{
      "seen: a lock is granted",        "seen: a watch reports a put",
      "seen: a counter is read",        "seen: a message is acknowledged",
      "seen: a message is redelivered", "seen: an instance is listed"};

 private:
  struct issued_numbers {
    char const* name;
    std::uint64_t newest = 0;
    std::set<std::uint64_t> all{};
  };
  struct lock_holder {
    lease_id lease{};
    std::size_t era = 0;
    instant until{};
  };
  /// From the responses of this era.
  struct known_state {
    std::int64_t revision = 0;
    std::set<std::int64_t> replaced_revisions;
    std::set<std::int64_t> counts;
    std::set<std::uint64_t> undelivered;
    std::set<std::uint64_t> acknowledged;
  };

  static constexpr duration longest_ttl = seconds(5);  // the `max_ttl` of the simulated locks

  /// `earlier` was the newest when the call began.
  void check_issued(issued_numbers& numbers, auto number, std::uint64_t earlier) {
    auto const value = static_cast<std::uint64_t>(number);
    if (value <= earlier || !numbers.all.insert(value).second)
      violate_(numbers.name + (" " + std::to_string(value)) + " is issued again, or out of order");
    numbers.newest = std::max(numbers.newest, value);
  }

  void contend(Caller const& via, duration ttl) {
    namespace calls = coordination::lock_calls;
    via.send(grant_lease{ttl}, [=, this, era = era_, began = sim_.now()](lease_id lease) {
      auto const hold = [=, this, earlier = tokens_.newest](std::uint64_t token) {
        sim_.count("seen: a lock is granted");
        check_issued(tokens_, token, earlier);
        check_exclusion(name, {lease, era, safe_end(began, ttl)});
        last_grant_ = std::max(last_grant_, began);
        sim_.after(sim_.up_to(seconds(1)), [=, this] { use_token(via, lease, token); });
      };
      via.send(calls::acquire{.lease = lease, .request = 1, .name = name},
               [=](std::optional<std::uint64_t> token) {
                 token ? hold(*token) : via.send(calls::await_grant{lease, 1}, hold);
               });
    });
  }
  void try_lock(Caller const& via, std::string const& lock, duration ttl) {
    via.send(grant_lease{ttl}, [=, this, era = era_, began = sim_.now()](lease_id lease) {
      via.send(
          coordination::lock_calls::acquire{.lease = lease, .name = lock, .max_wait = duration{}},
          [=, this](auto const&) { check_exclusion(lock, {lease, era, safe_end(began, ttl)}); });
    });
  }
  /// As `is_held` decides.
  static instant safe_end(instant requested, duration ttl) {
    return requested + duration{ttl.ns - ttl.ns / 10};
  }
  /// Whatever a recovery has forgotten. TTLs promise that only while the clocks are right.
  void check_exclusion(std::string const& lock, lock_holder const& next) {
    if (next.until <= sim_.now() || sim_.outcome().counts.contains("fault: clock skew")) return;
    if (instant const until = std::exchange(holders_[lock], next).until; sim_.now() < until) {
      violate_("locks: '" + lock + "' has a second holder at " +
               std::to_string(sim_.now().ns / 1'000'000) +
               " ms, within the TTL of the first, which ends at " +
               std::to_string(until.ns / 1'000'000));
    }
  }
  void use_token(Caller const& via, lease_id lease, std::uint64_t token) {
    namespace calls = coordination::lock_calls;
    via.send(calls::check_token{{name, token}}, [=, this, successor = tokens_.newest](auto const&) {
      if (successor > token) violate_("token " + std::to_string(token) + " outlasts its successor");
      if (sim_.one_in(2)) return;
      if (holders_[name].lease == lease) holders_.erase(name);
      via.send(calls::release{lease, {name, token}}, [](auto const&) {});
    });
  }

  void put(Caller const& via) {
    using coordination::store_result;
    via.send(coordination::store_calls::put{.key = name, .prev_kv = true},
             [=, this, era = era_, earlier = revisions_.newest](store_result const& done) {
               check_issued(revisions_, done.revision, earlier);
               if (era != era_) return;
               known_.revision = std::max(known_.revision, done.revision);
               std::int64_t const replaced = done.items.empty() ? 0 : done.items[0].mod_revision;
               if (!known_.replaced_revisions.insert(replaced).second)
                 violate_("store: two puts replace revision " + std::to_string(replaced));
               watch(via, done.revision);
             });
  }
  void watch(Caller const& via, std::int64_t after) {
    namespace calls = coordination::store_calls;
    via.send(calls::watch{{name}, {after + 1}, calls::watch_mode::wait, true},
             [=, this](calls::watch_page const& page) {
               if (page.events.empty()) return;
               sim_.count("seen: a watch reports a put");
               auto const& previous = page.events[0].previous;
               if (!previous || previous->mod_revision != after)
                 violate_("store: a watch skips the put after " + std::to_string(after));
             });
  }
  void add(Caller const& via) {
    ++additions_;
    via.send(coordination::counter_calls::add{name}, [this, era = era_, earlier = versions_.newest](
                                                         coordination::counter_change done) {
      check_issued(versions_, done.version, earlier);
      if (done.value > additions_ || (era == era_ && !known_.counts.insert(done.value).second))
        violate_("counter: an addition yields " + std::to_string(done.value));
    });
  }
  void read(Caller const& via) {
    via.send(coordination::store_calls::range{{name}},
             [this, era = era_, least = known_.revision](coordination::store_result const& found) {
               if (era == era_ && (found.items.empty() ? 0 : found.items[0].mod_revision) < least)
                 violate_("store: a read misses revision " + std::to_string(least));
             });
    std::int64_t const least = known_.counts.empty() ? 0 : *known_.counts.rbegin();
    via.send(coordination::counter_calls::get{name},
             [=, this, era = era_](coordination::counter_value found) {
               if (least != 0) sim_.count("seen: a counter is read");
               if (era == era_ && found.value < least)
                 violate_("counter: a read misses an addition");
             });
  }

  void produce(Caller const& via) {
    std::string const body = std::to_string(++messages_);
    via.send(
        coordination::queue_calls::settle{.produce = {{name, "", body}}},
        [=, this, era = era_, earlier = offsets_.newest](std::vector<std::uint64_t> const& at) {
          check_issued(offsets_, at.at(0), earlier);
          // A consumer may have been faster.
          if (check_message(at[0], body) && era == era_) known_.undelivered.insert(at[0]);
        });
  }
  void consume(Caller const& via, duration ttl, bool abandons) {
    namespace calls = coordination::queue_calls;
    via.send(grant_lease{ttl}, [=, this](lease_id lease) {
      calls::receive const request{lease, 1, name, name, 4, {}, false};
      via.send(request, [=, this, era = era_, gone = known_.acknowledged](auto const& messages) {
        if (!messages) return;
        for (coordination::message const& each : *messages) {
          check_message(each.offset, each.body);
          if (era != era_) continue;
          if (each.deliveries > 1) sim_.count("seen: a message is redelivered");
          if (gone.contains(each.offset)) violate_("queue: an acknowledged message returns");
          known_.undelivered.erase(each.offset);
          if (!abandons) acknowledge(via, each.receipt);
        }
      });
    });
  }
  void acknowledge(Caller const& via, coordination::receipt const& receipt) {
    via.send(coordination::queue_calls::acknowledge{{receipt}}, [=, this, era = era_](auto const&) {
      sim_.count("seen: a message is acknowledged");
      if (era == era_ && !known_.acknowledged.insert(receipt.offset).second)
        violate_("queue: a message is acknowledged twice");
    });
  }
  /// True the first time.
  bool check_message(std::uint64_t offset, std::string const& body) {
    auto const [known, is_new] = offset_of_.emplace(body, offset);
    if (known->second != offset || body_at_.emplace(offset, body).first->second != body)
      violate_("queue: message " + body + " shares its offset, or has two");
    return is_new;
  }

  /// A key and an instance exist as long as their lease.
  void attach(Caller const& via, duration ttl) {
    std::string const key = "lease/" + std::to_string(++attachments_) + "/";
    via.send(grant_lease{ttl}, [=, this, era = era_](lease_id lease) {
      auto const check = [=, this](std::size_t keys, std::size_t instances) {
        via.send(describe_lease{lease}, [=, this](auto const&) {
          sim_.count("seen: an instance is listed");
          if (era == era_ && keys + instances != 2)
            violate_("leases: a key or an instance ends before its lease");
        });
      };
      via.send(coordination::store_calls::put{key, "", lease}, [=, this](auto const&) {
        via.send(coordination::registry_calls::add{lease, 1, name, {key}},
                 [=, this](auto const&) { find(via, key, check); });
      });
    });
  }
  /// Counts the keys and the instances with this prefix.
  void find(Caller const& via, std::string const& prefix,
            std::function<void(std::size_t, std::size_t)> const& then) {
    via.send(coordination::store_calls::range{coordination::prefix(prefix)}, [=](auto const& keys) {
      via.send(coordination::registry_calls::list{name}, [=](auto const& listed) {
        auto const has_prefix = [&](auto const& each) { return each.address.starts_with(prefix); };
        then(keys.items.size(),
             static_cast<std::size_t>(std::ranges::count_if(listed.instances, has_prefix)));
      });
    });
  }

  detail::node_sim::world& sim_;
  std::function<void(std::string const&)> violate_;
  issued_numbers tokens_{"token"};
  issued_numbers revisions_{"revision"};
  issued_numbers versions_{"counter version"};
  issued_numbers offsets_{"offset"};
  std::map<std::string, std::uint64_t> offset_of_;
  std::map<std::uint64_t, std::string> body_at_;
  known_state known_;
  std::map<std::string, lock_holder> holders_;
  std::size_t lock_names_ = 0;
  std::size_t era_ = 0;
  std::int64_t additions_ = 0;
  std::size_t messages_ = 0;
  std::size_t attachments_ = 0;
  instant last_grant_;        // when the request began
  instant last_found_empty_;  // likewise
};

}  // namespace synod::test
