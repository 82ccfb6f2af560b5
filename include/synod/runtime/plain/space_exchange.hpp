// SPDX-License-Identifier: BSL-1.0
// Sends `space_report`s in the peer protocol of a plain service.
#pragma once

#include <cstdint>
#include <map>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/replica/detail/forwarded_request.hpp"
#include "synod/runtime/calls/call_limits.hpp"
#include "synod/runtime/node/space_rules.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class space_exchange {
 public:
  static space_report read(forwarded_request const& what) noexcept {
    return {what.number, what.entries};
  }
  void set(space_report const& own) noexcept {
    own_ = own;
    due_ = {};
  }
  void connected(node_id peer) {
    sent_.erase(peer);
    due_ = {};
  }
  /// In every turn. `peers` is a `peer_table`.
  void serve(auto& peers, instant now) {
    if (now < due_) return;
    due_ = now + interval;
    forwarded_request what;
    what.type = forwarded_type::space;
    what.number = own_.quota;
    what.entries = static_cast<std::uint32_t>(own_.headroom);
    for (node_id const peer : peers.connected_peers()) {
      if (own_ == space_report{} && sent_[peer] == own_) continue;
      if (peers.send(peer, what, std::span<std::byte const>{})) {
        sent_[peer] = own_;
      } else {
        due_ = now + space_rules::update_interval;
      }
    }
  }

 private:
  static constexpr duration interval = seconds(1);

  space_report own_;
  std::map<node_id, space_report> sent_;
  instant due_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
