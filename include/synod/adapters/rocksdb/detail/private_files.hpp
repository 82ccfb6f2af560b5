// SPDX-License-Identifier: BSL-1.0
// Keeps a database's files private to their owner. RocksDB creates them with mode 0644, and the
// directory's mode may not be ours to change, as on a mounted volume.
#pragma once

#include <fcntl.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>
#include <unistd.h>

#include <filesystem>
#include <memory>
#include <string>
#include <system_error>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

class private_file_system final : public ::rocksdb::FileSystemWrapper {
 public:
  private_file_system() : FileSystemWrapper(::rocksdb::FileSystem::Default()) {}

  char const* Name() const override { return "synod.private_file_system"; }

  ::rocksdb::IOStatus NewWritableFile(std::string const& path,
                                      ::rocksdb::FileOptions const& options,
                                      std::unique_ptr<::rocksdb::FSWritableFile>* file,
                                      ::rocksdb::IODebugContext* context) override {
    // RocksDB keeps the mode of an existing file, and reports why one cannot be created.
    int const created = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (created >= 0) ::close(created);
    return target()->NewWritableFile(path, options, file, context);
  }
};

/// Never destroyed, like RocksDB's default, so that a static log can still close.
inline ::rocksdb::Env* private_files_environment() {
  static ::rocksdb::Env* const environment =
      ::rocksdb::NewCompositeEnv(std::make_shared<private_file_system>()).release();
  return environment;
}

/// Removes group and other access from a database's files. Skips those of another owner.
inline void restrict_database_files(std::string const& directory) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  for (auto const& entry : fs::directory_iterator(directory, ignored)) {
    std::string const name = entry.path().filename().string();
    if (name == "LOCK" || name == "CURRENT" || name == "IDENTITY" || name.ends_with(".log") ||
        name.ends_with(".sst") || name.starts_with("MANIFEST-") || name.starts_with("OPTIONS-")) {
      fs::permissions(entry.path(), fs::perms::group_all | fs::perms::others_all,
                      fs::perm_options::remove, ignored);
    }
  }
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail
