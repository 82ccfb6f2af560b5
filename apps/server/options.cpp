// SPDX-License-Identifier: BSL-1.0
#include "apps/server/options.hpp"
#include <utility>
#include "apps/daemon/node_flags.hpp"
#include "apps/server/users_file.hpp"

namespace synod_server {

namespace {

constexpr char description[] =
    "One node of a replicated key-value store that Redis clients can use.\n"
    "Acknowledged writes are on the disks of a majority, and reads are linearizable.";

void describe(synod_daemon::node_flags& flags, server_options& o) {
  flags.text("--backup-dir", o.backup_dir, "DIR",
             "directory for SYNOD BACKUP, which is disabled without it");
  flags.security_file("--users", o.users, "require AUTH; one NAME:HASH per line");
  flags.file_check("--check-users", "check such a file, and exit", [](std::string const& file) {
    return "valid; users: " + std::to_string(parse_users(text::from_file(file)).size());
  });
  flags.text("--trace", o.trace, "FILE",
             "append the consensus protocol's inputs and outputs, for debugging");
  flags.number(
      "--quota-mib", o.quota_mib, 0, 1024,
      "reject writes that add data once the database has this size; 0: only the built-in 1 GiB");
  flags.number("--max-value-bytes", o.max_value_bytes, 1, 1 << 20,
               "maximum size of an argument, such as a value; keys are also limited to 4096 bytes");
  flags.number("--max-arguments", o.max_arguments, 8, 1 << 20, "maximum arguments per command");
  flags.number("--max-transaction-mib", o.max_transaction_mib, 1, batch_limits::max_mib,
               "maximum size of the commands between MULTI and EXEC");
  flags.number("--max-response-mib", o.max_response_mib, 1, batch_limits::max_mib,
               "maximum size of the response to MGET, EXEC or a script");
  flags.number("--script-steps", o.batch.steps, 10'000, batch_limits::max_steps,
               "work limit for a script or transaction; a step is about one Lua instruction");
  flags.number("--script-memory-mib", o.batch.script_memory_mib, 1, batch_limits::max_mib,
               "limit for a script's memory, and for the data that a script or transaction adds");
  flags.number("--script-cache-mib", o.batch.script_cache_mib, 1, batch_limits::max_mib,
               "limit for cached scripts; above it, the least recently used are evicted");
  flags.number("--watch-memory-mib", o.batch.watch_memory_mib, 1, batch_limits::max_mib,
               "limit for watched keys; above it, the oldest watches fail their EXEC");
  // Together they take the shares of watches and sessions, which this server hardly uses.
  flags.shares_memory("--script-memory-mib", o.batch.script_memory_mib, {4U << 20, 10}, 1U << 20);
  flags.shares_memory("--max-response-mib", o.max_response_mib, {4U << 20, 10}, 1U << 20);
  flags.shares_memory("--max-transaction-mib", o.max_transaction_mib, {2U << 20, 5}, 1U << 20);
  flags.shares_memory("--script-cache-mib", o.batch.script_cache_mib, {1U << 20, 2}, 1U << 20);
  flags.shares_memory("--watch-memory-mib", o.batch.watch_memory_mib, {1U << 20, 2}, 1U << 20);
}

}  // namespace

parsed_options parse_options(int count, char const* const* words) {
  server_options options;
  synod_daemon::node_flags flags{"synod-server", description, "the users and TLS files", options};
  std::string chosen;
  flags.choice("--protocol", chosen,
               {name_of(protocol::raft), name_of(protocol::paxos), name_of(protocol::zab)},
               "consensus protocol; the same on every node");
  std::string platform;
  flags.choice("--platform", platform, {"same", "any"},
               "whether other nodes need this CPU family and C library; scripts rely on that");
  describe(flags, options);
  auto const check = [&]() -> std::string {
    options.rules_flag = "--users";
    options.has_rules = !options.users.empty();
    if (options.administrators.empty() || options.authenticates()) return "";
    return "--administrator: needs --users or the --tls options";
  };
  if (auto const code = flags.parse(count, words, check)) return {std::nullopt, *code};
  options.mixes_platforms = platform == "any";
  for (protocol const each : {protocol::paxos, protocol::zab}) {
    if (chosen == name_of(each)) options.by = each;
  }
  return {std::move(options)};
}

}  // namespace synod_server
