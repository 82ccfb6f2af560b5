// SPDX-License-Identifier: BSL-1.0
// Ends the program where an allocation fails inside RocksDB's opening. Unwinding it can hang, keep
// a lock, or leave a half-opened database at work in the background.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <rocksdb/status.h>

#include <exception>
#include <system_error>
#include <thread>

#include "synod/base/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// Returns `call()`, from a thread that has no handler for `std::bad_alloc`: `noexcept` would still
/// unwind the frames below it. A thread that cannot start is still the caller's exception.
template <class Call>
::rocksdb::Status without_unwinding(Call const& call) {
  ::rocksdb::Status status;
#if defined(__cpp_exceptions)
  std::exception_ptr thrown;
  std::thread{[&] {
    try {
      status = call();
    } catch (std::system_error const&) {
      thrown = std::current_exception();
    }
  }}.join();
  if (thrown) std::rethrow_exception(thrown);
#else
  status = call();
#endif
  return status;
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail

#include "synod/base/detail/restore_macros.inc"
