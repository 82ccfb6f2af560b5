// SPDX-License-Identifier: BSL-1.0
// Checks the sink, the store and the transport of a `core_host` (base/detail/hook_probe.hpp).
#pragma once

#include <concepts>
#include <optional>
#include <type_traits>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/hook_probe.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/replica/detail/transport.hpp"
#include "synod/store/detail/store_hooks.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <class Sink, class Decision>
concept hears_decisions = requires(Sink& sink, Decision const& decision) {
  { sink.decided(decision) } -> std::same_as<void>;
};
template <class Sink>
concept hears_steps = requires(Sink& sink) {
  { sink.stepped() } -> std::same_as<void>;
};
template <class Sink>
concept hears_appends = requires(Sink& sink, log_position first) { sink.appended(first); };
template <class Sink>
concept hears_refusal_reasons = requires(Sink& sink, std::optional<node_id> leader, error why) {
  sink.refused(refusal{}, leader, why);
};
template <class Sink>
concept hears_refusals = hears_refusal_reasons<Sink> ||
                         requires(Sink& sink, refusal reason, std::optional<node_id> leader) {
                           sink.refused(reason, leader);
                         };
template <class Sink>
concept hears_reads = requires(Sink& sink, ticket id, log_index i) { sink.read_ready(id, i); };
template <class Sink>
concept hears_failed_reads =
    takes_read_reasons<Sink> ||
    requires(Sink& sink, ticket id, refusal reason, std::optional<node_id> leader) {
      sink.read_failed(id, reason, leader);
    };

/// A function with a hook's signature and a similar name counts as that hook, if that is absent.
template <class Sink, class Core>
consteval sink_hook::id wrong_optional_sink_hook() {
  using hook = sink_hook;
  using decision = typename Core::decision;
  constexpr bool decides = hears_decisions<Sink, decision>;
  if constexpr (!decides) {
    if (
        requires(Sink& s, decision const& d) { s.on_decided(d); } ||
        requires(Sink& s, decision const& d) { s.decide(d); } ||
        requires(Sink& s, decision const& d) { s.committed(d); })
      return hook::decided;
  }
  if constexpr (!hears_steps<Sink>) {
    if (requires(Sink& s) { s.on_stepped(); } || requires(Sink& s) { s.on_step(); })
      return hook::stepped;
  }
  if (!vetoes_campaigns<Sink> && requires(Sink& s) { s.can_campaign(); }) return hook::may_campaign;
  return first_wrong(
      SYNOD_MISTYPED(hook, Sink, decided, decides),
      SYNOD_MISTYPED(hook, Sink, stepped, hears_steps<Sink>),
      SYNOD_MISTYPED(hook, Sink, may_campaign, vetoes_campaigns<Sink>),
      SYNOD_MISTYPED(hook, Sink, may_commit, vetoes_commits<Sink>),
      SYNOD_MISTYPED(hook, Sink, leader_changed, hears_leader_changes<Sink>),
      SYNOD_MISTYPED(hook, Sink, members_changed, (hears_members<Sink, member_capacity_of<Core>>)),
      SYNOD_MISTYPED(hook, Sink, message_dropped, hears_drops<Sink>));
}

/// A sink needs only the responses that its events can cause.
template <class Sink, class Core, class Event>
consteval sink_hook::id wrong_sink_hook() {
  using hook = sink_hook;
  if constexpr (requires { typename Core::storage; }) {
    if (std::same_as<Event, propose> ||
        std::same_as<Event, basic_change_members<member_capacity_of<Core>>>) {
      if (!hears_appends<Sink>) return hook::appended;
      if (!hears_refusals<Sink>) return hook::refused;
    }
    if constexpr (std::same_as<Event, read_index> ||
                  std::same_as<Event, received<typename Core::message>>) {
      if (linearizable_reads<Core> && !hears_reads<Sink>) return hook::read_ready;
      if (linearizable_reads<Core> && !hears_failed_reads<Sink>) return hook::read_failed;
    }
  }
  return wrong_optional_sink_hook<Sink, Core>();
}

template <sink_hook::id Wrong, class Sink>
struct hook_report<Wrong, Sink> {
  using hook = sink_hook;
  static_assert(is_not(Wrong, hook::decided),
                "core_host: the sink's hook is: void decided(Core::decision)");
  static_assert(is_not(Wrong, hook::stepped), "core_host: the sink's hook is: void stepped()");
  static_assert(is_not(Wrong, hook::may_campaign),
                "core_host: the sink's hook is: bool may_campaign()");
  static_assert(is_not(Wrong, hook::may_commit),
                "core_host: the sink's hook is: bool may_commit()");
  static_assert(is_not(Wrong, hook::leader_changed),
                "core_host: the sink's hook is: void leader_changed(leadership)");
  static_assert(is_not(Wrong, hook::members_changed),
                "core_host: the sink's hook is: void members_changed(configuration const&, bool)");
  static_assert(is_not(Wrong, hook::message_dropped),
                "core_host: the sink's hook is: void message_dropped(node_id, error)");
  static_assert(is_not(Wrong, hook::appended),
                "core_host: the sink lacks: void appended(log_position first)");
  static_assert(is_not(Wrong, hook::refused),
                "core_host: the sink lacks: void refused(refusal, std::optional<node_id>)");
  static_assert(is_not(Wrong, hook::read_ready),
                "core_host: the sink lacks: void read_ready(ticket, log_index)");
  static_assert(
      is_not(Wrong, hook::read_failed),
      "core_host: the sink lacks: void read_failed(ticket, refusal, std::optional<node_id>)");
};

template <transport_hook::id Wrong, class Transport>
struct hook_report<Wrong, Transport> {
  using hook = transport_hook;
  static_assert(is_not(Wrong, hook::bad_send),
                "transport lacks: void send(node_id, message const&, payload) noexcept");
  static_assert(is_not(Wrong, hook::bad_record_send),
                "transport lacks: void send(node_id, message const&) noexcept");
  static_assert(is_not(Wrong, hook::bad_forwarding_send),
                "transport: to forward, write `send(node_id, forwarded_request const&, "
                "std::span<std::byte const>) noexcept`");
};

template <class Core, class Transport>
using transport_finding =
    finding_of<transport<Transport, typename Core::message> ? transport_hook::none
                                                            : transport_hook::bad_send,
               Transport>;

template <class Core, class Store>
consteval store_hook::id wrong_hosted_store_hook() {
  constexpr bool is_log = requires { typename Core::storage; };
  store_hook::id const wrong = missing_store_member<Store, typename Core::batch>(is_log);
  if constexpr (is_log) return first_wrong(wrong, wrong_snapshot_hook<Store>());
  return wrong;
}
template <class Core, class Store, class Transport>
using core_host_finding = first_finding<transport_finding<Core, Transport>,
                                        finding_of<wrong_hosted_store_hook<Core, Store>(), Store>>;

}  // namespace synod::inline SYNOD_ABI::detail
