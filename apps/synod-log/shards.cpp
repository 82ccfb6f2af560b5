// SPDX-License-Identifier: BSL-1.0
#include "apps/synod-log/shards.hpp"

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>

#include "apps/text/escape.hpp"
#include "apps/tool/command_line.hpp"
#include "apps/tool/node_directory.hpp"
#include "synod/raft/hard_state.hpp"
#include "synod/runtime/shard/base/shard_map.hpp"
#include "synod/runtime/shard/log/node_records.hpp"
#include "synod/service/detail/rejected_commands.hpp"
#include "synod/text.hpp"

namespace synod_log {
namespace {

using namespace synod::runtime::sharding;

std::string name_of(group_id group) {
  return group == metadata_group ? "metadata" : std::to_string(group);
}

std::string members_of(synod::log_table const& log) {
  auto const last = log.configuration_before({synod::max_index});
  if (!last) return "none";
  std::string text;
  for (synod::group_member const& each : last->who.members) {
    text += (text.empty() ? "" : " ") + std::to_string(node_of(each.node).value) +
            (each.votes() ? "" : "(learner)");
  }
  return text;
}

}  // namespace

shard_logs::shard_logs(synod::detail::wide_log_table& batches, std::string const& directory) {
  if (std::string why; replay_batches(batches, stored_, why).code != synod::errc::ok)
    throw tool::bad_input{directory + ": " + why};
}

void shard_logs::show(synod::log_identity const& owner, std::ostream& out) const {
  out << ::text::escaped(to_text(owner)) << ", started " << stored_.node.boot_count.value
      << " times\n";
  if (auto const stored = stored_.node.records.find("map"); stored != stored_.node.records.end()) {
    auto const map = decode_map(std::as_bytes(std::span{stored->second}));
    if (!map) throw tool::bad_input{to_text(map.error())};
    out << map->shards() << " shards with " << map->replicas << " replicas, map version "
        << map->version << '\n';
    for (map_node const& each : map->nodes) {
      out << "node " << each.id.value << " at " << ::text::escaped(each.address)
          << (each.is_draining ? ", draining\n" : "\n");
    }
  }
  table::writer rows{out,
                     table::format::text,
                     {{"shard"}, {"term"}, {"snapshot"}, {"committed"}, {"last"}, {"members"}}};
  for (auto const& [group, replica] : stored_.groups) {
    if (!replica.contents) continue;
    group_contents const& held = *replica.contents;
    rows.row({name_of(group), synod::raft::term_and_vote::of(held.hard()).term.value,
              held.snapshot().value_or(synod::snapshot_info{}).at.index.value, held.commit().value,
              held.log().last().value, members_of(held.log())});
  }
  rows.end();
}

synod::log_table const& shard_logs::log_of(std::string const& name) const {
  if (name.empty()) throw tool::bad_input{"the node is sharded; choose a log with --shard"};
  for (auto const& [group, replica] : stored_.groups) {
    if (replica.contents && name_of(group) == name) return replica.contents->log();
  }
  throw tool::bad_input{"--shard: this node has no replica of '" + name + "'"};
}

synod::log_index shard_logs::applied(std::uint32_t shard) const {
  auto const found = stored_.groups.find(shard);
  if (found == stored_.groups.end() || !found->second.contents) return {};
  group_contents const& held = *found->second.contents;
  return std::max(held.commit(), held.snapshot().value_or(synod::snapshot_info{}).at.index);
}

void reject_in_shard(std::string const& directory, shard_logs const& logs, std::string const& id,
                     std::vector<std::uint64_t> const& lost) {
  auto const storage = tool::sharded_directory{directory}.storage;
  std::string record = record_text(*storage, synod::detail::rejecting_note);
  synod::error const wrong = synod::detail::request_rejection(
      record, record_text(*storage, synod::detail::rejected_note), id, lost, true,
      [&](std::uint32_t shard) { return logs.applied(shard); });
  if (wrong.code != synod::errc::ok) throw tool::bad_input{directory + ": " + wrong.what};
  storage->put_record(synod::detail::rejecting_note, std::as_bytes(std::span{record}));
  if (storage->sync().code != synod::errc::ok) throw tool::bad_input{storage->failure_text()};
}

}  // namespace synod_log
