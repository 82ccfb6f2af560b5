// SPDX-License-Identifier: BSL-1.0
// Watches the steps of the commit protocol as clients send them and as shards apply them.
#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "synod/runtime/shard/base/shard_calls.hpp"
#include "synod/runtime/shard/base/shard_key.hpp"
#include "synod/runtime/shard/machine/shard_state.hpp"

namespace synod::test::shard_sim {

using namespace synod::runtime::sharding;

/// Clients send the first `client_steps`; only resolvers send the others.
inline constexpr std::array<std::string_view, 11> step_names{
    "call",  "lock",  "prepare", "execute", "decide", "commit",
    "abort", "renew", "forget",  "resolve", "abandon"};
inline constexpr std::size_t client_steps = 8;

/// One of `step_names`, or empty.
inline std::string_view step_of(byte_view bytes) {
  if (shard_versions::is_announcement(bytes)) return "";
  data_request const request = decode<data_request>(bytes).value();
  if (auto const* const step = std::get_if<transaction_step>(&request)) {
    if (step->kind < step_kind::prepare) return "lock";
    return step->kind == step_kind::prepare ? "prepare" : "execute";
  }
  if (auto const* const finish = std::get_if<finish_transactions>(&request))
    return finish->is_committed ? "commit" : "abort";
  if (std::holds_alternative<plain_call>(request)) return "call";
  if (std::holds_alternative<decide_commit>(request)) return "decide";
  if (std::holds_alternative<renew_locks>(request)) return "renew";
  if (std::holds_alternative<forget_outcomes>(request)) return "forget";
  if (std::holds_alternative<resolve_transaction>(request)) return "resolve";
  return std::holds_alternative<abandon_transaction>(request) ? "abandon" : "";
}

class state_observer {
 public:
  virtual void on_applied(group_id, log_index, byte_view command, shard_state const& after) = 0;
  virtual void on_restored(shard_state const&) = 0;

 protected:
  ~state_observer() = default;
};

class tapped_state final : public shard_state {
 public:
  tapped_state(group_state const& plain, group_id shard, state_observer& observer)
      : shard_state(static_cast<shard_state const&>(plain)), shard_(shard), observer_(observer) {}

  std::unique_ptr<group_state> copy() const override {
    return std::make_unique<tapped_state>(*this);
  }
  std::size_t apply(context const& in, byte_view command,
                    std::span<std::byte> out) noexcept override {
    std::size_t const size = shard_state::apply(in, command, out);
    observer_.on_applied(shard_, in.index, command, *this);
    return size;
  }
  result<std::unique_ptr<group_state>> restored(byte_view saved) const override {
    auto const plain = shard_state::restored(saved);
    if (!plain) return plain.error();
    auto tapped = std::make_unique<tapped_state>(**plain, shard_, observer_);
    observer_.on_restored(*tapped);
    return std::unique_ptr<group_state>{std::move(tapped)};
  }

 private:
  group_id shard_;
  state_observer& observer_;
};

/// Holds each request to a data shard back for as long as `delay_of` says.
class tapped_calls final : public shard_calls {
 public:
  using delay_function = std::function<duration(group_id, std::string_view step)>;

  tapped_calls(shard_calls& inner, delay_function delay_of)
      : inner_(inner), delay_of_(std::move(delay_of)) {}

  detail::scheduler& clock() override { return inner_.clock(); }
  /// Declines a call that is to be held back, which then comes to `send`.
  std::unique_ptr<keyed_waiter> submit(keyed_request const& request,
                                       std::unique_ptr<keyed_waiter> waiter) override {
    if (shards() == 0) return waiter;
    duration const delay = delay_of_(shard_of_lock(request.key, shards()), "call");
    if (delay == duration{}) return inner_.submit(request, std::move(waiter));
    call_delays_.push_back(delay);
    return waiter;
  }
  void post(call_options const& options, std::function<void(call_status)> then) override {
    inner_.post(options, std::move(then));
  }
  std::uint32_t shards() const override { return inner_.shards(); }
  duration default_timeout() const override { return inner_.default_timeout(); }
  std::uint64_t random_bits() override { return inner_.random_bits(); }
  void send(group_id group, delivery how, byte_view request, call_options const& options,
            response_handler then) override {
    duration const delay =
        group == metadata_group ? duration{} : take_delay(group, step_of(request));
    if (delay == duration{}) return inner_.send(group, how, request, options, std::move(then));
    clock().start_timer(
        clock().now() + delay,
        [=, this, bytes = byte_string(request.begin(), request.end())](bool is_due) {
          is_due ? inner_.send(group, how, bytes, options, then)
                 : then(call_status::not_running, {});
        });
  }
  char const* broken_invariant() const override { return inner_.broken_invariant(); }

 private:
  duration take_delay(group_id group, std::string_view step) {
    if (step != "call" || call_delays_.empty()) return delay_of_(group, step);
    duration const delay = call_delays_.back();
    call_delays_.pop_back();
    return delay;
  }

  shard_calls& inner_;
  delay_function delay_of_;
  std::vector<duration> call_delays_;  // of the declined calls
};

}  // namespace synod::test::shard_sim
