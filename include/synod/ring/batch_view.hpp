// SPDX-License-Identifier: BSL-1.0
// Batched lookup as a lazy view, for range-v3 and std::ranges (target synod::ranges).
//
//     keys | synod::views::owners(ring) | ranges::views::filter(is_local)
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <range/v3/range/concepts.hpp>
#include <range/v3/utility/semiregular_box.hpp>
#include <ranges>
#include <type_traits>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/ring/batch.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

// The iterator is nested to hide `Range` from argument-dependent lookup, which in GCC 12 makes the
// constraints of an unbounded range recursive.
template <class Range, class Placement, bool Hashed>
struct owners_iteration {
  class cursor {
   public:
    using value_type = std::uint32_t;
    using reference = std::uint32_t;
    using difference_type = std::ptrdiff_t;
    using iterator_category = std::input_iterator_tag;
    using iterator_concept = std::conditional_t<std::ranges::forward_range<Range>,
                                                std::forward_iterator_tag, std::input_iterator_tag>;

    cursor() = default;
    cursor(Range& input, Placement const* from)
        : from_(from), next_(std::ranges::begin(input)), end_(std::ranges::end(input)) {
      refill();
    }

    std::uint32_t operator*() const noexcept { return owners_[position_ % block]; }
    cursor& operator++() {
      if (++position_ == filled_) refill();
      return *this;
    }
    auto operator++(int) {
      if constexpr (std::copyable<std::ranges::iterator_t<Range>>) {
        cursor before = *this;
        ++*this;
        return before;
      } else {
        ++*this;
      }
    }

    bool operator==(cursor const& other) const noexcept { return position_ == other.position_; }
    bool operator==(std::default_sentinel_t) const noexcept { return position_ == filled_; }

   private:
    static constexpr std::size_t block = 128;

    void refill() {
      if (next_ == end_) return;
      batch_lookup const lookup;
      if constexpr (Hashed) {
        std::uint64_t hashes[block];
        std::size_t count = 0;
        for (; count < block && next_ != end_; ++next_) hashes[count++] = *next_;
        lookup.by_hash(*from_, {hashes, count}, owners_.data());
        filled_ += count;
      } else {
        filled_ += lookup.by_key<block>(*from_, next_, end_, owners_.data());
      }
    }

    Placement const* from_ = nullptr;
    std::ranges::iterator_t<Range> next_{};
    std::ranges::sentinel_t<Range> end_{};
    std::size_t position_ = 0;
    std::size_t filled_ = 0;
    std::array<std::uint32_t, block> owners_{};
  };
};

}  // namespace detail

/// The owner indices of the keys in `Base`, or of its hashes if `Hashed`. An iterator reads 128
/// elements at a time and stores their owners. The placement must outlive the view.
template <class Base, class Placement, bool Hashed>
class owners_view : public std::ranges::view_base, public ::ranges::view_base {
  template <class Range>
  using cursor = typename detail::owners_iteration<Range, Placement, Hashed>::cursor;

 public:
  owners_view() = default;
  owners_view(Base base, Placement const& from) : base_(std::move(base)), from_(&from) {}
  owners_view(Base, Placement const&&) = delete;  // store the ring in a variable first

  auto begin() { return cursor<Base>{base_, from_}; }
  auto begin() const
    requires std::ranges::input_range<Base const>
  {
    return cursor<Base const>{base_, from_};
  }
  std::default_sentinel_t end() const noexcept { return {}; }
  auto size() const
    requires std::ranges::sized_range<Base const>
  {
    return std::ranges::size(static_cast<Base const&>(base_));
  }

 private:
  ::ranges::semiregular_box_t<Base> base_;
  Placement const* from_ = nullptr;
};

namespace detail {

template <class T, class Placement, bool Hashed>
concept lookup_input =
    (Hashed && std::unsigned_integral<T> && sizeof(T) == 8) || (!Hashed && key_for<T, Placement>);

template <class Placement, bool Hashed>
struct owners_adaptor {
  Placement const* from;

  /// Refers to a named container; holds a view or a temporary container.
  template <std::ranges::input_range Range>
    requires lookup_input<std::remove_cvref_t<std::ranges::range_reference_t<Range>>, Placement,
                          Hashed>
  friend auto operator|(Range&& input, owners_adaptor self) {
    using plain = std::remove_cvref_t<Range>;
    using key = std::remove_cvref_t<std::ranges::range_reference_t<Range>>;
    if constexpr (Hashed) {
      static_assert(sizeof(lookup_report<wrong_owners_of<Placement>, Placement>) != 0);
    } else {
      static_assert(sizeof(key_check<untyped_t<Placement>, key>) != 0);
      static_assert(sizeof(lookup_report<wrong_lookup_hook<Placement, key>, Placement>) != 0);
    }
    if constexpr (!std::is_reference_v<Range> || std::ranges::view<plain> ||
                  ::ranges::view_<plain>) {
      return owners_view<plain, Placement, Hashed>{std::forward<Range>(input), *self.from};
    } else {
      return std::ranges::ref_view{input} | self;
    }
  }
};

}  // namespace detail

namespace views {

/// `keys | views::owners(from)` is an `owners_view` of keys.
template <owner_lookup P>
detail::owners_adaptor<P, false> owners(P const& from) noexcept {
  return {&from};
}
template <owner_lookup P>
void owners(P const&&) = delete;

/// `hashes | views::owners_of(from)` is an `owners_view` of 64-bit hashes.
template <owner_lookup P>
detail::owners_adaptor<P, true> owners_of(P const& from) noexcept {
  return {&from};
}
template <owner_lookup P>
void owners_of(P const&&) = delete;

}  // namespace views
}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
