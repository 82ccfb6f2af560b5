// SPDX-License-Identifier: BSL-1.0
// Keeps a state within a tenth of its quota, although its size is known only now and then.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/runtime/node/space_rules.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Between two measurements, only so many bytes of commands pass as could fill the room. Further
/// ones are deferred and not rejected, since they may be overwrites.
class quota_pacer {
 public:
  std::uint64_t in_flight = 0;

  /// The state has grown by so much through `command_bytes`.
  void on_measured(std::uint64_t growth, std::uint64_t command_bytes) noexcept {
    std::uint64_t const seen = growth / std::max<std::uint64_t>(command_bytes, 1024);
    growth_per_byte_ = std::max({least_growth, seen + seen / 2, growth_per_byte_ / 2});
    has_credit_ = true;
    deferred_at_.reset();
  }
  std::uint64_t allowance(std::uint64_t quota, std::uint64_t state) const noexcept {
    std::uint64_t const margin = std::max(quota / 16, 4 * std::min<std::uint64_t>(quota, 16 << 10));
    return space_rules::minus(quota, state) / growth_per_byte_ + margin / growth_per_byte_;
  }
  /// Whether a command may follow the first `bytes` of its proposal. Bytes in flight count
  /// threefold, because other nodes admit too. Each measurement lets at least one command pass.
  bool admits(std::uint64_t quota, space_rules::saved_state const& state,
              std::uint64_t bytes) noexcept {
    bool const is_first =
        in_flight + bytes == 0 && (std::exchange(has_credit_, false) || state.unsaved == 0);
    return is_first || state.unsaved + 3 * (in_flight + bytes) < allowance(quota, state.bytes);
  }

  /// Commands wait for a measurement.
  void on_deferred(instant now) noexcept { deferred_at_ = deferred_at_.value_or(now); }
  bool is_overdue(std::uint64_t state, instant now) const noexcept {
    return deferred_at_ && now - *deferred_at_ > space_rules::patience(state);
  }

 private:
  static constexpr std::uint64_t least_growth = 4;  // the store keeps a key three times

  std::uint64_t growth_per_byte_ = least_growth;
  std::optional<instant> deferred_at_;
  bool has_credit_ = true;
};

}  // namespace synod::inline SYNOD_ABI::runtime
