// SPDX-License-Identifier: BSL-1.0
// Selects the batched algorithm for each kind of placement.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <ranges>
#include <span>
#include <type_traits>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/hook_probe.hpp"
#include "synod/hash/detail/policy.hpp"
#include "synod/ring/anchor.hpp"
#include "synod/ring/detail/any_placement.hpp"
#include "synod/ring/detail/batch_buckets.hpp"
#include "synod/ring/detail/md5_batch.hpp"
#include "synod/ring/ketama.hpp"
#include "synod/ring/rendezvous.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <class P>
inline constexpr bool has_md5_keys = false;
template <ketama Client>
inline constexpr bool has_md5_keys<ketama_ring<Client>> = ketama_layout<Client>::md5_keys;

template <class Keys>
using listed_key = std::remove_cvref_t<std::ranges::range_reference_t<Keys>>;
template <class Keys, class P>
concept keys_for = std::ranges::sized_range<Keys> && key_for<listed_key<Keys>, P>;

template <class P>
concept has_owners_of = requires(P const& from, std::span<std::uint64_t const> hashes,
                                 std::span<std::uint32_t> out) { from.owners_of(hashes, out); };
template <class P, class Key>
concept has_hash_of = requires(P const& from, Key const& key) { from.hash_of(key); };

template <class P>
inline constexpr auto wrong_owners_of = SYNOD_MISTYPED(lookup_hook, P, owners_of, has_owners_of<P>);
template <class P, class Key>
inline constexpr auto wrong_lookup_hook =
    first_wrong(SYNOD_MISTYPED(lookup_hook, P, hash_of, (has_hash_of<P, Key>)), wrong_owners_of<P>);

template <lookup_hook::id Wrong, class P>
struct lookup_report {
  static_assert(is_not(Wrong, lookup_hook::hash_of),
                "placement: write `std::uint64_t hash_of(Key const&) const` for these keys");
  static_assert(is_not(Wrong, lookup_hook::owners_of),
                "placement: write `void owners_of(std::span<std::uint64_t const>, "
                "std::span<std::uint32_t>) const`");
};

/// Adds the bytes that `hash_key` hashes.
template <hashable_key Key>
void add_key(auto& digests, Key const& key) noexcept {
  if constexpr (has_key_hook<Key>) {
    add_key(digests, synod_key(key));
  } else if constexpr (text_key<Key>) {
    if constexpr (std::is_pointer_v<Key>) {
      SYNOD_EXPECTS_OF(std::source_location{}, key != nullptr, "ring: the key is null");
    }
    digests.add(text_of_key(key));
  } else if constexpr (bytes_key<Key>) {
    std::span<std::byte const> const bytes = key;
    digests.add({reinterpret_cast<char const*>(bytes.data()), bytes.size()});
  } else {
    auto value = static_cast<std::uint64_t>(key);
    if constexpr (!SYNOD_LITTLE_ENDIAN) value = SYNOD_BYTESWAP64(value);
    digests.add({reinterpret_cast<char const*>(&value), sizeof value});
  }
}

/// Batched lookups. Callers have checked that `out` is large enough.
struct batch_lookup {
  using hash_span = std::span<std::uint64_t const>;

  template <class Rule>
  void buckets(hash_span hashes, std::uint32_t count, std::uint32_t* out) const noexcept {
    for (std::size_t i = 0; i < hashes.size(); i += batch_block) {
      block_buckets<Rule>(block_at(hashes, i), count, out + i);
    }
  }

  template <class P>
  void by_hash(P const& from, hash_span hashes, std::uint32_t* out) const {
    if constexpr (typed_placement<P>) {
      by_hash(from.placement(), hashes, out);
    } else if constexpr (has_owners_of<P>) {
      from.owners_of(hashes, std::span{out, hashes.size()});
    } else {
      one_by_one(from, hashes, out);
    }
  }

  template <class Rule, class Hash, class Name>
  void by_hash(bucket_placement<Rule, Hash, Name> const& from, hash_span hashes,
               std::uint32_t* out) const noexcept {
    if (from.empty()) return one_by_one(from, hashes, out);
    buckets<Rule>(hashes, static_cast<std::uint32_t>(from.size()), out);
  }

  template <class Hash, class Name>
  void by_hash(basic_anchor<Hash, Name> const& from, hash_span hashes,
               std::uint32_t* out) const noexcept {
    if (from.empty()) return one_by_one(from, hashes, out);
    anchor_view const view = from.table_.view();
    auto* const draw =
        view.anchored ? &block_buckets<anchored_draw> : &block_buckets<jump_back_rule>;
    for (std::size_t i = 0; i < hashes.size(); i += batch_block) {
      draw(block_at(hashes, i), view.count, out + i);
      if (!from.table_.sequential()) {
        resolve_anchor_draws(view, block_at(hashes, i), out + i);
      } else if (from.size() != view.count) {
        resolve_spare_draws(from.table_.working(), block_at(hashes, i), out + i);
      }
    }
  }

  template <class Hash, class Name>
  void by_hash(basic_rendezvous<Hash, Name> const& from, hash_span hashes,
               std::uint32_t* out) const noexcept {
    if (from.empty()) return one_by_one(from, hashes, out);
    from.scores_.nearest(hashes.data(), hashes.size(), out);
  }

  /// Looks up at most `Limit` keys and advances `next` past them. Returns their number.
  template <std::size_t Limit, class P, class Iterator, class Sentinel>
  std::size_t by_key(P const& from, Iterator& next, Sentinel const& end, std::uint32_t* out) const {
    std::uint64_t hashes[Limit];
    std::size_t const count = hash_keys(from, next, end, hashes);
    if (count != 0) by_hash(from, {hashes, count}, out);
    return count;
  }

  /// Calls `visit(position, hash)` for each key in order.
  template <class P, class Keys, class Visit>
  void for_each_hash(P const& from, Keys& keys, Visit visit) const {
    using key = listed_key<Keys>;
    static_assert(sizeof(key_check<untyped_t<P>, key>) != 0);
    static_assert(sizeof(lookup_report<wrong_lookup_hook<P, key>, P>) != 0);
    std::uint64_t hashes[batch_block];
    std::size_t position = 0;
    auto const end = std::ranges::end(keys);
    for (auto next = std::ranges::begin(keys); next != end;) {
      std::size_t const count = hash_keys(from, next, end, hashes);
      for (std::size_t i = 0; i < count; ++i) visit(position++, hashes[i]);
    }
  }

 private:
  static hash_span block_at(hash_span hashes, std::size_t first) noexcept {
    return hashes.subspan(first, std::min(batch_block, hashes.size() - first));
  }

  template <class P>
  static void one_by_one(P const& from, hash_span hashes, std::uint32_t* out) noexcept {
    for (std::uint64_t const hash : hashes) *out++ = from.owner_index_of(hash);
  }

  template <class P, class Iterator, class Sentinel>
  std::size_t hash_keys(P const& from, Iterator& next, Sentinel const& end,
                        std::span<std::uint64_t> hashes) const {
    std::size_t count = 0;
    if constexpr (has_md5_keys<untyped_t<P>> &&
                  hashable_key<std::remove_cvref_t<decltype(*next)>>) {
      md5_batch digests{
          [hashes](std::size_t i, md5_digest const& digest) { hashes[i] = upper_half(digest[0]); }};
      for (; count < hashes.size() && next != end; ++next, ++count) add_key(digests, *next);
      digests.flush();
      return count;
    }
    for (; count < hashes.size() && next != end; ++next) {
      if constexpr (has_hash_of<P, std::remove_cvref_t<decltype(*next)>>) {
        hashes[count++] = from.hash_of(*next);
      } else {
        hashes[count++] = hash_key<typename P::hasher>(*next);
      }
    }
    return count;
  }
};

}  // namespace synod::inline SYNOD_ABI::detail
