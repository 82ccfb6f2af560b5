// SPDX-License-Identifier: BSL-1.0
// One node of a plain or a sharded service, driven by nodes.py.
//
//     synod-fault-node plain|sharded serve|recover|restore NAME=VALUE...
//
// The first line of output is "done", or the reason why the action failed. `serve` then responds to
// each line of input with one line. It outlives a node that has stopped, so that a test can check
// what that node still serves, and exits at the end of its input.
#include <cstdint>
#include <exception>
#include <iostream>
#include <map>
#include <sstream>
#include <stdexcept>
#include <string>
#include <string_view>

#include "synod/adapters/files/detail/shared_log.hpp"
#include "synod/adapters/files/restore.hpp"
#include "synod/adapters/files/sharded_backup.hpp"
#include "synod/runtime/shard/recovery/begin_recovery.hpp"
#include "synod/service.hpp"
#include "synod/sharded_service.hpp"
#include "tests/mutants/mutant.hpp"

namespace fault_node {

/// Differs between nodes to make their states diverge.
std::string local_suffix;

struct put {
  std::string key;
  std::string value;
};
struct erase {
  static constexpr bool allowed_when_full = true;
  std::string key;
};
struct get {
  std::string key;
};

struct table {
  using calls = synod::calls<put, erase, get>;
  std::map<std::string, std::string> values;

  std::string apply(put const& command) {
    values[command.key] = command.value + local_suffix;
    return {};
  }
  std::string apply(erase const& command) {
    values.erase(command.key);
    return {};
  }
  std::string query(get const& wanted) const {
    auto const found = values.find(wanted.key);
    return found == values.end() ? std::string{} : found->second;
  }
};

using plain_node = synod::service<table>;
using sharded_node = synod::sharded_service<table>;
using arguments = std::map<std::string, std::string>;

std::uint64_t number(arguments const& given, std::string const& name) {
  return given.contains(name) ? std::stoull(given.at(name)) : 0;
}

template <class Options>
Options common_options(arguments const& given) {
  std::map<std::string, synod::bootstrap_policy> const policies{
      {"majority", synod::bootstrap_policy::majority},
      {"all", synod::bootstrap_policy::all},
      {"never", synod::bootstrap_policy::never}};
  Options options;
  options.id = number(given, "id");
  options.peers = given.at("peers");
  options.data = given.at("data");
  options.cluster = given.at("cluster");
  options.status = given.at("status");
  options.joins = number(given, "joins") != 0;
  options.quota_bytes = number(given, "quota_bytes");
  options.call_timeout = synod::milliseconds(number(given, "call_timeout_ms"));
  options.election_timeout = synod::milliseconds(number(given, "election_timeout_ms"));
  if (given.contains("bootstrap")) options.bootstrap = policies.at(given.at("bootstrap"));
  if (given.contains("clients")) options.clients = given.at("clients");
  if (given.contains("peer_listen")) options.peer_listen = given.at("peer_listen");
  if (given.contains("disk_reserve_bytes"))
    options.disk_reserve_bytes = number(given, "disk_reserve_bytes");
  return options;
}

synod::service_options plain_options(arguments const& given) {
  auto options = common_options<synod::service_options>(given);
  options.replaces = number(given, "replaces");
  return options;
}

synod::sharded_options sharded_options(arguments const& given) {
  auto options = common_options<synod::sharded_options>(given);
  options.shards = static_cast<std::uint32_t>(number(given, "shards"));
  options.awaits_restore = number(given, "awaits_restore") != 0;
  return options;
}

/// What `synod-log alone` does. The presets that run the tests do not build that tool.
void recover(synod::service_options const& options, std::string const& address) {
  synod::node_id const self{options.id};
  std::string why;
  synod::any_log log = synod::adapters::open_data(
      options.data, {options.cluster, self, synod::adapters::random_bits(), {}}, why);
  if (!log) throw std::runtime_error{why};
  synod::error const outcome =
      synod::go_on_alone(log, self, address, synod::adapters::random_bits());
  if (outcome.code != synod::errc::ok) throw std::runtime_error{to_text(outcome)};
}

/// What `synodctl recover` does if all other nodes are lost.
void recover(synod::sharded_options const& options) {
  namespace sharding = synod::runtime::sharding;
  synod::node_id const self{options.id};
  std::string why;
  auto const storage = synod::adapters::open_shared_log(
      options.data, {options.cluster, self}, {.entropy = synod::adapters::random_bits()}, why);
  if (!storage) throw std::runtime_error{why};
  auto const report = sharding::collect_report(**storage, options.cluster, self).value();
  sharding::recovery_terms terms{{}, synod::detail::unix_microseconds()};
  auto const map = sharding::decode_map(report.map).value();
  for (auto const& each : map.nodes) terms.lost.insert(each.id);
  terms.lost.erase(self);
  sharding::recovery_plan plan;
  auto failure = plan_recovery({&report, 1}, terms, plan);
  if (!failure)
    failure = sharding::recovery_directory{**storage, options.cluster, self}.apply(plan);
  if (failure) throw std::runtime_error{failure->what()};
}

struct request {
  std::string verb;
  std::string first;
  std::string second;
};

std::string text_of(synod::call_status status) {
  switch (status) {
    case synod::call_status::already_exists: return "already_exists";
    case synod::call_status::disk_full: return "disk_full";
    case synod::call_status::over_quota: return "over_quota";
    default: return name_of(status);
  }
}

template <class Call>
auto call(plain_node& node, Call const& what) {
  return node.call(what);
}

template <class Call>
auto call(sharded_node& node, Call const& what) {
  return node.call(what.key, what);
}

std::string administer(plain_node& node, request const& wanted) {
  if (wanted.verb == "backup") {
    node.backup(wanted.first);
  } else if (wanted.verb == "change_nodes") {
    node.change_nodes(wanted.first);
  } else {
    throw std::invalid_argument{"unknown request " + wanted.verb};
  }
  return "done";
}

std::string administer(sharded_node& node, request const& wanted) {
  auto const& [verb, first, second] = wanted;
  if (verb == "add_node") return text_of(node.add_node(first).status());
  if (verb == "drain_node") return text_of(node.drain_node(std::stoull(first)).status());
  if (verb == "replace_node")
    return text_of(node.replace_node(std::stoull(first), second).status());
  if (verb == "wait_until_balanced")
    return text_of(node.wait_until_balanced({.timeout = synod::seconds(1)}).status());
  synod::call_options const patient{.timeout = synod::seconds(20)};
  if (verb == "backup") {
    synod::backup(node, first, patient);
  } else if (verb == "restore") {
    synod::restore(node, first, patient);
  } else {
    throw std::invalid_argument{"unknown request " + verb};
  }
  return "done";
}

std::string respond(auto& node, request const& wanted) try {
  auto const text = [](synod::reply<std::string> const& outcome) {
    return text_of(outcome.status()) + (outcome ? " " + *outcome : "");
  };
  if (wanted.verb == "put") return text(call(node, put{wanted.first, wanted.second}));
  if (wanted.verb == "erase") return text(call(node, erase{wanted.first}));
  if (wanted.verb == "get") return text(call(node, get{wanted.first}));
  if (wanted.verb == "failure") return "done " + node.failure();
  return administer(node, wanted);
} catch (synod::service_error const& failure) {
  return std::string{"service_error "} + failure.what();
}

void serve(auto&& node) {
  std::cout << "done" << std::endl;
  for (std::string line; std::getline(std::cin, line);) {
    request wanted;
    std::istringstream{line} >> wanted.verb >> wanted.first >> wanted.second;
    std::cout << respond(node, wanted) << std::endl;
  }
}

void run(std::string const& action, arguments const& given) {
  if (given.contains("suffix")) local_suffix = given.at("suffix");
#if defined(SYNOD_MUTANTS)
  if (given.contains("mutant"))
    synod::mutant::chosen = synod::mutant::id(given.at("mutant").c_str());
#endif
  if (action == "plain serve") return serve(plain_node{plain_options(given)});
  if (action == "sharded serve") return serve(sharded_node{sharded_options(given)});
  if (action == "plain recover") {
    recover(plain_options(given), given.at("address"));
  } else if (action == "sharded recover") {
    recover(sharded_options(given));
  } else if (action == "plain restore") {
    synod::restore_backup(given.at("backup"), plain_options(given));
  } else {
    throw std::invalid_argument{"unknown action " + action};
  }
  std::cout << "done" << std::endl;
}

}  // namespace fault_node

int main(int argc, char** argv) try {
  if (argc < 3) throw std::invalid_argument{"usage: synod-fault-node KIND ACTION NAME=VALUE..."};
  fault_node::arguments given;
  for (int i = 3; i < argc; ++i) {
    std::string_view const word = argv[i];
    auto const equals = word.find('=');
    given.emplace(word.substr(0, equals), word.substr(equals + 1));
  }
  fault_node::run(std::string{argv[1]} + ' ' + argv[2], given);
  return 0;
} catch (std::exception const& failure) {
  std::cout << failure.what() << std::endl;
  return 1;
}
