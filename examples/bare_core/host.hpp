// SPDX-License-Identifier: BSL-1.0
// The tutorial's host: it gives events to a Raft core and performs the effects.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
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
  std::deque<std::pair<synod::node_id, synod::sealed<wire::message>>> held{};
  std::optional<synod::log_position> accepted_at{};
  synod::error failure{};

  // The effects. None may call `raft.step`.
  disk const& storage() const noexcept { return *store; }
  void write(synod::log_batch const& batch, synod::write_id id) noexcept {
    store->write(batch, {input.bytes, input.entries}, id);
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
    while (auto const done = store->poll(now)) raft.step(synod::persisted{*done}, now, *this);
    if (auto const failed = store->failure())
      raft.step(synod::write_failed{failed->which}, now, *this);
    for (; !held.empty(); held.pop_front()) {
      wire::message const* const open = held.front().second.open(raft.durable_upto());
      if (open == nullptr) break;  // it promises something that is not on disk yet
      transmit(held.front().first, *open);
    }
    apply();
    return std::exchange(accepted_at, std::nullopt);
  }
  std::optional<synod::log_position> propose(std::string const& command, synod::instant now) {
    input.bytes.resize(synod::framed_bytes(command.size()));
    input.entries = 1;
    synod::frame_entry(std::as_bytes(std::span{command}), input.bytes.data());
    return step(synod::propose{.id = {}, .count = 1, .bytes = input.bytes.size()}, now);
  }
  void receive(packet const& in, synod::instant now) {
    input = in;
    step(synod::received<wire::message>{in.from, in.header, in.entries, in.bytes.size()}, now);
  }
  // end step

  // begin transmit
  void transmit(synod::node_id to, wire::message const& header) const {
    std::optional<synod::payload> data = synod::payload{};
    if (auto const run = core::payload_of(header)) {
      data = store->read(*run);
    } else if (auto const chunk = core::chunk_of(header)) {
      auto const bytes = store->read_snapshot(*chunk);
      data = bytes ? std::optional{synod::payload{*bytes, 0}} : std::nullopt;
    }
    if (!data) return;  // gone meanwhile: drop the message
    network->push_back({self, to, header, {data->bytes.begin(), data->bytes.end()}, data->entries});
  }
  // end transmit

  // begin apply
  void apply() {
    auto const append = [&](std::span<std::byte const> bytes) {
      text.append(reinterpret_cast<char const*>(bytes.data()), bytes.size());
    };
    if (auto const saved = store->snapshot(); saved && applied < saved->at.index) {
      auto const size = static_cast<std::uint32_t>(saved->bytes);
      auto const frame = store->read_snapshot({saved->at, 0, size, size}).value();
      text.clear();
      append(frame.subspan(synod::frame_overhead));
      applied = saved->at.index;
    }
    while (applied < raft.commit()) {
      applied = next(applied);
      synod::entry_run const run = *store->run_at(applied);
      if (run.kind != synod::entry_kind::payload) continue;
      append(synod::payload_reader{store->read({{applied, run.first.ballot}, applied}).value()}
                 .next());
    }
  }
  void take_snapshot() const {
    auto const last = store->run_at(applied);
    if (!last) return;  // nothing was applied since the last one
    std::string frame = std::string(synod::frame_overhead, ' ') + text;
    auto const bytes = std::as_writable_bytes(std::span{frame});
    std::size_t const size = synod::seal_frame(1, text.size(), bytes).value();
    auto const who = store->configuration_before(next(applied))->who;
    store->keep_snapshot({{applied, last->first.ballot}, who, size}, bytes);
    store->compact(applied);
  }
  // end apply
};

}  // namespace tutorial
