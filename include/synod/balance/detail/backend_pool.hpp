// SPDX-License-Identifier: BSL-1.0
// The backends of a load balancer and the requests that they have.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <utility>

#include "synod/balance/backend.hpp"
#include "synod/balance/detail/pool_owner.hpp"
#include "synod/balance/policy.hpp"
#include "synod/balance/zone_load.hpp"
#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/call_permit.hpp"
#include "synod/base/detail/error.hpp"
#include "synod/base/detail/min_max.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/resilience/outlier_detector.hpp"
#include "synod/ring/detail/shared_array.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Changes only leave a mark; the next pick groups all backends anew. So a thousand that leave at
/// once cost one pass, and nobody is picked by what held before.
template <class Policy>
class alignas(64) backend_pool : public permit_pool<backend_pool<Policy>> {
 public:
  struct ticket {
    std::uint64_t life = 0;
    instant started;
    std::uint32_t number = no_backend;
  };

  backend_pool(typename Policy::options const& options, zone_rules rules,
               outlier_detector const& detector) noexcept
      : policy_(options), rules_(rules), detector_(detector) {}

  std::uint64_t under_way() const noexcept {
    std::uint64_t all = lost_;
    for (std::uint32_t i = 0; i < capacity(); ++i) all += backends_[i].active;
    return all;
  }

  std::uint32_t size() const noexcept { return size_; }
  std::uint32_t capacity() const noexcept { return static_cast<std::uint32_t>(backends_.size()); }
  backend_state state_of(std::uint32_t number) const noexcept {
    return is_there(number) ? backends_[number] : backend_state{};
  }

  error reserve(std::uint32_t capacity) noexcept {
    if (capacity <= backends_.size()) return {};
    auto backends = shared_array<backend_state>::allocate(capacity);
    auto members = shared_array<std::uint32_t>::allocate(capacity);
    auto hosts = shared_array<outlier_host>::allocate(capacity);
    auto tried = shared_array<bool>::allocate(capacity);
    if (!backends || !members || !hosts || !tried || !policy_.reserve(capacity)) {
      return {errc::exhausted, "load balancer: out of memory", 0};
    }
    for (std::uint32_t i = 0; i < capacity; ++i) {
      backends[i] = i < backends_.size() ? backends_[i] : backend_state{};
      hosts[i] = i < hosts_.size() ? hosts_[i] : outlier_host{};
      tried[i] = false;
    }
    backends_ = std::move(backends);
    members_ = std::move(members);
    hosts_ = std::move(hosts);
    tried_ = std::move(tried);
    mark_changed();
    return {};
  }

  /// The lowest free number; `no_backend` where there is none.
  std::uint32_t add(backend_options const& one, instant now) noexcept {
    while (free_ < backends_.size() && backends_[free_].life != 0) ++free_;
    if (free_ == backends_.size()) return no_backend;
    backends_[free_] = {++lives_, one.weight, now, 0, static_cast<std::uint8_t>(one.zone)};
    ++size_;
    mark_changed();
    return free_++;
  }
  bool remove(std::uint32_t number) noexcept {
    if (!is_there(number)) return false;
    lost_ += backends_[number].active;
    backends_[number] = {};
    hosts_[number] = {};
    --size_;
    free_ = detail::min(free_, number);
    mark_changed();
    return true;
  }
  bool set_health(std::uint32_t number, backend_health health, instant now) noexcept {
    if (!is_there(number)) return false;
    backend_state& one = backends_[number];
    if (one.health == health) return true;
    if (health == backend_health::healthy) {
      one.healthy_since = detail::max(now, instant{1});
    }
    one.health = health;
    mark_changed();
    return true;
  }
  SYNOD_COLD SYNOD_NOINLINE bool uneject(std::uint32_t number, instant began,
                                         instant now) noexcept {
    if (!is_there(number)) return false;
    if (outlier_detector::uneject(hosts_[number], began, now)) follow_detector(number, now);
    return true;
  }
  bool set_weight(std::uint32_t number, double weight) noexcept {
    if (!is_there(number)) return false;
    backends_[number].weight = weight;
    mark_changed();
    return true;
  }

  zone_load load_of(std::uint32_t zone, instant now) noexcept {
    look(now);
    return zone < max_backend_zones ? loads_[zone] : zone_load{};
  }

  // Inline, since a permit that is returned through memory costs as much as the pick.
  SYNOD_ALWAYS_INLINE call_permit<backend_pool> pick(instant now, splitmix64& random) noexcept {
    backend_group const* const group = next_group(now, random);
    if (group == nullptr) return {};
    return start(policy_.pick(*group, now, random), now);
  }
  call_permit<backend_pool> pick(instant now, splitmix64& random,
                                 std::span<std::uint32_t const> tried) noexcept {
    backend_group const* const group = next_group(now, random);
    if (group == nullptr) return {};
    std::uint32_t number = no_backend;
    for (int i = 0; i < 3; ++i) {
      number = policy_.pick(*group, now, random);
      if (!is_among(tried, number)) return start(number, now);
    }
    // To ask on would not do: of two choices the worse one is never taken.
    std::uint32_t const other = best_untried(tried, random);
    return start(other != no_backend ? other : number, now);
  }
  static std::uint32_t backend(ticket const& of) noexcept { return of.number; }
  bool finish(ticket of, call_outcome how, instant now) noexcept {
    bool const counts = still_counts(of);
    if (counts) [[likely]] {
      backend_state& one = backends_[of.number];
      --one.active;
      policy_.finished(of.number, one, now - of.started, how, now);
      if (how == call_outcome::success) {
        if (one.ejected) [[unlikely]] {
          uneject(of.number, of.started, now);
        }
        detector_.succeeded(hosts_[of.number]);
      }
      if (how == call_outcome::failure) failed(of.number, now);
    } else {
      --lost_;
    }
    this->one_ended();
    return counts;
  }

 private:
  // Null where nobody may be picked.
  backend_group const* next_group(instant now, splitmix64& random) noexcept {
    if (only_ != nullptr && !detector_.is_sweep_due(swept_at_, now)) [[likely]] {
      return only_;
    }
    if (changed_ || detector_.is_sweep_due(swept_at_, now)) [[unlikely]] {
      random_ = random;
      look(now);
    }
    return zones_ <= 1 ? only_ : &groups_[draw_zone(random)];
  }
  call_permit<backend_pool> start(std::uint32_t number, instant now) noexcept {
    ++backends_[number].active;
    return {*this, {backends_[number].life, now, number}};
  }

  static bool is_among(std::span<std::uint32_t const> numbers, std::uint32_t number) noexcept {
    for (std::uint32_t const one : numbers) {
      if (one == number) return true;
    }
    return false;
  }
  void mark_tried(std::span<std::uint32_t const> numbers, bool is_tried) noexcept {
    for (std::uint32_t const number : numbers) {
      if (number < capacity()) tried_[number] = is_tried;
    }
  }
  std::uint32_t best_untried(std::span<std::uint32_t const> tried, splitmix64& random) noexcept {
    auto const is_better = [](backend_state const& a, backend_state const& b) {
      if (a.is_well() != b.is_well()) return a.is_well();
      return a.zone != b.zone ? a.zone < b.zone : a.active < b.active;
    };
    std::uint32_t best = no_backend;
    auto number = static_cast<std::uint32_t>(random.below(capacity()));  // wins among equals
    mark_tried(tried, true);
    for (std::uint32_t i = 0; i < capacity(); ++i) {
      bool const leads = best == no_backend || is_better(backends_[number], backends_[best]);
      if (leads && !tried_[number] && may_be_retried(number)) best = number;
      if (++number == capacity()) number = 0;
    }
    mark_tried(tried, false);
    return best;
  }

  bool is_there(std::uint32_t number) const noexcept {
    return number < backends_.size() && backends_[number].life != 0;
  }
  // A backend that left took its requests with it, and another one may have its number.
  bool still_counts(ticket const& of) const noexcept {
    return backends_[of.number].life == of.life;
  }

  // All that are there, for the detector. Numbers that are free have never failed.
  struct all_hosts {
    outlier_host* first;
    std::uint32_t numbers;
    std::uint32_t there;

    outlier_host* begin() const noexcept { return first; }
    outlier_host* end() const noexcept { return first + numbers; }
    std::size_t size() const noexcept { return there; }
  };
  all_hosts hosts() noexcept { return {hosts_.data(), capacity(), size_}; }

  SYNOD_COLD SYNOD_NOINLINE void failed(std::uint32_t number, instant now) noexcept {
    if (detector_.failed(hosts(), hosts_[number], now, random_)) follow_detector(number, now);
  }
  void follow_detector(std::uint32_t number, instant now) noexcept {
    backend_state& one = backends_[number];
    if (one.ejected == hosts_[number].ejected()) return;
    one.ejected = hosts_[number].ejected();
    if (!one.ejected) one.healthy_since = detail::max(now, instant{1});
    mark_changed();
  }

  void mark_changed() noexcept {
    changed_ = true;
    only_ = nullptr;
  }

  // What time and changes have brought since the last pick.
  SYNOD_COLD SYNOD_NOINLINE void look(instant now) noexcept {
    if (detector_.is_sweep_due(swept_at_, now)) {
      swept_at_ = now;
      detector_.sweep(hosts(), now, random_);
      for (std::uint32_t i = 0; i < capacity(); ++i) follow_detector(i, now);
    }
    if (changed_) regroup(now);
  }

  void regroup(instant now) noexcept {
    std::array<zone_backends, max_backend_zones> zones{};
    for (std::uint32_t i = 0; i < capacity(); ++i) {
      if (!may_panic(i)) continue;
      ++zones[backends_[i].zone].all;
      zones[backends_[i].zone].healthy += is_healthy(i) ? 1 : 0;
    }
    share_zones(zones, rules_, loads_);

    std::array<std::uint32_t, max_backend_zones> ends{};  // in `members_`, so far
    std::uint32_t first = 0;
    for (std::uint32_t zone = 0; zone < max_backend_zones; ++zone) {
      ends[zone] = first;
      if (loads_[zone].percent == 0) continue;
      first += loads_[zone].panic ? zones[zone].all : zones[zone].healthy;
    }
    for (std::uint32_t i = 0; i < capacity(); ++i) {
      std::uint32_t const zone = backends_[i].zone;
      if (loads_[zone].percent != 0 && may_be_picked(i)) members_[ends[zone]++] = i;
    }

    first = 0;
    zones_ = 0;
    for (std::uint32_t zone = 0; zone < max_backend_zones; ++zone) {
      groups_[zone] = {};
      if (loads_[zone].percent == 0) continue;
      std::uint32_t const end = ends[zone];
      groups_[zone] = {backends_.data(),  capacity(), members_.data() + first,
                       end - first,       first,      zone,
                       loads_[zone].panic};
      policy_.regroup(groups_[zone], now);
      first = end;
      only_ = ++zones_ == 1 ? &groups_[zone] : nullptr;
    }
    changed_ = false;
  }
  bool may_be_picked(std::uint32_t number) const noexcept {
    return loads_[backends_[number].zone].panic ? may_panic(number) : is_healthy(number);
  }
  // One that is only ejected may be well again, and those that were tried have just failed.
  bool may_be_retried(std::uint32_t number) const noexcept {
    backend_state const& one = backends_[number];
    return may_be_picked(number) || (one.ejected && one.health == backend_health::healthy);
  }
  bool is_healthy(std::uint32_t number) const noexcept {
    return is_there(number) && backends_[number].is_well();
  }
  bool may_panic(std::uint32_t number) const noexcept {
    return is_there(number) && backends_[number].health != backend_health::drained;
  }

  std::uint32_t draw_zone(splitmix64& random) const noexcept {
    auto drawn = static_cast<std::uint32_t>(random.below(100));
    std::uint32_t zone = 0;
    for (; drawn >= loads_[zone].percent; ++zone) drawn -= loads_[zone].percent;
    return zone;
  }

  Policy policy_;
  shared_array<backend_state> backends_;  // never shared: this is its only owner
  shared_array<std::uint32_t> members_;   // of all groups
  std::uint32_t lost_ = 0;                // requests under way on backends that left
  bool changed_ = true;
  std::uint32_t zones_ = 0;              // that get requests
  backend_group const* only_ = nullptr;  // where that is one, and nothing has changed
  std::array<backend_group, max_backend_zones> groups_{};
  std::array<zone_load, max_backend_zones> loads_{};
  zone_rules rules_;
  outlier_detector detector_;
  shared_array<outlier_host> hosts_;
  shared_array<bool> tried_;  // all false outside `best_untried`
  instant swept_at_;
  splitmix64 random_{0};  // as the caller's was when it was last looked
  std::uint32_t size_ = 0;
  std::uint32_t free_ = 0;   // none below is free
  std::uint64_t lives_ = 0;  // the last one given
};

}  // namespace synod::inline SYNOD_ABI::detail
