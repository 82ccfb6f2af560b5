// SPDX-License-Identifier: BSL-1.0
// The network, the disks and the clock of a scenario (group.hpp), and what its oracles remember.
// No type of a core shows here, so this is compiled once for all protocols and options.
#pragma once

#include <algorithm>
#include <any>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "synod/raft.hpp"
#include "tests/support/catch.hpp"
#include "tests/toolkit/raft/effects.hpp"
#include "tests/toolkit/raft/ghost.hpp"
#include "tests/toolkit/raft/messages.hpp"

namespace synod::test {

using raft::message;
using raft::message_type;
using raft::role;

/// A node's name in a scenario.
using name = std::uint64_t;

inline membership members_of(std::vector<name> const& names) {
  membership who;
  for (name const n : names) who.add_voter({n});
  return who;
}

template <class Messages, class Store>
class group_base {
 public:
  using message = typename Messages::message;
  using store = Store;
  using effects = std::vector<effect<message>>;

  /// A message on its way.
  struct parcel {
    node_id from, to;
    message what;
    framed with;
  };

  struct issued {
    effect<message> what;
    bool on_disk = false;
    bool reported = false;
  };

  struct wire {
    node_id from;
    std::vector<parcel> leaving;
    void send(node_id to, message const& m, payload with) noexcept {
      leaving.push_back({from, to, m, framed{with}});
    }
  };

  struct node {
    node_id id;
    raft::options options;
    store live;   ///< with every write issued
    store image;  ///< what is on its disk
    core_facts facts;
    core_facts before;   ///< before its last step
    bool moved = false;  ///< whether its last step changed its core
    std::any host;       ///< its `core_host`, while it is up
    bool up = true;
    std::vector<issued> writes;  ///< of this life, by sequence
    effects last;                ///< of its last step
  };

  instant now;
  ghost oracles;

  /// A further node, founded with these members, whoever else there is.
  void found(name n, membership const& who, raft::options const& base = {}) {
    node fresh;
    fresh.id = {n};
    fresh.options = base;
    fresh.options.self = {n};
    fresh.options.seed = n + 1;
    // Every step copies the store, and the sanitizers touch all that is allocated.
    if constexpr (std::is_same_v<store, memory_log>) fresh.live = memory_log{{}, 16u << 10};
    REQUIRE(fresh.live.bootstrap(who));
    fresh.image = fresh.live;
    nodes_.push_back(std::move(fresh));
    start(nodes_.back());
  }

  /// A node with an empty log, which waits for a leader to fill it.
  void join(name n, raft::options const& base = {}) {
    node fresh;
    fresh.id = {n};
    fresh.options = base;
    fresh.options.self = {n};
    fresh.options.seed = n + 1;
    fresh.options.joins = true;
    nodes_.push_back(std::move(fresh));
    start(nodes_.back());
  }

  // --- what happens ---

  /// Time passes to the node's deadline.
  void tick(name n) {
    now = std::max(now, of(n).facts.deadline.value());
    tell(of(n), synod::timer_expired{});
  }
  /// One write completes, and reaches the disk with all before it.
  void complete(name n, std::uint64_t sequence) {
    node& at = of(n);
    REQUIRE(sequence <= at.writes.size());
    reaches_disk(at, sequence);
    at.writes[sequence - 1].reported = true;
    tell(at, persisted{confirming::confirm(at.writes[sequence - 1].what.id)});
  }
  /// Every write completes.
  void sync(name n) {
    for (std::size_t i = 0; i < of(n).writes.size(); ++i) {
      if (!of(n).writes[i].reported) complete(n, i + 1);
    }
  }

  /// The oldest message from one to the other arrives.
  void deliver(name from, name to) { arrive(take(from, to)); }
  /// Takes it from the net; for later, for twice, or for never.
  parcel take(name from, name to, std::size_t nth = 0) {
    for (auto p = net_.begin(); p != net_.end(); ++p) {
      if (p->from == node_id{from} && p->to == node_id{to} && nth-- == 0) {
        parcel taken = std::move(*p);
        net_.erase(p);
        return taken;
      }
    }
    FAIL("no message from " << from << " to " << to);
    return {};
  }
  void arrive(parcel const& p) {
    node& to = of(p.to.value);
    if (!to.up || !is_open(p.from, p.to)) return;
    tell(to, received<message>{p.from, p.what, p.with.entries, p.with.bytes.size()}, p.with);
  }
  /// Hand-fed, from anybody.
  void hear(name to, name from, raft::message const& f,
            std::vector<std::string> const& contents = {}) {
    arrive({{from}, {to}, Messages::make(f), framed{contents}});
  }
  void hear_part(name to, name from, raft::message const& f, std::vector<std::byte> const& bytes) {
    framed with;
    with.bytes = bytes;
    arrive({{from}, {to}, Messages::make(f), with});
  }
  void deliver_all() {
    for (int i = 0; !net_.empty(); ++i) {
      if (i > 10'000) FAIL("O-QUIET: a storm of messages");
      parcel const p = std::move(net_.front());
      net_.pop_front();
      arrive(p);
    }
  }
  void lose(name from, name to) {
    std::erase_if(net_, [&](parcel const& p) { return p.from.value == from && p.to.value == to; });
  }
  void lose_all() { net_.clear(); }
  /// Cuts a node off; what is on its way to or from it is lost.
  void cut(name n) {
    cut_.insert(n);
    std::erase_if(net_, [&](parcel const& p) { return p.from.value == n || p.to.value == n; });
  }
  void mend(name n) { cut_.erase(n); }
  /// Cuts one direction of one link.
  void block(name from, name to) {
    blocked_.insert({from, to});
    lose(from, to);
  }
  void part(name a, name b) {
    block(a, b);
    block(b, a);
  }

  void join_again(name a, name b) {
    blocked_.erase({a, b});
    blocked_.erase({b, a});
  }

  /// Everything completes and arrives, until nothing is under way.
  void settle() {
    do {
      for (node& n : nodes_) {
        if (n.up) sync(n.id.value);
      }
      deliver_all();
    } while (std::any_of(nodes_.begin(), nodes_.end(), [](node const& n) {
      return n.up && n.facts.durable_upto != confirming::everything_upto(latest(n)) &&
             n.facts.deadline;
    }));
  }
  /// Time passes, with a tick wherever one is due, and everything settles in between.
  void pass(duration span) {
    instant const until = now + span;
    for (;;) {
      node* first = nullptr;
      for (node& n : nodes_) {
        auto const due = n.up ? n.facts.deadline : std::nullopt;
        if (due && *due <= until && (!first || *due < *first->facts.deadline)) first = &n;
      }
      if (first == nullptr) break;
      tick(first->id.value);
      settle();
    }
    now = until;
  }
  /// It campaigns, and everything settles.
  void elect(name n) {
    tick(n);
    settle();
    REQUIRE(role(n) == role::leader);
  }

  /// The process is gone; of the writes on their way the oldest `kept` reach the disk.
  void crash(name n, std::size_t kept = 0) {
    node& at = of(n);
    std::size_t const done = on_disk(at);
    reaches_disk(at, std::min(done + kept, at.writes.size()));
    at.up = false;
    at.facts = {};
    at.host.reset();
  }
  void restart(name n) {
    node& at = of(n);
    REQUIRE(!at.up);
    at.live = at.image;
    start(at);
  }

  std::optional<effect<message>> answer_to(ticket read) const {
    auto const it = answers_.find(read.value);
    return it == answers_.end() ? std::nullopt : std::optional{it->second};
  }
  /// The index from which on a read is answered; 0: not, or not yet.
  std::uint64_t ready(ticket read) const {
    auto const answer = answer_to(read);
    return answer && answer->ready ? answer->ready->value : 0;
  }

  /// The node's machine takes a snapshot of what is applied, with so many bytes more than it needs.
  log_position take_snapshot(name n, std::uint64_t i, std::size_t filling = 0) {
    node& at = of(n);
    REQUIRE(log_index{i} <= at.facts.commit);
    REQUIRE(on_disk(at) == at.writes.size());
    auto const bytes = oracles.snapshot_at({i}, filling);
    snapshot_info const info{{{i}, at.live.run_at({i}).value().first.ballot},
                             at.live.configuration_before({i + 1}).value().who,
                             bytes.size()};
    at.live.keep_snapshot(info, bytes);
    at.image.keep_snapshot(info, bytes);
    return info.at;
  }
  /// And its store forgets what comes before.
  void compact(name n, std::uint64_t upto) {
    of(n).live.compact({upto});
    of(n).image.compact({upto});
  }

  // --- what is ---

  node& of(name n) {
    for (node& at : nodes_) {
      if (at.id == node_id{n}) return at;
    }
    FAIL("no node " << n);
    return nodes_.front();
  }
  node const& of(name n) const { return const_cast<group_base&>(*this).of(n); }
  bool knows(node_id n) const {
    return std::any_of(nodes_.begin(), nodes_.end(), [&](node const& at) { return at.id == n; });
  }
  store const& disk_of(node_id n) const { return of(n.value).image; }

  raft::role role(name n) const { return of(n).facts.role; }
  std::uint64_t term(name n) const { return of(n).facts.term.value; }
  std::uint64_t last(name n) const { return of(n).facts.last.value; }
  std::uint64_t commit(name n) const { return of(n).facts.commit.value; }
  std::optional<node_id> vote(name n) const { return of(n).facts.vote; }
  effects const& last_effects(name n) const { return of(n).last; }
  std::size_t writes(name n) const { return of(n).writes.size(); }
  progress const& peer(name leader, name follower) const {
    return of(leader).facts.peers[of(leader).facts.who.place_of({follower})];
  }

  /// Whether its last step changed nothing and did nothing.
  bool unmoved(name n) const { return of(n).last.empty() && !of(n).moved; }

  std::size_t under_way(name from, name to) const {
    return static_cast<std::size_t>(std::count_if(net_.begin(), net_.end(), [&](parcel const& p) {
      return p.from.value == from && p.to.value == to;
    }));
  }
  bool quiet() const { return net_.empty(); }
  /// What the nth message under way from one to the other says.
  raft::message saying(name from, name to, std::size_t nth = 0) const {
    for (parcel const& p : net_) {
      if (p.from.value == from && p.to.value == to && nth-- == 0) {
        return *Messages::read(p.what);
      }
    }
    FAIL("no message from " << from << " to " << to);
    return {};
  }
  /// The newest one, before it is opened or after: what the last step said to a node.
  std::vector<raft::message> said_to(name n, name to) const {
    std::vector<raft::message> said;
    for (auto const& e : of(n).last) {
      if (e.what == emitted::send && e.to.value == to) {
        said.push_back(*Messages::read(e.content()));
      }
    }
    return said;
  }
  /// The contents of a node's entry; empty where it has none.
  std::string content(name n, std::uint64_t i) const {
    auto const held = of(n).live.run_at({i});
    if (!held || held->kind != entry_kind::payload) return {};
    payload_reader reader(*of(n).live.read({{{i}, held->first.ballot}, {i}, entry_kind::payload}));
    auto const bytes = reader.next();
    return {reinterpret_cast<char const*>(bytes.data()), bytes.size()};
  }
  /// The terms of a node's entries from 2 on (1 is the founding configuration); 0 if compacted.
  std::vector<std::uint64_t> terms(name n) const {
    std::vector<std::uint64_t> all;
    for (std::uint64_t i = 2; i <= of(n).live.last().value; ++i) {
      bool const is_compacted = i <= of(n).live.base().index.value;
      all.push_back(is_compacted ? 0 : of(n).live.run_at({i}).value().first.ballot.value);
    }
    return all;
  }

  bool quorum_holds(node const& n, log_index i, ballot in) const {
    auto const& s = n.facts;
    voter_set holders;
    auto const voters = s.who.voters();
    for (std::size_t slot = 0; slot < voters.size(); ++slot) {
      node_id const voter = voters[slot];
      if (!knows(voter)) continue;
      store const& disk = disk_of(voter);
      auto const held = disk.run_at(i);
      if (disk.base().index >= i || (held && held->first.ballot == in)) holders.insert(slot);
    }
    return is_quorum(s.who, holders);
  }

 protected:
  ~group_base() = default;

  static std::vector<name> first_names(std::size_t n) {
    std::vector<name> names;
    for (std::size_t i = 1; i <= n; ++i) names.push_back(i);
    return names;
  }

  /// Scenarios read the answers in the recorded effects.
  struct deaf_sink {
    void appended(log_position) noexcept {}
    void refused(refusal, std::optional<node_id>) noexcept {}
    void read_ready(ticket, log_index) noexcept {}
    void read_failed(ticket, refusal, std::optional<node_id>) noexcept {}
  };

  /// The step of a hosted core, and the same step of its copy on a copy of the store.
  struct recorded_step {
    recorded_step(group_base& in, node& at, payload entries)
        : twin_log(at.live),
          twin_records(twin_log, entries, twin_did),
          records(*in.stepping_, entries, did) {
      REQUIRE(at.up);
      std::swap(*in.stepping_, at.live);
    }
    store twin_log;
    effects twin_did, did;
    recorder<message, store> twin_records, records;
  };
  void finish(recorded_step& step, node& n, core_facts const& facts, bool twin_is_equal,
              wire& net) {
    std::swap(*stepping_, n.live);
    n.before = std::exchange(n.facts, facts);
    n.last = std::move(step.did);
    {
      INFO("O-DET");
      CHECK(twin_is_equal);
      CHECK(step.twin_did == n.last);
    }
    take_note(n, net);
  }

  ticket next_ticket() { return {++tickets_}; }
  ticket next_read() {
    asked_at_[++tickets_] = oracles.highest_commit();
    return {tickets_};
  }
  /// What a node's last step said to the last ticket.
  effect<message> last_answer(name n) const {
    for (effect<message> const& e : of(n).last) {
      if (e.what != emitted::answer) continue;
      CHECK(e.request == ticket{tickets_});
      return e;
    }
    FAIL("no answer");
    return {};
  }

  // Hosts refer to their store, and a group may be copied: so a store is here during its step.
  std::shared_ptr<store> stepping_ = std::make_shared<store>();

 private:
  virtual error start_core(node&, recovered_log const&) = 0;
  virtual void tell(node&, timer_expired) = 0;
  virtual void tell(node&, persisted const&) = 0;
  virtual void tell(node&, received<message> const&, payload) = 0;
  virtual bool is_quorum(membership const&, voter_set) const = 0;

  static write_id latest(node const& n) {
    return n.writes.empty() ? write_id{n.facts.latest_write.life, 0} : n.writes.back().what.id;
  }
  static std::size_t on_disk(node const& n) {
    std::size_t done = 0;
    while (done < n.writes.size() && n.writes[done].on_disk) ++done;
    return done;
  }
  bool is_open(node_id from, node_id to) const {
    return !cut_.contains(from.value) && !cut_.contains(to.value) &&
           !blocked_.contains({from.value, to.value});
  }

  void start(node& n) {
    auto const held = n.live.recover();
    REQUIRE(held);
    REQUIRE(n.image.recover());
    error const refused = start_core(n, *held);
    INFO(refused.what);
    REQUIRE(refused.code == errc::ok);
    n.before = n.facts;
    n.moved = false;
    n.up = true;
    n.writes.clear();
  }

  void reaches_disk(node& n, std::size_t upto) {
    for (std::size_t i = on_disk(n); i < upto; ++i) {
      effect<message> const& w = n.writes[i].what;
      n.image.write(w.batch, {w.bytes, w.entries}, w.id);
      n.writes[i].on_disk = true;
    }
  }

  void take_note(node& n, wire& net) {
    {
      INFO("a step emits: a write, answers, messages, decisions");
      CHECK(std::is_sorted(n.last.begin(), n.last.end(),
                           [](auto const& a, auto const& b) { return a.what < b.what; }));
      CHECK(std::count_if(n.last.begin(), n.last.end(),
                          [](auto const& e) { return e.what == emitted::write; }) <= 1);
    }
    for (effect<message> const& e : n.last) {
      if (e.what == emitted::write) {
        n.writes.push_back({e});
        oracles.wrote(n, e.batch);
      }
      if (auto const asked = asked_at_.find(e.request.value);
          e.what == emitted::answer && asked != asked_at_.end()) {
        INFO("a read is answered once");
        CHECK(answers_.emplace(e.request.value, e).second);
        INFO("O-READ");
        CHECK((!e.ready || *e.ready >= asked->second));
      }
    }
    for (parcel& p : std::exchange(net.leaving, {})) {
      oracles.left(n, p.to, *Messages::read(p.what));
      if (is_open(p.from, p.to)) net_.push_back(std::move(p));
    }
    oracles.stepped(*this, n);
  }

  std::deque<node> nodes_;
  std::deque<parcel> net_;
  std::set<name> cut_;
  std::set<std::pair<name, name>> blocked_;
  std::uint64_t tickets_ = 0;
  std::map<std::uint64_t, log_index> asked_at_;       // reads: what was committed when they came
  std::map<std::uint64_t, effect<message>> answers_;  // to reads
};

}  // namespace synod::test
