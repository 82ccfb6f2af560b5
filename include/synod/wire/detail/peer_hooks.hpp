// SPDX-License-Identifier: BSL-1.0
// Checks the members of a `peer_handler` (base/detail/hook_probe.hpp).
#pragma once

#include <concepts>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/hook_probe.hpp"
#include "synod/wire/detail/peer_handler.hpp"
#include "synod/wire/detail/peer_hello.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <class H, class Message>
consteval peer_hook::id missing_peer_hook() {
  using hook = peer_hook;
  if (!requires(H& h, node_id node, life in) {
        { h.on_connected(node, in) } noexcept;
      })
    return hook::bad_on_connected;
  if (!requires(H& h, node_id node, adapters::parting how, std::string_view text) {
        { h.on_disconnected(node, how, text) } noexcept;
      })
    return hook::bad_on_disconnected;
  if (!requires(H& h, node_id node, std::string_view text) {
        { h.on_unreachable(node, text) } noexcept;
      })
    return hook::bad_on_unreachable;
  if (!requires(H& h, std::span<node_id const> nodes) {
        { h.on_unmet(nodes) } noexcept;
      })
    return hook::bad_on_unmet;
  if (!requires(H& h, std::string_view text) {
        { h.on_refused(text, text) } noexcept;
      })
    return hook::bad_on_refused;
  if (!requires(H& h, node_id node) {
        { h.incarnation_of(node) } noexcept -> std::same_as<std::optional<std::uint64_t>>;
      })
    return hook::bad_incarnation_of;
  if (!requires(H& h, node_id node, std::uint64_t incarnation) {
        { h.record_incarnation(node, incarnation) } noexcept -> std::same_as<bool>;
      })
    return hook::bad_record_incarnation;
  if (!requires(H& h, node_id node, Message const& message, payload entries) {
        { h.on_message(node, message, entries) } noexcept;
      })
    return hook::bad_on_message;
  return adapters::peer_handler<H, Message> ? hook::none : hook::bad_on_forwarded;
}

template <class H>
concept hears_peer_refusals =
    requires(H& h, adapters::peer_refusal const& why) { h.on_refusal(why); };
/// Needs a complete type.
template <class H>
inline constexpr peer_hook::id wrong_peer_hook =
    SYNOD_MISTYPED(peer_hook, H, on_refusal, hears_peer_refusals<H>);

template <peer_hook::id Wrong, class Handler>
struct hook_report<Wrong, Handler> {
  using hook = peer_hook;
  static_assert(is_not(Wrong, hook::bad_on_connected),
                "asio_transport: the handler lacks: void on_connected(node_id, life) noexcept");
  static_assert(is_not(Wrong, hook::bad_on_disconnected),
                "asio_transport: the handler lacks: void on_disconnected(node_id, parting, "
                "std::string_view) noexcept");
  static_assert(
      is_not(Wrong, hook::bad_on_unreachable),
      "asio_transport: the handler lacks: void on_unreachable(node_id, std::string_view) noexcept");
  static_assert(
      is_not(Wrong, hook::bad_on_unmet),
      "asio_transport: the handler lacks: void on_unmet(std::span<node_id const>) noexcept");
  static_assert(is_not(Wrong, hook::bad_on_refused),
                "asio_transport: the handler lacks: void on_refused(std::string_view, "
                "std::string_view) noexcept");
  static_assert(is_not(Wrong, hook::bad_incarnation_of),
                "asio_transport: the handler lacks: std::optional<std::uint64_t> "
                "incarnation_of(node_id) noexcept");
  static_assert(is_not(Wrong, hook::bad_record_incarnation),
                "asio_transport: the handler lacks: bool record_incarnation(node_id, "
                "std::uint64_t) noexcept");
  static_assert(is_not(Wrong, hook::bad_on_message),
                "asio_transport: the handler lacks: void on_message(node_id, Message const&, "
                "payload) noexcept");
  static_assert(is_not(Wrong, hook::bad_on_forwarded),
                "asio_transport: the handler lacks: void on_forwarded(node_id, forwarded_request "
                "const&, std::span<std::byte const>) noexcept");
  static_assert(is_not(Wrong, hook::on_refusal),
                "asio_transport: the handler's hook is: void on_refusal(peer_refusal const&)");
};

}  // namespace synod::inline SYNOD_ABI::detail
