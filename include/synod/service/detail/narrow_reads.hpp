// SPDX-License-Identifier: BSL-1.0
// The reads of `any_log` in the types of the default group size.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/log.hpp"
#include "synod/store/log_store.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// The result refers to `copies`.
template <std::size_t From, std::size_t To>
basic_recovered_log<To> with_capacity(basic_recovered_log<From> const& found,
                                      std::vector<basic_configuration<To>>& copies) {
  copies.assign(found.configurations.begin(), found.configurations.end());
  return {found.life, found.hard, found.base, found.runs, copies, found.commit};
}

/// A base of `Log`, and a template so that only callers compile the conversions.
template <class Log>
class narrow_reads {
 public:
  /// Errors: also `too_large`, for a group of more than 7.
  result<recovered_log> recover() {
    auto const found = static_cast<Log&>(*this).wide().recover();
    if (!found) return found.error();
    for (auto const& each : found->configurations) {
      if (each.who.members.size() > max_group_size) return group_too_large(each.who.members.size());
    }
    return with_capacity(*found, recovered_);
  }
  /// This and `snapshot` list only the first 7 members of a larger group.
  std::optional<configuration> configuration_before(log_index i) const noexcept {
    return narrowed<configuration>(static_cast<Log const&>(*this).wide().configuration_before(i));
  }
  std::optional<snapshot_info> snapshot() const noexcept {
    return narrowed<snapshot_info>(static_cast<Log const&>(*this).wide().snapshot());
  }

 private:
  friend Log;
  narrow_reads() = default;

  template <class Narrow, class Wide>
  static std::optional<Narrow> narrowed(std::optional<Wide> value) noexcept {
    if (!value) return std::nullopt;
    while (value->who.members.size() > max_group_size) value->who.members.pop_back();
    return value->operator Narrow();
  }

  std::vector<configuration> recovered_;
};

}  // namespace synod::inline SYNOD_ABI::detail
