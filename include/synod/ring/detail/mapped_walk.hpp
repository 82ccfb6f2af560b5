// SPDX-License-Identifier: BSL-1.0
// A lazy range that yields a function of another one's iterator.
#pragma once

#include <cstddef>
#include <iterator>
#include <type_traits>
#include <utility>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Forwards `size`, `shortfall` and `share` where `Walk` has them.
template <class Walk, class Map>
class mapped_walk {
  using position = decltype(std::declval<Walk const&>().begin());

 public:
  class iterator {
   public:
    using reference = std::invoke_result_t<Map const&, position const&>;
    using value_type = std::remove_cvref_t<reference>;
    using pointer = void;
    using difference_type = std::ptrdiff_t;
    using iterator_concept = std::forward_iterator_tag;
    using iterator_category = std::input_iterator_tag;

    iterator() = default;
    iterator(position at, Map map) noexcept : at_(std::move(at)), map_(std::move(map)) {}
    /// Makes the position in place, since that of a replica walk is large.
    iterator(std::in_place_t, auto make_position, Map map) noexcept
        : at_(make_position()), map_(std::move(map)) {}

    reference operator*() const noexcept { return map_(at_); }
    iterator& operator++() noexcept {
      ++at_;
      return *this;
    }
    iterator operator++(int) noexcept {
      iterator before = *this;
      ++at_;
      return before;
    }
    bool operator==(iterator const& other) const noexcept { return at_ == other.at_; }

   private:
    position at_{};
    Map map_{};
  };

  mapped_walk() = default;
  mapped_walk(Walk walk, Map map) noexcept : walk_(std::move(walk)), map_(std::move(map)) {}

  iterator begin() const& noexcept {
    return {std::in_place, [this] { return walk_.begin(); }, map_};
  }
  iterator begin() const&&
    requires(!requires { std::declval<Walk>().begin(); })
  = delete;  // store the plan in a variable first
  iterator end() const noexcept {
    return {std::in_place, [this] { return walk_.end(); }, {}};
  }
  Walk const& unmapped() const noexcept { return walk_; }
  bool empty() const noexcept { return walk_.begin() == walk_.end(); }

  std::size_t size() const noexcept
    requires requires(Walk const& walk) { walk.size(); }
  {
    return walk_.size();
  }
  std::size_t shortfall() const noexcept
    requires requires(Walk const& walk) { walk.shortfall(); }
  {
    return walk_.shortfall();
  }
  auto share() const noexcept
    requires requires(Walk const& walk) { walk.share(); }
  {
    return walk_.share();
  }

 private:
  Walk walk_{};
  Map map_{};
};

}  // namespace synod::inline SYNOD_ABI::detail
