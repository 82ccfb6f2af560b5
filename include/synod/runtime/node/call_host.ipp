// SPDX-License-Identifier: BSL-1.0
// The definitions of runtime/node/call_host.hpp.
#pragma once

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <exception>
#include <mutex>
#include "synod/machine/detail/session_nodes.hpp"
#include "synod/runtime/node/call_host.hpp"
#include "synod/runtime/node/node_list.hpp"

namespace synod::inline SYNOD_ABI::adapters {

SYNOD_INLINE call_host::sole_route::sole_route(call_host& of)
    : route(of.router_, 0, of.calls_), host(of) {}
SYNOD_INLINE call_host::sole_route::~sole_route() = default;

SYNOD_INLINE void call_host::pass_to_router(synod::detail::untyped_call const& call,
                                            synod::detail::call_listener listener) {
  if (clock_.is_inherited() || !router_.submit(call, type_in(types_, call), listener))
    listener.tell(call_status::not_running);
}

SYNOD_INLINE void call_host::submit_and_wait(synod::detail::untyped_call const& call,
                                             synod::detail::call_listener listener,
                                             std::source_location by) {
  SYNOD_EXPECTS_OF(by, can_block(),
                   "call: would deadlock on the event loop's thread; use submit there");
  struct waiting {
    synod::detail::call_listener listener;
    std::mutex mutex;
    std::shared_ptr<std::condition_variable> heard;
    bool is_told = false;
  } one{listener, {}, std::make_shared<std::condition_variable>(), false};
  submit(call, {&one, [](void* who, call_status status, void* answer) {
                  waiting& w = *static_cast<waiting*>(who);
                  w.listener.tell(status, answer);
                  auto const heard = w.heard;  // `w` may be gone once it is unlocked
                  std::unique_lock lock(w.mutex);
                  w.is_told = true;
                  lock.unlock();  // or the caller would wake only to block on the mutex
                  heard->notify_one();
                }});
  std::unique_lock lock(one.mutex);
  one.heard->wait(lock, [&] { return one.is_told; });
}

SYNOD_INLINE void call_host::change_nodes(std::string const& list, std::source_location by) {
  SYNOD_EXPECTS_OF(by, can_block(), "change_nodes: would deadlock on the event loop's thread");
  std::vector<peer_location> nodes;
  if (auto const wrong = parse_peers(list, nodes, max_service_nodes))
    throw service_error("nodes: " + *wrong);
  if (list.size() > machine::max_node_list_bytes)
    throw service_error("nodes: more than 1024 bytes");
  if (clock_.is_inherited() || router_.is_closed()) throw service_error(has_stopped);
  auto const taken = std::make_shared<std::promise<char const*>>();
  auto answer = taken->get_future();
  post_([this, nodes, taken] {
    if (is_stopped_) return taken->set_value(has_stopped);
    runtime::with_nodes_command(nodes, [&](auto const& command) { calls_.add_first(command); });
    when_settled_.push_back(taken);
    turn();
  });
  auto const longest = std::chrono::nanoseconds(router_.limits().timeout.ns);
  if (answer.wait_for(longest) != std::future_status::ready) {
    throw service_error("nodes: no leader has accepted the list yet; it may still take effect");
  }
  if (char const* const why_not = answer.get()) throw service_error(why_not);
}

SYNOD_INLINE void call_host::wake() { router_.wake(); }

SYNOD_INLINE void call_host::add(ticket id, delivery how, std::uint64_t order, instant until,
                                 std::span<std::byte const> bytes) {
  if (is_stopped_) return caller_->on_reply(id, call_status::not_running, {});
  outstanding_call call{
      .how = how, .until = until, .order = order, .bytes = bytes.size(), .id = id};
  call.since = is_in_caller_ ? round_began_ : now();
  router_.add(route_, call, bytes);
}

SYNOD_INLINE bool call_host::begin_turn() noexcept {
  SYNOD_EXPECTS(!is_in_caller_, "turn: called by `on_turn`");
  needs_round_ = true;
  if (is_stopped_ || rounds_) return false;
  rounds_ = 0;
  if (router_.is_woken()) router_.take_inbox(now());
  return true;
}

SYNOD_INLINE std::optional<instant> call_host::begin_round() noexcept {
  replied_at_.reset();
  if (is_stopped_ || !std::exchange(needs_round_, false)) return std::nullopt;
  if (rounds_ == max_rounds) {  // the loop has more to do
    wake();
    return std::nullopt;
  }
  rounds_ = rounds_.value_or(0) + 1;
  round_began_ = now();
  if (caller_ != nullptr) {
    is_in_caller_ = true;
    caller_->on_turn();
    is_in_caller_ = false;
  }
  return round_began_;
}

SYNOD_INLINE void call_host::end_turn() noexcept {
  rounds_.reset();
  if (is_stopped_) return;
  if (!when_settled_.empty() && calls_.is_settled()) {
    auto const status = calls_.first_status();
    if (status == machine::detail::denied_entry) tell_settled(is_denied);
    tell_settled(status == machine::session_status::ok ? nullptr : knows_no_roles);
  }
  tell_later();
  if (auto const due = calls_.next_deadline()) alarm_.set(*due);
}

SYNOD_INLINE void call_host::close_inbox() {
  SYNOD_EXPECTS(!is_in_caller_, "service: stopped by `on_turn`; post that to the loop");
  is_stopped_ = true;
  router_.close();
  alarm_.cancel();
  router_.take_inbox(now());
}

SYNOD_INLINE void call_host::end_calls(runtime::maybe_error const& failure) {
  router_.end_calls();
  tell_settled(has_stopped);
  if (caller_ != nullptr) caller_->on_end(failure ? &*failure : nullptr);
}

SYNOD_INLINE std::exception_ptr call_host::deliver_last_outcomes() {
  std::exception_ptr first;
  while (router_.is_delivering() || !calls_.finished().empty()) {
    try {
      tell();
    } catch (...) {
      if (!first) first = std::current_exception();
    }
  }
  return first;
}

SYNOD_INLINE call_host::call_host(runtime::node_environment const& environment,
                                  std::span<synod::detail::call_type const> types,
                                  runtime::call_limits const& limits)
    : calls_(runtime::call_session_timeout, runtime::call_router::leeway_of(limits.timeout),
             limits.sessions),
      alarms_(environment.alarms),
      clock_(environment.clock),
      post_(environment.post),
      types_(types),
      router_(limits, false, [this] { post_([this] { turn(); }); }),
      alarm_(alarms_, [this] { turn(); }) {}

SYNOD_INLINE void call_host::tell_settled(char const* why_not) {
  for (auto const& each : std::exchange(when_settled_, {})) each->set_value(why_not);
}

SYNOD_INLINE void call_host::tell_later() {
  if (is_telling_ || (!router_.is_delivering() && calls_.finished().empty())) return;
  is_telling_ = true;
  post_([this] {
    // A listener may throw, and may end this: the others are told all the same.
    struct finally {
      call_host& host;
      ~finally() {
        host.is_telling_ = false;
        host.tell_later();
      }
    } const rest{*this};
    tell();
  });
}

SYNOD_INLINE void call_host::tell() {
  last_index_ = calls_.last_index().value;
  router_.deliver(calls_.finished(), [this, at = now()](finished_call const& one,
                                                        std::span<std::byte const> response) {
    count(one.what, one.status, at);
    router_.release(one.what, one.status);
    if (one.status == call_status::done) {
      one.what.type->tell(one.what.listener, response);
    } else {
      one.what.listener.tell(one.status);
    }
  });
}

}  // namespace synod::inline SYNOD_ABI::adapters
