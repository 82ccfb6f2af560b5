// SPDX-License-Identifier: BSL-1.0
// The result of an operation that runs in the background.
#pragma once

#include "synod/adapters/conformance/detail/harness.hpp"
#include "tests/support/eventually.hpp"

namespace synod::test {

template <class T>
struct pending : adapters::detail::conformance::pending<T> {
  reply<T> get() {
    return adapters::detail::conformance::pending<T>::get(clamped_duration{hang_guard()});
  }
};

}  // namespace synod::test
