// SPDX-License-Identifier: BSL-1.0
// Finds the typed calls in the requests to a data shard. As in runtime/calls/call_adapter.hpp, an
// empty result means that nothing changes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <variant>

#include "synod/base/detail/abi.hpp"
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
  if (user == nullptr || !replay::awaits_schema(*user)) return false;
  bool has_call = false;
  auto const note = [&](byte_view) { return has_call = true, byte_string{}; };
  adapted_entries(entries, [&](byte_view request) { return adapted_request(request, note); });
  return has_call;
}

/// What a leader makes of the requests for any of its groups.
struct proposal_adapter {
  std::size_t max_call_bytes = 0;
  call_catalog known{};
  bool has_described = false;  ///< the last proposal; see `call_adapter`

  /// `user` is null in the metadata group.
  byte_string operator()(payload entries, any_machine const* user) {
    has_described = false;
    if (user == nullptr) return {};
    auto const each = adapter_for(*user);
    byte_string adapted =
        adapted_entries(entries, [&](byte_view request) { return adapted_request(request, each); });
    has_described = each.has_described;
    return adapted;
  }
  byte_string query(byte_view request, any_machine const* user) {
    if (user == nullptr || !user->has_agreed() || !user->describes_calls()) return {};
    return adapted_request(request, [&](byte_view call) { return adapter_for(*user).query(call); });
  }
  call_adapter<any_machine> adapter_for(any_machine const& user) {
    if (known.empty()) known = call_catalog{user.types()};
    return {known, user, max_call_bytes, false};
  }
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
