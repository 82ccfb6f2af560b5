// SPDX-License-Identifier: BSL-1.0
// Leases: claims on replicated state that end unless their client renews them.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/machine/cow_map.hpp"
#include "synod/machine/detail/era.hpp"
#include "synod/machine/detail/execution.hpp"
#include "synod/machine/detail/frozen_copy.hpp"
#include "synod/machine/detail/limit_visitor.hpp"
#include "synod/machine/fallible.hpp"
#include "synod/machine/page.hpp"
#include "synod/machine/part.hpp"
#include "synod/reflect/detail/time_types.hpp"

namespace synod::inline SYNOD_ABI {

/// Rejections: `invalid_ttl`, `too_many_leases`, `already_exists`.
struct grant_lease {
  using synod_uses_reserve = void;
  static constexpr bool allowed_when_full = true;  // consumers need one to free space
  duration ttl;
  lease_id id{};  ///< 0: the table chooses
};
/// Restarts the TTL and returns it. An ended lease never comes back: `lease_expired`.
struct renew_lease {
  static constexpr bool allowed_when_full = true;
  static constexpr bool is_renewal = true;
  lease_id id;
};
struct revoke_lease {
  static constexpr bool allowed_when_full = true;
  lease_id id;
};
struct describe_lease {
  lease_id id;
};
/// Pages of IDs with their `lease_info`.
struct list_leases {
  static constexpr bool is_administrative = true;
  std::optional<lease_id> cursor{};
};
/// The time until the lease expires. A command, because queries do not know the time.
struct remaining_ttl {
  static constexpr bool allowed_when_full = true;
  lease_id id;
};
struct lease_info {
  duration ttl;
  instant deadline;  ///< in replicated time
};

/// As a `part`, this gives leases to a machine and all its other parts:
/// - a call with a member `synod::lease_id lease` is rejected as `lease_expired` unless that lease
///   exists, and a blocked query ends with its lease;
/// - `void lease_ended(synod::context const&, synod::lease_id)` runs in the entry that ends a
/// lease.
struct lease_table {
  using lease_table_tag = void;
  using calls = synod::calls<grant_lease, renew_lease, revoke_lease, describe_lease, list_leases,
                             remaining_ttl>;
  static constexpr bool snapshot_by_copy = true;

  std::uint64_t max_leases = 1'000'000;
  duration max_ttl = seconds(9'000'000'000);
  cow_map<lease_id, lease_info> live{};
  /// By nanoseconds, then ID: whether the lease can be renewed.
  cow_map<std::pair<std::uint64_t, std::uint64_t>, bool> by_deadline{};
  std::vector<lease_id> ended{};              ///< waiting for their hooks; empty between entries
  cow_map<lease_id, std::uint64_t> owners{};  ///< their creators, where a node has identified those

  SYNOD_LAZY bool contains(lease_id id) const;
  /// 0 if the lease has none, or has ended.
  SYNOD_LAZY std::uint64_t owner_of(lease_id id) const;
  /// Zero if the lease has ended.
  SYNOD_LAZY duration ttl_of(lease_id id) const;
  bool synod_is_administrative(revoke_lease const& request, auto const& is_foreign) const {
    return is_foreign(request.id);
  }
  /// Of a lease in the table. Returns its deadline, which is then final.
  SYNOD_LAZY instant stop_renewals(lease_id id);
  /// Beyond a node's reserve, a few consumers can still get one.
  bool allowed_when_full(grant_lease const&) const noexcept { return live.size() < 4096; }
  void synod_report(auto& to) const { to.add("leases", "Live leases.", live.size()); }

  SYNOD_LAZY fallible<lease_id> apply(context const& in, grant_lease const& request);
  SYNOD_LAZY fallible<duration> apply(context const& in, renew_lease const& request);
  SYNOD_LAZY fallible<> apply(context const& in, revoke_lease const& request);
  SYNOD_LAZY fallible<lease_info> query(describe_lease const& request) const;
  SYNOD_LAZY page<std::pair<lease_id, lease_info>, lease_id> query(
      list_leases const& request) const;
  SYNOD_LAZY fallible<duration> apply(context const& in, remaining_ttl const& request);

  SYNOD_LAZY std::optional<instant> next_deadline() const;
  SYNOD_LAZY void expire(context const& in);
  /// Stops once the leases and their `work_of(id)` add up to `max_work`.
  void expire_some(context const& in, std::size_t max_work, auto const& work_of) {
    for (std::size_t work = 0; work < max_work && next_deadline() && *next_deadline() <= in.now;) {
      lease_id const id{by_deadline.begin()->first.second};
      work += 1 + work_of(id);
      end(in, id);
    }
  }

  SYNOD_LAZY void visit_limits(limit_visitor const& visit);
  /// Every lease runs for one more TTL and cannot be renewed: its client may have acquired or
  /// released anything in the lost history, and learns of that only by losing the lease.
  SYNOD_LAZY void era_began(context const& in, era const& begun);

 private:
  SYNOD_LAZY void start(lease_id id, duration ttl, instant now);
  SYNOD_LAZY void end(context const& in, lease_id id);
};

/// One machine and its leases: `synod::service<synod::with_leases<my_machine>>`.
template <class Machine>
struct with_leases {
  using calls = calls_with_parts<>;
  static constexpr bool snapshot_by_copy = detail::offers_frozen_copy<Machine>;

  part<lease_table> leases{};
  part<Machine> machine{};
};

}  // namespace synod::inline SYNOD_ABI

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/machine/detail/lease_table.ipp"
#endif

#include "synod/base/detail/restore_macros.inc"
