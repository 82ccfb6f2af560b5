// SPDX-License-Identifier: BSL-1.0
// The forced recovery of a service. These commands work on files, and need no server.
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>
#include "apps/synodctl/session.hpp"
#include "apps/tool/command_line.hpp"
#include "apps/tool/node_directory.hpp"
#include "synod/runtime/asio/offline_recovery.hpp"
#include "synod/runtime/plain/survivor_log.hpp"
#include "synod/runtime/shard/recovery/begin_recovery.hpp"

namespace synodctl {

namespace {

namespace plain = synod::runtime;
namespace sharding = synod::runtime::sharding;
using synod::runtime::read_recovery_file;
using synod::runtime::write_recovery_file;

struct recover_arguments {
  std::string directory;
  std::string file;
  std::vector<std::string> reports;
  std::vector<std::uint64_t> lost;
  std::uint64_t era_floor = 0;
  bool lists_transactions = false;
  bool is_offline = false;
};

constexpr char const* lock_wait =
    "after the recovery, coordination locks wait for locks.max_ttl_ms, until earlier holders have "
    "given up";

template <class Record>
bool holds(std::string const& path) {
  return synod::runtime::has_format_of<Record>(plain::recovery_file_bytes(path));
}
bool is_sharded(recover_arguments const& given) {
  return tool::is_sharded(tool::owner_of(tool::log_directory(given.directory)));
}
void check(recover_arguments const& given, synod::detail::maybe_error const& wrong) {
  if (wrong) throw failure{given.directory + ": " + wrong->what()};
}

/// Locks the directory of a plain service or a server.
struct plain_directory {
  explicit plain_directory(std::string const& data)
      : owner(tool::owner_of(tool::log_directory(data))) {
    if (tool::is_sharded(owner)) throw failure{data + ": of another cluster, which is sharded"};
    log = tool::open_plain_log(tool::log_directory(data), owner);
  }

  synod::log_identity owner;
  synod::any_log log;
  plain::survivor_log survivor{log, owner.cluster, owner.node};
};

std::string node_ids(std::set<synod::node_id> const& nodes) {
  return joined(nodes, ",", [](synod::node_id each) { return std::to_string(each.value); });
}

void show_plan(session const& in, plain::survivor_plan const& plan) {
  std::set<synod::node_id> others;
  for (auto const& each : plan.survivors) others.insert(each.first);
  std::string const survivors = node_ids(others);
  others.erase(plan.keeper);
  std::string const keeper = "node " + std::to_string(plan.keeper.value);
  if (plan.has_majority)
    session::note("the survivors are a majority: if they can start, they need no recovery");
  session::note(keeper + " continues as a new cluster, and loses any writes after its entry " +
                std::to_string(plan.last.index) + " that only lost nodes had");
  session::note(lock_wait);
  if (!others.empty())
    session::note(
        "the other survivors have no further acknowledged write, and will not start again. Once " +
        keeper + " serves, let their hosts join it with empty directories and new IDs");
  in.record({{"plan", std::to_string(plan.id())},
             {"survivors", survivors},
             {"lost_nodes", node_ids(plan.lost)},
             {"continues_on", plan.keeper.value},
             {"last_term", plan.last.term},
             {"last_index", plan.last.index},
             {"retired_nodes", node_ids(others)},
             {"era_floor", plan.era_floor}});
}

void show_plan(session const& in, sharding::recovery_plan const& plan) {
  using sharding::repair;
  std::map<repair, std::vector<std::uint32_t>> shards;
  for (auto const& [group, how] : plan.repairs) {
    if (group != sharding::metadata_group && !plan.still_lost.contains(group))
      shards[how.kind].push_back(group);
  }
  for (std::uint32_t const shard : plan.still_lost) shards[repair::emptied].push_back(shard);
  std::ranges::sort(shards[repair::emptied]);
  auto const unsure = static_cast<std::uint64_t>(
      std::ranges::count(plan.history.torn, false, &sharding::torn_transaction::is_certain));
  for (auto const& [node, why] : plan.given_up)
    session::note("node " + std::to_string(node.value) + " counts as lost: " + why);
  for (auto const& [node, kept] : plan.nodes) {
    if (kept.trusted_as)
      session::note("node " + std::to_string(node.value) +
                    " has the best replica of a shard, and stays although " + kept.suspicion);
  }
  for (std::uint32_t const shard : shards[repair::forced]) {
    sharding::group_repair const& how = plan.repairs.at(shard);
    session::note("shard " + std::to_string(shard) + " continues on node " +
                  std::to_string(sharding::node_of(how.keeper).value) +
                  ", and loses any writes after entry " + std::to_string(how.last_index));
  }
  if (!shards[repair::emptied].empty())
    session::note(
        "the lost shards have no replica, and stay unavailable until `synodctl shards recreate`");
  session::note(lock_wait);
  std::uint64_t const all = sharding::decode_map(plan.map).value().shards();
  in.record(
      {{"plan", std::to_string(plan.id())},
       {"survivors", node_ids(plan.history.survivors)},
       {"lost_nodes", node_ids(plan.history.lost)},
       {"map_version", plan.base_version},
       {"shards_intact", all - shards[repair::forced].size() - shards[repair::emptied].size()},
       {"shards_copied_again", number_list(shards[repair::reconfigured])},
       {"shards_forced", number_list(shards[repair::forced])},
       {"shards_lost", number_list(shards[repair::emptied])},
       {"transactions_torn", plan.history.torn.size() - unsure + plan.history.unlisted_torn},
       {"transactions_maybe_torn", unsure},
       {"transactions_not_listed", plan.history.unlisted_torn},
       {"transactions_held", std::uint64_t{plan.history.held.size()}},
       {"compacted_logs", plan.compacted_logs},
       {"era_floor", plan.history.era_floor}});
}

void collect(session const& in, recover_arguments const& given) {
  auto const write = [&](auto const& report) {
    write_recovery_file(given.file, report);
    in.record({{"node", report.node.value}, {"report", given.file}});
  };
  if (!is_sharded(given)) {
    plain::survivor_report report;
    check(given, plain_directory{given.directory}.survivor.collect(report));
    return write(report);
  }
  tool::sharded_directory const opened{given.directory};
  auto const report =
      sharding::collect_report(*opened.storage, opened.owner.cluster, opened.owner.node);
  if (!report) throw failure{given.directory + ": " + report.error().what};
  write(*report);
}

/// `compute(reports, lost, era_floor, plan)` returns a `maybe_error`.
template <class Report, class Plan>
void make_plan_with(session const& in, recover_arguments const& given, auto const& compute) {
  std::vector<Report> reports;
  reports.reserve(given.reports.size());
  for (std::string const& path : given.reports) reports.push_back(read_recovery_file<Report>(path));
  auto const floor = synod::detail::choose_era_floor({given.era_floor}, highest_number(reports));
  if (!floor) throw failure{synod::detail::era_error_text(floor.error())};
  std::set<synod::node_id> lost;
  for (std::uint64_t const node : given.lost) lost.insert({node});
  Plan plan;
  if (auto const wrong = compute(reports, lost, *floor, plan)) throw failure{wrong->what()};
  write_recovery_file(given.file, plan);
  show_plan(in, plan);
}
void make_plan(session const& in, recover_arguments const& given) {
  if (holds<plain::survivor_report>(given.reports.front())) {
    return make_plan_with<plain::survivor_report, plain::survivor_plan>(
        in, given, [](auto const& reports, auto const& lost, std::uint64_t floor, auto& plan) {
          return plain::survivor_planner{}.run(reports, lost, floor, plan);
        });
  }
  make_plan_with<sharding::node_report, sharding::recovery_plan>(
      in, given, [](auto const& reports, auto const& lost, std::uint64_t floor, auto& plan) {
        return sharding::plan_recovery(reports, {lost, floor}, plan);
      });
}

void apply_plain_plan(session const& in, recover_arguments const& given) {
  auto const plan = read_recovery_file<plain::survivor_plan>(given.file);
  plain_directory opened{given.directory};
  in.confirm("Continue with only the log of node " + std::to_string(plan.keeper.value) +
             ", and lose what the plan shows?");
  std::string const protocol = opened.log.note(synod::protocol_note).value_or("raft");
  check(given, opened.survivor.apply(plan, [&](std::string const& addresses) {
    return plain::check_that_none_runs(plan.cluster, protocol, given.is_offline ? "" : addresses);
  }));
  in.record({{"node", opened.owner.node.value},
             {"plan", std::to_string(plan.id())},
             {"continues_on", plan.keeper.value}});
}

/// As lists of nodes.
std::string lost_addresses(sharding::recovery_plan const& plan) {
  std::string all;
  auto const map = sharding::decode_map(plan.map).value();
  for (sharding::map_node const& each : map.nodes) {
    if (plan.history.lost.contains(each.id))
      synod::detail::merge_node_lists(all, std::to_string(each.id.value) + "=" + each.address);
  }
  return all;
}

void apply_plan(session const& in, recover_arguments const& given) {
  if (holds<plain::survivor_plan>(given.file)) return apply_plain_plan(in, given);
  auto const plan = read_recovery_file<sharding::recovery_plan>(given.file);
  tool::sharded_directory const opened{given.directory};
  in.confirm("Continue with only the nodes " + node_ids(plan.history.survivors) +
             ", and lose what the plan shows?");
  if (!given.is_offline) check(given, plain::check_that_none_runs({}, {}, lost_addresses(plan)));
  sharding::recovery_directory recovery{*opened.storage, opened.owner.cluster, opened.owner.node};
  check(given, recovery.apply(plan));
  in.record({{"node", opened.owner.node.value},
             {"plan", std::to_string(plan.id())},
             {"survivors", node_ids(plan.history.survivors)}});
}

void show(session const& in, recover_arguments const& given) {
  if (holds<plain::survivor_plan>(given.file)) {
    if (given.lists_transactions) throw failure{"--transactions: the service is not sharded"};
    return show_plan(in, read_recovery_file<plain::survivor_plan>(given.file));
  }
  auto const plan = read_recovery_file<sharding::recovery_plan>(given.file);
  if (!given.lists_transactions) return show_plan(in, plan);
  table::writer out = in.rows({{"id"}, {"state"}, {"shard"}, {"key"}, {"other_shards"}});
  for (sharding::torn_transaction const& one : plan.history.torn) {
    for (auto const& [shard, keys] : one.keys) {
      for (std::string const& key : keys)
        out.row({id_text(one.id), one.is_certain ? "torn" : "maybe torn", std::uint64_t{shard}, key,
                 number_list(one.missing_from)});
    }
  }
  out.end();
}

void cancel(session const& in, recover_arguments const& given) {
  if (!is_sharded(given)) {
    plain_directory opened{given.directory};
    check(given, opened.survivor.cancel());
    session::note(
        "if the node that continues has already served, do not start this one: it lacks those "
        "writes, and the old nodes could form a majority again");
    return in.record({{"node", opened.owner.node.value}});
  }
  tool::sharded_directory const opened{given.directory};
  sharding::recovery_directory recovery{*opened.storage, opened.owner.cluster, opened.owner.node};
  check(given, recovery.cancel());
  in.record({{"node", opened.owner.node.value}});
}

}  // namespace

void add_era_floor(CLI::App& command, std::uint64_t& floor) {
  command
      .add_option("--era-floor", floor,
                  "issue only numbers above this; default: the clock, in microseconds since 1970")
      ->check(CLI::Range(std::uint64_t{1}, synod::machine::detail::max_era_floor));
}

void add_recover_commands(CLI::App& line, session& in) {
  auto const given = std::make_shared<recover_arguments>();
  CLI::App* const recover =
      line.add_subcommand("recover", "force a service to continue without its lost disks");
  recover->require_subcommand(1)->footer(
      "Stop all survivors. Collect a report on each, make one plan, and apply it on each. Then "
      "start them, or for a service without shards the one that the plan names.");
  auto const add = [&](char const* name, char const* help, bool has_directory, char const* file,
                       auto action) {
    CLI::App* const command = recover->add_subcommand(name, help);
    if (has_directory)
      command->add_option("DIRECTORY", given->directory, "of a stopped node")
          ->required()
          ->check(tool::file_name_error);
    if (file != nullptr) command->add_option(file, given->file)->required()->check(not_a_file_name);
    in.on(command, [&in, given, action] { action(in, *given); });
    return command;
  };
  add("collect", "write the report of one survivor", true, "REPORT", collect);
  CLI::App* const plan =
      add("plan", "write a plan, and show what it may lose", false, "PLAN", make_plan);
  plan->add_option("REPORT", given->reports, "of each survivor")->required();
  plan->add_option("--lost", given->lost, "the nodes that will never run again")
      ->type_name("ID,...")
      ->delimiter(',')
      ->allow_extra_args(false);
  add_era_floor(*plan, given->era_floor);
  add("show", "show a plan again", false, "PLAN", show)
      ->add_flag("--transactions", given->lists_transactions, "list the keys of the torn ones");
  add("cancel", "withdraw a recovery that has not begun", true, nullptr, cancel);
  add("apply", "store the plan on one survivor", true, "PLAN", apply_plan)
      ->add_flag("--offline", given->is_offline, "do not check that the other nodes have stopped");
}

}  // namespace synodctl
