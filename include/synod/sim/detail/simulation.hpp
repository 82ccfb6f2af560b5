// SPDX-License-Identifier: BSL-1.0
// A whole cluster in one thread, under virtual time.
//
// Everything that happens is an event of one queue or a process's own deadline, and every draw
// comes from the seed: the same seed gives the same run, byte for byte, on every compiler. Faults
// strike first; then the cluster is healed and must make progress.
// Its names are public; its path is not.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/detail/protocol.hpp"
#include "synod/consensus/log.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/replica/detail/forwarded_request.hpp"
#include "synod/sim/detail/connections.hpp"
#include "synod/sim/detail/event_queue.hpp"
#include "synod/sim/detail/faults.hpp"
#include "synod/sim/detail/model_hooks.hpp"
#include "synod/sim/detail/nemesis.hpp"
#include "synod/sim/detail/network.hpp"
#include "synod/sim/detail/phases.hpp"
#include "synod/sim/detail/pool.hpp"
#include "synod/sim/detail/process.hpp"
#include "synod/sim/detail/processes.hpp"
#include "synod/sim/detail/setup.hpp"
#include "synod/sim/detail/verdict.hpp"

namespace synod::inline SYNOD_ABI {

/// The simulator. `Model` is what runs, and what must hold of it (derived from `quiet_model`, it
/// says only what it means):
///
/// - `process`: what runs on a node: a `replica`, or a core on its own (`core_process`);
///   `store`: its disk (`crashable`); `election_timeout` (a duration: the protocol's time-out);
/// - `begin(sim&, members, random)`: a new run; `found(members)` or `found(members, slot)`: the
/// store of a new node;
///   `start(slot, store&, wire, watcher&, now, seed)`: a process, or an error;
/// - clients: `wake(client)` is called when `sim.wake_later` said so, and asks by `sim.call`;
///   `answered(slot, ticket, answer)`, of replicas; `silence()` and `resume()` switch them;
/// - oracles, told of everything: `starting(slot)`, `wrote(slot, batch, payload, write_id)`,
///   `settled(slot, write_id)`, `crashed(slot, kept)`, `said(slot, to, message)`,
///   `heard(slot, from, message)`, `decided(slot, decision)`, `stepped(slot, core)`, of replicas
///   `stopped(slot)`, `kept(slot, snapshot)`, `applied(slot, index, command, machine)` and
///   `restored(slot, index, machine)`, where groups change `left(slot)`, where releases do
///   `is_too_old(slot, error)`; `check_all()`, `ended()`; they report to `sim.verdict()`;
/// - `converged()`: healed, left alone, all is as it must be; `highest_ballot()` of its nodes:
///   it must not rise then; `done()`: enough has been decided;
///   `committed()`, `elections()`, `leader()` (an optional slot);
/// - where messages carry entries: `entries_in(message)`; `trim(message&, count)` keeps the first
///   `count` of them;
/// - for people: `describe(message)`, `describe_decision(decision)`, `describe_node(slot)`.
template <class Model>
class sim {
 public:
  using process = typename Model::process;
  using store = typename Model::store;
  using core = typename process::core_type;
  using message = typename core::message;
  using batch = typename core::batch;
  using node = sim_node<process, store>;
  using wire = sim_wire<sim, message>;
  static constexpr bool charges_time = synod::detail::charges_time<Model>;
  using watcher = sim_watcher<sim, batch, charges_time>;
  static constexpr duration election_timeout = Model::election_timeout;
  static constexpr bool forwards =
      requires(process& p, node_id n) { p.disconnected(n, instant{}); };

  /// The model outlives the simulator, and serves one.
  explicit sim(Model& model) : model_(model) {
    static_assert(
        sizeof(detail::hook_report<detail::wrong_sim_model_hook<Model, message>(), Model>) != 0);
    watchers_.reserve(largest_group_size);
    for (std::size_t slot = 0; slot < largest_group_size; ++slot)
      watchers_.emplace_back(*this, slot);
  }
  sim(sim const&) = delete;
  sim& operator=(sim const&) = delete;

  /// Runs one seed to its end or to the first violation.
  sim_report run(sim_setup const& setup) {
    begin(setup);
    while (!over_ && !report_.verdict.broken()) {
      advance();
      if (report_.steps - checked_at_ >= setup_.check_all_every && setup_.check_all_every != 0) {
        check_all();
      }
      if (report_.steps >= setup_.steps_most) {
        report_.verdict.report("O-LIVE", "no end in " + std::to_string(report_.steps) + " steps");
        break;
      }
    }
    check_all();
    if (!report_.verdict.broken()) report_.history = model_.ended();
    for (node const& n : nodes_) {
      if (n.up()) fold(n.process->core().fingerprint());
    }
    report_.ended = now_;
    report_.committed = model_.committed();
    report_.elections = model_.elections();
    return report_;
  }

  // What models use.

  std::vector<node> const& nodes() const noexcept { return nodes_; }
  instant now() const noexcept { return now_; }
  /// What this node takes for it.
  instant now_at(std::size_t slot) const noexcept { return nodes_[slot].clock.at(now_); }
  /// What all clocks together have run: no time that nodes agree on can be further.
  instant furthest() const noexcept {
    instant all;
    for (node const& n : nodes_) all = all + (n.clock.at(now_) - n.clock_began) + n.clock_ran;
    return all;
  }
  sim_verdict& verdict() noexcept { return report_.verdict; }
  bool healed() const noexcept { return phase_ >= phase::idle; }

  /// Calls the model's `wake(client)` after this span.
  void wake_later(std::uint64_t client, duration after) {
    queue_.push(now_ + after, code(act::client), 0, client);
  }
  /// What a model itself makes go wrong, or sees.
  void count(sim_fault f) noexcept { ++report_.faults[static_cast<std::size_t>(f)]; }
  /// Whether a fault that was drawn happens. They are numbered, so that a run can be repeated
  /// without some of them.
  bool happens() noexcept {
    std::uint64_t const number = report_.happenings++;
    return !setup_.only ||
           (number < setup_.only->size() && (*setup_.only)[static_cast<std::size_t>(number)]);
  }
  /// The requests that clients make; null: they draw them, and tell each by `requested`.
  std::vector<sim_request> const* requests() const noexcept {
    return setup_.requests ? &*setup_.requests : nullptr;
  }
  void requested(sim_request const& one) { report_.requests.push_back(one); }
  /// `ask(process&, now)` on a node; false where it is down.
  template <class Ask>
  bool call(std::size_t slot, Ask&& ask) {
    node& n = nodes_[slot];
    if (!n.up()) return false;
    n.effects_left = 0;
    if (draws(mix_.dying, chance_))
      n.effects_left = static_cast<std::uint32_t>(1 + chance_.below(6));
    ask(*n.process, n.clock.at(now_));
    finish(slot);
    return true;
  }
  /// A node dies, unless it is down; it starts again after a while.
  void kill(std::size_t slot) {
    if (nodes_[slot].up()) processes{*this}.crash(slot);
  }
  /// Whether both run, and hear each other.
  bool connected(std::size_t a, std::size_t b) const noexcept {
    return nodes_[a].up() && nodes_[b].up() && network_.open(a, b) && network_.open(b, a);
  }
  /// Whether somebody reads the lines of `note`.
  bool watched() const noexcept { return static_cast<bool>(setup_.trace); }
  /// A line for people about what matters; `text()` is asked only where somebody reads.
  template <class Text>
  void note(Text&& text) const {
    if (setup_.trace) say(text());
  }

  // What processes do (sim_wire, sim_watcher).

  Model& model() noexcept { return model_; }
  void send(std::size_t slot, node_id to, message const& m, payload content) noexcept {
    std::size_t const there = static_cast<std::size_t>(to.value - 1);
    if (there >= nodes_.size() || !leaves(slot)) return;
    model_.said(slot, there, m);
    detail(
        [&] { return "      " + name(slot) + " to " + name(there) + ": " + model_.describe(m); });
    auto const post = [&] {
      network_.send(slot, there, nodes_[there].lives, m, content,
                    [&](std::uint32_t at, duration span) {
                      queue_.push(now_ + span, code(act::deliver), there, at);
                    });
    };
    if constexpr (requires { core::chunk_of(m); }) {
      if (core::chunk_of(m)) return count_part(post);
    }
    post();
  }
  /// False: it was not sent, as by a connection that stands but is full.
  bool forward(std::size_t slot, node_id to, forwarded_request const& what,
               std::span<std::byte const> bytes) noexcept {
    std::size_t const there = static_cast<std::size_t>(to.value - 1);
    if (there >= nodes_.size() || !leaves(slot)) return true;
    if (draws(mix_.breaking / 4, chance_)) return false;
    if (what.type < forwarded_type::answer &&
        std::exchange(nodes_[slot].next_request, what.number + 1) > what.number) {
      verdict().report("O-ANSWER", name(slot) + " uses the number of a forwarded request again");
    }
    if (!network_.open(slot, there) || strikes(sim_fault::disconnect, mix_.breaking)) {
      return disconnect(slot, there), true;
    }
    std::uint32_t const at = connections_.add(slot, there, what, bytes);
    queue_.push(connections_.arrival(slot, there, now_ + network_.transit()), code(act::forward),
                there, at);
    return true;
  }
  bool writes(std::size_t slot, batch const& written, payload content, write_id id) noexcept {
    if (!leaves(slot)) return false;
    write_id& known = nodes_[slot].known_durable;
    if (known.life != id.life) known = {id.life, 0};
    model_.wrote(slot, written, content, id);
    fold(id.sequence);
    return true;
  }
  bool keeps(std::size_t slot, auto const& info) noexcept {
    if (!leaves(slot)) return false;
    model_.kept(slot, info);
    return true;
  }
  void answers(std::size_t slot, ticket id, answer const& what) noexcept {
    ++answers_;
    if (leaves(slot)) model_.answered(slot, id, what);
  }
  void decides(std::size_t slot, typename core::decision const& decision) noexcept {
    detail(
        [&] { return "      " + name(slot) + " decides " + model_.describe_decision(decision); });
    model_.decided(slot, decision);
    if (!draws(mix_.dying_decided, chance_)) return;
    if (forwards && chance_.below(4) != 0) return queue_.push(now_, code(act::strike), slot, 0);
    nodes_[slot].dead = true;
  }
  void stepped(std::size_t slot, core const& c) noexcept {
    ++report_.steps;
    if (nodes_[slot].dead) return;
    follow_watermark(slot, c);
    model_.stepped(slot, c);
    if (char const* broken = c.broken_invariant()) {
      report_.verdict.report("broken_invariant", name(slot) + ": " + broken);
    }
  }

 private:
  enum class act : std::uint8_t {
    deliver,
    forward,
    disconnect,
    complete,
    fail,
    client,
    restart,
    crash,
    cut,
    mend,
    slow,
    quick,
    ambush,
    strike,
    release,
    next_phase,
    judge,
    hang,
    skew,
    unskew
  };
  enum class phase : std::uint8_t { faults, silent, idle, converged, busy };

  using nemesis = sim_nemesis<sim>;
  using phases = sim_phases<sim>;
  using processes = sim_processes<sim>;
  friend nemesis;
  friend phases;
  friend processes;

  static constexpr std::uint8_t code(act e) noexcept { return static_cast<std::uint8_t>(e); }
  static constexpr instant never{std::numeric_limits<std::uint64_t>::max()};

  // --- a run ---

  void begin(sim_setup const& setup) {
    setup_ = setup;
    report_ = {};
    report_.seed = setup.seed;
    report_.verdict.listen_to(setup.only_oracle);
    queue_.clear();
    now_ = {};
    phase_ = phase::faults;
    over_ = false;
    checked_at_ = 0;
    judged_ = ticks_ = 0;

    splitmix64 random{mix64(setup.seed + 1)};
    std::uint64_t const size = random.below(8);
    report_.nodes = setup.nodes != 0 ? setup.nodes : size < 4 ? 3 : size < 7 ? 5 : 4;
    splitmix64 of_faults{random()};
    mix_ = setup.faults ? *setup.faults : draw_faults(of_faults, election_timeout);
    network_.begin(random(), mix_, *this);
    connections_.begin();
    completions_.clear();
    of_disks_ = splitmix64{random()};
    chance_ = splitmix64{random()};
    std::uint64_t const of_clients = random();
    core_seed_ = random();

    detail::wide_membership who;
    for (std::uint64_t id = 1; id <= report_.nodes; ++id) who.add_voter({id});
    nodes_.clear();
    nodes_.resize(report_.nodes);
    deadlines_.assign(report_.nodes, never);
    for (std::size_t slot = 0; slot < nodes_.size(); ++slot) {
      nodes_[slot].id = who.members[slot].node;
      nodes_[slot].store = found(who, slot);
      nodes_[slot].store.put_in_hand(&watchers_[slot]);
    }
    model_.begin(*this, who, splitmix64{of_clients});
    for (std::size_t slot = 0; slot < nodes_.size(); ++slot) processes{*this}.start(slot);
    nemesis{*this}.begin();
    phases{*this}.begin();
  }

  store found(detail::wide_membership const& who, std::size_t slot) {
    if constexpr (requires { model_.found(who, slot); })
      return model_.found(who, slot);
    else
      return model_.found(who);
  }

  // One event, or one tick: whatever is due first.
  void advance() {
    std::size_t due = 0;
    for (std::size_t slot = 1; slot < nodes_.size(); ++slot) {
      if (deadlines_[slot] < deadlines_[due]) due = slot;
    }
    if (!queue_.empty() && queue_.top().at <= deadlines_[due]) {
      sim_event const e = queue_.pop();
      now_ = e.at;
      ticks_ = 0;
      fold(now_.ns ^ e.order << 40);
      if (!waits_for_node(e)) handle(e);
    } else {
      ticks_ = deadlines_[due] > now_ ? 0 : ticks_ + 1;
      if (ticks_ == 100'000) {
        verdict().report("O-LIVE", name(due) + " is due again and again");
        over_ = true;  // also where that oracle is not listened to
      }
      if (forwards && !charges_time && ticks_ == 0 && mix_.poll_delay == duration{})
        poll_early(due);
      now_ = std::max(now_, deadlines_[due]);
      fold(now_.ns ^ due);
      tick(due);
    }
  }

  // Messages and disk completions wait while their node executes calls.
  bool waits_for_node([[maybe_unused]] sim_event const& e) {
    if constexpr (charges_time) {
      if (e.kind() > code(act::fail)) return false;
      instant const free = watchers_[e.node()].budget()->busy_until();
      if (now_ < free) return queue_.push(free, e.kind(), e.node(), e.what), true;
    }
    return false;
  }

  void handle(sim_event const& e) {
    std::size_t const slot = e.node();
    switch (static_cast<act>(e.kind())) {
      case act::deliver: return deliver(static_cast<std::uint32_t>(e.what));
      case act::forward:
        deliver_forwarded(static_cast<std::uint32_t>(e.what));
        return connections_.drop(static_cast<std::uint32_t>(e.what));
      case act::disconnect: return disconnected(slot, static_cast<std::size_t>(e.what));
      case act::complete: return complete(slot, static_cast<std::uint32_t>(e.what));
      case act::fail: return fail(slot, static_cast<std::uint32_t>(e.what));
      case act::client: return model_.wake(e.what);
      case act::restart: return processes{*this}.restart(slot);
      case act::next_phase: return phases{*this}.next();
      case act::judge: return phases{*this}.judge();
      default: break;
    }
    if (phase_ < phase::idle) nemesis{*this}.strike(static_cast<act>(e.kind()), slot);
  }

  void check_all() {
    checked_at_ = report_.steps;
    if (!report_.verdict.broken()) model_.check_all();
  }

  // --- a process is called ---

  void tick(std::size_t slot) {
    detail([&] { return "tick  " + name(slot); });
    if constexpr (charges_time) watchers_[slot].budget()->renew();
    call(slot, [](process& p, instant now) { p.poll(now); });
  }

  // Just before its deadline a replica has nothing to do, or it has missed a wake-up.
  void poll_early(std::size_t slot) {
    node& n = nodes_[slot];
    if (n.last_report == 0) return;  // completions of an earlier life may still wait
    now_ = {deadlines_[slot].ns - 1};
    n.effects_left = 0;
    std::uint64_t const before = report_.steps + answers_;
    n.process->poll(n.clock.at(now_));
    if (report_.steps + answers_ == before) return;
    verdict().report("O-LIVE", name(slot) + " has work that is due before its deadline");
  }

  void judge_stop(std::size_t slot, error const& why) {
    if constexpr (requires { model_.stopped(slot); }) model_.stopped(slot);
    if (why.code == errc::write_failed) return;
    if constexpr (requires { model_.left(slot); }) {
      if (why.code == errc::removed) return model_.left(slot);
    }
    if constexpr (requires { model_.is_too_old(slot, why); }) {
      if (model_.is_too_old(slot, why)) return;
    }
    report_.verdict.report("broken_invariant", name(slot) + " stopped: " + why.what);
  }

  void finish(std::size_t slot) {
    node& n = nodes_[slot];
    if (report_.verdict.broken()) return;
    while (auto const done = n.store.collect(now_)) {
      if (!n.dead) sync(slot, *done);
    }
    if (error const& why = n.process->stopped(); !n.dead && why.code != errc::ok) {
      note([&] { return name(slot) + " stops: " + why.what; });
      judge_stop(slot, why);
      n.dead = true;
    }
    if (n.dead) return processes{*this}.crash(slot);
    arm(slot);
  }

  // In virtual time.
  void arm(std::size_t slot) {
    node const& n = nodes_[slot];
    std::optional<instant> deadline = n.process->next_deadline();
    if (forwards && deadline && mix_.poll_delay != duration{}) {
      deadline =
          std::min(*deadline + mix_.poll_delay, n.process->core().next_deadline().value_or(never));
    }
    deadlines_[slot] = deadline ? n.clock.when(*deadline).value_or(never) : never;
    if constexpr (charges_time) {
      auto& budget = *watchers_[slot].budget();
      budget.settle(now_);
      deadlines_[slot] = std::max(deadlines_[slot], budget.busy_until());
      if (budget.last_step() >= election_timeout)
        verdict().report("O-LOAD", name(slot) + " is busy with one call for an election timeout");
    }
  }
  // Its clock has moved: it gets to know at once what is overdue by it.
  void wake(std::size_t slot) {
    arm(slot);
    if (deadlines_[slot] <= now_) tick(slot);
  }

  bool draws(std::uint32_t chance, splitmix64& from) noexcept {
    return chance != 0 && from.below(fault_mix::certain) < chance && happens();
  }
  // Whether an effect still leaves this node: it may die before any of them.
  bool leaves(std::size_t slot) noexcept {
    node& n = nodes_[slot];
    if (n.dead || report_.verdict.broken()) return false;
    if (n.effects_left == 0) return true;
    --n.effects_left;
    n.dead = n.effects_left == 0;
    return !n.dead;
  }
  bool strikes(sim_fault f, std::uint32_t chance) noexcept {
    if (!draws(chance, chance_)) return false;
    count(f);
    return true;
  }

  // The watermark never falls: what was durable stays so (O-PROG).
  void follow_watermark(std::size_t slot, core const& c) {
    write_id& known = nodes_[slot].known_durable;
    durable const& upto = c.durable_upto();
    if (known.life == life{}) return;
    if (!upto.covers(known)) {
      report_.verdict.report("O-PROG", name(slot) + ": the durable watermark fell below write " +
                                           std::to_string(known.sequence));
    }
    while (upto.covers({known.life, known.sequence + 1})) ++known.sequence;
  }

  // --- messages ---

  // What befalls a part of a snapshot when it is sent.
  template <class Post>
  void count_part(Post const& post) {
    auto const struck = [this](sim_fault f) { return report_.faults[static_cast<std::size_t>(f)]; };
    std::uint64_t const lost = struck(sim_fault::loss);
    std::uint64_t const doubled = struck(sim_fault::duplication);
    post();
    if (struck(sim_fault::loss) != lost) count(sim_fault::lost_part);
    if (struck(sim_fault::duplication) != doubled) count(sim_fault::doubled_part);
  }

  void deliver(std::uint32_t at) {
    sim_letter<message> const& l = network_[at];
    std::size_t const to = l.to;
    if (nodes_[to].up() && network_.arrives(at, nodes_[to].lives)) {
      detail([&] {
        return "gets  " + name(to) + " from " + name(l.from) + ": " + model_.describe(l.message);
      });
      model_.heard(to, l.from, l.message);
      call(to, [&](process& p, instant now) {
        p.receive(nodes_[l.from].id, l.message, l.content(), now);
      });
    }
    network_.drop(at);
  }
  void deliver_forwarded(std::uint32_t at) {
    if constexpr (forwards) {
      sim_connections::parcel const& p = connections_[at];
      if (!connections_.stands(p) || !nodes_[p.to].up()) return;
      if (!network_.open(p.from, p.to)) return disconnect(p.from, p.to);
      call(p.to,
           [&](process& to, instant now) { to.receive(nodes_[p.from].id, p.what, p.bytes, now); });
    }
  }
  // Both ends hear of it, each in its time.
  void disconnect(std::size_t a, std::size_t b) {
    connections_.cut(a, b);
    queue_.push(now_ + network_.transit(), code(act::disconnect), a, b);
    queue_.push(now_ + network_.transit(), code(act::disconnect), b, a);
  }
  void disconnected(std::size_t slot, std::size_t from) {
    if constexpr (forwards) {
      call(slot, [&](process& p, instant now) { p.disconnected(nodes_[from].id, now); });
    }
  }

  // --- disks ---

  // Every write has a duration of its own, so that reports overtake each other; the writes
  // themselves do not.
  void sync(std::size_t slot, completion const& done) {
    node& n = nodes_[slot];
    if (n.disk_failed) return;
    std::uint64_t const usual = mix_.sync_least.ns + of_disks_.below(mix_.sync_spread.ns + 1);
    n.disk_failed = draws(mix_.failing, of_disks_);
    std::uint32_t const at = completions_.add();
    completions_[at] = done;
    queue_.push(now_ + duration{n.disk_slow ? 8 * usual : usual},
                code(n.disk_failed ? act::fail : act::complete), slot, at);
  }
  completion take_completion(std::uint32_t at) {
    completions_.drop(at);
    return *completions_[at];
  }
  // A disk that hangs reports nothing meanwhile.
  bool hangs(act what, std::size_t slot, std::uint32_t at) {
    instant const until = nodes_[slot].disk_hangs_until;
    if (now_ >= until) return false;
    queue_.push(until + duration{chance_.below(mix_.sync_spread.ns + 1)}, code(what), slot, at);
    return true;
  }
  void complete(std::size_t slot, std::uint32_t at) {
    if (hangs(act::complete, slot, at)) return;
    completion const done = take_completion(at);
    node& n = nodes_[slot];
    n.store.complete(done);
    model_.settled(slot, done.id());
    if (done.id().life == n.known_durable.life) {
      if (done.id().sequence < n.last_report) count(sim_fault::late_report);
      n.last_report = std::max(n.last_report, done.id().sequence);
    }
    detail([&] { return "disk  " + name(slot) + " write " + std::to_string(done.id().sequence); });
    call(slot, [](process& p, instant now) { p.poll(now, false); });
  }
  void fail(std::size_t slot, std::uint32_t at) {
    if (hangs(act::fail, slot, at)) return;
    write_id const which = take_completion(at).id();
    if (!nodes_[slot].up() || nodes_[slot].known_durable.life != which.life) return;
    count(sim_fault::failed_write);
    note([&] { return name(slot) + ": its disk fails"; });
    call(slot, [&](process& p, instant now) { p.fail(which, now); });
  }

  // --- for people, and for the hash of the trace ---

  void fold(std::uint64_t part) noexcept {
    report_.trace_hash = mix64(report_.trace_hash + 0x9e3779b97f4a7c15 + part);
  }
  static std::string name(std::size_t slot) { return "n" + std::to_string(slot + 1); }
  template <class Text>
  void detail(Text&& text) const {
    if (setup_.trace && !setup_.trace.brief) say(text());
  }
  void say(std::string const& text) const {
    std::string at = std::to_string(now_.ns / 1000);
    at.insert(0, at.size() < 10 ? 10 - at.size() : 0, ' ');
    setup_.trace(at + " us  " + text);
  }

  Model& model_;
  sim_setup setup_;
  sim_report report_;
  fault_mix mix_;
  sim_network<message, Model, sim> network_;
  sim_connections connections_;
  sim_pool<std::optional<completion>> completions_;
  splitmix64 of_disks_;
  splitmix64 chance_;
  std::uint64_t core_seed_ = 0;
  std::vector<watcher> watchers_;  // by slot
  std::vector<node> nodes_;
  std::vector<instant> deadlines_;
  event_queue queue_;
  instant now_;
  phase phase_ = phase::faults;
  duration silent_for_;
  std::uint64_t checked_at_ = 0;
  std::uint64_t judged_ = 0;
  std::uint64_t answers_ = 0;
  std::uint64_t ticks_ = 0;  // in a row, while the time stands
  ballot settled_ballot_;    // of the healed group
  bool over_ = false;
};

}  // namespace synod::inline SYNOD_ABI
