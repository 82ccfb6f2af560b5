// SPDX-License-Identifier: BSL-1.0
// A distributed counting semaphore.
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/coordination/detail/named_lock.hpp"
#include "synod/coordination/lock_guard.hpp"

namespace synod::inline SYNOD_ABI::coordination {

/// Like `mutex`, but holders share `capacity` permits. A small request never overtakes a large one.
/// While the name is in use with another capacity or as a mutex, requests are `already_exists`.
class semaphore {
 public:
  semaphore(detail::lock_connection const& cluster, std::string name, std::uint32_t capacity,
            lock_options const& options = {})
      : lock_(cluster.backend, std::move(name), options), capacity_(capacity) {}

  /// Takes 1 to `capacity` permits atomically.
  template <class Token = use_blocking>
  auto acquire(std::uint32_t permits = 1, call_options const& options = {},
               Token&& token = {}) const {
    return lock_.run({.permits = permits, .capacity = capacity_}, options,
                     std::forward<Token>(token));
  }
  template <class Token = use_blocking>
  auto try_acquire(std::uint32_t permits = 1, call_options const& options = {},
                   Token&& token = {}) const {
    return lock_.run({.permits = permits, .capacity = capacity_, .max_wait = duration{}}, options,
                     std::forward<Token>(token));
  }
  /// Takes one permit.
  template <class Token = use_blocking>
  auto lock(call_options const& options = {}, Token&& token = {}) const {
    return acquire(1, options, std::forward<Token>(token));
  }
  template <class Token = use_blocking>
  auto try_lock(call_options const& options = {}, Token&& token = {}) const {
    return try_acquire(1, options, std::forward<Token>(token));
  }

 private:
  detail::named_lock lock_;
  std::uint32_t capacity_;
};

}  // namespace synod::inline SYNOD_ABI::coordination
