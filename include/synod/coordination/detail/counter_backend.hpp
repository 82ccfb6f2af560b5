// SPDX-License-Identifier: BSL-1.0
// What counters need from an engine, and how synod provides it.
#pragma once

#include <utility>

#include "synod/base/abi.hpp"
#include "synod/coordination/counter_machine.hpp"
#include "synod/coordination/detail/backend_ref.hpp"
#include "synod/service/detail/channel.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

class counter_backend {
 public:
  virtual ~counter_backend() = default;
  virtual scheduler& clock() const = 0;
  /// Executes at most once; `unknown` if the outcome cannot be determined.
  virtual void add(counter_calls::add const&, call_options const&,
                   completion<counter_change>) const = 0;
  virtual void get(counter_calls::get const&, call_options const&,
                   completion<counter_value>) const = 0;
  virtual void erase(counter_calls::erase const&, call_options const&, completion<void>) const = 0;
};

class replicated_counters final : public counter_backend {
 public:
  explicit replicated_counters(channel<counter_machine> to) : to_(to) {}

  scheduler& clock() const override { return to_.clock(); }
  void add(counter_calls::add const& call, call_options const& options,
           completion<counter_change> then) const override {
    to_.send(call, options, std::move(then));
  }
  void get(counter_calls::get const& call, call_options const& options,
           completion<counter_value> then) const override {
    to_.send(call, options, std::move(then));
  }
  void erase(counter_calls::erase const& call, call_options const& options,
             completion<void> then) const override {
    to_.send(call, options, std::move(then));
  }

 private:
  channel<counter_machine> to_;
};

using counter_connection = backend_ref<counter_backend, replicated_counters>;

}  // namespace synod::inline SYNOD_ABI::coordination::detail
