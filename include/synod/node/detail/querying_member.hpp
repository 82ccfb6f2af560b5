// SPDX-License-Identifier: BSL-1.0
// Adds cancellable queries and follower reads to a cluster member.
#pragma once

#include <cstddef>
#include <span>
#include <type_traits>

#include "synod/base/abi.hpp"
#include "synod/node/call_limits.hpp"
#include "synod/replica/answer.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// `Member` is `Base`, a `cluster_member`, or a class derived from it.
template <class Member, class Base>
class querying_member final : public Member {
 public:
  using Member::Member;

  /// See `replica::query_until_cancelled`.
  void query(ticket id, std::span<std::byte const> question, flow_id flow = {}) noexcept {
    if (can_read(id)) local()->query_until_cancelled(id, question, this->now(), flow);
  }
  /// Linearizable while an older leader may have responded without an index.
  void query_stale(ticket id, std::span<std::byte const> question, log_index min_index,
                   flow_id flow = {}) noexcept {
    if (!can_read(id)) return;
    using history = typename std::remove_cvref_t<decltype(local()->machine())>::history_access;
    if (!history::is_in_force(local()->machine())) return query(id, question, flow);
    local()->query_stale(id, question, min_index, this->now(), flow);
  }
  /// For clients that cannot cancel.
  void timed_query(ticket id, std::span<std::byte const> question) noexcept {
    if (can_read(id)) local()->query(id, question, this->now());
  }
  void read_barrier(ticket id) noexcept {
    if (can_read(id)) local()->read_barrier(id, this->now());
  }
  bool cancel_query(ticket id) noexcept {
    if (this->is_running()) local()->cancel_query(id);
    return true;
  }
  /// Call this in every turn.
  void follow_protocol() noexcept {
    if (local()) local()->set_follower_reads(this->protocol() >= held_queries_version);
  }

 private:
  auto& local() noexcept { return this->Base::replica_; }
  bool can_read(ticket id) noexcept {
    if (!local()) this->Base::owner_.on_answer(id, refused(refusal::stopped));
    return local().has_value();
  }
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail
