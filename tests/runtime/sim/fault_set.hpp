// SPDX-License-Identifier: BSL-1.0
// The faults that every kind of service is simulated under (tests/README.md).
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/sim/detail/node_network.hpp"
#include "synod/sim/detail/simulated_driver.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

enum class process_end : std::uint8_t { power_loss, crash, orderly };

/// One kind of service. No function has a default, so a new fault must be handled by every kind.
/// A function may do nothing if its fault is impossible at the moment.
class fault_target {
 public:
  /// Including those of nodes that may be added soon.
  virtual std::vector<std::size_t> node_hosts() const = 0;
  virtual std::vector<std::size_t> client_hosts() const = 0;
  virtual std::size_t any_node() = 0;
  virtual std::size_t late_or_any_node() = 0;

  virtual bool is_running(std::size_t host) = 0;
  virtual void stop(std::size_t host, process_end how) = 0;
  virtual void start(std::size_t host) = 0;
  /// The host is running. Its clock lives until the run ends.
  virtual simulated_driver& clock_to_skew(std::size_t host) = 0;
  virtual simulated_driver& process_of(std::size_t host) = 0;
  /// What a running node needs for its logs and its states.
  virtual std::uint64_t memory_bytes(std::size_t host) = 0;
  /// Asks the groups that a running node leads to move to `to`, or to any node if that is 0.
  virtual void hand_over(std::size_t host, std::size_t to) = 0;
  virtual void reset_links(std::size_t host, std::size_t peer) = 0;
  virtual void hang_disk(std::size_t host, duration span) = 0;

  // These count what they did, under the names in `fault_set::kinds`.
  virtual void delay_initial_member() = 0;
  virtual void fill_disk() = 0;
  virtual void wipe_disk(std::size_t host) = 0;
  virtual void revert_disk() = 0;
  virtual void forget_join() = 0;
  virtual void join() = 0;
  virtual void replace() = 0;
  virtual void remove() = 0;
  virtual void schedule_recoveries() = 0;

 protected:
  ~fault_target() = default;
};

struct fault_plan {
  duration span;
  bool is_bootstrapping = true;  ///< no node has run yet
  bool loses_disks = true;
  bool bounds_drift = false;      ///< as read leases require
  bool bootstraps_twice = false;  ///< always, instead of in some runs
};

class fault_set {
 public:
  fault_set(world& sim, network& net, fault_target& target)
      : sim_(sim), net_(net), target_(target) {}

  /// A search must have counted each of these.
  static std::vector<std::string> required_coverage() {
    std::vector<std::string> all;
    for (kind const& each : kinds()) {
      for (char const* const name : each.counts) {
        if (name != nullptr) all.emplace_back(name);
      }
    }
    return all;
  }

  /// Each run uses a random subset of the kinds, so that rare combinations get their turn.
  void begin(fault_plan const& plan) {
    end_ = sim_.now() + plan.span;
    bounds_drift_ = plan.bounds_drift;
    std::vector<kind const*> repeated;
    for (kind const& each : kinds()) {
      bool const is_planned = plan.bootstraps_twice && each.inject == &fault_set::bootstrap_twice;
      if ((!sim_.one_in(each.one_run_in) && !is_planned) || (each.loses_disks && !plan.loses_disks))
        continue;
      if (each.when == timing::repeated) {
        repeated.push_back(&each);
      } else if (each.when == timing::once || plan.is_bootstrapping) {
        (this->*each.inject)();
      }
    }
    // The identity rules matter most during the bootstrap.
    bool const is_early = plan.is_bootstrapping && sim_.one_in(3);
    duration const span = is_early ? milliseconds(1500) : plan.span;
    duration when;
    for (std::size_t n = 2 + sim_.below(14); n != 0 && !repeated.empty(); --n) {
      when =
          sim_.one_in(3) ? duration{when.ns + sim_.up_to(milliseconds(60)).ns} : sim_.up_to(span);
      kind const* const next = repeated[sim_.below(repeated.size())];
      after(when, [this, next] { (this->*next->inject)(); });
    }
  }
  bool is_active() const { return sim_.now() < end_; }
  /// Call it when the span has passed. The caller repairs the disks and starts the nodes.
  void heal() {
    sim_.trace("the faults end");
    net_.heal();
    for (simulated_driver* const clock : skewed_) {
      clock->skew_clock({}, sim_clock::true_rate);
      clock->wall_clock_error_ms = 0;
    }
    for (simulated_driver* const process : hindered_) {
      process->background.stalls_until = process->background.fails_until = {};
      process->background.log_weight = 1;
    }
  }

  /// Ends the process, and starts it again later.
  void crash(std::size_t host) {
    if (!target_.is_running(host)) return;
    constexpr std::array names{"fault: power loss", "fault: crash", "fault: restart"};
    std::size_t const how = sim_.one_in(5) ? 2 : sim_.below(2);
    record(host, names[how]);
    target_.stop(host, static_cast<process_end>(how));
    sim_.after(outage(), [this, host] { target_.start(host); });
  }
  /// `what` is a literal.
  void record(std::size_t host, std::string_view what) {
    sim_.count(what);
    if (sim_.is_traced()) sim_.trace("host " + std::to_string(host) + ": " + std::string(what));
  }

 private:
  enum class timing : std::uint8_t { repeated, once, bootstrap };

  struct kind {
    void (fault_set::*inject)();
    std::size_t one_run_in;
    std::array<char const*, 3> counts;
    timing when = timing::repeated;
    bool loses_disks = false;
  };

  static std::span<kind const> kinds() {
    using self = fault_set;
    using enum timing;
    static constexpr kind all[] = {
        {&self::crash_one, 2, {"fault: crash", "fault: power loss", "fault: restart"}},
        {&self::crash_all, 5, {"fault: all nodes crash"}},
        {&self::skew_clock, 3, {"fault: clock skew"}},
        {&self::slow_down_cpus, 3, {"fault: slow CPU"}},
        {&self::pause, 4, {"fault: paused process"}},
        {&self::stall_jobs, 3, {"fault: stalled background job"}, once},
        {&self::fail_jobs, 4, {"fault: failing background job"}},
        {&self::limit_memory, 6, {"fault: out of memory"}, once},
        {&self::inflate_log, 4, {"fault: large entries"}},
        {&self::charge_for_handshakes, 4, {"fault: costly handshakes"}, once},
        {&self::hand_over, 3, {"change: leadership transfer", "change: shutdown with a transfer"}},
        {&self::forward<&fault_target::delay_initial_member>,
         3,
         {"fault: late initial member"},
         bootstrap},
        {&self::partition, 2, {"fault: partition", "fault: partial partition"}},
        {&self::partition_early, 3, {"fault: partition during the bootstrap"}, bootstrap},
        {&self::reset_links, 2, {"fault: broken link"}},
        {&self::slow_down, 2, {"fault: slow link"}},
        {&self::stall_links, 4, {"fault: stalled link"}, once},
        {&self::hang_disk, 3, {"fault: hung disk"}},
        {&self::forward<&fault_target::fill_disk>,
         2,
         {"fault: nearly full disk", "fault: full disk"}},
        {&self::forward<&fault_target::join>, 2, {"change: join"}},
        {&self::forward<&fault_target::replace>, 2, {"change: replace"}},
        {&self::forward<&fault_target::remove>, 2, {"change: remove"}},
        {&self::forward<&fault_target::forget_join>, 4, {"fault: forgotten --join"}},
        {&self::wipe, 4, {"fault: wiped disk", "fault: wiped disk, with --join"}, repeated, true},
        {&self::forward<&fault_target::revert_disk>, 4, {"fault: reverted disk"}, repeated, true},
        {&self::forward<&fault_target::schedule_recoveries>,
         4,
         {"fault: forced recovery"},
         once,
         true},
        {&self::bootstrap_twice, 8, {"fault: a wiped node meets a late one"}, bootstrap, true}};
    return all;
  }

  template <void (fault_target::*Inject)()>
  void forward() {
    (target_.*Inject)();
  }
  /// Unless the faults have ended by then.
  void after(duration delay, auto action) {
    sim_.after(delay, [this, action] {
      if (is_active()) action();
    });
  }
  duration outage() { return sim_.up_to(sim_.one_in(3) ? seconds(5) : seconds(1)); }

  // --- processes ---

  void crash_one() { crash(target_.any_node()); }
  void crash_all() {
    sim_.count("fault: all nodes crash");
    for (std::size_t const host : target_.node_hosts()) crash(host);
  }
  void skew_clock() {
    std::size_t const host = target_.any_node();
    if (!target_.is_running(host)) return;
    record(host, "fault: clock skew");
    simulated_driver* const clock = skewed_.emplace_back(&target_.clock_to_skew(host));
    // Up to 50 days, either way.
    clock->wall_clock_error_ms = static_cast<std::int32_t>(mix64(sim_.now().ns)) * std::int64_t{2};
    if (bounds_drift_) {
      constexpr std::uint64_t drift = sim_clock::true_rate / 20;
      return clock->skew_clock({}, sim_clock::true_rate - drift + 2 * drift * sim_.below(2));
    }
    duration const jump = sim_.one_in(4) ? sim_.up_to(minutes(3)) : outage();
    clock->skew_clock(jump, sim_clock::true_rate / 8 << sim_.below(7));
    after(outage(), [clock] { clock->skew_clock({}, sim_clock::true_rate); });
  }

  /// Replicas yield between entries and queries, and leaders queue proposals.
  void slow_down_cpus() {
    duration const longest = sim_.up_to(milliseconds(60));
    instant const until = std::min(end_, sim_.now() + outage());
    for (std::size_t const host : target_.node_hosts()) {
      if (sim_.one_in(3) || !target_.is_running(host)) continue;
      record(host, "fault: slow CPU");
      target_.clock_to_skew(host).step_cost = [this, longest, until] {
        return sim_.now() < until ? sim_.up_to(longest) : duration{};
      };
    }
  }

  void pause() {
    std::size_t const host = target_.any_node();
    if (!target_.is_running(host)) return;
    record(host, "fault: paused process");
    target_.clock_to_skew(host).pause(std::min(outage(), end_ - sim_.now()));
  }
  void hand_over() {
    std::size_t const host = target_.any_node();
    if (!target_.is_running(host)) return;
    bool const shuts_down = sim_.one_in(2);
    record(host, shuts_down ? "change: shutdown with a transfer" : "change: leadership transfer");
    target_.hand_over(host, shuts_down || sim_.one_in(3) ? 0 : target_.any_node());
    if (!shuts_down) return;
    after(sim_.up_to(milliseconds(200)), [this, host] {
      if (!target_.is_running(host)) return;
      target_.stop(host, process_end::orderly);
      sim_.after(outage(), [this, host] { target_.start(host); });
    });
  }

  // --- background jobs and memory ---

  background_conditions& background_of(std::size_t host) {
    return hindered_.emplace_back(&target_.process_of(host))->background;
  }
  /// Stands for a large state, which takes seconds to save or load.
  void stall_jobs() {
    after(sim_.up_to(milliseconds(600)), [this] {
      std::size_t const host = target_.any_node();
      if (target_.is_running(host)) {
        record(host, "fault: stalled background job");
        background_of(host).stalls_until = sim_.now() + sim_.up_to(seconds(5));
      }
      stall_jobs();
    });
  }
  void fail_jobs() {
    std::size_t const host = target_.any_node();
    if (!target_.is_running(host)) return;
    record(host, "fault: failing background job");
    background_of(host).fails_until = sim_.now() + outage();
  }
  /// The node's log reaches its cap after a few entries, often while its snapshots fail.
  void inflate_log() {
    std::size_t const host = target_.any_node();
    if (!target_.is_running(host)) return;
    record(host, "fault: large entries");
    background_of(host).log_weight = std::uint64_t{16'384} << sim_.below(4);
    if (sim_.one_in(2)) background_of(host).fails_until = sim_.now() + outage();
  }

  void limit_memory() { watch_memory(1000 + sim_.below(5000)); }
  /// A background job needs as much again. A node that exceeds the limit is killed.
  void watch_memory(std::uint64_t limit) {
    after(milliseconds(100), [this, limit] {
      for (std::size_t const host : target_.node_hosts()) {
        std::uint64_t const used = target_.is_running(host) ? target_.memory_bytes(host) : 0;
        if (2 * used > limit) background_of(host).fails_until = sim_.now() + milliseconds(100);
        if (used <= limit) continue;
        record(host, "fault: out of memory");
        target_.stop(host, process_end::crash);
        sim_.after(outage(), [this, host] { target_.start(host); });
      }
      watch_memory(limit);
    });
  }

  // --- the network ---

  /// It outlasts the faults.
  void charge_for_handshakes() {
    sim_.count("fault: costly handshakes");
    net_.handshake_cost = sim_.up_to(milliseconds(20));
  }
  void partition() {
    std::size_t const a = target_.any_node();
    partition_off(a, target_.any_node());
  }
  void partition_early() {
    after(sim_.up_to(milliseconds(100)), [this] {
      sim_.count("fault: partition during the bootstrap");
      partition();
    });
  }
  void partition_off(std::size_t a, std::size_t b) {
    instant const until = sim_.now() + sim_.up_to(seconds(4));
    separate(a, b, until, sim_.one_in(3));
  }
  /// Separates one or two hosts from the other nodes, and from some clients.
  void separate(std::size_t a, std::size_t b, instant until, bool is_partial) {
    record(a, is_partial ? "fault: partial partition" : "fault: partition");
    if (b != a && sim_.is_traced()) sim_.trace("together with host " + std::to_string(b));
    auto const cut = [&](std::size_t inside, std::size_t other, std::size_t one_in) {
      if (sim_.one_in(one_in)) net_.between(inside, other).cut_until = until;
      if (sim_.one_in(one_in)) net_.between(other, inside).cut_until = until;
    };
    for (std::size_t const inside : a == b ? std::vector{a} : std::vector{a, b}) {
      for (std::size_t const other : target_.node_hosts()) {
        if (other != a && other != b) cut(inside, other, is_partial ? 2 : 1);
      }
      for (std::size_t const client : target_.client_hosts()) cut(inside, client, 3);
    }
  }
  void reset_links() {
    std::size_t const host = target_.any_node();
    if (!target_.is_running(host)) return;
    record(host, "fault: broken link");
    for (auto const& peers : {target_.node_hosts(), target_.client_hosts()}) {
      for (std::size_t const peer : peers) {
        if (!sim_.one_in(3)) target_.reset_links(host, peer);
      }
    }
  }
  void slow_down() {
    std::size_t const host = target_.any_node();
    record(host, "fault: slow link");
    for (std::size_t const peer : target_.node_hosts()) {
      route& path = sim_.one_in(4) ? net_.between(host, peer) : net_.between(peer, host);
      path.slow_until = sim_.now() + sim_.up_to(seconds(4));
      path.ns_per_byte = sim_.up_to(milliseconds(1)).ns;
    }
  }
  /// Mostly too briefly to be noticed, so that old messages arrive late.
  void stall_links() { keep_stalling(milliseconds(20 + sim_.below(200))); }
  void keep_stalling(duration pause) {
    after(sim_.up_to(pause), [this, pause] {
      std::size_t const from = target_.any_node();
      std::size_t const to = target_.any_node();
      instant const until = sim_.now() + sim_.up_to(milliseconds(600));
      route& path = net_.between(from, to);
      path.cut_until = std::max(path.cut_until, until);
      sim_.count("fault: stalled link");
      keep_stalling(pause);
    });
  }

  // --- disks ---

  void hang_disk() {
    std::size_t const host = target_.any_node();
    if (!target_.is_running(host)) return;
    record(host, "fault: hung disk");
    target_.hang_disk(host, outage());
  }
  /// A second history needs a majority that is out of the survivors' reach.
  void wipe() {
    std::size_t const host = target_.any_node();
    std::size_t const other = target_.late_or_any_node();
    if (sim_.one_in(2)) partition_off(host, other);
    target_.wipe_disk(host);
    if (other != host && sim_.one_in(2)) target_.wipe_disk(other);
  }
  /// One member is cut off while the others bootstrap, and then meets a wiped one first.
  void bootstrap_twice() {
    std::size_t const absent = 1 + sim_.below(3);
    std::size_t const wiped = 1 + (absent + sim_.below(2)) % 3;
    instant const until = sim_.now() + seconds(3);
    duration const cut_after = sim_.one_in(2) ? duration{} : sim_.up_to(milliseconds(80));
    after(cut_after, [=, this] { separate(absent, absent, until, false); });
    after(sim_.up_to(milliseconds(1500)), [=, this] {
      record(wiped, "fault: a wiped node meets a late one");
      net_.heal();
      separate(absent, wiped, until, false);
      target_.wipe_disk(wiped);
    });
  }

  world& sim_;
  network& net_;
  fault_target& target_;
  instant end_;
  bool bounds_drift_ = false;
  std::vector<simulated_driver*> skewed_;
  std::vector<simulated_driver*> hindered_;
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
