// SPDX-License-Identifier: BSL-1.0
// Checks the template arguments of a `replica` (base/detail/hook_probe.hpp).
#pragma once

#include <concepts>
#include <cstddef>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/hook_probe.hpp"
#include "synod/machine/detail/byte_machine_hooks.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/replica/detail/forwarded_request.hpp"
#include "synod/replica/detail/sink_hooks.hpp"
#include "synod/replica/detail/turn_budget.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// A function with a hook's signature and a similar name counts as that hook, if that is absent.
template <class H, class Core, class Machine>
consteval handler_hook::id wrong_handler_hook() {
  using hook = handler_hook;
  using bytes = std::span<std::byte const>;
  constexpr bool has_stepped = requires(H& h, Core const& core) {
    { h.stepped(core) } -> std::same_as<void>;
  };
  constexpr bool has_applied = requires(H& h, log_index i, bytes command, Machine const& m) {
    { h.applied(i, command, m) } -> std::same_as<void>;
  };
  constexpr bool has_restored = requires(H& h, log_index i, Machine const& m) {
    { h.restored(i, m) } -> std::same_as<void>;
  };
  constexpr bool has_veto = requires(H& h, Core const& core) {
    { h.may_campaign(core) } -> std::convertible_to<bool>;
  };
  if constexpr (!has_stepped) {
    if (
        requires(H& h, Core const& c) { h.on_stepped(c); } ||
        requires(H& h, Core const& c) { h.on_step(c); })
      return hook::stepped;
  }
  if constexpr (!has_applied) {
    if (
        requires(H& h, log_index i, bytes b, Machine const& m) { h.on_applied(i, b, m); } ||
        requires(H& h, log_index i, bytes b, Machine const& m) { h.on_apply(i, b, m); })
      return hook::applied;
  }
  if constexpr (!has_restored) {
    if (
        requires(H& h, log_index i, Machine const& m) { h.on_restored(i, m); } ||
        requires(H& h, log_index i, Machine const& m) { h.on_restore(i, m); })
      return hook::restored;
  }
  if (!has_veto && requires(H& h, Core const& c) { h.can_campaign(c); }) return hook::may_campaign;
  return first_wrong(SYNOD_MISTYPED(hook, H, stepped, has_stepped),
                     SYNOD_MISTYPED(hook, H, applied, has_applied),
                     SYNOD_MISTYPED(hook, H, restored, has_restored),
                     SYNOD_MISTYPED(hook, H, may_campaign, has_veto),
                     SYNOD_MISTYPED(hook, H, budget, has_budget<H> || is_checked_wrapper<H>));
}

template <handler_hook::id Wrong, class Handler>
struct hook_report<Wrong, Handler> {
  using hook = handler_hook;
  static_assert(is_not(Wrong, hook::bad_on_answer),
                "replica: the handler lacks: void on_answer(ticket, answer const&) noexcept");
  static_assert(is_not(Wrong, hook::stepped),
                "replica: the handler's hook is: void stepped(Core const&)");
  static_assert(is_not(Wrong, hook::applied),
                "replica: the handler's hook is: void applied(log_index, std::span<std::byte "
                "const>, Machine const&)");
  static_assert(is_not(Wrong, hook::restored),
                "replica: the handler's hook is: void restored(log_index, Machine const&)");
  static_assert(is_not(Wrong, hook::may_campaign),
                "replica: the handler's hook is: bool may_campaign(Core const&)");
  static_assert(is_not(Wrong, hook::budget),
                "replica: the handler's hook is: turn_budget* budget()");
};

template <class Transport>
concept nearly_forwards = !forwards_requests<Transport> &&
                          requires(Transport& net, node_id to, forwarded_request& what,
                                   std::span<std::byte> bytes) { net.send(to, what, bytes); };

template <class Core, class Transport, class Machine, class Handler>
using replica_finding = first_finding<
    log_store_finding<typename Core::storage>,
    finding_of<fetches_entries<typename Core::storage> ? store_hook::bad_fetches : store_hook::none,
               typename Core::storage>,
    transport_finding<Core, Transport>,
    finding_of<nearly_forwards<Transport> ? transport_hook::bad_forwarding_send
                                          : transport_hook::none,
               Transport>,
    byte_machine_finding<Machine>,
    finding_of<answer_handler<Handler> ? handler_hook::none : handler_hook::bad_on_answer,
               Handler>>;

}  // namespace synod::inline SYNOD_ABI::detail
