// SPDX-License-Identifier: BSL-1.0
// Sends the first step of a membership command to any node, however stale, and checks the state
// from which the command would be decided.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/admin_calls.hpp"
#include "tests/runtime/sim/node/client.hpp"
#include "tests/runtime/sim/node/group.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

class admin_oracle final : private reply_handler {
 public:
  /// As the servers do.
  void ask_at_node(simulated_group& group, std::size_t id) {
    if (!is_healthy(group.slots[id])) return;
    member_run& run = *group.slots[id].run;
    auto const call = begin(group, run.service->view().cluster_id, &run, group.host(id).now());
    run.service->add(call, runtime::read_barrier_query());
    run.service->turn();
  }
  /// As `admin` does. The client is connected to that cluster.
  void ask_by_client(simulated_group& group, std::uint64_t cluster_id, simulated_client& client) {
    client.add(begin(group, cluster_id, nullptr, group.sim.now()),
               runtime::confirmed_status_query());
  }

 private:
  struct request {
    simulated_group* group;
    member_run const* at;  // null: a client's
    log_index applied;     // by some node, before the request began
    bool has_stale_node;
  };

  outstanding_call begin(simulated_group& group, std::uint64_t cluster_id, member_run const* at,
                         instant now) {
    log_index newest;
    log_index oldest{max_index};
    for (node_slot const& slot : group.slots) {
      if (!is_healthy(slot) || cluster_id == 0) continue;
      service_view const view = slot.run->service->view();
      if (view.cluster_id != cluster_id) continue;
      newest = std::max(newest, view.applied);
      if (at == nullptr || at == slot.run) oldest = std::min(oldest, view.applied);
    }
    requests_.push_back({&group, at, newest, oldest < newest});
    return {.how = delivery::question,
            .until = now + seconds(2),
            .handler = this,
            .id = ticket{requests_.size() - 1}};
  }
  void on_reply(outstanding_call const& call, call_status status,
                std::span<std::byte const> response) noexcept override {
    request const& asked = requests_[static_cast<std::size_t>(call.id.value)];
    simulated_group& group = *asked.group;
    if (group.is_retired()) return;
    if (status != call_status::done) return group.sim.count("seen: a membership command fails");
    auto const told = runtime::read_admin_message<runtime::node_status>(response);
    if (asked.at == nullptr && !told) return group.sim.fail("admin: an unreadable status");
    log_index const seen = told ? log_index{told->applied} : asked.at->service->view().applied;
    if (seen < asked.applied) group.violate_consensus("admin: decides from a stale node");
    if (asked.has_stale_node) group.sim.count("seen: a membership command beside a stale node");
  }

  std::vector<request> requests_;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
