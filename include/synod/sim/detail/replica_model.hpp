// SPDX-License-Identifier: BSL-1.0
// Whole replicas of a log protocol under simulation, as they ship: with clients, forwarded
// requests, batches, replicated time and snapshots.
// Its names are public; its path is not.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/log.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/replica/detail/options.hpp"
#include "synod/replica/replica.hpp"
#include "synod/sim/detail/ballast.hpp"
#include "synod/sim/detail/contact_oracle.hpp"
#include "synod/sim/detail/full_check.hpp"
#include "synod/sim/detail/log_oracles.hpp"
#include "synod/sim/detail/machine_hosts.hpp"
#include "synod/sim/detail/model_hooks.hpp"
#include "synod/sim/detail/replica_clients.hpp"
#include "synod/sim/detail/simulation.hpp"
#include "synod/sim/detail/snapshot_oracle.hpp"
#include "synod/sim/detail/time_jumps.hpp"
#include "synod/sim/detail/time_oracle.hpp"
#include "synod/text.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

struct one_release {};
template <class Sim, class Workload>
struct upgrades_of : std::type_identity<one_release> {};
template <class Sim, class Workload>
  requires requires { typename Workload::template upgrades<Sim>; }
struct upgrades_of<Sim, Workload> : std::type_identity<typename Workload::template upgrades<Sim>> {
};

}  // namespace detail

/// `Observer` says how to look at a core and at its messages (`raft_observer`), and, where not all
/// nodes found the group or vote, `founders(all)`. `Workload` is what runs on it: `machine`, with
/// `initial()`; what clients ask, `draw(random)`; what must hold of every state, `broken(machine)`,
/// empty where it does; `sequential`, what their histories are held against, with
/// `sequential_initial()`; `text(call, answer)` and `text_of_state(machine)`; where nodes change
/// their release, `upgrades` (`upgrade_workload`).
template <class Observer, class Workload>
class replica_model {
  static_assert(sizeof(typename detail::replica_model_finding<Observer, Workload>::report) != 0);

  using sessions = machine::sessions<typename Workload::machine>;
  using upgrades = typename detail::upgrades_of<sim<replica_model>, Workload>::type;
  static constexpr bool changes_release = !std::is_same_v<upgrades, detail::one_release>;

 public:
  using synod_checked_wrapper = void;
  using core = typename Observer::core;
  using store = typename core::storage;
  using message = typename core::message;
  using simulator = sim<replica_model>;
  using membership = basic_membership<member_capacity_of<core>>;
  using log_batch = typename core::batch;
  using snapshot_info = basic_snapshot_info<member_capacity_of<core>>;
  using wire = sim_wire<simulator, message>;
  static constexpr bool charges_time = detail::charges_time<Workload>;
  using watcher = sim_watcher<simulator, log_batch, charges_time>;
  using machine_type = with_ballast<sessions>;
  using process = replica<core, wire, machine_type, watcher>;
  static constexpr duration election_timeout = Observer::election_timeout;
  /// A run is over when so many entries are committed (and all clients were answered after the
  /// healing).
  static constexpr std::uint64_t goal = 100;

  /// Every node begins with a copy of `empty`.
  explicit replica_model(Workload load = {}, store empty = {})
      : load_(std::move(load)), empty_(std::move(empty)) {}

  store found(membership const& who, std::size_t slot) const {
    store made = empty_;
    membership const founders = founders_of(who);
    if (founders.find(who.members[slot].node) != nullptr) (void)made.bootstrap(founders);
    return made;
  }
  void begin(simulator& s, membership const& who, splitmix64 random) {
    sim_ = &s;
    who_ = who;
    tuning_ = splitmix64{random()};
    options_seed_ = splitmix64{random()};
    replicas_ = draw_options(random);
    ballast_ = static_cast<std::size_t>(random.below(20'000));
    ballast_ >>= random.below(6);  // mostly small: a replica seldom saves a large machine
    oracles_.begin(who, founders_of(who), quorums_of, s.verdict(), rule());
    snapshots_.begin(s.verdict());
    time_.begin(s.verdict());
    contact_.begin(who.members.size(), quorums_of(who.members.size()), election_timeout,
                   s.verdict());
    states_.clear();
    first_there_.clear();
    judged_ = {};
    expires_at_.reset();
    last_at_check_.reset();
    clients_.begin(s, load_, who.members.size(), splitmix64{random()}, changes_members);
    if ((installs_snapshots<core> && random.below(8) != 0) || saves_elsewhere())
      s.wake_later(the_operator, election_timeout);
    if constexpr (changes_members) s.wake_later(the_owner, {3 * election_timeout.ns});
    if constexpr (changes_release) {
      upgrades_.begin(s, splitmix64{random()});
      s.wake_later(the_upgrader, {});
    }
    if constexpr (detail::tracks_coverage<Workload>)
      load_.coverage->begin_run(initial(0).inner().inner());
    if constexpr (detail::checks_responses<Workload>) {
      load_.responses = {};
      load_.wakes = {};
    }
    if constexpr (jumps_time) {
      jumps_ = {splitmix64{random()}, load_.options.max_random_jump};
      s.wake_later(the_time_jumper, {3 * election_timeout.ns});
    }
  }
  result<process> start(std::size_t slot, store& disk, wire net, watcher& sees, instant now,
                        std::uint64_t seed) {
    disks_[slot] = &disk;
    splitmix64 random = options_seed_;
    auto const options =
        Observer::options(who_.members[slot].node, seed, load_.largest_command(), random);
    auto started = process::start(options, disk, net, initial(slot), sees, now, replicas_);
    if (started || !is_too_old(slot, started.error())) return started;
    starting(slot);
    return process::start(options, disk, net, initial(slot), sees, now, replicas_);
  }

  static constexpr detail::date_use dates = detail::date_use_of<typename Workload::machine>();
  /// The calendar also runs while no node leads, and follows the jumps of replicated time.
  std::uint64_t date(std::size_t slot, instant now) const noexcept {
    return of_[slot].epoch_ms + now.ns / 1'000'000 + time_.jumped().ns / 1'000'000;
  }

  // --- clients ---

  void wake(std::uint64_t client) {
    if (client == the_operator) return take_snapshot();
    if constexpr (jumps_time) {
      if (client == the_time_jumper) return jump_time();
    }
    if constexpr (changes_members) {
      if (client == the_owner) return change_group();
    }
    if constexpr (changes_release) {
      if (client == the_upgrader) return sim_->wake_later(client, upgrades_.turn(leader()));
      if (!upgrades_.is_founded()) return sim_->wake_later(client, {election_timeout.ns / 4});
    }
    clients_.wake(client, [&] { return leading(true) != leader() ? leading(true) : std::nullopt; });
  }
  void answered(std::size_t slot, ticket id, answer const& what) {
    if constexpr (changes_release) {
      if (upgrades_.answered(slot, id, what)) return;
    }
    clients_.answered(slot, id, what);
  }
  void silence() { clients_.silence(); }
  void resume() {
    auto const at = leader();  // who was removed may know nobody any more who could tell it
    clients_.resume([&](std::size_t slot) { return !at || belongs(*at, slot); });
    if (!at) return;
    machine_type const& machine = sim_->nodes()[*at].process->machine();
    auto const due = machine.next_deadline();
    if (due && std::max(*due, machine.now()) + election_timeout < time_at(*at)) {
      sim_->verdict().report("O-TIME", "left alone, a machine does not reach its deadline");
    }
  }

  // --- oracles ---

  /// What a question that this node gets now must see. `is_alone`: no other request is under way.
  sim_freshness freshness(std::size_t slot, bool is_alone) const {
    log_observation const& seen = oracles_.last_seen(slot);
    if (!seen.leads) return {};
    process const& p = *sim_->nodes()[slot].process;
    bool const sees_time = is_alone && p.applied() == seen.last && p.machine().next_deadline() &&
                           p.next_deadline() > sim_->now_at(slot);
    return {seen.ballot, oracles_.committed(), sees_time ? time_at(slot) : instant{},
            of_[slot].said};
  }
  /// O-READ, of a node that has led since it was asked: the answer is its own machine's.
  void has_read(std::size_t slot, sim_freshness const& due) {
    if (!leads_in(slot, due.ballot)) return;
    process const& p = *sim_->nodes()[slot].process;
    if (p.applied() < due.index || p.machine().now() + replicas_.time_resolution < due.time) {
      sim_->verdict().report("O-READ", name(slot) + " answers from a state that is too old");
    }
    constexpr bool needs_contact = requires { requires Observer::check_quorum; };
    if (needs_contact && of_[slot].said == due.said && quorums_of(who_.members.size()).commit > 1) {
      sim_->verdict().report("O-READ", name(slot) + " answers, and has asked nobody since");
    }
  }
  bool leads_in(std::size_t slot, ballot in) const {
    return oracles_.last_seen(slot).leads && oracles_.last_seen(slot).ballot == in;
  }
  /// The lowest limit that is drawn for a proposal: three commands fit.
  std::size_t least_limit() const { return 3 * load_.largest_command() + 64; }
  void stopped(std::size_t slot) {
    clients_.expect_answers([&](std::size_t other) { return other == slot; });
  }
  void starting(std::size_t slot) {
    oracles_.started(slot);
    snapshots_.started(slot);
    hosts_.started(slot);
    contact_.started(slot, sim_->now_at(slot));
    time_.wrote(slot, sim_->now_at(slot));
    of_[slot] = {};
    if constexpr (changes_release) upgrades_.starting(slot);
  }
  void wrote(std::size_t slot, log_batch const& batch, payload content, write_id id) {
    if (batch.chunk && !took_part(slot, *batch.chunk)) return;
    log_promise const promise = Observer::promise(batch.hard);
    if constexpr (requires { requires Observer::pre_vote; }) {
      if (promise.ballot > oracles_.log_of(slot).live().promise.ballot &&
          promise.vote == who_.members[slot].node) {
        contact_.campaigns(slot, sim_->now_at(slot));
      }
    }
    if (!is_writing(slot)) contact_.wrote(slot, sim_->now_at(slot));
    of_[slot].issued = id;
    if (batch.entries && leads_in(slot, batch.entries->first.ballot) &&
        batch.entries->kind == entry_kind::payload) {
      time_.proposed(slot, batch.entries->first.ballot, batch.entries->last, sim_->now_at(slot));
      if (content.bytes.size() > replicas_.max_batch_bytes) {
        sim_->verdict().report("contract", name(slot) + " proposes more than max_batch_bytes");
      }
    }
    if (batch.entries && batch.entries->kind == entry_kind::payload)
      time_.wrote(slot, sim_->now_at(slot));
    oracles_.wrote(slot, batch, promise, content, id);
  }
  void kept(std::size_t slot, snapshot_info const& info) {
    sim_->count(sim_fault::compaction);
    if constexpr (changes_release) upgrades_.saved(slot, info.at.index);
    snapshots_.saved(slot, info.at.index,
                     hosts_.saves(slot) ? hosts_.saved_state(slot)
                                        : sim_->nodes()[slot].process->machine().fingerprint());
  }
  void settled(std::size_t slot, write_id through) {
    oracles_.settled(slot, through);
    if (through.life == of_[slot].issued.life) contact_.wrote(slot, sim_->now_at(slot));
  }
  void crashed(std::size_t slot, std::size_t kept) {
    if (snapshots_.is_coming(slot)) sim_->count(sim_fault::torn_install);
    oracles_.crashed(slot, kept);
    clients_.crashed(slot);
  }
  void heard(std::size_t slot, std::size_t from, message const& m) {
    contact_.heard(slot, from, sim_->now_at(slot));
    of_[slot].heard = from;
    if constexpr (installs_snapshots<core>) {
      std::optional<snapshot_chunk> const part = core::chunk_of(m);
      if (part && !snapshots_.follows(slot, *part)) sim_->count(sim_fault::stray_part);
    }
  }
  void said(std::size_t slot, std::size_t to, message const& m) {
    ++of_[slot].said;
    oracles_.said(slot, to, Observer::testimony(who_.members[slot].node, who_.members[to].node, m));
  }
  void decided(std::size_t slot, log_index upto) { oracles_.decided(slot, upto, of_[slot].ballot); }
  void stepped(std::size_t slot, core const& c) {
    log_observation const now = Observer::observe(c);
    of_[slot].ballot = now.ballot;
    if (now.commit > of_[slot].commit) {
      of_[slot].commit = now.commit;
      sim_->decides(slot, now.commit);
    }
    bool const leads_anew = now.leads && !oracles_.last_seen(slot).leads;
    oracles_.observed(slot, now);
    if (!now.leads) return;
    if (leads_anew) {
      of_[slot].epoch_ms = detail::simulated_unix_ms + sim_->now().ns / 1'000'000 -
                           sim_->now_at(slot).ns / 1'000'000;
      time_.elected(slot, sim_->now_at(slot));
      contact_.became_leader(slot, sim_->now_at(slot));
      sim_->note(
          [&] { return name(slot) + " leads, in term " + std::to_string(now.ballot.value); });
    }
    if constexpr (!charges_time && requires { requires Observer::check_quorum; }) {
      contact_.leads(slot, sim_->now_at(slot), is_writing(slot));
    }
    believed(slot, c);
  }
  void applied(std::size_t slot, log_index i, std::span<std::byte const> command,
               machine_type const& machine) {
    oracles_.applied(slot, i,
                     command.data() != nullptr ? ghost_hash(command)
                                               : oracles_.log_of(slot).live().at(i).content);
    if (i.value % Workload::compare_every == 0) compare_state(slot, i, machine);
    time_.applied(i, oracles_.log_of(slot).live().at(i).ballot, machine.now(), sim_->furthest());
    if (log_observation const& seen = oracles_.last_seen(slot); seen.leads) {
      time_.leads(slot, seen.ballot, machine.now(), sim_->now_at(slot));
    }
    if (i <= judged_) return;
    judged_ = i;
    if constexpr (expires<typename Workload::machine>) {
      if (sim_->watched()) note_expiry(i, machine.inner());
    }
    clients_.executed(slot, oracles_.log_of(slot).live().at(i).content);
    if constexpr (changes_release) upgrades_.applied(machine.inner());
    if (!command.empty()) {
      if constexpr (detail::tracks_coverage<Workload>)
        load_.coverage->applied(command, machine.inner());
      if constexpr (detail::checks_responses<Workload>) {
        load_.responses.applied(i, command);
        std::string const missed = load_.wakes.applied(i, command);
        if (!missed.empty()) sim_->verdict().report("O-WAKE", missed);
      }
    }
    detail::last_stated_cost = {};  // the oracles' own calls are free
    if (std::string const what = load_.broken(machine.inner().inner()); !what.empty()) {
      sim_->verdict().report("invariant", "after entry " + std::to_string(i.value) + ": " + what);
    }
  }
  void restored(std::size_t slot, log_index i, machine_type const& machine) {
    sim_->note([&] {
      return name(slot) + " takes over a snapshot: the state after entry " +
             std::to_string(i.value);
    });
    snapshots_.restored(slot, i, machine.fingerprint());
    oracles_.restored(slot, i);
    if constexpr (changes_release) upgrades_.restored(slot, i);
  }

  void left(std::size_t slot) { oracles_.left(slot); }
  bool is_too_old([[maybe_unused]] std::size_t slot, [[maybe_unused]] error const& why) {
    if constexpr (changes_release) return upgrades_.is_too_old(slot, why);
    return false;
  }
  void check_all() {
    auto const& nodes = sim_->nodes();
    std::uint64_t up = 0;
    for (std::size_t slot = 0; slot < nodes.size(); ++slot) {
      compare(slot, "memory", nodes[slot].store.live(), oracles_.log_of(slot).live());
      compare(slot, "disk", nodes[slot].store.image(), oracles_.log_of(slot).disk());
      if (!nodes[slot].up()) continue;
      up |= std::uint64_t{1} << slot;
      process const& p = *nodes[slot].process;
      if (Observer::observe(p.core()).last != oracles_.log_of(slot).live().last()) {
        sim_->verdict().report("O-LMATCH", "a core and its store have logs of different length");
      }
      for (std::size_t other = 0; other < slot; ++other) {
        if (!nodes[other].up() || nodes[other].process->applied() != p.applied()) continue;
        if (nodes[other].process->machine().fingerprint() != p.machine().fingerprint()) {
          differ(p.applied(), text_of(slot, p.machine()),
                 text_of(other, nodes[other].process->machine()));
        }
      }
    }
    oracles_.check_all(up);
  }

  /// The run is over.
  history_counts ended() {
    history_counts counts;
    if constexpr (Workload::judges_histories) counts = clients_.judge();
    if constexpr (detail::checks_responses<Workload>) {  // second, since O-LIN explains more
      std::string const& wrong = load_.responses.violation();
      if (!wrong.empty()) sim_->verdict().report("O-RESP", wrong);
    }
    return counts;
  }

  /// One leader, and everybody has everything, committed: without a single proposal.
  bool converged() const {
    std::optional<std::size_t> const first = leader();
    if (!first) return false;
    log_observation const& best = oracles_.last_seen(*first);
    if (is_changing(*first)) return false;
    // A timed machine may never rest, e.g. while it catches up after a jump. Then it is enough
    // that all nodes reach where the leader was at the previous check.
    auto const earlier = std::exchange(last_at_check_, best.last);
    for (std::size_t slot = 0; slot < who_.members.size(); ++slot) {
      if (!belongs(*first, slot)) continue;
      log_observation const& other = oracles_.last_seen(slot);
      auto const& n = sim_->nodes()[slot];
      if (!n.up() || other.ballot != best.ballot) return false;
      if (jumps_time && earlier && *earlier < best.last && n.process->applied() >= *earlier)
        continue;
      if (other.last != best.last || other.commit != best.last ||
          n.process->applied() != best.last) {
        return false;
      }
    }
    if constexpr (changes_release) return upgrades_.converged(*first);
    return true;
  }
  ballot highest_ballot() const {
    ballot highest;
    for (std::size_t slot = 0; slot < who_.members.size(); ++slot) {
      highest = std::max(highest, oracles_.last_seen(slot).ballot);
    }
    return highest;
  }
  bool done() const {
    return (committed() >= goal || sim_->requests() != nullptr) && clients_.content();
  }
  std::uint64_t committed() const { return oracles_.committed().value; }
  std::uint64_t elections() const { return oracles_.elections(); }
  /// Of several that believe to lead, the one of the highest ballot.
  std::optional<std::size_t> leader() const { return leading(false); }

  static std::uint32_t entries_in(message const& m)
    requires requires { Observer::entries_in(m); }
  {
    return Observer::entries_in(m);
  }
  static void trim(message& m, std::uint32_t count)
    requires requires { Observer::trim(m, count); }
  {
    Observer::trim(m, count);
  }

  // --- for people ---

  static std::string describe(message const& m) { return Observer::describe(m); }
  static std::string describe_decision(log_index upto) {
    return "up to entry " + std::to_string(upto.value);
  }
  std::string describe_node(std::size_t slot) const {
    return Observer::describe(sim_->nodes()[slot].process->core());
  }

 private:
  /// What is known of a node beside its log.
  struct observed_node {
    synod::ballot ballot;
    log_index commit;
    write_id issued;             // the last write
    std::uint64_t said = 0;      // so many messages
    std::size_t heard = 0;       // of whom last
    std::size_t part_from = 0;   // who sent the last part of a snapshot that was taken
    std::uint64_t epoch_ms = 0;  // the date when its clock showed 0, as of its election
  };

  /// What people read of a node's machine.
  struct node_text {
    std::string name;
    std::string state;
  };

  /// Somebody who tells nodes to take a snapshot, however large, and their stores to compact.
  static constexpr std::uint64_t the_operator = ~std::uint64_t{0};
  /// Somebody who changes the group, through whoever leads.
  static constexpr std::uint64_t the_owner = the_operator - 1;
  /// Somebody who changes the releases of nodes.
  static constexpr std::uint64_t the_upgrader = the_operator - 2;
  static constexpr std::uint64_t the_time_jumper = the_operator - 3;
  static constexpr bool jumps_time = requires { requires Workload::is_timed; };
  static constexpr bool changes_members = requires { requires Observer::changes_members; };

  static membership founders_of(membership const& who) {
    if constexpr (requires { Observer::founders(who); }) return Observer::founders(who);
    return who;
  }
  void change_group()
    requires changes_members
  {
    if (sim_->healed()) return;
    // More often where a change is to meet an upgrade.
    sim_->wake_later(the_owner, {tuning_.below((changes_release ? 3 : 8) * election_timeout.ns)});
    std::optional<std::size_t> const at = leader();
    if (!at) return;
    node_id const somebody = who_.members[tuning_.below(who_.members.size())].node;
    if (tuning_.below(4) == 0) {
      sim_->count(sim_fault::transfer);
      sim_->note([&] {
        return name(*at) + " is asked to transfer leadership to n" + std::to_string(somebody.value);
      });
      sim_->call(*at, [&](process& p, instant now) { p.transfer_leadership(somebody, now); });
      return;
    }
    auto changes = Observer::draw_changes(who_, tuning_);
    auto const leave = tuning_.below(4) == 0 ? leave_joint::explicitly : leave_joint::automatically;
    sim_->call(*at, [&](process& p, instant now) {
      membership const& held = p.core().members().who;
      if (held.is_joint() && !held.auto_leave) changes.clear();
      if (p.change_members({changes.begin(), changes.end()}, now, leave)) return;
      sim_->count(sim_fault::new_members);
      sim_->note([&] { return name(*at) + " begins: " + to_text(p.core().members().who); });
    });
  }
  bool is_changing([[maybe_unused]] std::size_t leader) const {
    if constexpr (changes_members) {
      return sim_->nodes()[leader].process->core().members().who.following().has_value();
    }
    return false;
  }
  bool belongs([[maybe_unused]] std::size_t leader, [[maybe_unused]] std::size_t slot) const {
    if constexpr (changes_members) {
      return sim_->nodes()[leader].process->core().members().who.find(who_.members[slot].node) !=
             nullptr;
    }
    return true;
  }

  bool saves_elsewhere() const noexcept { return replicas_.snapshot_in_place_bytes == 0; }
  void host_machines() {
    if constexpr (installs_snapshots<core>) {
      for (std::size_t slot = 0; slot < who_.members.size(); ++slot) {
        sim_->call(slot, [&](process& p, instant now) {
          hosts_.serve(
              slot, p, sim_->nodes()[slot].store, [&] { return initial(slot); }, tuning_, now);
        });
      }
      sim_->wake_later(the_operator, {1 + tuning_.below(election_timeout.ns / 4)});
    }
  }
  void take_snapshot() {
    if (saves_elsewhere()) return host_machines();
    std::size_t slot = tuning_.below(who_.members.size());
    if (tuning_.below(4) != 0) slot = leader().value_or(slot);
    sim_->call(slot, [&](process& p, instant now) {
      if (tuning_.below(4) != 0) p.take_snapshot(now);
      auto const kept = disks_[slot]->snapshot();
      if (!kept || tuning_.below(4) == 0) return;
      disks_[slot]->compact(p.applied());  // too far: the store must keep what is not covered
      if (disks_[slot]->base().index > kept->at.index) {
        sim_->verdict().report("O-REC", name(slot) + " drops entries that no snapshot covers");
      }
    });
    if (!sim_->healed()) sim_->wake_later(the_operator, {tuning_.below(election_timeout.ns)});
  }

  void believed(std::size_t slot, core const& c) {
    if constexpr (changes_members) {
      std::size_t place = 0;
      for (group_member const& one : c.members().who.members) {
        if (auto const p = Observer::progress(c, place++)) {
          oracles_.believed(slot, who_.place_of(one.node), *p);
        }
      }
    } else {
      for (std::size_t other = 0; other < who_.members.size(); ++other) {
        if (auto const p = Observer::progress(c, other)) oracles_.believed(slot, other, *p);
      }
    }
  }

  void jump_time() {
    jumps_.jump(*sim_, leader(), [this](duration distance) { time_.jumps(distance); });
    if (auto const delay = jumps_.next(sim_->healed(), election_timeout)) {
      sim_->wake_later(the_time_jumper, *delay);
    }
  }
  instant time_at(std::size_t leader) const {
    return time_.least(leader, oracles_.last_seen(leader).ballot, sim_->now_at(leader));
  }
  static std::string name(std::size_t slot) { return "n" + std::to_string(slot + 1); }

  // Small limits, so that they are met. Some runs go without batches, so that writes overlap.
  replica_options draw_options(splitmix64& random) {
    constexpr std::uint64_t never = std::uint64_t{1} << 40;
    constexpr bool compacts = installs_snapshots<core>;  // otherwise logs are all there is
    replica_options o;
    o.batching = random.below(3) == 0;
    o.batch_delay = duration{random.below(2) == 0 ? 0 : random.below(election_timeout.ns / 4)};
    o.answer_timeout = duration{election_timeout.ns * (1 + random.below(8))};
    o.max_response_bytes = detail::sim_response_bytes;
    o.snapshot_entries = !compacts || random.below(5) == 0 ? never : 2 + random.below(40);
    o.snapshot_bytes = compacts && random.below(4) == 0 ? 200 + random.below(4000) : never;
    o.keep_entries = random.below(8);
    if (compacts && o.keep_entries % 4 == 1) o.snapshot_in_place_bytes = 0;
    if (o.keep_entries == 5 || o.keep_entries == 6) o.max_apply_entries = 2;
    o.keep_bytes = never;
    o.time_resolution = duration{1 + random.below(election_timeout.ns)};
    o.follower_reads = o.time_resolution.ns % 2 == 0;
    if (tuning_.below(3) == 0) {
      o.max_batch_bytes = least_limit();
      o.max_waiting_bytes = o.max_batch_bytes << tuning_.below(3);
    }
    return o;
  }
  machine_type initial([[maybe_unused]] std::size_t slot) const {
    if constexpr (changes_release) {
      return {upgrades_.initial(slot), ballast_};
    } else {
      return {sessions::make({}, load_.initial()).value(), ballast_};
    }
  }

  static log_quorums quorums_of(std::size_t nodes) noexcept {
    if constexpr (requires { Observer::quorums(nodes); }) {
      return Observer::quorums(nodes);
    } else {
      return log_quorums::majority_of(nodes);
    }
  }

  // By which the oracles judge who elects and commits, where their number does not tell.
  static log_oracles::quorum_rule rule() noexcept {
    if constexpr (requires { Observer::is_quorum; }) return Observer::is_quorum;
    return nullptr;
  }

  // Of several that believe to lead, the one of the highest ballot, or of the lowest.
  std::optional<std::size_t> leading(bool oldest) const {
    std::optional<std::size_t> best;
    for (std::size_t slot = 0; slot < who_.members.size(); ++slot) {
      log_observation const& seen = oracles_.last_seen(slot);
      if (sim_->nodes()[slot].up() && seen.leads &&
          (!best || (oracles_.last_seen(*best).ballot < seen.ballot) != oldest)) {
        best = slot;
      }
    }
    return best;
  }

  // A node writes a part of a snapshot, which it has just heard. False where it must not.
  bool took_part(std::size_t slot, snapshot_chunk const& part) {
    observed_node& n = of_[slot];
    if (snapshots_.is_coming(slot) && n.part_from != n.heard) sim_->count(sim_fault::other_sender);
    n.part_from = n.heard;
    if (!snapshots_.wrote(slot, part)) return false;
    if (part.is_last()) {
      sim_->count(sim_fault::install);
      if (snapshots_.installed(slot) > 3) sim_->count(sim_fault::long_install);
    }
    return true;
  }

  bool is_writing(std::size_t slot) const {
    write_id const known = sim_->nodes()[slot].known_durable;
    write_id const issued = of_[slot].issued;
    return issued != write_id{} && known.life == issued.life && known.sequence < issued.sequence;
  }

  void note_expiry(log_index i, sessions const& after) {
    if (expires_at_ && *expires_at_ <= after.now() && judged_time_ < after.now()) {
      sim_->note([&] {
        return "entry " + std::to_string(i.value) + ": expire(" + to_text(after.now()) + ")";
      });
    }
    expires_at_ = after.inner().next_deadline();
    judged_time_ = after.now();
  }

  // O-SMS: equal states at equal indices, whoever comes there first.
  void compare_state(std::size_t slot, log_index i, machine_type const& machine) {
    auto const at = static_cast<std::size_t>(i.value / Workload::compare_every);
    if (states_.size() <= at) states_.resize(at + 1);
    std::uint64_t const state = machine.fingerprint() | 1;
    if (states_[at] == 0) {
      states_[at] = state;
      if (sim_->watched()) {
        first_there_.resize(at + 1);
        first_there_[at] = text_of(slot, machine);
      }
    }
    if (states_[at] == state) return;
    differ(i, text_of(slot, machine), at < first_there_.size() ? first_there_[at] : node_text{});
  }
  static node_text text_of(std::size_t slot, machine_type const& machine) {
    return {name(slot), Workload::text_of_state(machine.inner().inner())};
  }
  void differ(log_index i, node_text const& one, node_text const& other) {
    std::string what = "after entry " + std::to_string(i.value) + " the machine of " + one.name;
    std::string const whose = other.name + (other.name == one.name ? " before a restart" : "");
    if (other.name.empty()) {
      what += " differs from another's";
    } else if (one.state != other.state) {
      what += " is " + one.state + ", that of " + whose + " is " + other.state;
    } else {
      what += " and that of " + whose + " are both " + one.state +
              ", but their responses differ, so they depend on something outside this state";
    }
    sim_->verdict().report("O-SMS", std::move(what));
  }

  // What a store holds against what its writes said.
  template <class Log>
  void compare(std::size_t slot, char const* where, Log const& held, ghost_state const& ghost) {
    if (!holds_what_was_written(held, ghost)) {
      sim_->verdict().report(
          "O-LMATCH", name(slot) + ": its " + where + " is not what its writes said (full check)");
    }
  }

  Workload load_;
  store empty_;
  simulator* sim_ = nullptr;
  membership who_;
  splitmix64 tuning_;
  splitmix64 options_seed_;  // every start of a node has the same options
  replica_options replicas_;
  std::size_t ballast_ = 0;
  log_oracles oracles_;
  snapshot_oracle snapshots_;
  machine_hosts hosts_;
  upgrades upgrades_;
  contact_oracle contact_;
  time_oracle time_;
  detail::time_jumps jumps_;
  mutable std::optional<log_index> last_at_check_;  // of `converged`
  replica_clients<simulator, Workload> clients_;
  std::array<store*, largest_group_size> disks_{};
  std::array<observed_node, largest_group_size> of_{};
  std::vector<std::uint64_t> states_;   // fingerprints, by index; 0: not yet known
  std::vector<node_text> first_there_;  // whose they were, where somebody reads it
  log_index judged_;                    // the last state whose invariants were asked
  instant judged_time_;                 // of that state, where somebody reads it
  std::optional<instant> expires_at_;   // likewise
};

}  // namespace synod::inline SYNOD_ABI
