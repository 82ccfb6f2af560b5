// SPDX-License-Identifier: BSL-1.0
// A 64-bit hash of a core's abstract state.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/consensus/log.hpp"

namespace synod::inline SYNOD_ABI {

/// Folds named values in the order they are visited. Equal states give equal fingerprints on every
/// platform; different ones differ but for about one pair in 2^64. It looks at no name.
class fingerprint_visitor {
 public:
  void operator()(char const*, std::uint64_t value) noexcept { fold(value); }
  template <class Tag>
  void operator()(char const*, strong<Tag> value) noexcept {
    fold(value.value);
  }
  void operator()(char const*, std::optional<node_id> node) noexcept {
    fold(node ? 1 : 0);
    fold(node ? node->value : 0);
  }
  void operator()(char const*, log_position const& p) noexcept {
    fold(p.index.value);
    fold(p.ballot.value);
  }
  void operator()(char const*, entry_run const& r) noexcept {
    fold(r.first.index.value);
    fold(r.first.ballot.value);
    fold(r.last.value);
    fold(static_cast<std::uint64_t>(r.kind));
  }
  template <std::size_t N>
  void operator()(char const*, basic_membership<N> const& who) noexcept {
    fold(who.members.size());
    for (group_member const& one : who.members) {
      fold(one.node.value);
      fold(one.bits());
    }
    fold(who.auto_leave);
  }

  std::uint64_t value() const noexcept { return mix64(hash_); }

 private:
  void fold(std::uint64_t value) noexcept {
    hash_ = mix64(hash_ ^ (value + 0x9e3779b97f4a7c15)) + 0x2545f4914f6cdd1d;
  }

  std::uint64_t hash_ = 0;
};

}  // namespace synod::inline SYNOD_ABI
