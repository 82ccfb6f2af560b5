// SPDX-License-Identifier: BSL-1.0
// Clients that count: each has one request out, and repeats it until it is answered.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "apps/demo/ledger.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/service/exactly_once_client.hpp"

namespace demo {

/// All clients of the demo. A replica tells them its answers; `ask` is called once a turn.
///
/// Where nobody says what became of a request (the node died, the time is up),
/// `exactly_once_client` gives the same bytes again, and they go to another node.
class clients {
 public:
  clients(std::uint32_t count, std::span<synod::node_id const> nodes)
      : nodes_(nodes.begin(), nodes.end()), all_(count) {
    for (client& c : all_) {
      c.ask = nodes_.front();
      count_next(c);
    }
  }

  /// Sends what is due: `propose(node, ticket, payload)` gives false where the node is not there.
  template <class Propose>
  void ask(synod::instant now, Propose&& propose) {
    now_ = now;
    for (std::size_t i = 0; i < all_.size(); ++i) {
      client& c = all_[i];
      if (c.waits && now >= c.give_up) no_answer(c);
      if (c.waits || c.idle || now < c.not_before) continue;
      c.out = {++tickets_ << 16 | i};
      c.waits = true;
      c.give_up = now + timeout;
      if (!propose(c.ask, c.out, c.request.next())) try_next(c);
    }
  }

  void on_answer(synod::ticket id, synod::answer const& what) noexcept {
    client& c = all_[id.value & 0xffff];
    if (!c.waits || id != c.out) return;  // of an attempt that was given up
    c.waits = false;
    c.request.on_answer(what);
    if (!c.request.waits()) return end(c);
    if (what.what == synod::outcome::refused) return refused(c, what);
    if (what.what != synod::outcome::response) repeat(c);  // else a session was opened
  }

  /// The connection to a node broke: gives how many requests it has left unanswered.
  std::size_t lost_connection(synod::node_id node) noexcept {
    std::size_t in_flight = 0;
    for (client& c : all_) {
      if (!c.waits || c.ask != node) continue;
      ++in_flight;
      no_answer(c);
    }
    return in_flight;
  }

  /// Nothing new is asked; what is out is still repeated until it is answered.
  void finish() noexcept { finishing_ = true; }
  bool finished() const noexcept {
    return std::all_of(all_.begin(), all_.end(), [](client const& c) { return c.idle; });
  }

  std::uint32_t count() const noexcept { return static_cast<std::uint32_t>(all_.size()); }
  /// The requests of a client that the cluster has acknowledged: 1 to this.
  std::uint64_t acknowledged(std::uint32_t which) const noexcept { return all_[which].counted; }
  std::uint64_t acknowledged() const noexcept { return acknowledged_; }
  /// Requests that ended without a response. Their clients ask nothing more: to count again might
  /// count twice.
  std::uint64_t bad_answers() const noexcept { return bad_answers_; }
  std::uint64_t retries() const noexcept { return retries_; }
  synod::instant last_answer() const noexcept { return last_answer_; }

 private:
  static constexpr synod::duration timeout = synod::seconds(1);
  static constexpr synod::duration pause = synod::milliseconds(5);

  struct client {
    synod::exactly_once_client request;
    std::uint64_t counted = 0;
    synod::node_id ask;
    synod::ticket out;
    synod::instant give_up;
    synod::instant not_before;
    bool waits = false;
    bool idle = false;
  };

  void count_next(client& c) {
    std::array<std::byte, 12> command;
    auto const number = static_cast<std::uint32_t>(&c - all_.data());
    (void)synod::encode(count_command{number, c.counted + 1}, command).value();
    c.request.begin(command);
  }

  void end(client& c) {
    last_answer_ = now_;
    if (c.request.now() != synod::exactly_once_client::state::done) {
      ++bad_answers_;
      c.idle = true;
      return;
    }
    ++c.counted;
    ++acknowledged_;
    c.idle = finishing_;
    if (!c.idle) count_next(c);
  }

  void refused(client& c, synod::answer const& what) noexcept {
    if (what.reason == synod::refusal::full) {
      c.not_before = now_ + pause;
    } else if (what.leader) {
      c.ask = *what.leader;
    } else {
      try_next(c);
    }
  }
  void no_answer(client& c) noexcept {
    c.request.no_answer();
    repeat(c);
  }
  void repeat(client& c) noexcept {
    ++retries_;
    try_next(c);
  }
  void try_next(client& c) noexcept {
    auto const at = std::find(nodes_.begin(), nodes_.end(), c.ask);
    c.ask = at == nodes_.end() || at + 1 == nodes_.end() ? nodes_.front() : *(at + 1);
    c.waits = false;
    c.not_before = now_ + pause;
  }

  std::vector<synod::node_id> nodes_;
  std::vector<client> all_;
  synod::instant now_;
  synod::instant last_answer_;
  std::uint64_t tickets_ = 0;
  std::uint64_t acknowledged_ = 0;
  std::uint64_t bad_answers_ = 0;
  std::uint64_t retries_ = 0;
  bool finishing_ = false;
};

}  // namespace demo
