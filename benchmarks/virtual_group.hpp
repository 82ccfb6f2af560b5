// SPDX-License-Identifier: BSL-1.0
// Whole nodes under virtual time, for counting: every message takes a while, every disk does one
// sync after another, nodes die and links break when the program says so.
#pragma once

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/caspaxos.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/paxos/single_decree.hpp"
#include "synod/quorum/membership.hpp"
#include "synod/replica.hpp"
#include "synod/replica/detail/record_host.hpp"
#include "synod/store/detail/memory_record.hpp"
#include "synod/store/memory_log.hpp"
#include "tests/toolkit/resilience/simulation.hpp"

namespace bench {

struct pace {
  synod::duration transit{};  ///< of a message, one way, at least
  synod::duration spread{};   ///< what comes on top, on average; exponentially distributed
  synod::duration sync{};     ///< of a disk
};

using answer_function = std::function<void(bool done)>;

/// A node of a replicated log, as programs run it. Clients write one byte.
template <class Core>
struct log_node {
  using message = typename Core::message;
  static constexpr bool has_leader = true;

  struct machine {
    std::uint64_t applied = 0;
    std::size_t apply(synod::log_index, std::span<std::byte const>, std::span<std::byte>) noexcept {
      ++applied;
      return 0;
    }
    std::uint64_t fingerprint() const noexcept { return applied; }
    friend bool operator==(machine const&, machine const&) = default;
  };
  struct answers {
    std::map<std::uint64_t, answer_function> waiting;
    void on_answer(synod::ticket id, synod::answer const& a) noexcept {
      auto const told = waiting.extract(id.value);
      told.mapped()(a.what == synod::outcome::response);
    }
  };

  template <class Wire>
  class node {
   public:
    node(synod::membership const& who, synod::node_id self, Wire net, pace const& p,
         std::uint64_t seed, synod::instant now)
        : store_(p.sync) {
      (void)store_.bootstrap(who).value();
      typename Core::options o;
      o.self = self;
      o.seed = seed;
      process_.emplace(process::start(o, store_, net, machine{}, answers_, now).value());
    }
    void receive(synod::node_id from, message const& m, synod::payload beside, synod::instant now) {
      process_->receive(from, m, beside, now);
    }
    void receive(synod::node_id from, synod::forwarded_request const& what,
                 std::span<std::byte const> bytes, synod::instant now) {
      process_->receive(from, what, bytes, now);
    }
    void disconnected(synod::node_id from, synod::instant now) {
      process_->disconnected(from, now);
    }
    void poll(synod::instant now) { process_->poll(now); }
    std::optional<synod::instant> next_deadline() const { return process_->next_deadline(); }
    void write(answer_function told, synod::instant now) {
      std::array<std::byte, synod::framed_bytes(1)> framed;
      synod::frame_entry(std::array{std::byte{1}}, framed.data());
      answers_.waiting.emplace(++tickets_, std::move(told));
      process_->propose({tickets_}, {framed, 1}, now);
    }
    bool serves() const { return process_->core().leadership().leads; }
    std::uint64_t syncs() const { return process_->counters().syncs; }

   private:
    using process = synod::replica<Core, Wire, machine, answers>;
    synod::memory_log store_;
    answers answers_;
    std::optional<process> process_;
    std::uint64_t tickets_ = 0;
  };
};

/// The disk of a node that keeps one record: one sync after another, each of what was written
/// before it began.
template <class Record>
class record_disk : public synod::memory_record<Record> {
  using base = synod::memory_record<Record>;

 public:
  explicit record_disk(synod::duration sync) : sync_(sync) {}
  void write(Record const& whole, synod::payload beside, synod::write_id id) noexcept {
    ++waiting_;
    base::write(whole, beside, id);
  }
  std::optional<synod::completion> poll(synod::instant now) noexcept {
    if (under_way_ == 0) {
      if (waiting_ == 0) return std::nullopt;
      under_way_ = std::exchange(waiting_, 0);
      due_ = now + sync_;
    }
    if (now < due_) return std::nullopt;
    if (--under_way_ == 0) ++syncs_;
    return base::poll(now);
  }
  std::optional<synod::instant> next_completion() const noexcept {
    if (under_way_ != 0) return due_;
    return waiting_ != 0 ? std::optional{synod::instant{}} : std::nullopt;
  }
  std::uint64_t syncs() const noexcept { return syncs_; }

 private:
  synod::duration sync_;
  synod::instant due_;
  std::uint64_t waiting_ = 0;
  std::uint64_t under_way_ = 0;
  std::uint64_t syncs_ = 0;
};

/// What the nodes without a log have in common: no leader, and nothing to hand on.
template <class Record, class Process>
class record_node {
 public:
  void receive(synod::node_id, synod::forwarded_request const&, std::span<std::byte const>,
               synod::instant) {}
  void disconnected(synod::node_id, synod::instant) {}
  bool serves() const { return true; }
  std::uint64_t syncs() const { return disk_.syncs(); }

 protected:
  explicit record_node(synod::duration sync) : disk_(sync) {}
  std::optional<synod::instant> earlier(std::optional<synod::instant> of_core) const {
    auto const of_disk = disk_.next_completion();
    return of_disk && of_core ? std::min(of_disk, of_core) : of_disk ? of_disk : of_core;
  }

  record_disk<Record> disk_;
  std::optional<Process> process_;
};

/// A node of a CASPaxos register. Clients add one.
struct register_node {
  using stored = synod::caspaxos::record<std::int64_t>;
  using message = synod::caspaxos::message<std::int64_t>;
  static constexpr bool has_leader = false;

  template <class Wire>
  using process = synod::caspaxos::replicated_register<std::int64_t, record_disk<stored>, Wire>;

  template <class Wire>
  class node : public record_node<stored, process<Wire>> {
   public:
    using record_node<stored, process<Wire>>::receive;

    node(synod::membership const& who, synod::node_id self, Wire net, pace const& p,
         std::uint64_t seed, synod::instant now)
        : record_node<stored, process<Wire>>(p.sync) {
      synod::caspaxos::options const o{.self = self, .who = who, .seed = seed};
      this->process_.emplace(process<Wire>::bootstrap(o, this->disk_, net, now).value());
    }
    void receive(synod::node_id from, message const& m, synod::payload, synod::instant now) {
      this->process_->receive(from, m, now);
    }
    void poll(synod::instant now) { this->process_->poll(now); }
    std::optional<synod::instant> next_deadline() const {
      return this->earlier(this->process_->next_deadline());
    }
    void write(answer_function told, synod::instant now) {
      this->process_->change([](std::int64_t sum) { return sum + 1; },
                             [told = std::move(told)](auto const& reply) { told(reply.done()); },
                             synod::seconds(60), now);
    }
  };
};

/// A node that agrees on one value, once. One client asks for one.
struct decree_node {
  using core = synod::paxos::single_decree<std::uint64_t>;
  using message = core::message;
  static constexpr bool has_leader = false;

  template <class Wire>
  using process = synod::record_host<core, record_disk<core::batch>, Wire>;

  template <class Wire>
  class node : public record_node<core::batch, process<Wire>> {
   public:
    using record_node<core::batch, process<Wire>>::receive;

    node(synod::membership const& who, synod::node_id self, Wire net, pace const& p,
         std::uint64_t seed, synod::instant now)
        : record_node<core::batch, process<Wire>>(p.sync) {
      core::options const o{.self = self, .who = who, .seed = seed};
      this->process_.emplace(process<Wire>::start(o, this->disk_, net, now).value());
    }
    void receive(synod::node_id from, message const& m, synod::payload, synod::instant now) {
      this->process_->step(synod::received<message>{from, m}, now, sink{*this});
    }
    void poll(synod::instant now) { this->process_->poll(now, sink{*this}); }
    std::optional<synod::instant> next_deadline() const {
      return this->earlier(this->process_->core().next_deadline());
    }
    void write(answer_function told, synod::instant now) {
      told_ = std::move(told);
      this->process_->step(core::request{1}, now, sink{*this});
    }

   private:
    struct sink {
      node& self;
      void decided(std::uint64_t) noexcept {
        if (self.told_) self.told_(true);
      }
    };
    answer_function told_;
  };
};

/// Nodes 0 .. size - 1, and what is between them.
template <class Kind>
class virtual_group {
 public:
  using message = typename Kind::message;

  virtual_group(std::size_t size, pace const& p, std::uint64_t seed) : pace_(p), random_(seed) {
    synod::membership who;
    for (std::uint64_t id = 1; id <= size; ++id) who.add_voter({id});
    nodes_.resize(size);
    for (std::size_t i = 0; i < size; ++i) {
      nodes_[i].runs = std::make_unique<node>(who, synod::node_id{i + 1}, wire{this, i}, p,
                                              random_(), time_.now());
      arm(i);
    }
  }

  std::size_t size() const { return nodes_.size(); }
  synod::instant now() const { return time_.now(); }
  void at(synod::instant when, std::function<void()> what) { time_.at(when, std::move(what)); }
  /// What comes next happens; false where that is later than `end`.
  bool step(synod::instant end) { return time_.step(end); }
  void run_until(synod::instant end) { time_.run_until(end); }

  /// A client asks this node; it hears of it through `told`, which may ask again.
  void write(std::size_t slot, answer_function told) {
    call(slot, [&](node& n) {
      n.write([this, told = std::move(told)](
                  bool done) { time_.at(now(), [told, done] { told(done); }); },
              now());
    });
  }
  /// Whether a client can turn to it: it leads, or needs no leader.
  bool serves(std::size_t slot) const { return nodes_[slot].up && nodes_[slot].runs->serves(); }

  /// The process is gone. `told`: its connections end, and the others hear of it.
  void kill(std::size_t slot, bool told) {
    nodes_[slot].up = false;
    for (std::size_t other = 0; told && other < nodes_.size(); ++other) {
      time_.at(arrival(slot, other),
               [=, this] { call(other, [&](node& n) { n.disconnected({slot + 1}, now()); }); });
    }
  }
  /// What is sent from now on between these two is lost, or arrives again.
  void part(std::size_t a, std::size_t b) { parted_.insert(std::minmax(a, b)); }
  void join(std::size_t a, std::size_t b) { parted_.erase(std::minmax(a, b)); }

  std::uint64_t messages() const { return messages_; }
  std::uint64_t syncs() const {
    std::uint64_t all = 0;
    for (auto const& n : nodes_) all += n.runs->syncs();
    return all;
  }

 private:
  struct wire {
    virtual_group* net;
    std::size_t self;

    void send(synod::node_id to, message const& m, synod::payload beside = {}) noexcept {
      std::vector<std::byte> bytes{beside.bytes.begin(), beside.bytes.end()};
      net->post(self, to.value - 1,
                [m, bytes = std::move(bytes), entries = beside.entries](
                    node& n, synod::node_id from, synod::instant now) {
                  n.receive(from, m, {bytes, entries}, now);
                });
    }
    void send(synod::node_id to, synod::forwarded_request const& what,
              std::span<std::byte const> beside) noexcept {
      std::vector<std::byte> bytes{beside.begin(), beside.end()};
      net->post(self, to.value - 1,
                [what, bytes = std::move(bytes)](node& n, synod::node_id from, synod::instant now) {
                  n.receive(from, what, bytes, now);
                });
    }
  };
  using node = typename Kind::template node<wire>;
  struct place {
    std::unique_ptr<node> runs;
    bool up = true;
    std::optional<synod::instant> armed;
  };

  template <class Arrive>
  void post(std::size_t from, std::size_t to, Arrive arrive) {
    ++messages_;
    if (parted_.contains(std::minmax(from, to))) return;
    time_.at(arrival(from, to),
             [=, this] { call(to, [&](node& n) { arrive(n, synod::node_id{from + 1}, now()); }); });
  }
  /// Connections keep the order.
  synod::instant arrival(std::size_t from, std::size_t to) {
    double const part = static_cast<double>((random_() >> 11) + 1) * 0x1p-53;
    double const more = -std::log(part) * static_cast<double>(pace_.spread.ns);
    synod::duration const transit{pace_.transit.ns + static_cast<std::uint64_t>(more)};
    synod::instant& last = last_arrival_[{from, to}];
    return last = std::max(last, now() + transit);
  }

  template <class Ask>
  void call(std::size_t slot, Ask&& ask) {
    if (!nodes_[slot].up) return;
    ask(*nodes_[slot].runs);
    arm(slot);
  }
  void arm(std::size_t slot) {
    place& at = nodes_[slot];
    auto const due = at.runs->next_deadline();
    if (!due || (at.armed && *at.armed <= *due)) return;
    synod::instant const when = std::max(*due, now());
    if (at.armed && *at.armed <= when) return;
    at.armed = when;
    time_.at(when, [=, this] {
      if (nodes_[slot].armed != when) return;
      nodes_[slot].armed.reset();
      call(slot, [&](node& n) { n.poll(now()); });
    });
  }

  pace pace_;
  synod::splitmix64 random_;
  synod::test::virtual_time time_;
  std::vector<place> nodes_;
  std::set<std::pair<std::size_t, std::size_t>> parted_;
  std::map<std::pair<std::size_t, std::size_t>, synod::instant> last_arrival_;
  std::uint64_t messages_ = 0;
};

}  // namespace bench
