// SPDX-License-Identifier: BSL-1.0
// The commands that the server knows: their names, arity and flags, as COMMAND tells them.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "apps/server/arguments.hpp"
#include "apps/server/resp_reply.hpp"

namespace synod_server {

enum class verb : std::uint8_t {
  ping,
  echo,
  get,
  set,
  setnx,
  setex,
  psetex,
  getset,
  getdel,
  append,
  mget,
  mset,
  msetnx,
  keys,
  scan,
  flush,
  del,
  exists,
  incr,
  incrby,
  decr,
  decrby,
  expire,
  pexpire,
  persist,
  ttl,
  pttl,
  type,
  strlen,
  dbsize,
  info,
  hello,
  acl,
  auth,
  client,
  command,
  config,
  select,
  reset,
  quit,
  synod,
  // These need a batch.
  getex,
  getrange,
  setrange,
  incrbyfloat,
  lcs,
  expireat,
  pexpireat,
  expiretime,
  pexpiretime,
  rename,
  renamenx,
  time,
  eval,
  evalsha,
  script,
  // These belong to `client_transaction`.
  multi,
  exec,
  discard,
  watch,
  unwatch,
};

struct command_info {
  std::string_view name;  ///< in small letters
  verb what;
  int arity;  ///< words with the name; negative: at least so many
  std::string_view flags;
  int first_key;
  int last_key;  ///< -1: the last word
  int key_step;
  std::string_view group;
  std::string_view summary;

  bool has_flag(std::string_view flag) const noexcept { return flags.find(flag) != flags.npos; }
  bool may_store() const noexcept {
    return has_flag("denyoom") ||
           ((what == verb::eval || what == verb::evalsha) && !has_flag("readonly"));
  }
  bool takes(std::size_t words) const noexcept {
    return arity >= 0 ? words == static_cast<std::size_t>(arity)
                      : words >= static_cast<std::size_t>(-arity);
  }
};

/// Ordered by name.
std::span<command_info const> all_commands() noexcept;
/// Null: unknown. Letters of any size.
command_info const* find_command(std::string_view name) noexcept;

/// Whether the command depends only on the keys, so that transactions and scripts can run it.
bool runs_in_machine(command_info const& what, argument_list words) noexcept;
/// The error for an unknown SCRIPT subcommand or its wrong arity; otherwise empty.
std::string script_usage_error(argument_list words);
/// PING, ECHO or SELECT.
void run_stateless_command(command_info const& what, argument_list words, reply_writer& reply);

std::string lowercase(std::string_view text);
/// Whether two words differ at most in the size of their letters.
bool same_word(std::string_view a, std::string_view b) noexcept;
/// `matches_glob` for a text of small letters and a pattern of any.
bool matches_pattern(std::string_view pattern, std::string_view text);

}  // namespace synod_server
