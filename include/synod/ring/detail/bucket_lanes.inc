// SPDX-License-Identifier: BSL-1.0
// Jump, JumpBack and anchor. Each `find_buckets` takes a multiple of `lanes` hashes, at most
// `batch_block`.

/// The loop of jump hashing for `lanes / 2` keys, in the paper's double arithmetic.
struct jump_lanes {
  u64v state;
  f64v ratio{};  // one draw ahead, which keeps the division off the critical path
  f64v bucket{};
  f64v factor = f64v{} + 1;  // the last target plus one; above `limit` once the lane has finished

  SYNOD_LANEWISE void draw() noexcept {
    state = product(state, jump_multiplier) + 1;
    // A double of 2^52 plus an integer has that integer's bits.
    ratio = 0x1p31 / (f64v(state >> 33 | 0x4330'0000'0000'0000) - (0x1p52 - 1));
    SYNOD_VECTOR_FENCE(ratio);
  }
  /// Returns which lanes are still below `limit`.
  SYNOD_LANEWISE i32v step(f64v limit) noexcept {
    f64v const target = rounded_down(smaller(factor * ratio, limit));
    auto const inside = target < limit;
    bucket = inside ? target : bucket;
    factor = target + 1;
    draw();
    return i32v(inside);
  }
};

template <int = 0>  // compiled only where it is used
SYNOD_KERNEL void find_buckets(isa, jump_rule, std::uint64_t const* hashes, std::size_t count,
                               std::uint32_t buckets, std::uint32_t* out) noexcept {
  f64v const limit = f64v{} + static_cast<double>(buckets);
  for (std::size_t i = 0; i < count; i += lanes) {
    wholes const keys = load_wholes(hashes + i);
    jump_lanes front{keys.front};
    jump_lanes back{keys.back};
    front.draw();
    back.draw();
    while (lane_mask(front.step(limit) | back.step(limit)) != 0) {
    }
    store(out + i, reordered(split({u64v(front.bucket + 0x1p52), u64v(back.bucket + 0x1p52)}).low));
  }
}

/// `mix64(hash + offset)` of `count` hashes, rounded up to a multiple of `lanes`. It makes two
/// passes, because one long dependency chain fills the CPU's scheduler before the next can start.
SYNOD_LANEWISE void mix_all(std::uint64_t const* hashes, std::size_t count, std::uint64_t offset,
                            halves* out) noexcept {
  std::uint64_t begun[batch_block];
  for (std::size_t i = 0; i < count; i += lanes) {
    wholes const x = load_wholes(hashes + i);
    store(begun + i, product(xorshift(x.front + offset, 30), 0xbf58476d1ce4e5b9));
    store(begun + i + lanes / 2, product(xorshift(x.back + offset, 30), 0xbf58476d1ce4e5b9));
  }
  for (std::size_t i = 0; i < count; i += lanes) {
    wholes const x = load_wholes(begun + i);
    out[i / lanes] = xorshift(
        product(wholes{xorshift(x.front, 27), xorshift(x.back, 27)}, 0x94d049bb133111eb), 31);
  }
}

/// Appends `first + lane` for each lane that is true, and returns the new end. It may write eight
/// bytes behind that.
SYNOD_LANEWISE std::uint8_t* append_lanes(std::uint8_t* end, std::size_t first,
                                          i32v condition) noexcept {
  std::uint32_t const all = lane_mask(condition);
  for (std::uint32_t lane = 0; lane < lanes; lane += 8) {
    std::uint32_t const mask = all >> lane & 0xff;
    std::uint64_t const positions = set_bit_positions[mask] + (first + lane) * 0x0101010101010101U;
    SYNOD_STD(memcpy)(end, &positions, sizeof positions);
    end += std::popcount(mask);
  }
  return end;
}

SYNOD_LANEWISE i32v has_odd_parity(u32v x) noexcept {
  x ^= x << 1;
  x ^= x << 2;
  return i32v((x & 0x88888888) * 0x11111111) < 0;  // adds the parities of the eight nibbles
}

/// For numbers below 2^31, the bits below the highest set bit; 0 for 0.
SYNOD_LANEWISE u32v below_highest_bit(u32v x) noexcept {
  // With the second highest bit cleared, the conversion cannot round up to a power of two.
  auto const rounded = u32v(SYNOD_CONVERT(i32v((x & ~(x >> 1)) | 1), f32v));
  return u32v(SYNOD_CONVERT(f32v(rounded & 0xff800000), i32v)) - 1;
}

/// JumpBack's further draws for the `pending` positions, where `out` holds the lower range's
/// proposal.
template <int = 0>  // compiled only where it is used
SYNOD_KERNEL void redraw(std::uint64_t const* hashes, std::uint8_t* pending, std::size_t count,
                         std::uint32_t buckets, std::uint32_t* out) noexcept {
  std::uint32_t const all = std::bit_ceil(buckets) - 1;
  std::uint64_t packed[batch_block + lanes];
  halves mixed[batch_block / lanes];
  std::uint32_t found[batch_block];
  std::uint8_t again[batch_block + 8];
  for (std::uint64_t draw = 2; count != 0; ++draw) {
    for (std::size_t i = 0; i < count; ++i) packed[i] = hashes[pending[i]];
    SYNOD_STD(memset)(packed + count, 0, lanes * sizeof packed[0]);
    mix_all(packed, count, draw * splitmix64::increment, mixed);
    std::uint8_t* end = again;
    for (std::uint32_t i = 0; i < count; i += lanes) {
      halves const& random = mixed[i / lanes];
      u32v const drawn = reordered(((random.low & all) < buckets ? random.low : random.high) & all);
      i32v const beyond = drawn >= buckets;
      store(found + i, drawn & u32v(~beyond & (drawn > all / 2)));
      end = append_lanes(end, i, beyond & (lane_numbers() + i < static_cast<std::uint32_t>(count)));
    }
    for (std::size_t i = 0; i < count; ++i)
      out[pending[i]] = if_below(0U, found[i], found[i], out[pending[i]]);
    count = static_cast<std::size_t>(end - again);
    for (std::size_t i = 0; i < count; ++i) pending[i] = pending[again[i]];
  }
}

template <int = 0>  // compiled only where it is used
SYNOD_KERNEL void find_buckets(isa, jump_back_rule, std::uint64_t const* hashes, std::size_t count,
                               std::uint32_t buckets, std::uint32_t* out) noexcept {
  std::uint32_t const all = std::bit_ceil(buckets) - 1;
  halves mixed[batch_block / lanes];
  mix_all(hashes, count, splitmix64::increment, mixed);
  for (std::size_t i = 0; i < count / lanes; ++i) {  // each draw becomes its ranges and their bits
    u32v const ranges = (mixed[i].low ^ mixed[i].high) & all;
    mixed[i] = {reordered(ranges),
                reordered(has_odd_parity(ranges) ? mixed[i].high : mixed[i].low)};
  }
  std::uint8_t pending[batch_block + 8];
  std::uint8_t* end = pending;
  for (std::size_t i = 0; i < count; i += lanes) {
    auto [ranges, bits] = mixed[i / lanes];
    u32v const last_range = ranges & ~(all / 2);
    i32v const beyond = i32v(last_range | (bits & (all / 2))) > static_cast<int>(buckets - 1);
    // Dropping the last range flips the parity, which selects the other half of the draw.
    u32v const other = bits ^ (ranges & ~u32v(beyond));
    ranges ^= last_range & u32v(beyond);
    store(out + i, ranges ^ (other & below_highest_bit(ranges)));
    end = append_lanes(end, i, beyond);
  }
  redraw(hashes, pending, static_cast<std::size_t>(end - pending), buckets, out);
}

template <int = 0>  // compiled only where it is used
SYNOD_KERNEL void find_buckets(isa, anchored_draw, std::uint64_t const* hashes, std::size_t count,
                               std::uint32_t buckets, std::uint32_t* out) noexcept {
  halves mixed[batch_block / lanes];
  mix_all(hashes, count, chain_increment, mixed);
  u64v const bound = u64v{} + buckets;
  for (std::size_t i = 0; i < count; i += lanes) {
    auto const low = u64v(mixed[i / lanes].low);
    auto const high = u64v(mixed[i / lanes].high);
    u64v const even = low_product(high, bound) + (low_product(low, bound) >> 32);
    u64v const odd = low_product(high >> 32, bound) + (low_product(low >> 32, bound) >> 32);
    store(out + i, reordered(even >> 32 | (odd & 0xffff'ffff'0000'0000)));
  }
}

/// Lists the positions of the values from `limit` up, and returns their number.
template <int = 0>  // compiled only where it is used
SYNOD_KERNEL std::size_t positions_from(isa, std::uint32_t const* values, std::size_t count,
                                        std::uint32_t limit, std::uint8_t* out) noexcept {
  std::uint8_t* end = out;
  for (std::size_t i = 0; i < count; i += lanes)
    end = append_lanes(end, i, load<u32v>(values + i) >= limit);
  return static_cast<std::size_t>(end - out);
}
