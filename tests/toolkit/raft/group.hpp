// SPDX-License-Identifier: BSL-1.0
// A Raft group in the hands of a test, so that a scenario reads like the log of one: messages
// arrive, writes complete, nodes crash and time passes only when the scenario says so. Its nodes
// run in `core_host`. The oracles (ghost.hpp) watch every step. A copy of the core makes it as
// well, and must do the same (O-DET).
#pragma once

#include <any>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <vector>

#include "synod/raft.hpp"
#include "synod/replica/core_host.hpp"
#include "synod/store/memory_log.hpp"
#include "tests/toolkit/raft/group_base.hpp"

namespace synod::test {

/// Raft as in its first paper: of the rules that later ones added, scenarios of their own speak.
struct plain : raft::with<option::storage<memory_log>, option::pre_vote<false>,
                          option::check_quorum<false>> {};
/// Raft as it comes.
struct usual : raft::with<option::storage<memory_log>> {};
struct only_pre_vote : raft::with<option::storage<memory_log>, option::check_quorum<false>> {};
struct only_check_quorum : raft::with<option::storage<memory_log>, option::pre_vote<false>> {};

/// What nobody can found and bytes from outside may hold.
inline membership one_voter_named_twice() {
  membership who = members_of({1});
  who.members.push_back(who.members[0]);
  return who;
}

template <class Config = plain>
class basic_group : public group_base<typename Config::messages, typename Config::storage> {
  using base = group_base<typename Config::messages, typename Config::storage>;

 public:
  using core = raft::core<Config>;
  using base::now;
  using base::of;
  using typename base::message;
  using typename base::node;

  /// Founds and starts the nodes 1 .. n.
  explicit basic_group(std::size_t n, raft::options const& options = {})
      : basic_group(base::first_names(n), options) {}
  explicit basic_group(std::vector<name> const& names, raft::options const& options = {}) {
    for (name const n : names) this->found(n, members_of(names), options);
  }

  void fail(name n, std::uint64_t sequence) {
    step(n, write_failed{of(n).writes[sequence - 1].what.id});
  }

  /// What the core says to a proposal; in order.
  effect<message> propose(name n, std::vector<std::string> const& contents) {
    framed const entries(contents);
    step(n, synod::propose{this->next_ticket(), entries.entries, entries.bytes.size()}, entries);
    return this->last_answer(n);
  }
  effect<message> propose(name n, std::initializer_list<char const*> contents) {
    return propose(n, std::vector<std::string>(contents.begin(), contents.end()));
  }
  effect<message> propose(name n, std::string const& content) {
    return propose(n, std::vector{content});
  }

  /// What a core says to a change of the group.
  effect<message> change(name n, std::vector<membership_change> const& changes,
                         leave_joint leave = leave_joint::automatically) {
    synod::change_members asked{this->next_ticket(), {}, leave};
    for (membership_change const one : changes) asked.changes.push_back(one);
    step(n, asked);
    return this->last_answer(n);
  }

  /// Asks whether a read may be answered; what is said then stands in `answer_to`.
  ticket read(name n) {
    ticket const id = this->next_read();
    step(n, read_index{id});
    return id;
  }

  template <class Event>
  void step(name n, Event const& event, payload entries = {}) {
    node& at = of(n);
    typename base::recorded_step both{*this, at, entries};
    host& hosted = *std::any_cast<host>(&at.host);
    core const& real = hosted.core();
    core twin = real;
    twin.step(event, now, both.twin_records);
    at.moved = !(twin == real);
    hosted.step(recorded_event<Event, decltype(both.records)>{event, both.records}, entries, now,
                typename base::deaf_sink{});
    hosted.release();
    this->finish(both, at, facts_of(real), twin == real && twin.fingerprint() == real.fingerprint(),
                 hosted.net());
  }

  core const& operator[](name n) const {
    static core const crashed{};
    host const* const hosted = std::any_cast<host>(&of(n).host);
    return hosted != nullptr ? hosted->core() : crashed;
  }
  auto const& see(name n) const { return (*this)[n].observe(); }

 private:
  using host = core_host<recorded_core<core>, typename base::store, typename base::wire>;

  error start_core(node& n, recovered_log const& held) final {
    auto const started = recorded_core<core>::start(n.options, held, now);
    if (!started) return started.error();
    n.host.template emplace<host>(*started, *this->stepping_, typename base::wire{n.id, {}});
    n.facts = facts_of<core>(*started);
    return {};
  }
  void tell(node& n, timer_expired event) final { step(n.id.value, event); }
  void tell(node& n, persisted const& event) final { step(n.id.value, event); }
  void tell(node& n, received<message> const& event, payload with) final {
    step(n.id.value, event, with);
  }
  bool is_quorum(membership const& who, voter_set some) const final {
    return raft::commit_quorum<typename Config::quorum>(who).is_quorum(some);
  }
};

using group = basic_group<>;

/// Heartbeats pass, and everything arrives.
template <class Group>
void beat(Group& g, name leader, int times = 6) {
  for (int i = 0; i < times && g.role(leader) == role::leader; ++i) {
    g.tick(leader);
    g.settle();
  }
}

}  // namespace synod::test
