// SPDX-License-Identifier: BSL-1.0
#include "apps/server/transaction.hpp"

#include <array>

#include "apps/server/clients.hpp"
#include "apps/server/own_commands.hpp"
#include "synod/machine/detail/key_list.hpp"

namespace synod_server {

using namespace arguments;

namespace {

void respond_status(connection& to, std::string_view text) {
  to.reply([&](reply_writer& r) { r.simple(text); });
}
void respond_error(connection& to, std::string_view text) {
  to.reply([&](reply_writer& r) { r.error(text); });
}

// These change nothing, so they can be evaluated when they are queued.
bool describes_node(command_info const& what, argument_list words) {
  if (what.what == verb::client) {
    std::string const sub = lowercase(words[1]);
    return sub == "id" || sub == "getname" || sub == "info" || sub == "list";
  }
  return what.what == verb::info || what.what == verb::command || what.what == verb::config ||
         what.what == verb::acl;
}

}  // namespace

void client_transaction::execute(clients& all, connection& from, command_info const& what,
                                 std::vector<std::string_view> const& words) {
  if (what.what == verb::multi) {
    if (std::exchange(is_open_, true))
      return respond_error(from, "ERR MULTI calls can not be nested");
    return respond_status(from, "OK");
  }
  if (what.what == verb::watch) return watch(all, from, words);
  if (what.what == verb::exec) {
    if (!is_open_) return respond_error(from, "ERR EXEC without MULTI");
    return std::exchange(*this, {}).exec(all, from);
  }
  bool const discards = what.what == verb::discard;
  if (discards && !is_open_) return respond_error(from, "ERR DISCARD without MULTI");
  if (!discards && is_open_) return enqueue(all, from, what, words);
  *this = {};  // DISCARD or UNWATCH
  respond_status(from, "OK");
}

void client_transaction::reject(connection& from, std::string_view error) {
  has_failed_ = is_open_;
  queued_ = byte_list{};
  respond_error(from, error);
}

void client_transaction::reject_arity(connection& from, command_info const& what) {
  std::string const error = arity_error(what.name);
  if (what.what != verb::exec) return reject(from, error);
  *this = {};
  respond_error(from, std::string{discarded_because}.append(error, error.find(' ') + 1));
}

void client_transaction::enqueue(clients& all, connection& from, command_info const& what,
                                 std::vector<std::string_view> const& words) {
  if (what.what == verb::script) {
    if (auto const wrong = script_usage_error(words); !wrong.empty()) return reject(from, wrong);
  }
  if (runs_in_machine(what, words) || what.group == "scripting") {
    append_command(queued_, words);
  } else if (what.what == verb::unwatch) {
    append_command(queued_, std::array<std::string_view, 2>{"", "+OK\r\n"});
  } else if (describes_node(what, words)) {
    std::string const response = from.capture([&] { run_own_command(all, from, what, words); });
    append_command(queued_, std::array<std::string_view, 2>{"", response});
  } else {
    return reject(from, "ERR Command not allowed inside a transaction");
  }
  if (has_failed_) queued_.clear();
  if (queued_.size() > std::max(all.limits().max_transaction_bytes, max_transaction_bytes))
    return reject(from, "LIMIT the commands of a transaction exceed --max-transaction-mib");
  may_store_ = may_store_ || what.may_store();
  respond_status(from, "QUEUED");
}

void client_transaction::watch(clients& all, connection& from, argument_list words) {
  if (is_open_) return respond_error(from, "ERR WATCH inside MULTI is not allowed");
  constexpr std::size_t bytes_per_key = 28;  // two lengths and an index
  std::size_t total = watched_bytes_;
  for (auto const key : words.subspan(1)) {
    if (!watched_.contains(key)) total += key.size() + bytes_per_key;
  }
  if (total > max_transaction_bytes) {
    lost_watch_ = true;
    return respond_error(from, "LIMIT the watched keys of a transaction exceed 1 MiB");
  }
  watched_bytes_ = total;
  pending_.assign(words.begin() + 1, words.end());
  byte_list list;
  append_command(list, words);
  translate_batch({.limits = all.limits().batch, .kind = batch_kind::watch, .commands = list},
                  false, from.new_request().what);
}

void client_transaction::on_watched(std::int64_t index) {
  for (std::string& key : std::exchange(pending_, {})) watched_.try_emplace(std::move(key), index);
}

void client_transaction::exec(clients& all, connection& from) const {
  if (has_failed_) {
    return respond_error(from, "EXECABORT Transaction discarded because of previous errors.");
  }
  if (lost_watch_) return from.reply([](reply_writer& r) { r.null_array(); });
  byte_list watched;
  for (auto const& [key, index] : watched_) {
    synod::machine::append_key(watched, bytes_of(key));
    synod::machine::append_key(watched, bytes_of(std::to_string(index)));
  }
  request& made = from.new_request();
  translate_batch({all.limits().batch, batch_kind::transaction, made.protocol, 0, watched, queued_},
                  may_store_, made.what);
}

}  // namespace synod_server
