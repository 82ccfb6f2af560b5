// SPDX-License-Identifier: BSL-1.0
// Decides what a backup must contain, and reads that from a live log in small steps.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/runtime/calls/outstanding_calls.hpp"
#include "synod/runtime/node/disk_state.hpp"
#include "synod/runtime/node/node_list.hpp"
#include "synod/service/detail/any_log.hpp"
#include "synod/service/detail/metrics.hpp"
#include "synod/service/detail/recovery_notes.hpp"
#include "synod/store/detail/backup_format.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Whether the log begins with entries that a restore would replay from its own initial state, and
/// that a snapshot is about to replace. A database has no initial state.
template <class Sessions>
bool is_replay_unrecorded([[maybe_unused]] Sessions const& state,
                          [[maybe_unused]] any_log const& log) noexcept {
  if constexpr (saveable<Sessions>) {
    log_index const last = Sessions::history_access::last_unrepeatable(state);
    return log.base().index < last && runtime::disk_of(state) == nullptr &&
           state.synod_features().is_saveable;
  }
  return false;
}

/// Finds an index above every write acknowledged so far, at any node. It opens a short session,
/// whose ID gives its log index. For a final backup, it logs the seal instead.
class backup_barrier final : private reply_handler {
 public:
  /// Not while an earlier one `is_pending`.
  void start(outstanding_calls& calls, std::uint64_t order, instant deadline,
             service_metrics const& now, bool is_final = false) {
    *this = {};
    is_final_ = is_final;
    is_pending_ = true;
    leader_ = now.who_leads;
    machine::session_open const open{milliseconds(1)};
    std::vector<std::byte> bytes(encoded_size(open) + 1);
    bytes.resize(machine::encode_command(open, bytes).value());
    if (is_final) bytes = {machine::detail::seal_verb, std::byte{1}};
    calls.add(
        {.how = delivery::entry_at_least_once, .until = deadline, .order = order, .handler = this},
        bytes);
  }
  bool is_pending() const noexcept { return is_pending_; }
  /// Why this node cannot be copied yet; null once it has applied all acknowledged writes.
  template <class Sessions>
  char const* obstacle(service_metrics const& now, Sessions const& state,
                       any_log const& log) const noexcept {
    using history = typename Sessions::history_access;
    std::uint64_t const index_offset = history::of(state).index_offset;
    if (!index_) return "no leader with a quorum responded in time";
    if (is_replay_unrecorded(state, log))
      return "the snapshot that follows a recovery or an upgrade is not saved yet";
    if (is_final_ && !history::of(state).is_sealed) return "this node has not applied the seal";
    if (*index_ != log_index{})
      return now.applied.value + index_offset < index_->value ? "this node is too far behind"
                                                              : nullptr;
    bool const applied_it =
        leader_.leads && now.who_leads.leads && leader_.ballot == now.who_leads.ballot;
    return applied_it ? nullptr : "no session is free; take the backup at the leader";
  }

 private:
  void on_reply(outstanding_call const&, call_status status,
                std::span<std::byte const> answer) noexcept override {
    is_pending_ = false;
    auto const response = decode<machine::session_response>(answer);
    if (status == call_status::done && response) index_ = response->session;
  }

  leadership leader_;
  std::optional<log_index> index_;  // 0: committed, but the session was rejected
  bool is_pending_ = false;
  bool is_final_ = false;
};

/// The frames of a backup: the log's snapshot, the applied entries after it, and a trailer.
class backup_source {
 public:
  backup_source(any_log const& log, service_metrics const& now, node_list const& nodes,
                std::string const& program, std::uint64_t era_bound = 0)
      : log_(log), trailer_(synod::detail::backup_trailer(log, adapters::text_of_peers(nodes))) {
    if (auto const snapshot = log.snapshot()) {
      header_.base = snapshot->at;
      header_.snapshot_bytes = snapshot->bytes;
    }
    copied_ = header_.base.index;
    term_ = header_.base.ballot;
    applied_ = std::max(now.applied, copied_);
    header_.info = {now.cluster_id, next(applied_), log.note(protocol_note).value_or(""), 0,
                    program,        era_bound};
    bytes_ = header_.snapshot_bytes;
    if (copied_ < now.applied && log.run_at(next(copied_)))
      bytes_ += log.bytes_of(next(copied_), now.applied);
  }

  std::uint64_t estimated_bytes() const noexcept { return bytes_; }
  std::span<std::byte const> first_frame() { return encoder_.header(header_); }
  bool is_done() const noexcept {
    return offset_ == header_.snapshot_bytes && copied_ == header_.info.index;
  }
  /// Empty if a newer snapshot has replaced what was still to be read: start over.
  std::span<std::byte const> next_frame() {
    if (offset_ < header_.snapshot_bytes) return snapshot_part();
    if (copied_ < applied_) return entries();
    copied_ = header_.info.index;
    return encoder_.entries({{copied_, term_}, copied_, entry_kind::payload}, trailer_);
  }

 private:
  static constexpr std::uint64_t step_bytes = 256u << 10;

  std::span<std::byte const> snapshot_part() {
    auto const count =
        static_cast<std::uint32_t>(std::min(step_bytes, header_.snapshot_bytes - offset_));
    auto const part = log_.read_snapshot({header_.base, offset_, count, header_.snapshot_bytes});
    if (!part) return {};
    offset_ += count;
    return encoder_.snapshot_part(*part);
  }
  // Configurations become no-ops: the restored cluster has other members.
  std::span<std::byte const> entries() {
    auto run = log_.run_at(next(copied_));
    if (!run) return {};
    run->first.index = next(copied_);
    run->last = std::min(run->last, applied_);
    std::optional<payload> framed = payload{};
    if (run->kind == entry_kind::payload) {
      run->last = log_.fits(run->first.index, run->last, step_bytes);
      framed = log_.read(*run);
    } else {
      run->last = std::min(run->last, log_index{copied_.value + synod::detail::max_backup_no_ops});
    }
    if (!framed) return {};
    copied_ = run->last;
    term_ = run->first.ballot;
    return encoder_.entries(*run, framed->bytes);
  }

  any_log const& log_;
  std::vector<std::byte> trailer_;
  synod::detail::backup_header header_;
  synod::detail::backup_encoder encoder_;
  std::uint64_t bytes_ = 0;
  std::uint64_t offset_ = 0;  // in the snapshot
  log_index applied_;
  log_index copied_;
  ballot term_;  // of that entry
};

}  // namespace synod::inline SYNOD_ABI::runtime
