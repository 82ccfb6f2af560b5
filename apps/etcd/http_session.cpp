// SPDX-License-Identifier: BSL-1.0
#include "apps/etcd/http_session.hpp"

#include "apps/etcd/errors.hpp"

namespace synod_etcd {

void transport_context::expire_calls() {
  while (!timeouts.empty() && timeouts.begin()->first <= now) timeouts.begin()->second->expire();
}

http_session::http_session(transport_context& context, std::function<void()> wake)
    : context_(context),
      wake_(std::move(wake)),
      incomplete_since_(context.now),
      last_progress_(context.now) {}

http_session::~http_session() {
  abort();
  while (!calls_.empty()) calls_.front().shared_from_this()->detach();
}

void http_session::abort() {
  wake_ = [] {};
  for (http_call& each : calls_) each.abort();
  set_protocol_memory(0);
}

std::shared_ptr<http_call> http_session::start_call(request_head const& head) {
  auto call = std::make_shared<http_call>(*this, head);
  calls_.push_back(*call);
  call->start();
  return call;
}

void http_session::run() {
  if (writes_.update(waiting_writes() != 0, now())) reject_late_writes();
  for (gate_kind const kind : all_gates) admit_waiting(kind);
  running_.swap(scheduled_);
  for (auto const& each : running_) each->run();
  running_.clear();
}

void http_session::drain() {
  for (http_call& each : calls_) {
    if (each.is_stream()) each.close(errors::stopped);
  }
  reject_new_calls();
  wake_();
}

void http_session::close_leader_streams() {
  for (http_call& each : calls_) {
    if (each.is_stream() && each.requires_leader()) each.close(errors::no_leader);
  }
}

void http_session::set_protocol_memory(std::size_t bytes) {
  context_.counters.memory_bytes += bytes - std::exchange(protocol_memory_, bytes);
}

// Calls beyond these shares of the memory limit wait; they do not fail.
bool http_session::admits(gate_kind kind) {
  constexpr std::size_t max_executing = 1024;
  std::size_t const total = context_.limits.max_memory_bytes;
  std::size_t const holders = at(kind).holders;
  switch (kind) {
    case gate_kind::upload: return holders <= total / 64 / context_.limits.max_message_bytes;
    case gate_kind::retry: return holders == 0 && has_room_for_unary();
    case gate_kind::write: return holders < max_executing && writes_.has_room(now());
    case gate_kind::execution: return holders < max_executing && unary_backlog_ <= total / 4;
    case gate_kind::stream_output: return stream_backlog_ <= total / 8;
  }
  return false;
}

void http_session::admit_waiting(gate_kind kind) {
  while (!at(kind).waiting.empty() && admits(kind)) at(kind).waiting.front()->admit(kind);
}

void http_session::reject_late_writes() {
  auto const& waiting = at(gate_kind::write).waiting;
  std::uint64_t ahead = 0;
  for (auto next = waiting.begin(); next != waiting.end();) {
    http_call& call = **next++;  // closing it removes it from the list
    auto const deadline = call.deadline();
    if (deadline && writes_.is_too_late(ahead, synod::from_chrono(*deadline), now())) {
      call.close(errors::too_many_requests);
    } else {
      ++ahead;
    }
  }
}

void http_session::wake_if_waiting() {
  for (gate_kind const kind : all_gates) {
    if (!at(kind).waiting.empty() && admits(kind)) wake_();
  }
}

}  // namespace synod_etcd
