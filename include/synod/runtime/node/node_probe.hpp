// SPDX-License-Identifier: BSL-1.0
// Finds out what runs at the peer addresses of other nodes, without changing anything there.
//
// It sends a hello that every node rejects, also one of 0.3.0, and reads the reason.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/peer_links.hpp"
#include "synod/service/detail/recovery_notes.hpp"
#include "synod/wire/detail/peer_hello.hpp"

namespace synod::inline SYNOD_ABI::runtime {

struct probe_result {
  enum class state : std::uint8_t {
    absent,   ///< no node of a cluster with this name has responded
    unknown,  ///< something accepts connections, but gives no reason: perhaps a node with TLS
    joining,  ///< an empty node that waits for a cluster
    running,
  };
  adapters::peer_location target;
  state found = state::absent;
  std::string founders = {};  ///< of its cluster, if it names them
  bool has_leader = false;
};

/// The readable entries of lists of nodes, one for each address.
inline std::vector<adapters::peer_location> probe_targets(std::string_view lists) {
  std::vector<adapters::peer_location> all;
  (void)adapters::detail::read_entries(
      lists, [&](std::string_view entry) -> std::optional<std::string> {
        adapters::peer_location one;
        if (adapters::detail::read_peer(entry, one) || one.at.port == 0) return std::nullopt;
        for (adapters::peer_location const& each : all) {
          if (each.at == one.at) return std::nullopt;
        }
        all.push_back(one);
        return std::nullopt;
      });
  return all;
}

/// Why a node that runs stands in the way of a recovery.
inline std::string danger_of(probe_result const& other, bool is_for_tool = false) {
  std::string const who =
      "node " + std::to_string(other.target.node.value) + " at " + to_text(other.target.at);
  if (other.found == probe_result::state::unknown) {
    return who +
           " accepts connections but gives no response. It may be hung, or differ in its use "
           "of TLS, and a recovery would lose its writes. Stop it; if it is no node, " +
           (is_for_tool ? "pass --offline" : "set bootstrap to majority for one start");
  }
  if (synod::detail::is_recovered(other.founders)) {
    return who +
           " runs the result of another restore or recovery, and two clusters would grant "
           "the same locks and lose each other's writes";
  }
  if (other.has_leader) {
    return who +
           " runs and has a leader, so its cluster has a majority, whose writes a recovery "
           "would lose";
  }
  return who + " runs, and unless it is empty, it may have writes that a recovery would lose";
}

class node_probe final : private link_protocol {
 public:
  /// Returns whether to probe that target again, after a pause.
  using handler = std::function<bool(probe_result const&)>;

  /// Begins to dial. `protocol` is the cluster's `peer_identity::agrees_by`, or empty for a sharded
  /// service, whose nodes show only that they run.
  node_probe(alarm_queue& host, adapters::peer_options const& options, std::string cluster,
             std::string protocol, std::vector<adapters::peer_location> targets, handler on_result)
      : cluster_(std::move(cluster)),
        protocol_(std::move(protocol)),
        targets_(std::move(targets)),
        is_done_(targets_.size()),
        on_result_(std::move(on_result)),
        links_(host, without_listener(options), *this) {
    // An ID may have several addresses, so the links are numbered by their place in the list.
    for (std::size_t place = 0; place < targets_.size(); ++place) {
      links_.set_address({place + 1}, targets_[place].at);
      links_.dial({place + 1});
    }
  }
  void stop() { links_.stop(); }

 private:
  static adapters::peer_options without_listener(adapters::peer_options options) {
    options.max_half_open = 0;
    return options;
  }
  static std::size_t place_of(node_id key) { return static_cast<std::size_t>(key.value - 1); }

  void report(node_id key, adapters::peer_refusal const& why,
              probe_result::state otherwise = probe_result::state::absent) {
    probe_result result{targets_[place_of(key)], otherwise};
    using enum adapters::hello_refusal;
    if (why.why == own_id) {
      result.found = probe_result::state::joining;
    } else if (why.why == other_members || why.why == other_founders) {
      result = {result.target, probe_result::state::running, why.expected,
                why.why == other_members};
    } else if (why.why == another_protocol ||
               (why.why == another_agreement && protocol_.empty() && !why.expected.empty())) {
      result.found = probe_result::state::running;
    }
    is_done_[place_of(key)] = on_result_(result) ? 0 : 1;
  }

  bool wants_link(node_id key) const override { return is_done_[place_of(key)] == 0; }
  void on_dialed(peer_link& link) override {
    adapters::peer_hello hello;
    hello.from.cluster = cluster_;
    hello.from.agrees_by = protocol_;
    hello.from.founders = adapters::detail::probe_founders;
    // A joining node accepts any initial members, but not its own ID.
    hello.to = hello.from.node = targets_[place_of(*link.dialled)].node;
    link.send(2, frame_kind::hello, {}, hello);
  }
  std::optional<error> on_frame(peer_link& link, frame_kind kind,
                                std::span<std::byte const> body) override {
    if (kind != frame_kind::refusal) return error{errc::bad_input, "frame: unexpected kind", 0};
    auto const why = decode<adapters::peer_refusal>(body);
    if (!why) return why.error();
    node_id const key = *link.dialled;
    links_.close(link);
    report(key, *why);
    links_.dial_after_pause(key);
    return std::nullopt;
  }
  void on_handshake_failed(peer_link const& link, link_stage, std::string const&) override {
    report(*link.dialled, {}, probe_result::state::unknown);
  }
  void on_dial_failed(node_id key, std::string const&) override { report(key, {}); }
  void on_down(node_id, std::string const&) override {}
  void on_local_problem(std::string const&, bool) override {}

  std::string cluster_;
  std::string protocol_;
  std::vector<adapters::peer_location> targets_;
  std::vector<std::uint32_t>
      is_done_;  // flags; a vector of bool costs 60 more functions to compile
  handler on_result_;
  peer_links links_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
