// SPDX-License-Identifier: BSL-1.0
// What the methods need from the node. Everything runs on the loop.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>

#include "apps/etcd/machine.hpp"
#include "apps/etcd/rpc.hpp"
#include "synod/service/replicated.hpp"

namespace synod_etcd {

/// Each has a flag of the same name.
struct member_settings {
  std::uint32_t request_timeout_ms = 7000;
  std::uint32_t max_request_bytes = 1536 * 1024;
  std::uint32_t max_txn_ops = 128;
  std::uint32_t max_response_mib = 256;
  std::uint32_t max_watches = 100'000;  ///< on this member
  std::uint32_t watch_progress_ms = 600'000;
};

/// Callbacks run later, and may call any member. Only once the node has stopped does a failed
/// call's callback run immediately.
class member {
 public:
  using clock = std::chrono::steady_clock;

  virtual member_settings const& settings() const = 0;

  /// Executes commands exactly once, across leader changes, within the request timeout.
  virtual synod::replicated<machine>& calls() = 0;
  /// `calls().submit` within the deadline of `from`. When `then` receives a response, the local
  /// state includes the command, and possibly later ones.
  template <class Call, class Then>
  void submit(rpc const& from, Call const& call, Then&& then) {
    clock::duration left = std::chrono::milliseconds{settings().request_timeout_ms};
    if (auto const until = from.deadline()) left = std::min(left, *until - clock::now());
    calls().within(left).submit(call, std::forward<Then>(then));
  }
  /// Calls `then(done)` once the local state includes every write acknowledged before this call,
  /// or `then` with the failure. Concurrent callers share one round trip.
  virtual void linearize(std::function<void(synod::call_status)> then) = 0;

  /// The local state. Do not keep references: installing a snapshot replaces it.
  virtual synod::coordination::store_machine const& store() const = 0;
  virtual synod::lease_table const& leases() const = 0;
  /// The replicated clock that lease deadlines refer to, as of the last applied entry.
  virtual synod::instant log_time() const = 0;
  /// Adds a permanent listener, called after each batch of applied entries or installed snapshot.
  virtual void on_applied(std::function<void()> listener) = 0;

  /// Calls `then` once, unless the node stops first. With no delay, after the pending I/O.
  virtual void after(clock::duration delay, std::function<void()> then) = 0;

  virtual std::uint64_t id() const = 0;
  virtual std::uint64_t cluster_id() const = 0;
  virtual std::uint64_t term() const = 0;
  /// 0: none is known.
  virtual std::uint64_t leader() const = 0;

  std::int64_t revision() const { return store().data.revision(); }
  /// Fills a ResponseHeader.
  template <class Header>
  void fill(Header& header, std::int64_t at_revision) const {
    header.set_cluster_id(cluster_id());
    header.set_member_id(id());
    header.set_revision(at_revision);
    header.set_raft_term(term());
  }
  template <class Header>
  void fill(Header& header) const {
    fill(header, revision());
  }

 protected:
  ~member() = default;
};

void add_kv(routes& to, member& node);
void add_watch(routes& to, member& node);
void add_lease(routes& to, member& node);

}  // namespace synod_etcd
