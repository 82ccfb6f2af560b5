// SPDX-License-Identifier: BSL-1.0
// One shard as the target of a `replicated`.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <source_location>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/session_commands.hpp"
#include "synod/runtime/shard/base/call_keys.hpp"
#include "synod/runtime/shard/base/group_state.hpp"
#include "synod/runtime/shard/base/shard_key.hpp"
#include "synod/runtime/shard/transactions/transaction_runner.hpp"
#include "synod/service/detail/call_type.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Appends the keys of a call.
using key_reader = void (*)(void const* call, std::vector<std::string>& to);

template <class Call>
consteval key_reader key_reader_of() {
  if constexpr (has_keys<Call>) {
    return [](void const* call, std::vector<std::string>& to) {
      sharding::visit_keys(*static_cast<Call const*>(call),
                           [&](std::string_view key) { to.emplace_back(key); });
    };
  } else {
    return nullptr;
  }
}
template <class List>
struct key_readers;
template <class... Calls>
struct key_readers<calls<Calls...>> {
  static_assert(((sizeof(key_report<Calls, key_source::either>) != 0) && ...));
  static constexpr std::array<key_reader, sizeof...(Calls)> all{key_reader_of<Calls>()...};
};

/// Each call locks the whole shard. One that names a key of another shard is `wrong_shard`. The
/// target must outlive its calls.
class shard_target : public detail::call_target {
 public:
  /// `key` is any key of the shard. The first call stores the number of shards in `shards`.
  shard_target(transaction_runner runner, std::span<detail::call_type const> types,
               std::span<key_reader const> readers, std::string key,
               std::atomic<std::uint32_t>& shards)
      : runner_(std::move(runner)),
        types_(types),
        key_readers_(readers),
        key_(std::move(key)),
        shards_(&shards) {}

  void call(detail::untyped_call const& request, detail::call_listener listener,
            std::source_location by) override {
    auto const start = [&](detail::completion<void> then) {
      post(request, listener, std::move(then));
    };
    (void)detail::run_blocking<void>(*timers(), start, by);
  }
  void submit(detail::untyped_call const& request, detail::call_listener listener) override {
    post(request, listener, nullptr);
  }
  void cancel(detail::cancel_scope& scope) override {
    std::unique_lock lock(mutex_);
    scope.is_cancelled = true;
    auto const found = scopes_.find(scope.id);
    if (found == scopes_.end()) return;
    cancellation const signal = found->second.signal;
    lock.unlock();
    signal.cancel();
  }
  std::uint64_t new_order() noexcept override { return ++last_id_; }
  detail::scheduler* timers() noexcept override { return &runner_.calls().clock(); }
  std::uint64_t shard() const noexcept override {
    std::uint32_t const shards = *shards_;
    return shards == 0 ? 0 : shard_of(key_, shards);
  }

 protected:
  ~shard_target() = default;

 private:
  struct pending_call {
    detail::call_type const* type;
    byte_string bytes;
    detail::call_listener listener;
    detail::completion<void> unblock;
    std::uint64_t order;
    std::vector<std::string> keys{};
    std::uint64_t scope = 0;
    std::optional<cancellation> cancel{};
    instant deadline{};
    bool is_finished = false;
    // While it waits for its turn in an order.
    detail::scheduler::timer timer{};
    subscription cancel_link{};
  };
  using call_pointer = std::shared_ptr<pending_call>;
  struct active_scope {
    cancellation signal;
    std::size_t calls = 0;
  };

  void post(detail::untyped_call const& request, detail::call_listener listener,
            detail::completion<void> unblock) {
    detail::call_type const& type = detail::type_in(types_, request);
    auto const one = std::make_shared<pending_call>(pending_call{
        &type, byte_string(type.size(request.call)), listener, std::move(unblock), request.order});
    type.write(request.call, one->bytes);
    if (!is_entry(type.how()) && key_readers_[request.number] != nullptr)
      key_readers_[request.number](request.call, one->keys);
    if (request.scope != nullptr) enter(*request.scope, *one);
    runner_.post({request.timeout, one->cancel},
                 [this, one](call_status status, call_options const& rest) {
                   status == call_status::done ? admit(one, rest) : finish(*one, status);
                 });
  }
  void enter(detail::cancel_scope& scope, pending_call& one) {
    std::lock_guard const lock(mutex_);
    if (scope.is_cancelled) return one.cancel.emplace().cancel();
    if (scope.id == 0) scope.id = ++last_id_;
    active_scope& active = scopes_[one.scope = scope.id];
    ++active.calls;
    one.cancel = active.signal;
  }

  void admit(call_pointer const& one, call_options const& options) {
    std::uint32_t const shards = *shards_ = runner_.calls().shards();
    for (std::string const& key : one->keys) {
      if (shard_of(key, shards) != shard_of(key_, shards))
        return finish(*one, call_status::wrong_shard);
    }
    one->deadline = timers()->now() + options.timeout.value_or(runner_.calls().default_timeout());
    if (one->order == 0) return send(one);
    // A call may have to queue for a lock, so an order has only one in flight.
    std::deque<call_pointer>& queue = orders_[one->order];
    queue.push_back(one);
    if (queue.size() == 1) return send(one);
    auto const end_as = [this, weak = std::weak_ptr{one}](call_status why) {
      return [this, weak, why](bool is_due) {
        call_pointer const waiting = weak.lock();
        if (is_due && waiting && !waiting->bytes.empty()) finish(*waiting, why);
      };
    };
    one->timer = timers()->start_timer(one->deadline, end_as(call_status::timed_out));
    if (!one->cancel) return;
    one->cancel_link = one->cancel->subscribe(
        [this, end = end_as(call_status::cancelled)] { timers()->start_timer({}, end); });
  }
  void send(call_pointer const& one) {
    shard_calls::response_handler then = [this, one](call_status status, byte_view response) {
      if (one->order != 0) send_next(one->order, status == call_status::not_running);
      finish(*one, status, response);
    };
    group_id const shard = shard_of(key_, *shards_);
    call_options const options{one->deadline - timers()->now(), one->cancel};
    byte_string bytes = std::exchange(one->bytes, {});
    if (delivery const how = one->type->how(); is_entry(how)) {
      if (bytes.front() == static_cast<std::byte>(machine::session_verb::list_limits))
        return runner_.calls().send(shard, delivery::question, limits_query, options,
                                    std::move(then));
      return runner_.calls().send(shard, how, bytes, options, std::move(then));
    }
    bool const writes = !one->type->is_question;
    runner_.call({shard,
                  {lock_request{{}, writes}},
                  writes ? action::apply : action::query,
                  std::move(bytes)},
                 options, std::move(then), one->type->command_delivery);
  }
  void send_next(std::uint64_t order, bool has_stopped) {
    std::deque<call_pointer>& queue = orders_[order];
    for (queue.pop_front(); !queue.empty(); queue.pop_front()) {
      call_pointer const next = queue.front();
      timers()->cancel_timer(next->timer);
      if (has_stopped) finish(*next, call_status::not_running);
      if (!next->is_finished) return send(next);
    }
    orders_.erase(order);
  }
  void finish(pending_call& one, call_status status, byte_view response = {}) {
    if (std::exchange(one.is_finished, true)) return;
    one.cancel_link.reset();
    if (one.scope != 0) {
      std::lock_guard const lock(mutex_);
      if (--scopes_[one.scope].calls == 0) scopes_.erase(one.scope);
    }
    status == call_status::done ? one.type->tell(one.listener, response)
                                : one.listener.tell(status);
    if (one.unblock) one.unblock(call_status::done);
  }

  transaction_runner runner_;
  std::span<detail::call_type const> types_;
  std::span<key_reader const> key_readers_;
  std::string key_;
  std::atomic<std::uint32_t>* shards_;
  std::atomic<std::uint64_t> last_id_ = 0;
  std::mutex mutex_;
  std::map<std::uint64_t, active_scope> scopes_;              // under `mutex_`
  std::map<std::uint64_t, std::deque<call_pointer>> orders_;  // in the client's thread
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
