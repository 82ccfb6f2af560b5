// SPDX-License-Identifier: BSL-1.0
// Presents a machine on disk as an `any_machine`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/error.hpp"
#include "synod/base/result.hpp"
#include "synod/machine/detail/failed_command.hpp"
#include "synod/reflect/detail/chunk_writer.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/runtime/disk/disk_formats.hpp"
#include "synod/runtime/disk/disk_outcome.hpp"
#include "synod/runtime/disk/guarded_database.hpp"
#include "synod/runtime/node/disk_state.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Copies share the database. Each has its own versions, limits and origin, which `save` writes as
/// a stub; a frozen copy writes a full snapshot.
///
/// A copy either calls the database, and belongs to its thread, or has a `replay`, and never
/// touches the database.
class disk_holder final : public any_machine::base {
  using bytes = std::span<std::byte const>;

 public:
  /// `calls` holds a `disk_calls`.
  disk_holder(std::shared_ptr<disk_state> owner, guarded_database& database,
              any_machine calls) noexcept
      : host(std::move(owner)), database_(database), calls_(std::move(calls)) {
    features.dates = calls_.synod_features().dates;
  }

  static disk_holder& of(any_machine const& on_disk) noexcept {
    return static_cast<disk_holder&>(on_disk.held());
  }

  std::shared_ptr<disk_state> host;  ///< null in the host's own copy
  disk_replay* replay = nullptr;
  std::uint64_t origin = 0;  ///< identifies the records that precede the log; 0: there are none

  /// In the database's thread, after each entry and after each replacement of the state.
  void record_state(disk_outcome& into, bool is_replaced = false) {
    if (database_.exchange_limits(limits(), is_replaced) || is_replaced) into.limits = limits();
    into.deadline = next_deadline();
  }
  void replay_state(disk_outcome const& from) {
    if (from.limits) limits_ = from.limits;
    deadline_ = from.deadline;
  }

  base* copy() const override { return new disk_holder(*this); }
  disk_state* disk() const noexcept override { return host.get(); }
  std::optional<std::uint64_t> state_bytes() const noexcept override {
    return database_.size_bytes.load();
  }

  // --- calls and hooks ---

  std::size_t apply(context const& in, bytes command, std::span<std::byte> out) noexcept override {
    if (detail::number_of_call(command) == detail::announcement_number)
      return hear(in, command, out);
    if (replay != nullptr) {
      detail::current_command->needs_snapshot = replay->entries.front().needs_snapshot;
      return replay->entries.front().replay_response(out);
    }
    database_scope const scope{database_};
    std::size_t const size = calls_.apply(in, command, out);
    if (database_.command_failure.starts_with(guarded_database::out_of_memory)) {
      std::string text = database_.command_failure;
      if (detail::is_checked_command())
        text.append(" ").append(
            detail::command_id_text{detail::identify_command(in, command)}.text);
      (void)database_.fail(errc::write_failed, std::move(text));
    } else if (!database_.command_failure.empty()) {
      (void)database_.fail(errc::write_failed,
                           database_.command_failure + detail::rejection_advice{in, command}.text);
    } else if (database_.recording != nullptr) {
      database_.recording->record_response(out, size);
      database_.recording->needs_snapshot = detail::current_command->needs_snapshot;
    }
    return size;
  }
  std::size_t query(bytes question, std::span<std::byte> out) const noexcept override {
    if (replay != nullptr && replay->query) {
      disk_outcome const& said = *replay->query;
      return said.replay_wakes(), said.replay_response(out);
    }
    if (!is_usable()) return no_answer_yet;
    database_scope const scope{database_};
    return calls_.query(question, out);
  }
  std::optional<instant> next_deadline() const noexcept override {
    if (!is_usable()) return deadline_;
    database_scope const scope{database_};
    return calls_.next_deadline();
  }
  void expire(instant now, log_index index) noexcept override {
    database_scope const scope{database_};
    if (is_usable()) calls_.expire(now, index);
  }
  void era_began(context const& in, era const& begun) noexcept override {
    database_scope const scope{database_};
    if (replay == nullptr) calls_.era_began(in, begun);
  }
  /// With a `replay`: whether the command has the hook, so that the database must be asked.
  bool allows_when_full(bytes command) const override {
    if (replay != nullptr) return calls_.allows_when_full(command);
    database_scope const scope{database_};
    return is_usable() && calls_.allows_when_full(command);
  }
  void visit_limits(limit_visitor const& visit) override {
    for (listed_limit& each : limits())
      visit(each.name.c_str(), each.value, each.minimum, each.maximum);
  }
  error halted() const noexcept override {
    return replay == nullptr && database_.has_failed() ? database_.failure() : calls_.halted();
  }

  // --- snapshots ---

  void save(std::vector<std::byte>& out) const override {
    calls_.save(out);
    if (origin != 0) machine::detail::append(out, origin);
    for (std::byte const each : disk_trailer{0, false, origin != 0}.encode()) out.push_back(each);
  }
  result<any_machine> restored(bytes saved) const override {
    auto const trailer = disk_trailer::decode(saved);
    if (!trailer) return trailer.error();
    saved = saved.first(saved.size() - disk_trailer::size);
    auto made = std::make_unique<disk_holder>(*this);
    made->origin = 0;
    if (trailer->has_origin && saved.size() >= sizeof origin) {
      detail::byte_reader{saved.last(sizeof origin)}.get(made->origin);
      saved = saved.first(saved.size() - sizeof origin);
    }
    auto versions = calls_.restored(saved);
    if (!versions) return versions.error();
    made->calls_ = std::move(versions).value();
    return any_machine{std::move(made)};
  }
  bool saves_within(std::uint64_t) const noexcept override { return false; }
  bool can_freeze() const noexcept override { return true; }

  std::unique_ptr<frozen_state> frozen() const override {
    auto made = std::make_unique<disk_holder>(*this);
    made->view_ = replay != nullptr ? std::exchange(replay->view, nullptr) : database_.freeze();
    made->is_for_snapshot_ = replay != nullptr && replay->is_starting_full;
    if (!made->view_) throw std::runtime_error("the database has no view");
    return made;
  }
  std::uint64_t saved_size() const noexcept override {
    return calls_.saved_size() + (origin != 0 ? sizeof origin : 0) +
           scan([](auto, auto) { return true; }).value_or(0) + disk_trailer::size;
  }
  void write_to(detail::chunk_writer& to) const override {
    calls_.write_to(to);
    if (origin != 0) to.put(origin);
    auto const size = scan([&](std::string_view key, std::string_view content) {
      to.put(bytes_in(key));
      to.put(bytes_in(content));
      return !to.is_stopped();
    });
    if (!size) throw std::runtime_error("the scan has ended early");
    for (std::byte const each : disk_trailer{*size, true, origin != 0}.encode()) to.put(each);
  }

  // --- as in memory ---

  std::vector<std::byte> completed(bytes call) const override { return calls_.completed(call); }
  detail::program_types types() const noexcept override { return calls_.types(); }
  std::size_t store_all_members(bool is_on) override { return calls_.store_all_members(is_on); }
  std::uint64_t fingerprint() const noexcept override { return calls_.fingerprint(); }
  std::uint64_t overhead(detail::overhead_count& count) const noexcept override {
    return calls_.synod_memory_overhead(count);
  }
  agreed_version const& agreed(std::size_t n) const noexcept override { return calls_.agreed(n); }
  bool describes_calls() const noexcept override { return calls_.describes_calls(); }
  std::vector<machine_version> known_versions() const override { return calls_.known_versions(); }

 private:
  std::vector<listed_limit>& limits() {
    return limits_ ? *limits_ : limits_.emplace(database_.initial_limits);
  }
  /// The first migrations may create the tables.
  bool is_usable() const noexcept {
    return replay == nullptr && !database_.is_loading && !database_.migration &&
           !database_.has_failed() && (database_.hooks.migrate == nullptr || calls_.has_agreed());
  }
  std::size_t hear(context const& in, bytes news, std::span<std::byte> out) noexcept {
    std::uint32_t const before = calls_.agreed().in_force.rules;
    std::size_t const size = calls_.apply(in, news, out);
    std::uint32_t const after = calls_.agreed().in_force.rules;
    if (replay == nullptr && database_.hooks.migrate != nullptr && after > before)
      database_.migration = pending_migration{before + 1, after, {}};
    return size;
  }
  /// The records' encoded size; empty after a failure or a cancellation.
  std::optional<std::uint64_t> scan(auto const& visit) const noexcept {
    std::uint64_t size = 0;
    bool const has_worked = database_.attempt("scan", [&] {
      view_->scan([&](std::string_view key, std::string_view content) {
        std::size_t const record = 2 * sizeof(detail::length_field) + key.size() + content.size();
        size += record;
        if (is_for_snapshot_) database_.scanned_bytes.fetch_add(record, std::memory_order_relaxed);
        return !database_.is_stopping && visit(key, content);
      });
    });
    return has_worked && !database_.is_stopping ? std::optional{size} : std::nullopt;
  }

  guarded_database& database_;
  any_machine calls_;
  std::optional<std::vector<listed_limit>> limits_;  // empty: the database's initial ones
  std::optional<instant> deadline_;                  // as replayed
  std::shared_ptr<disk_view> view_;                  // of a frozen copy
  bool is_for_snapshot_ = false;                     // and not for a state check
};

}  // namespace synod::inline SYNOD_ABI::runtime
