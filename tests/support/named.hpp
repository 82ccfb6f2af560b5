// SPDX-License-Identifier: BSL-1.0
// For checks that need a guard, or the reply that holds one, only until the end of the expression.
#pragma once

namespace synod::test {

template <class T>
T const& named(T const& temporary) {
  return temporary;  // NOLINT(bugprone-return-const-ref-from-parameter)
}

}  // namespace synod::test
