// SPDX-License-Identifier: BSL-1.0
// A state machine whose state is an LMDB database. Its transactions are bound to their thread, so
// pass it to a service through synod::open_database.
#pragma once

#include <lmdb.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

#include "calls.hpp"
#include "synod/disk_machine.hpp"

namespace example {

class lmdb_store : public synod::disk_machine {
 public:
  using calls = synod::calls<put, append, erase, get>;

  explicit lmdb_store(std::string const& directory) : directory_(directory) {
    std::filesystem::create_directories(directory);
    MDB_env* created = nullptr;
    check(mdb_env_create(&created));
    env_.reset(created);
    check(mdb_env_set_maxdbs(created, 2));
    check(mdb_env_set_mapsize(created, map_bytes));
    check(mdb_env_open(created, directory.c_str(), MDB_NOTLS, 0600));  // views change threads
    open_ = begin(created, 0);
    check(mdb_dbi_open(open_.get(), "records", MDB_CREATE, &records_));
    check(mdb_dbi_open(open_.get(), "synod", MDB_CREATE, &own_));
    next_transaction();
  }

  synod::fallible<void> apply(put const& call) {
    if (!is_valid(call.key)) return synod::call_status::invalid_argument;
    load(call.key, call.value);
    return {};
  }
  synod::fallible<std::uint64_t> apply(append const& call) {
    if (!is_valid(call.key)) return synod::call_status::invalid_argument;
    std::string const value = query(get{call.key}).value_or("") + call.text;
    load(call.key, value);
    return std::uint64_t{value.size()};
  }
  void apply(erase const& call) {
    MDB_val key = wrap(call.key);
    if (is_valid(call.key)) check(mdb_del(open_.get(), records_, &key, nullptr));
  }
  std::optional<std::string> query(get const& call) const {
    return is_valid(call.key) ? read(records_, wrap(call.key)) : std::nullopt;
  }

  std::string checkpoint() override { return read(own_, wrap("checkpoint")).value_or(""); }
  void commit(std::string_view bytes) override {
    write(own_, wrap("checkpoint"), wrap(bytes));
    next_transaction();
  }
  void sync() override {}  // every commit has synced
  std::unique_ptr<synod::disk_view> freeze() override {
    return std::make_unique<view>(env_.get(), records_, open_views_);
  }
  void clear() override { check(mdb_drop(open_.get(), records_, 0)); }
  void load(std::string_view key, std::string_view value) override {
    write(records_, wrap(key), wrap(value));
  }
  std::uint64_t size_bytes() override {
    MDB_stat pages{};
    check(mdb_stat(open_.get(), records_, &pages));
    return (pages.ms_branch_pages + pages.ms_leaf_pages + pages.ms_overflow_pages) * pages.ms_psize;
  }
  /// The file never shrinks. Its free pages count half, since a large value needs adjacent ones.
  /// While a view is open they do not count: no page that is freed meanwhile can be used again.
  std::uint64_t available_bytes() {
    std::uint64_t const file = std::filesystem::file_size(directory_ + "/data.mdb");
    std::uint64_t const reusable =
        open_views_.use_count() > 1 ? 0 : file - std::min(file, size_bytes());
    return std::min<std::uint64_t>(std::filesystem::space(directory_).available, map_bytes - file) +
           reusable / 2;
  }

 private:
  static constexpr std::size_t map_bytes = std::size_t{1} << (sizeof(std::size_t) == 8 ? 36 : 28);
  using transaction = std::unique_ptr<MDB_txn, void (*)(MDB_txn*)>;

  class view final : public synod::disk_view {
   public:
    view(MDB_env* env, MDB_dbi table, std::shared_ptr<void> counter)
        : counter_(std::move(counter)), reader_(begin(env, MDB_RDONLY)), table_(table) {}

    void scan(visitor const& visit) override {
      MDB_cursor* opened = nullptr;
      check(mdb_cursor_open(reader_.get(), table_, &opened));
      std::unique_ptr<MDB_cursor, void (*)(MDB_cursor*)> const owner{opened, mdb_cursor_close};
      for (MDB_val key{}, value{}; check(mdb_cursor_get(opened, &key, &value, MDB_NEXT));) {
        if (!visit(text(key), text(value))) break;
      }
    }

   private:
    std::shared_ptr<void> counter_;
    transaction reader_;
    MDB_dbi table_;
  };

  /// False if the key was not found.
  static bool check(int status) {
    if (status != MDB_SUCCESS && status != MDB_NOTFOUND)
      throw std::runtime_error(mdb_strerror(status));
    return status == MDB_SUCCESS;
  }
  static bool is_valid(std::string const& key) { return !key.empty() && key.size() <= 511; }
  static MDB_val wrap(std::string_view bytes) {
    return {bytes.size(), const_cast<char*>(bytes.data())};
  }
  static std::string_view text(MDB_val bytes) {
    return {static_cast<char const*>(bytes.mv_data), bytes.mv_size};
  }
  static transaction begin(MDB_env* env, unsigned flags) {
    MDB_txn* begun = nullptr;
    check(mdb_txn_begin(env, nullptr, flags, &begun));
    return {begun, mdb_txn_abort};
  }

  void next_transaction() {
    check(mdb_txn_commit(open_.release()));
    open_ = begin(env_.get(), 0);
  }
  std::optional<std::string> read(MDB_dbi table, MDB_val key) const {
    MDB_val value{};
    if (!check(mdb_get(open_.get(), table, &key, &value))) return std::nullopt;
    return std::string{text(value)};
  }
  void write(MDB_dbi table, MDB_val key, MDB_val value) {
    check(mdb_put(open_.get(), table, &key, &value, 0));
  }

  std::string directory_;
  std::unique_ptr<MDB_env, void (*)(MDB_env*)> env_{nullptr, mdb_env_close};
  transaction open_{nullptr, mdb_txn_abort};
  MDB_dbi records_ = 0;
  MDB_dbi own_ = 0;
  std::shared_ptr<void> open_views_ = std::make_shared<char>();  // each view has a copy
};

}  // namespace example
