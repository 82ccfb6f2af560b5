// SPDX-License-Identifier: BSL-1.0
// Tells the operator why a node was fenced, and what to do.
#pragma once

#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/node_notes.hpp"
#include "synod/service/detail/recovery_notes.hpp"
#include "synod/service/detail/service_options.hpp"
#include "synod/wire/detail/peer_hello.hpp"

namespace synod::inline SYNOD_ABI::runtime {

inline service_error fence_error(adapters::peer_refusal const& cause, bool has_entries) {
  auto const data = [](std::string const& text) {
    return service_error("data: " + text, failure_kind::data);
  };
  if (adapters::is_for_a_copy(cause.why)) return data(old_copy_advice);
  if (cause.why == adapters::hello_refusal::superseded)
    return service_error("id: " + to_text(cause), failure_kind::removed);
  if (cause.why == adapters::hello_refusal::lost_state)
    return data(old_copy_advice + (" (" + to_text(cause) + ")"));
  if (cause.why == adapters::hello_refusal::another_incarnation)
    return data(to_text(cause) +
                ", an empty directory, and `replaces`. If the cluster has never served, empty all "
                "its directories instead");
  if (cause.why == adapters::hello_refusal::another_history) {
    return data(to_text(cause) + ": " +
                (has_entries
                     ? conflict_advice
                     : "this node holds no entries. Remove its directory and start it again"));
  }
  if (cause.why == adapters::hello_refusal::other_founders) {  // from the `recovery_gate`
    return data("this node was restored or recovered, but " +
                adapters::printable(cause.found, 512) +
                ". Keep one side. To keep the other, let this host join it with an empty directory "
                "and `joins`. To keep this one, stop the other nodes, start it again, and let them "
                "join in that way");
  }
  if (has_entries && synod::detail::is_recovered(cause.expected)) {
    return service_error(
        "peers: node list mismatch: a member now serves a restored or recovered cluster (" +
        adapters::printable(cause.expected) +
        "), and two clusters would grant the same locks and lose each other's writes. Let this "
        "host join that one, with an empty directory, a new ID and `joins`; if the recovery was a "
        "mistake, stop its nodes and start this one again");
  }
  return service_error(
      "peers: node list mismatch: this node was given the nodes " +
      adapters::printable(cause.found) + "; the cluster was bootstrapped with " +
      adapters::printable(cause.expected) +
      (has_entries
           ? ". Both clusters have entries. Stop the one that was started by mistake; a node that "
             "is added to a running service needs an empty directory and `joins`"
           : ". Remove this node's directory, which has no entries yet, and restart it with the "
             "same list, or with `joins` to join a running cluster"));
}

}  // namespace synod::inline SYNOD_ABI::runtime
