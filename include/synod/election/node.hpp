// SPDX-License-Identifier: BSL-1.0
// A node of a group that elects a leader, as a program uses it.
// Its names are public; its path is not.
#pragma once

#include <functional>
#include <optional>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/detail/protocol.hpp"
#include "synod/consensus/detail/record_store.hpp"
#include "synod/election/ballot_leader.hpp"
#include "synod/replica/detail/record_host.hpp"

namespace synod::inline SYNOD_ABI::election {

/// Ballot leader election over a transport and a store. It has no thread and no clock: the program
/// passes in messages and the time. The store keeps one number, a write for each new leader; with
/// `memory_record<ballot>` ballots may come again once a majority has restarted.
template <class Store, class Transport, class Detector = deadline_detector, class Quorum = majority>
class node {
  using core = ballot_leader<Detector, Quorum>;
  static_assert(
      sizeof(typename synod::detail::record_host_finding<core, Store, Transport>::report) != 0);

 public:
  /// Told each change: who leads, and whether it is this node. It must not call the node.
  using observer = std::function<void(leadership const&)>;

  /// The store must live as long. Errors: those of the store, and of `ballot_leader::start`.
  static result<node> start(options<Detector> const& o, Store& store, Transport net,
                            observer observe, instant now) {
    auto made = host::start(o, store, std::move(net), now);
    if (!made) return made.error();
    return node{std::move(made).value(), std::move(observe)};
  }

  /// From now on it may lead, as it may from the start where its options say nothing else.
  void campaign(instant now) { host_.step(typename core::request{true}, now, sink{observe_}); }
  /// It no longer leads, nor will it. Others take over within a few rounds and a lease.
  void resign(instant now) { host_.step(typename core::request{false}, now, sink{observe_}); }

  /// A message of another node.
  void receive(node_id from, heartbeat const& what, instant now) {
    host_.step(received<heartbeat>{from, what}, now, sink{observe_});
  }
  /// At `next_deadline()`, and when the store may have written.
  void poll(instant now) { host_.poll(now, sink{observe_}); }
  std::optional<instant> next_deadline() const noexcept { return host_.core().next_deadline(); }

  /// Who leads, as of the end of the last round.
  leadership const& current() const& noexcept { return host_.core().current(); }
  leadership current() const&& { return host_.core().current(); }
  /// As of `ballot_leader`: until when no other node leads. Empty without `options::lease`.
  std::optional<instant> leads_until() const noexcept { return host_.core().leads_until(); }
  /// Why it has stopped; errc::ok while it runs. It stops when its store fails.
  error const& stopped() const& noexcept { return host_.stopped(); }
  error stopped() const&& { return host_.stopped(); }

 private:
  using host = record_host<core, Store, Transport>;
  struct sink {
    observer const& observe;
    void decided(leadership const& now) const noexcept {
      if (observe) observe(now);
    }
  };

  node(host made, observer observe) : host_(std::move(made)), observe_(std::move(observe)) {}

  host host_;
  observer observe_;
};

}  // namespace synod::inline SYNOD_ABI::election
