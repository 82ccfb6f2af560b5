// SPDX-License-Identifier: BSL-1.0
// Commands that change only some of a topic's settings.
#pragma once

#include <cstdint>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/coordination/queue_calls.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Calls `visit(bit, to.member, from.member)` for each member. The bits are stored in logs.
void visit_settings(coordination::topic_settings& to, auto const& from, auto const& visit) {
  visit(1U << 0, to.max_messages, from.max_messages);
  visit(1U << 1, to.max_bytes, from.max_bytes);
  visit(1U << 2, to.visibility_timeout, from.visibility_timeout);
  visit(1U << 3, to.max_deliveries, from.max_deliveries);
  visit(1U << 4, to.drop_oldest, from.drop_oldest);
  visit(1U << 5, to.min_age, from.min_age);
  visit(1U << 6, to.max_age, from.max_age);
}
void visit_settings(coordination::retry_backoff& to, auto const& from, auto const& visit) {
  visit(1U << 0, to.initial, from.initial);
  visit(1U << 1, to.max, from.max);
}

/// The `configure_topic` or `set_backoff` that makes these changes.
template <class Command>
Command command_for(std::string const& topic, auto const& changes) {
  Command command{topic};
  auto& [name, settings, unchanged] = command;
  detail::visit_settings(settings, changes, [&mask = unchanged](auto bit, auto& to, auto& from) {
    if (from) to = *from;
    if (!from) mask |= bit;
  });
  return command;
}

/// `given`, with the members in `unchanged` taken from `current`.
template <class Settings>
Settings merged_settings(Settings given, std::uint32_t unchanged, Settings const& current) {
  detail::visit_settings(given, current, [unchanged](auto bit, auto& to, auto& from) {
    if ((unchanged & bit) != 0) to = from;
  });
  return given;
}

}  // namespace synod::inline SYNOD_ABI::detail
