// SPDX-License-Identifier: BSL-1.0
// Lets a client's operations on one name run one after another.
#pragma once

#include <list>
#include <map>
#include <string>

#include "synod/adapters/detail/lock_engine/call_scope.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

using turn_table = std::map<std::string, std::list<cancellation>>;

/// A place in the queue of a name. For the client's thread.
class turn {
 public:
  turn(turn_table& table, std::string const& name)
      : table_(table),
        queue_(table.try_emplace(name).first),
        place_(queue_->second.emplace(queue_->second.end())) {
    queue_->second.front().cancel();
  }
  turn(turn const&) = delete;
  turn& operator=(turn const&) = delete;
  ~turn() {
    queue_->second.erase(place_);
    queue_->second.empty() ? (void)table_.erase(queue_) : queue_->second.front().cancel();
  }

  /// Signalled once this is the first.
  cancellation const& has_come() const { return *place_; }

 private:
  turn_table& table_;
  turn_table::iterator queue_;
  std::list<cancellation>::iterator place_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
