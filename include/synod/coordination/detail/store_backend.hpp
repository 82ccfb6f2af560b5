// SPDX-License-Identifier: BSL-1.0
// What the `store` handle needs of a server, and its implementation on `store_machine`.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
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

SYNOD_LAZY backend_ptr store_on_synod(channel<coordination::store_machine> machine);

}  // namespace synod::inline SYNOD_ABI::detail::mvcc

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/store_backend.ipp"
#endif
