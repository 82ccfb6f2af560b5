// SPDX-License-Identifier: BSL-1.0
// Finds and calls a state machine's prepare, commit and abort.
#pragma once

#include <concepts>
#include <type_traits>
#include <utility>
#include <variant>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/fallible.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/runtime/shard/base/transaction_messages.hpp"
#include "synod/runtime/shard/machine/transaction_checks.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

template <class Machine, class Call>
byte_string call_bytes(Call const& call) {
  byte_string bytes(typed_machine<Machine>::whole_call_size(call));
  (void)typed_machine<Machine>::encode_whole_call(call, bytes);
  return bytes;
}

/// The machine, or the state of the part that has the call. A part has its own version.
template <class Call, class Machine>
auto& hook_owner(Machine& whole, context& in) {
  auto& receiver = detail::receiver_of<Call>(whole);
  if constexpr (detail::is_part<std::remove_reference_t<decltype(receiver)>>) {
    in.version = receiver.version.value_or(0);
    return receiver.state;
  } else {
    return receiver;
  }
}

template <class Hook, class Machine, class Call, class... Context>
concept accepts_hook = std::invocable<
    Hook, decltype(sharding::hook_owner<Call>(std::declval<Machine&>(), std::declval<context&>())),
    Context..., transaction, Call>;
template <class Hook, class Machine, class Call>
concept has_hook = accepts_hook<Hook, Machine, Call> || accepts_hook<Hook, Machine, Call, context>;
template <class Call, class Machine>
concept transactional = !std::same_as<Call, retired> && command_of<Call, Machine> &&
                        has_hook<prepare_hook, Machine, Call> &&
                        has_hook<commit_hook, Machine, Call> && has_hook<abort_hook, Machine, Call>;

template <class Hook, class Machine, class Call>
auto call_hook(Machine& whole, context in, transaction id, Call const& call) {
  auto& owner = sharding::hook_owner<Call>(whole, in);
  if constexpr (accepts_hook<Hook, Machine, Call, context>) {
    return Hook{}(owner, in, id, call);
  } else {
    return Hook{}(owner, id, call);
  }
}

/// Whatever `prepare` returns, as a `fallible` with a value.
template <class Machine, class Call>
auto call_prepare(Machine& whole, context const& in, transaction id, Call const& call) {
  auto const run = [&] { return sharding::call_hook<prepare_hook>(whole, in, id, call); };
  using returned = decltype(run());
  using vote = fallible<std::monostate>;
  if constexpr (std::is_void_v<returned>) {
    run();
    return vote{};
  } else if constexpr (std::same_as<returned, bool>) {
    return run() ? vote{} : vote{call_status::aborted};
  } else if constexpr (std::same_as<returned, fallible<>>) {
    call_status const status = run().status();
    return status == call_status::done ? vote{} : vote{status};
  } else if constexpr (is_prepare_result<returned>) {
    return run().vote();
  } else {
    static_assert(sizeof(sharded_report<Machine>) != 0);
    return fallible<typename detail::without_rejection<returned>::type>(run());
  }
}

template <class Machine, class Call>
auto participant_response_type() {
  if constexpr (transactional<Call, Machine>) {
    return detail::without_rejection<decltype(sharding::call_prepare(
        std::declval<Machine&>(), {}, {}, std::declval<Call const&>()))>{};
  } else if constexpr (question_of<Call, Machine>) {
    using response = answer_of<Machine, Call>;
    return std::conditional<std::is_void_v<response>, std::monostate, response>{};
  } else {
    return std::type_identity<std::monostate>{};
  }
}
/// What a call yields in a transaction.
template <class Machine, class Call>
using participant_response = typename decltype(participant_response_type<Machine, Call>())::type;

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
