// SPDX-License-Identifier: BSL-1.0
// Calls to any group of a sharded service, as bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/base/ids.hpp"
#include "synod/service/detail/operation.hpp"
#include "synod/service/detail/outstanding_call.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// A command or query of the user's state machine that locks one key. It is not encoded yet.
struct keyed_request {
  std::uint64_t key = 0;  ///< from `lock_key`
  bool is_command = false;
  void const* call = nullptr;
  std::size_t size = 0;
  void (*write)(void const* call, std::span<std::byte> to) noexcept = nullptr;
};

/// Receives the outcome of a `keyed_request`, and is the only allocation of its call.
class keyed_waiter {
 public:
  explicit keyed_waiter(call_options chosen) : options(std::move(chosen)) {}
  keyed_waiter(keyed_waiter const&) = delete;
  keyed_waiter& operator=(keyed_waiter const&) = delete;
  virtual ~keyed_waiter() = default;

  /// Like a `response_handler`, but the response is valid only until user code runs.
  virtual void finish(call_status, byte_view response) = 0;
  /// Replaces `finish` if the `plain_call` in `request` has not run because its key is locked.
  /// `self` is this object, and `options` has the remaining time.
  virtual void on_locked(std::unique_ptr<keyed_waiter> self, byte_view request) = 0;

  call_options options;
  // For the `shard_calls` that owns it:
  instant submitted_at;  ///< only with a timeout in `options`
  subscription cancel_link;
  bool is_locked = false;
};

/// Finds the group's leader and retries. Only `clock`, `submit` and `post` may be used from other
/// threads.
class shard_calls {
 public:
  /// Called once, never inside `send` unless the client has stopped. `done` comes with the response
  /// of the `group_state`, which may itself be a rejection.
  using response_handler = std::function<void(call_status, byte_view response)>;

  virtual detail::scheduler& clock() = 0;
  /// Encodes the call for its key's shard, and starts it in order with the posted tasks. Returns
  /// null, or the waiter if the call needs `post`: before the first map, and after the stop.
  [[nodiscard]] virtual std::unique_ptr<keyed_waiter> submit(keyed_request const&,
                                                             std::unique_ptr<keyed_waiter> waiter) {
    return waiter;
  }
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

  /// Null, or the name of a broken invariant. Between turns.
  virtual char const* broken_invariant() const { return nullptr; }

 protected:
  ~shard_calls() = default;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
