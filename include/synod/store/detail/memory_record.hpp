// SPDX-License-Identifier: BSL-1.0
// A record in memory: for tests, and for programs that need no disk.
// Its names are public; its path is not.
#pragma once

#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/array_queue.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/record_store.hpp"
#include "synod/consensus/payload.hpp"

namespace synod::inline SYNOD_ABI {

/// A `record_store` in which every write is durable at once. A copy is a disk of its own.
template <class Record>
class memory_record : public completes_writes {
 public:
  result<recovered_record<Record>> recover() noexcept {
    life_ = next(life_);
    completed_.clear();
    return recovered_record<Record>{life_, record_};
  }
  void write(Record const& record, payload, write_id id) noexcept {
    record_ = record;
    completed_.extend() = complete(id);
  }
  std::optional<completion> poll(instant) noexcept {
    if (completed_.empty()) return std::nullopt;
    completion const first = completed_.front();
    completed_.drop_front(1);
    return first;
  }

  Record const& record() const& noexcept { return record_; }
  Record record() const&& { return record_; }

 private:
  Record record_{};
  synod::life life_;
  array_queue<completion> completed_;  // and not yet told
};

}  // namespace synod::inline SYNOD_ABI
