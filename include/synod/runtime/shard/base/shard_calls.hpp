// SPDX-License-Identifier: BSL-1.0
// Calls to any group of a sharded service, as bytes.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/runtime/shard/base/ids.hpp"
#include "synod/service/operation.hpp"
#include "synod/service/outstanding_call.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Finds the group's leader and retries. Only `clock` and `post` may be used from other threads.
class shard_calls {
 public:
  /// Called once, never inside `send` unless the client has stopped. `done` comes with the response
  /// of the `group_state`, which may itself be a rejection.
  using response_handler = std::function<void(call_status, byte_view response)>;

  virtual detail::scheduler& clock() = 0;
  /// Runs `then(done)` in the client's thread once the number of shards is known, in the order of
  /// posting. Otherwise `then` gets the reason, such as `timed_out` or `not_running`.
  virtual void post(call_options const&, std::function<void(call_status)> then) = 0;

  virtual std::uint32_t shards() const = 0;
  virtual duration default_timeout() const = 0;
  virtual std::uint64_t random_bits() = 0;
  /// Has the guarantees of `replicated` within each group.
  virtual void send(group_id, delivery how, byte_view request, call_options const&,
                    response_handler then) = 0;
  /// Calls to one group with the same `order`, unless it is 0, execute in the order of sending.
  virtual void send_ordered(group_id group, delivery how, byte_view request,
                            call_options const& options, [[maybe_unused]] std::uint64_t order,
                            response_handler then) {
    send(group, how, request, options, std::move(then));
  }

 protected:
  ~shard_calls() = default;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding

#include "synod/base/detail/restore_macros.inc"
