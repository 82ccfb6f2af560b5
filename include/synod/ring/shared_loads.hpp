// SPDX-License-Identifier: BSL-1.0
// Bounded loads for several threads, with places that release themselves (docs/placements.md).
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstdint>
#include <mutex>
#include <source_location>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/temporaries.hpp"
#include "synod/base/result.hpp"
#include "synod/ring/bounded.hpp"
#include "synod/ring/detail/any_placement.hpp"
#include "synod/ring/detail/shared_object.hpp"

namespace synod::inline SYNOD_ABI {

/// A `bounded_loads` behind a mutex: it makes the same assignments, and any thread may call any
/// member. Copies share their counts. Only `make` and `change` allocate, and no node of a
/// `typed_ring` is destroyed under the mutex.
template <detail::any_placement Placement, class Overflow = linear_walk>
class shared_loads {
  struct state {
    std::mutex mutex;
    bounded_loads<Placement, Overflow> loads;
    // A copy of `loads.placement()` that places keep alive, and its owner.
    Placement const* ring = nullptr;
    detail::shared_object ring_owner;
  };

 public:
  using placement_type = Placement;
  using name_type = typename bounded_loads<Placement, Overflow>::name_type;

  /// Counts one item on a node until it is destroyed or released. It may move to another thread,
  /// and may outlive the `shared_loads`.
  class [[nodiscard]] place {
   public:
    using synod_is_guard = void;

    place() = default;
    place(place&& other) noexcept : held_(std::exchange(other.held_, {})) {}
    place& operator=(place&& other) noexcept {
      place taken{std::move(other)};
      std::swap(held_, taken.held_);
      return *this;
    }
    place(place const&) = delete;
    place& operator=(place const&) = delete;
    ~place() {
      if (held_.shared == nullptr) return;
      std::scoped_lock const lock(held_.shared->mutex);
      held_.shared->loads.release(std::move(held_.counted));
    }

    /// False if no node was open, and after a release or move.
    explicit operator bool() const& noexcept { return held_.shared != nullptr; }
    explicit operator bool() const&& SYNOD_NAME_THE_GUARD;

    /// The node's name; for a `typed_ring`, the user's node. It stays valid while the place is
    /// held, even if `change` removes the node. An empty place is a contract violation.
    [[nodiscard]] detail::node_reference<Placement> node(
        std::source_location by = std::source_location::current()) const& noexcept {
      SYNOD_EXPECTS_OF(by, held_.shared != nullptr, "shared_loads: this place is empty");
      return detail::node_at(*held_.ring, held_.index);
    }
    detail::node_reference<Placement> node() const&& SYNOD_NAME_THE_GUARD;

    /// Ends the item early, and leaves the place empty.
    void release() noexcept { *this = place{}; }

   private:
    friend shared_loads;

    struct holding {
      state* shared = nullptr;
      Placement const* ring = nullptr;
      std::uint32_t index = no_node;
      load_place counted;
      detail::shared_object shared_owner;
      detail::shared_object ring_owner;
    };
    explicit place(holding&& held) noexcept : held_(std::move(held)) {}

    holding held_;
  };

  /// Errors: `exhausted`.
  static result<shared_loads> make(Placement const& placement, load_factor factor = {}) noexcept {
    auto loads = bounded_loads<Placement, Overflow>::make(placement, factor);
    if (!loads) return loads.error();
    shared_loads made;
    made.shared_ = made.owner_.template emplace<state>();
    if (made.shared_ == nullptr) return detail::ring_out_of_memory;
    made.shared_->loads = std::move(loads).value();
    made.shared_->ring = made.shared_->ring_owner.hold(placement);
    if (made.shared_->ring == nullptr) return detail::ring_out_of_memory;
    return made;
  }

  /// Moving copies, so that every object stays usable.
  shared_loads(shared_loads const&) = default;
  shared_loads& operator=(shared_loads const&) = default;
  ~shared_loads() = default;

  /// A place on the key's owner, or on the node that `Overflow` finds if the owner is full or
  /// closed. It is empty if no node is open.
  template <detail::key_for<Placement> Key>
  place assign(Key const& key) const noexcept {
    static_assert(sizeof(detail::key_check<detail::untyped_t<Placement>, Key>) != 0);
    return assign_hash(Placement::hash_of(key));
  }
  place assign_hash(std::uint64_t hash) const noexcept {
    std::scoped_lock const lock(shared_->mutex);
    load_place counted = shared_->loads.assign_hash(hash);
    if (counted.empty()) return {};
    std::uint32_t const index = shared_->loads.index_of(counted);
    return place{{shared_, shared_->ring, index, std::move(counted), owner_, shared_->ring_owner}};
  }

  /// As `bounded_loads::change`: remaining nodes keep their counts. Errors: `exhausted`.
  error change(Placement const& next) const noexcept {
    detail::shared_object owner;  // then that of the old ring, which is dropped after the lock
    Placement const* const ring = owner.hold(next);
    if (ring == nullptr) return detail::ring_out_of_memory;
    std::scoped_lock const lock(shared_->mutex);
    if (error const wrong = shared_->loads.change(next); wrong.code != errc::ok) return wrong;
    shared_->ring = ring;
    std::swap(shared_->ring_owner, owner);
    return {};
  }

  /// Stops or resumes assignments to a node. Returns false if no node has this name. It takes a
  /// name, because another thread may change the indices.
  bool set_open(detail::given_name<name_type> name,
                bool open) const noexcept {  // NOLINT(*-nodiscard)
    std::scoped_lock const lock(shared_->mutex);
    std::uint32_t const index = shared_->ring->index_of(name_type{name});
    if (index != no_node) shared_->loads.set_open(index, open);
    return index != no_node;
  }

  [[nodiscard]] Placement placement() const noexcept {
    std::scoped_lock const lock(shared_->mutex);
    return *shared_->ring;
  }
  /// The items on all current nodes, and on one; 0 for an unknown name.
  [[nodiscard]] std::uint64_t items() const noexcept {
    std::scoped_lock const lock(shared_->mutex);
    return shared_->loads.items();
  }
  [[nodiscard]] std::uint64_t items_on(detail::given_name<name_type> name) const noexcept {
    std::scoped_lock const lock(shared_->mutex);
    std::uint32_t const index = shared_->ring->index_of(name_type{name});
    return index == no_node ? 0 : shared_->loads.items_on(index);
  }

 private:
  shared_loads() = default;

  state* shared_ = nullptr;
  detail::shared_object owner_;
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
