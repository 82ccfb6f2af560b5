// SPDX-License-Identifier: BSL-1.0
// The two policies of the example's core: records in SQLite, and messages in protobuf.
#pragma once

#include <sqlite3.h>

#include <memory>

#include "node.pb.h"
#include "synod/raft.hpp"
#include "synod/store/indexed_log.hpp"

using bytes = std::span<std::byte const>;

// begin records
class sqlite_records {
 public:
  explicit sqlite_records(char const* path) {
    sqlite3* opened = nullptr;
    sqlite3_open(path, &opened);  // after a failure, every statement fails
    db_.reset(opened);
    execute(
        "PRAGMA locking_mode=EXCLUSIVE; PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL;"
        "CREATE TABLE IF NOT EXISTS log(key INTEGER PRIMARY KEY, value BLOB); BEGIN");
  }
  bool put(std::uint64_t key, bytes value) {
    return run("REPLACE INTO log VALUES(?1, ?3)", key, 0, value);
  }
  bool get(std::uint64_t key, std::vector<std::byte>& found) {
    return run("SELECT value FROM log WHERE key = ?1", key, 0, {}, &found);
  }
  bool erase(std::uint64_t first, std::uint64_t last) {
    return run("DELETE FROM log WHERE key BETWEEN ?1 AND ?2", first, last);
  }
  bool sync() { return execute("COMMIT; BEGIN"); }
  // end records

 private:
  bool execute(char const* sql) { return sqlite3_exec(db_.get(), sql, {}, {}, {}) == SQLITE_OK; }
  bool run(char const* sql, std::uint64_t first, std::uint64_t second, bytes value = {},
           std::vector<std::byte>* found = nullptr) {
    if (sqlite3_get_autocommit(db_.get()) != 0) return false;  // the transaction has failed
    sqlite3_stmt* statement = nullptr;
    if (sqlite3_prepare_v2(db_.get(), sql, -1, &statement, nullptr) != SQLITE_OK) return false;
    sqlite3_bind_int64(statement, 1, static_cast<sqlite3_int64>(first));
    sqlite3_bind_int64(statement, 2, static_cast<sqlite3_int64>(second));
    sqlite3_bind_blob64(statement, 3, value.data(), value.size(), nullptr);
    if (sqlite3_step(statement) == SQLITE_ROW && found != nullptr) {
      auto const* const blob = static_cast<std::byte const*>(sqlite3_column_blob(statement, 0));
      found->assign(blob, blob + sqlite3_column_bytes(statement, 0));
    }
    return sqlite3_finalize(statement) == SQLITE_OK;
  }
  std::unique_ptr<sqlite3, int (*)(sqlite3*)> db_{nullptr, sqlite3_close};
};

struct protobuf_messages {
  using message = pb::Header;

  static message make(synod::raft::message const& m) noexcept {
    message out;
    out.set_type(static_cast<std::uint32_t>(m.type));
    out.set_yes(m.yes);
    out.set_kind(static_cast<std::uint32_t>(m.kind));
    out.set_count(m.count);
    out.set_term(m.term.value);
    out.set_index(m.position.index.value);
    out.set_index_term(m.position.ballot.value);
    out.set_entry_term(m.entry_term.value);
    out.set_commit(m.commit.value);
    out.set_number(m.number);
    out.set_total(m.total);
    if (!m.who) return out;
    out.mutable_members()->set_auto_leave(m.who->auto_leave);
    for (synod::group_member const& member : m.who->members) {
      pb::Member& added = *out.mutable_members()->add_list();
      added.set_node(member.node.value);
      added.set_roles(member.bits());
    }
    return out;
  }
  static std::optional<synod::raft::message> read(message const& in) noexcept {
    std::vector<std::uint64_t> fields{in.type(),   in.yes(),    in.kind(),       in.count(),
                                      in.term(),   in.index(),  in.index_term(), in.entry_term(),
                                      in.commit(), in.number(), in.total()};
    fields.push_back(in.has_members() ? 1 + std::uint64_t{in.members().auto_leave()} : 0);
    for (auto const& each : in.members().list())
      fields.insert(fields.end(), {each.node(), each.roles()});
    return synod::raft::read_fields(fields);
  }
};

using store = synod::indexed_log<sqlite_records>;
using core = synod::raft::core<
    synod::raft::with<synod::option::storage<store>, synod::option::message<protobuf_messages>>>;
