// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/detail/counter_backend.hpp.
#pragma once

#include "synod/coordination/detail/counter_backend.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

template <class = void>  // so that only its users compile it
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

SYNOD_LAZY_INLINE std::shared_ptr<counter_backend const> counters_on_synod::make(
    channel<counter_machine> to) {
  return std::make_shared<replicated_counters<>>(to);
}

}  // namespace synod::inline SYNOD_ABI::coordination::detail
