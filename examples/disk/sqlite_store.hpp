// SPDX-License-Identifier: BSL-1.0
// A state machine whose state is an SQLite database.
#pragma once

#include <sqlite3.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <initializer_list>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

#include "calls.hpp"
#include "synod/disk_machine.hpp"

namespace example {

/// Parameters and columns are blobs. Closing it rolls back its transaction.
class sqlite_connection {
 public:
  explicit sqlite_connection(std::string const& file) {
    sqlite3* opened = nullptr;
    int const status = sqlite3_open(file.c_str(), &opened);
    db_.reset(opened);
    check(status);
    sqlite3_busy_timeout(opened, 10'000);
  }

  /// Passes the first two columns of each row to `visit`, until it returns false.
  void run(char const* sql, std::initializer_list<std::string_view> parameters = {},
           synod::disk_view::visitor const& visit = {}) const {
    sqlite3_stmt* prepared = nullptr;
    check(sqlite3_prepare_v2(db_.get(), sql, -1, &prepared, nullptr));
    std::unique_ptr<sqlite3_stmt, int (*)(sqlite3_stmt*)> const owner{prepared, sqlite3_finalize};
    int number = 0;
    for (std::string_view const each : parameters)
      check(sqlite3_bind_blob64(prepared, ++number, each.empty() ? "" : each.data(), each.size(),
                                nullptr));
    auto const column = [&](int at) {
      auto const* const bytes = static_cast<char const*>(sqlite3_column_blob(prepared, at));
      return std::string_view{bytes, static_cast<std::size_t>(sqlite3_column_bytes(prepared, at))};
    };
    while (check(sqlite3_step(prepared)) == SQLITE_ROW) {
      if (visit && !visit(column(0), column(1))) break;
    }
  }

  std::optional<std::string> first(char const* sql,
                                   std::initializer_list<std::string_view> parameters = {}) const {
    std::optional<std::string> found;
    run(sql, parameters,
        [&](std::string_view value, std::string_view) { return found = value, false; });
    return found;
  }
  bool has_transaction() const { return sqlite3_get_autocommit(db_.get()) == 0; }

 private:
  int check(int status) const {
    if (status == SQLITE_OK || status == SQLITE_ROW || status == SQLITE_DONE) return status;
    throw std::runtime_error(sqlite3_errmsg(db_.get()));
  }

  std::unique_ptr<sqlite3, int (*)(sqlite3*)> db_{nullptr, sqlite3_close};
};

class sqlite_store : public synod::disk_machine {
 public:
  using calls = synod::calls<put, append, erase, get>;

  explicit sqlite_store(std::string const& directory) : file_(file_in(directory)), db_(file_) {
    db_.run("PRAGMA journal_mode = WAL");  // so that views and commits do not block each other
    db_.run("PRAGMA synchronous = FULL");
    db_.run("PRAGMA secure_delete = OFF");  // otherwise each freed page goes through the WAL
    db_.run("PRAGMA journal_size_limit = 8000000");
    db_.run("BEGIN");
    db_.run("CREATE TABLE IF NOT EXISTS records (key BLOB PRIMARY KEY, value BLOB)");
    db_.run("CREATE TABLE IF NOT EXISTS checkpoint (id INTEGER PRIMARY KEY, value BLOB)");
    db_.run("COMMIT");
    db_.run("BEGIN");
  }

  void apply(put const& call) { load(call.key, call.value); }
  std::uint64_t apply(append const& call) {
    std::string const value = query(get{call.key}).value_or("") + call.text;
    load(call.key, value);
    return value.size();
  }
  void apply(erase const& call) {
    transaction().run("DELETE FROM records WHERE key = ?", {call.key});
  }
  std::optional<std::string> query(get const& call) const {
    return transaction().first("SELECT value FROM records WHERE key = ?", {call.key});
  }

  std::string checkpoint() override {
    return db_.first("SELECT value FROM checkpoint").value_or("");
  }
  void commit(std::string_view bytes) override {
    transaction().run("REPLACE INTO checkpoint VALUES (1, ?)", {bytes});
    db_.run("COMMIT");
    db_.run("BEGIN");
  }
  void sync() override {}  // every commit has synced
  std::unique_ptr<synod::disk_view> freeze() override {
    return std::make_unique<view>(file_, open_views_);
  }
  void clear() override { transaction().run("DELETE FROM records"); }
  void load(std::string_view key, std::string_view value) override {
    transaction().run("REPLACE INTO records VALUES (?, ?)", {key, value});
  }
  std::uint64_t size_bytes() override {
    return (pragma("PRAGMA page_count") - pragma("PRAGMA freelist_count")) *
           pragma("PRAGMA page_size");
  }
  /// The file never shrinks, but its free pages are used again. While a view is open, all writes
  /// accumulate in the WAL, which cannot use them. Its new pages need room in the file too.
  std::uint64_t available_bytes() const {
    std::uint64_t const page = pragma("PRAGMA page_size");
    std::uint64_t const reusable =
        open_views_.use_count() > 1 ? 0 : pragma("PRAGMA freelist_count") * page;
    std::uint64_t const file = std::filesystem::file_size(file_);
    std::uint64_t const growth = std::max(file, pragma("PRAGMA page_count") * page) - file;
    return std::max<std::uint64_t>(std::filesystem::space(file_).available + reusable, growth) -
           growth;
  }

 private:
  class view final : public synod::disk_view {
   public:
    view(std::string const& file, std::shared_ptr<void> counter)
        : counter_(std::move(counter)), reader_(file) {
      reader_.run("BEGIN");
      reader_.run("SELECT 1 FROM checkpoint");  // the first read fixes what it sees
    }
    void scan(visitor const& visit) override {
      reader_.run("SELECT key, value FROM records ORDER BY key", {}, visit);
    }

   private:
    std::shared_ptr<void> counter_;
    sqlite_connection reader_;
  };

  /// After some errors, even of a read, SQLite rolls back and then commits each statement. A node
  /// continues after a failed query, so it would store a checkpoint without its writes.
  sqlite_connection const& transaction() const {
    if (!db_.has_transaction()) throw std::runtime_error("SQLite has rolled back the transaction");
    return db_;
  }
  std::uint64_t pragma(char const* sql) const { return std::stoull(db_.first(sql).value_or("0")); }
  static std::string file_in(std::string const& directory) {
    std::filesystem::create_directories(directory);
    return directory + "/store.db";
  }

  std::string file_;
  sqlite_connection db_;
  std::shared_ptr<void> open_views_ = std::make_shared<char>();  // each view has a copy
};

}  // namespace example
