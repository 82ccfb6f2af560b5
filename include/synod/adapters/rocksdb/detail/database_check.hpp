// SPDX-License-Identifier: BSL-1.0
// Checks that a restart would find the files of an open database.
#pragma once

#include <fcntl.h>
#include <rocksdb/db.h>
#include <rocksdb/transaction_log.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "synod/adapters/detail/directory_watch.hpp"
#include "synod/adapters/rocksdb/detail/directory_guard.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// Use it between writes, through `periodic_check`: a compaction may delete a file during a run.
class database_check {
 public:
  /// An exception would leave RocksDB's mutex locked, and closing the database would hang.
  database_check(::rocksdb::DB& db, directory_guard const& guard) noexcept
      : db_(db),
        watch_(guard.watch()),
        directory_(guard.directory()),
        has_files_(::faccessat(directory_, "CURRENT", F_OK, 0) == 0) {
    (void)run(0);
  }

  std::string check_directory() const { return watch_.check(directory_); }
  /// The path and what happened to it; empty if all is well. `writes` counts completed writes.
  std::string run(std::uint64_t writes) {
    if (std::string cause = check_directory(); !cause.empty() || !has_files_) return cause;
    std::vector<std::string> names;  // each begins with a slash
    std::uint64_t manifest_bytes = 0;
    if (!db_.GetLiveFiles(names, &manifest_bytes, false).ok()) return {};
    std::unique_ptr<::rocksdb::LogFile> wal;
    ::rocksdb::Status const status = db_.GetCurrentWalFile(&wal);
    if (status.IsPathNotFound()) return describe("/*.log", "deleted or moved");
    if (status.ok() && wal) names.push_back(wal->PathName());
    names.emplace_back("/LOCK");

    std::map<std::string, struct stat> seen;
    for (std::string const& name : names) {
      if (name.starts_with("/OPTIONS")) continue;  // recovery does not read it
      struct stat now{};
      if (::fstatat(directory_, name.c_str() + 1, &now, 0) != 0) {
        if (errno == ENOENT) return describe(name, "deleted or moved");
        continue;
      }
      if (is_replaced(name, now, writes)) return describe(name, "truncated or replaced");
      seen[name] = now;
    }
    seen_ = std::move(seen);
    writes_ = writes;
    return {};
  }

 private:
  std::string describe(std::string const& name, char const* cause) const {
    return watch_.path() + name + ": the file was " + cause + " while in use";
  }
  // Only files that RocksDB keeps open have stable inode numbers on every file system.
  bool is_replaced(std::string const& name, struct stat const& now, std::uint64_t writes) const {
    auto const found = seen_.find(name);
    if (found == seen_.end()) return false;
    struct stat const& before = found->second;
    if (now.st_size < before.st_size) return true;
    if (name.ends_with(".sst")) return now.st_size != before.st_size;
    if (name.ends_with(".log") && writes != writes_ && now.st_size == before.st_size) return true;
    return name != "/CURRENT" && !is_same_file(now, before);
  }

  ::rocksdb::DB& db_;
  directory_watch const& watch_;
  int directory_;
  bool has_files_;  // a custom Env may keep them elsewhere
  std::map<std::string, struct stat> seen_;
  std::uint64_t writes_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail
