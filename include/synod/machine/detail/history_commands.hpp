// SPDX-License-Identifier: BSL-1.0
// Writes and applies the entries that record the initial state, change limits, seal and begin an
// era.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/protocol_version.hpp"
#include "synod/machine/detail/caller_stamp.hpp"
#include "synod/machine/detail/era.hpp"
#include "synod/machine/detail/respond.hpp"
#include "synod/machine/detail/session_history.hpp"

namespace synod::inline SYNOD_ABI::machine::detail {

/// A friend of `Sessions`, which is a `sessions`.
template <class Sessions>
class history_commands {
  using bytes = std::span<std::byte const>;

 public:
  using reader = synod::detail::byte_reader;

  static session_history const& of(Sessions const& state) noexcept { return state.history_; }
  static synod::detail::command_scope& commands(Sessions& state) noexcept {
    return state.progress_.commands;
  }
  /// What precedes the inner machine in a snapshot.
  static void save_own(Sessions const& state, std::vector<std::byte>& out) { state.save_own(out); }
  /// The state will apply a stored log, whose entries follow earlier rules until it says otherwise.
  static void replay_stored_log(Sessions& state) noexcept { state.progress_.replays = true; }
  static bool follows_todays_rules(Sessions const& state) noexcept {
    return !state.progress_.replays || is_in_force(state);
  }
  /// Services also had room for 4,096 sessions until protocol 8, unless their program chose a
  /// limit.
  static void replay_as_service(Sessions& state) noexcept {
    replay_stored_log(state);
    if (state.limits_.max_sessions == largest_max_sessions)
      state.history_.first_max_sessions = 4096;
  }
  static std::uint32_t max_sessions_now(Sessions const& state) noexcept {
    std::uint32_t const first = state.history_.first_max_sessions;
    return first != 0 && state.protocol_ < cluster_id_version ? first : state.limits_.max_sessions;
  }
  /// Whether every node that reads this log knows `history_version`.
  static bool is_in_force(Sessions const& state) noexcept {
    return state.protocol_ >= history_version || state.history_.has_limits;
  }
  static bool awaits_initial_state(Sessions const& state) noexcept {
    return state.progress_.is_unused;
  }
  static bool awaits_settings(Sessions const& state) noexcept {
    return !state.history_.has_limits && state.protocol_ >= history_version;
  }
  /// Whether every node, and every later one, waits for read leases.
  static bool allows_read_lease(Sessions const& state) noexcept {
    return state.protocol_ >= history_version && state.history_.has_limits;
  }
  static session_status set_read_lease(Sessions& state, bytes body) noexcept {
    if (!allows_read_lease(state) || body.size() != 8) return session_status::bad_command;
    reader{body}.get(state.history_.read_lease.ns);
    return session_status::ok;
  }

  static session_status set_cluster_id(Sessions& state, bytes body) noexcept {
    reader from{body};
    std::uint64_t id = 0;
    std::uint64_t expected = 0;
    bool const is_valid = from.get(id) && from.get(expected) && from.at_end() && id != 0;
    if (!is_valid || state.protocol_ < cluster_id_version) return session_status::bad_command;
    if (expected != state.cluster_id_) return session_status::stale;
    state.cluster_id_ = id;
    return session_status::ok;
  }
  static session_status set_seal(Sessions& state, bytes body) noexcept {
    if (state.protocol_ < one_history_version || body.size() != 1 || body[0] > std::byte{1})
      return session_status::bad_command;
    state.history_.is_sealed = body[0] == std::byte{1};
    return session_status::ok;
  }
  /// Of a sealed state. Responds to a command or a change of a limit, and returns the size; 0 for
  /// any other entry. A retry still gets its stored response, and a node still announces its
  /// version.
  SYNOD_NOINLINE static std::size_t reject_if_change(Sessions const& state, bytes entry,
                                                     std::span<std::byte> out) noexcept {
    session_response response{session_status::disk_full, {}, 0, sealed_mark};
    auto const is = [&](session_verb verb) {
      return !entry.empty() && entry[0] == static_cast<std::byte>(verb);
    };
    if (auto const request = detail::request_in(entry)) {
      if (state.has_reply(*request)) return 0;
      response.session = request->session;
      response.sequence = request->sequence;
    } else if (is(session_verb::direct)) {
      constexpr std::size_t at = Sessions::direct_head;
      if (state.synod_features().is_typed && entry.size() >= at + 2 &&
          (entry[at] & entry[at + 1]) == std::byte{0xff})  // `announcement_number`
        return 0;
    } else if (!is(session_verb::set_limit)) {
      return 0;
    }
    return synod::detail::respond(response, out);
  }

  /// Entries up to here must be compacted: they would be replayed from another initial state, or
  /// by a later program's `era_began`. 0: none.
  static log_index last_unrepeatable(Sessions const& state) noexcept {
    if (state.progress_.needs_snapshot > state.history_.era_index)
      return state.progress_.needs_snapshot;
    if (state.history_.era_floor != 0) return state.history_.era_index;
    bool const is_safe = state.history_.initial_hash != 0 || state.progress_.is_unused;
    return {is_safe ? 0U : 2U};
  }

  /// The log alone does not lead to this state, so a new member needs a snapshot.
  static void forbid_replay(Sessions& state) noexcept {
    if (state.progress_.needs_snapshot.value < 2) state.progress_.needs_snapshot = {2};
  }

  /// What the `initial_state` entries carry together.
  static void save_initial_state(Sessions const& state, std::vector<std::byte>& out) {
    detail::save_settings(out, detail::hash_initial_state(state.inner_), state.limits_,
                          state.history_.first_max_sessions, state.inner_);
    if constexpr (saveable<decltype(state.inner_)>) {
      if (!state.synod_features().is_saveable) return;
      auto complete = state.inner_;
      detail::store_all_members(complete, true);
      complete.save(out);
    }
  }
  static void write_chunk(bytes whole, std::size_t offset, std::size_t size, auto& entry) {
    detail::append(entry, session_verb::initial_state, false, std::uint64_t{offset},
                   std::uint64_t{whole.size()}, whole.subspan(offset, size));
  }
  static void write_settings(Sessions const& state, auto& entry) {
    detail::append(entry, session_verb::settings);
    save_settings(state, entry);
  }
  static void save_settings(Sessions const& state, std::vector<std::byte>& out) {
    detail::save_settings(out, state.history_.initial_hash, state.limits_,
                          state.history_.first_max_sessions, state.inner_);
  }

  static session_status apply(Sessions& state, log_index index, session_verb verb, bytes body) {
    session_status const status = dispatch(state, index, verb, body);
    store_members(state);
    return status;
  }
  /// Lets the inner machine see the history that it is in.
  static std::size_t apply_in_scope(Sessions& state, context const& in, bytes command,
                                    std::span<std::byte> out) noexcept {
    synod::detail::has_history_rules = follows_todays_rules(state);
    synod::detail::command_scope& scope = state.progress_.commands;
    scope.index = in.index.value - state.history_.index_offset;
    scope.executions = 0;
    scope.era_floor = state.history_.era_floor;
    synod::detail::current_command = &scope;
    std::size_t const size = state.inner_.apply(in, command, out);
    synod::detail::current_command = nullptr;
    if (scope.needs_snapshot) [[unlikely]] {
      scope.needs_snapshot = false;
      if (scope.failure.code != errc::ok) state.progress_.halt = scope.failure;
      state.progress_.require_snapshot({scope.index});
    }
    synod::detail::has_history_rules = false;
    return size;
  }
  /// A session that was opened with a stamp does not exist for other callers.
  SYNOD_NOINLINE static std::size_t apply_stamped(Sessions& state, log_index index, bytes stamped,
                                                  std::span<std::byte> out) noexcept {
    bytes const entry = without_stamp(stamped);
    synod::detail::command_caller const caller = read_stamp(stamped.subspan(entry.size()));
    bool const opens = entry[0] == static_cast<std::byte>(session_verb::open);
    log_index id{index.value + state.history_.index_offset};
    if (!opens) reader{entry, 1}.get(id.value);
    if (session const* const own = state.open_.find(id);
        own != nullptr && own->owner != 0 && own->owner != caller.id)
      return synod::detail::respond(Sessions::answered(session_status::no_session, id), out);
    state.progress_.commands.caller = caller;
    std::size_t const size = state.apply(index, entry, out);
    state.progress_.commands.caller = {};
    if (session* const opened = opens ? state.open_.find(id) : nullptr) opened->owner = caller.id;
    return size;
  }
  /// Snapshots that have the limits also have the members that hold a default value. Returns
  /// whether those have become more.
  static bool store_members(Sessions& state) {
    std::size_t const count = detail::store_all_members(state.inner_, state.history_.has_limits);
    return std::exchange(state.progress_.stored_members, count) < count;
  }
  /// Changes nothing, so the response may differ between programs.
  static std::size_t list_limits(Sessions const& state, std::span<std::byte> out) {
    std::vector<std::byte> list;
    session_response response{session_status::bad_command, {}, 0, {}};
    if (is_in_force(state) && !detail::is_upgrading(state.inner_)) {
      synod::detail::read_limits(state, [&](auto const& one) {
        detail::append(list, name_bytes(one.name), one.value, one.minimum, one.maximum);
      });
      response = {session_status::ok, {}, 0, list};
    }
    return synod::detail::respond(response, out);
  }

  /// Open sessions rely on all but the first, so those can only be raised.
  static void visit_limits(Sessions& state, limit_visitor const& visit) {
    session_limits wanted = state.limits_;
    visit("sessions.max_sessions", wanted.max_sessions, 256, largest_max_sessions);
    if (wanted.max_sessions != state.limits_.max_sessions) state.history_.first_max_sessions = 0;
    auto const raise = [&](char const* name, std::uint32_t& value, std::uint32_t maximum) {
      visit(name, value, value, value < maximum ? maximum : value);
    };
    raise("sessions.max_outstanding", wanted.max_outstanding, 64);
    raise("sessions.max_reply_bytes", wanted.max_reply_bytes, 1U << 20);
    visit("sessions.max_timeout_ms", wanted.max_timeout, wanted.max_timeout.ns / 1'000'000);
    if (wanted != state.limits_) change_session_limits(state, wanted);
    synod::detail::visit_limits_of(state.inner_, visit);
  }

 private:
  static session_status dispatch(Sessions& state, log_index index, session_verb verb, bytes body) {
    reader from{body};
    if (verb == session_verb::initial_state) return receive_chunk(state, index, from);
    if (verb == session_verb::set_limit) return set_limit(state, from);
    if (state.protocol_ < history_version) return session_status::bad_command;
    return verb == session_verb::era ? begin_era(state, index, from)
                                     : record_settings(state, index, from);
  }
  static void change_session_limits(Sessions& state, session_limits wanted) {
    auto const keep_larger = [](auto& value, auto old) { value = value < old ? old : value; };
    keep_larger(wanted.max_outstanding, state.limits_.max_outstanding);
    keep_larger(wanted.max_reply_bytes, state.limits_.max_reply_bytes);
    keep_larger(wanted.max_timeout, state.limits_.max_timeout);
    if (wanted.max_outstanding != state.limits_.max_outstanding) {
      state.open_.for_each([&](auto const& each) {
        session wider{each.id(), each.timeout(), wanted.max_outstanding};
        wider.owner = each.owner;
        wider.end_at(each.deadline());
        wider.acknowledge(each.first_outstanding());
        each.for_each_reply([&](auto const& reply) { wider.reply_to(reply.sequence) = reply; });
        *state.open_.find(each.id()) = std::move(wider);
      });
    }
    state.limits_ = wanted;
  }

  /// A new leader starts again at offset 0. The first complete copy counts.
  static session_status receive_chunk(Sessions& state, log_index index, reader& from) {
    bool has_older_peers = false;
    std::uint64_t offset = 0;
    std::uint64_t total = 0;
    bytes chunk;
    if (!(from.get(has_older_peers) && from.get(offset) && from.get(total) && from.get(chunk) &&
          from.at_end()))
      return session_status::bad_command;
    // Earlier logs set this flag while a member could not read a snapshot with limits.
    if (state.protocol_ == 0 && !has_older_peers) state.history_.has_limits = true;
    auto& received = state.progress_.received;
    if (offset == 0) received.clear();
    if (!state.progress_.is_unused || offset != received.size()) return session_status::ok;
    received.insert(received.end(), chunk.begin(), chunk.end());
    if (received.size() >= total)
      state.progress_.halt = adopt(state, index, std::exchange(received, {}));
    return session_status::ok;
  }
  static error adopt(Sessions& state, [[maybe_unused]] log_index index, bytes whole) {
    using inner = decltype(state.inner_);
    constexpr error unreadable = synod::detail::unreadable_initial_state;
    reader from{whole};
    saved_settings settings{0, state.limits_, {}};
    if (!settings.read(from)) return unreadable;
    state.progress_.is_unused = false;
    state.history_.initial_hash = settings.initial_hash;
    state.limits_ = settings.sessions;
    state.history_.first_max_sessions = settings.first_max_sessions;
    state.progress_.has_new_limits = !detail::load_limits(state.inner_, settings.limits);
    if constexpr (saveable<inner>) {
      if (!state.synod_features().is_saveable) return {};
      std::vector<std::byte> own;
      synod::detail::reads_initial_state = true;
      detail::store_all_members(state.inner_, true);
      synod::detail::reads_initial_state = false;
      state.inner_.save(own);
      if (are_equal(own, whole.subspan(from.at()))) return {};
      synod::detail::reads_initial_state = true;
      auto made =
          detail::restored_with_limits(state.inner_, whole.subspan(from.at()), settings.limits);
      synod::detail::reads_initial_state = false;
      if (!made) return unreadable;
      state.inner_ = std::move(*made);
      if constexpr (keeps_time<inner> || expires<inner>) {
        if (state.now_ != instant{}) state.tell_inner(index);
      }
    }
    return {};
  }

  static session_status record_settings(Sessions& state, log_index index, reader& from) {
    saved_settings settings{0, state.limits_, {}};
    if (!settings.read(from) || !from.at_end()) return session_status::bad_command;
    if (std::exchange(state.history_.has_limits, true)) return session_status::stale;
    state.history_.initial_hash = settings.initial_hash;
    change_session_limits(state, settings.sessions);
    state.history_.first_max_sessions = settings.first_max_sessions;
    detail::load_limits(state.inner_, settings.limits);
    // An earlier snapshot lacks the limits, so the entries after it depend on the argument.
    state.progress_.require_snapshot({index.value - state.history_.index_offset});
    return session_status::ok;
  }

  /// The sender has found the name through `list_limits`, so some program knows it.
  static session_status set_limit(Sessions& state, reader& from) {
    bytes name;
    std::uint64_t value = 0;
    if (!(from.get(name) && from.get(value) && from.at_end()) || !is_in_force(state))
      return session_status::bad_command;
    bool is_known = false;
    bool is_in_range = true;
    synod::detail::read_limits(state, [&](limit_view const& one) {
      if (!are_equal(name, name_bytes(one.name))) return;
      is_known = true;
      is_in_range = is_in_range && synod::detail::limit_accepts(one, value);
    });
    if (!is_known) {
      state.progress_.halt = {errc::unknown,
                              "the log changes a limit that this program's `visit_limits` does not "
                              "list; run the program that the other nodes run"};
    }
    if (!is_known || !is_in_range) return session_status::stale;
    synod::detail::change_limits(state, [&](limit_view const& one) {
      return are_equal(name, name_bytes(one.name)) ? value : one.value;
    });
    state.progress_.is_unused = false;
    state.history_.has_limits = true;
    if (state.protocol_ < history_version) state.protocol_ = history_version;
    return session_status::ok;
  }

  static session_status begin_era(Sessions& state, log_index index, reader& from) {
    session_history& history = state.history_;
    era begun;
    if (!from.get(begun.floor) || !from.at_end() || begun.floor > max_era_floor)
      return session_status::bad_command;
    if (begun.floor <= history.era_floor) return session_status::stale;
    state.progress_.is_unused = false;
    history.is_sealed = false;
    state.calendar_.follows_era = state.calendar_.unix_ms != 0;
    history.era_floor = begun.floor;
    history.era_index = {index.value - history.index_offset};
    index = {begun.advance(index.value)};
    history.index_offset = index.value - history.era_index.value;
    // The lost history may have executed their requests.
    while (state.open_.size() != 0) state.end(*state.open_.first_to_expire());
    synod::detail::run_era_hook(state.inner_, context{index, state.now_, {}}, begun);
    return session_status::ok;
  }
};

}  // namespace synod::inline SYNOD_ABI::machine::detail
