// SPDX-License-Identifier: BSL-1.0
// Commands of several sizes on three processes, in memory and durable. Beside them is the floor:
// the same bytes echoed over TCP between the leader's process and the other two.
//   synod-bench-commands DIRECTORY [MILLISECONDS [BYTES CALLERS]]
// Each caller is a thread of the leader's process that waits for its response. The three kinds of
// run take turns, and each figure is the median of three runs.
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <future>
#include <iostream>
#include <new>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "benchmarks/loopback.hpp"
#include "synod/service.hpp"

namespace bench {

struct put {
  std::string value;
};
struct byte_counter {
  using calls = synod::calls<put>;
  std::uint64_t bytes = 0;
  std::uint64_t apply(put const& command) { return bytes += command.value.size(); }
};

namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using std::chrono::milliseconds;
using steady = std::chrono::steady_clock;

constexpr std::size_t call_overhead = 16;  // so that a row's size covers the encoded call

struct workload {
  bool is_echo = false;
  std::size_t bytes = 0;
  std::size_t callers = 0;
  milliseconds length{};
};

/// In memory that the processes share.
struct mailbox {
  std::array<std::atomic<std::uint16_t>, 3> echo_ports{};
  workload request{};
  std::atomic<bool> is_requested{false};
  std::atomic<double> rate{0};
};

/// Each connection announces its message size first.
[[noreturn]] void serve_echoes(std::atomic<std::uint16_t>& port) {
  asio::io_context loop;
  tcp::acceptor acceptor{loop, {asio::ip::address_v4::loopback(), 0}};
  port = acceptor.local_endpoint().port();
  for (;;) {
    std::thread{[socket = acceptor.accept()]() mutable {
      socket.set_option(tcp::no_delay{true});
      std::size_t size = 0;
      asio::read(socket, asio::buffer(&size, sizeof size));
      std::vector<char> bytes(size);
      for (boost::system::error_code closed; !closed;) {
        if (asio::read(socket, asio::buffer(bytes), closed) == size)
          asio::write(socket, asio::buffer(bytes));
      }
    }}.detach();
  }
}

/// Operations per second. `make_caller(number)` returns a function that does one.
double rate_of(workload const& load, auto const& make_caller) {
  auto const start = steady::now();
  std::vector<std::future<std::uint64_t>> counts;
  counts.reserve(load.callers);
  for (std::size_t number = 0; number < load.callers; ++number) {
    counts.push_back(std::async(std::launch::async, [&, number] {
      auto once = make_caller(number);
      std::uint64_t count = 0;
      for (; count == 0 || steady::now() < start + load.length; ++count) once();
      return count;
    }));
  }
  std::uint64_t total = 0;
  for (auto& each : counts) total += each.get();
  return static_cast<double>(total) / std::chrono::duration<double>(steady::now() - start).count();
}

double echo_rate(workload const& load, mailbox const& shared, std::uint64_t self) {
  asio::io_context loop;
  return rate_of(load, [&](std::size_t number) {
    tcp::socket socket{loop};
    socket.connect(
        {asio::ip::address_v4::loopback(), shared.echo_ports.at((self + number % 2) % 3)});
    socket.set_option(tcp::no_delay{true});
    asio::write(socket, asio::buffer(&load.bytes, sizeof load.bytes));
    return [peer = std::move(socket), bytes = std::vector<char>(load.bytes)]() mutable {
      asio::write(peer, asio::buffer(bytes));
      asio::read(peer, asio::buffer(bytes));
    };
  });
}

double call_rate(workload const& load, synod::service<byte_counter>& node) {
  put const command{std::string(load.bytes - call_overhead, 'x')};
  return rate_of(load, [&](std::size_t) {
    return [&] {
      if (auto const response = node.call(command); !response)
        throw std::runtime_error{response.what()};
    };
  });
}

[[noreturn]] void run_node(synod::service_options const& options, mailbox& shared) try {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  std::thread{serve_echoes, std::ref(shared.echo_ports.at(options.id - 1))}.detach();
  synod::service<byte_counter> node{options};
  for (; node.failure().empty(); std::this_thread::sleep_for(milliseconds(20))) {
    if (!node.metrics().who_leads.leads || !shared.is_requested.exchange(false)) continue;
    workload const load = shared.request;
    shared.rate = load.is_echo ? echo_rate(load, shared, options.id) : call_rate(load, node);
  }
  throw std::runtime_error{node.failure()};
} catch (std::exception const& failure) {
  std::cerr << "node " << options.id << ": " << failure.what() << '\n';
  std::_Exit(1);
}

class cluster {
 public:
  /// An empty directory name keeps the logs in memory.
  explicit cluster(std::string const& directory) {
    void* const memory =
        mmap(nullptr, sizeof(mailbox), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (memory == MAP_FAILED) throw std::bad_alloc{};
    shared_ = new (memory) mailbox;
    std::vector<std::string> unused;
    synod::service_options options{
        .peers = ::bench::draw_addresses(unused), .data = synod::in_memory, .events = {}};
    for (pid_t& node : nodes_) {
      ++options.id;
      if (!directory.empty()) options.data = directory + "/" + std::to_string(options.id);
      node = fork();
      if (node < 0) throw std::runtime_error{"cannot fork"};
      if (node == 0) run_node(options, *shared_);
    }
  }
  cluster(cluster const&) = delete;
  cluster& operator=(cluster const&) = delete;
  ~cluster() {
    for (pid_t const node : nodes_) kill(node, SIGKILL);
    for (pid_t const node : nodes_) waitpid(node, nullptr, 0);
    munmap(shared_, sizeof(mailbox));
  }

  double rate(workload const& load) {
    shared_->rate = 0;
    shared_->request = load;
    shared_->is_requested = true;
    while (shared_->rate == 0) {
      siginfo_t ended{};
      waitid(P_ALL, 0, &ended, WEXITED | WNOHANG | WNOWAIT);
      if (ended.si_pid != 0) throw std::runtime_error{"a node has exited"};
      std::this_thread::sleep_for(milliseconds(20));
    }
    return shared_->rate;
  }

 private:
  mailbox* shared_ = nullptr;
  std::array<pid_t, 3> nodes_{};
};

void print_row(cluster& in_memory, cluster& durable, workload load) {
  std::array<std::array<double, 3>, 3> rates{};  // by kind and round
  for (std::size_t round = 0; round < 3; ++round) {
    load.is_echo = true;
    rates[0].at(round) = in_memory.rate(load);
    load.is_echo = false;
    rates[1].at(round) = in_memory.rate(load);
    rates[2].at(round) = durable.rate(load);
  }
  for (auto& each : rates) std::ranges::sort(each);
  double const floor = 1e6 / rates[0][1];
  double const memory = 1e6 / rates[1][1];
  std::printf("%8zu %8zu %10.1f %10.1f %8.2f %10.1f\n", load.bytes, load.callers, floor, memory,
              memory / floor, 1e6 / rates[2][1]);
  std::fflush(stdout);
}

void run(std::vector<std::string> const& arguments) {
  if (arguments.empty() || arguments.size() == 3 || arguments.size() > 4)
    throw std::invalid_argument{"usage: DIRECTORY [MILLISECONDS [BYTES CALLERS]]"};
  milliseconds const length{arguments.size() > 1 ? std::stoi(arguments[1]) : 500};
  std::vector<std::size_t> sizes{256, 4096, 65536, 1048576};
  std::vector<std::size_t> caller_counts{1, 16, 64};
  if (arguments.size() == 4) {
    sizes = {std::stoul(arguments[2])};
    caller_counts = {std::stoul(arguments[3])};
    if (sizes[0] < call_overhead || caller_counts[0] == 0)
      throw std::invalid_argument{"BYTES must be at least 16, and CALLERS at least 1"};
  }
  std::string const directory = arguments[0] + "/synod-bench-commands";
  std::filesystem::remove_all(directory);
  std::filesystem::create_directories(directory);
  {
    cluster in_memory{""};
    cluster durable{directory};
    std::printf("microseconds per command, all callers together\n%8s %8s %10s %10s %8s %10s\n",
                "bytes", "callers", "TCP echo", "in memory", "ratio", "durable");
    for (std::size_t const bytes : sizes) {
      for (std::size_t const callers : caller_counts)
        print_row(in_memory, durable, {false, bytes, callers, length});
    }
  }
  std::filesystem::remove_all(directory);
}

}  // namespace
}  // namespace bench

int main(int argc, char** argv) try {
  bench::run({argv + 1, argv + argc});
} catch (std::exception const& failure) {
  std::cerr << "synod-bench-commands: " << failure.what() << '\n';
  return 1;
}
