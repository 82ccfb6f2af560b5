// SPDX-License-Identifier: BSL-1.0
// Numbers distinct items in order of arrival: the keys of an electorate, the values of a tally.
#pragma once

#include <array>
#include <bit>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/hash/detail/xxh3.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// `std::hash`, extended to common types that lack it. It never hashes the members of a user's
/// class, because its `==` may ignore some of them.
template <class T>
struct item_hash {
  static std::uint64_t of(T const& item)
    requires std::invocable<std::hash<T>, T const&>
  {
    return mix64(std::hash<T>{}(item));
  }
};
template <class T>
concept has_item_hash = requires(T const& item) { item_hash<T>::of(item); };

template <class T>
concept standard_text = std::same_as<T, std::string> || std::same_as<T, std::string_view>;

template <standard_text Text>
struct item_hash<Text> {
  static std::uint64_t of(std::string_view text) noexcept { return xxh3::hash(text, 0); }
};
template <class Tag>
struct item_hash<strong<Tag>> {
  static std::uint64_t of(strong<Tag> number) noexcept { return mix64(number.value); }
};
template <has_item_hash T>
struct item_hash<std::optional<T>> {
  static std::uint64_t of(std::optional<T> const& item) {
    return item ? item_hash<T>::of(*item) : 0;
  }
};
template <has_item_hash First, has_item_hash Second>
struct item_hash<std::pair<First, Second>> {
  static std::uint64_t of(std::pair<First, Second> const& pair) {
    return mix64(item_hash<First>::of(pair.first)) + item_hash<Second>::of(pair.second);
  }
};

/// A `std::array` or `std::vector` of bytes or characters.
template <class T>
concept byte_sequence = sizeof(typename T::value_type) == 1 && requires(T const& bytes) {
  bytes.data();
} && (std::integral<typename T::value_type> || std::same_as<typename T::value_type, std::byte>);

template <class Sequence>
struct sequence_hash {
  static std::uint64_t of(Sequence const& items) {
    if constexpr (byte_sequence<Sequence>) {
      return xxh3::hash({reinterpret_cast<char const*>(items.data()), items.size()}, 0);
    } else {
      std::uint64_t hash = items.size();
      for (auto const& item : items) {
        hash = mix64(hash) + item_hash<typename Sequence::value_type>::of(item);
      }
      return hash;
    }
  }
};
template <has_item_hash T, std::size_t Size>
struct item_hash<std::array<T, Size>> : sequence_hash<std::array<T, Size>> {};
template <has_item_hash T>
struct item_hash<std::vector<T>> : sequence_hash<std::vector<T>> {};

/// `==` alone decides whether two items are the same. Finding one takes constant time if it has a
/// hash, otherwise logarithmic time if `IsOrdered`, and otherwise linear time.
template <class T, bool IsOrdered>
class unique_list {
 public:
  static constexpr std::uint32_t absent = ~std::uint32_t{0};

  [[nodiscard]] std::uint32_t size() const noexcept {
    return static_cast<std::uint32_t>(items_.size());
  }
  T const& operator[](std::size_t index) const noexcept { return items_[index].item; }

  /// The index of the item, or `absent`. `wanted` is a `T`, or a view if that is text.
  [[nodiscard]] std::uint32_t find(auto const& wanted) const {
    if (items_.size() <= most_scanned || !(has_item_hash<T> || IsOrdered)) {
      for (std::uint32_t index = 0; index < size(); ++index) {
        if (items_[index].item == wanted) return index;
      }
    } else if constexpr (has_item_hash<T>) {
      auto const hash = static_cast<std::uint32_t>(item_hash<T>::of(wanted));
      std::size_t const mask = index_.size() - 1;
      for (std::size_t at = hash & mask; index_[at].index != absent; at = (at + 1) & mask) {
        auto const [stored_hash, index] = index_[at];
        if (stored_hash == hash && items_[index].item == wanted) return index;
      }
    } else if constexpr (IsOrdered) {
      for (auto [at, end] = index_.equal_range(wanted); at != end; ++at) {
        if (at->first == wanted) return at->second;
      }
    }
    return absent;
  }

  /// Appends an item that is not in the list yet.
  void add(T item) {
    if constexpr (has_item_hash<T>) {
      grow_table(items_.size() + 1);
      items_.push_back({std::move(item)});
      if (!index_.empty()) link(index_, size() - 1);
    } else {
      if (items_.size() == items_.capacity()) items_.reserve((2 * items_.size()) + 1);
      if constexpr (IsOrdered) index_.emplace(item, size());
      items_.push_back({std::move(item)});
    }
  }

  void reserve(std::size_t items) {
    if constexpr (has_item_hash<T>) grow_table(items);
    items_.reserve(items);
  }
  void clear() noexcept { *this = {}; }

 private:
  static constexpr std::size_t most_scanned = 6;

  struct entry {  // avoids std::vector<bool>
    T item;
  };
  struct bucket {
    std::uint32_t hash = 0;
    std::uint32_t index = absent;
  };
  using hash_table = std::vector<bucket>;  // linear probing, at most a third full

  void grow_table(std::size_t items) {
    if (items <= most_scanned || 3 * items <= index_.size()) return;
    hash_table larger(std::bit_ceil(3 * items));
    for (std::uint32_t index = 0; index < size(); ++index) link(larger, index);
    index_ = std::move(larger);
  }
  void link(hash_table& table, std::uint32_t index) const {
    auto const hash = static_cast<std::uint32_t>(item_hash<T>::of(items_[index].item));
    std::size_t const mask = table.size() - 1;
    std::size_t at = hash & mask;
    while (table[at].index != absent) at = (at + 1) & mask;
    table[at] = {hash, index};
  }

  std::vector<entry> items_;
  std::conditional_t<IsOrdered && !has_item_hash<T>, std::multimap<T, std::uint32_t>, hash_table>
      index_;
};

}  // namespace synod::inline SYNOD_ABI::detail
