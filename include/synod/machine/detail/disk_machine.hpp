// SPDX-License-Identifier: BSL-1.0
// The functions that synod needs of a database which holds a state machine (docs/disk-machines.md).
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/migration.hpp"

namespace synod::inline SYNOD_ABI {

/// The committed state of a database at one moment, whatever happens to the database afterwards.
/// Another thread scans and destroys it.
class disk_view {
 public:
  using visitor = std::function<bool(std::string_view key, std::string_view value)>;

  disk_view() = default;
  disk_view(disk_view const&) = delete;
  disk_view& operator=(disk_view const&) = delete;
  virtual ~disk_view() = default;

  /// Calls `visit` for each record, but not for the checkpoint, until it returns false. It is
  /// called several times. Equal states must give the same records in the same order, on every node
  /// and in every version of the program.
  virtual void scan(visitor const& visit) = 0;
};

/// The base of a typed state machine whose state is a database. `apply` writes into an open
/// transaction, which `apply` and `query` read, and which only `commit` ends. The destructor and a
/// crash discard it. Report a failure by an exception: the node then stops.
///
/// One thread makes all calls but `sync`, and destroys the machine. With `open_database`, it also
/// constructs it.
class disk_machine {
 public:
  using disk_machine_tag = void;

  virtual ~disk_machine() = default;

  /// The argument of the last `commit`; empty in a new database.
  virtual std::string checkpoint() = 0;

  /// Stores these bytes, and commits them atomically with the open transaction. It need not sync,
  /// but a power failure may lose only the latest commits, each as a whole.
  virtual void commit(std::string_view checkpoint) = 0;

  /// Makes all earlier commits durable. Another thread calls it, while commands continue.
  virtual void sync() = 0;

  /// Called when the transaction is empty. Must be fast.
  virtual std::unique_ptr<disk_view> freeze() = 0;

  /// Removes all records, but not the checkpoint. A `commit` precedes and follows it. It may be
  /// slow, and need not be atomic.
  virtual void clear() = 0;

  /// Adds a record of some node's view to the transaction, in the order of that view.
  virtual void load(std::string_view key, std::string_view value) = 0;

  /// A quick estimate of the records' size, for the quota and the disk reserve.
  virtual std::uint64_t size_bytes() = 0;

 protected:
  disk_machine() = default;
  disk_machine(disk_machine const&) = default;
  disk_machine(disk_machine&&) = default;
  disk_machine& operator=(disk_machine const&) = default;
  disk_machine& operator=(disk_machine&&) = default;
};

}  // namespace synod::inline SYNOD_ABI
