// SPDX-License-Identifier: BSL-1.0
// Estimates rendezvous distances. The kernels only propose nodes; exact scalar code decides.

/// Computes the upper halves of draws, for one group of nodes after another. Three groups are in
/// flight, because one long dependency chain fills the CPU's scheduler before the next can start.
struct draws {
  wholes keys;
  halves multiplied{};
  u32v finished{};

  /// Takes a group, and returns the draws of the one that was passed two calls earlier.
  SYNOD_LANEWISE u32v next(wholes nodes) noexcept {
    u32v const earlier = finished;
    halves const x = xorshift(multiplied, 27);
    // The carry from the lower half is too small by at most 0x1331 + 0x11eb + 1.
    finished = x.low * 0x94d049bb + x.high * 0x133111eb + (x.low >> 16) * 0x1331;
    multiplied = product({keys.front ^ nodes.front, keys.back ^ nodes.back}, 0xbf58476d1ce4e5b9);
    return earlier;
  }
};

/// See `rendezvous_estimates`. `tag` is `bias` plus the nodes' indices.
template <bool Weighted, bool Tagged>
SYNOD_LANEWISE i32v estimate(u32v draw, f32v inverse_weight, u32v tag) noexcept {
  using rules = rendezvous_estimates;
  if constexpr (Weighted) {
    i32v const at_least = i32v((draw + rules::error) >> 1) - i32v(u32v{} + rules::error / 2);
    auto const bits = u32v(SYNOD_CONVERT(at_least, f32v) * inverse_weight);
    return i32v(Tagged ? (bits & ~rules::tag_mask) | (tag & rules::tag_mask) : bits);
  } else {
    return i32v(Tagged ? (draw & ~rules::tag_mask) + tag : draw + rules::bias);
  }
}

/// The two lowest tagged estimates in each lane.
struct ranking {
  i32v best;
  i32v second;

  SYNOD_LANEWISE void add(i32v next) noexcept {
    second = smaller(second, larger(best, next));
    best = smaller(best, next);
  }
  /// Leaves the two lowest of all lanes in each.
  template <std::uint32_t Distance = lanes / 2>
  SYNOD_LANEWISE void merge_lanes() noexcept {
    second = smaller(second, swapped<Distance>(second, each_lane{}));
    add(swapped<Distance>(best, each_lane{}));
    if constexpr (Distance > 1) merge_lanes<Distance / 2>();
  }
};

template <bool Weighted>
SYNOD_LANEWISE f32v inverse_weights(rendezvous_estimates const& nodes, std::size_t first) noexcept {
  if constexpr (Weighted) return reordered(load<f32v>(nodes.inverse_weights + first));
  return f32v{};
}

/// One key against `lanes` nodes at a time. There are at most `max_tagged` nodes.
template <bool Weighted>
SYNOD_KERNEL lowest_estimates rank_nodes(isa, rendezvous_estimates const& nodes,
                                         std::uint64_t begun_hash) noexcept {
  i32v const none = i32v{} + INT32_MAX;
  ranking top{none, none};
  u32v tag = reordered(lane_numbers()) + rendezvous_estimates::bias;
  draws drawn{broadcast_wholes(begun_hash)};
  drawn.next(load_wholes(nodes.begun));
  drawn.next(load_wholes(nodes.begun + lanes));
  std::size_t i = 0;
  for (; i + lanes < nodes.count; i += lanes, tag += lanes) {
    top.add(estimate<Weighted, true>(drawn.next(load_wholes(nodes.begun + i + 2 * lanes)),
                                     inverse_weights<Weighted>(nodes, i), tag));
  }
  i32v const last =
      estimate<Weighted, true>(drawn.finished, inverse_weights<Weighted>(nodes, i), tag);
  auto const end = static_cast<std::int32_t>(rendezvous_estimates::bias + nodes.count);
  top.add(i32v(tag) < end ? last : none);
  top.merge_lanes();
  return {top.best[0], top.second[0]};
}

/// `lanes` keys against one node at a time, which wastes no lanes and merges none.
template <bool Weighted>
SYNOD_KERNEL void rank_nodes(isa, rendezvous_estimates const& nodes, std::uint64_t const* hashes,
                             lowest_estimates* out) noexcept {
  wholes const given = load_wholes(hashes);
  ranking top{i32v{} + INT32_MAX, i32v{} + INT32_MAX};
  u32v tag = u32v{} + rendezvous_estimates::bias;
  draws drawn{{xorshift(given.front, 30), xorshift(given.back, 30)}};
  drawn.next(broadcast_wholes(nodes.begun[0]));
  drawn.next(broadcast_wholes(nodes.begun[1]));
  for (std::size_t i = 0; i < nodes.count; ++i, tag += 1) {
    float const inverse_weight = Weighted ? nodes.inverse_weights[i] : 0;
    top.add(estimate<Weighted, true>(drawn.next(broadcast_wholes(nodes.begun[i + 2])),
                                     inverse_weight - f32v{}, tag));
  }
  ranking const found = top;  // indexing `top` itself would keep it in memory
  for (std::uint32_t i = 0; i < lanes; ++i) out[source_of(i)] = {found.best[i], found.second[i]};
}

/// Lists the nodes from `first` on whose estimate is below `limit`, and returns their number. It
/// looks at `max_listed` nodes, or at the rest.
template <bool Weighted>
SYNOD_KERNEL std::uint32_t list_nodes(isa, rendezvous_estimates const& nodes,
                                      std::uint64_t begun_hash, std::uint32_t first,
                                      std::int32_t limit, std::uint32_t* out) noexcept {
  constexpr std::uint32_t most = rendezvous_estimates::max_listed;
  std::uint32_t const size = nodes.count - first < most ? nodes.count - first : most;
  std::uint64_t const* const begun_nodes = nodes.begun + first;
  // Masks go to fixed places: a store whose address is known late would hold up the loads behind.
  using mask = std::conditional_t<lanes == 16, std::uint16_t, std::uint8_t>;
  constexpr std::uint32_t mask_bits = 8 * sizeof(mask);
  constexpr std::uint32_t word_nodes = 64 / mask_bits * lanes;
  mask masks[most / lanes]{};
  draws drawn{broadcast_wholes(begun_hash)};
  drawn.next(load_wholes(begun_nodes));
  drawn.next(load_wholes(begun_nodes + lanes));
  for (std::size_t i = 0; i < size; i += lanes) {
    u32v const draw = drawn.next(load_wholes(begun_nodes + i + 2 * lanes));
    masks[i / lanes] = static_cast<mask>(
        lane_mask(estimate<Weighted, false>(draw, inverse_weights<Weighted>(nodes, first + i),
                                            u32v{}) < limit));
  }
  std::uint32_t nonzero = 0;  // of the masks, as 64-bit words
  for (std::uint32_t i = 0; i < size; i += word_nodes)
    nonzero |= (load<std::uint64_t>(masks + i / lanes) != 0 ? 1U : 0U) << (i / word_nodes);
  std::uint32_t count = 0;
  while (nonzero != 0) {
    auto const offset = static_cast<std::uint32_t>(SYNOD_COUNTR_ZERO32(nonzero)) * word_nodes;
    auto const word = load<std::uint64_t>(masks + offset / lanes);
    auto const bit = static_cast<std::uint32_t>(SYNOD_COUNTR_ZERO64(word));
    out[count] = first + offset + bit / mask_bits * lanes + source_of(bit % mask_bits);
    count += out[count] < nodes.count ? 1U : 0U;
    store(masks + offset / lanes, word & (word - 1));
    nonzero &= nonzero - ((word & (word - 1)) == 0 ? 1U : 0U);
  }
  return count;
}
