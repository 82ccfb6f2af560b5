// SPDX-License-Identifier: BSL-1.0
// Single-decree Paxos: a group agrees on one value, once (Lamport, "The Part-Time Parliament",
// 1998, and "Paxos Made Simple", 2001).
//
// The rules stand in acceptor.hpp, proposer.hpp and learner.hpp. Here a node has all three roles,
// and its messages carry them:
//
// | phase | message  | number                   | proposal                                     |
// |-------|----------|--------------------------|----------------------------------------------|
// | 1 (a) | prepare  | of the new attempt       |                                              |
// | 1 (b) | promise  | the same                 | the highest-numbered one accepted, if any    |
// | 2 (a) | accept   | the same                 | the one to accept                            |
// | 2 (b) | accepted | the same                 | the same                                     |
// |       | reject   | the higher one, promised |                                              |
// |       | chosen   | any                      | has the value that is chosen                 |
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/host_hooks.hpp"
#include "synod/consensus/detail/protocol.hpp"
#include "synod/consensus/detail/record_store.hpp"
#include "synod/consensus/log.hpp"
#include "synod/paxos/acceptor.hpp"
#include "synod/paxos/learner.hpp"
#include "synod/paxos/proposer.hpp"
#include "synod/reflect/fingerprint.hpp"

namespace synod::inline SYNOD_ABI::paxos {

enum class decree_phase : std::uint8_t { prepare, promise, accept, accepted, reject, chosen };

constexpr decree_phase last_value(decree_phase) noexcept { return decree_phase::chosen; }
constexpr char const* name_of(decree_phase phase) noexcept {
  constexpr char const* names[] = {"prepare", "promise", "accept", "accepted", "reject", "chosen"};
  return names[static_cast<int>(phase)];
}

template <std::regular Value>
struct decree_message {
  decree_phase phase = decree_phase::prepare;
  proposal_number number;
  std::optional<paxos::proposal<Value>> proposal;

  friend constexpr bool operator==(decree_message const&, decree_message const&) = default;
};

struct decree_options {
  node_id self;
  membership who{};        ///< the acceptors, the same at all nodes and for ever
  std::uint64_t seed = 0;  ///< of the waits; another one at each node
  any_duration backoff =
      milliseconds(100);  ///< the least wait for an answer; longer than a round trip

  friend bool operator==(decree_options const&, decree_options const&) = default;
};

/// A node that proposes, accepts and learns: a `protocol`. `Value` copies without an exception.
/// `Quorum`: who must promise and who must accept, a quorum system or a pair (`writes_by<2>`).
///
/// Ask it with `request{value}`: some value will be chosen, perhaps another one's, and `decided` is
/// called with it once a life. It speaks to itself as to everyone else, through `send`: its own
/// vote counts when it is on disk. A step is linear in the number of nodes.
template <std::regular Value, class Quorum = majority>
  requires reflected<Value>
class single_decree {
 public:
  using message = decree_message<Value>;
  using batch = acceptor<Value>;
  using decision = Value;
  using options = decree_options;
  using recovered = recovered_record<acceptor<Value>>;
  struct request {
    Value value{};
  };

  single_decree() = default;

  /// Errors: `bad_option` (self is no acceptor; no backoff), `bad_recovered` (no acceptor can have
  /// written this).
  static result<single_decree> start(options const& o, recovered const& r, instant) noexcept {
    if (o.who.find(o.self) == nullptr) {
      return error{errc::bad_option, "paxos: self is not an acceptor"};
    }
    if (o.backoff.ns == 0) return error{errc::bad_option, "paxos: no backoff"};
    single_decree made;
    made.acceptor_ = r.record;
    if (made.broken_invariant() != nullptr) {
      return error{errc::bad_recovered, "paxos: accepted above what was promised"};
    }
    made.options_ = o;
    made.writes_ = write_ledger{r.life};
    made.life_ = r.life;
    made.learner_ = learner<Value, Quorum>{o.who.members.size()};
    made.retry_ = retry_timer{o.backoff, synod::detail::seed_of_node(o.seed, o.self)};
    return made;
  }

  template <effect_sink<single_decree> Host>
  void step(request const& asked, instant now, Host& host) noexcept {
    if (!is_running() || chosen_) return;
    wanted_ = asked.value;
    if (!deadline_) prepare(now, host);
  }

  template <effect_sink<single_decree> Host>
  void step(timer_expired, instant now, Host& host) noexcept {
    if (is_running() && deadline_ && *deadline_ <= now) prepare(now, host);
  }

  template <effect_sink<single_decree> Host>
  void step(received<message> const& arrived, instant, Host& host) noexcept {
    message const& m = arrived.message;
    std::size_t const from = options_.who.place_of(arrived.from);
    if (!is_running() || from == options_.who.members.size() || !m.number.is_possible()) return;
    switch (m.phase) {
      case decree_phase::prepare: return on_prepare(arrived.from, m, host);
      case decree_phase::promise: return on_promise(from, m, host);
      case decree_phase::reject: highest_round_ = std::max(highest_round_, m.number.round); return;
      default: break;
    }
    if (!m.proposal || m.proposal->number != m.number) return;
    switch (m.phase) {
      case decree_phase::accept: return on_accept(arrived.from, m, host);
      case decree_phase::accepted:
        if (learner_.accepted(from, *m.proposal)) learn(m.proposal->value, host);
        return;
      default: return learn(m.proposal->value, host);
    }
  }

  template <effect_sink<single_decree> Host>
  void step(persisted const& p, instant, Host&) noexcept {
    if (is_running()) writes_.persisted(p.done);
  }

  template <effect_sink<single_decree> Host>
  void step(write_failed const&, instant, Host& host) noexcept {
    if (!is_running()) return;
    stopped_ = true;
    deadline_.reset();
    host.stopped({errc::write_failed, "paxos: a write failed"});
  }

  /// Names the member that is wrong with the host.
  template <class Event, class Host>
    requires(!effect_sink<Host, single_decree>)
  void step(Event const&, instant, Host&) noexcept {
    static_assert(sizeof(synod::detail::host_report<Host, single_decree>) != 0);
  }

  std::optional<instant> next_deadline() const noexcept { return deadline_; }
  durable const& durable_upto() const noexcept { return writes_.upto(); }

  char const* broken_invariant() const noexcept {
    if (acceptor_.accepted && acceptor_.accepted->number > acceptor_.promised) {
      return "accepted above what was promised";
    }
    return chosen_ && deadline_ ? "still trying after the choice" : nullptr;
  }

  std::uint64_t fingerprint() const noexcept {
    std::uint64_t h = life_.value;
    auto const fold = [&h](auto const&... part) {
      ((h = mix64(h + splitmix64::increment + synod::fingerprint(part))), ...);
    };
    fold(acceptor_, proposer_.number(), proposer_.promises().mask(), proposer_.highest());
    fold(learner_.latest(), learner_.acceptors().mask(), wanted_, chosen_, highest_round_);
    fold(writes_.outstanding(), writes_.early(), deadline_.has_value(), stopped_);
    return h;
  }

  /// What it has promised and accepted, as of the last write issued.
  paxos::acceptor<Value> const& acceptor_state() const& noexcept { return acceptor_; }
  paxos::acceptor<Value> acceptor_state() const&& { return acceptor_; }
  std::optional<Value> const& chosen() const& noexcept { return chosen_; }
  std::optional<Value> chosen() const&& { return chosen_; }

  friend bool operator==(single_decree const&, single_decree const&) = default;

 private:
  bool is_running() const noexcept {
    SYNOD_EXPECTS(life_ != life{}, "paxos: a core that has not started was stepped");
    return !stopped_;
  }

  void send_all(message const& m, write_id needs, auto& host) noexcept {
    for (group_member const& one : options_.who.members) host.send(one.node, {m, needs});
  }

  // Phase 1 (a). Nothing need be on disk: the life is part of the number.
  void prepare(instant now, auto& host) noexcept {
    deadline_ = retry_.next(now);
    std::uint64_t const above = std::max(highest_round_, acceptor_.promised.round);
    highest_round_ = above + 1;
    proposer_ = {{highest_round_, options_.self, life_}, options_.who.members.size()};
    send_all({decree_phase::prepare, proposer_.number(), {}}, writes_.nothing(), host);
  }

  // Phase 1 (b).
  void on_prepare(node_id from, message const& m, auto& host) noexcept {
    if (answers_otherwise(from, m.number, host)) return;
    bool const is_new = m.number != acceptor_.promised;
    acceptor_.prepare(m.number);
    if (is_new) host.write(acceptor_, writes_.issue());
    host.send(from,
              {message{decree_phase::promise, m.number, acceptor_.accepted}, writes_.latest()});
  }

  // Phase 2 (a).
  void on_promise(std::size_t from, message const& m, auto& host) noexcept {
    if (chosen_ || !proposer_.promised(from, m.number, m.proposal)) return;
    send_all({decree_phase::accept, proposer_.number(), proposer_.propose(*wanted_)},
             writes_.nothing(), host);
  }

  // Phase 2 (b).
  void on_accept(node_id from, message const& m, auto& host) noexcept {
    if (answers_otherwise(from, m.proposal->number, host)) return;
    bool const is_new = m.proposal != acceptor_.accepted;
    acceptor_.accept(*m.proposal);
    if (is_new) host.write(acceptor_, writes_.issue());
    send_all({decree_phase::accepted, m.number, m.proposal}, writes_.latest(), host);
  }

  // It knows the value, or has promised a higher number: advice to begin above that. While its disk
  // is behind it says nothing.
  bool answers_otherwise(node_id from, proposal_number const& n, auto& host) noexcept {
    if (chosen_) {
      host.send(from, {message{decree_phase::chosen, n, proposal<Value>{n, *chosen_}},
                       writes_.nothing()});
    } else if (n < acceptor_.promised) {
      host.send(from, {message{decree_phase::reject, acceptor_.promised, {}}, writes_.nothing()});
    } else {
      return writes_.full();
    }
    return true;
  }

  void learn(Value const& value, auto& host) noexcept {
    if (chosen_) return;
    chosen_ = value;
    deadline_.reset();
    host.decided(value);
  }

  options options_;
  life life_;  // 0: not started
  write_ledger writes_;
  acceptor<Value> acceptor_;  // as of the last write issued
  proposer<Value, Quorum> proposer_;
  learner<Value, Quorum> learner_;
  std::optional<Value> wanted_;
  std::optional<Value> chosen_;
  std::uint64_t highest_round_ = 0;  // that it has used or been told of
  std::optional<instant> deadline_;  // of the running attempt
  retry_timer retry_;
  bool stopped_ = false;
};

}  // namespace synod::inline SYNOD_ABI::paxos

#include "synod/base/detail/restore_macros.inc"
