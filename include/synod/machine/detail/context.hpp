// SPDX-License-Identifier: BSL-1.0
// Where, when and for whom a command is applied.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI {

/// A client's claim on replicated state, which ends unless it is renewed (lease_table.hpp). Never
/// 0.
using lease_id = strong<struct lease_tag>;

/// What a blocked query waits for: a number, or a view of a string.
struct wake_key {
  char const* text = nullptr;  ///< null for a number
  std::uint64_t value = 0;     ///< the number, or the length of the text

  template <std::integral Number>
  constexpr wake_key(Number number) noexcept : value(static_cast<std::uint64_t>(number)) {}
  template <class Tag>
  constexpr wake_key(strong<Tag> id) noexcept : value(id.value) {}
  constexpr wake_key(char const* literal) noexcept : text(literal) {
    while (text[value] != 0) ++value;
  }
  template <class Text, class = typename Text::traits_type>
  constexpr wake_key(Text const& all) noexcept
      : text(all.empty() ? "" : all.data()), value(all.size()) {}
};

namespace detail {

/// The space in which transactions wait for their locks.
inline constexpr wake_key lock_tickets{UINT64_MAX - 1};

class wake_sink {
 public:
  // A sink observes either commands or queries.
  virtual void wake(wake_key /*space*/, wake_key /*key*/) noexcept {}
  virtual void wait_on(wake_key /*space*/, wake_key /*key*/) noexcept {}
  virtual void wait_on_range(wake_key /*space*/, wake_key /*first*/, wake_key /*end*/) noexcept {}

 protected:
  ~wake_sink() = default;
};
struct lease_lookup {
  void const* table;
  bool (*contains)(void const* table, lease_id);
  instant (*stop_renewals)(void const* table, lease_id) = nullptr;  // only for commands
  std::uint64_t (*owner_of)(void const* table, lease_id) = nullptr;
  duration (*ttl_of)(void const* table, lease_id) = nullptr;
};

// Set only while a machine executes. They are not members of `context`, because machines may store
// and encode a context, and queries have none.
SYNOD_SHARED inline thread_local wake_sink* current_wake_sink = nullptr;
SYNOD_SHARED inline thread_local lease_lookup const* current_leases = nullptr;
/// Zero if the lease has ended, or a test calls `apply` directly.
inline duration ttl_of(lease_id id) {
  return current_leases != nullptr ? current_leases->ttl_of(current_leases->table, id) : duration{};
}
/// Where a query that is woken can resume: nothing that it waits for changed before `position`.
struct wake_mark {
  void const* source = nullptr;  ///< the object that defines the position; null: none
  std::int64_t position = 0;
};
// Set by a machine while it wakes keys, and by the replica while it reruns a woken query.
SYNOD_SHARED inline thread_local wake_mark current_wake_mark;
// Whether all nodes apply the current command by the rules of `history_version`.
SYNOD_SHARED inline thread_local bool has_history_rules = false;

}  // namespace detail

/// What a command may depend on beside itself and the machine's state; the same on all nodes.
struct context {
  /// Of the command in the log, plus the offset of the `era`. It only grows, so it serves as a
  /// fencing token.
  log_index index;
  instant now;        ///< replicated time: a leader's clock, never going back
  log_index session;  ///< who asks; 0: nobody with a session
  /// Of the machine: the highest that the programs of all nodes know (docs/upgrading.md).
  std::uint32_t version = 0;

  /// Reruns the queries that `wait_on` this key. `space` keeps the keys of different parts apart.
  void wake(wake_key space, wake_key key) const noexcept {
    if (detail::current_wake_sink != nullptr) detail::current_wake_sink->wake(space, key);
  }
  void wake(wake_key key) const noexcept { wake("", key); }
  /// Whether the lease is in the machine's `lease_table`. True of every nonzero ID when a test
  /// calls `apply` directly.
  bool has_lease(lease_id id) const {
    detail::lease_lookup const* const all = detail::current_leases;
    return all != nullptr ? all->contains(all->table, id) : id != lease_id{};
  }
};

}  // namespace synod::inline SYNOD_ABI
