// SPDX-License-Identifier: BSL-1.0
// A joined node has the metadata group assign its ID to its disk, before it accepts a replica. So a
// second disk under that ID is stopped even if no peer has seen the first.
#pragma once

#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/map/control_task.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

class id_claim final : public control_task {
 public:
  using control_task::control_task;

  void wake() {
    if (node_.unclaimed_disk()) run_within(soon);
  }

 private:
  void run(shard_map const& map) override {
    auto const disk = node_.unclaimed_disk();
    if (!disk || map.find(node_.self) == nullptr || std::exchange(is_asking_, true)) return;
    call_metadata(delivery::exactly_once,
                  metadata::command_bytes(metadata::claim_id{node_.self, *disk}),
                  [this](call_status status) {
                    is_asking_ = false;
                    if (status != call_status::done && status != call_status::conflict)
                      return run_within(milliseconds(200));
                    node_.on_claim(status == call_status::done);
                  });
  }

  bool is_asking_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
