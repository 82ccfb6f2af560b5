// SPDX-License-Identifier: BSL-1.0
// Runs the `coordination_check` through the nodes of a plain service.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <span>
#include <string>

#include "tests/runtime/sim/coordination_check.hpp"
#include "tests/runtime/sim/node/deployment.hpp"
#include "tests/runtime/sim/node/typed_machines.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

class coordination_users final : private reply_handler {
 public:
  struct node_caller {
    coordination_users* users;
    member_run* run;

    void send(auto const& call, auto const& then) const { users->send(*run, call, then); }
  };
  using check = test::coordination_check<node_caller>;

  coordination_users(world& sim, deployment& service) : sim_(sim), service_(service) {
    service.on_recovery = [this] {
      had_strays_ = has_strays();
      check_.begin_era();
    };
  }

  void keep_calling(instant until) {
    if (sim_.now() >= until) return;
    if (node_slot const& slot = any_node(); is_healthy(slot)) check_.use_any({this, slot.run});
    sim_.after(sim_.up_to(milliseconds(300)), [=, this] { keep_calling(until); });
  }
  /// After healing. The leases of all earlier callers have to expire.
  void await_progress() {
    simulated_group const& group = service_.group();
    for (instant const began = sim_.now(); !sim_.is_over() && is_intact(group);
         sim_.run_for(milliseconds(300))) {
      node_slot const& slot = any_node();
      if (!is_healthy(slot)) continue;
      std::string const missing = check_.probe({this, slot.run}, began);
      if (missing.empty()) return;
      if (sim_.now() > began + seconds(30)) group.violate_consensus(missing);
    }
  }

 private:
  using response_handler = std::function<void(std::span<std::byte const>)>;

  /// They have a state of their own.
  bool has_strays() const { return had_strays_ || service_.group().has_admitted_stray; }
  node_slot const& any_node() { return service_.group().slots[service_.admin().any_node()]; }

  template <class Call>
  void send(member_run& run, Call const& call, auto const& then) {
    handlers_.emplace_back(
        [this, then, node = run.disk->node](std::span<std::byte const> response) {
          auto const said = typed_machine<coordinated_chain>::decode_answer<Call>(response);
          // The caller is paused with its node, whose clock already shows the end of the pause.
          instant const resumes = std::max(sim_.now(), service_.group().host(node).busy_until());
          if (said) sim_.at(resumes, [then, value = *said] { then(value); });
        });
    submit(run, question_of<Call, coordinated_chain> ? delivery::question : delivery::exactly_once,
           bytes_of_call<coordinated_chain>(call));
  }
  void submit(member_run& run, delivery how, std::span<std::byte const> bytes) {
    if (!run.is_up()) return;
    run.service->add({.how = how,
                      .until = service_.group().host(run.disk->node).now() + seconds(10),
                      .handler = this,
                      .id = ticket{handlers_.size() - 1}},
                     bytes);
    run.service->turn();
  }
  void on_reply(outstanding_call const& call, call_status status,
                std::span<std::byte const> response) noexcept override {
    if (status == call_status::done) handlers_[static_cast<std::size_t>(call.id.value)](response);
  }

  world& sim_;
  deployment& service_;
  std::deque<response_handler> handlers_;
  bool had_strays_ = false;  // before a recovery
  check check_{sim_, [this](std::string const& what) {
                 if (!has_strays()) service_.group().violate_consensus(what);
               }};
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
