// SPDX-License-Identifier: BSL-1.0
// What counters need from an engine, and how synod provides it.
#pragma once

#include <memory>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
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

struct counters_on_synod {
  SYNOD_LAZY static std::shared_ptr<counter_backend const> make(channel<counter_machine> to);
};

using counter_connection = backend_ref<counter_backend, counters_on_synod>;

}  // namespace synod::inline SYNOD_ABI::coordination::detail

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/counter_backend.ipp"
#endif
