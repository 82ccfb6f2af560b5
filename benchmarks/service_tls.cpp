// SPDX-License-Identifier: BSL-1.0
// What TLS costs a service: three nodes with it and three without, each a process of its own, whose
// logs are in memory, and below DIRECTORY where one is named. 50 clients, each with one call at a
// time, ask the two in turns of half a second.
//   synod-bench-service-tls [DIRECTORY]
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "benchmarks/loopback.hpp"
#include "synod/client.hpp"
#include "synod/service.hpp"
#include "synod/tls.hpp"
#include "tests/runtime/tls/authority.hpp"

namespace {

using namespace synod;
using clock_type = std::chrono::steady_clock;

constexpr int clients = 50;
constexpr int rounds = 20;
constexpr std::chrono::milliseconds turn{500};

struct put {
  std::string value;
};
struct store {
  using calls = synod::calls<put>;
  std::uint64_t bytes = 0;
  std::uint64_t apply(put const& p) { return bytes += p.value.size(); }
};

[[noreturn]] void run_node(service_options const& options) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  service<store> const node{options};
  while (node.failure().empty()) std::this_thread::sleep_for(std::chrono::seconds(1));
  std::fprintf(stderr, "synod-bench-service-tls: %s\n", node.failure().c_str());
  std::_Exit(1);
}

/// Three processes.
class nodes {
 public:
  nodes(std::string const& directory, test::authority const* ca) {
    std::string const peers = bench::draw_addresses(clients_at_);
    for (std::uint64_t id = 1; id <= 3; ++id) {
      service_options options;
      options.id = id;
      options.peers = peers;
      options.clients = clients_at_[id - 1];
      options.events = {};
      std::string const name = "node-" + std::to_string(id);
      options.data = in_memory;
      if (!directory.empty()) options.data = directory + (ca == nullptr ? "/plain-" : "/") + name;
      if (ca != nullptr) options.tls = ca->sign(name);
      processes_.push_back(fork());
      if (processes_.back() == 0) run_node(options);
    }
  }
  nodes(nodes const&) = delete;
  ~nodes() {
    for (pid_t const each : processes_) kill(each, SIGKILL);
    for (pid_t const each : processes_) waitpid(each, nullptr, 0);
  }

  std::string const& at(std::size_t i) const { return clients_at_[i % 3]; }

 private:
  std::vector<pid_t> processes_;
  std::vector<std::string> clients_at_;
};

/// Who asks them, spread over the three.
class callers {
 public:
  callers(nodes const& whom, open_encryption const& tls) {
    for (std::size_t i = 0; i < clients; ++i) {
      client_options options;
      options.servers = whom.at(i);
      options.tls = tls;
      options.events = {};
      all_.push_back(std::make_unique<client<store>>(loop_, options));
    }
    (void)calls_a_second();  // until all are connected
  }

  double calls_a_second() {
    std::uint64_t done = 0;
    std::size_t under_way = 0;
    auto const since = clock_type::now();
    for (auto const& each : all_) ask(*each, done, under_way, since + turn);
    while (under_way != 0) loop_.run_one();
    return static_cast<double>(done) /
           std::chrono::duration<double>(clock_type::now() - since).count();
  }

 private:
  void ask(client<store>& by, std::uint64_t& done, std::size_t& under_way,
           clock_type::time_point until) {
    ++under_way;
    by.submit(put{std::string(64, 'x')}, [&, until](reply<std::uint64_t> const& said) {
      --under_way;
      done += said ? 1 : 0;
      if (clock_type::now() < until) ask(by, done, under_way, until);
    });
  }

  boost::asio::io_context loop_{1};
  std::vector<std::unique_ptr<client<store>>> all_;
};

double median(std::vector<double> all) {
  std::nth_element(all.begin(), all.begin() + rounds / 2, all.end());
  return all[rounds / 2];
}

void compare(char const* what, std::string const& directory) {
  test::scratch const here;
  test::authority const ca{here, "ca"};
  nodes const plain{directory, nullptr};
  nodes const sealed{directory, &ca};
  callers by_plain{plain, {}};
  callers by_tls{sealed, ca.sign("client", {test::client_use})};
  std::vector<double> without;
  std::vector<double> with;
  std::vector<double> ratios;
  for (int i = 0; i < rounds; ++i) {
    if (i % 2 == 0) without.push_back(by_plain.calls_a_second());
    with.push_back(by_tls.calls_a_second());
    if (i % 2 != 0) without.push_back(by_plain.calls_a_second());
    ratios.push_back(with.back() / without.back());
  }
  std::printf("%-10s calls a second: plain %6.0f, TLS %6.0f; median of the ratios %.2f\n", what,
              median(without), median(with), median(ratios));
}

}  // namespace

int main(int count, char** words) {
  compare("in memory", "");
  if (count < 2) return 0;
  std::string const directory = std::string(words[1]) + "/synod-bench-service-tls";
  std::filesystem::remove_all(directory);
  std::filesystem::create_directories(directory);
  compare("on disk", directory);
  std::filesystem::remove_all(directory);
}
