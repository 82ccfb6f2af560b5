// SPDX-License-Identifier: BSL-1.0
// Runs the `coordination_check` on one shard, and the store's transactions across the shards.
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <type_traits>

#include "synod/shard/store.hpp"
#include "tests/runtime/sim/coordination_check.hpp"
#include "tests/runtime/sim/shard/oracle.hpp"

namespace synod::test::shard_sim {

class coordination_users {
 public:
  struct shard_caller {
    shard_process* process;
    bank_client* bank;

    template <class Call>
    void send(Call const& call, auto const& then) const {
      using response = answer_of<coordinated_bank, Call>;
      if (!process->is_alive()) return;
      bank->at(coordination_check<shard_caller>::name)
          .submit(call, [then, &sim = process->sim()](reply<response> const& said) {
            if (!said.done()) return;
            if constexpr (std::is_void_v<response>) {
              sim.after({}, [then] { then(true); });
            } else {
              sim.after({}, [then, value = *said] { then(value); });
            }
          });
    }
  };
  using check = coordination_check<shard_caller>;

  explicit coordination_users(shard_world& in) : world_(in) {}

  void use_any(shard_caller const& via) {
    // A node that crashes is destroyed, and would leak the operations that are under way.
    if (via.process->node) return;
    world_.one_in(4) ? transfer(*via.bank) : check_.use_any(via);
  }
  void use_locks(shard_caller const& via) {
    check_.challenge(via);
    check_.hold_new_lock(via);
  }
  /// A forced shard may also lose its part of a transaction.
  void begin_era() {
    check_.begin_era();
    may_be_torn_ = true;
  }
  /// After healing. It also shows that an upgrade has taken effect.
  bool await_progress(cluster_oracle& oracle, shard_caller const& via) {
    return oracle.await(seconds(30), [&, healed = world_.now()] {
      std::string missing = check_.probe(via, healed);
      world_.pass(milliseconds(200));
      return missing;
    });
  }
  /// In a new era, while earlier holders may remain.
  void await_lock(shard_caller const& via) {
    for (instant const began = world_.now();
         !world_.is_decided() && !check_.probe_lock(via, began).empty();
         world_.pass(milliseconds(200))) {
      if (world_.now() > began + seconds(60)) return world_.violate("locks: the wait never ends");
    }
  }

 private:
  /// The balances add up to zero.
  void transfer(bank_client& bank) {
    std::size_t const from = world_.below(3);
    auto const move_one = [this, from](auto& tx) {
      std::array<std::string, 3> const keys{"a", "b", "c"};
      std::array<int, 3> held{};
      for (std::size_t n = 0; n < keys.size(); ++n)
        held[n] = std::stoi(tx.get(keys[n]).value_or("0"));
      if (held[0] + held[1] + held[2] != 0 && !may_be_torn_)
        world_.violate("store: a transaction reads an inconsistent state");
      std::size_t const to = (from + 1) % keys.size();
      tx.put(keys[from], std::to_string(held[from] - 1));
      tx.put(keys[to], std::to_string(held[to] + 1));
    };
    coordination::sharded_store{bank}.transact(move_one, {world_.up_to(seconds(10))},
                                               [this](reply<void> const& outcome) {
                                                 if (outcome)
                                                   world_.count("done: transaction of the store");
                                               });
  }

  shard_world& world_;
  check check_{world_, [this](std::string const& what) { world_.violate(what); }};
  bool may_be_torn_ = false;
};

}  // namespace synod::test::shard_sim
