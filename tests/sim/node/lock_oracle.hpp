// SPDX-License-Identifier: BSL-1.0
// Lets nodes contend for one lock, and checks its fencing tokens. It outlives recoveries.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string>

#include "tests/sim/node/deployment.hpp"
#include "tests/sim/node/typed_machines.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

class lock_oracle final : private reply_handler {
 public:
  lock_oracle(world& sim, deployment& service) : sim_(sim), service_(service) {}

  /// When the request began that was granted last.
  instant last_grant() const { return last_grant_; }

  /// Nobody renews the lease. A contender gives up after any failure.
  void contend(std::size_t id, duration ttl) {
    node_slot const& slot = service_.group().slots[id];
    if (!is_healthy(slot)) return;
    contender const who{slot.run, sim_.now()};
    send(who, grant_lease{ttl}, [this, who](lease_id lease) {
      std::uint64_t const earlier = newest_;
      auto const hold = [=, this](std::uint64_t token) { granted(who, lease, token, earlier); };
      send(who, calls::acquire{.lease = lease, .request = 1, .name = name},
           [=, this](std::optional<std::uint64_t> token) {
             token ? hold(*token) : send(who, calls::await_grant{lease, 1}, hold);
           });
    });
  }

 private:
  struct calls {
    using acquire = coordination::lock_calls::acquire;
    using await_grant = coordination::lock_calls::await_grant;
    using check_token = coordination::lock_calls::check_token;
    using release = coordination::lock_calls::release;
  };
  struct contender {
    member_run* run;
    instant began;
  };
  using response_handler = std::function<void(std::span<std::byte const>)>;

  static constexpr char const* name = "lock";

  void granted(contender const& who, lease_id lease, std::uint64_t token, std::uint64_t earlier) {
    sim_.count("seen: a lock is granted");
    if (token <= earlier || !tokens_.insert(token).second)
      violate("token " + std::to_string(token) + " is granted again, or out of order");
    newest_ = std::max(newest_, token);
    last_grant_ = std::max(last_grant_, who.began);
    sim_.after(sim_.up_to(seconds(1)), [=, this] {
      send(who, calls::check_token{{name, token}}, [=, this, successor = newest_](auto const&) {
        if (successor > token)
          violate("token " + std::to_string(token) + " outlasts its successor");
        if (sim_.one_in(2)) send(who, calls::release{lease, {name, token}}, [](auto const&) {});
      });
    });
  }
  /// Strays have a lock of their own.
  void violate(std::string const& what) {
    if (!has_strays_) service_.group().violate_consensus("locks: " + what);
  }

  template <class Call>
  void send(contender const& who, Call const& call, auto const& then) {
    has_strays_ = has_strays_ || service_.group().has_admitted_stray;
    if (!who.run->is_up()) return;
    handlers_.emplace_back([this, then](std::span<std::byte const> response) {
      auto const said = typed_machine<coordinated_chain>::decode_answer<Call>(response);
      if (said) sim_.after({}, [then, value = *said] { then(value); });
    });
    who.run->service->add(
        {.how = question_of<Call, coordinated_chain> ? delivery::question : delivery::exactly_once,
         .until = service_.group().host(who.run->disk->node).now() + seconds(10),
         .handler = this,
         .id = ticket{handlers_.size() - 1}},
        bytes_of_call<coordinated_chain>(call));
    who.run->service->turn();
  }
  void on_reply(outstanding_call const& call, call_status status,
                std::span<std::byte const> response) noexcept override {
    if (status == call_status::done) handlers_[static_cast<std::size_t>(call.id.value)](response);
  }

  world& sim_;
  deployment& service_;
  std::deque<response_handler> handlers_;
  std::set<std::uint64_t> tokens_;
  std::uint64_t newest_ = 0;
  instant last_grant_;
  bool has_strays_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
