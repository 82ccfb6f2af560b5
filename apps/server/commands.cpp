// SPDX-License-Identifier: BSL-1.0
#include "apps/server/commands.hpp"

#include <algorithm>
#include <array>
#include <string>

#include "synod/machine/detail/glob.hpp"

namespace synod_server {

namespace {

constexpr char small(char c) noexcept {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}

constexpr std::string_view reads = "readonly fast";
constexpr std::string_view writes = "write denyoom fast";
constexpr std::string_view about = "loading stale fast";

constexpr std::array command_table{
    command_info{"acl", verb::acl, -2, "loading stale", 0, 0, 0, "server", "WHOAMI"},
    command_info{"append", verb::append, 3, writes, 1, 1, 1, "string",
                 "Adds to the end of a value"},
    command_info{"auth", verb::auth, -2, about, 0, 0, 0, "connection",
                 "Authenticates the connection"},
    command_info{"client", verb::client, -2, "loading stale", 0, 0, 0, "connection",
                 "SETNAME, GETNAME, ID, INFO, LIST, SETINFO, NO-EVICT, NO-TOUCH, REPLY ON"},
    command_info{"command", verb::command, -1, "loading stale", 0, 0, 0, "server",
                 "The commands of this server: COUNT, DOCS, INFO, LIST"},
    command_info{"config", verb::config, -2, "admin loading stale", 0, 0, 0, "server",
                 "GET patterns of the settings that benchmarks ask for"},
    command_info{"dbsize", verb::dbsize, 1, reads, 0, 0, 0, "server", "The number of keys"},
    command_info{"decr", verb::decr, 2, writes, 1, 1, 1, "string", "Subtracts one"},
    command_info{"decrby", verb::decrby, 3, writes, 1, 1, 1, "string", "Subtracts a number"},
    command_info{"del", verb::del, -2, "write", 1, -1, 1, "generic", "Removes keys"},
    command_info{"discard", verb::discard, 1, "noscript fast", 0, 0, 0, "transactions",
                 "Discards a transaction"},
    command_info{"echo", verb::echo, 2, about, 0, 0, 0, "connection", "Returns its argument"},
    command_info{"eval", verb::eval, -3, "noscript", 0, 0, 0, "scripting", "Runs a Lua script"},
    command_info{"eval_ro", verb::eval, -3, "readonly noscript", 0, 0, 0, "scripting",
                 "Runs a read-only Lua script"},
    command_info{"evalsha", verb::evalsha, -3, "noscript", 0, 0, 0, "scripting",
                 "Runs a cached script"},
    command_info{"evalsha_ro", verb::evalsha, -3, "readonly noscript", 0, 0, 0, "scripting",
                 "Runs a cached read-only script"},
    command_info{"exec", verb::exec, 1, "noscript", 0, 0, 0, "transactions",
                 "Executes a transaction"},
    command_info{"exists", verb::exists, -2, reads, 1, -1, 1, "generic",
                 "Counts the keys that exist"},
    command_info{"expire", verb::expire, -3, "write fast", 1, 1, 1, "generic",
                 "Sets a key's TTL in seconds"},
    command_info{"expireat", verb::expireat, -3, "write fast", 1, 1, 1, "generic",
                 "Sets the expiry in Unix seconds"},
    command_info{"expiretime", verb::expiretime, 2, reads, 1, 1, 1, "generic",
                 "The expiry in Unix seconds"},
    command_info{"flushall", verb::flush, -1, "write", 0, 0, 0, "generic", "Removes every key"},
    command_info{"flushdb", verb::flush, -1, "write", 0, 0, 0, "generic", "Removes every key"},
    command_info{"get", verb::get, 2, reads, 1, 1, 1, "string", "The value of a key"},
    command_info{"getdel", verb::getdel, 2, "write fast", 1, 1, 1, "string",
                 "The value of a key, which is removed"},
    command_info{"getex", verb::getex, -2, "write fast", 1, 1, 1, "string",
                 "Returns a value and changes its TTL"},
    command_info{"getrange", verb::getrange, 4, "readonly", 1, 1, 1, "string",
                 "Returns part of a value"},
    command_info{"getset", verb::getset, 3, writes, 1, 1, 1, "string",
                 "Sets a key and returns its previous value"},
    command_info{"hello", verb::hello, -1, about, 0, 0, 0, "connection",
                 "Chooses the version of the protocol"},
    command_info{"incr", verb::incr, 2, writes, 1, 1, 1, "string", "Adds one"},
    command_info{"incrby", verb::incrby, 3, writes, 1, 1, 1, "string", "Adds a number"},
    command_info{"incrbyfloat", verb::incrbyfloat, 3, writes, 1, 1, 1, "string",
                 "Adds a floating-point number"},
    command_info{"info", verb::info, -1, "loading stale", 0, 0, 0, "server",
                 "What the server and its node are doing"},
    command_info{"keys", verb::keys, 2, "readonly", 0, 0, 0, "generic",
                 "The keys that match a pattern"},
    command_info{"lcs", verb::lcs, -3, "readonly", 1, 2, 1, "string",
                 "The longest common subsequence of two values"},
    command_info{"mget", verb::mget, -2, reads, 1, -1, 1, "string", "The values of several keys"},
    command_info{"mset", verb::mset, -3, "write denyoom", 1, -1, 2, "string", "Sets several keys"},
    command_info{"msetnx", verb::msetnx, -3, "write denyoom", 1, -1, 2, "string",
                 "Sets several keys if none of them exists"},
    command_info{"multi", verb::multi, 1, "noscript fast", 0, 0, 0, "transactions",
                 "Starts a transaction"},
    command_info{"persist", verb::persist, 2, "write fast", 1, 1, 1, "generic",
                 "Removes a key's TTL"},
    command_info{"pexpire", verb::pexpire, -3, "write fast", 1, 1, 1, "generic",
                 "Sets a key's TTL in milliseconds"},
    command_info{"pexpireat", verb::pexpireat, -3, "write fast", 1, 1, 1, "generic",
                 "Sets the expiry in Unix milliseconds"},
    command_info{"pexpiretime", verb::pexpiretime, 2, reads, 1, 1, 1, "generic",
                 "The expiry in Unix milliseconds"},
    command_info{"ping", verb::ping, -1, about, 0, 0, 0, "connection", "Answers PONG"},
    command_info{"psetex", verb::psetex, 4, "write denyoom", 1, 1, 1, "string",
                 "Sets a key with a TTL in milliseconds"},
    command_info{"pttl", verb::pttl, 2, reads, 1, 1, 1, "generic",
                 "Milliseconds that a key has left"},
    command_info{"quit", verb::quit, -1, about, 0, 0, 0, "connection", "Closes the connection"},
    command_info{"rename", verb::rename, 3, "write denyoom", 1, 2, 1, "generic", "Renames a key"},
    command_info{"renamenx", verb::renamenx, 3, writes, 1, 2, 1, "generic",
                 "Renames a key unless the new name exists"},
    command_info{"reset", verb::reset, 1, about, 0, 0, 0, "connection",
                 "Resets the connection: protocol 2, no name"},
    command_info{"scan", verb::scan, -2, "readonly", 0, 0, 0, "generic", "One page of the keys"},
    command_info{"script", verb::script, -2, "noscript", 0, 0, 0, "scripting",
                 "LOAD, EXISTS, FLUSH, KILL"},
    command_info{"select", verb::select, 2, about, 0, 0, 0, "connection",
                 "Database 0 is the only one"},
    command_info{"set", verb::set, -3, "write denyoom", 1, 1, 1, "string", "Sets a key"},
    command_info{"setex", verb::setex, 4, "write denyoom", 1, 1, 1, "string",
                 "Sets a key with a TTL in seconds"},
    command_info{"setnx", verb::setnx, 3, writes, 1, 1, 1, "string", "Sets a key unless it exists"},
    command_info{"setrange", verb::setrange, 4, "write denyoom", 1, 1, 1, "string",
                 "Overwrites part of a value"},
    command_info{"strlen", verb::strlen, 2, reads, 1, 1, 1, "string", "Bytes of a value"},
    command_info{"substr", verb::getrange, 4, "readonly", 1, 1, 1, "string",
                 "Returns part of a value"},
    command_info{"synod", verb::synod, -2, "write", 0, 0, 0, "synod",
                 "STATUS, SNAPSHOT, BACKUP, SESSION, UNLOCK, RENEW"},
    command_info{"time", verb::time, 1, reads, 0, 0, 0, "server", "The cluster's wall clock"},
    command_info{"touch", verb::exists, -2, reads, 1, -1, 1, "generic",
                 "Counts the keys that exist"},
    command_info{"ttl", verb::ttl, 2, reads, 1, 1, 1, "generic", "Seconds that a key has left"},
    command_info{"type", verb::type, 2, reads, 1, 1, 1, "generic", "string, or none"},
    command_info{"unlink", verb::del, -2, "write fast", 1, -1, 1, "generic", "Removes keys"},
    command_info{"unwatch", verb::unwatch, 1, "noscript fast", 0, 0, 0, "transactions",
                 "Forgets the watched keys"},
    command_info{"watch", verb::watch, -2, "noscript fast", 1, -1, 1, "transactions",
                 "Makes EXEC fail if one of the keys changes"},
};

constexpr bool in_order() {
  for (std::size_t i = 1; i < command_table.size(); ++i) {
    if (command_table[i - 1].name >= command_table[i].name) return false;
  }
  return true;
}
static_assert(in_order());

// The index of the first command whose name starts with a given byte, or a later one.
constexpr auto first_by_initial = [] {
  std::array<std::size_t, 257> first{};
  for (command_info const& each : command_table)
    ++first[static_cast<std::size_t>(each.name[0]) + 1];
  for (std::size_t i = 1; i < first.size(); ++i) first[i] += first[i - 1];
  return first;
}();

}  // namespace

std::span<command_info const> all_commands() noexcept { return command_table; }

command_info const* find_command(std::string_view name) noexcept {
  std::array<char, 16> lower{};
  if (name.size() > lower.size()) return nullptr;
  std::transform(name.begin(), name.end(), lower.begin(), small);
  std::string_view const wanted{lower.data(), name.size()};
  std::size_t const initial = static_cast<unsigned char>(lower[0]);
  for (std::size_t i = first_by_initial[initial]; i < first_by_initial[initial + 1]; ++i) {
    if (command_table[i].name == wanted) return &command_table[i];
  }
  return nullptr;
}

bool same_word(std::string_view a, std::string_view b) noexcept {
  return a.size() == b.size() && std::equal(a.begin(), a.end(), b.begin(),
                                            [](char x, char y) { return small(x) == small(y); });
}

std::string lowercase(std::string_view text) {
  std::string lower{text};
  std::transform(lower.begin(), lower.end(), lower.begin(), small);
  return lower;
}

bool matches_pattern(std::string_view pattern, std::string_view text) {
  return synod::machine::matches_glob(lowercase(pattern), text);
}

bool runs_in_machine(command_info const& what, argument_list words) noexcept {
  switch (what.what) {
    case verb::ping:
    case verb::echo:
    case verb::select:
    case verb::dbsize:
    case verb::time: return true;
    case verb::synod: return same_word(words[1], "unlock") || same_word(words[1], "renew");
    default: return what.group == "string" || what.group == "generic";
  }
}

std::string script_usage_error(argument_list words) {
  std::string const sub = lowercase(words[1]);
  auto const unless = [&](bool fits) {
    return fits ? "" : arguments::arity_error("script|" + sub);
  };
  if (sub == "load") return unless(words.size() == 3);
  if (sub == "exists") return unless(words.size() >= 3);
  if (sub == "kill" || sub == "help") return unless(words.size() == 2);
  if (sub == "flush") return {};
  return std::string{"ERR unknown subcommand '"}.append(words[1].substr(0, 128)) +
         "'. Try SCRIPT HELP.";
}

void run_stateless_command(command_info const& what, argument_list words, reply_writer& reply) {
  if (words.size() > 2) return reply.error(arguments::arity_error(what.name));
  if (words.size() == 1) return reply.simple("PONG");
  if (what.what != verb::select) return reply.bulk(words[1]);
  auto const number = arguments::integer_in(words[1]);
  if (!number) return reply.error(arguments::not_an_integer);
  *number == 0 ? reply.simple("OK")
               : reply.error("ERR DB index is out of range: 0 is the only one");
}

}  // namespace synod_server
