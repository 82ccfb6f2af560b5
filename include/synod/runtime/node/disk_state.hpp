// SPDX-License-Identifier: BSL-1.0
// What a node does differently for a state machine on disk. Only programs that have such a machine
// compile the implementation, in disk_host.hpp.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/error.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/log.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/runtime/node/snapshot_worker.hpp"

namespace synod::inline SYNOD_ABI {
class any_log;
}  // namespace synod::inline SYNOD_ABI

namespace synod::inline SYNOD_ABI::runtime {

/// The log's snapshot of such a machine is usually a stub, which has the sessions and leaves the
/// rest in the database. A full snapshot is taken only for a follower or a backup.
class disk_state : public std::enable_shared_from_this<disk_state> {
 public:
  using sessions = machine::sessions<any_machine>;
  using worker = runtime::snapshot_worker;
  using target = runtime::snapshot_target<sessions>;

  /// Runs a step of the database's thread later. `is_bulk`: it loads a snapshot.
  using scheduler = std::function<void(std::function<void()> step, bool is_bulk)>;

  virtual ~disk_state() = default;

  /// Whether the replica will hash its state after this entry.
  std::function<bool(std::span<std::byte const>)> needs_view;

  /// Opens the database in a new thread, unless there is a `simulation`. That thread calls `wake`
  /// when the replica should be polled. Call `drain` next.
  virtual void open(std::function<void()> wake, scheduler simulation) = 0;
  /// At startup: replaces `state` by what the database has, and returns its index; 0 if it is new.
  /// `max_log_bytes` may accumulate behind a snapshot that is being sent.
  virtual result<log_index> resume(sessions& state, any_log& log, std::uint64_t max_log_bytes,
                                   std::size_t response_bytes) = 0;
  /// Wraps the driver's worker, which may be null.
  virtual std::unique_ptr<worker> make_worker(
      target& replica, std::function<std::unique_ptr<worker>(target&)> const& make_inner) = 0;

  // --- entries and queries ---

  /// Passes entries on to the database. Returns how far the replica can apply their outcomes.
  virtual log_index executed(log_index committed) noexcept = 0;
  /// Blocks until the database has nothing left to do.
  virtual error drain() = 0;
  /// Whether some have been passed on, and not applied.
  virtual bool has_entries() const noexcept = 0;
  /// Whether some were left when the last outcomes arrived.
  virtual bool is_behind() const noexcept = 0;
  /// What the database took for the command that is being applied.
  virtual duration cost_of_next() const noexcept = 0;
  /// After each entry. Returns its cost.
  virtual duration applied(log_index index, std::size_t bytes, sessions const& state) noexcept = 0;
  /// Whether the machine can be frozen at the entry that was just applied.
  virtual bool has_view() const noexcept = 0;

  /// How many may run at a time.
  virtual std::size_t max_queries() const noexcept = 0;
  /// A recent average.
  virtual duration query_cost() const noexcept = 0;
  /// False while a snapshot is being loaded.
  virtual bool start_query(std::span<std::byte const> question) = 0;
  /// If true, the machine's next `query` gives the answer to the oldest that was started.
  virtual bool take_answer() noexcept = 0;

  /// Asks `allowed_when_full`. True if all verdicts can be taken; otherwise repeat it later.
  virtual bool judge(std::span<std::span<std::byte const> const> commands) = 0;
  /// The next `judge` asks again.
  virtual bool take_verdict(std::span<std::byte const> command) = 0;
  /// There is room again, so retries will not take theirs.
  virtual void forget_verdicts() noexcept = 0;

  // --- turns ---

  /// At the end of each turn. After an error the node must stop.
  virtual error settle(instant now) noexcept = 0;
  /// Empty unless a call of the database hangs.
  virtual std::string unready() const = 0;
  /// A line for the node's log; usually empty.
  virtual std::string take_news() = 0;
  /// The same for a warning: a query has thrown.
  virtual std::string take_warning() = 0;
  /// On the database's volume.
  virtual std::optional<std::uint64_t> available_bytes() const noexcept = 0;
  virtual std::optional<instant> next_deadline() const noexcept = 0;
  virtual bool needs_worker() noexcept = 0;
  /// Whether the leader should log any entry: some logs take only one snapshot for each index.
  virtual bool take_need_for_entry() noexcept = 0;

  /// Whether the log's snapshot is a full one. If not, one will be taken.
  virtual bool request_full_snapshot() noexcept = 0;
  /// Of the full snapshot, as it is sent.
  virtual void on_chunk(snapshot_chunk const& chunk) noexcept = 0;
  /// Whether commands have outrun a full snapshot that is being written or sent.
  virtual bool holds_proposals() const noexcept = 0;
  /// Whether it holds them for a scan that has stopped advancing, or the database hangs.
  virtual bool is_stalled() const noexcept = 0;
  /// Whether a full snapshot is wanted, and neither it nor the applied index advances.
  virtual bool is_full_overdue() const noexcept = 0;
  /// While set, no stub is taken.
  virtual void pin_snapshot(bool is_pinned) noexcept = 0;
  /// Likewise, for a limited time: a follower has a part of the full snapshot.
  virtual void set_open_transfer(bool is_open) noexcept = 0;

  /// Makes scans and the database's backlog end soon.
  virtual void cancel_work() noexcept = 0;
  /// Destroys the user's machine. No worker or view is left.
  virtual void close() noexcept = 0;
};

template <class Sessions>
concept may_be_on_disk = requires(Sessions const& state) {
  { state.inner().disk() } -> std::same_as<disk_state*>;
};

/// Null for a machine in memory.
template <class Sessions>
disk_state* disk_of([[maybe_unused]] Sessions const& state) noexcept {
  if constexpr (may_be_on_disk<Sessions>) return state.inner().disk();
  return nullptr;
}

}  // namespace synod::inline SYNOD_ABI::runtime
