// SPDX-License-Identifier: BSL-1.0
// What the methods need from the node. Everything runs on the loop.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>

#include "apps/etcd/job_queue.hpp"
#include "apps/etcd/machine.hpp"
#include "apps/etcd/rpc.hpp"
#include "synod/service/replicated.hpp"

namespace synod_etcd {

/// Each has a flag of the same name.
struct member_settings {
  std::uint32_t request_timeout_ms = 7000;
  std::uint32_t max_request_bytes = 1536 * 1024;
  std::uint32_t max_txn_ops = 128;
  std::uint32_t max_response_mib = 1024;
  std::uint32_t max_watches = 1'000'000;  ///< on this member
  std::uint32_t watch_progress_ms = 600'000;
  std::uint32_t max_pending_reads = 100'000;
};

/// How far a store has come.
struct store_progress {
  std::int64_t revision = 0;
  std::int64_t compact_revision = 0;
};

template <class Response>
store_progress progress_in([[maybe_unused]] synod::reply<Response> const& reply) {
  store_progress seen;
  if constexpr (requires { &Response::revision; }) {
    if (reply.done()) seen.revision = reply->revision;
  }
  if constexpr (requires { &Response::compact_revision; }) {
    if (reply.done()) seen.compact_revision = reply->compact_revision;
  }
  return seen;
}

using completion = std::function<void(synod::call_status)>;

/// Callbacks run later, and may call any member. Only once the node has stopped does a failed
/// call's callback run immediately.
class member {
 public:
  using clock = std::chrono::steady_clock;

  virtual member_settings const& settings() const = 0;

  /// Executes commands exactly once, across leader changes, within the request timeout.
  virtual synod::replicated<machine>& calls() = 0;
  /// `calls().submit` on behalf of a client. If the response has a `revision` or
  /// `compact_revision`, the local store has reached it when `then` runs.
  template <class Call, class Then>
  void submit(rpc const& from, Call const& call, Then then) {
    using reply = synod::reply<synod::answer_of<machine, Call>>;
    if constexpr (!synod::question_of<Call, machine> && !requires { Call::allowed_when_full; }) {
      if (!state().alarms.empty())
        return after({}, [then]() mutable { then(reply{synod::call_status::over_quota}); });
    }
    calls().within(time_for(from)).submit(call, [this, done = std::move(then)](reply got) mutable {
      store_progress const needed = progress_in(got);
      if (has_reached(needed)) return done(std::move(got));
      when_reached(needed, [late = std::move(done),
                            kept = std::move(got)](synod::call_status status) mutable {
        late(status == synod::call_status::done ? std::move(kept)
                                                : reply{synod::call_status::unknown});
      });
    });
  }
  /// Calls `then(done)` once the local store includes every write acknowledged before this call,
  /// or `then` with the failure. Concurrent callers share one round trip. Does not cover leases.
  virtual void linearize(completion then) = 0;

  /// Whether the divergence alarm forbids serving the local state.
  virtual bool is_corrupt() const = 0;
  /// The local state. Do not keep references: installing a snapshot replaces it.
  virtual machine const& state() const = 0;
  synod::coordination::store_machine const& store() const { return state().store.state; }
  synod::lease_table const& leases() const { return state().leases.state; }
  /// Adds a permanent listener, called after each batch of applied entries or installed snapshot,
  /// and when `is_corrupt` changes.
  virtual void on_applied(std::function<void()> listener) = 0;

  /// Calls `then` once, unless the node stops first. With no delay, after the pending I/O.
  virtual void after(clock::duration delay, std::function<void()> then) = 0;
  virtual job_queue& background() = 0;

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

 private:
  virtual clock::duration time_for(rpc const& from) const = 0;
  virtual bool has_reached(store_progress needed) const = 0;
  virtual void when_reached(store_progress needed, completion then) = 0;
};

void add_kv(routes& to, member& node);
void add_watch(routes& to, member& node);
void add_lease(routes& to, member& node);
void add_hash(routes& to, member& node);
void add_auth(routes& to, member& node);
/// The services Lock and Election.
void add_concurrency(routes& to, member& node);

}  // namespace synod_etcd
