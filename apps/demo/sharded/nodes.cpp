// SPDX-License-Identifier: BSL-1.0
#include "apps/demo/sharded/nodes.hpp"

#include <filesystem>
#include <stdexcept>
#include <thread>
#include <utility>

#include "apps/demo/resp.hpp"
#include "apps/demo/sharded/history.hpp"
#include "examples/machines/sharded_accounts.hpp"
#include "synod/sharded_service.hpp"

namespace demo::sharded {
namespace {

std::string address(std::uint16_t port) { return "127.0.0.1:" + std::to_string(port); }
std::string peer(std::uint64_t id, std::uint16_t port) {
  return std::to_string(id) + "=" + address(port);
}

}  // namespace

void serve(synod::sharded_options options) {
  options.shards = shard_count;
  options.max_moves = 2;  // slowly, so that audits overlap with moves
  options.joins = options.id > initial_nodes;
  synod::sharded_service<banking::sharded_accounts> bank{options};
  while (interrupted() == 0) {
    if (!bank.failure().empty()) throw std::runtime_error{bank.failure()};
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

nodes::nodes(std::string folder) : folder_(std::move(folder)) {
  auto const ports = free_ports(2 * initial_nodes);
  for (std::size_t i = 0; i < initial_nodes; ++i) {
    peers_ += (i == 0 ? "" : ",") + peer(i + 1, ports.at(initial_nodes + i));
    servers_ += (i == 0 ? "" : ",") + address(ports.at(i));
  }
  for (std::size_t i = 0; i < initial_nodes; ++i) start(i + 1, peers_, ports[i]);
}

std::string nodes::start_joining(std::uint64_t id) {
  auto const ports = free_ports(2);
  std::string entry = peer(id, ports.at(0));
  start(id, peers_ + "," + entry, ports.at(1));
  return entry;
}

void nodes::start(std::uint64_t id, std::string const& peers, std::uint16_t client_port) {
  std::string const program = std::filesystem::read_symlink("/proc/self/exe");
  std::string const data = folder_ + "/node" + std::to_string(id);
  running_[id] = process({program, "node", std::to_string(id), peers, data, address(client_port)},
                         data + ".log");
}

void nodes::check() {
  for (auto& [id, program] : running_) {
    if (auto const status = program.ended()) {
      throw std::runtime_error{"node " + std::to_string(id) + " exited with " +
                               std::to_string(*status)};
    }
  }
}

}  // namespace demo::sharded
