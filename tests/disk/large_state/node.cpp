// SPDX-License-Identifier: BSL-1.0
// A node with the RocksDB example, for run.py. Each line of input gets one line of output.
//
//     node ID PEERS DIRECTORY [join | BACKUP]
#include <cstdint>
#include <cstring>
#include <exception>
#include <filesystem>
#include <iostream>
#include <sstream>
#include <string>
#include <vector>

#include "examples/disk/rocksdb_store.hpp"
#include "synod/adapters/files/restore.hpp"
#include "synod/service.hpp"

namespace {

/// Writes a megabyte that does not compress.
struct fill {
  std::uint64_t number = 0;
};

struct large_store : example::rocksdb_store {
  using calls = synod::calls<example::append, example::get, fill>;
  using rocksdb_store::apply;
  using rocksdb_store::rocksdb_store;

  static std::string key_of(std::uint64_t number) { return std::to_string(1'000'000'000 + number); }
  static std::string value_of(std::uint64_t number) {
    synod::splitmix64 random{synod::mix64(number)};
    std::string value(50'000, '\0');
    for (std::size_t at = 0; at < value.size(); at += 8) {
      std::uint64_t const word = random();
      std::memcpy(&value[at], &word, 8);
    }
    return value;
  }
  void apply(fill const& call) {
    for (std::uint64_t n = 20 * call.number; n < 20 * (call.number + 1); ++n)
      load(key_of(n), value_of(n));
  }
};

void answer(synod::service<large_store>& store, std::string const& verb, std::string const& word) {
  if (verb == "fill") {
    std::cout << store.call(fill{std::stoull(word)});
  } else if (verb == "append") {
    std::cout << store.call(example::append{"z" + word.substr(0, 2), word + ","}).what();
  } else if (verb == "get") {
    std::cout << store.call(example::get{"z" + word});
  } else if (verb == "check") {  // on this node's own database
    std::uint64_t const number = 20 * std::stoull(word);
    auto const found = store.stale().call(example::get{large_store::key_of(number)});
    std::cout << (found.done() && *found == large_store::value_of(number) ? "equal" : "different");
  } else if (verb == "backup") {
    std::cout << store.backup(word, synod::seconds(60)).index.value;
  } else {
    synod::service_metrics const now = store.metrics();
    std::cout << now.applied.value << ' ' << now.counters.snapshots_installed << ' '
              << now.who_leads.ballot.value;
  }
}

}  // namespace

int main(int count, char** words) try {
  std::vector<std::string> const arguments(words + 1, words + count);
  std::string const& directory = arguments.at(2);
  std::filesystem::create_directories(directory);
  synod::service_options options{
      .id = std::stoull(arguments[0]), .peers = arguments[1], .data = directory + "/log"};
  options.snapshot_entries = 500;
  options.call_timeout = synod::seconds(30);
  options.joins = arguments.size() == 4 && arguments[3] == "join";
  if (arguments.size() == 4 && !options.joins) synod::restore_backup(arguments[3], options);
  synod::service<large_store> store{options, large_store{directory + "/database"}};
  std::cout << "started\n" << std::flush;
  for (std::string line; std::getline(std::cin, line); std::cout << '\n' << std::flush) {
    std::string verb;
    std::string word;
    std::istringstream{line} >> verb >> word;
    answer(store, verb, word);
  }
} catch (std::exception const& failure) {
  std::cerr << failure.what() << '\n';
  return 1;
}
