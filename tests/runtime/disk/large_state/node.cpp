// SPDX-License-Identifier: BSL-1.0
// A node with one of the example stores, for run.py. Each line of input gets one line of output.
//
//     node rocksdb|sqlite|lmdb VERSION ID PEERS DIRECTORY [join | BACKUP]
//     node rocksdb|sqlite|lmdb create MEGABYTES DIRECTORY       fills a database without a service
#include <cstdint>
#include <cstring>
#include <exception>
#include <filesystem>
#include <iostream>
#include <optional>
#include <sstream>
#include <string>
#include <vector>

#include "examples/disk/lmdb_store.hpp"
#include "examples/disk/rocksdb_store.hpp"
#include "examples/disk/sqlite_store.hpp"
#include "synod/adapters/files/restore.hpp"
#include "synod/service.hpp"

namespace {

/// Writes a megabyte that does not compress.
struct fill {
  std::uint64_t number = 0;
};

template <class Base, std::uint32_t Version>
struct large_store : Base {
  static constexpr std::uint32_t version = Version;
  using calls = synod::calls<example::append, example::get, fill>;
  using Base::apply;
  using Base::Base;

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
      this->load(key_of(n), value_of(n));
  }
  /// Version 1 ends each of those records with a mark.
  std::optional<std::string> migrate(synod::migration_step const& step) {
    if (step.version != 1) return std::nullopt;
    std::uint64_t const first = step.cursor.empty() ? 0 : std::stoull(std::string{step.cursor});
    for (std::uint64_t n = first; n < first + 100; ++n) {
      auto const old = this->query(example::get{key_of(n)});
      if (!old) return std::nullopt;
      (void)apply(example::put{key_of(n), *old + "!"});
    }
    return std::to_string(first + 100);
  }
};

template <class Store>
void answer(synod::service<Store>& store, std::string const& verb, std::string const& word) {
  if (verb == "fill") {
    std::cout << store.call(fill{std::stoull(word)});
  } else if (verb == "append") {
    std::cout << store.call(example::append{"z" + word.substr(0, 2), word + ","}).what();
  } else if (verb == "get") {
    std::cout << store.call(example::get{"z" + word});
  } else if (verb == "check") {  // on this node's own database
    std::uint64_t const number = 20 * std::stoull(word);
    auto const found = store.stale().call(example::get{Store::key_of(number)});
    std::cout << (found.done() &&
                          *found == Store::value_of(number) + std::string(Store::version, '!')
                      ? "equal"
                      : "different");
  } else if (verb == "backup") {
    std::cout << store.backup(word, synod::seconds(60)).index.value;
  } else {
    synod::service_metrics const now = store.metrics();
    std::cout << now.applied.value << ' ' << now.counters.snapshots_installed << ' '
              << now.state_verified.value;
  }
}

template <class Store>
void serve(std::vector<std::string> const& arguments) {
  std::string const& directory = arguments.at(2);
  std::filesystem::create_directories(directory);
  synod::service_options options{
      .id = std::stoull(arguments[0]), .peers = arguments[1], .data = directory + "/log"};
  options.snapshot_entries = 500;
  options.call_timeout = synod::seconds(30);
  options.joins = arguments.size() == 4 && arguments[3] == "join";
  if (arguments.size() == 4 && !options.joins) synod::restore_backup(arguments[3], options);
  synod::service<Store> store{options, synod::adopt_database<Store>(directory + "/database")};
  std::cout << "started\n" << std::flush;
  for (std::string line; std::getline(std::cin, line); std::cout << '\n' << std::flush) {
    std::string verb;
    std::string word;
    std::istringstream{line} >> verb >> word;
    answer(store, verb, word);
  }
}

template <class Base>
void run(std::string const& mode, std::vector<std::string> const& arguments) {
  if (mode == "0") return serve<large_store<Base, 0>>(arguments);
  if (mode == "1") return serve<large_store<Base, 1>>(arguments);
  std::filesystem::create_directories(arguments.at(1));
  large_store<Base, 0> store{arguments[1] + "/database"};
  for (std::uint64_t number = 0; number < std::stoull(arguments[0]); ++number) {
    store.apply(fill{number});
    store.commit("");
  }
}

}  // namespace

int main(int count, char** words) try {
  if (count < 3) return 2;
  std::string const database = words[1];
  auto* const chosen = database == "rocksdb"  ? run<example::rocksdb_store>
                       : database == "sqlite" ? run<example::sqlite_store>
                                              : run<example::lmdb_store>;
  chosen(words[2], {words + 3, words + count});
} catch (std::exception const& failure) {
  std::cerr << failure.what() << '\n';
  return 1;
}
