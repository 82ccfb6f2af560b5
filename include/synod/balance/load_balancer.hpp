// SPDX-License-Identifier: BSL-1.0
// Picks a backend for each request, by a policy, among those that are there and healthy.
// Its names are public; its path is not.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <new>
#include <span>

#include "synod/balance/backend.hpp"
#include "synod/balance/detail/backend_pool.hpp"
#include "synod/balance/detail/pool_owner.hpp"
#include "synod/balance/policy.hpp"
#include "synod/balance/zone_load.hpp"
#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/call_permit.hpp"
#include "synod/base/detail/min_max.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/resilience/outlier_detector.hpp"

namespace synod::inline SYNOD_ABI {

struct load_balancer_options {
  /// Room for so many backends; at least for those that are there from the start.
  std::uint32_t capacity = 0;
  zone_rules zones{};
  /// Who fails more than the others gets nothing for a while (`outlier_detector`).
  /// Off with `{.consecutive_failures = 0, .minimum_hosts = 0}`.
  outlier_options outliers{};
};

/// Backends and who gets the next request. A backend is a small number, for tables of the caller's
/// own (of addresses, of connections): those given to `make` are 0, 1, 2 ..., one that comes later
/// gets the lowest free number. Requests go to the nearest zone that can take them (`zone_rules`),
/// and in it to whom `Policy` picks.
///
/// Only `make` and `reserve` allocate; nothing throws. One thread at a time: it counts what is
/// there now, so that each thread or loop has one of its own, as in Envoy. After a change the next
/// pick is O(capacity), however many backends came or went. What is moved from has no backends and
/// no room; permits stay good.
template <balancing_policy Policy>
class load_balancer {
  using pool = detail::backend_pool<Policy>;

 public:
  using policy_type = Policy;
  using policy_options = typename Policy::options;
  using permit = call_permit<pool>;

  /// Of these backends, or of none yet. Errors: a weight or zone out of range (`bad_input`, with
  /// the index of the backend), options out of range (`bad_option`), more than `max_backends`
  /// (`too_large`), no memory (`exhausted`).
  static result<load_balancer> make(std::span<backend_options const> backends,
                                    policy_options const& policy = {},
                                    load_balancer_options const& options = {}) noexcept {
    if (error const wrong = Policy::check(policy); wrong.code != errc::ok) return wrong;
    for (std::size_t i = 0; i < backends.size(); ++i) {
      if (error const wrong = check(backends[i], i); wrong.code != errc::ok) return wrong;
    }
    auto const detector = detail::detector_for_balancer(options.outliers);
    if (!detector) return detector.error();
    load_balancer made{new (std::nothrow) pool(policy, options.zones, *detector)};
    error const wrong = made.reserve(detail::max<std::size_t>(backends.size(), options.capacity));
    if (wrong.code != errc::ok) return wrong;
    for (backend_options const& one : backends) made.pool_->add(one, instant{});
    return made;
  }
  static result<load_balancer> make(std::initializer_list<backend_options> backends,
                                    policy_options const& policy = {},
                                    load_balancer_options const& options = {}) noexcept {
    return make(std::span{backends.begin(), backends.size()}, policy, options);
  }

  /// A permit for a request to the backend that is next; one without a backend where there is none
  /// to pick.
  SYNOD_ALWAYS_INLINE permit pick(instant now, splitmix64& random) noexcept {
    return pool_ ? pool_->pick(now, random) : permit{};
  }
  /// For a retry or a second copy: none of those that were `tried`, as long as another one may be
  /// picked, or is only ejected. Where the policy names one of them three times, it is the least
  /// busy of the others in the nearest zone that has any, the healthy first; that is O(capacity).
  permit pick(instant now, splitmix64& random, std::span<std::uint32_t const> tried) noexcept {
    return pool_ ? pool_->pick(now, random, tried) : permit{};
  }

  /// One backend more, healthy from `now` on. Errors: as of `make`; `exhausted` where there is no
  /// room: `reserve` makes some.
  result<std::uint32_t> add(backend_options const& one, instant now) noexcept {
    if (error const wrong = check(one, 0); wrong.code != errc::ok) return wrong;
    std::uint32_t const number = pool_ ? pool_->add(one, detail::max(now, instant{1})) : no_backend;
    if (number == no_backend)
      return error{errc::exhausted, "load balancer: capacity exhausted; call reserve", 0};
    return number;
  }

  /// A backend is no longer there. Its number is free for another one; requests that it still has
  /// do not count for that. Errors here and below: `unknown`, with the number.
  error remove(std::uint32_t backend) noexcept {
    return known(pool_ && pool_->remove(backend), backend);
  }

  /// Whether it may be picked. One that turns healthy begins its slow start; one that is told to be
  /// what it is does not.
  error set_health(std::uint32_t backend, backend_health health, instant now) noexcept {
    return known(pool_ && pool_->set_health(backend, health, now), backend);
  }

  /// Ends an ejection from before `now` ahead of its time: you have seen that its cause is gone.
  error uneject(std::uint32_t backend, instant now) noexcept {
    return known(pool_ && pool_->uneject(backend, now, now), backend);
  }

  /// Errors: also a weight out of range (`bad_input`).
  error set_weight(std::uint32_t backend, double weight) noexcept {
    if (error const wrong = check({weight}, backend); wrong.code != errc::ok) return wrong;
    return known(pool_ && pool_->set_weight(backend, weight), backend);
  }

  /// Room for so many backends in all; it never gets less. O(capacity). Errors: `too_large`,
  /// `exhausted`; nothing has changed then.
  error reserve(std::size_t capacity) noexcept {
    if (capacity > max_backends)
      return {errc::too_large, "load balancer: more than 2^24 backends", 0};
    if (!pool_) return out_of_memory;
    return pool_->reserve(static_cast<std::uint32_t>(capacity));
  }

  /// How many backends are there, and for how many there is room.
  std::uint32_t size() const noexcept { return pool_ ? pool_->size() : 0; }
  std::uint32_t capacity() const noexcept { return pool_ ? pool_->capacity() : 0; }
  /// What is known of a backend; its `life` is 0 where there is none of that number.
  backend_state state_of(std::uint32_t backend) const noexcept {
    return pool_ ? pool_->state_of(backend) : backend_state{};
  }
  /// The part of all requests that a zone gets, and whether it is in a panic.
  zone_load load_of_zone(std::uint32_t zone, instant now) noexcept {
    return pool_ ? pool_->load_of(zone, now) : zone_load{};
  }

 private:
  static constexpr error out_of_memory{errc::exhausted, "load balancer: out of memory", 0};

  explicit load_balancer(pool* made) noexcept : pool_(made) {}

  static error check(backend_options const& one, std::uint64_t place) noexcept {
    bool const unknown = Policy::zero_weight_is_unknown && one.weight == 0;
    if (!is_backend_weight(one.weight) && !unknown) {
      return {errc::bad_input, "load balancer: the weight must be between 1e-9 and 1e9", place};
    }
    if (one.zone >= max_backend_zones) {
      return {errc::bad_input, "load balancer: the zone must be at most 15", place};
    }
    return {};
  }
  static error known(bool done, std::uint32_t backend) noexcept {
    if (done) return {};
    return {errc::unknown, "load balancer: no such backend", backend};
  }

  detail::pool_owner<pool> pool_;
};

}  // namespace synod::inline SYNOD_ABI
