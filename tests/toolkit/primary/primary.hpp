// SPDX-License-Identifier: BSL-1.0
// A fixed leader with a quorum: the least log protocol that loses nothing, beside Raft, to show
// what of replica, store and simulator is Raft's alone.
//
// The first voter leads whenever it runs, in a new ballot each time. It commits what its own disk
// and a majority hold. Followers take what goes on from their log, and drop what a later ballot
// replaces. While the leader is down nothing is done, and nothing is lost.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/durability.hpp"
#include "synod/consensus/detail/durable_index.hpp"
#include "synod/consensus/detail/fingerprint.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/detail/protocol.hpp"
#include "synod/consensus/detail/sealed.hpp"
#include "synod/consensus/log.hpp"
#include "synod/quorum/commit_index.hpp"
#include "synod/quorum/majority.hpp"

namespace synod::test::primary {

struct message {
  bool is_reply = false;
  bool yes = false;  ///< of a reply: it holds the leader's log up to `previous`
  synod::ballot ballot;
  log_position previous;  ///< what stands before the entries; of a refusal: the last that may agree
  synod::ballot of;       ///< of the entries
  entry_kind kind = entry_kind::payload;
  std::uint32_t count = 0;
  log_index commit;

  friend constexpr bool operator==(message const&, message const&) = default;
};

struct options {
  node_id self;
  duration heartbeat = milliseconds(10);
  std::uint64_t max_message_bytes = std::uint64_t{1} << 16;

  friend constexpr bool operator==(options const&, options const&) = default;
};

template <log_reader Storage>
class core {
 public:
  using options = primary::options;
  using recovered = recovered_log;
  using storage = Storage;
  using message = primary::message;
  using batch = log_batch;
  using decision = log_index;
  using request = propose;

  core() = default;

  static result<core> start(options const& chosen, recovered const& held, instant now) noexcept {
    core c;
    c.options_ = chosen;
    c.who_ = held.configurations.back().who;
    c.writes_ = write_ledger{held.life};
    c.in_ = {held.hard.words[0]};
    c.last_ = {held.runs.back().last, held.runs.back().first.ballot};
    c.on_disk_ = durable_index<>{c.last_.index};
    c.commit_ = held.commit;
    c.next_.fill(next(c.last_.index));
    c.deadline_ = now + chosen.heartbeat;
    return c;
  }

  template <log_host<core> Host>
  void step(timer_expired, instant now, Host& host) noexcept {
    if (!deadline_ || now < *deadline_) return;
    deadline_ = now + options_.heartbeat;
    if (!leads()) return;
    if (began_) return send_to_all(host);
    if (ballot_write_ != write_id{}) return;
    in_ = next(in_);
    log_batch b;
    write(b, host);
    ballot_write_ = writes_.latest();
  }

  template <log_host<core> Host>
  void step(received<message> const& event, instant, Host& host) noexcept {
    message const& m = event.message;
    std::size_t const slot = who_.place_of(event.from);
    if (!deadline_ || slot == who_.members.size()) return;
    if (leads()) {
      if (m.is_reply && m.ballot == in_ && began_) hear_reply(slot, m, host);
    } else if (!m.is_reply && slot == 0 && m.ballot >= in_ && !writes_.full()) {
      take(m, host);
    }
  }

  template <log_host<core> Host>
  void step(persisted const& event, instant, Host& host) noexcept {
    if (!deadline_ || !writes_.persisted(event.done)) return;
    if (leads() && !began_ && writes_.upto().covers(ballot_write_)) return begin(host);
    if (on_disk_.advance_to(writes_.upto(), writes_.latest().life) && leads()) advance_commit(host);
  }

  template <log_host<core> Host>
  void step(write_failed const& event, instant, Host& host) noexcept {
    if (!deadline_ || event.which.life != writes_.latest().life) return;
    deadline_.reset();
    host.stopped({errc::write_failed, "primary: a write failed"});
  }

  template <log_host<core> Host>
  void step(propose const& asked, instant, Host& host) noexcept {
    if (auto const why = why_not()) return host.refused(asked.id, *why, leadership().leader);
    if (writes_.full()) return host.refused(asked.id, refusal::full, {});
    log_position const first{next(last_.index), in_};
    append({first, {last_.index.value + asked.count}, entry_kind::payload}, host);
    host.appended(asked.id, first);
    send_to_all(host);
  }

  /// Nobody else ever leads: what this node has committed in its ballot is all there is.
  template <log_host<core> Host>
    requires read_host<Host>
  void step(read_index const& asked, instant, Host& host) noexcept {
    if (auto const why = why_not()) return host.read_failed(asked.id, *why, leadership().leader);
    host.read_ready(asked.id, std::max(commit_, first_));
  }

  std::optional<instant> next_deadline() const noexcept { return deadline_; }
  std::uint64_t fingerprint() const noexcept {
    fingerprint_visitor visitor;
    visitor("in", in_);
    visitor("last", last_);
    visitor("commit", commit_);
    return visitor.value();
  }
  char const* broken_invariant() const noexcept {
    return commit_ > last_.index ? "primary: commit <= last entry" : nullptr;
  }
  durable const& durable_upto() const noexcept { return writes_.upto(); }
  log_index commit() const noexcept { return commit_; }
  log_index last() const noexcept { return last_.index; }
  synod::leadership leadership() const noexcept {
    return {in_, who_.members.front().node, leads() && began_};
  }

  static std::optional<entry_run> payload_of(message const& m) noexcept {
    if (m.count == 0 || m.kind != entry_kind::payload) return std::nullopt;
    return entries_of(m);
  }

  friend bool operator==(core const&, core const&) = default;

 private:
  static entry_run entries_of(message const& m) noexcept {
    return {{next(m.previous.index), m.of}, {m.previous.index.value + m.count}, m.kind};
  }
  bool leads() const noexcept { return who_.members.front().node == options_.self; }
  std::optional<refusal> why_not() const noexcept {
    if (!deadline_) return refusal::stopped;
    if (!leads() || !began_) return refusal::not_leader;
    return std::nullopt;
  }
  std::optional<ballot> ballot_at(log_index i, Storage const& held) const noexcept {
    if (i == last_.index) return last_.ballot;
    auto const run = held.run_at(i);
    return run ? std::optional{run->first.ballot} : std::nullopt;
  }

  // --- the leader ---

  // The new ballot is on its disk: no other life of this node ever had it.
  template <class Host>
  void begin(Host& host) noexcept {
    began_ = true;
    first_ = next(last_.index);
    append({{first_, in_}, first_, entry_kind::no_op}, host);
    send_to_all(host);
  }
  template <class Host>
  void append(entry_run const& added, Host& host) noexcept {
    log_batch b;
    b.entries = added;
    last_ = {added.last, added.first.ballot};
    write(b, host);
  }
  template <class Host>
  void write(log_batch& b, Host& host) noexcept {
    b.hard = {{in_.value}};
    write_id const id = writes_.issue();
    if (b.entries || b.truncate_from) on_disk_.wrote(id, last_.index);
    host.write(b, id);
  }
  template <class Host>
  void send_to_all(Host& host) noexcept {
    for (std::size_t slot = 1; slot < who_.members.size(); ++slot) send(slot, host);
  }
  template <class Host>
  void send(std::size_t slot, Host& host) noexcept {
    message m;
    m.ballot = in_;
    m.commit = commit_;
    m.previous.index = previous(next_[slot]);
    auto const in = ballot_at(m.previous.index, host.storage());
    if (!in) return;
    m.previous.ballot = *in;
    if (auto const run = host.storage().run_at(next_[slot]); run && next_[slot] <= last_.index) {
      log_index last = run->last;
      if (run->kind == entry_kind::payload) {
        last = host.storage().fits(next_[slot], last, options_.max_message_bytes);
      }
      m.of = run->first.ballot;
      m.kind = run->kind;
      m.count = static_cast<std::uint32_t>(last.value - m.previous.index.value);
    }
    host.send(who_.members[slot].node, sealed<message>{m, writes_.nothing()});
  }
  template <class Host>
  void hear_reply(std::size_t slot, message const& m, Host& host) noexcept {
    if (m.previous.index > last_.index) return;
    if (!m.yes) {
      if (m.previous.index < match_[slot]) return;  // an old one
      next_[slot] = next(m.previous.index);
      return send(slot, host);
    }
    if (m.previous.index <= match_[slot]) return;
    match_[slot] = m.previous.index;
    next_[slot] = next(m.previous.index);
    if (next_[slot] <= last_.index) send(slot, host);
    advance_commit(host);
  }
  // Its own disk always counts: only what is there survives its next start.
  template <class Host>
  void advance_commit(Host& host) noexcept {
    std::array<log_index, max_group_size> held = match_;
    held[0] = on_disk_.last();
    log_index const by_majority =
        commit_index(majority{who_.members.size()}, std::span{held.data(), who_.members.size()});
    log_index const safe = std::min(by_majority, on_disk_.last());
    if (!began_ || safe <= commit_) return;
    commit_ = safe;
    host.decided(commit_);
  }

  // --- a follower ---

  template <class Host>
  void take(message const& m, Host& host) noexcept {
    bool const newer = m.ballot > in_;
    in_ = m.ballot;
    log_batch b;
    bool const matches = m.previous.index <= last_.index &&
                         (m.previous.index <= commit_ ||
                          ballot_at(m.previous.index, host.storage()) == m.previous.ballot);
    if (matches) add(m, b, host.storage());
    if (newer || b.entries || b.truncate_from) write(b, host);
    message reply;
    reply.is_reply = true;
    reply.yes = matches;
    reply.ballot = in_;
    log_index const end{m.previous.index.value + m.count};
    reply.previous.index =
        matches ? end : std::max(commit_, std::min(last_.index, previous(m.previous.index)));
    host.send(who_.members.front().node, sealed<message>{reply, writes_.latest()});
    log_index const learnt = matches ? std::min(m.commit, end) : commit_;
    if (learnt <= commit_) return;
    commit_ = learnt;
    host.decided(commit_);
  }
  // What this log lacks, in place of what it holds of another ballot.
  void add(message const& m, log_batch& b, Storage const& held) noexcept {
    for (std::uint32_t i = 0; i < m.count; ++i) {
      log_index const at{m.previous.index.value + 1 + i};
      if (at <= last_.index && (at <= commit_ || ballot_at(at, held) == m.of)) continue;
      if (at <= last_.index) {
        b.truncate_from = at;
        on_disk_.truncated_after(previous(at));
      }
      b.entries = entries_of(m);
      b.entries->first.index = at;
      b.skip = i;
      last_ = {b.entries->last, m.of};
      return;
    }
  }

  options options_;
  membership who_;
  write_ledger writes_;
  durable_index<> on_disk_;
  ballot in_;
  log_position last_;
  log_index commit_;
  std::optional<instant> deadline_;  // empty: not started, or stopped
  // Of the leader.
  bool began_ = false;
  log_index first_;        // of its ballot
  write_id ballot_write_;  // what put the ballot on its disk
  std::array<log_index, max_group_size> match_{};
  std::array<log_index, max_group_size> next_{};
};

}  // namespace synod::test::primary
