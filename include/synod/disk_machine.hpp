// SPDX-License-Identifier: BSL-1.0
// The main header for a state machine whose state is a database (docs/disk-machines.md).
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <memory>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/machine/disk_machine.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/node/detail/disk_calls.hpp"

namespace synod::inline SYNOD_ABI {

/// Encodes the calls of a machine on disk. Only a node can execute them.
template <detail::is_disk_machine Machine>
class typed_machine<Machine> : public typed_machine<detail::disk_calls<Machine>> {
 public:
  static detail::any_typed_machine erase(Machine&& machine) {
    auto host = std::make_shared<detail::disk_host>(std::make_unique<Machine>(std::move(machine)));
    return detail::any_typed_machine{
        std::make_unique<detail::disk_holder<Machine>>(std::move(host))};
  }
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
