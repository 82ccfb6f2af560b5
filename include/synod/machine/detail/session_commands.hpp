// SPDX-License-Identifier: BSL-1.0
// What is said to `sessions` and what it answers, described once.
// Its names are public; its path is not.
#pragma once

#include "synod/base/detail/time.hpp"
#include "synod/machine/detail/command.hpp"
#include "synod/reflect/decode.hpp"
#include "synod/reflect/detail/printer.hpp"
#include "synod/reflect/detail/time_types.hpp"

namespace synod::inline SYNOD_ABI::machine {

/// The first byte of a command; the struct of the same name follows.
enum class session_verb : std::uint8_t {
  open,
  request,
  keep_alive,
  close,
  advance,
  direct,
  nodes,
  protocol,
  amend_nodes,
  cluster_id,
  // See detail/history_commands.hpp.
  initial_state,
  settings,
  era,
  set_limit,
  list_limits,
};
constexpr session_verb last_value(session_verb) noexcept { return session_verb::list_limits; }
constexpr char const* name_of(session_verb what) noexcept {
  constexpr char const* names[] = {"open",        "request",    "keep_alive",    "close",
                                   "advance",     "direct",     "nodes",         "protocol",
                                   "amend_nodes", "cluster_id", "initial_state", "settings",
                                   "era",         "set_limit",  "list_limits"};
  return names[static_cast<int>(what)];
}
using synod::operator<<;

namespace detail {
/// Begins an entry that sets the duration of read leases, in 8 bytes of nanoseconds.
inline constexpr std::byte read_lease_verb{0x82};

/// Whether the entry is a command or a change of a limit, and not about sessions or nodes.
constexpr bool reaches_machine(std::span<std::byte const> entry) noexcept {
  auto const verb = entry.empty() ? session_verb::open : static_cast<session_verb>(entry.front());
  return verb == session_verb::request || verb == session_verb::direct ||
         verb == session_verb::set_limit;
}
/// Begins an entry that sets or lifts the seal of a final backup, as a bool. The `session` of the
/// response is its index. A `bad_command` until `one_history_version` is in force.
inline constexpr std::byte seal_verb{0x88};
/// The `response` beside `disk_full` that makes it a rejection by the seal. Clients of 0.3.0 cannot
/// read a new status, and report this one as `log_full`.
inline constexpr std::byte sealed_mark[] = {std::byte{2}};
}  // namespace detail

/// Opens a session, whose id is the `context::index` of this command. It ends when so much
/// replicated time passes without a command of its own.
struct session_open {
  static constexpr session_verb verb = session_verb::open;
  duration timeout;
};

/// A command for the machine inside, to be executed once however often it arrives.
struct session_request {
  static constexpr session_verb verb = session_verb::request;
  log_index session;
  std::uint64_t sequence = 0;           ///< rises by one in this session, from any number above 0
  std::uint64_t first_outstanding = 0;  ///< the client has the responses of all before it
  std::span<std::byte const> command;
};

struct session_keep_alive {
  static constexpr session_verb verb = session_verb::keep_alive;
  log_index session;
};

struct session_close {
  static constexpr session_verb verb = session_verb::close;
  log_index session;
};

/// The only way in which time reaches the machine, and the one inside. Told by the leader; a
/// time before the last one counts as that one.
struct session_advance {
  static constexpr session_verb verb = session_verb::advance;
  instant now;
};

/// A command for the machine inside from who has no session: executed as often as it arrives.
struct session_direct {
  static constexpr session_verb verb = session_verb::direct;
  std::span<std::byte const> command;
};

/// The longest list of nodes that is kept; session_nodes.hpp has the command, and that of
/// `protocol`.
inline constexpr std::size_t max_node_list_bytes = 1024;

enum class session_status : std::uint8_t {
  ok,                    ///< executed, now or before; or opened, refreshed, closed, advanced
  bad_command,           ///< the bytes are no command
  no_session,            ///< never opened, closed or expired: not executed
  stale,                 ///< the client has said that it has this response: not executed
  too_many_sessions,     ///< the limit is reached: not opened
  too_many_outstanding,  ///< further ahead than responses are kept: not executed
  bad_timeout,           ///< zero, or beyond the limit: not opened
  reply_too_large,       ///< executed once, but its response is larger than what is kept
  // From a node that kept this attempt out of the log. An earlier attempt may have been executed.
  over_quota,
  disk_full,
};
constexpr session_status last_value(session_status) noexcept { return session_status::disk_full; }
constexpr char const* name_of(session_status status) noexcept {
  switch (status) {
    case session_status::ok: return "ok";
    case session_status::bad_command: return "bad_command";
    case session_status::no_session: return "no_session";
    case session_status::stale: return "stale";
    case session_status::too_many_sessions: return "too_many_sessions";
    case session_status::too_many_outstanding: return "too_many_outstanding";
    case session_status::bad_timeout: return "bad_timeout";
    case session_status::reply_too_large: return "reply_too_large";
    case session_status::over_quota: return "over_quota";
    case session_status::disk_full: return "disk_full";
  }
  return "?";
}

namespace detail {
/// A node's response to a change of nodes or limits by a client that is no administrator. The
/// machine never gives it to those, and clients of every version read it as a failure.
inline constexpr session_status denied_entry = session_status::no_session;
/// `permission_denied` as a typed machine's response.
inline constexpr std::byte denied_response[] = {std::byte{0}, std::byte{2}, std::byte{96}};
constexpr bool is_denial(std::span<std::byte const> response) noexcept {
  return response.size() == 3 && response[0] == denied_response[0] &&
         response[1] == denied_response[1] && response[2] == denied_response[2];
}
}  // namespace detail

/// What is answered to every command. Of the same request always the same bytes, but for a
/// `response` with `reply_too_large`.
struct session_response {
  session_status status = session_status::ok;
  log_index session;                    ///< the session it concerns; 0: none
  std::uint64_t sequence = 0;           ///< of a request
  std::span<std::byte const> response;  ///< the inner machine's, to a request that was executed
};

namespace detail {
constexpr bool is_sealed(session_response const& said) noexcept {
  return said.status == session_status::disk_full && said.response.size() == 1 &&
         said.response[0] == sealed_mark[0];
}
}  // namespace detail

}  // namespace synod::inline SYNOD_ABI::machine

BOOST_HANA_ADAPT_STRUCT(synod::machine::session_open, timeout);
BOOST_HANA_ADAPT_STRUCT(synod::machine::session_request, session, sequence, first_outstanding,
                        command);
BOOST_HANA_ADAPT_STRUCT(synod::machine::session_keep_alive, session);
BOOST_HANA_ADAPT_STRUCT(synod::machine::session_close, session);
BOOST_HANA_ADAPT_STRUCT(synod::machine::session_advance, now);
BOOST_HANA_ADAPT_STRUCT(synod::machine::session_direct, command);
BOOST_HANA_ADAPT_STRUCT(synod::machine::session_response, status, session, sequence, response);

namespace synod::inline SYNOD_ABI::machine {

/// Writes a `session_direct` around a command of the machine inside, in one call. Error: as of
/// `encode_command`.
template <described Command>
constexpr result<std::size_t> encode_direct(Command const& command,
                                            std::span<std::byte> out) noexcept {
  std::size_t const inner = synod::detail::command_size(command);
  std::size_t const size = inner + encoded_size(session_direct{}) + 1;
  if (size > synod::detail::max_length || size > out.size()) {
    return error{errc::too_large, "command: the buffer is too small", size};
  }
  synod::detail::byte_writer to{out.data()};
  to.put(session_verb::direct);
  to.put(static_cast<synod::detail::length_field>(inner));
  synod::detail::put_command(to, command);
  return size;
}

/// What the bytes of a response say; `response` refers into them. Error: as of `decode`.
template <class Bytes = std::span<std::byte const>>
constexpr result<session_response> read_response(Bytes&& bytes) noexcept {
  return decode<session_response>(std::forward<Bytes>(bytes));
}

}  // namespace synod::inline SYNOD_ABI::machine
