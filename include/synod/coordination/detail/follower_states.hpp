// SPDX-License-Identifier: BSL-1.0
// Keeps what a follower of a service knows from one call of `list` to the next.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <tuple>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/service/detail/lease.hpp"

namespace synod::inline SYNOD_ABI::coordination::detail {

/// A follower calls again at once, with the version that it has received. Thread-safe.
template <class State>
class follower_states {
 public:
  /// Null if there is none.
  std::shared_ptr<State> take(std::string const& service, std::uint64_t version) const {
    std::lock_guard const lock(table_->mutex);
    auto const found = table_->parked.lower_bound({service, version, 0});
    if (found == table_->parked.end() || found->first > key{service, version, UINT64_MAX})
      return nullptr;
    return std::move(table_->parked.extract(found).mapped());
  }
  /// Unless it is taken soon, the state is destroyed in the client's thread.
  void park(synod::detail::scheduler& clock, std::string const& service, std::uint64_t version,
            std::shared_ptr<State> state) const {
    std::unique_lock lock(table_->mutex);
    key const place{service, version, ++table_->count};
    table_->parked.emplace(place, std::move(state));
    lock.unlock();
    clock.start_timer(clock.now() + seconds(1), [weak = std::weak_ptr{table_}, place](bool is_due) {
      if (auto const all = is_due ? weak.lock() : nullptr) {
        std::lock_guard const held(all->mutex);
        all->parked.erase(place);
      }
    });
  }

 private:
  using key = std::tuple<std::string, std::uint64_t, std::uint64_t>;
  struct table {
    std::mutex mutex;
    std::map<key, std::shared_ptr<State>> parked;
    std::uint64_t count = 0;
  };
  std::shared_ptr<table> table_ = std::make_shared<table>();
};

}  // namespace synod::inline SYNOD_ABI::coordination::detail
