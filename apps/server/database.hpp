// SPDX-License-Identifier: BSL-1.0
// Commands of clients as commands and questions of the replicated machine, and its answers as
// replies.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "apps/server/batch.hpp"
#include "apps/server/commands.hpp"
#include "apps/server/resp_reply.hpp"
#include "synod/machine/detail/command.hpp"
#include "synod/service/detail/outstanding_call.hpp"

namespace synod_server {

/// How the machine's answer becomes a reply.
enum class reply_form : std::uint8_t {
  ok,                 ///< +OK
  ok_or_null,         ///< +OK; null where the condition is not met
  old_value,          ///< the value before, or null
  value,              ///< the value, or null
  values,             ///< of several keys, each the value or null
  keys,               ///< all of them
  scanned_keys,       ///< the same behind a cursor that says: these were all
  page,               ///< the next cursor and some keys
  length,             ///< of the value; 0 where there is none
  type,               ///< string or none
  number,             ///< the number
  one_or_zero,        ///< 1, or 0 where nothing was done
  seconds_left,       ///< -2 no key, -1 no end
  milliseconds_left,  ///< the same
  session_opened,     ///< the id of the session
  session_done,       ///< +OK
  nodes_changed,      ///< +OK
  awaits_barrier,     ///< none yet: `words` run once this node is up to date
  passed_barrier,     ///< likewise, and now it is
  empty_page,         ///< cursor 0 and no keys
  // Of batches.
  encoded,      ///< the response as it is
  transaction,  ///< the same, for EXEC
  watched,      ///< +OK
};

/// A command for the machine.
struct translation {
  /// Empty; otherwise the error to reply, with its code.
  std::string error;
  byte_list command;
  /// `command` is for the key-value store, unless this says that it is an entry for the sessions.
  synod::delivery how = synod::delivery::exactly_once;
  /// It changes nothing, although it may go through the log.
  bool only_reads = false;
  /// Its reply may be as long as a value.
  bool replies_value = false;
  reply_form form = reply_form::ok;

  /// Of a SYNOD command about the nodes.
  std::vector<std::string> words;
  /// Entries to propose before `command`, last first.
  std::vector<byte_list> parts;
  std::uint64_t batch_id = 0;  ///< 0 unless the response may be one of the `long_responses`

  std::size_t bytes() const noexcept {
    std::size_t sum = command.size();
    for (byte_list const& each : parts) sum += each.size();
    return sum;
  }
  bool has_batch() const noexcept { return form >= reply_form::encoded; }
  /// As new, but for the memory.
  void clear() noexcept {
    error.clear();
    command.clear();
    words.clear();
    parts.clear();
    batch_id = 0;
    how = synod::delivery::exactly_once;
    only_reads = replies_value = false;
    form = reply_form::ok;
  }
};

/// Translates a command whose arity is right: one for keys, and of synod: session, unlock
/// and renew. `into` keeps its memory.
void translate(command_info const& info, argument_list words, translation& into,
               batch_limits const& limits = {}, std::uint8_t resp = 2);
/// Adds the wall clock to the batch. Unless it `may_store` values, it is accepted at the quota.
void translate_batch(command_batch batch, bool may_store, translation& into);

/// Rewrites an MGET as a batch, whose response may be long.
void make_long_read(translation& asked, batch_limits const& limits, std::uint8_t resp);
bool is_too_long_read(translation const& asked, std::span<std::byte const> answer);

/// A TTL beyond 63 bits of nanoseconds is reported as this number, which is below -1. Its own
/// inverse.
constexpr std::int64_t far_ttl_code(std::int64_t milliseconds) noexcept {
  return -2 - milliseconds;
}

/// A script that was rejected at the quota may only want to read or delete. Rewrites `asked` so
/// that it is accepted, and fails if it stores a value. Returns false if that does not apply.
bool forbid_storing(translation& asked);

/// Replies what the machine answered to it.
void render(translation const& asked, std::span<std::byte const> answer, reply_writer& reply);

/// `out` becomes the bytes of a command or question.
template <class Body>
void encode_into(Body const& body, byte_list& out) {
  out.resize(synod::detail::command_size(body));
  (void)synod::machine::encode_command(body, out);
}

}  // namespace synod_server
