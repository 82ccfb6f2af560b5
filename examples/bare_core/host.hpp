// SPDX-License-Identifier: BSL-1.0
// The tutorial's host: it gives events to a Raft core and performs the effects.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "storage.hpp"
#include "synod/raft.hpp"
#include "wire.hpp"

namespace tutorial {

// begin host
struct policies : synod::raft::with<synod::option::storage<disk>, synod::option::message<wire>> {};
using core = synod::raft::core<policies>;

struct host {
  disk* store;
  std::vector<packet>* network;
  synod::node_id self;
  core raft;
  std::string text = ">";  // the state machine: each command is appended
  synod::log_index applied{};
  packet input{};  // the payload of the current event
  std::deque<synod::completion> synced{};
  std::deque<std::pair<synod::node_id, synod::sealed<wire::message>>> held{};
  std::optional<synod::log_position> accepted_at{};
  synod::error failure{};

  // The effects. None may call `raft.step`.
  disk const& storage() const noexcept { return *store; }
  void write(synod::log_batch const& batch, synod::write_id id) noexcept {
    synced.push_back(store->write(batch, id, input.commands, input.chunk));
  }
  void send(synod::node_id to, synod::sealed<wire::message> const& message) noexcept {
    held.emplace_back(to, message);
  }
  void decided(synod::log_index) noexcept {}  // `apply` asks `raft.commit()`
  void appended(synod::ticket, synod::log_position at) noexcept { accepted_at = at; }
  void refused(synod::ticket, synod::refusal, std::optional<synod::node_id>) noexcept {}
  void stopped(synod::error why) noexcept { failure = why; }
  // end host

  // begin step
  // Returns the log position of an accepted request.
  std::optional<synod::log_position> step(auto const& event, synod::instant now) {
    raft.step(event, now, *this);
    for (; !synced.empty(); synced.pop_front())
      raft.step(synod::persisted{synced.front()}, now, *this);
    for (; !held.empty(); held.pop_front()) {
      wire::message const* const open = held.front().second.open(raft.durable_upto());
      if (open == nullptr) break;  // it promises something that is not on disk yet
      transmit(held.front().first, *open);
    }
    apply();
    return std::exchange(accepted_at, std::nullopt);
  }
  std::optional<synod::log_position> propose(std::string const& command, synod::instant now) {
    input.commands = {command};
    return step(synod::propose{.id = {}, .count = 1, .bytes = command.size()}, now);
  }
  void receive(packet const& in, synod::instant now) {
    input = in;
    auto const entries = static_cast<std::uint32_t>(in.commands.size());
    step(synod::received<wire::message>{in.from, in.header, entries, in.chunk.size()}, now);
  }
  // end step

  // begin transmit
  void transmit(synod::node_id to, wire::message const& header) const {
    packet out{self, to, header, {}, {}};
    if (auto const run = core::payload_of(header)) {
      for (synod::log_index i = run->first.index; i <= run->last; i = next(i)) {
        if (!store->holds({i, run->first.ballot})) return;  // gone meanwhile: drop the message
        out.commands.push_back(store->at(i).command);
      }
    } else if (auto const chunk = core::chunk_of(header)) {
      if (chunk->at != store->base()) return;
      out.chunk.assign(store->state.data() + chunk->offset, chunk->count);
    }
    network->push_back(std::move(out));
  }
  // end transmit

  // begin apply
  void apply() {
    if (applied < store->base().index) {  // after a restart, or with the leader's snapshot
      text = store->state;
      applied = store->base().index;
    }
    for (; applied < raft.commit(); applied = next(applied))
      text += store->at(next(applied)).command;
  }
  void take_snapshot() const {
    auto const members = store->configuration_before(next(applied));
    if (members && store->has(applied))
      store->keep({{applied, store->at(applied).term}, members->who, text.size()}, text);
  }
  // end apply
};

}  // namespace tutorial
