// SPDX-License-Identifier: BSL-1.0
// How long the pool of a load balancer lives: as long as that and its permits do.
#pragma once

#include <cstdint>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// What permits are given back to: `Pool` derives from it, says by `under_way()` how many there
/// are, and by `one_ended()`, as the last thing it does, that one has come back.
template <class Pool>
class permit_pool {
 public:
  /// The load balancer is gone; whoever gives back the last permit ends the pool.
  void abandon() noexcept {
    orphans_ = static_cast<Pool*>(this)->under_way();
    if (orphans_ == 0) delete static_cast<Pool*>(this);
  }

 protected:
  ~permit_pool() = default;

  void one_ended() noexcept {
    if (orphans_ != 0) [[unlikely]] {
      end_orphan();
    }
  }

 private:
  SYNOD_COLD SYNOD_NOINLINE void end_orphan() noexcept {
    if (--orphans_ == 0) delete static_cast<Pool*>(this);
  }

  std::uint64_t orphans_ = 0;  // permits, once there is no load balancer
};

/// A load balancer's hold on its pool. Null where that was moved on.
template <class Pool>
class pool_owner {
 public:
  explicit pool_owner(Pool* pool) noexcept : pool_(pool) {}
  pool_owner(pool_owner&& other) noexcept : pool_(std::exchange(other.pool_, nullptr)) {}
  pool_owner& operator=(pool_owner&& other) noexcept {
    pool_owner taken{std::move(other)};
    std::swap(pool_, taken.pool_);
    return *this;
  }
  ~pool_owner() {
    if (pool_ != nullptr) pool_->abandon();
  }

  explicit operator bool() const noexcept { return pool_ != nullptr; }
  Pool* operator->() const noexcept { return pool_; }

 private:
  Pool* pool_;
};

}  // namespace synod::inline SYNOD_ABI::detail
