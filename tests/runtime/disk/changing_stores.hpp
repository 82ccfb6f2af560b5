// SPDX-License-Identifier: BSL-1.0
// Machines on disk that import a state from memory, or change their schema.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>

#include "tests/runtime/disk/file_store.hpp"

namespace synod::test {

struct memory_store {
  using calls = synod::calls<example::put, example::append>;
  std::map<std::string, std::string> texts;

  void apply(example::put const& call) { texts[call.key] = call.value; }
  std::uint64_t apply(example::append const& call) { return (texts[call.key] += call.text).size(); }
};

struct importing_store : file_store {
  using file_store::file_store;

  // begin import
  using imports_from = memory_store;
  void import_state(memory_store const& old) {
    for (auto const& [key, value] : old.texts) load(key, value);
  }
  // end import
};

/// Each version appends its number to the records "a" to "d", one in each step.
struct migrating_store : file_store {
  static constexpr std::uint32_t version = 2;

  explicit migrating_store(std::string const& directory, char bad_key = 0)
      : file_store(directory), fails_at(bad_key) {}

  std::optional<std::string> migrate(migration_step const& step) {
    char const key = step.cursor.empty() ? 'a' : step.cursor[0];
    apply(example::append{{key}, std::to_string(step.version)});
    if (key == fails_at) throw std::runtime_error("bad record");
    if (key == 'd') return std::nullopt;
    return std::string(1, static_cast<char>(key + 1));
  }

  char fails_at;
};

/// As a program without synod would.
inline void fill_database(std::string const& directory, std::string const& value) {
  file_store existing{directory};
  existing.load("a", value);
  existing.commit("");
}

}  // namespace synod::test
