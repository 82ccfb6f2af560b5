// SPDX-License-Identifier: BSL-1.0
// The same key to the same backend, as long as that has room: consistent hashing with bounded
// loads.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <new>
#include <span>
#include <utility>

#include "synod/balance/detail/pool_owner.hpp"
#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/call_permit.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/hash/detail/policy.hpp"
#include "synod/resilience/outlier_detector.hpp"
#include "synod/ring/bounded.hpp"
#include "synod/ring/detail/shared_array.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

/// The requests of a hash balancer, and which nodes are open to them.
template <class Loads>
class alignas(64) hashed_calls : public permit_pool<hashed_calls<Loads>> {
 public:
  using ticket = load_place;

  /// `loads` has no nodes yet.
  hashed_calls(Loads&& loads, outlier_detector const& detector) noexcept
      : loads_(std::move(loads)), detector_(detector) {}

  Loads const& loads() const noexcept { return loads_; }
  bool is_ejected(std::uint32_t node) const noexcept {
    return node < hosts_.size() && hosts_[node].ejected();
  }
  void set_healthy(std::uint32_t node, bool healthy) noexcept {
    host& one = hosts_[node];
    if (std::exchange(one.healthy, healthy) == healthy || changed_) return;
    bool const was_panic = is_panic();
    std::size_t& count = one.ejected() ? ejected_ : left_;
    count = healthy ? count + 1 : count - 1;
    loads_.set_open(node, is_open(one));
    changed_ = is_panic() != was_panic;
  }
  error change(typename Loads::placement_type&& next) noexcept {
    auto kept = shared_array<host>::allocate(next.size());
    if (!kept) return ring_out_of_memory;
    for (std::uint32_t i = 0; i < next.size(); ++i) {
      std::uint32_t const old = loads_.placement().index_of(untyped(next).nodes()[i].name);
      kept[i] = old == no_node ? host{} : hosts_[old];
    }
    std::uint64_t const before = loads_.items();
    if (error const wrong = loads_.change(std::move(next)); wrong.code != errc::ok) return wrong;
    lost_ += before - loads_.items();
    hosts_ = std::move(kept);
    changed_ = true;
    return {};
  }

  std::uint64_t under_way() const noexcept { return loads_.items() + lost_; }

  call_permit<hashed_calls> pick(std::uint64_t hash) noexcept {
    if (changed_) reopen();
    ticket place = loads_.assign_hash(hash);
    if (place.empty()) return {};
    return {*this, std::move(place)};
  }
  std::uint32_t backend(ticket const& of) const noexcept { return loads_.index_of(of); }
  bool finish(ticket&& of, call_outcome how, instant now) noexcept {
    std::uint32_t const node = loads_.index_of(of);
    bool const counted = loads_.release(std::move(of));
    if (!counted) --lost_;
    if (counted && how != call_outcome::cancelled) record(hosts_[node], how, now);
    this->one_ended();
    return counted;
  }

 private:
  struct host : outlier_host {
    bool healthy = true;
  };
  std::span<host> hosts() noexcept { return {hosts_.data(), hosts_.size()}; }

  // A pick by key is told neither the time nor a generator, so both come from the end of a request.
  void record(host& one, call_outcome how, instant now) noexcept {
    splitmix64 jitter{now.ns};
    if (detector_.is_sweep_due(swept_at_, now)) [[unlikely]] {
      swept_at_ = now;
      detector_.sweep(hosts(), now, jitter);
      changed_ = true;
    }
    if (how == call_outcome::success) {
      detector_.succeeded(one);
    } else if (detector_.failed(hosts(), one, now, jitter)) {
      changed_ = true;
    }
  }

  bool is_panic() const noexcept { return left_ < ejected_; }
  bool is_open(host const& one) const noexcept {
    return one.healthy && (is_panic() || !one.ejected());
  }
  SYNOD_COLD SYNOD_NOINLINE void reopen() noexcept {
    left_ = ejected_ = 0;
    for (host const& one : hosts()) {
      if (one.healthy) ++(one.ejected() ? ejected_ : left_);
    }
    for (std::uint32_t i = 0; i < hosts_.size(); ++i) loads_.set_open(i, is_open(hosts_[i]));
    changed_ = false;
  }

  Loads loads_;
  std::uint64_t lost_ = 0;  // requests under way on nodes that left
  bool changed_ = false;    // who is open has to be decided anew
  // The healthy nodes that are not ejected, and those that are. Valid unless `changed_`.
  std::size_t left_ = 0;
  std::size_t ejected_ = 0;
  outlier_detector detector_;
  shared_array<host> hosts_;  // by the index of the node
  instant swept_at_;
};

}  // namespace detail

/// A request goes to the backend that its key belongs to by `Placement` (a ring, `jump`, `maglev`
/// ...), while that has less than its bound of all that is under way, and to another one if not:
/// the rule of `bounded_loads`, with permits and health. For caches, sessions, and whatever is warm
/// where it was last.
///
/// A backend that fails is ejected for a while (`outlier_detector`), and returns when a request
/// ends after that. While more than half of the healthy ones are ejected, all of those are used
/// (panic).
///
/// A backend is a node of the placement; its number is the index in `placement().nodes()`, good
/// until the next `change`. Only `make` and `change` allocate. One thread at a time.
template <detail::any_placement Placement, class Overflow = linear_walk>
class hash_balancer {
  using bounded = bounded_loads<Placement, Overflow>;
  using calls = detail::hashed_calls<bounded>;

 public:
  using permit = call_permit<calls>;
  /// What `->` of a temporary `result` points to.
  template <class Base>
  struct as_temporary : Base {
    using Base::Base;
    SYNOD_CALL_ON_RVALUE(placement)
  };

  /// All nodes are healthy at first. `outliers` are as in `load_balancer_options`. Errors:
  /// `bad_option`, `exhausted`.
  static result<hash_balancer> make(Placement nodes, load_factor factor = {},
                                    outlier_options const& outliers = {}) noexcept {
    auto const detector = detail::detector_for_balancer(outliers);
    if (!detector) return detector.error();
    auto loads = bounded::make(Placement{}, factor);
    if (!loads) return loads.error();
    hash_balancer made{new (std::nothrow) calls(std::move(*loads), *detector)};
    if (error const wrong = made.change(std::move(nodes)); wrong.code != errc::ok) return wrong;
    return made;
  }

  /// For a request with a key. Without a backend only where no healthy one is there.
  template <detail::key_for<Placement> Key>
  permit pick(Key const& key) noexcept {
    static_assert(sizeof(detail::key_check<detail::untyped_t<Placement>, Key>) != 0);
    return pick_hash(Placement::hash_of(key));
  }
  permit pick_hash(std::uint64_t hash) noexcept { return calls_ ? calls_->pick(hash) : permit{}; }
  /// For a request without a key: at random, by the backends' shares.
  permit pick(instant, splitmix64& random) noexcept { return pick_hash(random()); }

  /// Whether a backend gets requests. Its keys go to the others meanwhile, and come back. Errors:
  /// `unknown`. No panic overrules this: to use all again is the program's decision.
  error set_healthy(std::uint32_t backend, bool healthy) noexcept {
    if (!calls_ || backend >= placement().size()) {
      return {errc::unknown, "hash balancer: no such backend", backend};
    }
    calls_->set_healthy(backend, healthy);
    return {};
  }

  /// The nodes from now on; those of the same name keep their requests, health and ejection.
  /// Errors: `exhausted`; nothing has changed then.
  error change(Placement next) noexcept {
    return calls_ ? calls_->change(std::move(next)) : detail::ring_out_of_memory;
  }

  /// Not of what was moved from.
  Placement const& placement() const& noexcept { return calls_->loads().placement(); }
  Placement placement() const&& noexcept { return calls_->loads().placement(); }
  /// The requests that a backend has now.
  std::uint64_t active(std::uint32_t backend) const noexcept {
    return calls_->loads().items_on(backend);
  }
  /// Whether it is out for a while, since it fails more than the others.
  bool is_ejected(std::uint32_t backend) const noexcept {
    return calls_ && calls_->is_ejected(backend);
  }

 private:
  explicit hash_balancer(calls* made) noexcept : calls_(made) {}

  detail::pool_owner<calls> calls_;
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
