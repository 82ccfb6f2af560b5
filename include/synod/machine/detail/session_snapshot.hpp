// SPDX-License-Identifier: BSL-1.0
// The table of a `sessions` machine as bytes, and back.
#pragma once

#include <utility>
#include <vector>

#include "synod/base/detail/protocol_version.hpp"
#include "synod/base/result.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/machine/detail/logged_date.hpp"
#include "synod/machine/detail/session_history.hpp"
#include "synod/machine/detail/session_table.hpp"
#include "synod/reflect/decode.hpp"

namespace synod::inline SYNOD_ABI::machine::detail {

/// Of a service that has agreed on a later version than this program knows.
inline constexpr error newer_program{
    errc::unknown,
    "sessions: the cluster has been upgraded past this version; run the newer program", 0};

/// A snapshot is this, in the later formats the list of nodes and the protocol's version,
/// the cluster ID (from protocol 8 on), the `session_history` with its settings,
/// `sessions` sessions by their ids, each followed by its replies by their sequence, and the
/// snapshot of the machine inside.
struct session_snapshot_head {
  static constexpr std::uint8_t plain = 1;  // as long as the log has said nothing of either
  static constexpr std::uint8_t with_nodes = 2;
  static constexpr std::uint8_t with_protocol = 3;    // and nodes, perhaps none
  static constexpr std::uint8_t with_history = 4;     // and the protocol, perhaps 0
  static constexpr std::uint8_t with_read_lease = 5;  // its duration follows the history
  static constexpr std::uint8_t with_date = 0x20;     // added to any: the date follows the head
  static constexpr std::uint8_t with_seal = 0x40;     // added to those with a protocol
  static constexpr std::uint8_t with_owners = 0x80;   // added to those: one precedes each session
  std::uint8_t format = plain;
  instant now;
  std::uint32_t sessions = 0;
};
struct session_snapshot_entry {
  log_index id;
  duration timeout;
  instant deadline;
  std::uint64_t first_outstanding = 0;
  std::uint32_t replies = 0;
};
struct session_snapshot_reply {
  std::uint64_t sequence = 0;
  session_status status = session_status::ok;
  std::span<std::byte const> bytes;
};

// Member by member: what describes a struct is dear to compile.
void append_members(auto& out, session_snapshot_head const& head) {
  append(out, head.format, head.now.ns, head.sessions);
}
void append_members(auto& out, session_snapshot_entry const& entry) {
  append(out, entry.id, entry.timeout.ns, entry.deadline.ns, entry.first_outstanding,
         entry.replies);
}
void append_members(auto& out, session_snapshot_reply const& reply) {
  append(out, reply.sequence, reply.status, reply.bytes);
}

void save(session const& which, auto& out) {
  std::uint32_t replies = 0;
  which.for_each_reply([&](stored_reply const&) { replies += 1u; });
  append_members(out, session_snapshot_entry{which.id(), which.timeout(), which.deadline(),
                                             which.first_outstanding(), replies});
  which.for_each_reply([&](stored_reply const& reply) {
    if (replies == 0) return;
    append_members(out, session_snapshot_reply{reply.sequence, reply.status, reply.bytes});
  });
}

/// `history` is empty for the earlier formats.
void save(instant now, std::span<std::byte const> nodes, std::uint32_t protocol,
          std::uint64_t cluster_id, std::span<std::byte const> history, session_table const& open,
          auto& out, duration read_lease = {}, bool is_sealed = false, std::uint64_t date = 0) {
  using head = session_snapshot_head;
  std::uint8_t const format = read_lease != duration{} ? head::with_read_lease
                              : !history.empty()       ? head::with_history
                              : protocol != 0          ? head::with_protocol
                              : !nodes.empty()         ? head::with_nodes
                                                       : head::plain;
  bool has_owners = false;
  open.for_each([&](session const& each) { has_owners = has_owners || each.owner != 0; });
  append_members(out, head{static_cast<std::uint8_t>(format | (has_owners ? head::with_owners : 0) |
                                                     (is_sealed ? head::with_seal : 0) |
                                                     (date != 0 ? head::with_date : 0)),
                           now, static_cast<std::uint32_t>(open.size())});
  if (date != 0) append(out, date);
  if (format != head::plain) append(out, nodes);
  if (format >= head::with_protocol) append(out, protocol);
  if (protocol >= cluster_id_version) append(out, cluster_id);
  out.insert(out.end(), history.begin(), history.end());
  if (format == head::with_read_lease) append(out, read_lease.ns);
  open.for_each([&](session const& each) {
    if (has_owners) append(out, each.owner);
    save(each, out);
  });
}

/// The frozen view of `sessions`: what `save` wrote, and the view of the machine inside.
template <class View>
struct frozen_sessions {
  std::vector<std::byte> own;
  View inner;

  std::uint64_t saved_size()
    requires requires { inner.saved_size(); }
  {
    return own.size() + inner.saved_size();
  }
  void save(auto&& sink) {
    if (sink(std::span<std::byte const>{own})) inner.save(sink);
  }
};

/// Reads what `save` wrote; what is accepted saves to the same bytes. Memory is taken for sessions
/// and replies only as their bytes are read.
template <class Reader = synod::detail::byte_reader>  // so that only its users compile it
class session_snapshot_reader {
 public:
  struct table {
    instant now;
    std::vector<std::byte> nodes;
    std::uint32_t protocol = 0;
    session_table open;
    std::size_t size = 0;  // the bytes that were read
    std::uint64_t cluster_id = 0;
    session_history history{};
    saved_settings settings{};
    synod::detail::calendar_state calendar{};
  };

  session_snapshot_reader(std::span<std::byte const> bytes, session_limits const& limits) noexcept
      : in_(bytes), limits_(limits) {}

  result<table> read() {
    session_snapshot_head head;
    if (!get(head)) return error_;
    bool const has_date = (head.format & 0x38) == session_snapshot_head::with_date;
    if (has_date) head.format ^= session_snapshot_head::with_date;
    bool const is_sealed = (head.format & 0x78) == session_snapshot_head::with_seal;
    if (is_sealed) head.format ^= session_snapshot_head::with_seal;
    has_owners_ = (head.format & ~7) == session_snapshot_head::with_owners;
    if (has_owners_) head.format &= 7;
    bool const has_lease = head.format == session_snapshot_head::with_read_lease;
    bool const has_history = has_lease || head.format == session_snapshot_head::with_history;
    bool const has_protocol = has_history || head.format == session_snapshot_head::with_protocol;
    bool const has_nodes = has_protocol || head.format == session_snapshot_head::with_nodes;
    if (!has_nodes && head.format != session_snapshot_head::plain) {
      return error{errc::bad_input,
                   head.format > session_snapshot_head::with_read_lease
                       ? "sessions: the snapshot format is too new; upgrade synod"
                       : "sessions: unknown snapshot format",
                   0};
    }
    table read{head.now, {}, 0, {}, 0};
    std::uint64_t date = 0;
    if (has_date && in_.get(date)) read.calendar = synod::detail::calendar_state::unpack(date);
    if (has_date && read.calendar.unix_ms - 1 >= synod::detail::max_unix_ms)
      return error{errc::bad_input, "sessions: invalid date", in_.at()};
    if (has_nodes) {
      std::span<std::byte const> nodes;
      if (!took(in_.get(nodes))) return error_;
      if ((nodes.empty() && !has_protocol) || nodes.size() > max_node_list_bytes) {
        return error{errc::bad_input, "sessions: invalid node list", 13};
      }
      read.nodes.assign(nodes.begin(), nodes.end());
    }
    if (has_protocol) {
      std::size_t const place = in_.at();
      if (!took(in_.get(read.protocol))) return error_;
      if (has_history ? read.protocol != 0 && history_version > read.protocol
                      : read.protocol == 0) {
        return error{errc::bad_input, "sessions: invalid protocol version", place};
      }
      if (read.protocol > limits_.known_protocol) return newer_program;
      if (read.protocol >= cluster_id_version && !took(in_.get(read.cluster_id))) return error_;
    }
    if (is_sealed && one_history_version > read.protocol)
      return error{errc::bad_input, "sessions: a seal in a protocol that has none", 0};
    read.history.is_sealed = is_sealed;
    read.settings.sessions = limits_;
    if (has_history && !read_history(read)) return error_;
    if (has_lease && !(in_.get(read.history.read_lease.ns) && read.history.read_lease.ns != 0))
      return error{errc::bad_input, "sessions: invalid read lease", in_.at()};
    if (!read.history.has_limits && head.sessions > limits_.max_sessions) {
      return error{errc::too_large, "sessions: the session count exceeds its limit", 9};
    }
    for (std::uint32_t i = 0; i < head.sessions; ++i) {
      if (!read_session(read)) return error_;
    }
    if (has_owners_ && !has_seen_owner_)
      return error{errc::bad_input, "sessions: no session has an owner", 0};
    read.size = in_.at();
    return read;
  }

 private:
  bool get(session_snapshot_head& to) noexcept {
    return took(in_.get(to.format) && in_.get(to.now.ns) && in_.get(to.sessions));
  }
  bool get(session_snapshot_entry& to) noexcept {
    return took(in_.get(to.id) && in_.get(to.timeout.ns) && in_.get(to.deadline.ns) &&
                in_.get(to.first_outstanding) && in_.get(to.replies));
  }
  bool get(session_snapshot_reply& to) noexcept {
    return took(in_.get(to.sequence) && in_.get(to.status) && in_.get(to.bytes));
  }
  bool took(bool whole) noexcept {
    if (!whole) error_ = in_.error();
    return whole;
  }
  bool refuse(errc code, char const* what, std::size_t place) noexcept {
    error_ = {code, what, place};
    return false;
  }

  bool read_history(table& to) {
    std::size_t const place = in_.at();
    session_history& history = to.history;
    bool const is_valid =
        in_.get(history.era_floor) && in_.get(history.era_index) && in_.get(history.index_offset) &&
        history.index_offset < max_era_floor * 128 && in_.get(history.has_limits) &&
        (history.has_limits ? to.settings.read(in_) : history.era_floor != 0);
    history.initial_hash = to.settings.initial_hash;
    history.first_max_sessions = to.settings.first_max_sessions;
    limits_ = to.settings.sessions;
    return is_valid || refuse(errc::bad_input, "sessions: invalid era or limits", place);
  }

  bool read_session(table& to) {
    std::size_t const place = in_.at();
    session_snapshot_entry entry;
    std::uint64_t owner = 0;
    if ((has_owners_ && !took(in_.get(owner))) || !get(entry)) return false;
    has_seen_owner_ = has_seen_owner_ || owner != 0;
    session const* const last = to.open.last();
    if (entry.id == log_index{} || (last != nullptr && entry.id <= last->id())) {
      return refuse(errc::bad_input, "sessions: ids out of order", place);
    }
    if (entry.timeout == duration{} || entry.timeout > limits_.max_timeout) {
      return refuse(errc::too_large, "sessions: a timeout exceeds its limit", place);
    }
    bool const has_ended = entry.deadline <= to.now && entry.deadline != to.now + entry.timeout;
    if (has_ended || entry.deadline > to.now + entry.timeout) {
      return refuse(errc::bad_input, "sessions: a deadline is inconsistent with its timeout",
                    place);
    }
    if (entry.first_outstanding == 0) {
      return refuse(errc::bad_input, "sessions: sequences begin with 1", place);
    }
    if (entry.replies > limits_.max_outstanding) {
      return refuse(errc::too_large, "sessions: more replies than are kept", place);
    }
    session next{entry.id, entry.timeout, limits_.max_outstanding};
    next.owner = owner;
    next.end_at(entry.deadline);
    next.acknowledge(entry.first_outstanding);
    std::uint64_t least = entry.first_outstanding;
    for (std::uint32_t i = 0; i < entry.replies; ++i) {
      if (!read_reply(next, least)) return false;
    }
    to.open.add(std::move(next));
    return true;
  }

  bool read_reply(session& of, std::uint64_t& least) {
    std::size_t const place = in_.at();
    session_snapshot_reply reply;
    if (!get(reply)) return false;
    if (least == 0 || reply.sequence < least || !of.has_place_for(reply.sequence)) {
      return refuse(errc::bad_input, "sessions: replies out of order", place);
    }
    bool const lost = reply.status == session_status::reply_too_large;
    if ((reply.status != session_status::ok && !lost) || (lost && !reply.bytes.empty())) {
      return refuse(errc::bad_input, "sessions: invalid cached reply", place);
    }
    if (reply.bytes.size() > limits_.max_reply_bytes) {
      return refuse(errc::too_large, "sessions: a reply beyond the limit", place);
    }
    of.reply_to(reply.sequence) = {
        reply.sequence, reply.status, {reply.bytes.begin(), reply.bytes.end()}};
    least = reply.sequence + 1;
    return true;
  }

  Reader in_;
  session_limits limits_;
  error error_;
  bool has_owners_ = false;
  bool has_seen_owner_ = false;
};

/// `sessions` behind the `->` of a temporary result; see `derivable`.
template <class Base>
struct temporary_sessions : Base {
  using Base::Base;
  SYNOD_CALL_ON_RVALUE(inner)
  SYNOD_CALL_ON_RVALUE(limits)
};

}  // namespace synod::inline SYNOD_ABI::machine::detail
