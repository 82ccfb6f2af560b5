// SPDX-License-Identifier: BSL-1.0
// The keys as one log entry sees them: writes break watches, and can be rolled back.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "apps/server/resp_reply.hpp"
#include "apps/server/step_budget.hpp"
#include "apps/server/undoable_table.hpp"

namespace synod_server {

/// Whether a `kv` command may store a value or a TTL under a key that is in `watches`.
bool writes_watched_key(std::span<std::byte const> entry, synod::machine::kv const& watches);

/// The date that the leader has logged. None while a node of 0.3.0 could not read it, or while it
/// is known to be in the future.
std::optional<std::int64_t> calendar_ms() noexcept;

/// For each watched key, `watches` holds whether it existed, and the log index since which it is
/// unchanged. A write erases that record; deletion and expiry show as a change of existence.
/// Nothing is stored per client, so nothing needs cleaning up after a client or node dies.
class keyspace {
 public:
  keyspace(synod::machine::kv& data, synod::machine::kv& watches, step_budget& steps,
           std::int64_t epoch_ms) noexcept
      : kv_(data), keys_(data), watches_(watches), budget_(steps), epoch_ms_(epoch_ms) {}

  /// Executes a `kv` command or query. The response is valid until the next one.
  std::span<std::byte const> apply(std::span<std::byte const> entry);
  void roll_back();

  /// Valid until the next write.
  std::optional<std::string_view> get(std::string_view key);
  /// Keeps the TTL. On failure, writes the error and returns false.
  bool put(std::string_view key, std::string_view value, reply_writer& reply);
  /// Moves the value and TTL of an existing key. Fails like `put`.
  bool rename(std::string_view from, std::string_view to, reply_writer& reply);

  // Times are Unix time in milliseconds.
  std::int64_t now_ms() const noexcept { return unix_ms_of(kv_.now()); }
  std::optional<std::int64_t> expiry_of(std::string_view key) const;
  /// Before protocol 9, TTLs have 63 bits of nanoseconds.
  bool can_expire_at(std::int64_t time) const noexcept;
  /// A time in the past deletes the key. An absolute one also arrives while no node leads.
  void expire_at(std::string_view key, std::int64_t time, bool is_absolute);
  void persist(std::string_view key);

  void watch(argument_list names, synod::log_index now, std::uint32_t max_mib);
  bool is_unchanged(std::string_view key, std::int64_t since_index) const;

  step_budget& budget() noexcept { return budget_; }
  synod::machine::kv const& data() const noexcept { return kv_; }

 private:
  std::int64_t unix_ms_of(synod::instant time) const noexcept;
  bool fits_ttl(std::int64_t time) const noexcept;
  std::optional<std::int64_t> far_ttl_ms(std::span<std::byte const> entry) const;
  std::uint64_t search_cost(std::span<std::byte const> entry) const;
  bool store(synod::machine::kv_set const& body, reply_writer& reply);
  template <class Body>
  std::span<std::byte const> run(Body const& body);

  synod::machine::kv& kv_;
  undoable_table keys_;
  undoable_table watches_;
  step_budget& budget_;
  std::int64_t epoch_ms_;
};

}  // namespace synod_server
