// SPDX-License-Identifier: BSL-1.0
// The vector types and arithmetic of one path. Only this file differs between instruction sets.

inline constexpr std::uint32_t lanes = SYNOD_LANES;
struct isa {
  static constexpr std::uint32_t width = lanes;
};

using u32v SYNOD_VECTOR(4 * lanes) = std::uint32_t;
using i32v SYNOD_VECTOR(4 * lanes) = std::int32_t;
using f32v SYNOD_VECTOR(4 * lanes) = float;
// This has twice as many lanes.
using u16v SYNOD_VECTOR(4 * lanes) = std::uint16_t;
// These have half as many lanes.
using u64v SYNOD_VECTOR(4 * lanes) = std::uint64_t;
using f64v SYNOD_VECTOR(4 * lanes) = double;

/// `lanes` 64-bit numbers: as they are in memory, and as their 32-bit halves.
struct wholes {
  u64v front;
  u64v back;
};
struct halves {
  u32v low;
  u32v high;
};

template <class Vector>
SYNOD_LANEWISE Vector load(void const* from) noexcept {
  Vector loaded;
  SYNOD_STD(memcpy)(&loaded, from, sizeof loaded);
  return loaded;
}
SYNOD_LANEWISE wholes load_wholes(std::uint64_t const* from) noexcept {
  return {load<u64v>(from), load<u64v>(from + lanes / 2)};
}
SYNOD_LANEWISE wholes broadcast_wholes(std::uint64_t x) noexcept {
  return {u64v{} + x, u64v{} + x};
}
template <class Vector>
SYNOD_LANEWISE void store(void* to, Vector x) noexcept {
  SYNOD_STD(memcpy)(to, &x, sizeof x);
}
template <class Vector>
SYNOD_LANEWISE Vector smaller(Vector a, Vector b) noexcept {
  return a < b ? a : b;
}
template <class Vector>
SYNOD_LANEWISE Vector larger(Vector a, Vector b) noexcept {
  return a > b ? a : b;
}

/// Which number of a `wholes` is in this lane of its `halves`. AVX2 is fast only within 128 bits.
constexpr std::uint32_t source_of(std::uint32_t lane) noexcept {
  return lanes == 8 ? (lane & 1) | (lane & 2) << 1 | (lane & 4) >> 1 : lane;
}

using each_lane = std::make_integer_sequence<std::uint32_t, lanes>;

template <std::uint32_t... Lane>
SYNOD_LANEWISE u32v numbered(std::integer_sequence<std::uint32_t, Lane...>) noexcept {
  return u32v{Lane...};
}
template <std::uint32_t... Lane>
SYNOD_LANEWISE halves split(wholes x, std::integer_sequence<std::uint32_t, Lane...>) noexcept {
  return {u32v(SYNOD_SHUFFLE(f32v(x.front), f32v(x.back), (2 * source_of(Lane))...)),
          u32v(SYNOD_SHUFFLE(f32v(x.front), f32v(x.back), (2 * source_of(Lane) + 1)...))};
}
template <std::uint32_t Distance, std::uint32_t... Lane>
SYNOD_LANEWISE i32v swapped(i32v x, std::integer_sequence<std::uint32_t, Lane...>) noexcept {
  return SYNOD_SHUFFLE(x, x, (Lane ^ Distance)...);
}

SYNOD_LANEWISE u32v lane_numbers() noexcept { return numbered(each_lane{}); }
SYNOD_LANEWISE halves split(wholes x) noexcept { return split(x, each_lane{}); }
/// From the order of `halves` to that of memory, or back.
template <class Vector>
SYNOD_LANEWISE Vector reordered(Vector x) noexcept {
#if SYNOD_LANES == 8
  return Vector(SYNOD_SHUFFLE(u64v(x), u64v(x), 0, 2, 1, 3));
#else
  return x;
#endif
}

/// Bit i is set if lane i of a comparison is true.
SYNOD_LANEWISE std::uint32_t lane_mask(i32v condition) noexcept {
#if SYNOD_LANES == 4
  auto const bits = u64v(condition & i32v{1, 2, 4, 8});
  return static_cast<std::uint32_t>((bits[0] | bits[1]) * 0x1'0000'0001 >> 32);
#elif SYNOD_LANES == 8
  return static_cast<std::uint32_t>(SYNOD_X86(movmskps256)(f32v(condition)));
#else
  return SYNOD_X86(cvtd2mask512)(condition);
#endif
}

/// The full products of the numbers' low halves.
SYNOD_LANEWISE u64v low_product(u64v a, u64v b) noexcept {
#if SYNOD_LANES == 4
  using narrow SYNOD_VECTOR(8) = std::uint32_t;
  u64v full;
  SYNOD_NEON("umull %0.2d, %1.2s, %2.2s", full, SYNOD_CONVERT(a, narrow), SYNOD_CONVERT(b, narrow));
  return full;
#elif SYNOD_LANES == 8
  return u64v(SYNOD_X86(pmuludq256)(i32v(a), i32v(b)));
#else
  return (a & 0xffffffff) * (b & 0xffffffff);
#endif
}

/// Rounds numbers from 0 to 2^63 down.
SYNOD_LANEWISE f64v rounded_down(f64v x) noexcept {
#if SYNOD_LANES == 8
  return SYNOD_X86(roundpd256)(x, 9);
#else
  return SYNOD_CONVERT(SYNOD_CONVERT(x, u64v), f64v);
#endif
}

// Products modulo 2^64. Only AVX-512 has an instruction for them.
SYNOD_LANEWISE u64v product(u64v x, std::uint64_t factor) noexcept {
  if constexpr (lanes == 16) return x * factor;
  auto const cross = u64v(u32v(x) * u32v(u64v{} + (factor << 32 | factor >> 32)));
  return low_product(x, u64v{} + factor) + ((cross + (cross >> 32)) << 32);
}
SYNOD_LANEWISE halves product(wholes x, std::uint64_t factor) noexcept {
  if constexpr (lanes == 16) return split({x.front * factor, x.back * factor});
  halves const parts = split(x);
  halves const base =
      split({low_product(x.front, u64v{} + factor), low_product(x.back, u64v{} + factor)});
  return {base.low, base.high + (parts.low * static_cast<std::uint32_t>(factor >> 32) +
                                 parts.high * static_cast<std::uint32_t>(factor))};
}

/// `x ^ (x >> bits)`, for 1 to 31 bits.
SYNOD_LANEWISE halves xorshift(halves x, int bits) noexcept {
  return {x.low ^ (x.low >> bits) ^ (x.high << (32 - bits)), x.high ^ (x.high >> bits)};
}
SYNOD_LANEWISE u64v xorshift(u64v x, int bits) noexcept { return x ^ (x >> bits); }
