// SPDX-License-Identifier: BSL-1.0
// What runs on a simulated node, and how it sees the world.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <type_traits>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/protocol.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/machine/detail/logged_date.hpp"
#include "synod/replica/core_host.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/replica/detail/forwarded_request.hpp"
#include "synod/sim/detail/clock.hpp"
#include "synod/sim/detail/stated_costs.hpp"
#include "synod/store/detail/crashable.hpp"

namespace synod::inline SYNOD_ABI {

/// One node of a simulated cluster.
template <class Process, class Store>
struct sim_node {
  node_id id;
  Store store;                     ///< its disk
  std::optional<Process> process;  ///< its memory; empty while it is down
  sim_clock clock;                 ///< every start of a process has its own
  instant clock_began;             ///< what it showed then
  duration clock_ran;              ///< those before it, together
  bool dead = false;               ///< it died within a call: nothing more leaves it
  std::uint32_t effects_left = 0;  ///< until it does; 0: it survives this call
  bool disk_failed = false;        ///< nothing more reaches the disk in this life
  bool disk_slow = false;
  instant disk_hangs_until;
  std::uint32_t lives = 0;
  write_id known_durable;  ///< what the core's watermark has covered
  std::uint64_t last_report = 0;
  std::uint64_t next_request = 0;  ///< above the numbers of all that it has forwarded, in any life

  bool up() const noexcept { return process.has_value(); }
};

/// The transport of a simulated node.
template <class Sim, class Message>
class sim_wire {
 public:
  sim_wire(Sim& sim, std::size_t slot) noexcept : sim_(&sim), slot_(slot) {}

  void send(node_id to, Message const& m, payload content) noexcept {
    sim_->send(slot_, to, m, content);
  }
  bool send(node_id to, forwarded_request const& what, std::span<std::byte const> bytes) noexcept {
    return sim_->forward(slot_, to, what, bytes);
  }

 private:
  Sim* sim_;
  std::size_t slot_;
};

/// Sees everything that a process does: its writes before its disk does, its answers before those
/// who wait for them, every step of its core, every entry that its machine applies.
template <class Sim, class Batch, bool ChargesTime = false>
class sim_watcher final : public disk_watcher<Batch> {
 public:
  using synod_checked_wrapper = void;

  sim_watcher(Sim& sim, std::size_t slot) noexcept : sim_(&sim), slot_(slot) {}

  bool on_write(Batch const& batch, payload content, write_id id) noexcept override {
    return sim_->writes(slot_, batch, content, id);
  }
  bool on_snapshot(basic_snapshot_info<member_capacity_of<Batch>> const& info) noexcept override {
    return sim_->keeps(slot_, info);
  }
  void on_answer(ticket id, answer const& what) noexcept { sim_->answers(slot_, id, what); }
  void stepped(auto const& core) noexcept { sim_->stepped(slot_, core); }
  void decided(auto const& decision) noexcept { sim_->decides(slot_, decision); }
  void applied(log_index i, std::span<std::byte const> command, auto const& machine) noexcept {
    if (!sim_->nodes()[slot_].dead) sim_->model().applied(slot_, i, command, machine);
  }
  void restored(log_index i, auto const& machine) noexcept {
    if (!sim_->nodes()[slot_].dead) sim_->model().restored(slot_, i, machine);
  }
  detail::date_use synod_date_use() const noexcept { return sim_->model().dates; }
  std::optional<std::uint64_t> synod_date(instant now) const noexcept {
    return sim_->model().date(slot_, now);
  }
  detail::stated_cost_budget* budget() noexcept
    requires ChargesTime
  {
    return &budget_;
  }

 private:
  Sim* sim_;
  std::size_t slot_;
  [[no_unique_address]] std::conditional_t<ChargesTime, detail::stated_cost_budget, std::false_type>
      budget_;
};

/// A core on its own, as a process: for protocols without a log, and without a machine.
template <protocol Core, class Store, class Wire, class Watcher>
class core_process {
 public:
  using core_type = Core;
  using message = typename Core::message;

  static result<core_process> start(typename Core::options const& options, Store& store, Wire net,
                                    Watcher& watcher, instant now) {
    auto const held = store.recover();
    if (!held) return held.error();
    result<Core> core = Core::start(options, *held, now);
    if (!core) return core.error();
    return core_process{{std::move(core).value(), store, net}, watcher};
  }

  void receive(node_id from, message const& m, payload content, instant now) noexcept {
    step(received<message>{from, m, content.entries, content.bytes.size()}, content, now);
  }
  void ask(typename Core::request const& request, instant now) noexcept { step(request, {}, now); }
  void poll(instant now, bool time_passes = true) noexcept {
    host_.complete_writes(now, sink{*this});
    if (auto const due = next_deadline(); time_passes && due && *due <= now) {
      step(timer_expired{}, {}, now);
    }
  }
  void fail(write_id which, instant now) noexcept { step(write_failed{which}, {}, now); }

  std::optional<instant> next_deadline() const noexcept { return core().next_deadline(); }
  Core const& core() const noexcept { return host_.core(); }
  error const& stopped() const noexcept { return host_.stopped(); }

 private:
  struct sink {
    core_process& self;
    void decided(typename Core::decision const& d) noexcept { self.watcher_->decided(d); }
    void stepped() noexcept { self.watcher_->stepped(self.core()); }
  };

  core_process(core_host<Core, Store, Wire> made, Watcher& watcher)
      : host_(std::move(made)), watcher_(&watcher) {}

  template <class Event>
  void step(Event const& event, payload content, instant now) noexcept {
    host_.step(event, content, now, sink{*this});
  }

  core_host<Core, Store, Wire> host_;
  Watcher* watcher_;
};

}  // namespace synod::inline SYNOD_ABI
