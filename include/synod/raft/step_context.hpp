// SPDX-License-Identifier: BSL-1.0
// A node during one step: its state, and helpers that issue writes and send messages.
//
// The rules of Raft are free functions on this context, one file per request type: vote.hpp,
// append.hpp, snapshot.hpp, read_index.hpp, transfer.hpp. Each sends the request, handles it, and
// handles the reply. They are `inline`, as member functions would be: a hint to the compiler that
// saves 1 % of instructions.
#pragma once

#include <concepts>
#include <cstddef>
#include <optional>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/detail/log_view.hpp"
#include "synod/consensus/detail/rejection.hpp"
#include "synod/consensus/detail/sealed.hpp"
#include "synod/consensus/log.hpp"
#include "synod/raft/detail/host_checks.hpp"
#include "synod/raft/hard_state.hpp"
#include "synod/raft/message.hpp"
#include "synod/raft/state.hpp"

namespace synod::inline SYNOD_ABI::raft {

template <class Config, class Host>
struct step_context {
  using messages = typename Config::messages;
  using message = typename messages::message;

  static constexpr std::size_t member_capacity = member_capacity_of<Config>;
  using own_message = basic_message<member_capacity>;
  using batch = basic_log_batch<member_capacity>;

  raft::state<typename Config::quorum, member_capacity>& state;
  Host& host;
  instant now;
  /// This step has entered a term, or voted in `follow_leader`, and has not written that yet.
  bool hard_state_dirty = false;

  node_id peer(std::size_t place) const noexcept { return state.in_force.who.members[place].node; }
  auto log() const noexcept { return log_view{state.log, host.storage()}; }

  /// For a slow path that is not inlined and does not write. Passing `*this` instead would force
  /// the caller's context into memory on its fast path too.
  SYNOD_ALWAYS_INLINE step_context copy() const noexcept {
    return {state, host, now, hard_state_dirty};
  }

  template <class Do>
  SYNOD_ALWAYS_INLINE void for_each_peer(Do&& act) const noexcept {
    for (std::size_t place = 0; place < state.member_count(); ++place) {
      if (place != state.own_place()) act(place);
    }
  }

  // --- writes ---

  static batch new_batch() noexcept { return {}; }

  /// Issues `b` as one write. Every write includes the term and the vote.
  SYNOD_ALWAYS_INLINE void write(batch& b) noexcept {
    b.hard = term_and_vote{state.term, state.vote}.to_hard_state();
    write_id const id = state.writes.issue();
    if (b.entries || b.truncate_from || (b.chunk && b.chunk->is_last())) {
      state.on_disk.wrote(id, state.log.last_index());
    }
    bool const is_new_term = hard_state_dirty;
    if (is_new_term) [[unlikely]] {
      state.term_write = id.sequence;
      hard_state_dirty = false;
    }
    host.write(b, id);
    if (is_new_term) copy().fail_reads(detail::rejections::lost_leader, state.leader);
  }
  SYNOD_NOINLINE void write_hard_state() noexcept {
    batch b;
    write(b);
  }
  void write_term_if_new() noexcept {
    if (hard_state_dirty) write_hard_state();
  }
  SYNOD_ALWAYS_INLINE void append(entry_run added,
                                  basic_membership<member_capacity> const* who = nullptr) noexcept {
    state.log.append(added);
    batch b;
    b.entries = added;
    if (who != nullptr) b.who = *who;
    write(b);
  }

  // --- messages ---

  // The `needs_*` functions return the write that must be on disk before a message is sent.

  /// For votes and acknowledgements: the state they promise may be in any write issued so far.
  write_id needs_all_writes() const noexcept { return state.writes.latest(); }
  /// For messages that promise only their term.
  write_id needs_term() const noexcept {
    return state.term_is_durable() ? state.writes.nothing() : state.writes.latest();
  }
  /// For a leader's requests: its term is already durable.
  write_id needs_nothing() const noexcept { return state.writes.nothing(); }

  /// Returns a function that builds a message in the current term, with the fields that `fill`
  /// sets.
  template <class Fill>
  auto builder(message_type type, Fill const& fill) const noexcept {
    return [term = state.term, type, &fill] {
      own_message f;
      f.type = type;
      f.term = term;
      fill(f);
      return f;
    };
  }
  /// Returns such a message, which is held back until the write `needs` is durable.
  template <class Fill>
  SYNOD_ALWAYS_INLINE sealed<message> seal(write_id needs, message_type type,
                                           Fill const& fill) const noexcept {
    if constexpr (std::same_as<message, own_message>) {
      return {builder(type, fill), needs};
    } else {
      own_message const built = builder(type, fill)();
      message const made = messages::make(built);
      if (type == message_type::snapshot || built.kind != entry_kind::payload) [[unlikely]]
        detail::expect_rare_fields<messages>(built, made);
      return {made, needs};
    }
  }
  /// Sends what `seal` returns, but lets the host build it in place if it can.
  template <class Fill>
  SYNOD_ALWAYS_INLINE void send(node_id to, write_id needs, message_type type,
                                Fill const& fill) const noexcept {
    if constexpr (std::same_as<message, own_message> &&
                  requires { host.emplace_message(to, needs, builder(type, fill)); }) {
      host.emplace_message(to, needs, builder(type, fill));
    } else {
      host.send(to, seal(needs, type, fill));
    }
  }
  /// Acknowledges an append or a complete snapshot: the log matches the leader's up to `last`.
  SYNOD_ALWAYS_INLINE void acknowledge(node_id to, log_index last) const noexcept {
    send(to, needs_all_writes(), message_type::append_reply, [&](own_message& reply) {
      reply.yes = true;
      reply.position.index = last;
    });
  }

  // --- the end of a term ---

  SYNOD_NOINLINE void fail_reads([[maybe_unused]] detail::rejection const& no,
                                 [[maybe_unused]] std::optional<node_id> leader) noexcept {
    if constexpr (read_host<Host>) {
      while (!state.reads.waiting.empty())
        detail::refuse_read(host, state.reads.waiting.pop_front(), no, leader);
    }
  }

  SYNOD_COLD void stop(error why) noexcept {
    state.role = role::follower;
    state.leader.reset();
    state.deadline.reset();
    fail_reads(detail::rejections::has_stopped, {});
    host.stopped(why);
  }
};

}  // namespace synod::inline SYNOD_ABI::raft
