// SPDX-License-Identifier: BSL-1.0
// Real etcd and Redis servers on loopback. The programs come from the PATH, or from absolute paths
// in SYNOD_TEST_ETCD, SYNOD_TEST_ETCDCTL and SYNOD_TEST_REDIS. SYNOD_TEST_ETCD may name synod-etcd.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <filesystem>
#include <string>
#include <thread>

#include "tests/runtime/backends/process.hpp"
#include "tests/runtime/backends/relay.hpp"

namespace synod::test {

inline arguments joined(arguments first, arguments const& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

class server_process : public child_process {
 public:
  server_process(std::uint16_t client_port, arguments command)
      : child_process(std::move(command)), port_(client_port) {}

  std::uint16_t port() const { return port_; }
  std::string endpoint() const { return loopback(port_); }
  /// Kills it if it runs, and starts it on the same data.
  void restart() {
    kill();
    start();
    await_listening();
  }
  void await_listening() {
    for (int i = 0; i < 6000 && is_running(); ++i) {
      if (int const probe = connect_to_loopback(port_); probe >= 0) return (void)::close(probe);
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
    throw std::runtime_error(program() + " is not installed, or did not start:\n" + output());
  }

 private:
  std::uint16_t port_;
};

/// Syncs every write, unless `flags` override that.
class redis_server : public server_process {
 public:
  explicit redis_server(arguments const& flags = {}, std::uint16_t at = free_port())
      : server_process(at, joined({from_environment("SYNOD_TEST_REDIS", "redis-server"), "--bind",
                                   "127.0.0.1", "--port", std::to_string(at), "--save", "",
                                   "--appendonly", "yes", "--appendfsync", "always"},
                                  flags)) {
    await_listening();
  }

  std::string run(arguments const& command) const {
    return output_of(
        joined({"redis-cli", "-h", "127.0.0.1", "-p", std::to_string(port())}, command));
  }
};

/// The members listen when the constructor returns, but may have no leader yet.
class etcd_cluster {
 public:
  /// `scheme` is that of the client URLs.
  explicit etcd_cluster(std::size_t size = 1, arguments const& flags = {},
                        std::string const& scheme = "http") {
    for (std::size_t i = 0; i < size; ++i) peers_.push_back(loopback(free_port()));
    for (std::size_t i = 0; i < size; ++i) {
      std::uint16_t const port = free_port();
      members_.emplace_back(port,
                            joined(is_synod() ? synod_command(i, loopback(port))
                                              : etcd_command(i, scheme + "://" + loopback(port)),
                                   flags));
    }
    for (server_process& each : members_) each.await_listening();
  }

  static bool is_synod() { return program().ends_with("synod-etcd"); }
  server_process& operator[](std::size_t member) { return members_.at(member); }
  std::string endpoints() const {
    std::string all;
    for (server_process const& each : members_) all += "," + each.endpoint();
    return all.substr(1);
  }
  /// For a `child_process`.
  arguments etcdctl_command(arguments const& words) const {
    return joined({from_environment("SYNOD_TEST_ETCDCTL", "etcdctl"), "--endpoints", endpoints(),
                   "--dial-timeout=20s", "--command-timeout=20s"},
                  words);
  }
  /// Runs etcdctl to its end, and returns its output.
  std::string etcdctl(arguments const& words) const { return output_of(etcdctl_command(words)); }
  /// For a real etcd of one member.
  void save_snapshot(arguments const& flags = {}) const {
    etcdctl(joined(flags, {"snapshot", "save", snapshot_path()}));
  }
  /// The default `token` keeps the cluster ID.
  void restore_snapshot(std::string const& token = "etcd-cluster") {
    std::string const data = members_[0].directory() + "/data";
    members_[0].kill();
    std::filesystem::remove_all(data);
    std::string const output =
        etcdctl({"snapshot", "restore", snapshot_path(), "--name=1", "--data-dir=" + data,
                 "--initial-cluster=" + peer_list("http://"), "--initial-cluster-token=" + token,
                 "--initial-advertise-peer-urls=http://" + peers_[0]});
    if (!std::filesystem::exists(data)) throw std::runtime_error("cannot restore:\n" + output);
    members_[0].restart();
  }

 private:
  static std::string program() { return from_environment("SYNOD_TEST_ETCD", "etcd"); }
  std::string snapshot_path() const { return members_[0].directory() + "/snapshot"; }
  std::string peer_list(std::string const& scheme) const {
    std::string all;
    for (std::size_t i = 0; i < peers_.size(); ++i)
      all += "," + std::to_string(i + 1) + "=" + scheme + peers_[i];
    return all.substr(1);
  }
  arguments etcd_command(std::size_t i, std::string const& url) const {
    return {program(),
            "--name=" + std::to_string(i + 1),
            "--data-dir=data",
            "--listen-client-urls=" + url,
            "--advertise-client-urls=" + url,
            "--listen-peer-urls=http://" + peers_[i],
            "--initial-advertise-peer-urls=http://" + peers_[i],
            "--initial-cluster=" + peer_list("http://"),
            "--heartbeat-interval=50",
            "--election-timeout=500"};
  }
  arguments synod_command(std::size_t i, std::string const& address) const {
    return {program(), "--id=" + std::to_string(i + 1), "--peers=" + peer_list(""), "--data=data",
            "--listen=" + address};
  }

  std::vector<std::string> peers_;
  std::deque<server_process> members_;
};

}  // namespace synod::test
