// SPDX-License-Identifier: BSL-1.0
// The protocols that are searched, and what a batch of each must have seen.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "synod/paxos.hpp"
#include "synod/quorum/flexible.hpp"
#include "synod/quorum/hierarchy.hpp"
#include "synod/sim.hpp"
#include "synod/sim/detail/simulate_upgrade.hpp"
#include "synod/zab.hpp"
#include "tests/runtime/sim/probed_core.hpp"
#include "tests/toolkit/caspaxos/model.hpp"
#include "tests/toolkit/election/model.hpp"
#include "tests/toolkit/paxos/model.hpp"

namespace synod::test {

struct plain_add {
  std::int64_t amount = 0;
};
struct total {};

/// The machine of the long searches: small, so that the steps of the protocol count.
struct adder {
  using calls = synod::calls<plain_add, total>;
  std::int64_t sum = 0;

  std::int64_t apply(plain_add const& more) { return sum += more.amount; }
  /// Now and then a question is held until the next command.
  blocking<std::int64_t> query(total const&) const {
    if (sum % 8 == 7) return not_yet;
    return sum;
  }
};

struct marked_add {
  std::int64_t amount = 0;
  std::int64_t marks = 0;
};
struct mark {};

/// Its next release: a new call, a new member of a call and of the state, and a new rule.
struct next_adder {
  static constexpr std::uint32_t version = 1;
  using calls = synod::calls<marked_add, total, mark>;
  std::int64_t sum = 0;
  std::int64_t marks = 0;

  std::int64_t apply(context const& in, marked_add const& more) {
    marks += more.marks + in.version;
    return sum += more.amount;
  }
  std::int64_t apply(mark const&) { return ++marks, sum; }
  std::int64_t query(total const&) const { return sum; }
};

/// What its clients are held against. Each answer tells the sums around it, which spares the judge
/// most of the search. Calls that only `next_adder` knows add nothing, and may be refused.
struct adder_model {
  using input = sim_call;
  using output = std::vector<std::byte>;

  std::int64_t sum = 0;

  bool step(input const& asked, std::optional<output> const& answered) {
    sum += amount_in(asked);
    return !tells_sum(asked, answered) || sum_in(*answered) == sum;
  }
  static bool only_looks(input const& asked, std::optional<output> const&) noexcept {
    return amount_in(asked) == 0;
  }
  static transition<adder_model> transition_of(input const& asked,
                                               std::optional<output> const& answered) {
    if (!tells_sum(asked, answered)) return {};
    std::int64_t const after = sum_in(*answered);
    return {adder_model{after - amount_in(asked)}, adder_model{after}};
  }
  std::uint64_t fingerprint() const noexcept { return mix64(static_cast<std::uint64_t>(sum)); }
  friend bool operator==(adder_model const&, adder_model const&) = default;

  std::string text() const { return std::to_string(sum); }
  static std::string text(input const& asked, std::optional<output> const& answered) {
    return text_of_call<adder>(asked.bytes, answered);
  }

 private:
  static std::int64_t amount_in(input const& asked) {
    auto const call = typed_machine<adder>::decode_call<plain_add>(asked.bytes);
    return call ? call->amount : 0;
  }
  static bool tells_sum(input const& asked, std::optional<output> const& answered) {
    return answered && (answered->size() != 1 || asked.is_question || amount_in(asked) != 0);
  }
  static std::int64_t sum_in(output const& answered) {
    auto const said = typed_machine<adder>::decode_answer<total>(answered);
    return said ? *said : -1;  // another's answer
  }
};

struct drawn_calls {
  std::variant<plain_add, total> operator()(splitmix64& random) const {
    if (random.below(3) == 0) return total{};
    return plain_add{1};
  }
};
struct drawn_next_calls {
  std::variant<marked_add, total, mark> operator()(splitmix64& random) const {
    if (random.below(3) == 0) return total{};
    if (random.below(8) != 0) return marked_add{1};
    if (random.below(2) == 0) return marked_add{0, 1};
    return mark{};
  }
};
struct sum_grows {
  bool operator()(auto const& a) const { return a.sum >= 0; }
};

template <class Workload>
struct judged_as_adder : Workload {
  using sequential = adder_model;
  static adder_model sequential_initial() { return {}; }
  judged_as_adder() : Workload({}, {}) {}
  static constexpr std::uint64_t compare_every = 64;
  static constexpr bool judges_histories = true;
};
using adding = judged_as_adder<typed_workload<adder, drawn_calls, sum_grows>>;
using upgrading = judged_as_adder<upgrade_workload<adder, next_adder, drawn_next_calls, sum_grows>>;

// What befalls no group whose program stays the same, and none whose members do so too.
inline constexpr std::uint64_t same_release = without(
    sim_fault::upgrade, sim_fault::rollback, sim_fault::old_newcomer, sim_fault::older_snapshot,
    sim_fault::newer_snapshot, sim_fault::new_level, sim_fault::too_old);
inline constexpr std::uint64_t settled =
    same_release | without(sim_fault::new_members, sim_fault::transfer);

struct simulated_raft : raft::with<option::storage<crashable<memory_log>>> {};

struct raft_under_test {
  using model = raft_model<simulated_raft, adding>;
  static constexpr char const* name = "raft";
  static constexpr sim_demands demands{model::goal, 1, 20, settled, true};
};

struct changing_raft_under_test {
  using model = replica_model<changing_raft_observer<simulated_raft>, upgrading>;
  static constexpr char const* name = "changing-raft";
  static constexpr sim_demands demands{model::goal, 1, 20, 0, true};
};

// Nodes 1 and 4 stand in one place, 2 and 5 in another, the others by themselves; 1 has two votes
// of three there. A majority of the places, each by a majority of its votes.
struct votes_by_place {
  static constexpr auto of(std::span<node_id const> voters) noexcept {
    std::array<grouped, max_group_size> members{};
    for (std::size_t slot = 0; slot < voters.size(); ++slot) {
      std::uint64_t const node = voters[slot].value;
      members[slot] = {static_cast<std::uint32_t>(node % 3), node == 1 ? 2u : 1u};
    }
    return hierarchy::make(std::span<grouped const>{members}.first(voters.size()));
  }
};
struct simulated_raft_by_place
    : raft::with<option::storage<crashable<memory_log>>, option::quorum<votes_by_place>> {};

struct raft_by_place : changing_raft_observer<simulated_raft_by_place> {
  /// The same rule, written a second time.
  static bool is_quorum(std::span<node_id const> voters, std::span<node_id const> agree) {
    int places = 0;
    int won = 0;
    for (std::uint64_t place = 0; place < 3; ++place) {
      auto const votes = [place](std::span<node_id const> nodes) {
        int sum = 0;
        for (node_id const n : nodes) sum += n.value % 3 != place ? 0 : n.value == 1 ? 2 : 1;
        return sum;
      };
      places += votes(voters) > 0 ? 1 : 0;
      won += 2 * votes(agree) > votes(voters) ? 1 : 0;
    }
    return 2 * won > places;
  }
};

struct raft_by_place_under_test {
  using model = replica_model<probed<raft_by_place>, adding>;
  static constexpr char const* name = "raft-by-place";
  static constexpr sim_demands demands{model::goal, 1, 20, same_release, true};
};

/// A chunk of the log takes two or three entries of a client.
struct chunked_raft_under_test : raft_under_test {
  static constexpr char const* name = "chunked-raft";
  static model make() { return model{{}, crashable{memory_log{{}, 64}}}; }
};

// Without what keeps elections quiet.
struct simulated_plain_raft : raft::with<option::storage<crashable<memory_log>>,
                                         option::pre_vote<false>, option::check_quorum<false>> {};

struct plain_raft_under_test {
  using model = replica_model<probed<raft_observer<simulated_plain_raft>>, adding>;
  static constexpr char const* name = "plain-raft";
  static constexpr sim_demands demands{model::goal, 1, 20, settled, true};
};

struct simulated_multi_paxos : synod::paxos::with<option::storage<crashable<memory_log>>> {};

struct multi_paxos_under_test {
  using model = raft_model<simulated_multi_paxos, adding>;
  static constexpr char const* name = "multi-paxos";
  static constexpr sim_demands demands{model::goal, 1, 20, settled, true};
};

struct changing_paxos_under_test {
  using model = replica_model<probed<changing_raft_observer<simulated_multi_paxos>>, adding>;
  static constexpr char const* name = "changing-paxos";
  static constexpr sim_demands demands{model::goal, 1, 20, same_release, true};
};

struct simulated_zab : synod::zab::with<option::storage<crashable<memory_log>>> {};

struct zab_under_test {
  using model = raft_model<simulated_zab, adding>;
  static constexpr char const* name = "zab";
  static constexpr sim_demands demands{model::goal, 1, 20, settled, true};
};

struct changing_zab_under_test {
  using model = replica_model<probed<changing_raft_observer<simulated_zab>>, adding>;
  static constexpr char const* name = "changing-zab";
  static constexpr sim_demands demands{model::goal, 1, 20, same_release, true};
};

// Of more than three nodes the second and the fourth observe. Who must have been heard before a
// node leads, nobody judges.
struct observed_zab : raft_observer<simulated_zab> {
  static constexpr bool pre_vote = false;
  static constexpr bool check_quorum = false;

  static membership founders(membership who) noexcept {
    for (std::size_t place = 1; who.members.size() > 3 && place < who.members.size(); place += 2) {
      who.members[place] = {.node = who.members[place].node, .learner = true};
    }
    return who;
  }
};

struct observed_zab_under_test {
  using model = replica_model<probed<observed_zab>, adding>;
  static constexpr char const* name = "zab-with-observers";
  static constexpr sim_demands demands{model::goal, 1, 20, settled, true};
};

// Two of up to seven commit.
struct simulated_flexible_paxos
    : synod::paxos::with<option::storage<crashable<memory_log>>, option::quorum<writes_by<2>>> {};

struct flexible_paxos_under_test {
  using model = replica_model<probed<raft_observer<simulated_flexible_paxos>>, adding>;
  static constexpr char const* name = "flexible-paxos";
  static constexpr sim_demands demands{model::goal, 1, 20, settled, true};
};

// What befalls nobody who has no log.
inline constexpr std::uint64_t logless =
    settled | without(sim_fault::trimmed, sim_fault::compaction, sim_fault::install,
                      sim_fault::stray_part, sim_fault::torn_install, sim_fault::lost_part,
                      sim_fault::doubled_part, sim_fault::long_install, sim_fault::other_sender,
                      sim_fault::disconnect);

struct paxos_under_test {
  using model = paxos::model;
  static constexpr char const* name = "paxos";
  // A run is short, one decision a node: rare faults strike less often.
  static constexpr sim_demands demands{3, 1, 50, logless};
};

struct caspaxos_under_test {
  using model = caspaxos::model;
  static constexpr char const* name = "caspaxos";
  // There is no leader, but the members change.
  static constexpr sim_demands demands{model::goal, 0, 10,
                                       logless & ~without(sim_fault::new_members), true};
};

struct election_under_test {
  using model = election::model;
  static constexpr char const* name = "election";
  static constexpr sim_demands demands{1, 1, 50, logless};
};

/// The one simulator of a protocol under test.
template <class Protocol>
auto& simulator_of() {
  static auto model = [] {
    if constexpr (requires { Protocol::make(); }) {
      return Protocol::make();
    } else {
      return typename Protocol::model{};
    }
  }();
  static sim simulator{model};
  return simulator;
}

}  // namespace synod::test
