// SPDX-License-Identifier: BSL-1.0
// Opens a database with any supported RocksDB: older releases return it through a raw pointer,
// newer ones through a std::unique_ptr.
#pragma once

#include <rocksdb/db.h>

#include <memory>
#include <string>

#include "synod/adapters/rocksdb/detail/without_unwinding.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

template <class DB>
::rocksdb::Status open_database(::rocksdb::Options const& options, std::string const& path,
                                std::unique_ptr<DB>& db) {
  return without_unwinding(*options.env, [&] {
    if constexpr (requires { DB::Open(options, path, &db); }) {
      return DB::Open(options, path, &db);
    } else {
      DB* raw = nullptr;
      ::rocksdb::Status status = DB::Open(options, path, &raw);
      db.reset(raw);
      return status;
    }
  });
}

template <class DB>
::rocksdb::Status open_database_read_only(::rocksdb::Options const& options,
                                          std::string const& path, std::unique_ptr<DB>& db) {
  return without_unwinding(*options.env, [&] {
    if constexpr (requires { DB::OpenForReadOnly(options, path, &db); }) {
      return DB::OpenForReadOnly(options, path, &db);
    } else {
      DB* raw = nullptr;
      ::rocksdb::Status status = DB::OpenForReadOnly(options, path, &raw);
      db.reset(raw);
      return status;
    }
  });
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail
