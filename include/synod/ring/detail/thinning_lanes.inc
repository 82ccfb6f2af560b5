// SPDX-License-Identifier: BSL-1.0
// Scans the marks of a thinned ring.

/// The first point from `at` on that is seen, or the one before it, or one near `end`.
template <unsigned OneIn>
SYNOD_KERNEL std::uint32_t skip_unseen(isa, sight<OneIn> eye, std::uint16_t const* low,
                                       std::uint16_t const* high, std::uint32_t at,
                                       std::uint32_t end) noexcept {
  for (; end - at >= 2 * lanes; at += 2 * lanes) {
    auto marks = load<u16v>(low + at);
    eye.scramble(marks, load<u16v>(high + at));
    std::uint32_t const pairs = lane_mask(i32v(marks == 0) != 0);
    if (pairs != 0) return at + 2 * static_cast<std::uint32_t>(SYNOD_COUNTR_ZERO32(pairs));
  }
  return at;
}
