// SPDX-License-Identifier: BSL-1.0
// Lookups in many threads while others publish the next ring, for any placement.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <concepts>
#include <cstddef>
#include <memory>
#include <source_location>
#include <string_view>
#include <type_traits>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/hash/detail/policy.hpp"
#include "synod/ring/detail/any_placement.hpp"
#include "synod/ring/detail/node_text.hpp"
#include "synod/ring/detail/published.hpp"
#include "synod/ring/placement.hpp"

namespace synod::inline SYNOD_ABI {

template <detail::any_placement P>
class ring_holder;
template <detail::any_placement P>
class ring_reader;

namespace detail {

/// One shared reference to a ring, which a reader and its pins count without atomics.
template <class P>
struct alignas(false_sharing_distance) local_reference {
  std::shared_ptr<P const> ring;
  std::size_t users = 1;

  void release() noexcept {
    if (--users == 0) destroy();
  }
  SYNOD_COLD SYNOD_NOINLINE void destroy() noexcept { delete this; }
};

}  // namespace detail

/// Keeps one ring alive, and with it the names, indices and replica sets that it returns. A pin
/// stays in its reader's thread; to hand the ring to another thread, copy `*pin`.
template <detail::any_placement P>
class [[nodiscard]] ring_pin {
 public:
  ring_pin(ring_pin const&) = delete;
  ring_pin& operator=(ring_pin const&) = delete;
  ~ring_pin() { reference_->release(); }

  P const& operator*() const& noexcept { return *ring_; }
  P const* operator->() const& noexcept { return ring_; }
  /// The results of a temporary pin would dangle.
  P const& operator*() const&& = delete;   // store the pin in a variable
  P const* operator->() const&& = delete;  // store the pin in a variable

 private:
  friend class ring_reader<P>;

  ring_pin(P const* ring, detail::local_reference<P>* reference) noexcept
      : ring_(ring), reference_(reference) {
    ++reference_->users;
  }

  P const* ring_;
  detail::local_reference<P>* reference_;
};

/// One thread's access to a `ring_holder`. Copies are independent, so give each thread a copy.
///
/// A lookup sees every change that completed before it, and writes no shared memory. Only the first
/// one after a change allocates and takes a lock, which guards just a pointer. A reader retains the
/// ring that it used last, and may outlive the holder.
template <detail::any_placement P>
class ring_reader {
 public:
  ring_reader(ring_reader const& other) : ring_reader(other.source_) {}
  ring_reader& operator=(ring_reader const& other) {
    if (this != &other) {
      refresh(*other.source_);
      source_ = other.source_;
    }
    return *this;
  }
  ~ring_reader() { reference_->release(); }

  /// The latest ring. Earlier pins keep theirs.
  ring_pin<P> pin() {
    P const* const ring = latest();
    return {ring, reference_};
  }

  /// A copy of the owner's name in the latest ring: a `node_text`, or the node's number. Names over
  /// 15 bytes allocate; `pin` avoids the copy. Of a `typed_ring`, a copy of the node.
  template <class Key>
    requires hashable_key<Key> || requires(Key const& key) { P::hash_of(key); }
  auto owner(Key const& key) {
    static_assert(sizeof(detail::key_check<detail::untyped_t<P>, Key>) != 0);
    P const* const ring = latest();
    return static_cast<detail::owned_name<decltype(ring->owner(key))>>(ring->owner(key));
  }

 private:
  friend class ring_holder<P>;

  explicit ring_reader(std::shared_ptr<detail::published<P> const> source)
      : source_(std::move(source)),
        reference_(new detail::local_reference<P>{source_->load()}),
        ring_(reference_->ring.get()) {}

  P const* latest() {
    if (!source_->is_latest(ring_)) refresh(*source_);
    return ring_;
  }
  SYNOD_COLD SYNOD_NOINLINE void refresh(detail::published<P> const& source) {
    std::exchange(reference_, new detail::local_reference<P>{source.load()})->release();
    ring_ = reference_->ring.get();
  }

  std::shared_ptr<detail::published<P> const> source_;
  detail::local_reference<P>* reference_;
  P const* ring_;
};

/// The current ring of a program. Thread-safe: writers take turns, and readers never wait for a
/// ring to be built. A replaced ring is freed by the last reader or pin that uses it.
template <detail::any_placement P>
class ring_holder {
 public:
  ring_holder() : ring_holder(P{}) {}
  explicit ring_holder(P const& first) : state_(std::make_shared<state>(first)) {}
  ring_holder(ring_holder const&) = delete;
  ring_holder& operator=(ring_holder const&) = delete;

  /// Make one per thread and keep it.
  ring_reader<P> reader() const { return ring_reader<P>{state_}; }
  /// A copy of the latest ring, for occasional use: this writes shared counters.
  P current() const { return *state_->load(); }

  /// Replaces the ring. To derive the next ring from the current one, use `update`.
  void publish(P const& next, std::source_location by = std::source_location::current()) {
    typename state::writer{*state_, by}.store(next);
  }

  /// Calls `change` once with the latest ring, then publishes and returns its result, with no other
  /// change in between. An error or exception publishes nothing. `change` may read this holder;
  /// writing to it is a contract violation.
  template <class Change>
    requires std::is_invocable_r_v<result<P>, Change, P const&>
  result<P> update(Change&& change, std::source_location by = std::source_location::current()) {
    typename state::writer writer{*state_, by};
    result<P> next = std::forward<Change>(change)(*state_->load());
    if (next) writer.store(*next);
    return next;
  }

 private:
  using state = detail::published<P>;

  std::shared_ptr<state> state_;
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
