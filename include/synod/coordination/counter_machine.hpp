// SPDX-License-Identifier: BSL-1.0
// Named 64-bit counters, as a state machine.
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/detail/name_rule.hpp"
#include "synod/machine/cow_map.hpp"
#include "synod/machine/detail/era.hpp"
#include "synod/machine/detail/limit_visitor.hpp"

namespace synod::inline SYNOD_ABI::coordination {

/// Both members are 0 for a counter that does not exist.
struct counter_value {
  std::int64_t value = 0;
  std::uint64_t version = 0;  ///< grows with each addition; not reused after `erase`
};
struct counter_change {
  std::int64_t previous = 0;
  std::int64_t value = 0;
  std::uint64_t version = 0;
};

namespace counter_calls {

/// Rejections: `overflow`, `conflict`, `too_many_names`.
struct add {
  std::string name{};
  std::int64_t amount = 1;
  std::optional<std::uint64_t> expected_version{};
};
struct get {
  std::string name{};
};
struct erase {
  static constexpr bool allowed_when_full = true;
  std::string name{};
};

}  // namespace counter_calls

struct counter_machine {
  using calls = synod::calls<counter_calls::add, counter_calls::get, counter_calls::erase>;
  static constexpr bool snapshot_by_copy = true;

  std::uint64_t max_names = 1'000'000;
  std::uint64_t max_name_bytes = 1024;

  std::uint64_t last_version = 0;
  cow_map<std::string, counter_value> counters{};

  SYNOD_LAZY fallible<counter_change> apply(counter_calls::add const& call);
  SYNOD_LAZY fallible<> apply(counter_calls::erase const& call);
  SYNOD_LAZY fallible<counter_value> query(counter_calls::get const& call) const;
  SYNOD_LAZY bool allowed_when_full(counter_calls::add const& call) const;
  void synod_report(auto& to) const { to.add("counters", "Counters.", counters.size()); }

  SYNOD_LAZY void visit_limits(limit_visitor const& visit);
  SYNOD_LAZY void era_began(context const& in, era const& begun);
};

}  // namespace synod::inline SYNOD_ABI::coordination

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/counter_machine.ipp"
#endif
