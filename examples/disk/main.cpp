// SPDX-License-Identifier: BSL-1.0
// A replicated store on RocksDB or SQLite. Each line of input is a command.
//
//     synod-example-disk rocksdb|sqlite ID PEERS DIRECTORY
//     put KEY VALUE | append KEY TEXT | erase KEY | get KEY
#include <exception>
#include <filesystem>
#include <iostream>
#include <sstream>
#include <string>
#include <vector>

#include "rocksdb_store.hpp"
#include "sqlite_store.hpp"
#include "synod/service.hpp"

namespace {

template <class Store>
void serve(std::string const& id, std::string const& peers, std::string const& directory) {
  std::filesystem::create_directories(directory);
  synod::service<Store> store{{.id = std::stoull(id), .peers = peers, .data = directory + "/log"},
                              synod::open_database<Store>(directory + "/database")};
  for (std::string line; std::getline(std::cin, line);) {
    std::string verb;
    std::string key;
    std::string text;
    std::istringstream{line} >> verb >> key >> text;
    if (verb == "put") {
      std::cout << store.call(example::put{key, text});
    } else if (verb == "append") {
      std::cout << store.call(example::append{key, text});
    } else if (verb == "erase") {
      std::cout << store.call(example::erase{key});
    } else if (verb == "get") {
      std::cout << store.call(example::get{key});
    } else {
      std::cout << "put KEY VALUE | append KEY TEXT | erase KEY | get KEY";
    }
    std::cout << '\n' << std::flush;
  }
}

}  // namespace

int main(int count, char** words) try {
  std::vector<std::string> const arguments(words + 1, words + count);
  if (arguments.size() != 4 || (arguments[0] != "rocksdb" && arguments[0] != "sqlite")) {
    std::cerr << "usage: synod-example-disk rocksdb|sqlite ID PEERS DIRECTORY\n";
    return 2;
  }
  auto* const run =
      arguments[0] == "rocksdb" ? serve<example::rocksdb_store> : serve<example::sqlite_store>;
  run(arguments[1], arguments[2], arguments[3]);
} catch (std::exception const& failure) {
  std::cerr << failure.what() << '\n';
  return 1;
}
