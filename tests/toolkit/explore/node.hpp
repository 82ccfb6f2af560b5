// SPDX-License-Identifier: BSL-1.0
// One node of an explored group: a shipped core, its disk, and the messages that wait for the disk.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "synod/consensus/detail/fingerprint.hpp"
#include "synod/raft.hpp"
#include "synod/store/detail/crashable.hpp"
#include "synod/store/memory_log.hpp"

namespace synod::test::explore {

inline constexpr std::size_t group_size = 3;

using disk = crashable<memory_log>;

struct packet {
  node_id from;
  node_id to;
  raft::message content;

  void visit(fingerprint_visitor& fold) const {
    raft::message const& m = content;
    for (std::uint64_t const field :
         {from.value, to.value, static_cast<std::uint64_t>(m.type), std::uint64_t{m.yes},
          static_cast<std::uint64_t>(m.kind), std::uint64_t{m.count}, m.term.value,
          m.entry_term.value, m.commit.value, m.number, m.total})
      fold("field", field);
    fold("position", m.position);
    fold("who", m.who.value_or(membership{}));
  }
};

/// The ballot of each entry, from index 1 on. It identifies the entry, since a ballot has one
/// leader.
inline std::vector<ballot> ballots_in(memory_log const& log) {
  std::vector<ballot> all;
  for (log_index at{1}; at <= log.last(); at = next(at))
    all.push_back(log.run_at(at)->first.ballot);
  return all;
}

inline std::uint64_t hash_of(memory_log const& log) {
  fingerprint_visitor fold;
  for (std::uint64_t const word : log.hard().words) fold("hard state", word);
  for (log_index at{1}; at <= log.last(); at = next(at)) fold("run", *log.run_at(at));
  return fold.value();
}

/// What a step did that others can see.
struct effects {
  std::vector<packet> sent;
  char const* violation = nullptr;
};

/// Time is reduced to what a fingerprint covers. A leader's events follow each other closely, so it
/// keeps its quorum until `lose_quorum`. Every other event comes after all timeouts have passed, so
/// a follower never rejects a candidate because it still has a leader.
template <class Config>
class node {
 public:
  using core_type = raft::core<Config>;

  /// It may read as a follower during its first `reading_lives` lives.
  explicit node(node_id self, std::uint64_t reading_lives = 0)
      : self_(self), reading_lives_(reading_lives) {
    membership founders;
    for (std::uint64_t id = 1; id <= group_size; ++id) founders.add_voter({id});
    (void)disk_.bootstrap(founders).value();
    restart();
  }

  core_type const& core() const { return core_; }
  disk const& store() const { return disk_; }
  std::size_t held_packets() const { return held_.size(); }

  bool may_read() const {
    return core_.leads() || (core_.leadership().leader && boots() <= reading_lives_);
  }

  void time_out(effects& out) { step(timer_expired{}, out); }
  void lose_quorum(effects& out) {
    now_ = now_ + long_pause;
    time_out(out);
  }
  void receive(packet const& arrived, effects& out) {
    std::optional<entry_run> const run = core_type::payload_of(arrived.content);
    auto const entries = static_cast<std::uint32_t>(run ? run->length() : 0);
    step(received<raft::message>{arrived.from, arrived.content, entries, entries * framed_bytes(0)},
         out, entries);
  }
  void propose_one(effects& out) { step(propose{{}, 1, framed_bytes(0)}, out, 1); }
  /// The read must see `committed`, which is also its ticket.
  void read(log_index committed, effects& out) { step(read_index{{committed.value}}, out); }

  /// The oldest outstanding write reaches the disk.
  void sync(effects& out) {
    completion const done = *disk_.poll(now_);
    outstanding_.erase(outstanding_.begin());
    step(persisted{done}, out);
    while (!held_.empty() && core_.durable_upto().covers(held_.front().needs)) {
      transmit(held_.front().what, out);
      held_.erase(held_.begin());
    }
  }
  /// Loses every outstanding write. Syncs before it give the crashes that lose fewer.
  void crash() {
    disk_.crash(0);
    outstanding_.clear();
    held_.clear();
    restart();
  }

  /// Equal for two nodes that react alike to every sequence of events.
  std::uint64_t fingerprint() const {
    fingerprint_visitor fold;
    fold("core", core_.fingerprint());
    fold("read round", core_.observe().reads.round);
    fold("life", std::min(boots(), reading_lives_ + 1));  // a follower's requests contain it
    fold("disk", hash_of(disk_.image()));
    for (std::uint64_t const content : outstanding_) fold("after a write", content);
    for (held_packet const& each : held_) {
      fold("later writes", core_.observe().writes.latest().sequence - each.needs.sequence);
      each.what.visit(fold);
    }
    return fold.value();
  }

 private:
  static constexpr duration heartbeat{1};
  static constexpr duration short_pause{2};
  static constexpr duration election_timeout = seconds(1);
  static constexpr duration long_pause = seconds(10);

  struct held_packet {
    packet what;
    write_id needs;
  };

  struct host : completes_writes {
    node& self;
    effects& out;
    payload content;

    void write(log_batch const& batch, write_id id) noexcept {
      self.disk_.write(batch, content, id);
      self.outstanding_.push_back(hash_of(self.disk_.live()));
    }
    void send(node_id to, sealed<raft::message> const& message) noexcept {
      write_ledger later{message.needs().life};  // the fingerprint needs the content now
      while (!later.upto().covers(message.needs())) later.persisted(complete(later.issue()));
      packet const opened{self.self_, to, *message.open(later.upto())};
      if (self.core_.durable_upto().covers(message.needs())) return self.transmit(opened, out);
      self.held_.push_back({opened, message.needs()});
    }
    void stopped(error why) noexcept { out.violation = why.what; }
    void read_ready(ticket committed, log_index at) noexcept {
      if (at.value < committed.value) out.violation = "a read misses a committed entry";
    }
    disk const& storage() noexcept { return self.disk_; }
    void decided(log_index) noexcept {}
    void appended(ticket, log_position) noexcept {}
    void refused(ticket, refusal, std::optional<node_id>) noexcept {}
    void read_failed(ticket, refusal, std::optional<node_id>) noexcept {}
  };

  std::uint64_t boots() const { return core_.observe().writes.latest().life.value; }

  void restart() {
    raft::options const options{
        .self = self_, .election_timeout = election_timeout, .heartbeat = heartbeat};
    core_ = core_type::start(options, disk_.recover().value(), now_).value();
  }

  void step(auto const& event, effects& out, std::uint32_t empty_entries = 0) {
    std::vector<std::byte> const bytes(empty_entries * framed_bytes(0));
    host sink{{}, *this, out, {bytes, empty_entries}};
    now_ = now_ + (core_.leads() ? short_pause : long_pause);
    core_.step(event, now_, sink);
    if (out.violation == nullptr) out.violation = core_.broken_invariant();
  }

  void transmit(packet const& leaving, effects& out) const {
    std::optional<entry_run> const run = core_type::payload_of(leaving.content);
    if (!run || disk_.read(*run)) out.sent.push_back(leaving);
  }

  node_id self_;
  std::uint64_t reading_lives_;
  instant now_;
  core_type core_;
  disk disk_{memory_log{{}, 64}};
  std::vector<std::uint64_t> outstanding_;  // a hash of the log after each write
  std::vector<held_packet> held_;
};

}  // namespace synod::test::explore
