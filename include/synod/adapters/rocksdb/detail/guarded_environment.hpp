// SPDX-License-Identifier: BSL-1.0
// Sends RocksDB's operations on paths through a `directory_guard`. Reads are included: they must
// outlast the recreation of a symbolic link, and must not return another log's data.
#pragma once

#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "synod/adapters/rocksdb/detail/directory_guard.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

class guarded_file_system final : public ::rocksdb::FileSystemWrapper {
  using status = ::rocksdb::IOStatus;
  using file_options = ::rocksdb::FileOptions;
  using io_options = ::rocksdb::IOOptions;
  using debug_context = ::rocksdb::IODebugContext;

 public:
  guarded_file_system(std::shared_ptr<::rocksdb::FileSystem> const& inner,
                      std::shared_ptr<directory_guard> guard)
      : FileSystemWrapper(inner), guard_(std::move(guard)) {}

  char const* Name() const override { return "synod.guarded_file_system"; }

  status NewWritableFile(std::string const& path, file_options const& options,
                         std::unique_ptr<::rocksdb::FSWritableFile>* file,
                         debug_context* context) override {
    return guard_->run([&] { return target()->NewWritableFile(path, options, file, context); });
  }
  status ReopenWritableFile(std::string const& path, file_options const& options,
                            std::unique_ptr<::rocksdb::FSWritableFile>* file,
                            debug_context* context) override {
    return guard_->run([&] { return target()->ReopenWritableFile(path, options, file, context); });
  }
  status ReuseWritableFile(std::string const& path, std::string const& old_path,
                           file_options const& options,
                           std::unique_ptr<::rocksdb::FSWritableFile>* file,
                           debug_context* context) override {
    return guard_->run(
        [&] { return target()->ReuseWritableFile(path, old_path, options, file, context); });
  }
  status NewRandomRWFile(std::string const& path, file_options const& options,
                         std::unique_ptr<::rocksdb::FSRandomRWFile>* file,
                         debug_context* context) override {
    return guard_->run([&] { return target()->NewRandomRWFile(path, options, file, context); });
  }
  status Truncate(std::string const& path, std::size_t size, io_options const& options,
                  debug_context* context) override {
    return guard_->run([&] { return target()->Truncate(path, size, options, context); });
  }
  status RenameFile(std::string const& from, std::string const& to, io_options const& options,
                    debug_context* context) override {
    return guard_->run([&] { return target()->RenameFile(from, to, options, context); });
  }
  status LinkFile(std::string const& from, std::string const& to, io_options const& options,
                  debug_context* context) override {
    return guard_->run([&] { return target()->LinkFile(from, to, options, context); });
  }
  status DeleteFile(std::string const& path, io_options const& options,
                    debug_context* context) override {
    return guard_->run([&] { return target()->DeleteFile(path, options, context); });
  }
  status CreateDir(std::string const& path, io_options const& options,
                   debug_context* context) override {
    return guard_->run([&] { return target()->CreateDir(path, options, context); });
  }
  status CreateDirIfMissing(std::string const& path, io_options const& options,
                            debug_context* context) override {
    return guard_->run([&] { return target()->CreateDirIfMissing(path, options, context); });
  }
  status DeleteDir(std::string const& path, io_options const& options,
                   debug_context* context) override {
    return guard_->run([&] { return target()->DeleteDir(path, options, context); });
  }
  status LockFile(std::string const& path, io_options const& options, ::rocksdb::FileLock** lock,
                  debug_context* context) override {
    return guard_->run([&] { return target()->LockFile(path, options, lock, context); });
  }

  status NewSequentialFile(std::string const& path, file_options const& options,
                           std::unique_ptr<::rocksdb::FSSequentialFile>* file,
                           debug_context* context) override {
    return guard_->run([&] { return target()->NewSequentialFile(path, options, file, context); });
  }
  status NewRandomAccessFile(std::string const& path, file_options const& options,
                             std::unique_ptr<::rocksdb::FSRandomAccessFile>* file,
                             debug_context* context) override {
    return guard_->run([&] { return target()->NewRandomAccessFile(path, options, file, context); });
  }
  status NewDirectory(std::string const& path, io_options const& options,
                      std::unique_ptr<::rocksdb::FSDirectory>* directory,
                      debug_context* context) override {
    return guard_->run([&] { return target()->NewDirectory(path, options, directory, context); });
  }
  status FileExists(std::string const& path, io_options const& options,
                    debug_context* context) override {
    return guard_->run([&] { return target()->FileExists(path, options, context); });
  }
  status GetChildren(std::string const& path, io_options const& options,
                     std::vector<std::string>* names, debug_context* context) override {
    return guard_->run([&] { return target()->GetChildren(path, options, names, context); });
  }
  status GetFileSize(std::string const& path, io_options const& options, std::uint64_t* size,
                     debug_context* context) override {
    return guard_->run([&] { return target()->GetFileSize(path, options, size, context); });
  }

 private:
  std::shared_ptr<directory_guard> guard_;
};

/// RocksDB reaches files through both the Env and its FileSystem. `NewCompositeEnv` would unite the
/// two, but would drop the threads and the clock of a custom Env. Must outlive the database.
class guarded_environment final : public ::rocksdb::EnvWrapper {
  using status = ::rocksdb::Status;

 public:
  /// `directory` is open at `path`.
  guarded_environment(::rocksdb::Env& inner, std::string const& path, owned_descriptor directory)
      : EnvWrapper(&inner),
        guard_(
            std::make_shared<directory_guard>(path, std::move(directory), inner.GetSystemClock())) {
    file_system_ = std::make_shared<guarded_file_system>(inner.GetFileSystem(), guard_);
    system_clock_ = inner.GetSystemClock();
  }

  directory_guard const& guard() const noexcept { return *guard_; }

  status NewWritableFile(std::string const& path, std::unique_ptr<::rocksdb::WritableFile>* file,
                         ::rocksdb::EnvOptions const& options) override {
    return guard_->run([&] { return target()->NewWritableFile(path, file, options); });
  }
  status ReopenWritableFile(std::string const& path, std::unique_ptr<::rocksdb::WritableFile>* file,
                            ::rocksdb::EnvOptions const& options) override {
    return guard_->run([&] { return target()->ReopenWritableFile(path, file, options); });
  }
  status ReuseWritableFile(std::string const& path, std::string const& old_path,
                           std::unique_ptr<::rocksdb::WritableFile>* file,
                           ::rocksdb::EnvOptions const& options) override {
    return guard_->run([&] { return target()->ReuseWritableFile(path, old_path, file, options); });
  }
  status NewRandomRWFile(std::string const& path, std::unique_ptr<::rocksdb::RandomRWFile>* file,
                         ::rocksdb::EnvOptions const& options) override {
    return guard_->run([&] { return target()->NewRandomRWFile(path, file, options); });
  }
  status Truncate(std::string const& path, std::size_t size) override {
    return guard_->run([&] { return target()->Truncate(path, size); });
  }
  status RenameFile(std::string const& from, std::string const& to) override {
    return guard_->run([&] { return target()->RenameFile(from, to); });
  }
  status LinkFile(std::string const& from, std::string const& to) override {
    return guard_->run([&] { return target()->LinkFile(from, to); });
  }
  status DeleteFile(std::string const& path) override {
    return guard_->run([&] { return target()->DeleteFile(path); });
  }
  status CreateDir(std::string const& path) override {
    return guard_->run([&] { return target()->CreateDir(path); });
  }
  status CreateDirIfMissing(std::string const& path) override {
    return guard_->run([&] { return target()->CreateDirIfMissing(path); });
  }
  status DeleteDir(std::string const& path) override {
    return guard_->run([&] { return target()->DeleteDir(path); });
  }
  status LockFile(std::string const& path, ::rocksdb::FileLock** lock) override {
    return guard_->run([&] { return target()->LockFile(path, lock); });
  }

  status FileExists(std::string const& path) override {
    return guard_->run([&] { return target()->FileExists(path); });
  }
  status GetChildren(std::string const& path, std::vector<std::string>* names) override {
    return guard_->run([&] { return target()->GetChildren(path, names); });
  }
  status GetFileSize(std::string const& path, std::uint64_t* size) override {
    return guard_->run([&] { return target()->GetFileSize(path, size); });
  }

 private:
  std::shared_ptr<directory_guard> guard_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail
