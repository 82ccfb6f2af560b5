// SPDX-License-Identifier: BSL-1.0
#include "apps/server/own_commands.hpp"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdio>
#include <utility>

#include "apps/server/backup_command.hpp"
#include "apps/server/clients.hpp"
#include "apps/text/escape.hpp"
#include "synod/quorum/detail/print_membership.hpp"
#include "synod/text.hpp"
#include "synod/version.hpp"

namespace synod_server {

namespace {

using word_list = std::vector<std::string_view>;

void add_line(std::string& text, std::string_view name, std::string_view value) {
  text.append(name).append(":").append(::text::escaped(value)).append("\r\n");
}
void add_line(std::string& text, std::string_view name, std::uint64_t value) {
  add_line(text, name, std::to_string(value));
}

// Bytes of memory that the process holds.
std::uint64_t resident_bytes() {
  std::FILE* const file = std::fopen("/proc/self/statm", "re");
  if (file == nullptr) return 0;
  unsigned long long total = 0;
  unsigned long long resident = 0;
  int const read = std::fscanf(file, "%llu %llu", &total, &resident);
  std::fclose(file);
  return read == 2 ? resident * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE)) : 0;
}

constexpr std::string_view version{synod::version_string};

std::uint64_t seconds_since(clock::time_point start) {
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::seconds>(clock::now() - start).count());
}

// --- SYNOD STATUS ---

char const* role_of(node const& behind, synod::service_metrics const& now) {
  if (behind->failure()) return "stopped";
  if (now.who_leads.leads) return "leader";
  if (behind->campaigns()) return "candidate";
  auto const* const own = now.members.find({behind.id});
  return own != nullptr && own->learner ? "learner" : "follower";
}

std::string status_text(clients const& all) {
  node const& behind = all.behind();
  synod::service_metrics const now = behind->current_metrics();
  synod::node_id const leader = now.who_leads.leader.value_or(synod::node_id{});
  log_figures const disk = behind.figures();
  auto const snapshot = behind->log().snapshot().value_or(synod::snapshot_info{});
  std::string text;
  add_line(text, "id", behind.id);
  add_line(text, "role", role_of(behind, now));
  add_line(text, "leader", leader.value);
  add_line(text, "leader_clients",
           leader.value == behind.id ? behind.clients_at : behind->about(leader));
  add_line(text, "term", now.who_leads.ballot.value);
  add_line(text, "commit", now.committed.value);
  add_line(text, "applied", now.applied.value);
  add_line(text, "last_index", disk.last_index);
  add_line(text, "snapshot_index", snapshot.at.index.value);
  add_line(text, "snapshot_bytes", snapshot.bytes);
  add_line(text, "snapshots_taken", now.counters.snapshots_taken);
  add_line(text, "log_entries", disk.last_index - now.compacted.value);
  add_line(text, "commands_applied", now.counters.applied);
  add_line(text, "batches", now.counters.batches);
  add_line(text, "syncs", disk.syncs);
  add_line(text, "rocksdb_memory", disk.rocksdb_memory);
  add_line(text, "keys", behind.keys().size());
  add_line(text, "sessions", behind->state().open_sessions());
  add_line(text, "replicated_ms", behind->state().now().ns / 1'000'000);
  add_line(text, "connections", all.connected());
  add_line(text, "protocol", behind.protocol);
  add_line(text, "protocol_version", now.protocol);
  add_line(text, "cluster_id", now.cluster_id);
  add_line(text, "state_verified", now.state_verified.value);
  add_line(text, "state_diverged", now.state_diverged.value);
  if (std::string const why = behind->unready(); !why.empty()) add_line(text, "not_ready", why);
  add_line(text, "members", synod::to_text(now.members));
  for (auto const& peer : behind->nodes()) {
    if (peer.node.value == behind.id) continue;
    add_line(
        text, text_of("peer", peer.node.value),
        to_text(peer.at) + (behind->is_connected(peer.node) ? ",connected" : ",not connected"));
  }
  return text;
}

// --- INFO ---

void info_server(std::string& text, clients const& all) {
  add_line(text, "synod_version", version);
  add_line(text, "redis_version", "7.0.0");  // what clients may take its replies for
  add_line(text, "redis_mode", "standalone");
  add_line(text, "process_id", static_cast<std::uint64_t>(getpid()));
  add_line(text, "cluster", all.behind().cluster);
  add_line(text, "uptime_in_seconds", seconds_since(all.started()));
}
void info_clients(std::string& text, clients& all) {
  add_line(text, "connected_clients", all.connected());
  add_line(text, "maxclients", all.limits().max_clients);
  add_line(text, "client_memory", all.memory());
  add_line(text, "client_memory_limit", all.limits().max_memory_bytes);
}
void info_memory(std::string& text, clients const& all) {
  add_line(text, "used_memory_rss", resident_bytes());
  add_line(text, "rocksdb_memory", all.behind().figures().rocksdb_memory);
  add_line(text, "number_of_cached_scripts", all.behind().keys().cached_scripts());
  add_line(text, "watched_keys", all.behind().keys().watched_keys());
  add_line(text, "keys_memory", all.behind().keys().bytes());
  add_line(text, "client_memory", all.memory());
}
void info_stats(std::string& text, clients& all) {
  client_counts const& counts = all.counts();
  add_line(text, "total_connections_received", counts.accepted);
  add_line(text, "rejected_connections", counts.rejected);
  add_line(text, "total_commands_processed", counts.commands);
  add_line(text, "protocol_errors", counts.protocol_errors);
  add_line(text, "evicted_clients", counts.evicted);
  add_line(text, "unknown_outcomes", counts.unanswered);
}
void info_keyspace(std::string& text, clients const& all) {
  std::size_t const keys = all.behind().keys().size();
  if (keys != 0) add_line(text, "db0", text_of("keys=", keys));
}

void info(clients& all, connection& from, word_list const& words) {
  auto const wanted = [&](std::string_view section) {
    if (words.size() == 1) return true;
    return std::any_of(words.begin() + 1, words.end(), [&](std::string_view word) {
      return same_word(word, section) || same_word(word, "all") || same_word(word, "default") ||
             same_word(word, "everything");
    });
  };
  std::string text;
  auto const section = [&](std::string_view name, auto&& add) {
    std::string lower{name};
    lower[0] = static_cast<char>(lower[0] - 'A' + 'a');
    if (!wanted(lower)) return;
    if (!text.empty()) text += "\r\n";
    text.append("# ").append(name).append("\r\n");
    add();
  };
  section("Server", [&] { info_server(text, all); });
  section("Clients", [&] { info_clients(text, all); });
  section("Memory", [&] { info_memory(text, all); });
  section("Stats", [&] { info_stats(text, all); });
  section("Raft", [&] { text += status_text(all); });
  section("Keyspace", [&] { info_keyspace(text, all); });
  from.reply([&](reply_writer& r) { r.verbatim(text); });
}

// --- AUTH, ACL ---

void auth(clients& all, connection& from, word_list const& words) {
  std::string refused = "ERR wrong number of arguments for 'auth' command";
  if (words.size() == 2) refused = all.log_in(from, "default", words[1]);
  if (words.size() == 3) refused = all.log_in(from, words[1], words[2]);
  from.reply([&](reply_writer& r) { refused.empty() ? r.simple("OK") : r.error(refused); });
}

void acl(connection& from, word_list const& words) {
  from.reply([&](reply_writer& r) {
    if (words.size() == 2 && same_word(words[1], "whoami")) {
      r.bulk(from.user.empty() ? "default" : from.user);
    } else {
      r.error("ERR only ACL WHOAMI is supported: all users may use all keys");
    }
  });
}

// --- HELLO ---

constexpr char bad_client_name[] =
    "ERR Client names cannot contain spaces, newlines or special characters.";

// What CLIENT LIST can print as one field.
bool is_name(std::string_view text) {
  return text.size() <= 256 &&
         std::all_of(text.begin(), text.end(), [](char c) { return c >= '!' && c <= '~'; });
}

void hello(clients& all, connection& from, word_list const& words) {
  int version_asked = from.protocol();
  std::string name = from.name;
  std::size_t who = 0;  // where AUTH names the user; 0: nowhere
  if (words.size() > 1) {
    auto const [end, wrong] =
        std::from_chars(words[1].data(), words[1].data() + words[1].size(), version_asked);
    if (wrong != std::errc{} || end != words[1].data() + words[1].size()) {
      return from.reply([](reply_writer& r) {
        r.error("ERR Protocol version is not an integer or out of range");
      });
    }
    if (version_asked != 2 && version_asked != 3) {
      return from.reply([](reply_writer& r) { r.error("NOPROTO unsupported protocol version"); });
    }
  }
  for (std::size_t i = 2; i < words.size(); ++i) {
    if (same_word(words[i], "auth") && i + 2 < words.size()) {
      who = i + 1;
      i += 2;
      continue;
    }
    if (same_word(words[i], "setname") && i + 1 < words.size()) {
      name = words[++i];
      if (!is_name(name)) return from.reply([](reply_writer& r) { r.error(bad_client_name); });
      continue;
    }
    return from.reply([&](reply_writer& r) {
      r.error(text_of("ERR Syntax error in HELLO option '", words[i].substr(0, 128), "'"));
    });
  }
  std::string const refused = who == 0 ? "" : all.log_in(from, words[who], words[who + 1]);
  if (!refused.empty()) return from.reply([&](reply_writer& r) { r.error(refused); });
  if (all.is_stranger(from)) {
    return from.reply([](reply_writer& r) {
      r.error(
          "NOAUTH HELLO must be called with the client already authenticated, or with AUTH "
          "<user> <password>");
    });
  }
  from.name = name;
  from.set_protocol(version_asked);
  from.reply([&](reply_writer& r) {
    r.map(7);
    r.bulk("server");
    r.bulk("synod");
    r.bulk("version");
    r.bulk(version);
    r.bulk("proto");
    r.integer(version_asked);
    r.bulk("id");
    r.integer(static_cast<std::int64_t>(from.id()));
    r.bulk("mode");
    r.bulk("standalone");
    r.bulk("role");
    r.bulk("master");
    r.bulk("modules");
    r.array(0);
  });
}

// --- CLIENT ---

// User names may contain spaces, which separate the fields of CLIENT LIST.
std::string user_field(std::string_view user) {
  std::string field;
  for (char const c : text::escaped(user)) c == ' ' ? field += "\\x20" : field += c;
  return field;
}

std::string describe(connection const& who) {
  return text_of("id=", who.id(), " addr=", who.from(), " name=", who.name,
                 " age=", seconds_since(who.since()), " db=0 tot-mem=", who.memory(),
                 " cmd=", who.last_command.empty() ? std::string_view{"NULL"} : who.last_command,
                 " resp=", who.protocol(),
                 " user=", who.user.empty() ? "default" : user_field(who.user),
                 " lib-name=", who.library, " lib-ver=", who.library_version);
}

void client(clients& all, connection& from, word_list const& words) {
  std::string_view const sub = words[1];
  auto const is = [&](std::string_view name, std::size_t count) {
    return same_word(sub, name) && words.size() == count;
  };
  auto const ok = [&] { from.reply([](reply_writer& r) { r.simple("OK"); }); };
  auto const wrong = [&](std::string_view text) {
    from.reply([&](reply_writer& r) { r.error(text); });
  };
  if (is("id", 2)) {
    return from.reply([&](reply_writer& r) { r.integer(static_cast<std::int64_t>(from.id())); });
  }
  if (is("getname", 2)) {
    return from.reply([&](reply_writer& r) { from.name.empty() ? r.null() : r.bulk(from.name); });
  }
  if (is("setname", 3)) {
    if (!is_name(words[2])) return wrong(bad_client_name);
    from.name = words[2];
    return ok();
  }
  if (is("setinfo", 4)) {
    bool const library = same_word(words[2], "lib-name");
    if (!library && !same_word(words[2], "lib-ver")) {
      return wrong("ERR Unrecognized option of CLIENT SETINFO");
    }
    if (!is_name(words[3])) {
      return wrong(
          "ERR lib-name and lib-ver cannot contain spaces, newlines or special characters.");
    }
    (library ? from.library : from.library_version) = words[3];
    return ok();
  }
  if (is("info", 2)) {
    return from.reply([&](reply_writer& r) { r.verbatim(describe(from) + "\n"); });
  }
  if (same_word(sub, "list") && words.size() == 2) {
    std::string text;
    all.for_each([&](connection const& each) { text += describe(each) + "\n"; });
    return from.reply([&](reply_writer& r) { r.verbatim(text); });
  }
  if (is("reply", 3) && same_word(words[2], "on")) return ok();
  if (is("no-touch", 3)) return ok();
  if (is("no-evict", 3)) {
    if (same_word(words[2], "off")) return ok();
    return wrong("ERR CLIENT NO-EVICT ON is not supported: any client can be evicted");
  }
  wrong(text_of("ERR unknown subcommand or wrong number of arguments for 'client|",
                sub.substr(0, 64), "'"));
}

// --- COMMAND ---

std::vector<std::string_view> split(std::string_view text) {
  std::vector<std::string_view> parts;
  while (!text.empty()) {
    auto const end = std::min(text.find(' '), text.size());
    parts.push_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return parts;
}

void command_entry(reply_writer& r, command_info const& info) {
  r.array(10);
  r.bulk(info.name);
  r.integer(info.arity);
  auto const flags = split(info.flags);
  r.set(flags.size());
  for (std::string_view const flag : flags) r.simple(flag);
  r.integer(info.first_key);
  r.integer(info.last_key);
  r.integer(info.key_step);
  r.set(0);    // categories of access
  r.array(0);  // hints
  r.array(0);  // keys, in detail
  r.array(0);  // subcommands
}

void command_docs(reply_writer& r, std::vector<command_info const*> const& which) {
  r.map(which.size());
  for (command_info const* const info : which) {
    r.bulk(info->name);
    r.map(3);
    r.bulk("summary");
    r.bulk(info->summary);
    r.bulk("since");
    r.bulk("1.0.0");
    r.bulk("group");
    r.bulk(info->group);
  }
}

void command(connection& from, word_list const& words) {
  auto const all = all_commands();
  if (words.size() == 1 || (same_word(words[1], "info") && words.size() == 2)) {
    return from.reply([&](reply_writer& r) {
      r.array(all.size());
      for (command_info const& each : all) command_entry(r, each);
    });
  }
  if (same_word(words[1], "count")) {
    return from.reply([&](reply_writer& r) { r.integer(static_cast<std::int64_t>(all.size())); });
  }
  if (same_word(words[1], "list") && words.size() == 2) {
    return from.reply([&](reply_writer& r) {
      r.array(all.size());
      for (command_info const& each : all) r.bulk(each.name);
    });
  }
  if (same_word(words[1], "info")) {
    return from.reply([&](reply_writer& r) {
      r.array(words.size() - 2);
      for (std::size_t i = 2; i < words.size(); ++i) {
        command_info const* const info = find_command(words[i]);
        info != nullptr ? command_entry(r, *info) : r.null_array();
      }
    });
  }
  if (same_word(words[1], "docs")) {
    std::vector<command_info const*> which;
    for (std::size_t i = 2; i < words.size(); ++i) {
      if (command_info const* const info = find_command(words[i])) which.push_back(info);
    }
    if (words.size() == 2) {
      for (command_info const& each : all) which.push_back(&each);
    }
    return from.reply([&](reply_writer& r) { command_docs(r, which); });
  }
  from.reply([&](reply_writer& r) {
    r.error(text_of("ERR unknown subcommand '", words[1].substr(0, 64),
                    "'. COMMAND supports COUNT, DOCS, INFO and LIST."));
  });
}

// --- CONFIG ---

void config(clients& all, connection& from, word_list const& words) {
  if (!same_word(words[1], "get") || words.size() < 3) {
    return from.reply([](reply_writer& r) {
      r.error("ERR only CONFIG GET is supported: configure the server on its command line");
    });
  }
  client_limits const& limits = all.limits();
  std::array<std::pair<std::string_view, std::string>, 8> const settings{{
      {"appendfsync", "always"},
      {"appendonly", "yes"},
      {"databases", "1"},
      {"maxclients", std::to_string(limits.max_clients)},
      {"maxmemory-clients", std::to_string(limits.max_memory_bytes)},
      {"proto-max-bulk-len", std::to_string(limits.resp.max_bulk_bytes)},
      {"save", ""},
      {"timeout", "0"},
  }};
  std::vector<std::size_t> found;
  for (std::size_t i = 0; i < settings.size(); ++i) {
    if (std::any_of(words.begin() + 2, words.end(), [&](std::string_view pattern) {
          return matches_pattern(pattern, settings[i].first);
        })) {
      found.push_back(i);
    }
  }
  from.reply([&](reply_writer& r) {
    r.map(found.size());
    for (std::size_t const i : found) {
      r.bulk(settings[i].first);
      r.bulk(settings[i].second);
    }
  });
}

// --- SYNOD ---

void synod_command(clients& all, connection& from, word_list const& words) {
  if (same_word(words[1], "backup")) return run_backup_command(all, from, words);
  if (same_word(words[1], "status")) {
    return from.reply([&](reply_writer& r) { r.verbatim(status_text(all)); });
  }
  if (all.behind()->take_snapshot()) {
    return from.reply([](reply_writer& r) { r.simple("Snapshot begun"); });
  }
  from.reply([](reply_writer& r) {
    r.error("ERR no snapshot: nothing was applied since the last one, or one is being written");
  });
}

void reset(connection& from) {
  from.set_protocol(2);
  from.name.clear();
  from.user.clear();
  from.transaction = {};
  from.reply([](reply_writer& r) { r.simple("RESET"); });
}

}  // namespace

bool is_own_command(command_info const& info, std::vector<std::string_view> const& words) noexcept {
  if (info.what == verb::synod)
    return same_word(words[1], "status") || same_word(words[1], "snapshot") ||
           same_word(words[1], "backup");
  return info.group == "connection" || (info.group == "server" && !runs_in_machine(info, words));
}

bool is_for_strangers(command_info const& info) noexcept {
  return info.what == verb::auth || info.what == verb::hello || info.what == verb::quit ||
         info.what == verb::reset;
}

void run_own_command(clients& all, connection& from, command_info const& info_of,
                     std::vector<std::string_view> const& words) {
  switch (info_of.what) {
    case verb::ping:
    case verb::echo:
    case verb::select:
      return from.reply([&](reply_writer& r) { run_stateless_command(info_of, words, r); });
    case verb::info: return info(all, from, words);
    case verb::hello: return hello(all, from, words);
    case verb::acl: return acl(from, words);
    case verb::auth: return auth(all, from, words);
    case verb::client: return client(all, from, words);
    case verb::command: return command(from, words);
    case verb::config: return config(all, from, words);
    case verb::reset: return reset(from);
    case verb::quit:
      from.reply([](reply_writer& r) { r.simple("OK"); });
      return from.close_when_answered();
    case verb::synod: return synod_command(all, from, words);
    default: return;
  }
}

std::string unknown_command(std::vector<std::string_view> const& words) {
  std::string text =
      text_of("ERR unknown command '", words[0].substr(0, 128), "', with args beginning with: ");
  for (std::size_t i = 1; i < words.size() && text.size() < 256; ++i) {
    text += text_of("'", words[i].substr(0, 128), "' ");
  }
  return text;
}

}  // namespace synod_server
