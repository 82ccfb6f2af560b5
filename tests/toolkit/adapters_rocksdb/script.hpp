// SPDX-License-Identifier: BSL-1.0
// The log on RocksDB as the laws of a durable log know it (tests/support/durable_log_laws.hpp).
#pragma once

#include <chrono>
#include <filesystem>
#include <map>
#include <string>
#include <thread>

#include "synod/adapters/rocksdb/rocksdb_log.hpp"
#include "tests/support/log_script.hpp"

namespace synod::test {

using adapters::rocksdb_log;
using adapters::rocksdb_options;
using durable_log = rocksdb_log;
using durable_log_options = rocksdb_options;

/// Waits for RocksDB's background threads. The deadline only guards against a hang.
inline bool comes_true(auto const& condition) {
  auto const deadline = std::chrono::steady_clock::now() + std::chrono::minutes(2);
  while (!condition()) {
    if (std::chrono::steady_clock::now() > deadline) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(2));
  }
  return true;
}

/// The files of a log that is open, as a crash at this moment leaves them. RocksDB writes and drops
/// files in the background: the copy is made again until none came, grew or went meanwhile.
inline void copy_live(fs::path const& from, fs::path const& to) {
  auto const sizes = [&] {
    std::map<std::string, std::uintmax_t> all;
    std::error_code gone;
    for (auto const& file : fs::directory_iterator(from)) {
      all[file.path().filename()] = file.file_size(gone);
    }
    return all;
  };
  for (;;) {
    std::error_code failed;
    fs::remove_all(to);
    auto const before = sizes();
    fs::copy(from, to, failed);
    if (!failed && sizes() == before) return;
  }
}

inline rocksdb_options small() {
  rocksdb_options o;
  o.entropy = 7;
  o.write_buffer_bytes = 1u << 20;
  o.snapshot_part_bytes = 4096;
  o.mark_after = seconds(100);  // never, but at the end
  return o;
}

inline rocksdb_log open_log(std::string const& path, rocksdb_options const& o = small()) {
  return opened<rocksdb_log>(path, o);
}
inline attempt try_open(std::string const& path, log_identity const& who = me(),
                        rocksdb_options const& o = small()) {
  return try_to_open<rocksdb_log>(path, who, o);
}

}  // namespace synod::test
