// SPDX-License-Identifier: BSL-1.0
#include "apps/synod-log/backups.hpp"

#include <filesystem>
#include <iostream>
#include <system_error>

#include "apps/etcd/cluster_name.hpp"
#include "apps/text/escape.hpp"
#include "synod/adapters/files/restore.hpp"
#include "synod/adapters/files/sharded_backup.hpp"

namespace synod_log {

namespace {

// Turns an entry of --initial-cluster into one of --peers.
std::string without_etcd_name(std::string const& node) {
  std::size_t const equals = node.find('=');
  std::size_t const scheme = node.find("://", equals);
  if (scheme == node.npos) return node;
  return std::to_string(synod_etcd::id_of_name(node.substr(0, equals))) + "=" +
         node.substr(scheme + 3);
}

}  // namespace

backup_commands::backup_commands(CLI::App& command_line)
    : verify_(*command_line.add_subcommand("verify", "check every byte of a backup")),
      restore_(*command_line.add_subcommand("restore",
                                            "create a new single-node cluster from a backup")) {
  for (CLI::App* const each : {&verify_, &restore_})
    each->add_option("FILE", file_, "the backup")->required();
  restore_.add_option("DIRECTORY", directory_, "the new node's --data; missing or empty")
      ->required();
  restore_
      .add_option("NODE", node_, "the new node's --peers: ID=HOST:PORT; with --etcd, also NAME=URL")
      ->required();
  restore_.add_option("--cluster", cluster_, "the new cluster's name")->capture_default_str();
  restore_.add_flag("--service", is_service_, "DIRECTORY is for a service, not for synod-server");
  restore_.add_flag("--etcd", is_etcd_, "DIRECTORY is for synod-etcd")->excludes("--service");
  restore_.add_flag("--coordinator", is_coordinator_, "DIRECTORY is for synod-coordinator")
      ->excludes("--service")
      ->excludes("--etcd");
  tool::add_era_flags(restore_, era_);
}

bool backup_commands::run() const {
  try {
    if (restore_.parsed()) restore();
    if (verify_.parsed()) verify();
  } catch (synod::service_error const& failure) {
    throw tool::bad_input{failure.what()};
  }
  return verify_.parsed() || restore_.parsed();
}

void backup_commands::verify() const {
  synod::backup_info const info =
      synod::adapters::detail::read_backup(file_, [](synod::log_batch const&, synod::payload) {});
  if (info.protocol != synod::runtime::sharding::sharded_backup_protocol) {
    if (!synod::keeps_term_and_vote(info.protocol))
      throw tool::bad_input{file_ + ": unsupported consensus protocol"};
    std::cout << "intact: cluster ID " << info.cluster_id << ", " << info.protocol << ", index "
              << info.index.value << ", " << info.bytes << " bytes\n";
    return;
  }
  synod::sharded_backup_info const shards = synod::verify_sharded_backup(file_);
  std::cout << "intact: " << shards.shards << " shards, " << shards.bytes << " bytes";
  if (!shards.missing_shards.empty()) std::cout << "; missing shards:";
  for (std::uint32_t const shard : shards.missing_shards) std::cout << ' ' << shard;
  std::cout << '\n';
}

void backup_commands::restore() const {
  synod::runtime::node_list nodes;
  std::string const node = is_etcd_ ? without_etcd_name(node_) : node_;
  if (auto const problem = parse_peers(node, nodes)) throw tool::bad_input{"NODE: " + *problem};
  if (directory_.empty()) throw tool::bad_input{"DIRECTORY: the path is empty"};
  std::error_code missing;
  for (auto const& entry : std::filesystem::directory_iterator{directory_, missing}) {
    auto const name = entry.path().filename();
    if (!is_service_ && name != "log" && name != "lost+found")
      throw tool::bad_input{directory_ + ": the directory is not empty"};
  }
  char const* const server = is_etcd_ ? "synod-etcd" : "synod-server";
  synod::backup_info const info = synod::restore_backup(
      file_,
      {.id = nodes.front().node.value,
       .peers = node,
       .data = is_service_ ? directory_ : directory_ + "/log",
       .cluster = cluster_ + std::string{is_etcd_ ? synod_etcd::cluster_suffix : ""}},
      is_service_ || is_coordinator_ ? synod::service_tuning{}.program : server, era_);
  std::cout << "restored up to index " << info.index.value
            << " as a new cluster. Start it with peers " << ::text::escaped(node_)
            << " and protocol " << info.protocol
            << ", then let other nodes join. Restore on no other node.\n"
            << "Its --cluster is " << ::text::escaped(cluster_)
            << ". A backup does not record the name: for another, restore with --cluster.\n"
            << tool::era_report(era_) << '\n';
}

}  // namespace synod_log
