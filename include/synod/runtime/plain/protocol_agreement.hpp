// SPDX-License-Identifier: BSL-1.0
// When a later `protocol_version` comes into force.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/protocol_version.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/machine/detail/session_nodes.hpp"
#include "synod/quorum/membership.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Who reads the log, or is going to: this node, the members that its core knows, and the `node` of
/// each of `listed`. Each once.
std::vector<node_id> readers_of_log(node_id self, auto const& core, auto const& listed) {
  std::vector<node_id> all{self};
  auto const add = [&](node_id node) {
    if (std::find(all.begin(), all.end(), node) == all.end()) all.push_back(node);
  };
  for (auto const& each : listed) add(each.node);
  if constexpr (requires { core.members().who; }) {
    for (group_member const& one : core.members().who.members) {
      add(one.node);
    }
  }
  return all;
}

/// Once every node runs a program that knows a later version, whoever leads says so in the log.
/// The `oldest_protocol_version` waits for nobody, because older nodes cannot connect.
class protocol_agreement {
 public:
  /// An entry that has not come into force is proposed again after `retry`.
  protocol_agreement(node_id self, duration retry) noexcept : self_(self), retry_(retry) {}

  /// The framed entry that is to be proposed now, at this node alone; mostly empty. `state` is the
  /// node's `sessions`; `listed` are nodes that are to be members; `protocol_of(node)` is what
  /// another one said in its hello, 0 where it is not connected. Constant time, but at a leader
  /// that knows more than is in force.
  std::vector<std::byte> due(auto const& core, auto const& state, auto const& listed,
                             auto const& protocol_of, instant now) {
    std::uint32_t const own = state.limits().known_protocol;
    if (state.protocol() >= own || !core.leadership().leads) return {};
    if (state.protocol() < proposed_ && now < next_) return {};
    std::vector<std::uint32_t> known;
    for (node_id const node : runtime::readers_of_log(self_, core, listed)) {
      std::uint32_t const version = node == self_ ? own : protocol_of(node);
      known.push_back(version != 0 ? version : oldest_protocol_version);
    }
    std::sort(known.begin(), known.end());
    std::uint32_t const by_all = known.front();
    if (by_all <= state.protocol()) return {};
    proposed_ = by_all;
    next_ = now + retry_;
    return machine::framed_command(machine::session_protocol{by_all});
  }

 private:
  node_id self_;
  duration retry_;
  std::uint32_t proposed_ = 0;
  instant next_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
