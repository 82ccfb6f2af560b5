// SPDX-License-Identifier: BSL-1.0
// The commands for any service: status, members, leader and limits.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>
#include "apps/synodctl/session.hpp"
#include "apps/tool/command_line.hpp"
#include "synod/admin.hpp"

namespace synodctl {

namespace {

using synod::call_status;

struct service_arguments {
  std::uint64_t node = 0;
  std::string entry;
  std::vector<std::string> edits;
  bool returns_early = false;
  std::optional<std::uint32_t> shard;
  std::string name;
  std::uint64_t value = 0;
};

synod::service_status status_of(session const& in) {
  synod::service_status now = need(synod::admin{in.client_options()}.status(), "status");
  if (now.is_stale && !now.sharded)
    session::note("no majority responds, so this is the view of node " + std::to_string(now.node) +
                  ", which may be stale");
  return now;
}

std::string lost_text(std::uint64_t node) {
  return "node " + std::to_string(node) +
         " is lost; run `synodctl members replace` or `synodctl members drain`";
}

std::string problem_of(synod::service_status const& now) {
  if (!now.sharded || !now.sharded->metadata.has_majority) return now.problem;
  if (std::ranges::any_of(now.sharded->shards, &synod::shard_placement::is_lost))
    return "some shards are lost; see `synodctl shards recreate --help`";
  for (synod::shard_node_status const& each : now.sharded->nodes) {
    if (each.is_lost && !each.is_draining) return lost_text(each.id);
  }
  if (now.problem.empty() &&
      !std::ranges::all_of(now.sharded->shards, &synod::shard_placement::has_majority))
    return "some shards have no majority; start their nodes, or see `synodctl recover --help`";
  return now.problem;
}

void show_status(session& in) {
  synod::service_status const now = status_of(in);
  auto const down = std::ranges::count(now.members, false, &synod::member_status::is_connected);
  std::vector<std::pair<std::string, table::cell>> fields{
      {"kind", now.sharded ? "sharded" : "plain"},
      {"members", std::uint64_t{now.members.size()}},
      {"members_down", static_cast<std::uint64_t>(down)},
      {"membership", now.is_stale     ? "unknown"
                     : now.is_settled ? "settled"
                                      : "changing"}};
  std::uint64_t lost = 0;
  if (now.sharded) {
    for (auto const& each : now.sharded->shards) lost += each.has_majority ? 0 : 1;
    fields.insert(fields.end(), {{"shards", std::uint64_t{now.sharded->shards.size()}},
                                 {"shards_without_majority", lost},
                                 {"moves_active", std::uint64_t{now.sharded->moves_active}},
                                 {"moves_pending", std::uint64_t{now.sharded->moves_pending}}});
  } else {
    fields.insert(fields.end(), {{"node", now.node},
                                 {"leader", now.leader},
                                 {"term", now.term},
                                 {"applied_index", now.applied_index},
                                 {"state_bytes", now.state_bytes},
                                 {"quota_bytes", now.quota_bytes}});
  }
  bool const serves =
      now.sharded ? lost == 0 && now.sharded->metadata.has_majority : now.problem.empty();
  char const* const health = now.degraded.empty() ? "ok" : "degraded";
  fields.emplace(fields.begin() + 1, "health", serves ? health : "unavailable");
  fields.emplace_back("degraded", now.degraded);
  fields.emplace_back("problem", problem_of(now));
  in.record(fields);
  if (serves) return in.note_lock_wait();
  in.exit_code = 1;
}

void show_members(session const& in) {
  synod::service_status const now = status_of(in);
  if (now.sharded && now.is_stale) session::note(now.problem);
  std::vector<table::column> columns{{"id"}, {"address"}, {"role"}, {"state"}};
  if (now.sharded) columns.insert(columns.end(), {{"zone"}, {"replicas"}, {"weight"}});
  columns.push_back({"protocol"});
  table::writer out = in.rows(columns);
  for (std::size_t i = 0; i < now.members.size(); ++i) {
    synod::member_status const& one = now.members[i];
    std::vector<table::cell> row{one.id, one.address,
                                 one.id == now.leader ? "leader" : name_of(one.role),
                                 one.is_connected ? "up" : "down"};
    if (now.sharded) {
      if (now.sharded->nodes[i].is_lost) row.back() = "lost";
      row.emplace_back(now.sharded->nodes[i].zone);
      row.emplace_back(std::uint64_t{now.sharded->nodes[i].replicas});
      row.emplace_back(std::uint64_t{now.sharded->nodes[i].weight});
    }
    auto const protocol = now.protocols.find(one.id);
    row.emplace_back(std::uint64_t{protocol != now.protocols.end() ? protocol->second : 0});
    out.row(row);
  }
  out.end();
}

std::string progress_of(synod::service_status const& now) {
  std::string line;
  auto const add = [&](std::string const& part) { line += (line.empty() ? "" : "; ") + part; };
  if (now.sharded) {
    add(std::to_string(now.sharded->moves_active + now.sharded->moves_pending) +
        " replicas left to move");
  }
  for (synod::member_status const& one : now.members) {
    if (one.role != synod::member_role::joining && one.role != synod::member_role::leaving)
      continue;
    bool const is_awaited = one.role == synod::member_role::joining && !one.is_connected;
    add("node " + std::to_string(one.id) + " is " + name_of(one.role) +
        (is_awaited ? " but not connected: start it as a joining node" : ""));
  }
  if (!now.problem.empty()) add(now.problem);
  return line;
}

/// Why the moves cannot end without another command; usually empty.
std::string obstacle_of(synod::service_status const& now) {
  if (!now.sharded) return "";
  for (synod::shard_node_status const& each : now.sharded->nodes) {
    if (each.is_lost && !each.is_draining) return lost_text(each.id);
  }
  return "";
}

/// After a change. An election may leave the status stale for a moment.
synod::service_status confirmed_status(session const& in, synod::admin& cluster) {
  std::optional<synod::service_status> found;
  synod::runtime::poll(in.timeout(), call_status::timed_out, [&] {
    auto const now = cluster.status();
    if (now && !now->is_stale) found = *now;
    return now && now->is_stale ? std::nullopt : std::optional{now.status()};
  });
  if (!found)
    throw failure{
        "the change is recorded, but no server reports its progress; list more in --servers",
        exit_unknown};
  return *found;
}

void await_change(session const& in, synod::admin& cluster, service_arguments const& given) {
  for (std::string shown; !given.returns_early;
       std::this_thread::sleep_for(std::chrono::milliseconds(200))) {
    synod::service_status const now = confirmed_status(in, cluster);
    if (now.is_settled) break;
    if (std::string const why = obstacle_of(now); !why.empty()) {
      session::note("the change is recorded, but " + why);
      return in.record({{"membership", "changing"}});
    }
    if (std::string line = progress_of(now); line != shown) session::note(shown = std::move(line));
  }
  in.record({{"membership", given.returns_early ? "changing" : "settled"}});
}

void check_change(call_status status, std::map<call_status, std::string> reasons) {
  reasons.insert(
      {{call_status::too_few_nodes,
        "too few running nodes would remain; see `synodctl members replace --help`"},
       {call_status::not_understood, "some node runs an older release; upgrade all nodes first"},
       {call_status::timed_out,
        "members: not done: timed out, because no server in --servers responds and reaches a "
        "majority; see `synodctl status`"},
       {call_status::shard_unavailable,
        "the metadata group has no majority; see `synodctl status`"}});
  if (reasons.contains(status)) throw failure{reasons.at(status)};
  if (status != call_status::done) fail("members", status);
}

void change_members(session const& in, service_arguments const& given) {
  synod::admin cluster{in.client_options()};
  auto const change = [&] {
    if (given.node == 0) return cluster.add_node(given.entry);
    in.confirm("Remove node " + std::to_string(given.node) + " from the cluster for good?");
    return given.entry.empty() ? cluster.drain_node(given.node)
                               : cluster.replace_node(given.node, given.entry);
  };
  call_status const status = change().status();
  if (status == call_status::invalid_argument) {
    for (synod::member_status const& one : need(cluster.status(), "status").members) {
      if (one.address.ends_with(":0"))
        throw failure{"node " + std::to_string(one.id) +
                      " has no fixed port for its peers; restart it with --peers " +
                      std::to_string(one.id) + "=HOST:PORT"};
    }
  }
  check_change(
      status,
      {{call_status::invalid_argument,
        named("node", given.entry) +
            ": expected ID=HOST:PORT with an unused address, in a cluster that has room; roles are "
            "only for plain services, and zones and weights for sharded ones"},
       {call_status::already_exists,
        "its ID or address already exists, or the ID was used before; `synodctl members set` "
        "changes a member. If the old node already has a replacement, replace or drain that one"},
       {call_status::not_found, "node " + std::to_string(given.node) + " is not a member"}});
  await_change(in, cluster, given);
}

void edit_members(session const& in, service_arguments const& given) {
  std::string const entries = joined(given.edits, ",", std::identity{});
  std::vector<synod::runtime::node_edit> edits;
  if (auto const wrong = parse_node_edits(entries, edits)) throw failure{*wrong, 2};
  synod::admin cluster{in.client_options()};
  check_change(
      cluster.update_nodes(entries).status(),
      {{call_status::not_found, "no such node; `synodctl members` lists them"},
       {call_status::already_exists,
        "two nodes would have one address; to swap addresses, name both nodes"},
       {call_status::invalid_argument, "a learner has no priority, or the addresses are too long"},
       {call_status::not_supported,
        "zones and weights are for sharded services, and roles and priorities for plain ones"}});
  await_change(in, cluster, given);
}

void cancel_drain(session const& in, service_arguments const& given) {
  synod::admin cluster{in.client_options()};
  check_change(
      cluster.cancel_drain(given.node).status(),
      {{call_status::not_found, "the node has left, or is lost; see `synodctl members add --help`"},
       {call_status::already_exists,
        "another node has its address; see `synodctl members set --help`"}});
  // A plain service does not know which node was to replace it.
  synod::service_status const now = confirmed_status(in, cluster);
  for (synod::member_status const& one : now.members) {
    if (now.sharded || one.id == given.node || one.role != synod::member_role::joining ||
        one.is_connected)
      continue;
    session::note("node " + std::to_string(one.id) +
                  " is still to join; start it, or remove it with `synodctl members drain`");
    return in.record({{"membership", "changing"}});
  }
  await_change(in, cluster, given);
}

void transfer(session const& in, service_arguments const& given) {
  synod::admin cluster{in.client_options()};
  call_status const status = cluster.transfer_leadership(given.node, given.shard).status();
  if (status == call_status::not_supported)
    throw failure{"leader: a sharded service needs a node and --shard, and a plain one no --shard",
                  2};
  if (status == call_status::not_found) throw failure{"leader: no such voter or shard"};
  if (status == call_status::unknown)
    throw failure{"leader: the node has not taken over in time", exit_unknown};
  if (status != call_status::done) fail("leader", status);
  in.record({{"leader", given.node != 0 ? given.node : confirmed_status(in, cluster).leader}});
}

void show_upgrade(session const& in) {
  auto const status = status_of(in);
  synod::upgrade_status const& now = status.upgrade;
  if (now.nodes.empty())
    throw failure{"upgrade: this service reports no versions of its state machine"};
  table::writer out = in.rows({{"node"},
                               {"version"},
                               {"in_force"},
                               {"program"},
                               {"holds_upgrades"},
                               {"upgrade"},
                               {"state"}});
  for (synod::node_program const& one : now.nodes) {
    bool const is_up = std::ranges::any_of(status.members, [&](synod::member_status const& each) {
      return each.id == one.id && each.is_connected;
    });
    out.row({one.id, std::uint64_t{one.version}, std::uint64_t{now.version},
             one.is_newer ? "newer" : "current", one.holds_upgrades ? "yes" : "no",
             name_of(now.phase), is_up ? "up" : "down"});
  }
  out.end();
}

void finalize_upgrade(session const& in) {
  call_status const status = synod::admin{in.client_options()}.finalize_upgrade().status();
  if (status == call_status::too_few_nodes)
    throw failure{"upgrade finalize: a node is down; start or replace it"};
  if (status == call_status::not_understood)
    throw failure{
        "upgrade finalize: some nodes do not run the newer program; see `synodctl upgrade`"};
  if (status != call_status::done) fail("upgrade finalize", status);
  show_upgrade(in);
}

void show_limits(session const& in) {
  auto const all = need(synod::admin{in.client_options()}.limits(), "limits");
  table::writer out = in.rows({{"name"}, {"value"}, {"minimum"}, {"maximum"}});
  for (synod::limit_info const& one : all) out.row({one.name, one.value, one.minimum, one.maximum});
  out.end();
}

void add_member_commands(CLI::App& members, session& in,
                         std::shared_ptr<service_arguments> const& given) {
  in.on(&members, [&in] { show_members(in); });
  in.on(members.add_subcommand("list", "list the nodes (the default)"),
        [&in] { show_members(in); });
  auto const add = [&](char const* name, char const* help, bool removes, bool adds) {
    CLI::App* const command = members.add_subcommand(name, help);
    if (removes)
      command->add_option("ID", given->node, "the node that leaves")
          ->required()
          ->check(CLI::PositiveNumber);
    if (adds) {
      command->add_option("ENTRY", given->entry, "the new node: ID=HOST:PORT")
          ->required()
          ->check([](std::string const& entry) -> std::string {
            return entry.empty() ? "it is empty" : "";
          });
    }
    command->add_flag("--no-wait", given->returns_early, "return once the change is recorded");
    in.on(command, [&in, given] { change_members(in, *given); });
  };
  add("add", "add a node, and show the progress", false, true);
  add("drain", "remove a node once the others have taken over its work", true, false);
  add("replace", "add a node in the place of another", true, true);

  CLI::App* const set =
      members.add_subcommand("set", "change the settings of one or more nodes at once");
  set->add_option(
         "ENTRY", given->edits,
         "ID[=HOST:PORT], then /zone=NAME and /weight=N, or /learner, /voter and /priority=N")
      ->required();
  in.on(set, [&in, given] { edit_members(in, *given); });
  CLI::App* const cancel =
      members.add_subcommand("cancel-drain", "keep a node that is still leaving");
  cancel->add_option("ID", given->node)->required();
  in.on(cancel, [&in, given] { cancel_drain(in, *given); });
  for (CLI::App* const each : {set, cancel})
    each->add_flag("--no-wait", given->returns_early, "return once the change is recorded");
}

}  // namespace

void add_service_commands(CLI::App& line, session& in) {
  auto const given = std::make_shared<service_arguments>();
  in.on(line.add_subcommand("status", "summarize the service; exits with 1 if it cannot serve"),
        [&in] { show_status(in); });
  add_member_commands(*line.add_subcommand("members", "list, add, edit, drain or replace nodes"),
                      in, given);

  CLI::App* const leader = line.add_subcommand("leader", "transfer the leadership");
  leader->add_option("ID", given->node, "the next leader; default: any other voter");
  leader->add_option("--shard", given->shard, "the shard, in a sharded service");
  in.on(leader, [&in, given] { transfer(in, *given); });

  CLI::App* const upgrade =
      line.add_subcommand("upgrade", "show each node's version of the state machine");
  in.on(upgrade, [&in] { show_upgrade(in); });
  in.on(upgrade->add_subcommand("finalize", "put a held upgrade in force, which ends rollback"),
        [&in] { finalize_upgrade(in); });

  CLI::App* const limits = line.add_subcommand("limits", "list or set the replicated limits");
  in.on(limits, [&in] { show_limits(in); });
  in.on(limits->add_subcommand("list", "list them (the default)"), [&in] { show_limits(in); });
  CLI::App* const set = limits->add_subcommand("set", "change one on all nodes");
  set->add_option("NAME", given->name)->required();
  set->add_option("VALUE", given->value)->required();
  in.on(set, [&in, given] {
    need(synod::admin{in.client_options()}.set_limit(given->name, given->value),
         named("limit", given->name));
    in.record({{"name", given->name}, {"value", given->value}});
  });
}

}  // namespace synodctl
