// SPDX-License-Identifier: BSL-1.0
// Timers in the order of their deadlines, for nodes, groups and clients.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// A deadline, and a number of the owner's that identifies the timer and breaks ties.
using timer_key = std::pair<instant, std::uint64_t>;

/// It has no clock and no lock. It keeps the memory of up to `max_spares` removed timers for reuse.
template <class Value>
class timer_queue {
  using by_deadline = std::map<timer_key, Value>;

 public:
  bool empty() const noexcept { return timers_.empty(); }
  /// The queue is not empty.
  std::pair<timer_key const, Value> const& front() const noexcept { return *timers_.begin(); }
  std::optional<instant> next_deadline() const noexcept {
    if (empty()) return std::nullopt;
    return front().first.first;
  }
  bool has_due(instant now) const noexcept { return !empty() && front().first.first <= now; }

  /// Does nothing if the key is in the queue.
  void add(timer_key const& key, Value value) {
    if (spare_.empty()) {
      if (spare_.capacity() <= timers_.size() && spare_.capacity() < max_spares)
        spare_.reserve(2 * spare_.capacity() + 1);
      return void(timers_.emplace(key, std::move(value)));
    }
    auto node = std::move(spare_.back());
    spare_.pop_back();
    node.key() = key;
    node.mapped() = std::move(value);
    timers_.insert(std::move(node));
  }
  /// Returns its value, or `Value{}` if there is no such timer.
  Value remove(timer_key const& key) noexcept {
    auto const found = timers_.find(key);
    return found == timers_.end() ? Value{} : take(found);
  }
  /// The queue is not empty.
  Value pop() noexcept { return take(timers_.begin()); }

 private:
  static constexpr std::size_t max_spares = 16'383;

  Value take(typename by_deadline::iterator at) noexcept {
    auto node = timers_.extract(at);
    Value value = std::exchange(node.mapped(), {});
    if (spare_.size() < spare_.capacity()) spare_.push_back(std::move(node));
    return value;
  }

  by_deadline timers_;
  std::vector<typename by_deadline::node_type> spare_;  // only `add` grows it
};

}  // namespace synod::inline SYNOD_ABI::detail
