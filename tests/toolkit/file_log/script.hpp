// SPDX-License-Identifier: BSL-1.0
// The log on plain files as the laws of a durable log know it (tests/support/durable_log_laws.hpp).
#pragma once

#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <string>

#include "synod/adapters/files/file_log.hpp"
#include "tests/support/log_script.hpp"

namespace synod::test {

using adapters::file_log;
using adapters::file_log_options;
using durable_log = file_log;
using durable_log_options = file_log_options;

/// The files of a log that is open, as a crash at this moment leaves them: copied until nothing has
/// changed meanwhile.
inline void copy_live(fs::path const& from, fs::path const& to) {
  auto const content = [&] {
    std::map<std::string, std::string> all;
    for (auto const& file : fs::directory_iterator(from)) {
      std::ifstream in(file.path(), std::ios::binary);
      all[file.path().filename()].assign(std::istreambuf_iterator<char>(in), {});
    }
    return all;
  };
  auto now = content();
  for (auto again = content(); again != now; again = content()) now.swap(again);
  fs::remove_all(to);
  fs::create_directories(to);
  for (auto const& [name, bytes] : now) std::ofstream(to / name, std::ios::binary) << bytes;
}

inline file_log_options small() {
  file_log_options o;
  o.entropy = 7;
  o.segment_bytes = 64u << 10;
  o.snapshot_part_bytes = 4096;
  o.mark_after = seconds(100);  // never, but at the end
  return o;
}

inline file_log open_log(std::string const& path, file_log_options const& o = small()) {
  return opened<file_log>(path, o);
}
inline attempt try_open(std::string const& path, log_identity const& who = me(),
                        file_log_options const& o = small()) {
  return try_to_open<file_log>(path, who, o);
}

}  // namespace synod::test
