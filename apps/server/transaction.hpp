// SPDX-License-Identifier: BSL-1.0
// MULTI, EXEC, DISCARD, WATCH and UNWATCH on one connection.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "apps/server/arguments.hpp"
#include "apps/server/commands.hpp"

namespace synod_server {

class clients;
class connection;

/// Collects commands and watched keys, which EXEC proposes as one batch.
class client_transaction {
 public:
  /// Whether `execute` must get this command.
  bool takes(command_info const& what) const noexcept {
    return is_open_ ? what.what != verb::quit && what.what != verb::reset
                    : what.what >= verb::multi;
  }
  void execute(clients& all, connection& from, command_info const& what,
               std::vector<std::string_view> const& words);
  /// Responds with the error. An open transaction will be discarded.
  void reject(connection& from, std::string_view error);
  void reject_arity(connection& from, command_info const& what);

  bool is_collecting() const noexcept { return is_open_ && !has_failed_; }
  /// Later commands are not parsed meanwhile, because EXEC needs the log index of each WATCH.
  bool awaits_watch() const noexcept { return !pending_.empty(); }
  /// Index 0: the WATCH failed, so EXEC will return null.
  void on_watched(std::int64_t index);

  std::size_t memory() const noexcept {
    return queued_.capacity() + watched_bytes_ + 64 * (watched_.size() + pending_.size());
  }

 private:
  void enqueue(clients& all, connection& from, command_info const& what,
               std::vector<std::string_view> const& words);
  void watch(clients& all, connection& from, argument_list words);
  void exec(clients& all, connection& from) const;

  bool is_open_ = false;
  bool has_failed_ = false;
  bool may_store_ = false;
  bool lost_watch_ = false;
  byte_list queued_;
  std::map<std::string, std::int64_t, std::less<>> watched_;  // the log index of the first WATCH
  std::vector<std::string> pending_;
  std::size_t watched_bytes_ = 0;  // in the batch, at most
};

}  // namespace synod_server
