// SPDX-License-Identifier: BSL-1.0
// The commands for a service's data: shards, transactions, backup and restore.
#include <algorithm>
#include <cstdint>
#include <iomanip>
#include <memory>
#include <set>
#include <sstream>
#include <string>
#include <vector>
#include "apps/synodctl/session.hpp"
#include "apps/tool/command_line.hpp"
#include "synod/admin.hpp"
#include "synod/runtime/shard/transactions/key_names.hpp"

namespace synodctl {

namespace {

namespace sharding = synod::runtime::sharding;
using synod::call_status;
using synod::adapters::detail::sharded_admin;

struct shard_arguments {
  std::string file;
  std::string key;
  std::vector<std::string> ids;
  std::vector<std::uint32_t> shards;
  std::uint64_t era_floor = 0;
  bool is_partial = false;
  bool is_final = false;
  bool is_empty = false;
  bool allows_other_cluster = false;
};

synod::cluster_status require_shards(session const& in, std::string const& what,
                                     char const* advice = "") {
  synod::service_status const now = need(synod::admin{in.client_options()}.status(), what);
  if (!now.sharded) throw failure{what + ": this service is not sharded" + advice};
  return *now.sharded;
}

void show_shards(session const& in) {
  synod::cluster_status const now = require_shards(in, "shards");
  if (!now.metadata.has_majority) session::note(now.obstacle);
  table::writer out = in.rows({{"shard"}, {"nodes"}, {"state"}});
  std::uint64_t shard = 0;
  for (synod::shard_placement const& one : now.shards) {
    std::string state =
        one.moving_to != 0 ? "moving to " + std::to_string(one.moving_to) : "available";
    if (!one.has_majority) state = "no majority";
    out.row({shard++, number_list(one.nodes), one.is_lost ? "lost" : state});
  }
  out.end();
}

void recreate(session const& in, shard_arguments const& given) {
  if (given.is_empty == !given.file.empty())
    throw failure{"shards recreate: pass either --from FILE or --empty", 2};
  synod::cluster_status const now = require_shards(in, "shards");
  if (std::ranges::none_of(now.shards, &synod::shard_placement::is_lost) &&
      !std::ranges::all_of(now.shards, &synod::shard_placement::has_majority))
    throw failure{"no shard is known to be lost; see `synodctl recover --help` first"};
  in.confirm("Recreate the lost shards, and abort the transactions that wait for them?");
  std::set const wanted(given.shards.begin(), given.shards.end());
  sharded_admin const cluster{in.client_options()};
  auto const done = cluster.recreate({wanted.begin(), wanted.end()}, given.file, given.era_floor,
                                     given.allows_other_cluster);
  if (done.empty()) session::note("no shard is lost");
  in.record({{"recreated", number_list(done)}});
}

void take_backup(session const& in, shard_arguments const& given) {
  if (given.is_final) in.confirm("Seal the cluster, so that it rejects all further commands?");
  if (!given.is_partial) {
    synod::admin cluster{in.client_options()};
    return in.record({{"file", given.file},
                      {"bytes", given.is_final ? cluster.final_backup(given.file)
                                               : cluster.backup(given.file)}});
  }
  require_shards(in, "backup --partial");
  auto const taken =
      sharded_admin{in.client_options()}.save(given.file, {.skips_unavailable_shards = true});
  if (taken.omitted_transactions != 0)
    session::note(
        "the backup may have only part of each omitted transaction; keep the output of `synodctl "
        "transactions` with it");
  in.record({{"file", given.file},
             {"bytes", taken.bytes},
             {"missing_shards", number_list(taken.missing_shards)},
             {"omitted_transactions", taken.omitted_transactions}});
}

void unseal(session const& in) {
  in.confirm("Accept commands again? No final backup of this cluster may be used afterwards.");
  call_status const status = synod::admin{in.client_options()}.unseal().status();
  if (status == call_status::not_supported) throw failure{"unseal: this service is sharded"};
  if (status != call_status::done) fail("unseal", status);
  in.record({{"sealed", "no"}});
}

void restore_backup(session const& in, shard_arguments const& given) {
  require_shards(in, "restore", "; see `synod-log restore --help`");
  auto const loaded = sharded_admin{in.client_options()}.restore(given.file, {given.era_floor});
  in.record({{"shards", std::uint64_t{loaded.shards}},
             {"missing_shards", number_list(loaded.missing_shards)}});
}

std::vector<synod::transaction> parse_ids(std::vector<std::string> const& texts) {
  std::vector<synod::transaction> ids;
  for (std::string const& text : texts) {
    if (text.size() != 32 || text.find_first_not_of("0123456789abcdefABCDEF") != text.npos)
      throw failure{named("transaction", text) + ": expected 32 hexadecimal digits", 2};
    ids.push_back(
        {std::stoull(text.substr(0, 16), nullptr, 16), std::stoull(text.substr(16), nullptr, 16)});
  }
  return ids;
}

void show_transactions(session const& in, shard_arguments const& given) {
  require_shards(in, "transactions");
  sharded_admin const cluster{in.client_options()};
  auto const shards = need(cluster.review().reachable_shards(), "transactions");
  table::writer out = in.rows({{"id"}, {"state"}, {"shard"}, {"key"}, {"other_shards"}});
  std::string const hashed = sharding::hashed_key_name(sharding::lock_key(given.key));
  auto const add = [&](synod::transaction id, char const* state, std::uint64_t shard,
                       std::vector<std::string> keys, std::string const& others) {
    if (keys.empty()) keys.emplace_back();
    for (std::string const& key : keys) {
      if (given.key.empty() || key == given.key || key == hashed)
        out.row({id_text(id), state, shard, given.key.empty() ? key : given.key, others});
    }
  };
  for (auto const& [id, parts] : need(cluster.review().prepared(shards, true), "transactions")) {
    for (auto const& [shard, part] : parts)
      add(id, part.needs_operator ? "in doubt" : "waiting", shard, part.keys,
          std::to_string(part.decider));
  }
  for (auto const& one : need(cluster.review().torn(shards.front()), "transactions")) {
    for (auto const& [shard, keys] : one.keys)
      add(one.id, one.is_certain ? "torn" : "maybe torn", shard, keys,
          number_list(one.missing_from));
  }
  out.end();
}

void resolve(session const& in, shard_arguments const& given, bool commits) {
  auto const ids = parse_ids(given.ids);
  require_shards(in, "transactions");
  in.confirm(std::string{commits ? "Commit" : "Abort"} +
             " in the remaining shards, whatever the lost replicas did?");
  sharded_admin const cluster{in.client_options()};
  for (synod::transaction const id : ids) {
    std::string const name = "transaction " + id_text(id);
    call_status const status = cluster.review().resolve(id, commits);
    if (status == call_status::not_found) throw failure{name + " is not in doubt"};
    if (status == call_status::busy)
      throw failure{name +
                    " waits for a shard without a majority; start its nodes, or see `synodctl "
                    "recover --help`"};
    if (status != call_status::done) fail(name, status);
    in.record({{commits ? "committed" : "aborted", id_text(id)}});
  }
  if (commits)
    session::note(
        "a lost or forced shard may lack its part; check it as for a torn "
        "transaction");
}

void dismiss(session const& in, shard_arguments const& given) {
  auto const ids = parse_ids(given.ids);
  require_shards(in, "transactions");
  sharded_admin const cluster{in.client_options()};
  auto const shard = need(cluster.review().reachable_shards(), "transactions").front();
  auto const before = need(cluster.review().torn(shard), "transactions");
  for (synod::transaction const id : ids) {
    if (std::ranges::count(before, id, &sharding::torn_transaction::id) == 0)
      throw failure{"transaction " + id_text(id) + " is not listed as torn"};
  }
  in.record(
      {{"torn", std::uint64_t{need(cluster.review().torn(shard, ids), "transactions").size()}}});
}

void add_transaction_commands(CLI::App& line, session& in,
                              std::shared_ptr<shard_arguments> const& given) {
  CLI::App* const all =
      line.add_subcommand("transactions", "list or resolve those that are in doubt or torn");
  all->add_option("--key", given->key, "list only the rows of this key");
  auto const list = [&in, given] { show_transactions(in, *given); };
  in.on(all, list);
  in.on(all->add_subcommand("list", "list them, with one row for each key (the default)"), list);
  auto const add = [&](char const* name, char const* help) {
    CLI::App* const command = all->add_subcommand(name, help);
    command->add_option("ID", given->ids)->required();
    return command;
  };
  in.on(add("commit", "commit transactions that are in doubt"),
        [&in, given] { resolve(in, *given, true); });
  in.on(add("abort", "abort transactions that are in doubt"),
        [&in, given] { resolve(in, *given, false); });
  in.on(add("dismiss", "take repaired transactions off the list"),
        [&in, given] { dismiss(in, *given); });
}

}  // namespace

std::string id_text(synod::transaction id) {
  std::ostringstream text;
  text << std::hex << std::setfill('0') << std::setw(16) << id.high << std::setw(16) << id.low;
  return text.str();
}

void add_shard_commands(CLI::App& line, session& in) {
  auto const given = std::make_shared<shard_arguments>();
  CLI::App* const shards =
      line.add_subcommand("shards", "list the shards, with the preferred leader first");
  in.on(shards, [&in] { show_shards(in); });
  CLI::App* const anew =
      shards->add_subcommand("recreate", "let the shards that a recovery has lost serve again");
  anew->add_option("SHARD", given->shards, "default: all lost ones")->delimiter(',');
  anew->add_option("--from", given->file, "with their states in this backup")
      ->type_name("FILE")
      ->check(tool::file_name_error);
  anew->add_flag("--empty", given->is_empty, "with their initial states");
  anew->add_flag("--other-cluster", given->allows_other_cluster, "accept another cluster's backup")
      ->needs("--from");
  add_era_floor(*anew, given->era_floor);
  in.on(anew, [&in, given] { recreate(in, *given); });

  add_transaction_commands(line, in, given);

  CLI::App* const backup =
      line.add_subcommand("backup", "write a verified backup to a new file on this host");
  backup->add_option("FILE", given->file)->required()->check(not_a_file_name);
  backup->add_flag("--partial", given->is_partial,
                   "leave out unavailable shards, and transactions in doubt");
  backup
      ->add_flag("--final", given->is_final,
                 "for a move to disk: first seal the cluster, which then rejects commands")
      ->excludes("--partial");
  in.on(backup, [&in, given] { take_backup(in, *given); });
  in.on(line.add_subcommand("unseal", "abandon a move to disk, and accept commands again"),
        [&in] { unseal(in); });

  CLI::App* const restore =
      line.add_subcommand("restore", "load a backup into a new sharded service");
  restore->add_option("FILE", given->file)->required()->check(not_a_file_name);
  add_era_floor(*restore, given->era_floor);
  in.on(restore, [&in, given] { restore_backup(in, *given); });
}

}  // namespace synodctl
