// Raft with a custom store, message type and transport: checks the store, then runs three nodes
// through a failover and a full restart. See docs/custom-policies.md.
#include <array>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <map>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "journal.hpp"
#include "node.hpp"
#include "synod/store/check_storage.hpp"

namespace {

namespace fs = std::filesystem;

void check_journal(fs::path const& directory) {
  // begin check
  auto const file = [&](std::uint64_t disk) { return directory / std::to_string(disk); };
  auto const open = [&](std::uint64_t disk) { return journal(file(disk)); };
  auto const crash = [&](journal& store, std::uint64_t disk) {  // loses half of the unsynced bytes
    fs::resize_file(file(disk), fs::file_size(file(disk)) - store.unsynced_bytes() / 2);
  };
  synod::storage_report const report = synod::check_storage(open, crash);
  std::cout << report << '\n';
  // end check
  if (!report) throw std::runtime_error("the journal violates a storage law");
}

class cluster {
 public:
  explicit cluster(fs::path directory) : directory_(std::move(directory)) {
    synod::membership members;
    for (synod::node_id const id : ids) members.add_voter(id);
    for (synod::node_id const id : ids) value_or_throw(journal(file(id)).bootstrap(members));
  }

  void start_stopped_nodes() {
    for (synod::node_id const id : ids) nodes_.try_emplace(id, id, file(id), addresses_, now_);
  }
  void stop(synod::node_id id) { nodes_.erase(id); }
  void stop_all() { nodes_.clear(); }

  /// Offers the command to every node until the leader accepts it. Returns the leader.
  synod::node_id propose(std::string const& command) {
    for (;; tick()) {
      for (auto& [id, one] : nodes_) {
        if (one.propose(command, now_)) return id;
      }
    }
  }

  void await_applied(std::vector<std::string> const& commands) {
    for (auto const& [id, one] : nodes_) {
      while (one.applied() != commands) tick();
    }
    std::cout << nodes_.size() << " nodes applied:";
    for (std::string const& command : commands) std::cout << ' ' << command;
    std::cout << '\n';
  }

 private:
  static constexpr std::array<synod::node_id, 3> ids{{{1}, {2}, {3}}};

  fs::path file(synod::node_id id) const {
    return directory_ / ("node-" + std::to_string(id.value));
  }

  // Time is simulated so that elections are quick. A server passes its monotonic clock.
  void tick() {
    now_ = now_ + synod::milliseconds(10);
    if (now_ - synod::instant{} > synod::minutes(5)) throw std::runtime_error("no progress");
    for (auto& [id, one] : nodes_) one.poll(now_);
    std::this_thread::sleep_for(std::chrono::microseconds(100));
  }

  fs::path directory_;
  address_book addresses_;
  std::map<synod::node_id, node> nodes_;
  synod::instant now_;
};

void run_cluster(fs::path const& directory) {
  cluster three(directory);
  three.start_stopped_nodes();
  synod::node_id const leader = three.propose("red");
  three.await_applied({"red"});

  std::cout << "stopping the leader\n";
  three.stop(leader);
  three.propose("green");
  three.await_applied({"red", "green"});

  std::cout << "restarting all nodes from disk\n";
  three.stop_all();
  three.start_stopped_nodes();
  three.propose("blue");
  three.await_applied({"red", "green", "blue"});
}

}  // namespace

int main() {
  std::string directory = fs::temp_directory_path() / "synod-custom-XXXXXX";
  if (::mkdtemp(directory.data()) == nullptr) {
    std::cerr << "cannot create " << directory << '\n';
    return 1;
  }
  int status = 0;
  try {
    check_journal(directory);
    run_cluster(directory);
  } catch (std::exception const& failure) {
    std::cerr << failure.what() << '\n';
    status = 1;
  }
  fs::remove_all(directory);
  return status;
}
