// SPDX-License-Identifier: BSL-1.0
// A load balancer whose policy is chosen when the program starts.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <variant>
#include <vector>

#include "synod/balance.hpp"

namespace synod_proxy {

enum class policy { least_request, peak_ewma, power_of_two, round_robin, random };

inline constexpr std::pair<char const*, policy> policies[] = {
    {"least-request", policy::least_request},
    {"peak-ewma", policy::peak_ewma},
    {"power-of-two", policy::power_of_two},
    {"round-robin", policy::round_robin},
    {"random", policy::random},
};

template <class... Policies>
class balancing_by {
  using pools = std::variant<synod::load_balancer<Policies>...>;

 public:
  using permit = std::variant<typename synod::load_balancer<Policies>::permit...>;

  /// Ejected backends are used only when next to none is left: most of them are dead indeed.
  template <class Policy>
  balancing_by(std::in_place_type_t<Policy>, std::size_t backends,
               synod::outlier_options const& outliers)
      : pool_(synod::load_balancer<Policy>::make(
                  std::vector<synod::backend_options>(backends), {},
                  {.zones = {.panic_percent = 1}, .outliers = outliers})
                  .value()) {}

  permit pick(synod::instant now, synod::splitmix64& random, std::span<std::uint32_t const> tried) {
    return std::visit([&](auto& pool) { return permit{pool.pick(now, random, tried)}; }, pool_);
  }
  void uneject(std::uint32_t backend, synod::instant now) {
    std::visit([&](auto& pool) { (void)pool.uneject(backend, now); }, pool_);
  }
  bool is_ejected(std::uint32_t backend) const {
    return std::visit([&](auto const& pool) { return pool.state_of(backend).ejected; }, pool_);
  }

 private:
  pools pool_;
};

using balancing = balancing_by<synod::least_request, synod::peak_ewma, synod::power_of_two,
                               synod::round_robin, synod::uniform_random>;

inline balancing make_balancing(policy which, std::size_t backends,
                                synod::outlier_options const& outliers) {
  switch (which) {
    case policy::peak_ewma: return {std::in_place_type<synod::peak_ewma>, backends, outliers};
    case policy::power_of_two: return {std::in_place_type<synod::power_of_two>, backends, outliers};
    case policy::round_robin: return {std::in_place_type<synod::round_robin>, backends, outliers};
    case policy::random: return {std::in_place_type<synod::uniform_random>, backends, outliers};
    case policy::least_request: break;
  }
  return {std::in_place_type<synod::least_request>, backends, outliers};
}

/// No backend: nobody could be picked, or it is over.
inline bool has_backend(balancing::permit const& call) {
  return std::visit([](auto const& one) { return static_cast<bool>(one); }, call);
}
inline std::uint32_t backend_of(balancing::permit const& call) {
  return std::visit([](auto const& one) { return one.backend(); }, call);
}
inline void finish(balancing::permit& call, synod::call_outcome how, synod::instant now) {
  std::visit([&](auto& one) { one.finish(how, now); }, call);
}

}  // namespace synod_proxy
