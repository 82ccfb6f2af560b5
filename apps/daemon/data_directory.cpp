// SPDX-License-Identifier: BSL-1.0
#include "apps/daemon/data_directory.hpp"

#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "apps/daemon/failure.hpp"
#include "apps/tool/era_flags.hpp"
#include "synod/adapters/asio/recover.hpp"
#include "synod/adapters/detail/private_directory.hpp"
#include "synod/adapters/detail/random_bits.hpp"
#include "synod/adapters/files/file_log.hpp"
#include "synod/replica/detail/snapshots.hpp"
#include "synod/runtime/node/node_notes.hpp"
#include "synod/service/go_on_alone.hpp"
#include "synod/store/detail/file_log/recovery.hpp"
#include "synod/text.hpp"

#ifndef SYNOD_SERVER_WITHOUT_ROCKSDB
#include "synod/adapters/rocksdb/rocksdb_log.hpp"
#endif

namespace synod_daemon {

namespace {

namespace fs = std::filesystem;
namespace adapters = synod::adapters;

// What is in the directory is this server's, or nothing is.
void check_directory(std::string const& data) {
  // The store syncs the new directories.
  std::error_code wrong{adapters::detail::make_private_directories(data), std::generic_category()};
  if (wrong) throw failure{exit_data, data + ": cannot be created: " + wrong.message()};
  if (!fs::is_directory(data, wrong)) throw failure{exit_data, data + ": is not a directory"};
  bool log = false;
  std::string other;
  for (auto const& entry : fs::directory_iterator{data, wrong}) {
    std::string const name = entry.path().filename().string();
    if (name == "log") log = true;
    if (name != "log" && name != "lost+found") other = name;
  }
  if (wrong) throw failure{exit_data, data + ": cannot be read: " + wrong.message()};
  if (!log && !other.empty()) {
    throw failure{exit_data,
                  data + ": contains '" + other +
                      "' but no log; --data must be empty or this node's data directory"};
  }
}

store_kind kind_of(fs::path const& log, store_kind if_empty) {
  std::error_code unknown;
  if (fs::exists(log / "CURRENT", unknown)) return store_kind::rocksdb;
  if (fs::exists(log / synod::wal::segment_name(0), unknown)) return store_kind::files;
  store_kind kind = if_empty;
  // The file log rejects files that it does not know. RocksDB would start empty beside them.
  for (auto const& entry : fs::directory_iterator{log, unknown}) {
    std::string const name = entry.path().filename().string();
    if (name == "IDENTITY" || name.starts_with("MANIFEST-") || name.ends_with(".dbtmp")) {
      return store_kind::rocksdb;  // it writes these before CURRENT
    }
    if (name != "LOCK" && name != "lost+found") kind = store_kind::files;
  }
  return kind;
}

template <class Store, class Options>
opened_log open(node_options const& options, std::function<void()> on_progress) {
  Options chosen;
  chosen.sync_delay = synod::milliseconds(options.sync_delay_ms);
  chosen.on_progress = std::move(on_progress);
  chosen.max_snapshot_version = synod::snapshot_version;
  std::string problem;
  auto opened = Store::open(options.data + "/log", {options.cluster, synod::node_id{options.id}},
                            chosen, problem);
  if (!opened) throw failure{exit_data, problem};
  auto const store = std::make_shared<Store>(std::move(opened).value());
  return {synod::any_log{store}, [&log = *store] {
            log_figures now{log.last().value, log.syncs()};
            if constexpr (!std::is_same_v<Options, adapters::file_log_options>)
              now.rocksdb_memory = log.memory_bytes();
            return now;
          }};
}

#ifndef SYNOD_SERVER_WITHOUT_ROCKSDB
// The server that wrote RocksDB format 1 recorded neither its protocol nor its initial members: it
// only ran Raft, and its members never changed. Later servers record the protocol before their
// first entry. The protocol is written last, so that an interrupted attempt is repeated.
void add_notes_missing_from_format_1(synod::any_log& log, std::string const& data) {
  if (log.note(synod::protocol_note) || synod::runtime::is_unused(log)) return;
  if (!log.note(synod::founders_note))
    log.put_note(synod::founders_note, synod::runtime::members_in(log));
  if (synod::runtime::write_note(log, synod::protocol_note, "raft").code != synod::errc::ok) {
    throw failure{exit_data, data + ": " + log.last_error()};
  }
}
#endif

void leave_alone(node_options const& options, synod::service_options const& service,
                 event_log& out) {
  synod::any_log log = open_data_directory(options, {}).log;
  std::string addresses = synod::detail::known_nodes(log);
  synod::detail::merge_node_lists(addresses, service.peers);
  if (std::string const protocol = log.note(synod::protocol_note).value_or("raft");
      synod::keeps_term_and_vote(protocol)) {
    if (auto const wrong =
            synod::runtime::check_that_none_runs(options.cluster, protocol, addresses, &service))
      throw failure{exit_data, options.data + ": " + wrong->what()};
  }
  std::string const at = to_text(options.own_address());
  auto const wrong = synod::go_on_alone(log, synod::node_id{options.id}, at,
                                        synod::adapters::random_bits(), options.next_era);
  if (wrong.code != synod::errc::ok) {
    throw failure{exit_data, text_of(options.data, ": ", to_text(wrong), " ", log.last_error())};
  }
  // The log of an earlier release may not know those in --peers.
  if (synod::runtime::write_note(log, synod::detail::former_nodes_note, addresses).code !=
      synod::errc::ok)
    throw failure{exit_data, options.data + ": " + log.last_error()};
  out.info(text_of("from now on node ", options.id, " is a single-node cluster, at ", at,
                   ". Start it without --alone and with only itself in --peers, and never start "
                   "the others again"));
  out.info(tool::era_report(options.next_era));
}

void drop_access_rules(node_options const& options, event_log& out) {
  synod::any_log log = open_data_directory(options, {}).log;
  std::uint64_t const changes = synod::detail::access_changes(log);
  if (changes % 2 == 0) return out.info("this node knows of no access rules");
  if (!out.audit({}, true, "drop_access_rules"))
    throw failure{exit_internal, "the audit line cannot be written; nothing was changed"};
  if (synod::runtime::write_note(log, synod::detail::access_note, std::to_string(changes + 1))
          .code != synod::errc::ok)
    throw failure{exit_data, options.data + ": " + log.last_error()};
  out.info("once this node has started, the cluster no longer requires " + options.rules_flag +
           ". Any node that starts with it makes it required again");
}

}  // namespace

opened_log open_data_directory(node_options const& options, std::function<void()> on_progress) {
  check_directory(options.data);
  if (kind_of(options.data + "/log", options.store) == store_kind::rocksdb) {
#ifdef SYNOD_SERVER_WITHOUT_ROCKSDB
    throw failure{exit_data, options.data +
                                 ": holds a RocksDB log, but this server was built without "
                                 "RocksDB. Use a build with RocksDB; nothing was changed"};
#else
    opened_log opened =
        open<adapters::sized_rocksdb_log<synod::largest_group_size>, adapters::rocksdb_options>(
            options, std::move(on_progress));
    add_notes_missing_from_format_1(opened.log, options.data);
    return opened;
#endif
  }
  return open<adapters::sized_file_log<synod::largest_group_size>, adapters::file_log_options>(
      options, std::move(on_progress));
}

void recover(node_options const& options, synod::service_options service, event_log& out) try {
  if (std::error_code unknown; !fs::exists(options.data + "/log", unknown)) {
    throw failure{exit_data, options.data + ": contains no log"};
  }
  service.joins = false;
  service.replaces = 0;
  service.open_log = [&](synod::log_opening const&, std::string&) {
    return open_data_directory(options, {}).log;
  };
  if (options.alone) return leave_alone(options, service, out);
  if (options.drops_rules) return drop_access_rules(options, out);
  if (options.cancels_recovery) {
    synod::cancel_recovery(service);
    out.info("the recovery plan is withdrawn");
  } else if (!options.report_file.empty()) {
    synod::collect_recovery_report(service, options.report_file);
    out.info("wrote the report " + options.report_file);
  } else {
    synod::apply_recovery_plan(service, options.plan_file);
    out.info("stored the plan; start the node that it names");
  }
} catch (synod::service_error const& wrong) {
  for (std::string const& file : {options.report_file, options.plan_file}) {
    if (std::string_view{wrong.what()}.starts_with(file + ": "))
      throw failure{exit_data, wrong.what()};
  }
  throw;
}

}  // namespace synod_daemon
