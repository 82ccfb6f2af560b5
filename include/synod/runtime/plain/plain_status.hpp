// SPDX-License-Identifier: BSL-1.0
// What a plain node reports of itself, and the requests of its administrators.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/admin_calls.hpp"
#include "synod/runtime/node/degradation.hpp"
#include "synod/runtime/node/node.hpp"
#include "synod/runtime/plain/backup_taker.hpp"
#include "synod/runtime/plain/plain_requests.hpp"
#include "synod/service/detail/metrics.hpp"
#include "synod/service/detail/status_report.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Has no state. The group has a replica whenever it is used, except for `unready`.
class plain_status {
 public:
  /// The references outlive this object.
  plain_status(node_settings const& settings, link_security const& tls, plain_group& group,
               plain_peers& peers, plain_requests const& requests) noexcept
      : settings_(settings), tls_(tls), group_(group), peers_(peers), requests_(requests) {}

  /// Without the figures on calls and on clients.
  service_metrics metrics() const {
    any_core const& core = group_.core();
    divergence_guard const* const divergence = group_.divergence();
    return {core.leadership(),
            peers_.connected(),
            core.synod_changes_members() ? core.members().who : detail::wide_membership{},
            core.commit(),
            group_.replica().applied(),
            group_.log().base().index,
            0,
            group_.replica().counters(),
            group_.protocol(),
            tls_.expires_at(),
            peers_.cluster_id(),
            divergence != nullptr ? divergence->verified() : log_index{},
            divergence != nullptr ? divergence->diverged() : log_index{},
            requests_.limits(),
            group_.services().load()};
  }
  /// Why this member is not as good as the others yet.
  std::string member_unready() const {
    std::string const why = peers_.unready();
    return why.empty() ? group_.unready() : why;
  }
  /// Why `/readyz` fails; empty if it succeeds.
  std::string unready() const {
    access_requirement const* const access = settings_.tuning.synod_access;
    if (access != nullptr && access->blocks_clients()) return adapters::detail::lacks_rules_text;
    std::string why = group_.disk ? group_.disk->unready() : "";
    if (why.empty()) why = tls_.unready(member_unready());
    return why.empty() ? requests_.unready() : why;
  }

  node_status summary() const {
    service_metrics const now = metrics();
    auto const reaches = [this](node_id other) {
      return other == settings_.self || peers_.is_connected(other);
    };
    auto const logged = group_.state().nodes();
    auto members = members_of(peers_.nodes(), now, reaches);
    std::vector<std::uint64_t> protocols;
    std::vector<std::uint64_t> full_disks;
    for (member_status& each : members) {
      if (each.address.empty()) each.address = peers_.address_of({each.id});
      protocols.push_back(each.id == settings_.id ? protocol_version
                                                  : peers_.protocol_of({each.id}));
      if (group_.services().space.is_disk_full({each.id})) full_disks.push_back(each.id);
    }
    std::string shortage =
        shortage_text(full_disks, now.limits.is_over_quota, now.limits.is_log_full);
    if (plain_state::history_access::of(group_.state()).is_sealed)
      add_cause(shortage, "a final backup has sealed the cluster");
    return {settings_.id,
            now.who_leads.leader.value_or(node_id{}).value,
            now.who_leads.ballot.value,
            now.applied.value,
            now.limits.state_bytes,
            now.limits.quota_bytes,
            unready(),
            std::move(members),
            adapters::text_of_peers(peers_.nodes()),
            {reinterpret_cast<char const*>(logged.data()), logged.size()},
            std::move(shortage),
            std::move(protocols),
            requests_.upgrade()};
  }
  /// The members, and what the machine reports.
  detail::status_report tables() const {
    node_status const now = summary();
    detail::status_report all;
    all.degraded = degradation_text(down_among(now.members), now.shortage);
    auto& members = all.table("Members", {"ID", "address", "role", "state"}, now.members.size());
    for (member_status const& each : now.members) {
      if (!each.is_connected) members.mark_next();
      members.add(each.id, each.address, each.id == now.leader ? "leader" : name_of(each.role),
                  each.is_connected ? "up" : "down");
    }
    all.now = group_.estimated_time(group_.now());
    group_.state().inner().report(all);
    return all;
  }

  /// Returns the response if the query is for the node and not for its state machine. `backups` is
  /// null if the driver has no files.
  std::optional<std::vector<std::byte>> administer(std::span<std::byte const> query,
                                                   backup_taker* backups) {
    if (!has_admin_prefix(query)) return std::nullopt;
    auto const request = read_admin_message<admin_request>(query);
    if (!request) return admin_rejection(call_status::not_understood);
    if (auto const* const part = std::get_if<read_backup_part>(&*request))
      return backups != nullptr ? backups->serve(*part)
                                : admin_rejection(call_status::not_supported);
    node_status const now = summary();
    if (auto const* const move = std::get_if<move_leader>(&*request)) {
      forwarded_request what;
      what.type = forwarded_type::hand_over;
      what.number = move->to;
      now.leader == now.id ? group_.hand_over({move->to})
                           : (void)peers_.send({now.leader}, what, {});
    }
    if (std::holds_alternative<finalize_upgrade>(*request) &&
        now.upgrade.phase == upgrade_phase::held) {
      forwarded_request what;
      what.type = forwarded_type::finalize_upgrade;
      now.leader == now.id ? peers_.on_finalize() : (void)peers_.send({now.leader}, what, {});
    }
    return with_admin_prefix(now);
  }

 private:
  node_settings const& settings_;
  link_security const& tls_;
  plain_group& group_;
  plain_peers& peers_;
  plain_requests const& requests_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
