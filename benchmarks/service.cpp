// SPDX-License-Identifier: BSL-1.0
// What a call of a service costs. On three processes, whose logs are in DIRECTORY: one client's
// durable write, beside what the disk takes in the same run, a block of 4 KiB into a file of zeros
// and `fdatasync`. And how many calls three nodes serve whose logs are in memory.
//   synod-bench-service DIRECTORY [rounds, default 40]
// The rows take turns, 100 calls a round, so that a disk that drifts strikes all alike.
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <chrono>
#include <condition_variable>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <mutex>
#include <new>
#include <semaphore>
#include <string>
#include <thread>
#include <vector>

#include "benchmarks/loopback.hpp"
#include "synod/client.hpp"
#include "synod/service.hpp"

namespace {

using namespace synod;
using bench::draw_addresses;
using clock_type = std::chrono::steady_clock;

constexpr std::size_t calls_a_round = 100;
using samples = std::array<double, calls_a_round>;  // microseconds

struct put {
  std::string value;
};
struct store {
  using calls = synod::calls<put>;
  std::uint64_t bytes = 0;
  std::uint64_t apply(put const& p) { return bytes += p.value.size(); }
};

template <class Do>
void measure(samples& took, Do&& once) {
  for (double& each : took) {
    auto const since = clock_type::now();
    once();
    each = std::chrono::duration<double, std::micro>(clock_type::now() - since).count();
  }
}

[[noreturn]] void fail(char const* what) {
  std::fprintf(stderr, "synod-bench-service: %s\n", what);
  std::exit(1);
}

void check(reply<std::uint64_t> const& said) {
  if (!said) fail("a call was not done");
}
void put_once(replicated<store>& to) { check(to.call(put{std::string(64, 'x')})); }

/// What the processes share.
struct board {
  std::atomic<std::uint64_t> leader{0};
  std::atomic<std::uint64_t> asked{0};  // rounds that the leader is to measure
  std::atomic<std::uint64_t> done{0};
  samples took{};
};

[[noreturn]] void run_node(service_options const& options, board& shared) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  service<store> node{options};
  for (std::uint64_t done = 0; node.failure().empty();) {
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
    if (!node.metrics().who_leads.leads) continue;
    shared.leader = options.id;
    if (shared.asked == done) continue;
    measure(shared.took, [&] { put_once(node); });
    shared.done = done = shared.asked;
  }
  fail(node.failure().c_str());
}

class bare_file {
 public:
  explicit bare_file(std::string const& name) : name_(name) {
    block_.fill('x');
    file_ = open(name.c_str(), O_CREAT | O_TRUNC | O_WRONLY, 0600);
    std::vector<char> const zeros(block_bytes * blocks);
    if (file_ < 0 || write(file_, zeros.data(), zeros.size()) < 0 || fdatasync(file_) != 0) {
      fail("cannot write into the directory");
    }
  }
  ~bare_file() {
    close(file_);
    unlink(name_.c_str());
  }
  /// Does nothing if the file system has no direct I/O.
  void bypass_cache() {
    posix_fadvise(file_, 0, 0, POSIX_FADV_DONTNEED);
    fcntl(file_, F_SETFL, O_DIRECT);
  }
  void write_once() {
    auto const at = static_cast<off_t>(next_++ % blocks * block_bytes);
    if (pwrite(file_, block_.data(), block_.size(), at) < 0 || fdatasync(file_) != 0) {
      fail("a bare write failed");
    }
  }

 private:
  static constexpr std::size_t block_bytes = 4096;
  static constexpr std::size_t blocks = 4096;
  std::string name_;
  int file_ = -1;
  std::size_t next_ = 0;
  alignas(block_bytes) std::array<char, block_bytes> block_{};
};

/// The disk's share of a replicated write: three threads each sync a block, the way the log does,
/// and the caller continues when two are done. A thread that falls behind skips to the newest
/// block.
class majority_sync {
 public:
  explicit majority_sync(std::string const& directory) {
    for (std::size_t i = 0; i < synced_.size(); ++i) {
      auto file = std::make_unique<bare_file>(directory + "/bare-" + std::to_string(i));
      file->bypass_cache();
      threads_.emplace_back([this, i, own = std::move(file)] { run(*own, synced_[i]); });
    }
  }
  ~majority_sync() {
    request(stop);
    for (std::thread& each : threads_) each.join();
  }
  void write_once() {
    request(requested_ + 1);
    std::unique_lock lock(mutex_);
    done_.wait(lock, [&] { return has_majority(); });
  }

 private:
  static constexpr std::uint64_t stop = UINT64_MAX;

  bool has_majority() const { return std::ranges::count(synced_, requested_) >= 2; }
  void request(std::uint64_t number) {
    std::unique_lock lock(mutex_);
    requested_ = number;
    lock.unlock();
    work_.notify_all();
  }
  void run(bare_file& file, std::uint64_t& synced) {
    while (true) {
      std::unique_lock lock(mutex_);
      work_.wait(lock, [&] { return requested_ != synced; });
      std::uint64_t const number = requested_;
      if (number == stop) return;
      lock.unlock();
      file.write_once();
      lock.lock();
      synced = number;
      if (!has_majority()) continue;
      lock.unlock();
      done_.notify_one();
    }
  }

  std::mutex mutex_;
  std::condition_variable work_, done_;
  std::uint64_t requested_ = 0;
  std::array<std::uint64_t, 3> synced_{};
  std::vector<std::thread> threads_;
};

double quantile(std::vector<double>& all, double part) {
  auto const at = all.begin() + static_cast<std::ptrdiff_t>(part * static_cast<double>(all.size()));
  std::nth_element(all.begin(), at, all.end());
  return *at;
}

/// Three processes, and who asks them.
class cluster {
 public:
  explicit cluster(std::string const& directory) {
    std::string const peers = draw_addresses(clients_);
    void* const memory =
        mmap(nullptr, sizeof(board), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (memory == MAP_FAILED) fail("no shared memory");
    shared_ = new (memory) board;
    for (std::uint64_t id = 1; id <= 3; ++id) {
      service_options options;
      options.id = id;
      options.peers = peers;
      options.clients = clients_[id - 1];
      options.events = {};
      options.data = directory + "/" + std::to_string(id);
      nodes_.push_back(fork());
      if (nodes_.back() == 0) run_node(options, *shared_);
    }
  }
  cluster(cluster const&) = delete;
  ~cluster() {
    for (pid_t const each : nodes_) kill(each, SIGKILL);
    for (pid_t const each : nodes_) waitpid(each, nullptr, 0);
    munmap(shared_, sizeof(board));
  }

  /// Apart from the rest: a process with threads must not fork.
  void connect() {
    while (shared_->leader == 0) std::this_thread::sleep_for(std::chrono::milliseconds(1));
    client_options options;
    options.servers = clients_[shared_->leader - 1];
    options.events = {};
    with_thread_ = std::make_unique<client<store>>(options);
    in_loop_ = std::make_unique<client<store>>(loop_, options);
    put_once(*with_thread_);
    put_in_loop();
  }
  void run(samples& took) {
    ++shared_->asked;
    while (shared_->done != shared_->asked) {
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    at_leader.insert(at_leader.end(), shared_->took.begin(), shared_->took.end());
    measure(took, [&] { put_in_loop(); });
    from_loop.insert(from_loop.end(), took.begin(), took.end());
    measure(took, [&] { put_once(*with_thread_); });
    from_thread.insert(from_thread.end(), took.begin(), took.end());
  }

  std::vector<double> at_leader, from_loop, from_thread;

 private:
  void put_in_loop() {
    bool is_done = false;
    in_loop_->submit(put{std::string(64, 'x')}, [&](reply<std::uint64_t> const& said) {
      check(said);
      is_done = true;
    });
    while (!is_done) loop_.run_one();
  }

  std::vector<std::string> clients_;
  board* shared_ = nullptr;
  std::vector<pid_t> nodes_;
  std::unique_ptr<client<store>> with_thread_;
  boost::asio::io_context loop_;
  std::unique_ptr<client<store>> in_loop_;
};

void on_disk(std::string const& directory, int rounds) {
  cluster nodes(directory);
  nodes.connect();
  bare_file bare(directory + "/bare");
  majority_sync three(directory);
  std::vector<double> syncs, majorities;
  samples took;
  for (int round = 0; round < rounds; ++round) {
    measure(took, [&] { bare.write_once(); });
    syncs.insert(syncs.end(), took.begin(), took.end());
    measure(took, [&] { three.write_once(); });
    majorities.insert(majorities.end(), took.begin(), took.end());
    nodes.run(took);
  }
  double const sync = quantile(syncs, 0.5);
  std::printf("%-44s %8s %8s %8s\n", "one at a time, microseconds", "median", "p99", "x bare");
  auto const print = [&](char const* row, std::vector<double>& all) {
    double const median = quantile(all, 0.5);
    std::printf("%-44s %8.0f %8.0f %8.2f\n", row, median, quantile(all, 0.99), median / sync);
  };
  print("bare: 4 KiB into zeros, fdatasync", syncs);
  print("bare: two of three concurrent syncs", majorities);
  print("call in the leader's process", nodes.at_leader);
  print("client over TCP, in the caller's loop", nodes.from_loop);
  print("client over TCP, with a thread", nodes.from_thread);
}

/// Four threads with 64 calls under way each, at the leader.
void run_in_memory() {
  std::vector<std::string> clients;
  std::string const peers = draw_addresses(clients);
  std::vector<std::unique_ptr<service<store>>> nodes;
  for (std::uint64_t id = 1; id <= 3; ++id) {
    service_options options;
    options.id = id;
    options.peers = peers;
    options.data = in_memory;
    options.events = {};
    nodes.push_back(std::make_unique<service<store>>(options));
  }
  put_once(*nodes[0]);
  service<store>* leader = nullptr;
  while (leader == nullptr) {
    for (auto const& each : nodes) {
      if (each->metrics().who_leads.leads) leader = each.get();
    }
  }
  constexpr int threads = 4;
  std::vector<double> rates;
  for (int round = 0; round < 5; ++round) {
    std::atomic<std::uint64_t> done{0};
    auto const since = clock_type::now();
    std::vector<std::thread> callers;
    for (int i = 0; i < threads; ++i) {
      callers.emplace_back([&] {
        constexpr int window = 64;
        std::counting_semaphore<window> room{window};
        std::uint64_t mine = 0;
        put const what{std::string(8, 'x')};
        while (clock_type::now() - since < std::chrono::seconds(2)) {
          room.acquire();
          leader->submit(what, [&](reply<std::uint64_t> const& said) {
            check(said);
            room.release();
          });
          ++mine;
        }
        for (int k = 0; k < window; ++k) room.acquire();
        done += mine;
      });
    }
    for (std::thread& each : callers) each.join();
    double const took = std::chrono::duration<double>(clock_type::now() - since).count();
    rates.push_back(static_cast<double>(done) / took);
  }
  std::printf("%-44s %8.0f\n", "in memory, 4 threads with 64 calls each, a s",
              quantile(rates, 0.5));
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 2) {
    std::fprintf(stderr, "usage: synod-bench-service DIRECTORY [rounds]\n");
    return 2;
  }
  std::string const directory = std::string(argv[1]) + "/synod-bench-service";
  std::filesystem::remove_all(directory);
  std::filesystem::create_directories(directory);
  on_disk(directory, argc > 2 ? std::atoi(argv[2]) : 40);
  std::filesystem::remove_all(directory);
  run_in_memory();
}
