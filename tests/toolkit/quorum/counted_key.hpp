// SPDX-License-Identifier: BSL-1.0
// A key with a std::hash that counts how often it is compared.
#pragma once

#include <cstddef>
#include <functional>

namespace synod::test {

struct counted_key {
  std::size_t number;
  std::size_t* comparisons;
  bool operator==(counted_key const& other) const {
    ++*comparisons;
    return number == other.number;
  }
};

}  // namespace synod::test

template <>
struct std::hash<synod::test::counted_key> {
  std::size_t operator()(synod::test::counted_key const& key) const { return key.number; }
};
