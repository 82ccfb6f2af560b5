// SPDX-License-Identifier: BSL-1.0
// What the `store` handle needs of a server, and its implementation on `store_machine`.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "synod/base/abi.hpp"
#include "synod/coordination/store_machine.hpp"
#include "synod/service/detail/channel.hpp"

namespace synod::inline SYNOD_ABI::detail::mvcc {

using key_page = page<std::string, std::string>;

/// Thread-safe. Each call has the semantics of `store_machine`, and is executed at most once.
class store_backend {
 public:
  virtual ~store_backend() = default;

  virtual scheduler& clock() const = 0;
  /// For operations whose `call_options` have none.
  virtual std::optional<duration> timeout() const = 0;
  virtual void send(api::operation const&, call_options const&, completion<store_result>) const = 0;
  virtual void send(api::next_page const&, call_options const&, completion<store_result>) const = 0;
  virtual void send(api::compact const&, call_options const&,
                    completion<coordination::store_status>) const = 0;
  virtual void send(api::status const&, call_options const&,
                    completion<coordination::store_status>) const = 0;
  virtual void send(api::lease_keys const&, call_options const&, completion<key_page>) const = 0;
  virtual void send(api::watch const&, call_options const&, completion<api::watch_page>) const = 0;

  /// Whether `compare_target::count` is supported.
  virtual bool compares_counts() const { return true; }
  /// Runs a txn of compares and plain writes. Only `succeeded` is needed of the result.
  virtual void commit(api::txn request, call_options const& options,
                      completion<store_result> then) const {
    send(std::move(request), options, std::move(then));
  }
};
using backend_ptr = std::shared_ptr<store_backend const>;

template <class Response, class Call, class Token = use_blocking>
auto run_call(backend_ptr const& backend, Call call, call_options const& options,
              Token&& token = {}) {
  return detail::run_operation<Response>(
      backend->clock(), options, std::forward<Token>(token),
      [backend, request = std::move(call)](call_options const& chosen, completion<Response> then) {
        backend->send(request, chosen, std::move(then));
      });
}

/// Spreads one timeout over the calls of an operation.
class call_deadline {
 public:
  call_deadline(store_backend const& backend, call_options options)
      : clock_(&backend.clock()), options_(std::move(options)) {
    if (!options_.timeout) options_.timeout = backend.timeout();
    if (options_.timeout) end_ = clock_->now() + *options_.timeout;
  }
  instant end() const noexcept { return end_; }
  call_options const& remaining() {
    if (options_.timeout) options_.timeout = end_ - clock_->now();
    return options_;
  }

 private:
  scheduler* clock_;
  call_options options_;
  instant end_{UINT64_MAX};
};

class replicated_store final : public store_backend {
 public:
  explicit replicated_store(channel<coordination::store_machine> machine) : machine_(machine) {}

  scheduler& clock() const override { return machine_.clock(); }
  std::optional<duration> timeout() const override { return machine_.timeout(); }
  void send(api::operation const& call, call_options const& options,
            completion<store_result> then) const override {
    auto const submit = [&](auto const& one) { machine_.send(one, options, std::move(then)); };
    auto const* const txn = std::get_if<api::txn>(&call);
    if (txn == nullptr || has_leaf<api::put>(*txn)) return std::visit(submit, call);
    if (has_leaf<api::erase>(*txn)) return submit(api::erase_txn{*txn});
    submit(api::read_txn{*txn});
  }
  void send(api::next_page const& call, call_options const& options,
            completion<store_result> then) const override {
    machine_.send(call, options, std::move(then));
  }
  void send(api::compact const& call, call_options const& options,
            completion<coordination::store_status> then) const override {
    machine_.send(call, options, std::move(then));
  }
  void send(api::status const& call, call_options const& options,
            completion<coordination::store_status> then) const override {
    machine_.send(call, options, std::move(then));
  }
  void send(api::lease_keys const& call, call_options const& options,
            completion<key_page> then) const override {
    machine_.send(call, options, std::move(then));
  }
  void send(api::watch const& call, call_options const& options,
            completion<api::watch_page> then) const override {
    machine_.send(call, options, std::move(then));
  }

 private:
  channel<coordination::store_machine> machine_;
};

}  // namespace synod::inline SYNOD_ABI::detail::mvcc

#include "synod/base/detail/restore_macros.inc"
