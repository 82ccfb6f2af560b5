// SPDX-License-Identifier: BSL-1.0
// A remote client, whose sessions and calls in flight outlive the nodes and the cluster.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/service/outstanding_calls.hpp"
#include "synod/sim/detail/node_call_oracle.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

/// Runs the real `outstanding_calls`. A connection has a fixed delay in each direction.
class simulated_client : public caller {
 public:
  /// `find_node` returns a running member, or null.
  simulated_client(world& in, call_oracle& oracle, std::function<member_run*()> find_node)
      : sim_(in),
        oracle_(oracle),
        find_node_(std::move(find_node)),
        calls_(seconds(60), milliseconds(100),
               {.window = 4, .max_sessions = 2, .seed = in.bits()}) {}

  void call(delivery how, bool is_ordered) {
    if (!calls_.waits()) last_progress_ = sim_.now();
    oracle_.submit(*this, calls_, how, is_ordered, sim_.now() + sim_.up_to(seconds(4)));
    turn();
  }
  /// Requests in flight still arrive; responses are lost.
  void disconnect() {
    ++connection_;
    node_ = nullptr;
    calls_.disconnected();
  }

  // --- for `outstanding_calls::send` ---

  void propose(ticket id, payload entries) {
    if (node_ == nullptr) return calls_.on_answer(id, refused(refusal::stopped));
    request const sent{
        connection_, id, {entries.bytes.begin(), entries.bytes.end()}, entries.entries};
    sim_.after(request_delay_, [this, sent, node = node_] {
      if (!node->is_up()) return;
      node->service->request({sent.bytes, sent.entries},
                             [this, sent](answer const& what) { respond(sent, what); });
    });
  }
  void query(ticket id, std::span<std::byte const> bytes) { propose(id, {bytes, 0}); }

 private:
  static constexpr duration patience = milliseconds(600);
  static constexpr duration tick = milliseconds(40);

  struct request {
    std::uint64_t connection = 0;
    ticket id;
    std::vector<std::byte> bytes;
    std::uint32_t entries = 0;

    bool opens_session_at(std::uint32_t offset) const {
      if (offset >= entries) return false;
      payload_reader each{payload{bytes, entries}};
      for (; offset != 0; --offset) each.next();
      return each.next().front() == static_cast<std::byte>(machine::session_verb::open);
    }
  };

  void turn() {
    if (node_ == nullptr || !node_->is_up() || sim_.now() - last_progress_ > patience) reconnect();
    calls_.send(*this, sim_.now());
    if (!calls_.waits() || std::exchange(is_armed_, true)) return;
    sim_.after(tick, [this] {
      is_armed_ = false;
      turn();
    });
  }
  void reconnect() {
    disconnect();
    node_ = find_node_();
    last_progress_ = sim_.now();
    request_delay_ = sim_.up_to(milliseconds(10));
    response_delay_ = sim_.up_to(milliseconds(150));
  }
  void respond(request const& sent, answer const& what) {
    if (what.what == outcome::response && sent.opens_session_at(what.offset)) {
      auto const said = machine::read_response(what.response);
      if (said && said->status == machine::session_status::ok)
        oracle_.session_opened(said->session);
    }
    std::vector<std::byte> const bytes(what.response.begin(), what.response.end());
    sim_.after(response_delay_, [this, connection = sent.connection, id = sent.id, what, bytes] {
      if (connection != connection_) return;
      if (what.what == outcome::response) last_progress_ = sim_.now();
      calls_.on_answer(id, {what.what, what.offset, bytes, what.reason, what.leader});
      turn();
    });
  }

  world& sim_;
  call_oracle& oracle_;
  std::function<member_run*()> find_node_;
  outstanding_calls calls_;
  member_run* node_ = nullptr;
  std::uint64_t connection_ = 0;
  duration request_delay_;
  duration response_delay_;
  instant last_progress_;
  bool is_armed_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim

#include "synod/base/detail/restore_macros.inc"
