// SPDX-License-Identifier: BSL-1.0
// Exactly-once: a machine in front of another that executes every request once, however often it
// arrives (client sessions: Raft, section 8; Ongaro's dissertation, section 6.3).
// Its names are public; its path is not.
#pragma once

#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/protocol_version.hpp"
#include "synod/base/result.hpp"
#include "synod/machine/detail/byte_machine_hooks.hpp"
#include "synod/machine/detail/call_kind.hpp"
#include "synod/machine/detail/history_commands.hpp"
#include "synod/machine/detail/logged_date.hpp"
#include "synod/machine/detail/respond.hpp"
#include "synod/machine/detail/session_commands.hpp"
#include "synod/machine/detail/session_snapshot.hpp"
#include "synod/machine/detail/session_table.hpp"
#include "synod/machine/detail/state_machine.hpp"

namespace synod::inline SYNOD_ABI::machine {

/// Executes the requests of client sessions on `Inner`.
///
/// A request carries (session, sequence, first_outstanding). A sequence that was answered before
/// gets the stored response, byte for byte, whatever that was; one before first_outstanding is
/// `stale`; one that is further ahead than responses are kept is refused; one of a session that is
/// not open is `no_session`, and the session does not come back. None of these is executed.
/// A response that is too long to be stored is `reply_too_large`; the first
/// answer has it all the same, where there is room.
///
/// Who has no session sends `session_direct`: executed as often as it arrives, and answered with
/// the whole response of `Inner`, however large. Questions (`query`) are those of `Inner`, in its
/// own encoding.
///
/// Time is a command (`session_advance`), so that all replicas expire the same at the same index,
/// before anything later is applied: first `Inner`, where it keeps time or something in it expires,
/// is told; then sessions end by (deadline, id), so that what `Inner` does at the end of one has
/// the new time. Every command of a session refreshes it.
///
/// What it covers is the state of `Inner`. Side effects outside need a fencing token.
///
/// Memory: `max_reply_bytes` once; per open session 40 * max_outstanding bytes, at most 320, and
/// its kept responses as large as they are. A place for a response that was forgotten keeps up to
/// 256 bytes for the next one; larger ones are given back. So requests allocate nothing, once their
/// places have grown, if their responses are of at most 256 bytes (and Inner does not). Logarithmic
/// in the open sessions for each command and for each session that ends.
template <class Inner>
class sessions {
  static_assert(sizeof(typename synod::detail::byte_machine_finding<Inner>::report) != 0);

 public:
  using synod_checked_wrapper = void;
  /// For synod's replicas and nodes.
  using history_access = detail::history_commands<sessions>;
  template <class Base>
  using as_temporary = detail::temporary_sessions<Base>;

  /// The default limits, around a default machine.
  sessions() = default;

  /// Error: `bad_option`, a limit of zero, or 2^32 bytes or more of responses for one session.
  static result<sessions> make(session_limits limits, Inner inner = {}) {
    if (limits.max_sessions == 0 || limits.max_outstanding == 0 || limits.max_reply_bytes == 0 ||
        limits.max_timeout == duration{}) {
      return error{errc::bad_option, "sessions: limits must be positive"};
    }
    if (limits.known_protocol < oldest_protocol_version)
      return error{errc::bad_option, "sessions: `known_protocol` is too old",
                   oldest_protocol_version};
    if (std::uint64_t{limits.max_outstanding} * limits.max_reply_bytes >> 32 != 0) {
      return error{errc::bad_option, "sessions: 2^32 bytes or more of responses for one session"};
    }
    return sessions{limits, std::move(inner)};
  }

  std::size_t apply(log_index index, std::span<std::byte const> command,
                    std::span<std::byte> out) noexcept {
    if (detail::without_stamp(command).size() != command.size())
      return history_access::apply_stamped(*this, index, command, out);
    if (progress_.has_new_limits) progress_.require_snapshot(index);
    if (history_.is_sealed) [[unlikely]] {
      if (std::size_t const size = history_access::reject_if_change(*this, command, out))
        return size;
    }
    index.value += history_.index_offset;
    auto const dated = synod_date_scope();
    if (!command.empty() && command.front() == static_cast<std::byte>(session_verb::direct))
      return direct(index, command.subspan(1), out);
    if (command.size() == 1 && command.front() == static_cast<std::byte>(session_verb::list_limits))
      return history_access::list_limits(*this, out);
    session_response const said = answer(index, command, out);
    bool const is_in_place = said.status != session_status::ok && !said.response.empty();
    return is_in_place ? respond_around(said, out) : synod::detail::respond(said, out);
  }

  /// Asks `Inner`: question and answer are its own, without any session.
  std::size_t query(std::span<std::byte const> question, std::span<std::byte> out) const noexcept
    requires queryable<Inner>
  {
    auto const dated = synod_date_scope();
    return inner_.query(question, out);
  }

  std::uint64_t fingerprint() const noexcept {
    synod::detail::fingerprint_fold fold;
    fold.number(inner_.fingerprint());
    fold.add(now_);
    if (!nodes_.empty()) fold.add(nodes_);
    if (protocol_ != 0) fold.number(protocol_);
    if (cluster_id_ != 0) fold.number(cluster_id_);
    if (history_.era_floor != 0) fold.number(history_.era_floor);
    if (calendar_.unix_ms != 0) fold.number(calendar_.packed());
    if (history_.is_sealed) fold.number(1);
    fold.number(open_.size());
    open_.for_each([&](session const& each) { each.add_to(fold); });
    return fold.value();
  }

  /// Appends the state: the sessions with their responses, and `Inner`.
  void save(std::vector<std::byte>& out) const
    requires saveable<Inner>
  {
    save_own(out);
    inner_.save(out);
  }
  /// Linear in the sessions and their responses, which are saved at once.
  auto freeze() const
    requires freezable<Inner>
  {
    detail::frozen_sessions<decltype(inner_.freeze())> view{{}, inner_.freeze()};
    save_own(view.own);
    return view;
  }
  /// What was saved, under the limits of this one unless the log has recorded them. Errors, the
  /// place an offset into `bytes`: `bad_input` (no snapshot, cut short, out of order), `too_large`
  /// (beyond a limit), and those of `Inner`.
  result<sessions> restored(std::span<std::byte const> bytes) const
    requires saveable<Inner>
  {
    auto read =
        detail::session_snapshot_reader<typename history_access::reader>{bytes, limits_}.read();
    if (!read) return read.error();
    auto inner =
        detail::restored_with_limits(inner_, bytes.subspan(read->size), read->settings.limits);
    if (!inner) {
      error inside = inner.error();
      inside.place += read->size;
      return inside;
    }
    sessions whole{limits_, std::move(*inner)};
    whole.limits_ = read->settings.sessions;
    whole.history_ = read->history;
    if (!read->history.has_limits) whole.history_.first_max_sessions = history_.first_max_sessions;
    whole.progress_.is_unused = false;
    whole.progress_.replays = progress_.replays;
    whole.progress_.commands = progress_.commands;
    history_access::store_members(whole);
    whole.progress_.has_new_limits =
        read->history.has_limits && !detail::load_limits(whole.inner_, read->settings.limits);
    whole.now_ = read->now;
    whole.calendar_ = read->calendar;
    whole.nodes_ = std::move(read->nodes);
    whole.protocol_ = read->protocol;
    whole.cluster_id_ = read->cluster_id;
    whole.open_ = std::move(read->open);
    return whole;
  }

  /// For a replica's estimate of the entry's cost.
  std::size_t call_kind(std::span<std::byte const> entry) const noexcept {
    if (entry.empty()) return 0;
    auto const verb = static_cast<session_verb>(entry.front());
    std::size_t const head = verb == session_verb::request  ? request_head
                             : verb == session_verb::direct ? direct_head
                                                            : entry.size();
    return head < entry.size() ? synod::detail::call_kind(inner_, entry.subspan(head)) : 0;
  }
  /// For synod's replicas and nodes.
  synod::detail::machine_features const& synod_features() const noexcept {
    return synod::detail::features_of(inner_);
  }
  Inner const& inner() const& noexcept { return inner_; }
  Inner inner() const&& { return inner_; }
  session_limits const& limits() const& noexcept { return limits_; }
  session_limits limits() const&& { return limits_; }
  /// Its own, and those of `Inner`.
  void visit_limits(limit_visitor const& visit) { history_access::visit_limits(*this, visit); }
  std::size_t open_sessions() const noexcept { return open_.size(); }
  /// Whether this request was executed, and a retry would get the stored response.
  bool has_reply(session_request const& request) const noexcept {
    return open_.has_reply(request.session, request.sequence);
  }
  /// The last list that a `session_nodes` brought; empty: none has.
  std::span<std::byte const> nodes() const& noexcept { return nodes_; }
  std::span<std::byte const> nodes() const&& SYNOD_DELETED("store it in a variable first");
  /// The highest `protocol_version` that every node knows, as the log says; 0: it says nothing yet.
  std::uint32_t protocol() const noexcept { return protocol_; }
  /// Set by `session_cluster_id`; 0: none yet.
  std::uint64_t cluster_id() const noexcept { return cluster_id_; }
  /// The replicated time.
  instant now() const noexcept { return now_; }
  /// The date that was logged last, in milliseconds of Unix time; 0: none.
  std::uint64_t unix_ms() const noexcept { return calendar_.unix_ms; }
  /// For synod's nodes, when they call `Inner` themselves.
  synod::detail::date_scope synod_date_scope() const noexcept {
    return synod::detail::date_scope{{now_, calendar_.unix_ms, calendar_.stands_still}};
  }
  /// When a session or something in `Inner` ends by itself.
  std::optional<instant> next_deadline() const noexcept {
    std::optional<instant> first;
    if (session const* const next = open_.first_to_expire()) first = next->deadline();
    if constexpr (keeps_time<Inner> || expires<Inner>) {
      auto const dated = synod_date_scope();
      auto const inner = inner_.next_deadline();
      if (inner && (!first || *inner < *first)) first = inner;
    }
    return first;
  }
  /// An error where the nodes have agreed on what this program does not know, and that of `Inner`.
  error halted() const noexcept {
    if (protocol_ > limits_.known_protocol) {
      return detail::newer_program;
    }
    if (progress_.halt.code != errc::ok) return progress_.halt;
    if constexpr (may_halt<Inner>) return inner_.halted();
    return {};
  }
  static std::size_t advance(instant to, std::span<std::byte> out) noexcept {
    auto const written = encode_command(session_advance{to}, out);
    return written ? *written : static_cast<std::size_t>(written.error().place);
  }
  /// The same with a date, which follows the time. Nodes of 0.3.0 cannot read it.
  static std::size_t advance_dated(instant to, std::uint64_t unix_ms,
                                   std::span<std::byte> out) noexcept {
    std::size_t const size = advance(to, out);
    if (size + sizeof unix_ms <= out.size())
      synod::detail::byte_writer{out.data() + size}.put(unix_ms);
    return size + sizeof unix_ms;
  }

  /// Room for any response; for those to `session_direct` only if `Inner` tells how large its own
  /// become.
  std::size_t max_response_bytes() const noexcept {
    std::size_t largest = limits_.max_reply_bytes;
    if (history_access::is_in_force(*this) && largest < detail::limit_list_bytes)
      largest = detail::limit_list_bytes;
    if constexpr (bounds_its_responses<Inner>) {
      std::size_t const inner = inner_.max_response_bytes();
      if (inner > largest) largest = inner;
    }
    return response_head + largest;
  }

  friend bool operator==(sessions const&, sessions const&) = default;

 private:
  friend history_access;

  // Where the machine inside writes what may be kept. No state: all are equal.
  struct scratch {
    std::vector<std::byte> bytes;
    friend bool operator==(scratch const&, scratch const&) noexcept { return true; }
  };
  static constexpr std::size_t response_head = encoded_size(session_response{});
  // What precedes the command in an entry: the verb, the other members and the length.
  static constexpr std::size_t request_head = 1 + 3 * 8 + 4;
  static constexpr std::size_t direct_head = 1 + 4;
  // Such a machine is always applied to that buffer (see `applier`), so it needs no `scratch`.
  static constexpr bool has_buffer = requires(Inner const& m) { m.response_buffer(); };

  sessions(session_limits limits, Inner inner) : limits_(limits), inner_(std::move(inner)) {}

  void save_own(std::vector<std::byte>& out) const {
    std::vector<std::byte> history;
    if (history_.has_limits || history_.era_floor != 0) {
      detail::append(history, history_.era_floor, history_.era_index, history_.index_offset,
                     history_.has_limits);
    }
    if (history_.has_limits) history_access::save_settings(*this, history);
    detail::save(now_, nodes_, protocol_, cluster_id_, history, open_, out, history_.read_lease,
                 history_.is_sealed, calendar_.packed());
  }

  static session_response answered(session_status status, log_index session = {}) noexcept {
    session_response response;
    response.status = status;
    response.session = session;
    return response;
  }

  session_response answer(log_index index, std::span<std::byte const> command,
                          std::span<std::byte> out) noexcept {
    if (command.empty()) return answered(session_status::bad_command);
    auto const body = command.subspan(1);
    if (command.front() == detail::read_lease_verb)
      return answered(history_access::set_read_lease(*this, body));
    if (command.front() == detail::seal_verb)
      return answered(history_access::set_seal(*this, body), index);
    switch (auto const verb = static_cast<session_verb>(command.front())) {
      case session_verb::open: return on<session_open>(index, body);
      case session_verb::request: return on<session_request>(index, body, out);
      case session_verb::keep_alive: return on<session_keep_alive>(index, body);
      case session_verb::close: return on<session_close>(index, body);
      case session_verb::advance: return on<session_advance>(index, take_date(body));
      case session_verb::nodes: return take_nodes(body, false);
      case session_verb::amend_nodes: return take_nodes(body, true);
      case session_verb::protocol: return take_protocol(body);
      case session_verb::cluster_id: return answered(history_access::set_cluster_id(*this, body));
      case session_verb::initial_state:
      case session_verb::settings:
      case session_verb::era:
      case session_verb::set_limit:
        return answered(history_access::apply(*this, index, verb, body));
      case session_verb::list_limits:
      case session_verb::direct: break;  // see `apply`
    }
    return answered(session_status::bad_command);
  }

  template <class Command>
  session_response on(log_index index, std::span<std::byte const> body, auto... more) noexcept {
    auto const command = decode<Command>(body);
    return command ? run(index, *command, more...) : answered(session_status::bad_command);
  }

  session_response run(log_index index, session_open const& command) noexcept {
    progress_.is_unused = false;
    if (command.timeout == duration{} || command.timeout > limits_.max_timeout) {
      return answered(session_status::bad_timeout);
    }
    if (open_.size() >= history_access::max_sessions_now(*this))
      return answered(session_status::too_many_sessions);
    session const* const last = open_.last();
    SYNOD_EXPECTS(last == nullptr || last->id() < index,
                  "sessions: an index was applied twice, or out of order");
    add(index, command.timeout);
    return answered(session_status::ok, index);
  }

  session_response run(log_index index, session_request const& request,
                       std::span<std::byte> out) noexcept {
    session_response response = answered(session_status::ok, request.session);
    response.sequence = request.sequence;
    session* client = open_.find(request.session);
    if (client == nullptr) {
      client = nullptr;
    }
    if (client == nullptr) return response.status = session_status::no_session, response;
    open_.refresh(*client, now_);
    if (request.sequence < request.first_outstanding ||
        request.sequence < client->first_outstanding()) {
      return response.status = session_status::stale, response;
    }
    client->acknowledge(request.first_outstanding);
    if (!client->has_place_for(request.sequence)) {
      return response.status = session_status::too_many_outstanding, response;
    }
    stored_reply& reply = client->reply_to(request.sequence);
    if (reply.sequence != request.sequence) {
      response.response = execute(index, request, reply, out);
    }
    response.status = reply.status;
    if (reply.status == session_status::ok) response.response = reply.bytes;
    return response;
  }

  session_response run(log_index, session_keep_alive const& command) noexcept {
    session* const client = open_.find(command.session);
    if (client == nullptr) return answered(session_status::no_session, command.session);
    open_.refresh(*client, now_);
    return answered(session_status::ok, command.session);
  }

  session_response run(log_index, session_close const& command) noexcept {
    session* const client = open_.find(command.session);
    if (client == nullptr) return answered(session_status::no_session, command.session);
    end(*client);
    return answered(session_status::ok, command.session);
  }

  session_response run(log_index index, session_advance const& command) noexcept {
    instant const later = command.now < now_ ? now_ : command.now;
    now_ = later;
    auto const dated = synod_date_scope();
    if constexpr (keeps_time<Inner> || expires<Inner>) {
      tell_inner(index);
    }
    session const* next = open_.first_to_expire();
    while (next != nullptr && next->deadline() <= now_) {
      end(*next);
      next = open_.first_to_expire();
    }
    return answered(session_status::ok);
  }

  // Returns the body of a `session_advance` without its date, if it has one.
  std::span<std::byte const> take_date(std::span<std::byte const> body) noexcept {
    std::uint64_t unix_ms = 0;
    if (body.size() != sizeof(instant) + sizeof unix_ms) return body;
    synod::detail::byte_reader{body, sizeof(instant)}.get(unix_ms);
    if (unix_ms - 1 >= synod::detail::max_unix_ms) return body;
    calendar_.take(unix_ms);
    return body.first(sizeof(instant));
  }

  // A `session_protocol`.
  session_response take_protocol(auto const& body) noexcept {
    auto const version = decode<std::uint32_t>(body);
    if (!version) return answered(session_status::bad_command);
    if (*version > protocol_) protocol_ = *version;
    // In an earlier log, an initial member arrived late and could not read a snapshot with limits.
    if (protocol_ != 0 && protocol_ < history_version) history_.has_limits = false;
    history_access::store_members(*this);
    return answered(session_status::ok);
  }
  // A `session_nodes` or a `session_amend_nodes`. Logs before protocol 6 rejected the second.
  session_response take_nodes(std::span<std::byte const> body, bool amends) noexcept {
    bool const is_known = protocol_ >= amended_nodes_version;
    // Read member by member: the codec of an optional is dear to compile.
    synod::detail::byte_reader from{body};
    std::span<std::byte const> list;
    std::span<std::byte const> instead_of;
    bool compares = false;
    // A new cluster takes join requests before it has met all its members.
    bool const is_read =
        from.get(list) &&
        (!amends || (from.get(compares) && (is_known || (compares && history_.has_limits)))) &&
        (!compares || from.get(instead_of));
    if (!is_read || from.at() != body.size() || list.empty() || list.size() > max_node_list_bytes) {
      return answered(session_status::bad_command);
    }
    if (compares && !detail::are_equal(instead_of, nodes_)) return answered(session_status::stale);
    nodes_.assign(list.begin(), list.end());
    return answered(session_status::ok);
  }

  // Written around the response of the machine inside, where that has put it.
  static std::size_t respond_around(session_response const& said,
                                    std::span<std::byte> out) noexcept {
    synod::detail::byte_writer to{out.data()};
    to.put(said.status);
    to.put(said.session);
    to.put(said.sequence);
    to.put(static_cast<synod::detail::length_field>(said.response.size()));
    return response_head + said.response.size();
  }

  std::size_t direct(log_index index, std::span<std::byte const> body,
                     std::span<std::byte> out) noexcept {
    auto const command = decode<session_direct>(body);
    if (!command) return synod::detail::respond(answered(session_status::bad_command), out);
    bool const has_head = out.size() >= response_head;
    auto const rest = has_head ? out.subspan(response_head) : std::span<std::byte>{};
    std::size_t const size = apply_inner({index, now_, {}}, command->command, rest);
    // An upgrade has added members. A replay would take their values from the program.
    if (history_access::store_members(*this))
      progress_.require_snapshot({index.value - history_.index_offset});
    if (!has_head || size > rest.size()) return response_head + size;
    return respond_around({session_status::ok, {}, 0, rest.first(size)}, out);
  }

  // Gives a response that is not stored, and stands in `out` behind the head.
  std::span<std::byte const> execute(log_index index, session_request const& request,
                                     stored_reply& reply, std::span<std::byte> out) noexcept {
    std::size_t const most = limits_.max_reply_bytes;
    bool const has_more = out.size() > response_head + most;
    if constexpr (has_buffer) SYNOD_EXPECTS(has_more, "sessions: the response buffer is too small");
    if (!has_more) scratch_.bytes.resize(most);  // the log may have changed the limit
    auto const room = has_more ? out.subspan(response_head) : std::span{scratch_.bytes};
    std::size_t const size = apply_inner({index, now_, request.session}, request.command, room);
    reply.sequence = request.sequence;
    reply.status = size <= most ? session_status::ok : session_status::reply_too_large;
    reply.bytes.assign(room.data(), room.data() + (size <= most ? size : 0));
    return room.first(size > most && size <= room.size() ? size : 0);
  }

  std::size_t apply_inner(context const& in, std::span<std::byte const> command,
                          std::span<std::byte> out) noexcept {
    progress_.is_unused = false;
    if constexpr (applies_in_context<Inner>) {
      if (synod_features().takes_context)
        return history_access::apply_in_scope(*this, in, command, out);
    }
    return inner_.apply(in.index, command, out);
  }

  void tell_inner(log_index index) noexcept {
    detail::advance_time(inner_, now_, index, history_access::follows_todays_rules(*this));
  }

  session& add(log_index id, duration timeout) {
    session next{id, timeout, limits_.max_outstanding};
    next.end_at(now_ + timeout);
    return open_.add(std::move(next));
  }
  void end(session const& which) noexcept {
    log_index const id = which.id();
    open_.remove(which);
    if constexpr (minds_sessions<Inner>) inner_.session_ended(id);
  }

  session_limits limits_;
  instant now_;
  synod::detail::calendar_state calendar_;
  std::vector<std::byte> nodes_;
  std::uint32_t protocol_ = 0;
  std::uint64_t cluster_id_ = 0;
  detail::session_history history_;
  detail::history_progress progress_;
  session_table open_;
  Inner inner_{};
  scratch scratch_{std::vector<std::byte>(has_buffer ? 0 : limits_.max_reply_bytes)};
};

}  // namespace synod::inline SYNOD_ABI::machine
