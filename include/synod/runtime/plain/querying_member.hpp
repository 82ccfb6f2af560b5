// SPDX-License-Identifier: BSL-1.0
// Adds cancellable queries and follower reads to a cluster member, and adapts typed calls.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <span>
#include <type_traits>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/replica/answer.hpp"
#include "synod/runtime/calls/call_adapter.hpp"
#include "synod/runtime/calls/call_limits.hpp"
#include "synod/runtime/calls/outstanding_calls.hpp"
#include "synod/runtime/calls/read_barrier.hpp"
#include "synod/runtime/node/client_guard.hpp"
#include "synod/runtime/plain/command_admission.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// `Member` is `Base`, a `cluster_member`, or a class derived from it.
template <class Member, class Base>
class querying_member final : public Member {
 public:
  using Member::Member;

  runtime::call_catalog calls;
  /// They have the leader's response to the announcement, whereas the replica may be far behind.
  outstanding_calls const* own_calls = nullptr;
  /// See `group_space::pace`.
  command_admission<typename Base::group_type>* admission = nullptr;
  /// So that the leases of calls from within the node's process have an owner too.
  bool stamps_own_calls = false;

  void propose(ticket id, payload entries, flow_id flow = {}) noexcept {
    if (!stamps_own_calls || calls.empty() || !local()) return propose_admitted(id, entries, flow);
    auto const own = client_guard::admit_own(
        entries, local()->settings().max_batch_bytes,
        [&](answer const& what) { this->Base::owner_.on_answer(id, what); });
    propose_admitted(id, own.entries, flow);
  }
  /// For entries that a `client_guard` has seen.
  void propose_admitted(ticket id, payload entries, flow_id flow) noexcept {
    std::vector<std::byte> adapted;
    bool must_wait = false;
    if constexpr (requires { local()->machine().inner().types(); }) {
      if (local() && local()->machine().inner().is_typed()) {
        auto const& typed = local()->machine().inner();
        std::size_t const max_bytes = local()->settings().max_batch_bytes -
                                      framed_bytes(1 + encoded_size(machine::session_request{}));
        runtime::call_adapter<std::remove_cvref_t<decltype(typed)>> const adapt{calls, typed,
                                                                                max_bytes};
        bool const is_early = awaits_schema();
        adapted = runtime::adapted_entries(entries, [&](auto call) {
          must_wait = must_wait || (is_early && calls.find(call) != nullptr);
          return adapt(call);
        });
      }
    }
    if (must_wait) return this->Base::owner_.on_answer(id, refused(refusal::full));
    if (!adapted.empty()) {
      entries = runtime::fitting_prefix(
          {adapted, entries.entries}, local()->settings().max_batch_bytes,
          [&](answer const& what) { this->Base::owner_.on_answer(id, what); });
    }
    if (admission != nullptr && this->is_running() && entries.entries != 0) {
      entries = admission->pace(
          id, entries, flow, [&](answer const& what) { this->Base::owner_.on_answer(id, what); });
      if (entries.entries == 0) return;
    }
    Member::propose(id, entries, flow);
  }

  /// See `replica::query_until_cancelled`.
  void query(ticket id, std::span<std::byte const> question, flow_id flow = {}) noexcept {
    if (has_read_barrier(question)) return read_barrier(id);
    if (can_read(id)) local()->query_until_cancelled(id, question, this->now(), flow);
  }
  /// Linearizable while this node may have another history than its cluster.
  void query_stale(ticket id, std::span<std::byte const> question, log_index min_index,
                   flow_id flow = {}) noexcept {
    if (!can_read(id)) return;
    if (!this->takes_part()) return query(id, question, flow);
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
  /// Replicas reject typed commands until a schema is in force. On data that was stored without
  /// one, that takes an announcement from every member.
  bool awaits_schema() const noexcept {
    if constexpr (requires { (*this)->machine().inner().types(); }) {
      return (*this)->machine().inner().is_typed() &&
             own_calls->first_response_bytes() != sizeof synod::detail::schema_response &&
             !synod::detail::schema_of((*this)->machine().inner().agreed().in_force);
    }
    return false;
  }

 private:
  auto& local() noexcept { return this->Base::replica_; }
  bool can_read(ticket id) noexcept {
    if (!local()) this->Base::owner_.on_answer(id, refused(refusal::stopped));
    return local().has_value();
  }
};

}  // namespace synod::inline SYNOD_ABI::runtime

#include "synod/base/detail/restore_macros.inc"
