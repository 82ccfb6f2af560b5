// SPDX-License-Identifier: BSL-1.0
// Which backends a client talks to when there are many of both: the deterministic aperture
// (Finagle).
// Its names are public; its path is not.
#pragma once

#include <cstdint>

#include "synod/balance/backend.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/min_max.hpp"
#include "synod/base/result.hpp"

namespace synod::inline SYNOD_ABI {

/// A backend of a client's aperture: its index in the list of all, and how much of it is this
/// client's, above 0 and at most 1, for `backend_options::weight`.
struct aperture_part {
  std::uint32_t backend = no_backend;
  double weight = 0;

  friend constexpr bool operator==(aperture_part, aperture_part) = default;
};

/// So few backends of all that a thousand clients do not each keep a connection to a thousand
/// backends, and yet each backend is reached by equally many.
///
/// Clients and backends stand on a ring, each at equal distances. A client takes the backends from
/// its own place on, as many as asked for or a few more, so that all clients together go round the
/// ring a whole number of times; of the first and the last it may take a part only. This is
/// Finagle's rule, in whole numbers, so that every backend has exactly the same weight of all
/// clients together.
///
/// All clients must know the backends in the same order, and their own number among the clients. A
/// change of either number moves the apertures of most. Give the weights to a policy that heeds
/// them.
class aperture {
 public:
  /// Finagle's least size: with fewer, some clients would be without a healthy backend too often.
  static constexpr std::uint32_t usual_size = 12;

  /// Of client number `client` (from 0) of `clients`, on so many backends. Errors: no clients or no
  /// backends (`empty`), a client that is not one of them or a size of 0 (`bad_input`), more than
  /// `max_backends` of either (`too_large`).
  static constexpr result<aperture> make(std::uint32_t client, std::uint32_t clients,
                                         std::uint32_t backends,
                                         std::uint32_t size = usual_size) noexcept {
    if (clients == 0 || backends == 0) return error{errc::empty, "aperture: nobody there", 0};
    if (clients > max_backends || backends > max_backends) {
      return error{errc::too_large, "aperture: a count exceeds 2^24", 0};
    }
    if (client >= clients) return error{errc::bad_input, "aperture: no such client", client};
    if (size == 0) return error{errc::bad_input, "aperture: the size must be positive", 0};
    return aperture{client, clients, backends, size};
  }

  /// How many backends: the size asked for or a few more, at most all.
  constexpr std::uint32_t size() const noexcept { return size_; }

  /// Part i, below `size()`.
  constexpr aperture_part operator[](std::uint32_t i) const noexcept {
    std::uint64_t const end = begin_ + width_;
    std::uint64_t const from = (first_ + std::uint64_t{i}) * clients_;
    std::uint64_t mine = detail::min(end, from + clients_) - detail::max(begin_, from);
    // The first backend may be the last as well, when the aperture comes round to it again.
    std::uint64_t const again = from + std::uint64_t{backends_} * clients_;
    if (end > again) mine += end - again;
    return {static_cast<std::uint32_t>((first_ + std::uint64_t{i}) % backends_),
            static_cast<double>(mine) / clients_};
  }

 private:
  // The ring is clients x backends long: a backend is as wide as there are clients, and the other
  // way round.
  constexpr aperture(std::uint32_t client, std::uint32_t clients, std::uint32_t backends,
                     std::uint32_t size) noexcept
      : clients_(clients), backends_(backends), begin_(std::uint64_t{client} * backends) {
    std::uint64_t const wanted = std::uint64_t{detail::min(size, backends)} * clients;
    std::uint64_t const rounds = (wanted + backends - 1) / backends;
    width_ = detail::min(rounds, std::uint64_t{clients}) * backends;
    first_ = begin_ / clients;
    std::uint64_t const last = (begin_ + width_ - 1) / clients;
    size_ = static_cast<std::uint32_t>(detail::min<std::uint64_t>(last - first_ + 1, backends));
  }

  std::uint32_t clients_;
  std::uint32_t backends_;
  std::uint32_t size_ = 0;
  std::uint64_t begin_;
  std::uint64_t width_ = 0;
  std::uint64_t first_ = 0;
};

}  // namespace synod::inline SYNOD_ABI
