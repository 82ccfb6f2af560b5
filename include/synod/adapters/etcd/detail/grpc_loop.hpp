// SPDX-License-Identifier: BSL-1.0
// A `scheduler` on a gRPC completion queue, so that one thread runs both timers and I/O.
#pragma once

#include <grpcpp/alarm.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "synod/adapters/detail/lease_clock.hpp"
#include "synod/base/chrono.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/service/detail/operation.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::etcd {

using synod::detail::completion;
using synod::detail::no_timeout;
using context_ptr = std::shared_ptr<grpc::ClientContext>;

inline grpc::ByteBuffer to_buffer(std::string const& bytes) {
  grpc::Slice const whole{bytes};
  return {&whole, 1};
}
inline std::string to_bytes(grpc::ByteBuffer const& buffer) {
  std::vector<grpc::Slice> slices;
  std::string bytes;
  if (!buffer.Dump(&slices).ok()) return bytes;
  bytes.reserve(buffer.Length());
  for (auto const& each : slices)
    bytes.append(reinterpret_cast<char const*>(each.begin()), each.size());
  return bytes;
}
inline gpr_timespec to_timespan(duration span) {
  constexpr std::uint64_t second = seconds(1).ns;
  return {static_cast<std::int64_t>(span.ns / second), static_cast<std::int32_t>(span.ns % second),
          GPR_TIMESPAN};
}

/// Timers are thread-safe. The rest is for the thread in `run`.
class grpc_loop final : public synod::detail::scheduler {
 public:
  using response_handler = std::function<void(grpc::Status const&, std::string const&)>;

  instant now() const override { return lease_clock_now(); }
  bool can_block() const override { return thread_.load() != std::this_thread::get_id(); }
  /// `task` is discarded if the loop stops first.
  timer after(duration delay, std::function<void()> task) {
    return start_timer(now() + delay, [run_task = std::move(task)](bool is_due) {
      if (is_due) run_task();
    });
  }

  /// Runs until `quit`. Then it stops the timers, calls `last`, and discards the RPCs that remain.
  void run(std::function<void()> const& last) {
    thread_ = std::this_thread::get_id();
    for (run_timers(now()); !has_quit_; run_timers(now())) poll();
    stop_timers();
    last();
    for (auto const& each : pending_) each.context->TryCancel();
    queue_.Shutdown();
    void* event = nullptr;
    for (bool is_ok = false; queue_.Next(&event, &is_ok);) {
    }
    pending_.clear();
    thread_ = std::thread::id{};
  }
  void quit() noexcept { has_quit_ = true; }

  grpc::CompletionQueue* queue() noexcept { return &queue_; }
  /// The tag for one operation of an RPC. `then` must own the operation's buffers.
  void* tag(context_ptr context, std::function<void(bool is_ok)> then) {
    pending_.push_front({std::move(context), std::move(then)});
    pending_.front().place = pending_.begin();
    return &pending_.front();
  }
  void call(std::shared_ptr<grpc::Channel> const& channel, context_ptr const& context,
            char const* method, grpc::ByteBuffer const& request, response_handler then) {
    struct unary {
      std::unique_ptr<grpc::GenericClientAsyncResponseReader> reader;
      grpc::ByteBuffer response;
      grpc::Status status;
    };
    auto const rpc = std::make_shared<unary>();
    rpc->reader =
        grpc::GenericStub{channel}.PrepareUnaryCall(context.get(), method, request, &queue_);
    rpc->reader->StartCall();
    rpc->reader->Finish(&rpc->response, &rpc->status,
                        tag(context, [rpc, done = std::move(then)](bool) {
                          if (rpc->status.ok() && !rpc->response.Valid())
                            rpc->status = {grpc::INTERNAL, "no response"};
                          done(rpc->status, to_bytes(rpc->response));
                        }));
  }

 private:
  struct operation {
    context_ptr context;  // owns the memory of the RPC, so it is destroyed last
    std::function<void(bool)> then;
    std::list<operation>::iterator place{};
  };

  void on_earlier_timer() override {
    if (!can_block() || is_waking_.exchange(true)) return;
    // Unlike expiry, cancellation does not wait for one of gRPC's timer threads.
    grpc::Alarm wakeup;
    wakeup.Set(&queue_, to_timespan(hours(1)), this);
    wakeup.Cancel();
  }
  void poll() {
    duration const limit = std::min(next_timer().value_or(instant{UINT64_MAX}) - now(), hours(1));
    void* event = nullptr;
    bool is_ok = false;
    if (queue_.AsyncNext(&event, &is_ok, to_timespan(limit)) != grpc::CompletionQueue::GOT_EVENT)
      return;
    if (event == this) return is_waking_.store(false);
    auto const completed = static_cast<operation*>(event)->place;
    completed->then(is_ok);
    pending_.erase(completed);
  }

  grpc::CompletionQueue queue_;
  std::list<operation> pending_;
  std::atomic<std::thread::id> thread_{};
  std::atomic<bool> is_waking_{false};
  bool has_quit_ = false;
};

/// One task at a time, which is discarded on destruction. For the loop's thread.
class scoped_timer {
 public:
  explicit scoped_timer(grpc_loop& loop) : loop_(loop) {}
  scoped_timer(scoped_timer const&) = delete;
  scoped_timer& operator=(scoped_timer const&) = delete;
  ~scoped_timer() { cancel(); }

  void set(duration delay, std::function<void()> task) {
    loop_.cancel_timer(std::exchange(timer_, loop_.after(delay, std::move(task))));
  }
  void cancel() { loop_.cancel_timer(timer_); }

 private:
  grpc_loop& loop_;
  grpc_loop::timer timer_{};
};

/// While it exists, reports the timeout or cancellation of a call, in the loop's thread.
class interruption {
 public:
  using handler = std::function<void(call_status)>;

  interruption(grpc_loop& loop, call_options const& options, handler then)
      : then_(std::make_shared<handler>(std::move(then))), timeout_(loop) {
    auto const report = [weak = std::weak_ptr<handler>{then_}](call_status status) {
      if (auto const alive = weak.lock()) (*alive)(status);
    };
    timeout_.set(options.timeout.value_or(no_timeout),
                 [report] { report(call_status::timed_out); });
    if (!options.cancel) return;
    link_ = options.cancel->subscribe(
        [&loop, report] { loop.after({}, [report] { report(call_status::cancelled); }); });
  }

 private:
  std::shared_ptr<handler> then_;
  scoped_timer timeout_;
  subscription link_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::etcd
