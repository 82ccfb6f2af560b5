// SPDX-License-Identifier: BSL-1.0
// The conformance check for storage policies: `CHECK(synod::check_storage<my_store>());`
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <concepts>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/store/detail/storage_check_options.hpp"
#include "synod/store/detail/storage_checker.hpp"
#include "synod/store/detail/storage_report.hpp"
#include "synod/store/detail/store_under_test.hpp"

namespace synod::inline SYNOD_ABI {

/// Runs seeded operations on a store and compares it with a model after each one.
///
/// `open` returns the store, by value or in a `result`, an `optional` or a smart pointer:
/// - `open()` creates an empty volatile store. A restart calls `recover` on the same object.
/// - `open(disk)` opens the durable store with that number (a `std::uint64_t`), which is empty the
///   first time. A restart destroys the store and opens the same disk again.
///
/// `crash(store)` or `crash(store, disk)` simulates a power failure: it discards some or all of
/// what is not synced. A restart follows.
///
/// The store needs `log_reader`, `bootstrap`, `recover` and `write`. The report lists the laws that
/// need more than the store has. Blocks while it waits for completions. Exceptions propagate.
template <class Open, class Crash>
  requires(!std::same_as<Crash, storage_check_options>)
storage_report check_storage(Open open, Crash crash, storage_check_options const& options = {}) {
  using subject = detail::conformance::store_under_test<Open, Crash>;
  return detail::conformance::checker<subject>(subject(open, crash), options).run();
}

/// Checks a store without simulating crashes.
template <class Open>
  requires(!log_reader<Open>)
storage_report check_storage(Open open, storage_check_options const& options = {}) {
  return synod::check_storage(std::move(open), detail::conformance::no_crash{}, options);
}

/// Checks a volatile, default-constructible store.
template <class Store>
storage_report check_storage(storage_check_options const& options = {}) {
  return synod::check_storage([] { return Store(); }, options);
}

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
