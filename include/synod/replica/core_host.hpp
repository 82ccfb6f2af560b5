// SPDX-License-Identifier: BSL-1.0
// Drives a consensus core: performs the writes and sends the messages that each step requests.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <concepts>
#include <cstdint>
#include <new>
#include <optional>
#include <source_location>
#include <type_traits>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/array_queue.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/detail/protocol.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/replica/detail/sink_hooks.hpp"
#include "synod/replica/detail/transport.hpp"
#include "synod/store/log_store.hpp"

namespace synod::inline SYNOD_ABI {

/// A core, its store and its transport. Writes go to the store immediately. A message is held
/// (queued in FIFO order) until the writes it depends on are durable. If they already are, it is
/// sent immediately and may overtake held messages.
///
/// Results are reported to the caller through `sink`, a callback object passed to each step. A log
/// protocol requires `appended(first)`, `refused(reason, leader)`, `read_ready(ticket, index)` and
/// `read_failed(ticket, reason, leader)`. Optional for any protocol: `decided(decision)`;
/// `stepped()`, which is called after each step; and `may_campaign()`, which can veto an election.
/// docs/contract.md lists the optional reports of a log protocol.
template <protocol Core, class Store, class Transport>
class core_host {
  static_assert(sizeof(typename detail::core_host_finding<Core, Store, Transport>::report) != 0);

 public:
  using message = typename Core::message;
  /// Whether the core keeps a log, rather than one record (record_host.hpp).
  static constexpr bool on_log = requires { typename Core::storage; };

  /// The store must outlive this object.
  core_host(Core core, Store& store, Transport net)
      : core_(std::move(core)), store_(&store), net_(std::move(net)) {}

  Core const& core() const& noexcept { return core_; }
  Core core() const&& { return core_; }
  Store& store() noexcept { return *store_; }
  Store const& store() const noexcept { return *store_; }
  Transport& net() noexcept { return net_; }
  bool is_running() const noexcept { return stopped_.code == errc::ok; }
  /// Returns the error that stopped the core, or errc::ok while it is running.
  error const& stopped() const& noexcept { return stopped_; }
  error stopped() const&& { return stopped_; }
  /// Marks the node as stopped by the fatal error `why`.
  void stop(error why) noexcept { stopped_ = why; }

  /// Passes `event` to the core. `content` is a proposal's entries or a message's attached bytes,
  /// and supplies the sizes that the event omits. An unframed proposal is a contract violation; a
  /// message with such entries is dropped.
  template <class Event, class Sink>
  SYNOD_ALWAYS_INLINE void step(
      Event const& event, payload const& content, instant now, Sink&& sink,
      [[maybe_unused]] std::source_location by = std::source_location::current()) noexcept {
    using sink_type = std::remove_reference_t<Sink>;
    constexpr auto wrong = detail::wrong_sink_hook<sink_type, Core, Event>();
    effects<Sink> host{plain_effects<Sink>{*this, sink, content}};
    if constexpr (wrong != detail::sink_hook::none) {
      static_assert(sizeof(detail::hook_report<wrong, sink_type>) != 0);
    } else if constexpr (std::same_as<Event, propose>) {
      propose const whole{event.id, event.count,
                          event.bytes != 0 ? event.bytes : content.bytes.size()};
      SYNOD_EXPECTS_OF(
          by, whole.count == content.entries,
          "core_host: set propose::count and payload::entries to the number of entries");
      std::uint64_t const framed = detail::framed_size(content);
      SYNOD_EXPECTS_OF(by, whole.bytes <= framed && framed <= content.bytes.size(),
                       detail::unframed_payload);
      core_.step(whole, now, host);
    } else if constexpr (std::same_as<Event, received<message>>) {
      if (on_log && detail::framed_size(content) > content.bytes.size()) [[unlikely]] {
        if constexpr (detail::hears_drops<sink_type>)
          sink.message_dropped(event.from,
                               {errc::refused, "core_host: the entries are not framed"});
        return;
      }
      core_.step(Event{event.from, event.message, content.entries, content.bytes.size()}, now,
                 host);
    } else if constexpr (std::same_as<Event, read_index> && numbers_reads) {
      reads_.push_back(event.id);
      core_.step(read_index{{oldest_read_ + reads_.size() - 1}}, now, host);
    } else {
      core_.step(event, now, host);
    }
    // A store that rejects a snapshot chunk or a configuration is left unchanged, so the node must
    // stop immediately.
    if constexpr (wrong == detail::sink_hook::none) {
      if (host.may_be_rejected) [[unlikely]]
        look_for_failure(now, sink);
    }
    if constexpr (detail::hears_steps<sink_type>) sink.stepped();
  }

  /// Reports completed writes to the core and calls `release`. Returns false if none completed.
  template <class Sink>
  SYNOD_ALWAYS_INLINE bool complete_writes(instant now, Sink&& sink) noexcept {
    using sink_type = std::remove_reference_t<Sink>;
    static_assert(sizeof(detail::hook_report<detail::wrong_sink_hook<sink_type, Core, persisted>(),
                                             sink_type>) != 0);
    bool completed = false;
    while (std::optional<completion> done = store_->poll(now)) {
      step(persisted{*done}, no_content, now, sink);
      completed = true;
    }
    if (completed && !held_.empty()) release();
    look_for_failure(now, sink);
    return completed;
  }

  /// Sends the held messages whose writes the core now knows to be durable. Public for callers that
  /// pass `persisted` events to `step` themselves.
  SYNOD_NOINLINE void release() noexcept {
    while (!held_.empty()) {
      message const* const open = held_.front().what.open(core_.durable_upto());
      if (open == nullptr) [[unlikely]]
        return;
      transmit(held_.front().to, *open);
      held_.drop_front(1);
    }
  }

  /// Discards all held messages.
  void drop_messages() noexcept { held_.clear(); }

 private:
  /// Such a core holds any number of reads only if their tickets are consecutive. It gets numbers
  /// from a counter, and the caller's tickets wait here.
  static constexpr bool numbers_reads = requires { typename Core::synod_orders_reads; };

  /// Returns the caller's ticket for a read that has ended: the oldest, or a rejected newest.
  ticket end_read(ticket number) noexcept {
    if (!numbers_reads) return number;
    bool const is_oldest = number.value == oldest_read_;
    ticket const id = is_oldest ? reads_.front() : reads_.back();
    is_oldest ? reads_.drop_front(1) : reads_.truncate(reads_.size() - 1);
    oldest_read_ += is_oldest ? 1 : 0;
    return id;
  }

  static constexpr payload no_content{};

  struct held_message {
    node_id to;
    sealed<message> what;
  };

  template <class Sink>
  struct plain_effects {
    core_host& self;
    Sink& sink;
    payload const& content;
    bool may_be_rejected = false;  // this step's write

    SYNOD_ALWAYS_INLINE void write(typename Core::batch const& batch, write_id id) noexcept {
      // By field: a wider load of what the caller has just stored would stall.
      self.store_->write(batch, {{content.bytes.data(), content.bytes.size()}, content.entries},
                         id);
      if constexpr (on_log) may_be_rejected = batch.chunk || batch.who;
    }
    SYNOD_ALWAYS_INLINE void send(node_id to, sealed<message> const& m) noexcept {
      // `open` returns null until the writes that the message depends on are durable.
      if (message const* const open = m.open(self.core_.durable_upto())) [[likely]] {
        self.transmit(to, *open);
      } else {
        held_message& held = self.held_.extend();
        held.to = to;
        held.what = m;
      }
    }
    /// Like `send`, but a message that has to wait is built directly in the queue.
    template <class Build>
    SYNOD_ALWAYS_INLINE void emplace_message(node_id to, write_id needs,
                                             Build const& build) noexcept {
      if (self.core_.durable_upto().covers(needs)) return self.transmit(to, build());
      static_assert(std::is_trivially_destructible_v<message>);
      new (&self.held_.extend()) held_message{to, {build, needs}};
    }
    void decided(typename Core::decision const& decision) noexcept {
      if constexpr (detail::hears_decisions<Sink, typename Core::decision>) {
        if constexpr (fallible_store<Store>) {
          if (may_be_rejected && self.store_->failure()) return;
        }
        sink.decided(decision);
      }
    }
    void stopped(error why) noexcept { self.stopped_ = why; }
    bool may_campaign() const noexcept {
      if constexpr (detail::vetoes_campaigns<Sink>) return sink.may_campaign();
      return true;
    }

    bool may_commit() const noexcept {
      if constexpr (detail::vetoes_commits<Sink>) return sink.may_commit();
      return true;
    }

    Store const& storage() noexcept { return *self.store_; }
    void appended(ticket, log_position first) noexcept {
      if constexpr (detail::hears_appends<Sink>) {
        sink.appended(first);
      } else {
        static_assert(sizeof(detail::hook_report<detail::sink_hook::appended, Sink>) != 0);
      }
    }
    void refused(ticket, refusal reason, std::optional<node_id> leader,
                 [[maybe_unused]] error const& why = {}) noexcept {
      if constexpr (detail::hears_refusal_reasons<Sink>) {
        sink.refused(reason, leader, why);
      } else if constexpr (detail::hears_refusals<Sink>) {
        sink.refused(reason, leader);
      } else {
        static_assert(sizeof(detail::hook_report<detail::sink_hook::refused, Sink>) != 0);
      }
    }
    void read_ready(ticket round, log_index index) noexcept {
      if constexpr (detail::hears_reads<Sink>) {
        sink.read_ready(self.end_read(round), index);
      } else {
        static_assert(sizeof(detail::hook_report<detail::sink_hook::read_ready, Sink>) != 0);
      }
    }
    void read_failed(ticket round, refusal reason, std::optional<node_id> leader,
                     [[maybe_unused]] error const& why = {}) noexcept {
      if constexpr (detail::takes_read_reasons<Sink>) {
        sink.read_failed(self.end_read(round), reason, leader, why);
      } else if constexpr (detail::hears_failed_reads<Sink>) {
        sink.read_failed(self.end_read(round), reason, leader);
      } else {
        static_assert(sizeof(detail::hook_report<detail::sink_hook::read_failed, Sink>) != 0);
      }
    }
  };
  /// A core prepares reports only for a host that has their functions.
  template <class Sink>
  struct effects_and_reports : plain_effects<Sink> {
    void leader_changed([[maybe_unused]] leadership const& now) noexcept {
      if constexpr (detail::hears_leader_changes<Sink>) this->sink.leader_changed(now);
    }
    void members_changed([[maybe_unused]] auto const& now,
                         [[maybe_unused]] bool is_committed) noexcept {
      if constexpr (detail::hears_members<Sink, member_capacity_of<Core>>)
        this->sink.members_changed(now, is_committed);
    }
    void message_dropped([[maybe_unused]] node_id from,
                         [[maybe_unused]] error const& why) noexcept {
      if constexpr (detail::hears_drops<Sink>) this->sink.message_dropped(from, why);
    }
  };
  template <class Sink>
  using effects = std::conditional_t<detail::hears_leader_changes<Sink> ||
                                         detail::hears_members<Sink, member_capacity_of<Core>> ||
                                         detail::hears_drops<Sink>,
                                     effects_and_reports<Sink>, plain_effects<Sink>>;

  /// Stops the node if a store write has failed.
  template <class Sink>
  void look_for_failure([[maybe_unused]] instant now, [[maybe_unused]] Sink&& sink) noexcept {
    if constexpr (fallible_store<Store>) {
      if (store_->failure().has_value()) fail(now, sink);
    }
  }
  template <class Sink>
  SYNOD_COLD SYNOD_NOINLINE void fail(instant now, Sink& sink) noexcept {
    failed_write const failure = *store_->failure();
    effects<Sink> host{plain_effects<Sink>{*this, sink, no_content}};
    core_.step(write_failed{failure.which}, now, host);
    stopped_ = failure.why;
  }

  /// Sends a message, reading its entries or snapshot chunk from the store at send time. If the
  /// store no longer has them, the message is dropped as if lost.
  SYNOD_ALWAYS_INLINE void transmit(node_id to, message const& m) noexcept {
    payload beside;
    if constexpr (on_log) {
      if (std::optional<entry_run> which = Core::payload_of(m)) {
        std::optional<payload> stored = store_->read(*which);
        if (!stored) [[unlikely]]
          return;
        beside = *stored;
      } else if constexpr (installs_snapshots<Core> && snapshot_store<Store>) {
        if (std::optional<snapshot_chunk> const chunk = Core::chunk_of(m)) {
          auto const stored = store_->read_snapshot(*chunk);
          if (!stored) return;
          beside.bytes = *stored;
        }
      }
    }
    if constexpr (transport<Transport, message>) net_.send(to, m, beside);
  }

  Core core_;
  Store* store_;
  Transport net_;
  array_queue<held_message> held_;  // messages waiting for durable writes; oldest first
  array_queue<ticket> reads_;       // see `numbers_reads`; oldest first
  std::uint64_t oldest_read_ = 0;
  error stopped_;
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
