// SPDX-License-Identifier: BSL-1.0
// Takes the calls of a plain node and of its clients to its replica, once the machine's version
// allows them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/calls/call_adapter.hpp"
#include "synod/runtime/calls/client_calls.hpp"
#include "synod/runtime/calls/outstanding_calls.hpp"
#include "synod/runtime/calls/read_barrier.hpp"
#include "synod/runtime/node/client_guard.hpp"
#include "synod/runtime/node/upgrade_report.hpp"
#include "synod/runtime/plain/command_admission.hpp"
#include "synod/runtime/plain/plain_group.hpp"
#include "synod/runtime/plain/plain_peers.hpp"
#include "synod/runtime/plain/version_announcer.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Every request ends in the group's `respond`, perhaps before it returns.
class plain_requests {
 public:
  /// The references outlive this object, and so do `types`.
  plain_requests(node_settings const& settings, plain_group& group, plain_peers const& peers,
                 outstanding_calls& own_calls, std::span<detail::call_type const> types)
      : settings_(settings),
        group_(group),
        peers_(peers),
        own_calls_(own_calls),
        admission_(group, group.services().space, own_calls, types, settings.max_sessions) {}

  /// After the group has recovered.
  void start() {
    if (group_.is_typed()) catalog_ = call_catalog{typed().types()};
    stamps_own_calls_ = restricts_clients(settings_) && !catalog_.empty();
    drop_retired_commands();
    announce(group_.now());
    admission_.serve();
  }

  // --- the phases of a turn ---

  /// Sends the announcement of the version, and the node's own calls.
  void send_own_calls(instant now) {
    auto const leader = group_.leader();
    if (std::exchange(leader_, leader) != leader && leader) own_calls_.resume();
    do {
      announce(now);
      own_calls_.send(*this, now);
    } while (group_.complete_writes());
  }
  void end_turn() {
    if (!group_.is_running()) return own_calls_.set_gate(nullptr);
    admission_.serve();
    node_id const awaited = awaited_member();
    if (awaited != node_id{} && std::exchange(reported_as_awaited_, awaited) != awaited)
      peers_.reports().info(wait_text(awaited));
  }

  void report_upgrade(instant now) {
    if (now < reports_next_) return;
    reports_next_ = now + seconds(1);
    if (std::string const line = upgrades_.note(upgrade()); !line.empty())
      peers_.reports().info(line);
  }

  // --- requests ---

  /// Has an effect only on the leader.
  void finalize_upgrade() noexcept { announcer_.finalize(); }

  /// Of the node's own calls.
  void propose(ticket id, payload entries, flow_id flow = {}) noexcept {
    if (!stamps_own_calls_) return propose_admitted(id, entries, flow);
    auto const own = client_guard::admit_own(entries, max_proposal_bytes(), responder{group_, id});
    propose_admitted(id, own.entries, flow);
  }
  /// A remote client retries by itself. A `client_guard` has seen its entries.
  void propose_for_client(ticket id, payload entries, flow_id flow) noexcept {
    auto const respond = [&](answer const& what) { group_.respond(id, what); };
    if (group_.is_typed() && !typed().has_agreed()) return respond(refused(refusal::full));
    payload const admitted = admission_.admit_remote(id, entries, respond);
    if (admitted.entries != 0) propose_admitted(id, admitted, flow);
  }
  /// See `replica::query_until_cancelled`.
  void query(ticket id, std::span<std::byte const> question, flow_id flow = {}) noexcept {
    if (has_read_barrier(question)) return read_barrier(id);
    with_adapted_query(id, question, [&](auto bytes) {
      group_.replica().query_until_cancelled(id, bytes, group_.now(), flow);
    });
  }
  /// Linearizable while this node may have another history than its cluster.
  void query_stale(ticket id, std::span<std::byte const> question, log_index min_index,
                   flow_id flow) noexcept {
    if (!peers_.takes_part()) return query(id, question, flow);
    with_adapted_query(id, question, [&](auto bytes) {
      group_.replica().query_stale(id, bytes, min_index, group_.now(), flow);
    });
  }
  void read_barrier(ticket id) noexcept { group_.replica().read_barrier(id, group_.now()); }
  bool cancel_query(ticket id) noexcept {
    if (group_.is_running()) group_.replica().cancel_query(id);
    return true;
  }

  // --- how it stands ---

  call_catalog const& catalog() const noexcept { return catalog_; }
  client_calls known_calls() const { return calls_in(typed().known_versions()); }
  std::size_t max_proposal_bytes() const noexcept { return settings_.replica.max_batch_bytes; }
  /// All but the figures on connections.
  limit_metrics limits() const noexcept { return admission_.metrics(); }
  /// As this node's replica has it.
  upgrade_status upgrade() const {
    if (!group_.has_replica() || !group_.is_typed()) return {};
    return logged_upgrade(typed(), readers_of_log(settings_.self, group_.core(), peers_.nodes()));
  }
  /// Empty once commands can be executed.
  std::string unready() const {
    if (group_.is_typed() && !announcer_.is_announced()) return "announcing its version";
    return wait_text(awaited_member());
  }
  char const* broken_invariant() const noexcept {
    if (!group_.is_running()) return nullptr;
    if (!group_.is_typed() && (!catalog_.empty() || announcer_.is_announced()))
      return "requests: a byte-level machine has a catalog or a version";
    return nullptr;
  }

 private:
  struct responder {
    plain_group& group;
    ticket id;
    void operator()(answer const& what) const { group.on_answer(id, what); }
  };

  any_machine const& typed() const noexcept { return group_.state().inner(); }

  /// Precedes all calls, so that the log records a typed machine's version from its start.
  void announce(instant now) {
    if (group_.is_typed() && group_.is_running())
      group_.propose_here(announcer_.due(group_.core(), typed(), peers_.nodes(), own_calls_, now,
                                         !group_.replica().synod_lacks_date()));
  }

  void with_adapted_query(ticket id, std::span<std::byte const> query, auto const& run) noexcept {
    call_adapter<any_machine> const adapt{catalog_, typed(), max_proposal_bytes()};
    std::vector<std::byte> const adapted = adapt.query(query);
    if (adapt.has_described && !group_.has_left_old_releases())
      return group_.respond(id, refused(refusal::full));
    run(adapted.empty() ? query : std::span{adapted});
  }

  void propose_admitted(ticket id, payload entries, flow_id flow) noexcept {
    responder const respond{group_, id};
    std::vector<std::byte> adapted;
    if (group_.is_typed()) {
      std::size_t const max_bytes =
          max_proposal_bytes() - framed_bytes(1 + encoded_size(machine::session_request{}));
      call_adapter<any_machine> const adapt{catalog_, typed(), max_bytes};
      bool const is_early = awaits_schema();
      bool must_wait = false;
      adapted = adapted_entries(entries, [&](auto call) {
        must_wait = must_wait || (is_early && catalog_.find(call) != nullptr);
        return adapt(call);
      });
      if (must_wait || (adapt.has_described && !group_.has_left_old_releases()))
        return respond(refused(refusal::full));
    }
    if (!adapted.empty()) {
      entries = fitting_prefix({adapted, entries.entries}, max_proposal_bytes(), respond);
    }
    if (group_.is_running() && entries.entries != 0) {
      entries = admission_.pace(id, entries, flow, respond);
      if (entries.entries == 0) return;
    }
    group_.propose(id, entries, flow);
  }

  /// Replicas reject typed commands until a schema is in force. On data that was stored without
  /// one, that takes an announcement from every member. The node's own calls have the leader's
  /// response to the announcement, whereas the replica may be far behind.
  bool awaits_schema() const noexcept {
    return group_.is_typed() &&
           own_calls_.first_response_bytes() != sizeof detail::schema_response &&
           !detail::schema_of(typed().agreed().in_force);
  }
  /// The first member that commands wait for; 0 if there is none.
  node_id awaited_member() const noexcept {
    if (!group_.is_running() || !awaits_schema() || !announcer_.is_announced()) return {};
    for (adapters::peer_location const& member : peers_.nodes()) {
      bool has_announced = member.node == settings_.self;
      for (auto const& each : typed().agreed().heard)
        has_announced |= each.node == member.node && detail::schema_of(each.known);
      if (!has_announced) return member.node;
    }
    return {};
  }
  static std::string wait_text(node_id awaited) {
    if (awaited == node_id{}) return {};
    return "commands wait for node " + std::to_string(awaited.value) +
           ", because the stored format changes once all nodes have started; start or remove that "
           "node";
  }

  /// A joining node that has this program could not execute retired calls. So the first start after
  /// a call was retired drops the entries that the snapshot covers, and followers that are behind
  /// get that snapshot.
  void drop_retired_commands() {
    std::size_t retired = 0;
    for (auto const& list : known_calls()) {
      for (struct_layout const& call : list) retired += call.is_retired ? 1 : 0;
    }
    any_log& log = group_.log();
    std::string const count = std::to_string(retired);
    bool const is_new = log.note(retired_calls_note).value_or("0") != count;
    if (!is_new) return;
    if (auto const held = log.snapshot()) log.compact(held->at.index);
    log.put_note(retired_calls_note, count);
  }

  node_settings const& settings_;
  plain_group& group_;  // has a replica whenever a request arrives
  plain_peers const& peers_;
  outstanding_calls& own_calls_;
  command_admission<plain_group> admission_;
  call_catalog catalog_;           // empty for a byte-level machine
  bool stamps_own_calls_ = false;  // so that their leases have an owner too
  // It never runs for a byte-level machine.
  version_announcer announcer_{settings_.self, seconds(1), settings_.holds_upgrades};
  upgrade_log upgrades_;
  instant reports_next_;
  std::optional<node_id> leader_;  // in the previous turn
  node_id reported_as_awaited_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
