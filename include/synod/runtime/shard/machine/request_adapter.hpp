// SPDX-License-Identifier: BSL-1.0
// Finds the typed calls in the requests to a data shard. As in runtime/calls/call_adapter.hpp, an
// empty result means that nothing changes.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <variant>

#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/runtime/calls/call_adapter.hpp"
#include "synod/runtime/shard/base/transaction_messages.hpp"
#include "synod/runtime/shard/machine/shard_versions.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

template <class Request, class All = data_request>
inline constexpr std::size_t request_number = 0;
template <class Request, class... All>
inline constexpr std::size_t request_number<Request, std::variant<All...>> =
    detail::place_in<Request, calls<All...>>;

/// Passes each call of an encoded `data_request` to `adapt`. It reads the bytes in place, because a
/// leader does this for every command.
byte_string adapted_request(byte_view request, auto const& adapt) {
  field_editor edited{request};
  if (read_keyed_head(request)) {
    byte_view const call = request.subspan(keyed_head_bytes);
    edited.replace(call, adapt(call));
    return edited.finish();
  }
  detail::byte_reader from{request};
  auto const skip = [&](auto... values) { return (from.get(values) && ...); };
  auto const for_each = [&](auto const& read) {
    detail::length_field count = 0;
    bool is_read = from.get(count);
    for (; is_read && count != 0; --count) is_read = read();
    return is_read;
  };
  auto const skip_locks = [&] { return for_each([&] { return skip(lock_request{}); }); };
  auto const take_call = [&](action what) {
    byte_view call;
    if (!from.get(call)) return false;
    if (what == action::query || what == action::prepare || what == action::apply)
      edited.replace(call, adapt(call));
    return true;
  };
  std::uint8_t kind = 0;
  if (!from.get(kind)) return {};
  if (kind == request_number<plain_call>) {
    if (skip(std::uint32_t{}) && skip_locks()) take_call(action::apply);
  } else if (kind == request_number<locked_query>) {
    if (skip(transaction{})) take_call(action::query);
  } else if (kind == request_number<transaction_step> &&
             skip(transaction{}, std::uint32_t{}, step_kind{}, bool{}) && skip_locks()) {
    for_each([&] {
      action what{};
      return from.get(what) && take_call(what);
    });
  }
  return edited.finish();
}

/// Whether the entries have a call that the shard cannot execute yet. `user` may be null.
inline bool must_wait(payload entries, any_machine const* user) {
  if (user == nullptr ||
      SYNOD_MUTANT(shard_fails_calls_without_schema, !replay::awaits_schema(*user), true))
    return false;
  bool has_call = false;
  auto const note = [&](byte_view) { return has_call = true, byte_string{}; };
  adapted_entries(entries, [&](byte_view request) { return adapted_request(request, note); });
  return has_call;
}

/// What a leader makes of the commands for any of its groups.
struct proposal_adapter {
  std::size_t max_call_bytes = 0;
  call_catalog known{};

  /// `user` is null in the metadata group.
  byte_string operator()(payload entries, any_machine const* user) {
    if (user == nullptr) return {};
    if (known.empty()) known = call_catalog{user->types()};
    call_adapter<any_machine> const each{known, *user, max_call_bytes};
    return adapted_entries(entries,
                           [&](byte_view request) { return adapted_request(request, each); });
  }
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding

#include "synod/base/detail/restore_macros.inc"
