// SPDX-License-Identifier: BSL-1.0
// Sees the keyed calls that a client issues.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

class call_observer {
 public:
  struct keyed_bytes {
    std::string_view key;
    std::string_view type;  ///< its name, which lives for ever
    bool is_query = false;
    std::span<std::byte const> call;
  };

  /// In the caller's thread, before the call is sent. It may throw.
  virtual void on_call(keyed_bytes const&) = 0;

 protected:
  ~call_observer() = default;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
