// SPDX-License-Identifier: BSL-1.0
// A node or a client of the soak, under TLS. It speaks the protocol of
// tests/runtime/faults/nodes.py.
//
//     synod-soak-node plain|sharded serve NAME=VALUE...
//
// With `servers` it is a client. Requests: `get KEY`, `set KEY NUMBER`, `incr KEY`,
// `fill KEY BYTES`, and for a node `failure`. Responses begin with `done`, `unknown` or `refused`.
#include <cstdint>
#include <exception>
#include <iostream>
#include <map>
#include <sstream>
#include <stdexcept>
#include <string>
#include <string_view>

#include "synod/client.hpp"
#include "synod/service.hpp"
#include "synod/sharded_client.hpp"
#include "synod/sharded_service.hpp"
#include "synod/tls.hpp"

namespace soak_node {

struct get {
  std::string key;
};
struct set {
  std::string key;
  std::string value;
};
struct increment {
  std::string key;
};

struct table {
  using calls = synod::calls<get, set, increment>;
  std::map<std::string, std::string> values;

  std::string apply(set const& command) {
    values[command.key] = command.value;
    return "ok";
  }
  std::string apply(increment const& command) {
    std::string& value = values[command.key];
    return value = std::to_string(value.empty() ? 1 : std::stoull(value) + 1);
  }
  std::string query(get const& wanted) const {
    auto const found = values.find(wanted.key);
    return found == values.end() ? "nil" : found->second;
  }
};

using arguments = std::map<std::string, std::string>;

std::uint64_t number(arguments const& given, std::string const& name) {
  return given.contains(name) ? std::stoull(given.at(name)) : 0;
}

template <class Options>
Options common_options(arguments const& given) {
  Options options;
  options.cluster = given.at("cluster");
  options.call_timeout = synod::milliseconds(number(given, "call_timeout_ms"));
  options.tls = synod::tls{given.at("certificate"), given.at("key"), given.at("authorities")};
  return options;
}

template <class Options>
Options node_options(arguments const& given) {
  auto options = common_options<Options>(given);
  options.id = number(given, "id");
  options.peers = given.at("peers");
  options.peer_listen = given.at("peer_listen");
  options.clients = given.at("clients");
  options.status = given.at("status");
  options.data = given.at("data");
  options.joins = number(given, "joins") != 0;
  options.bootstrap = synod::bootstrap_policy::all;
  options.administrators = {"operator"};
  options.snapshot_entries = number(given, "snapshot_entries");
  options.snapshot_bytes_per_second = number(given, "snapshot_bytes_per_second");
  return options;
}

std::string respond(auto& service, std::string const& line) {
  std::string verb;
  std::string key;
  std::string argument;
  std::istringstream{line} >> verb >> key >> argument;
  if constexpr (requires { service.failure(); }) {
    if (verb == "failure") return "done " + service.failure();
  }
  auto const call = [&](auto const& what) -> std::string {
    auto const outcome = [&] {
      if constexpr (requires { service.wait_until_balanced(); }) {
        return service.call(key, what);
      } else {
        return service.call(what);
      }
    }();
    if (outcome) return "done " + *outcome;
    bool const is_unknown = outcome.status() == synod::call_status::unknown;
    return (is_unknown ? "unknown " : "refused ") + std::string{name_of(outcome.status())};
  };
  if (verb == "get") return call(get{key});
  if (verb == "incr") return call(increment{key});
  if (verb == "set") return call(set{key, argument});
  if (verb == "fill") return call(set{key, std::string(std::stoul(argument), 'x')});
  throw std::invalid_argument{"unknown request " + verb};
}

void serve(auto&& service) {
  std::cout << "done" << std::endl;
  for (std::string line; std::getline(std::cin, line);)
    std::cout << respond(service, line) << std::endl;
}

void run(bool is_sharded, arguments const& given) {
  if (given.contains("servers")) {
    auto options = common_options<synod::client_options>(given);
    options.servers = given.at("servers");
    return is_sharded ? serve(synod::sharded_client<table>{options})
                      : serve(synod::client<table>{options});
  }
  if (is_sharded) {
    auto options = node_options<synod::sharded_options>(given);
    options.shards = static_cast<std::uint32_t>(number(given, "shards"));
    return serve(synod::sharded_service<table>{options});
  }
  auto options = node_options<synod::service_options>(given);
  options.read_lease = synod::milliseconds(number(given, "read_lease_ms"));
  synod::service_tuning tuning;
  tuning.keep_entries = options.snapshot_entries;
  serve(synod::service<table>{options, table{}, tuning});
}

}  // namespace soak_node

int main(int argc, char** argv) try {
  if (argc < 3) throw std::invalid_argument{"usage: synod-soak-node KIND serve NAME=VALUE..."};
  soak_node::arguments given;
  for (int i = 3; i < argc; ++i) {
    std::string_view const word = argv[i];
    auto const equals = word.find('=');
    given.emplace(word.substr(0, equals), word.substr(equals + 1));
  }
  soak_node::run(std::string_view{argv[1]} == "sharded", given);
  return 0;
} catch (std::exception const& failure) {
  std::cout << failure.what() << std::endl;
  return 1;
}
