// SPDX-License-Identifier: BSL-1.0
// A cluster in one process and thread, for benchmarks: memory stores, a loopback network through
// which every message is really passed, virtual time that moves only when the harness says so.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/log.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/replica.hpp"

namespace bench {

/// Reads the first and the last byte of every command.
class checksum_machine {
 public:
  std::size_t apply(synod::log_index, std::span<std::byte const> command,
                    std::span<std::byte>) noexcept {
    ++applied_;
    sum_ = (sum_ ^ (std::to_integer<std::uint64_t>(command.front()) << 8 |
                    std::to_integer<std::uint64_t>(command.back()))) *
           0x9e3779b97f4a7c15;
    return 0;
  }
  std::uint64_t fingerprint() const noexcept { return synod::mix64(sum_ ^ applied_); }
  std::uint64_t applied() const noexcept { return applied_; }
  std::uint64_t sum() const noexcept { return sum_; }
  friend bool operator==(checksum_machine const&, checksum_machine const&) = default;

 private:
  std::uint64_t applied_ = 0;
  std::uint64_t sum_ = 0;
};

struct counting_handler {
  std::uint64_t answered = 0;
  std::uint64_t failed = 0;
  void on_answer(synod::ticket, synod::answer const& a) noexcept {
    ++(a.what == synod::outcome::response ? answered : failed);
  }
};

template <class Core>
class cluster {
  using message = typename Core::message;
  using node = synod::replica<Core, typename synod::loopback<message>::endpoint, checksum_machine,
                              counting_handler>;

 public:
  explicit cluster(std::size_t size) : ids_(named(size)), net_(ids_), stores_(size), heard_(size) {
    synod::membership who;
    for (synod::node_id const id : ids_) who.add_voter(id);
    nodes_.reserve(size);
    for (std::size_t i = 0; i < size; ++i) {
      (void)stores_[i].bootstrap(who).value();
      typename Core::options options;
      options.self = ids_[i];
      if constexpr (requires { options.seed; }) options.seed = i;
      nodes_.push_back(node::start(options, stores_[i], net_.endpoint_of(ids_[i]),
                                   checksum_machine{}, heard_[i], now_)
                           .value());
    }
  }

  /// Lets time pass until node 0 leads: it alone is ticked, so that no other campaigns.
  template <class Leads>
  void elect(Leads&& leads) {
    while (!leads(nodes_[0].core())) {
      now_ = *nodes_[0].next_deadline();
      nodes_[0].poll(now_);
      while (deliver()) {
      }
    }
  }

  void propose(synod::payload const& entries) { nodes_[0].propose({++tickets_}, entries, now_); }

  /// One proposal for each framed entry.
  void propose_each(auto const& entries) {
    for (auto const& one : entries) nodes_[0].propose({++tickets_}, {one, 1}, now_);
  }

  std::uint64_t answered() const { return heard_[0].answered; }
  std::uint64_t failed() const { return heard_[0].failed; }

  /// One round: the leader's store completes, every follower takes its messages, writes and
  /// answers, the leader hears them. False where nothing was under way.
  bool deliver() {
    nodes_[0].poll(now_);
    bool moved = false;
    for (std::size_t i = 1; i < ids_.size(); ++i) {
      if (!drain(i)) continue;
      nodes_[i].poll(now_);
      moved = true;
    }
    return drain(0) || moved;
  }

  /// Until there are `target` answers, or nothing moves. Time passes only once, for the first
  /// burst's `batch_delay`: later jumps of the clock would hide a cost.
  void deliver_until(std::uint64_t target) {
    while (answered() < target && (deliver() || wait_once())) {
    }
  }

  /// Jumps to the leader's next deadline, whose heartbeat carries the commit to all.
  void heartbeat() {
    now_ = *nodes_[0].core().next_deadline();
    while (deliver()) {
    }
  }

  /// Forgets what every machine has applied, so that memory stays of a size.
  void compact() {
    synod::log_index upto = nodes_[0].applied();
    for (node const& n : nodes_) upto = n.applied() < upto ? n.applied() : upto;
    for (synod::memory_log& store : stores_) store.compact(upto);
  }

  std::size_t size() const { return nodes_.size(); }
  checksum_machine const& machine(std::size_t i) const { return nodes_[i].machine(); }
  bool machines_agree() const {
    for (node const& n : nodes_) {
      if (!(n.machine() == nodes_[0].machine())) return false;
    }
    return true;
  }

 private:
  static std::vector<synod::node_id> named(std::size_t size) {
    std::vector<synod::node_id> ids;  // the highest first: of equal nodes Zab elects that one
    for (std::size_t i = 0; i < size; ++i) ids.push_back({size - i});
    return ids;
  }
  bool wait_once() {
    if (std::exchange(has_waited_, true)) return false;
    now_ = now_ + synod::replica_options{}.batch_delay;
    return true;
  }
  bool drain(std::size_t i) {
    node& to = nodes_[i];
    return net_.take_all(ids_[i],
                         [&](synod::node_id from, message const& m, synod::payload beside) {
                           to.receive(from, m, beside, now_);
                         });
  }

  std::vector<synod::node_id> ids_;
  synod::loopback<message> net_;
  std::vector<synod::memory_log> stores_;
  std::vector<counting_handler> heard_;
  std::vector<node> nodes_;
  synod::instant now_;
  std::uint64_t tickets_ = 0;
  bool has_waited_ = false;
};

}  // namespace bench
