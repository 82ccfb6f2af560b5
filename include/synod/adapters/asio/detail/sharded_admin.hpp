// SPDX-License-Identifier: BSL-1.0
// `admin` for a sharded service.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <source_location>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "synod/adapters/files/sharded_backup.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/admin_backend.hpp"
#include "synod/runtime/asio/running_host.hpp"
#include "synod/runtime/node/admin_calls.hpp"
#include "synod/runtime/node/degradation.hpp"
#include "synod/sharded_client.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

class sharded_admin final : public runtime::admin_backend,
                            private runtime::running_host<runtime::sharding::shard_calls>,
                            private shard_admin {
 public:
  explicit sharded_admin(client_options const& options)
      : running_host([&](boost::asio::io_context& loop) {
          // A client without calls agrees with every state machine.
          return runtime::start_sharded_client(
              loop, options, runtime::sharding::machine_program{.versions = {machine_version{}}});
        }),
        shard_admin(router()),
        runner_(router()) {}
  sharded_admin(sharded_admin const&) = delete;
  sharded_admin& operator=(sharded_admin const&) = delete;
  ~sharded_admin() override { stop(); }

  reply<service_status> status() override {
    auto const seen = review().view();
    if (!seen) return seen.status();
    auto const now = placement(*seen);
    if (!now) return now.status();
    service_status all{{}, now->is_balanced, now->obstacle, *now};
    all.upgrade = seen->upgrade;
    all.is_stale = !now->metadata.has_majority;
    for (shard_node_status const& each : now->nodes) {
      member_role role =
          each.replicas == 0 && !now->is_balanced ? member_role::joining : member_role::voter;
      if (each.is_draining) role = member_role::leaving;
      all.members.push_back({each.id, each.address, role, each.is_connected});
    }
    auto const down = runtime::down_among(all.members);  // sorted
    auto const is_down = [&](std::uint64_t id) { return std::ranges::binary_search(down, id); };
    std::size_t short_shards = 0, unavailable = 0;
    for (shard_placement const& each : now->shards) {
      unavailable += each.has_majority ? 0U : 1U;
      short_shards += !each.has_majority || std::ranges::any_of(each.nodes, is_down) ? 1U : 0U;
    }
    all.degraded = runtime::degradation_text(down, seen->shortage, short_shards, unavailable);
    for (auto const& [node, protocol] : seen->protocols) all.protocols[node.value] = protocol;
    return all;
  }
  reply<void> change_nodes(std::string_view entry, std::uint64_t leaving) override {
    if (entry.empty()) return drain_node(leaving);
    return leaving == 0 ? add_node(entry) : replace_node(leaving, entry);
  }
  reply<void> update_nodes(std::string_view entries) override {
    return record(runtime::sharding::metadata::update_nodes{std::string{entries}});
  }
  reply<void> cancel_drain(std::uint64_t id) override {
    auto const seen = review().view();
    if (!seen) return seen.status();
    if (std::ranges::count(seen->lost_nodes, node_id{id}) != 0) return call_status::not_found;
    return record(runtime::sharding::metadata::cancel_drain{{id}});
  }
  reply<void> transfer_leadership(std::uint64_t to, std::optional<std::uint32_t> shard) override {
    if (!shard || to == 0) return call_status::not_supported;
    auto const recorded = record(runtime::sharding::metadata::prefer_leader{*shard, {to}});
    if (!recorded) return recorded;
    auto const claims_to_lead = [&] {
      auto const now = ask_leader(*shard);
      return now && now->node.value == to;
    };
    // A deposed leader still claims to lead, but the linearizable query takes the client past it.
    return runtime::poll(
        router().default_timeout(), call_status::unknown, [&]() -> std::optional<call_status> {
          if (claims_to_lead() && review().confirm_leaders({*shard}) && claims_to_lead())
            return call_status::done;
          return std::nullopt;
        });
  }
  reply<std::vector<limit_info>> limits() override {
    return runtime::sharding::shard_limits<>{runner_, {}, std::source_location::current()}.list();
  }
  reply<void> set_limit(std::string_view name, std::uint64_t value) override {
    return runtime::sharding::shard_limits<>{runner_, {}, std::source_location::current()}.set(
        name, value);
  }
  std::uint64_t backup(std::string const& path) override { return save(path, {}).bytes; }
  std::uint64_t final_backup(std::string const& path) override {
    throw_backup_error(path, "a sharded service cannot move to disk, so it has no final backup");
  }
  reply<void> unseal() override { return call_status::not_supported; }
  call_status request_finalization() override {
    using namespace runtime::sharding;
    return wait_for_step<void>(runner_, {},
                               [&](auto const& then) {
                                 router().send(metadata_group, delivery::question, finalize_query,
                                               {}, [then](call_status status, byte_view response) {
                                                 then(status == call_status::done
                                                          ? synod::detail::status_in(response)
                                                          : status);
                                               });
                               })
        .status();
  }

  // --- for synodctl; all but `review` throw `service_error` ---

  sharded_backup_info save(std::string const& path, sharded_backup_options const& wanted) const {
    runtime::sharding::image_transfer from{runner_, {}, std::source_location::current()};
    return runtime::sharding::save_shards(from, versions(path), path, wanted);
  }
  sharded_backup_info restore(std::string const& path, era_options const& next_era) const {
    runtime::sharding::image_transfer to{runner_, {}, std::source_location::current()};
    return runtime::sharding::load_shards(to, versions(path), path, next_era);
  }
  std::vector<std::uint32_t> recreate(std::vector<std::uint32_t> const& shards,
                                      std::string const& path, std::uint64_t era_floor,
                                      bool allows_other_cluster) const {
    runtime::sharding::image_transfer to{runner_, {}, std::source_location::current()};
    return runtime::sharding::recreate_shards(to, shards, path, era_floor, allows_other_cluster);
  }
  runtime::sharding::transaction_review review() const {
    return runtime::sharding::transaction_review{runner_};
  }

 private:
  /// The response to `leader_query`.
  struct leader_report {
    bool has_value = false;
    node_id node;
    runtime::sharding::machine_versions versions;
  };

  runtime::sharding::shard_calls& router() const { return handle(); }
  reply<void> record(runtime::sharding::metadata::command const& request) const {
    return runtime::sharding::wait_for_step<void>(runner_, {}, [&](auto const& then) {
      runtime::sharding::metadata::admin_request{router(), {}}.change(request, then);
    });
  }
  /// From the metadata group, or else from one node.
  reply<cluster_status> placement(runtime::sharding::node_view const& seen) const {
    auto const agreed = shard_admin::status();
    auto found = agreed ? agreed
                        : runtime::sharding::metadata::read_status(
                              runtime::sharding::to_bytes(
                                  runtime::sharding::metadata::map_report{true, 0, seen.map}),
                              seen.health);
    if (!found) return found;
    cluster_status now = *std::move(found);
    if (!agreed) {
      now.metadata.has_majority = now.is_balanced = false;
      now.obstacle = "the metadata group does not respond, so this is the view of node " +
                     std::to_string(seen.node.value) +
                     "; start its nodes, or see `synodctl recover --help`";
    }
    for (std::uint32_t shard = 0; shard < now.shards.size(); ++shard)
      now.shards[shard].is_lost = std::ranges::binary_search(seen.lost_shards, shard);
    for (shard_node_status& each : now.nodes)
      each.is_lost = std::ranges::count(seen.lost_nodes, node_id{each.id}) != 0;
    return now;
  }
  runtime::sharding::machine_versions versions(std::string const& path) const {
    return runtime::sharding::backup_step(path, "connecting", review().view()).versions;
  }
  reply<leader_report> ask_leader(runtime::sharding::group_id group) const {
    return runtime::sharding::wait_for_step<leader_report>(runner_, {}, [&](auto const& then) {
      router().send(group, delivery::question, runtime::sharding::leader_query, {},
                    [then](call_status status, runtime::sharding::byte_view bytes) {
                      if (status != call_status::done) return then(status);
                      auto report = synod::decode<leader_report>(bytes);
                      report ? then(*std::move(report)) : then(call_status::not_understood);
                    });
    });
  }

  runtime::sharding::transaction_runner runner_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail
