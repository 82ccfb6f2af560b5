// SPDX-License-Identifier: BSL-1.0
// A state machine whose state is a RocksDB database.
#pragma once

#include <rocksdb/db.h>
#include <rocksdb/utilities/write_batch_with_index.h>
#include <rocksdb/version.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>

#include "calls.hpp"
#include "synod/disk_machine.hpp"

namespace example {

class rocksdb_store : public synod::disk_machine {
 public:
  using calls = synod::calls<put, append, erase, get>;

  explicit rocksdb_store(std::string const& directory) {
    rocksdb::Options options;
    options.create_if_missing = true;
    options.write_buffer_size = 32 << 20;
    // After a crash, keep a prefix of the commits.
    options.wal_recovery_mode = rocksdb::WALRecoveryMode::kPointInTimeRecovery;
#if ROCKSDB_MAJOR >= 11
    check(rocksdb::DB::Open(options, directory, &db_));
#else
    rocksdb::DB* opened = nullptr;
    check(rocksdb::DB::Open(options, directory, &opened));
    db_.reset(opened);
#endif
    if (auto const counted = read("bytes")) {
      bytes_ = std::stoull(*counted);
    } else {  // a new or an adopted database
      view{*db_}.scan(
          [this](auto key, auto value) { return bytes_ += key.size() + value.size(), true; });
    }
  }

  void apply(put const& call) {
    apply(erase{call.key});
    load(call.key, call.value);
  }
  std::uint64_t apply(append const& call) {
    std::string const value = query(get{call.key}).value_or("") + call.text;
    apply(put{call.key, value});
    return value.size();
  }
  void apply(erase const& call) {
    if (auto const old = query(get{call.key})) bytes_ -= call.key.size() + old->size();
    check(batch_->Delete(record_key(call.key)));
  }
  std::optional<std::string> query(get const& call) const { return read(record_key(call.key)); }

  std::string checkpoint() override { return read("checkpoint").value_or(""); }
  void commit(std::string_view bytes) override {
    check(batch_->Put("checkpoint", slice(bytes)));
    check(batch_->Put("bytes", std::to_string(bytes_)));
    check(db_->Write({}, batch_->GetWriteBatch()));
    batch_->Clear();
  }
  void sync() override { check(db_->SyncWAL()); }
  std::unique_ptr<synod::disk_view> freeze() override { return std::make_unique<view>(*db_); }
  void clear() override {
    check(db_->DeleteRange({}, db_->DefaultColumnFamily(), "r", "s"));
    bytes_ = 0;
  }
  void load(std::string_view key, std::string_view value) override {
    check(batch_->Put(record_key(key), slice(value)));
    bytes_ += key.size() + value.size();
  }
  std::uint64_t size_bytes() override { return bytes_; }
  std::uint64_t available_bytes() const { return std::filesystem::space(db_->GetName()).available; }

 private:
  class view final : public synod::disk_view {
   public:
    explicit view(rocksdb::DB& db) : db_(db), snapshot_(&db) {}

    void scan(visitor const& visit) override {
      rocksdb::ReadOptions options;
      options.snapshot = snapshot_.snapshot();
      options.fill_cache = false;
      std::unique_ptr<rocksdb::Iterator> const at{db_.NewIterator(options)};
      for (at->Seek("r"); at->Valid() && at->key().starts_with("r"); at->Next()) {
        std::string_view const key{at->key().data(), at->key().size()};
        if (!visit(key.substr(1), {at->value().data(), at->value().size()})) break;
      }
      check(at->status());
    }

   private:
    rocksdb::DB& db_;
    rocksdb::ManagedSnapshot snapshot_;
  };

  static void check(rocksdb::Status const& status) {
    if (!status.ok()) throw std::runtime_error(status.ToString());
  }
  static rocksdb::Slice slice(std::string_view text) { return {text.data(), text.size()}; }
  static std::string record_key(std::string_view key) { return std::string{"r"}.append(key); }

  std::optional<std::string> read(std::string const& key) const {
    std::string value;
    rocksdb::Status const found = batch_->GetFromBatchAndDB(db_.get(), {}, key, &value);
    if (found.IsNotFound()) return std::nullopt;
    check(found);
    return value;
  }

  std::unique_ptr<rocksdb::DB> db_;
  // RocksDB's own estimates follow writes and deletes only after flushes and compactions.
  std::uint64_t bytes_ = 0;
  // The open transaction.
  std::unique_ptr<rocksdb::WriteBatchWithIndex> batch_ =
      std::make_unique<rocksdb::WriteBatchWithIndex>();
};

}  // namespace example
