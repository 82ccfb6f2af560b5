// SPDX-License-Identifier: BSL-1.0
// Batched lookup for every placement. The results equal those of single lookups on every platform.
// Lazy views are in synod/ring/batch_view.hpp.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <ranges>
#include <source_location>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/hash/detail/policy.hpp"
#include "synod/ring/detail/batch_lookup.hpp"

namespace synod::inline SYNOD_ABI {

/// The part of `placement` that batched lookup needs. If the type also has the members
/// `owners_of(hashes, out)` or `hash_of(key)`, they are used.
template <class P>
concept owner_lookup = hash_policy<typename P::hasher> && requires(P const& p, std::uint64_t hash) {
  { p.owner_index_of(hash) } noexcept -> std::same_as<std::uint32_t>;
};

/// Sets `out[i]` to the index in `from.nodes()` of the owner of `hashes[i]`, or to `no_node` if
/// there are no nodes. An `out` shorter than the input is a contract violation; the rest of a
/// longer one is unchanged. Does not allocate.
template <owner_lookup P>
void owners_of(P const& from, std::span<std::uint64_t const> hashes, std::span<std::uint32_t> out,
               std::source_location by = std::source_location::current()) {
  static_assert(sizeof(detail::lookup_report<detail::wrong_owners_of<P>, P>) != 0);
  SYNOD_EXPECTS_OF(by, out.size() >= hashes.size(),
                   "ring: owners_of: the output span is too small");
  detail::batch_lookup{}.by_hash(from, hashes, out.data());
}

/// `owners_of` for a sized range of keys: whatever `from.owner` takes.
template <owner_lookup P, detail::keys_for<P> Keys>
void owners(P const& from, Keys&& keys, std::span<std::uint32_t> out,
            std::source_location by = std::source_location::current()) {
  using key = detail::listed_key<Keys>;
  static_assert(sizeof(detail::key_check<detail::untyped_t<P>, key>) != 0);
  static_assert(sizeof(detail::lookup_report<detail::wrong_lookup_hook<P, key>, P>) != 0);
  SYNOD_EXPECTS_OF(by, out.size() >= static_cast<std::uint64_t>(std::ranges::size(keys)),
                   "ring: owners: the output span is too small");
  detail::batch_lookup const lookup;
  auto next = std::ranges::begin(keys);
  auto const end = std::ranges::end(keys);
  for (std::uint32_t* to = out.data(); next != end;) {
    to += lookup.by_key<detail::batch_block>(from, next, end, to);
  }
}

/// Writes `rule.count` indices for each key: replica r of key i is `out[i * rule.count + r]`, or
/// `no_node` where the set falls short. `out` is otherwise as for `owners_of`. Does not allocate.
template <detail::any_placement P, detail::keys_for<P> Keys>
void replica_sets(P const& from, Keys&& keys, replication rule, std::span<std::uint32_t> out,
                  std::source_location by = std::source_location::current()) {
  if (rule.count == 0) return;
  SYNOD_EXPECTS_OF(by,
                   out.size() / rule.count >= static_cast<std::uint64_t>(std::ranges::size(keys)),
                   "ring: replica_sets: the output span is too small");
  detail::batch_lookup{}.for_each_hash(from, keys, [&](std::size_t i, std::uint64_t hash) {
    auto const set = out.subspan(i * rule.count, rule.count);
    std::ranges::fill(set.subspan(from.replicas_of(hash, set, rule.how).found), no_node);
  });
}

/// Sets `out[i]` to `jump_bucket(hashes[i], buckets)`. `out` is as for `owners_of`.
inline void jump_buckets_of(std::span<std::uint64_t const> hashes, std::uint32_t buckets,
                            std::span<std::uint32_t> out,
                            std::source_location by = std::source_location::current()) noexcept {
  SYNOD_EXPECTS_OF(by, buckets - 1 < max_buckets, "jump: no buckets, or more than 2^31 - 1");
  SYNOD_EXPECTS_OF(by, out.size() >= hashes.size(), "jump: the output span is too small");
  detail::batch_lookup{}.buckets<detail::jump_rule>(hashes, buckets, out.data());
}

/// Sets `out[i]` to `jump_back_bucket(hashes[i], buckets)`. `out` is as for `owners_of`.
inline void jump_back_buckets_of(
    std::span<std::uint64_t const> hashes, std::uint32_t buckets, std::span<std::uint32_t> out,
    std::source_location by = std::source_location::current()) noexcept {
  SYNOD_EXPECTS_OF(by, buckets - 1 < max_buckets, "jump_back: no buckets, or more than 2^31 - 1");
  SYNOD_EXPECTS_OF(by, out.size() >= hashes.size(), "jump_back: the output span is too small");
  detail::batch_lookup{}.buckets<detail::jump_back_rule>(hashes, buckets, out.data());
}

/// Arrays and spans of a fixed size are checked when compiling.
template <owner_lookup P, class In, detail::shorter_than<In> Out>
void owners_of(P const&, In&&, Out&&) SYNOD_OUTPUT_TOO_SMALL;
template <owner_lookup P, class In, detail::shorter_than<In> Out>
void owners(P const&, In&&, Out&&) SYNOD_OUTPUT_TOO_SMALL;
template <class In, detail::shorter_than<In> Out>
void jump_buckets_of(In&&, std::uint32_t, Out&&) SYNOD_OUTPUT_TOO_SMALL;
template <class In, detail::shorter_than<In> Out>
void jump_back_buckets_of(In&&, std::uint32_t, Out&&) SYNOD_OUTPUT_TOO_SMALL;

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
