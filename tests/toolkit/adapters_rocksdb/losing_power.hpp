// SPDX-License-Identifier: BSL-1.0
// A file system that keeps only what was synced, once its power fails.
#pragma once

#include <rocksdb/env.h>

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>

namespace synod::test {

/// For RocksDB. After `fail()` nothing more is written, whatever a dying process does; `restore()`
/// cuts every file back to what was synced, as the next start finds it. (Names of files are kept:
/// RocksDB syncs its directories.)
class losing_power final : public ::rocksdb::EnvWrapper {
 public:
  /// Every sync takes so much longer.
  explicit losing_power(std::chrono::microseconds slow)
      : EnvWrapper(::rocksdb::Env::Default()), slow_(slow) {}

  void fail() {
    std::lock_guard const guard{mutex_};
    has_power_ = false;
  }
  /// The power fails after so many more file operations.
  void fail_after(std::uint64_t operations) {
    std::lock_guard const guard{mutex_};
    operations_left_ = operations;
  }
  bool has_failed() {
    std::lock_guard const guard{mutex_};
    return !has_power_;
  }
  /// How many bytes were lost.
  std::uint64_t restore() {
    std::lock_guard const guard{mutex_};
    std::uint64_t lost = 0;
    for (auto const& [name, synced] : synced_) {
      std::error_code gone;
      std::uintmax_t const size = std::filesystem::file_size(name, gone);
      if (gone || size <= synced) continue;
      lost += size - synced;
      std::filesystem::resize_file(name, synced);
    }
    synced_.clear();
    has_power_ = true;
    return lost;
  }

  ::rocksdb::Status NewWritableFile(std::string const& name,
                                    std::unique_ptr<::rocksdb::WritableFile>* made,
                                    ::rocksdb::EnvOptions const& options) override {
    if (!powered()) return dark();
    ::rocksdb::Status const status = target()->NewWritableFile(name, made, options);
    if (!status.ok()) return status;
    std::lock_guard const guard{mutex_};
    synced_[name] = 0;
    *made = std::make_unique<file>(std::move(*made), *this, name);
    return status;
  }
  ::rocksdb::Status RenameFile(std::string const& from, std::string const& to) override {
    if (!powered()) return dark();
    std::lock_guard const guard{mutex_};
    ::rocksdb::Status const status = target()->RenameFile(from, to);
    if (auto const it = synced_.find(from); status.ok() && it != synced_.end()) {
      synced_[to] = it->second;
      synced_.erase(it);
    }
    return status;
  }
  /// RocksDB would pause for a second after each failed flush.
  void SleepForMicroseconds(int micros) override {
    target()->SleepForMicroseconds(has_failed() ? 1 : micros);
  }
  ::rocksdb::Status DeleteFile(std::string const& name) override {
    return powered() ? target()->DeleteFile(name) : dark();
  }

 private:
  class file final : public ::rocksdb::WritableFileWrapper {
   public:
    file(std::unique_ptr<::rocksdb::WritableFile> target, losing_power& disk, std::string name)
        : WritableFileWrapper(target.get()),
          target_(std::move(target)),
          disk_(disk),
          name_(std::move(name)) {}

    ::rocksdb::Status Append(::rocksdb::Slice const& data) override {
      if (!disk_.powered()) return dark();
      written_ += data.size();
      return target_->Append(data);
    }
    ::rocksdb::Status Append(::rocksdb::Slice const& data,
                             ::rocksdb::DataVerificationInfo const&) override {
      return Append(data);
    }
    ::rocksdb::Status Sync() override { return synced(&::rocksdb::WritableFile::Sync); }
    ::rocksdb::Status Fsync() override { return synced(&::rocksdb::WritableFile::Fsync); }
    ::rocksdb::Status Close() override { return disk_.powered() ? target_->Close() : dark(); }

   private:
    // What was written while it ran need not be on the disk.
    ::rocksdb::Status synced(::rocksdb::Status (::rocksdb::WritableFile::*how)()) {
      std::uint64_t const upto = written_;
      std::this_thread::sleep_for(disk_.slow_);
      if (!disk_.powered()) return dark();
      ::rocksdb::Status status = (target_.get()->*how)();
      std::lock_guard const guard{disk_.mutex_};
      if (!disk_.has_power_) return dark();
      if (status.ok()) disk_.synced_[name_] = upto;
      return status;
    }

    std::unique_ptr<::rocksdb::WritableFile> target_;
    losing_power& disk_;
    std::string name_;
    std::uint64_t written_ = 0;
  };

  static ::rocksdb::Status dark() { return ::rocksdb::Status::IOError("no power"); }
  bool powered() {
    std::lock_guard const guard{mutex_};
    if (operations_left_-- == 0) has_power_ = false;
    return has_power_;
  }

  std::chrono::microseconds slow_;
  std::mutex mutex_;
  std::map<std::string, std::uint64_t> synced_;  // bytes, by file
  std::uint64_t operations_left_ = UINT64_MAX;
  bool has_power_ = true;
};

}  // namespace synod::test
