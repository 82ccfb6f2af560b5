// SPDX-License-Identifier: BSL-1.0
// Ballot leader election: a group has a leader, without a log (Ng, Haridi and Carbone, "Omni-Paxos:
// Breaking the Barriers of Partial Connectivity", 2023).
//
// What counts is not who hears the leader, but whether the leader reaches a quorum. Nodes ask each
// other in rounds, and each tells which ballot it has taken, which one it follows, and whether it
// has a leader: one that answers it and reaches a quorum. A node that reaches a quorum and finds
// that nobody has a leader takes a higher ballot; the highest one leads. So one node that reaches a
// quorum is enough, whichever pairs of the others have lost each other.
// Its names are public; its path is not.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/ballots.hpp"
#include "synod/consensus/detail/fingerprint.hpp"
#include "synod/consensus/detail/host_hooks.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/detail/protocol.hpp"
#include "synod/consensus/detail/record_store.hpp"
#include "synod/consensus/log.hpp"
#include "synod/quorum/majority.hpp"
#include "synod/quorum/voter_set.hpp"
#include "synod/resilience/deadline_detector.hpp"

namespace synod::inline SYNOD_ABI::election {

/// A request for an answer in this round; or the answer.
struct heartbeat {
  std::uint64_t round = 0;
  bool is_answer = false;
  bool has_leader = false;  ///< the sender has one that reaches a quorum, maybe itself
  ballot taken{};           ///< the last one that the sender has taken in this life; 0: none
  ballot followed{};      ///< the highest one it knows to be taken, unless a promise is in the way
  bool promises = false;  ///< to follow nobody else as long as a lease takes

  friend constexpr bool operator==(heartbeat const&, heartbeat const&) = default;
};

/// The detector that a group uses where it is told of none.
template <class Detector>
inline constexpr Detector usual_detector{};
template <>
inline constexpr deadline_detector usual_detector<deadline_detector>{milliseconds(50),
                                                                     milliseconds(100)};

template <class Detector = deadline_detector>
struct options {
  node_id self;
  membership who{};                              ///< the same at all nodes and for ever
  any_duration round = milliseconds(50);         ///< longer than a round trip
  Detector detector = usual_detector<Detector>;  ///< of each other node; hears one answer a round
  bool campaigns = true;                         ///< whether it may lead
  /// For `leads_until`: who follows a leader follows no other one for so long, the same at all
  /// nodes. Longer than a few rounds; the next leader is there so much later. 0: none.
  any_duration lease = {};

  friend bool operator==(options const&, options const&) = default;
};

/// A node of the group: a `protocol`. `Detector` has `heartbeat(now)` and `suspects(now)`
/// (`deadline_detector`, `phi_detector`). `Quorum` is a quorum system, or a pair: `reads()` must be
/// reached to take over, `writes()` to go on leading.
///
/// `decided` tells each change of the leadership. A node leads from the moment when a quorum
/// follows its ballot. Two may believe that they do, for about as long as the detector needs; the
/// one with the higher ballot is right, so that whoever they command can refuse the other (a
/// fencing token). No ballot is used twice, since the one that a node follows is on its disk before
/// it says so: one write for each new leader. A step is linear in the number of nodes.
///
/// With a lease (Gray and Cheriton, "Leases: An Efficient Fault-Tolerant Mechanism for Distributed
/// File Cache Consistency", 1989), a leader knows until when it is the only one. Each answer to it
/// is a promise to follow nobody else for a while. The clocks of the nodes need not agree, but must
/// run equally fast, up to an eighth.
template <class Detector = deadline_detector, class Quorum = majority>
class ballot_leader {
 public:
  using message = heartbeat;
  using batch = ballot;
  using decision = leadership;
  using options = election::options<Detector>;
  using recovered = recovered_record<ballot>;
  /// Whether it may lead from now on. A leader that no longer may resigns.
  struct request {
    bool campaigns = true;
  };

  ballot_leader() = default;

  /// Errors: `bad_option` (self is no member; rounds take no time).
  static result<ballot_leader> start(options const& o, recovered const& r, instant now) noexcept {
    if (o.who.find(o.self) == nullptr) {
      return error{errc::bad_option, "election: self is not a member"};
    }
    if (o.round.ns == 0)
      return error{errc::bad_option, "election: the round duration must be positive"};
    ballot_leader made;
    made.options_ = o;
    made.writes_ = write_ledger{r.life};
    made.followed_ = r.record;
    made.deadline_ = now;
    made.promised_until_ = now + o.lease;
    return made;
  }

  template <effect_sink<ballot_leader> Host>
  void step(request asked, instant, Host& host) noexcept {
    if (!is_running()) return;
    options_.campaigns = asked.campaigns;
    if (is_leader()) has_leader_ = has_leader_ && asked.campaigns;
    tell(host);
  }

  template <effect_sink<ballot_leader> Host>
  void step(timer_expired, instant now, Host& host) noexcept {
    if (!is_running() || *deadline_ > now) return;
    ballot const before = followed_;
    if (!writes_.full()) judge(now);
    if (followed_ != before) host.write(followed_, writes_.issue());
    deadline_ = now + options_.round;
    ++round_;
    round_began_ = now;
    if (is_leader()) (void)promises(own_slot(), now);
    for (group_member const& one : options_.who.members) {
      if (one.node != options_.self) {
        host.send(one.node, {message{.round = round_}, writes_.nothing()});
      }
    }
    tell(host);
  }

  template <effect_sink<ballot_leader> Host>
  void step(received<message> const& arrived, instant now, Host& host) noexcept {
    message const& m = arrived.message;
    std::size_t const from = options_.who.place_of(arrived.from);
    if (!is_running() || from == options_.who.members.size() || arrived.from == options_.self)
      return;
    if (!m.is_answer) {
      host.send(arrived.from,
                {message{m.round, true, has_leader_, taken_, followed_, promises(from, now)},
                 writes_.latest()});
    } else if (is_possible(m, from) && m.round == round_) {
      if (!peers_[from]) peers_[from] = peer{options_.detector, {}, {}};
      peers_[from]->detector.heartbeat(now);
      peers_[from]->said = m;
      if (m.promises) {
        peers_[from]->promises_until = promised_since(round_began_);
      }
    }
  }

  template <effect_sink<ballot_leader> Host>
  void step(persisted const& p, instant, Host& host) noexcept {
    if (!is_running()) return;
    writes_.persisted(p.done);
    tell(host);
  }

  template <effect_sink<ballot_leader> Host>
  void step(write_failed const&, instant, Host& host) noexcept {
    if (!is_running()) return;
    deadline_.reset();
    has_leader_ = false;
    tell(host);
    host.stopped({errc::write_failed, "election: a write failed"});
  }

  /// Names the member that is wrong with the host.
  template <class Event, class Host>
    requires(!effect_sink<Host, ballot_leader>)
  void step(Event const&, instant, Host&) noexcept {
    static_assert(sizeof(synod::detail::host_report<Host, ballot_leader>) != 0);
  }

  std::optional<instant> next_deadline() const noexcept { return deadline_; }
  durable const& durable_upto() const noexcept { return writes_.upto(); }
  char const* broken_invariant() const noexcept {
    return taken_ > followed_ ? "a ballot that was taken and is not followed" : nullptr;
  }
  std::uint64_t fingerprint() const noexcept {
    fingerprint_visitor fold;
    fold("round", round_);
    fold("taken", taken_);
    fold("followed", followed_);
    fold("flags", std::uint64_t{has_leader_} + 2 * options_.campaigns + 4 * deadline_.has_value());
    for (auto const& one : peers_) {
      fold("answered in", one ? one->said.round : 0);
      fold("taken", one ? one->said.taken : ballot{});
      fold("followed", one ? one->said.followed : ballot{});
      fold("has a leader", std::uint64_t{one && one->said.has_leader});
    }
    return fold.value();
  }

  /// Who leads, as of the end of the last round; nobody where no leader that reaches a quorum
  /// answers this node.
  leadership const& current() const& noexcept { return told_; }
  leadership current() const&& { return told_; }
  /// Until when no other node leads, whatever becomes of the network, by the clock that this node
  /// is told. Empty where it does not lead, or there are no leases.
  std::optional<instant> leads_until() const noexcept {
    if (!told_.leads || options_.lease == duration{}) return std::nullopt;
    std::optional<instant> longest;
    auto const consider = [&](instant until) {
      voter_set set;
      set.insert(own_slot());
      for (std::size_t i = 0; i < peers_.size(); ++i) {
        if (peers_[i] && peers_[i]->promises_until >= until) set.insert(i);
      }
      instant const both = std::min(until, promised_until_);
      if (is_election_quorum(set) && (!longest || *longest < both)) longest = both;
    };
    consider(promised_since(round_began_));
    for (auto const& each : peers_) {
      if (each) consider(each->promises_until);
    }
    return longest;
  }

  friend bool operator==(ballot_leader const&, ballot_leader const&) = default;

 private:
  struct peer {
    Detector detector;
    heartbeat said;
    instant promises_until;  ///< to follow nobody else, as far as this node may rely on it

    friend bool operator==(peer const&, peer const&) = default;
  };

  bool is_running() const noexcept {
    SYNOD_EXPECTS(options_.self != node_id{}, "election: a core that has not started was stepped");
    return deadline_.has_value();
  }
  std::size_t own_slot() const noexcept { return options_.who.place_of(options_.self); }
  bool is_leader() const noexcept { return taken_ != ballot{} && taken_ == followed_; }
  instant promised_since(instant asked) const noexcept {
    return asked + duration{options_.lease.ns - options_.lease.ns / 8};
  }
  /// Who is led by the one in this place promises it. The last promise runs out where that one has
  /// resigned or lost its quorum, or somebody else has a higher ballot.
  bool promises(std::size_t place, instant now) noexcept {
    bool const has_one = has_leader_;
    bool const follows = has_one && owner_of(followed_) == place;
    if (!follows || is_torn_) return false;
    promised_until_ = now + options_.lease;
    return true;
  }
  /// Whether no promise keeps this node from following the one in this place.
  bool may_follow(std::size_t place, instant now) const noexcept {
    return now >= promised_until_ || (followed_ != ballot{} && owner_of(followed_) == place);
  }

  // Only its owner takes a ballot. They end at 2^63, so that none overflows.
  static bool is_possible(message const& m, std::size_t from) noexcept {
    return (m.taken == ballot{} || owner_of(m.taken) == from) && m.taken <= m.followed &&
           m.followed.value >> 63 == 0;
  }

  void tell(auto& host) noexcept {
    leadership const now = leadership_now();
    if (now == told_) return;
    told_ = now;
    host.decided(told_);
  }

  // This node, and those that answer it and of which `test` is true.
  template <class Test>
  voter_set those(Test test) const noexcept {
    voter_set set;
    set.insert(own_slot());
    for (std::size_t i = 0; i < peers_.size(); ++i) {
      if (answering_.contains(i) && test(peers_[i]->said)) set.insert(i);
    }
    return set;
  }
  bool any(auto test) const noexcept { return those(test).size() > 1; }

  // The end of a round.
  void judge(instant now) noexcept {
    ballot highest = followed_;
    answering_ = {};
    is_torn_ = false;
    for (std::size_t i = 0; i < peers_.size(); ++i) {
      if (!peers_[i] || peers_[i]->detector.suspects(now)) continue;
      answering_.insert(i);
      ballot const theirs = peers_[i]->said.taken;  // only as its owner tells it
      if (theirs > followed_ && !may_follow(i, now)) {
        is_torn_ = true;
      } else {
        followed_ = std::max(followed_, theirs);
      }
      highest = std::max(highest, peers_[i]->said.followed);
    }
    has_leader_ = is_leader() ? goes_on() : is_led();
    bool const takes = has_leader_ ? has_lost_somebody() : may_take_over();
    if (options_.campaigns && takes && may_follow(own_slot(), now)) {
      taken_ = followed_ = next_ballot(highest, own_slot());
      has_leader_ = true;
    }
  }

  // Whether this leader reaches a quorum of nodes that may follow it. If not, another one may lead
  // that they can reach, and this node is content with that.
  bool goes_on() const noexcept {
    return (options_.campaigns && reaches_quorum()) ||
           any([&](heartbeat const& m) { return m.followed > taken_ && m.has_leader; });
  }
  bool reaches_quorum() const noexcept {
    return is_commit_quorum(those([&](heartbeat const& m) { return m.followed <= taken_; }));
  }
  bool is_led() const noexcept {
    return followed_ != ballot{} &&
           any([&](heartbeat const& m) { return m.taken == followed_ && m.has_leader; });
  }
  // Not while anybody has a leader, though it may not reach this node: they would depose each other
  // in turn.
  bool may_take_over() const noexcept {
    bool const others_have_one = any([](heartbeat const& m) { return m.has_leader; });
    if (others_have_one) return false;
    return is_election_quorum(those([](heartbeat const&) { return true; }));
  }
  // Somebody follows a higher ballot that came to nothing, and cannot go back to a lower one: the
  // leader takes one above it, and leads on.
  bool has_lost_somebody() const noexcept {
    return is_leader() && reaches_quorum() &&
           any([&](heartbeat const& m) { return !m.has_leader && m.followed > taken_; });
  }

  leadership leadership_now() const noexcept {
    if (!has_leader_) return {followed_, std::nullopt, false};
    if (!is_leader()) return {followed_, options_.who.members[owner_of(followed_)].node, false};
    // With leases, who does not promise may follow another one the next moment.
    auto const follows = [&](heartbeat const& m) {
      return m.followed == taken_ && (m.promises || options_.lease == duration{});
    };
    bool const is_durable = writes_.outstanding() == 0;  // it may be a quorum by itself
    bool const leads = options_.campaigns && is_durable && is_commit_quorum(those(follows));
    return {followed_, leads ? std::optional{options_.self} : std::nullopt, leads};
  }
  bool is_election_quorum(voter_set const& set) const noexcept {
    return election_quorum<Quorum>(options_.who.members.size()).is_quorum(set);
  }
  bool is_commit_quorum(voter_set const& set) const noexcept {
    return commit_quorum<Quorum>(options_.who.members.size()).is_quorum(set);
  }

  options options_;
  write_ledger writes_;
  std::uint64_t round_ = 0;
  instant round_began_;
  instant promised_until_;  // to follow nobody but the owner of `followed_`
  bool is_torn_ = false;    // somebody else has a higher ballot
  ballot taken_;            // in this life
  ballot followed_;         // as of the last write issued
  bool has_leader_ = false;
  std::array<std::optional<peer>, max_group_size> peers_{};  // that have ever answered
  voter_set answering_;                                      // and are not suspected
  leadership told_;
  std::optional<instant> deadline_;  // the end of the round; none: not started, or stopped
};

}  // namespace synod::inline SYNOD_ABI::election
