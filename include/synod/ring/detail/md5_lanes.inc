// SPDX-License-Identifier: BSL-1.0
// MD5 of one message in each lane.

/// Adds the blocks of the first `count` messages to their digests.
template <int = 0>  // compiled only where it is used
SYNOD_KERNEL void add_md5_blocks(isa, md5_columns<4>& digests, md5_columns<16> const& blocks,
                                 std::size_t count) noexcept {
  for (std::size_t first = 0; first < count; first += lanes) {
    u32v digest[4];
    u32v words[16];
    for (std::size_t i = 0; i < 4; ++i) digest[i] = load<u32v>(digests[i] + first);
    for (std::size_t i = 0; i < 16; ++i) words[i] = load<u32v>(blocks[i] + first);
    md5_steps(digest, words, std::make_integer_sequence<unsigned, 64>{});
    for (std::size_t i = 0; i < 4; ++i) store(digests[i] + first, digest[i]);
  }
}
