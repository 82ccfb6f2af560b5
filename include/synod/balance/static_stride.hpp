// SPDX-License-Identifier: BSL-1.0
// Weighted round robin in the order of gRPC.
// Its names are public; its path is not.
#pragma once

#include <array>
#include <cstdint>
#include <utility>

#include "synod/balance/policy.hpp"
#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/min_max.hpp"
#include "synod/ring/detail/shared_array.hpp"

namespace synod::inline SYNOD_ABI {

/// The order of gRPC's weighted round robin (A58, the static stride scheduler of its C++ core):
/// round after round in order of the numbers, where a backend takes part in as many rounds as its
/// weight is of the greatest. For weights that are measured (`reported_weight`) and change all the
/// time.
///
/// A weight of 0 is not known yet and counts as the mean of those that are. None counts for more
/// than ten times the mean, nor for less than a hundredth. While fewer than two backends are there,
/// or no weight is known, it is plain round robin. O(1) on average: about ten looks, but up
/// to a thousand if a few backends have nearly all the weight.
class static_stride : public plain_policy {
 public:
  struct options {
    /// Where the sequence begins, modulo 2^32. gRPC draws it; give every client its own,
    /// `random()`. A place that the sequence skips is replaced by a random one that it does not.
    std::uint64_t start = 0;
  };

  static constexpr bool zero_weight_is_unknown = true;

  explicit static_stride(options const& given) noexcept : start_(given.start) {
    sequence_.fill(static_cast<std::uint32_t>(given.start));
  }

  bool reserve(std::uint32_t backends) noexcept {
    auto strides = detail::shared_array<std::uint16_t>::allocate(backends);
    if (!strides) return false;
    strides_ = std::move(strides);
    return true;
  }

  void regroup(backend_group const& group, instant) noexcept {
    set_strides(group);
    if (std::exchange(begun_[group.zone], true) || start_ == 0) return;
    // Walking on from a skipped place would favour the backends that follow long gaps.
    std::uint32_t& sequence = sequence_[group.zone];
    splitmix64 random{start_};
    while (!is_picked(group, sequence)) sequence = static_cast<std::uint32_t>(random());
  }

  std::uint32_t pick(backend_group const& group, instant, splitmix64&) noexcept {
    for (;;) {
      std::uint32_t const sequence = sequence_[group.zone]++;
      if (is_picked(group, sequence)) return group.numbers[sequence % group.size];
    }
  }

 private:
  static constexpr std::uint16_t full = 65535;

  void set_strides(backend_group const& group) noexcept {
    // Floats and doubles as gRPC has them: the rounding is part of the order.
    double sum = 0;
    float greatest = 0;
    std::uint32_t known = 0;
    auto const weight = [&](std::uint32_t i) {
      return static_cast<float>(group.backends[group.numbers[i]].weight);
    };
    for (std::uint32_t i = 0; i < group.size; ++i) {
      sum += static_cast<double>(weight(i));
      greatest = detail::max(greatest, weight(i));
      known += weight(i) > 0 ? 1 : 0;
    }
    std::uint16_t* const strides = strides_.data() + group.first;
    if (known == 0 || group.size == 1) {
      for (std::uint32_t i = 0; i < group.size; ++i) strides[i] = full;
      return;
    }
    double const mean = sum / known;
    if (static_cast<double>(greatest) / mean > 10) greatest = static_cast<float>(10 * mean);
    double const scale = static_cast<double>(static_cast<float>(full) / greatest);
    std::uint16_t const unknown = whole(scale * mean);
    std::uint16_t const least = detail::max<std::uint16_t>(1, whole(unknown * 0.01));
    for (std::uint32_t i = 0; i < group.size; ++i) {
      double const capped = static_cast<double>(detail::min(weight(i), greatest));
      strides[i] = weight(i) > 0 ? detail::max(whole(capped * scale), least) : unknown;
    }
  }

  bool is_picked(backend_group const& group, std::uint32_t sequence) const noexcept {
    std::uint32_t const place = sequence % group.size;
    std::uint64_t const round = sequence / group.size;
    std::uint64_t const stride = strides_[group.first + place];
    // The offset keeps neighbours of equal weight from sitting out the same rounds.
    std::uint64_t const offset = std::uint64_t{place} * (full / 2);
    return (stride * round + offset) % full >= full - stride;
  }

  // Half away from zero; never above what fits, nor below 0.
  static std::uint16_t whole(double x) noexcept {
    return static_cast<std::uint16_t>(detail::min(65535L, SYNOD_STD(lround)(x)));
  }

  detail::shared_array<std::uint16_t> strides_;  // of all groups
  std::array<std::uint32_t, max_backend_zones> sequence_;
  std::array<bool, max_backend_zones> begun_{};
  std::uint64_t start_;
};

}  // namespace synod::inline SYNOD_ABI
