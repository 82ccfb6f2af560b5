// SPDX-License-Identifier: BSL-1.0
// How a restore or a forced recovery chooses its era (docs/backups.md).
// Its names are public; its path is not.
#pragma once

#include <charconv>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "synod/base/detail/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/machine/detail/session_history.hpp"
#include "synod/service/detail/any_log.hpp"

namespace synod::inline SYNOD_ABI {

struct era_options {
  /// Later tokens, revisions, offsets and session IDs exceed this. 0: the system clock, in
  /// microseconds since 1970.
  std::uint64_t floor = 0;
};

namespace detail {

/// The part of a plain service's cluster ID that a restore or a recovery keeps, so that clients
/// recognize the successor. 0: it had no ID then.
constexpr std::uint64_t lineage_of(std::uint64_t cluster_id) noexcept { return cluster_id >> 32; }
constexpr std::uint64_t successor_id(std::uint64_t cluster_id, std::uint64_t entropy) noexcept {
  std::uint64_t id = lineage_of(cluster_id) << 32 | ((entropy ^ entropy >> 32) & 0xffff'ffff);
  while (id == 0 || id == cluster_id) id = (id & ~std::uint64_t{3}) | ((id + 1) & 3);
  return id;
}

inline std::uint64_t unix_microseconds() noexcept {
  auto const count = std::chrono::duration_cast<std::chrono::microseconds>(
                         std::chrono::system_clock::now().time_since_epoch())
                         .count();
  return count > 0 ? static_cast<std::uint64_t>(count) : 0;
}

/// The floor of the next era. `reached` is the time of the backup, or the highest
/// number known to be issued. Errors: `bad_option`, with the violated bound as the place.
inline result<std::uint64_t> choose_era_floor(era_options const& wanted, std::uint64_t reached) {
  constexpr std::uint64_t year_2020 = 1'577'836'800'000'000;
  auto const reject = [](char const* why, std::uint64_t bound) {
    return error{errc::bad_option, why, bound};
  };
  std::uint64_t const floor = wanted.floor != 0 ? wanted.floor : unix_microseconds();
  if (floor == 0) return reject("the clock is out of range; its year must be from 1970 to", 2261);
  if (floor > machine::detail::max_era_floor)
    return reject("the era floor is too large; its maximum is", machine::detail::max_era_floor);
  if (wanted.floor == 0 && reached < year_2020) reached = year_2020;
  if (floor > reached) return floor;
  return reject(
      wanted.floor != 0
          ? "the era floor is too low, so numbers would be issued twice. It must be above"
          : "the clock is earlier than the backup or the last recovery, so numbers would be "
            "issued twice. Correct the clock, or pass an era floor (--era-floor, era_options) well "
            "above",
      reached);
}
inline std::string era_error_text(error const& why) {
  return why.what + (' ' + std::to_string(why.place));
}

/// The highest floor, in decimal. A forced recovery cannot read it from the state.
inline constexpr std::string_view era_note = "era";

inline std::uint64_t noted_era(any_log const& log) {
  std::string const text = log.note(era_note).value_or("");
  std::uint64_t floor = 0;
  (void)std::from_chars(text.data(), text.data() + text.size(), floor);
  return floor;
}
inline void note_era(any_log& log, std::uint64_t floor) {
  if (floor > noted_era(log)) log.put_note(era_note, std::to_string(floor));
}

}  // namespace detail

}  // namespace synod::inline SYNOD_ABI
