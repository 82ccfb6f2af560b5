// SPDX-License-Identifier: BSL-1.0
// The connections of a simulated cluster, by which nodes forward requests to each other.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/consensus/log.hpp"
#include "synod/replica/detail/forwarded_request.hpp"
#include "synod/sim/detail/pool.hpp"

namespace synod::inline SYNOD_ABI {

/// What goes from one node to another in order, until the connection breaks: then it is lost, both
/// ways, and both ends hear of it. Keeps its memory.
class sim_connections {
 public:
  struct parcel {
    forwarded_request what;
    std::vector<std::byte> bytes;
    std::uint8_t from = 0;
    std::uint8_t to = 0;
    std::uint32_t connection = 0;
  };

  void begin() noexcept {
    number_.fill(0);
    last_.fill({});
    pool_.clear();
  }

  /// Takes a request over; gives its place.
  std::uint32_t add(std::size_t from, std::size_t to, forwarded_request const& what,
                    std::span<std::byte const> bytes) {
    std::uint32_t const at = pool_.add();
    parcel& p = pool_[at];
    p.what = what;
    p.bytes.assign(bytes.begin(), bytes.end());
    p.from = static_cast<std::uint8_t>(from);
    p.to = static_cast<std::uint8_t>(to);
    p.connection = number_[link(from, to)];
    return at;
  }
  /// When it arrives: not before what was sent before it.
  instant arrival(std::size_t from, std::size_t to, instant due) noexcept {
    instant& last = last_[link(from, to)];
    last = std::max(last + duration{1}, due);
    return last;
  }

  parcel const& operator[](std::uint32_t at) const noexcept { return pool_[at]; }
  void drop(std::uint32_t at) { pool_.drop(at); }
  /// Whether the connection by which it went still stands.
  bool stands(parcel const& p) const noexcept {
    return p.connection == number_[link(p.from, p.to)];
  }
  void cut(std::size_t a, std::size_t b) noexcept {
    ++number_[link(a, b)];
    ++number_[link(b, a)];
  }

 private:
  static constexpr std::size_t link(std::size_t from, std::size_t to) noexcept {
    return from * largest_group_size + to;
  }

  std::array<std::uint32_t, largest_group_size * largest_group_size> number_{};
  std::array<instant, largest_group_size * largest_group_size> last_{};
  sim_pool<parcel> pool_;
};

}  // namespace synod::inline SYNOD_ABI
