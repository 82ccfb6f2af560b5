// One node: a Raft core with the custom policies. Its state machine is a list of strings.
#pragma once

#include <algorithm>
#include <filesystem>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <vector>

#include "envelope.hpp"
#include "journal.hpp"
#include "synod/raft.hpp"
#include "synod/replica/core_host.hpp"
#include "udp_transport.hpp"

// begin types
struct policies
    : synod::raft::with<synod::option::storage<journal>, synod::option::message<envelope_policy>> {
};
using core = synod::raft::core<policies>;

struct sender {  // core_host holds its transport by value
  udp_transport* network;
  void send(synod::node_id to, envelope const& message, synod::payload data) const noexcept {
    network->send(to, message, data);
  }
};
using host = synod::core_host<core, journal, sender>;
// end types

template <class T>
T value_or_throw(synod::result<T> const& outcome) {
  if (!outcome) throw std::runtime_error(outcome.error().what);
  return *outcome;
}

class node {
 public:
  node(synod::node_id self, std::filesystem::path const& file, address_book& addresses,
       synod::instant now)
      : store_(file), network_(self, addresses), host_(start(self, now), store_, {&network_}) {}

  /// Returns whether this node appended the command. It is committed once it is in `applied()`.
  bool propose(std::string const& command, synod::instant now) {
    std::vector<std::byte> entry(synod::framed_bytes(command.size()));
    synod::frame_entry(std::as_bytes(std::span(command)), entry.data());
    host_.step(synod::propose{.id = {1}, .bytes = entry.size()}, {entry, 1}, now, sink_);
    return sink_.accepted;
  }

  // begin poll
  void poll(synod::instant now) {
    while (auto const in = network_.receive()) {
      auto const data = synod::parse_payload(in->entries);
      if (!data) continue;
      synod::received<envelope> const event{in->from, in->message, data->entries,
                                            data->bytes.size()};
      host_.step(event, *data, now, sink_);
    }
    host_.complete_writes(now, sink_);
    host_.step(synod::timer_expired{}, {}, now, sink_);
    if (!host_.is_running()) throw std::runtime_error(host_.stopped().what);
    apply_committed();
  }
  // end poll

  std::vector<std::string> const& applied() const { return commands_; }

 private:
  struct sink {
    bool accepted = false;
    void appended(synod::log_position) noexcept { accepted = true; }
    void refused(synod::refusal, std::optional<synod::node_id>) noexcept { accepted = false; }
    // This node issues no linearizable reads.
    void read_ready(synod::ticket, synod::log_index) noexcept {}
    void read_failed(synod::ticket, synod::refusal, std::optional<synod::node_id>) noexcept {}
  };

  core start(synod::node_id self, synod::instant now) {
    synod::raft::options const options{
        .self = self, .seed = self.value, .max_message_bytes = udp_transport::max_payload_bytes};
    return value_or_throw(core::start(options, value_or_throw(store_.recover()), now));
  }

  // begin apply
  void apply_committed() {
    while (applied_ < host_.core().commit()) {
      synod::entry_run run = *store_.run_at(next(applied_));
      run.first.index = next(applied_);
      run.last = std::min(run.last, host_.core().commit());
      run = synod::one_piece(store_, run);
      applied_ = run.last;
      if (run.kind != synod::entry_kind::payload) continue;
      for (synod::payload_reader entries(*store_.read(run)); !entries.done();) {
        auto const command = entries.next();
        commands_.emplace_back(reinterpret_cast<char const*>(command.data()), command.size());
      }
    }
  }
  // end apply

  journal store_;
  udp_transport network_;
  host host_;
  sink sink_;
  synod::log_index applied_;
  std::vector<std::string> commands_;
};
