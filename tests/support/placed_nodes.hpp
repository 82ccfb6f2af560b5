// SPDX-License-Identifier: BSL-1.0
// Lets a test's hash policy place the virtual nodes itself: `Hash::virtual_nodes::hash(name, i)`.
#pragma once

#include <cstdint>

#include "synod/ring/detail/virtual_nodes.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <class Hash, class Name>
  requires hash_policy<typename Hash::virtual_nodes>
class virtual_nodes<Hash, Name> {
 public:
  constexpr explicit virtual_nodes(Name name) noexcept : name_(name) {}

  constexpr std::uint64_t operator[](std::uint64_t i) const noexcept {
    return hash_name<typename Hash::virtual_nodes>(name_, i);
  }

 private:
  Name name_;
};

}  // namespace synod::inline SYNOD_ABI::detail
