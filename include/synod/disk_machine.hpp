// SPDX-License-Identifier: BSL-1.0
// The main header for a state machine whose state is a database (docs/disk-machines.md).
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <memory>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/disk_machine.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/runtime/disk/disk_calls.hpp"

namespace synod::inline SYNOD_ABI {

/// Encodes the calls of a machine on disk. Only a node can execute them.
template <detail::is_disk_machine Machine>
class typed_machine<Machine> : public typed_machine<runtime::disk_calls<Machine>> {
 public:
  static runtime::any_machine erase(Machine&& machine) {
    auto const opened = std::make_shared<std::unique_ptr<disk_machine>>(
        std::make_unique<Machine>(std::move(machine)));
    return runtime::erase_on_disk<Machine>({[opened] { return std::move(*opened); }});
  }
};

/// Stands for a machine that will be constructed in the database's thread. Pass it to a `service`.
template <class Machine>
class [[nodiscard]] database_opener {
  static_assert(detail::is_disk_machine<Machine>,
                "open_database: the machine must derive from synod::disk_machine");
  static_assert(sizeof(detail::machine_report<Machine>) != 0);

 public:
  /// For `open_database` and `adopt_database`.
  template <class... Arguments>
  explicit database_opener(bool adopts, Arguments... arguments)
      : source_{[... kept = std::move(arguments)] {
                  // An abstract one has been reported.
                  if constexpr (detail::has_right_hooks<Machine>) {
                    return std::make_unique<Machine>(kept...);
                  } else {
                    return std::unique_ptr<disk_machine>{};
                  }
                },
                adopts} {}

  /// For the service.
  runtime::any_machine erase() const { return runtime::erase_on_disk<Machine>(source_); }

 private:
  runtime::database_source source_;
};

/// Keeps copies of the arguments of the machine's constructor.
template <class Machine, class... Arguments>
database_opener<Machine> open_database(Arguments... arguments) {
  return database_opener<Machine>{false, std::move(arguments)...};
}

/// Likewise, but the records of a database without a checkpoint become the initial state of a new
/// cluster. It makes no difference once the database has a checkpoint.
template <class Machine, class... Arguments>
database_opener<Machine> adopt_database(Arguments... arguments) {
  return database_opener<Machine>{true, std::move(arguments)...};
}

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
