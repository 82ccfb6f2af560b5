// SPDX-License-Identifier: BSL-1.0
// A distributed counter.
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/coordination/detail/counter_backend.hpp"

namespace synod::inline SYNOD_ABI::coordination {

/// A handle to a named, linearizable 64-bit counter that starts at 0. Thread-safe.
class counter {
 public:
  /// `cluster`: a service, client or local cluster with a `counter_machine`.
  counter(detail::counter_connection const& cluster, std::string name)
      : backend_(cluster.backend), name_(std::move(name)) {}

  /// Yields a `reply<counter_change>`. `amount` may be negative; `overflow` changes nothing.
  template <class Token = use_blocking>
  auto add(std::int64_t amount = 1, call_options const& options = {}, Token&& token = {}) const {
    return run<counter_change>(&backend::add, counter_calls::add{name_, amount}, options,
                               std::forward<Token>(token));
  }
  /// Like `add`, but `conflict` unless the counter has this version.
  template <class Token = use_blocking>
  auto compare_and_add(std::uint64_t version, std::int64_t amount, call_options const& options = {},
                       Token&& token = {}) const {
    return run<counter_change>(&backend::add, counter_calls::add{name_, amount, version}, options,
                               std::forward<Token>(token));
  }
  /// Yields a `reply<counter_value>`.
  template <class Token = use_blocking>
  auto get(call_options const& options = {}, Token&& token = {}) const {
    return run<counter_value>(&backend::get, counter_calls::get{name_}, options,
                              std::forward<Token>(token));
  }
  /// Resets the counter to 0 and frees its space.
  template <class Token = use_blocking>
  auto erase(call_options const& options = {}, Token&& token = {}) const {
    return run<void>(&backend::erase, counter_calls::erase{name_}, options,
                     std::forward<Token>(token));
  }

 private:
  using backend = detail::counter_backend;

  template <class T, class Method, class Call, class Token>
  auto run(Method method, Call call, call_options const& options, Token&& token) const {
    return detail::run_operation<T>(backend_->clock(), options, std::forward<Token>(token),
                                    std::bind_front(method, backend_, std::move(call)));
  }

  std::shared_ptr<backend const> backend_;
  std::string name_;
};

}  // namespace synod::inline SYNOD_ABI::coordination
