// SPDX-License-Identifier: BSL-1.0
// A `group_state` behind client sessions, as the state machine of a replica.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/session_nodes.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/runtime/shard/base/group_state.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// 1 MiB, and room for the framing of a transaction.
inline constexpr std::uint32_t max_group_response_bytes = (1u << 20) + (64u << 10);

/// A default-constructed one may only be assigned to.
class group_machine {
 public:
  static constexpr std::size_t buffer_bytes = std::size_t{max_group_response_bytes} + 64;

  group_machine() = default;
  /// All groups of a node share `buffer`, which has `buffer_bytes`.
  group_machine(std::unique_ptr<group_state> initial, std::span<std::byte> buffer) noexcept
      : state_(std::move(initial)), responses_(buffer) {}
  group_machine(group_machine const& other)
      : state_(other.state_->copy()), responses_(other.responses_) {}
  group_machine(group_machine&&) noexcept = default;
  group_machine& operator=(group_machine const& other) {
    if (this != &other) *this = group_machine{other};
    return *this;
  }
  group_machine& operator=(group_machine&&) noexcept = default;

  group_state const& state() const noexcept { return *state_; }
  std::span<std::byte> response_buffer() const noexcept { return responses_; }

  std::size_t apply(context const& in, byte_view command, std::span<std::byte> out) noexcept {
    return state_->apply(in, command, out);
  }
  std::size_t apply(log_index index, byte_view command, std::span<std::byte> out) noexcept {
    return state_->apply({index, {}, {}}, command, out);
  }
  std::size_t query(byte_view request, std::span<std::byte> out) const noexcept {
    return state_->query(request, out);
  }
  std::optional<instant> next_deadline() const noexcept { return state_->next_deadline(); }
  void expire(instant now, log_index index = {}) noexcept { state_->expire(now, index); }
  void era_began(context const& in, era const& begun) noexcept { state_->era_began(in, begun); }
  void visit_limits(limit_visitor const& visit) { state_->visit_limits(visit); }
  std::size_t store_all_members(bool is_on) { return state_->store_all_members(is_on); }
  std::size_t call_kind(byte_view command) const noexcept { return state_->call_kind(command); }
  error halted() const noexcept { return state_->halted(); }
  std::uint64_t fingerprint() const noexcept { return state_->fingerprint(); }

  void save(std::vector<std::byte>& out) const { state_->save(out); }
  void write_to(detail::chunk_writer& to) const { state_->write_to(to); }
  std::uint64_t synod_memory_overhead(detail::overhead_count& count) const noexcept {
    return state_->overhead(count);
  }
  bool saves_within(std::uint64_t budget) const noexcept { return state_->saves_within(budget); }
  result<group_machine> restored(byte_view saved) const {
    auto loaded = state_->restored(saved);
    if (!loaded) return loaded.error();
    return group_machine{std::move(loaded).value(), responses_};
  }

  friend bool operator==(group_machine const& a, group_machine const& b) {
    std::vector<std::byte> left;
    std::vector<std::byte> right;
    a.save(left);
    b.save(right);
    return left == right;
  }

 private:
  std::unique_ptr<group_state> state_;
  std::span<std::byte> responses_;
};

/// Sessions expire with the time entry before the next command, so they never wake a group.
class group_sessions : public machine::sessions<group_machine> {
  using base = machine::sessions<group_machine>;

 public:
  group_sessions() = default;
  /// `max_sessions` is not zero.
  group_sessions(group_machine initial, std::uint32_t max_sessions,
                 std::uint32_t kept_bytes = max_group_response_bytes)
      : base(make({max_sessions, 64, kept_bytes}, std::move(initial)).value()) {
    history_access::replay_stored_log(*this);
  }

  /// The entry that loads a backup also begins its era, so no command runs in between.
  std::size_t apply(log_index index, byte_view command, std::span<std::byte> out) noexcept {
    std::size_t const size = base::apply(index, command, out);
    std::uint64_t const floor = inner().state().loaded_era();
    if (floor > era_floor()) {
      apply_own(index, machine::session_protocol{stored_protocol});
      apply_own(index, machine::detail::session_era{floor});
    }
    return size;
  }
  std::size_t query(byte_view request, std::span<std::byte> out) const noexcept {
    if (!machine::detail::are_equal(request, limits_query)) return base::query(request, out);
    if (!inner().state().is_upgrading()) return history_access::list_limits(*this, out);
    // Another replica may lack a limit, or the members of a backup.
    return detail::respond(
        machine::session_response{machine::session_status::bad_command, {}, 0, {}}, out);
  }

  /// False in a new group, until its leader has logged the `stored_protocol`.
  bool has_protocol() const noexcept { return protocol() >= stored_protocol; }
  std::uint64_t era_floor() const noexcept { return history_access::of(*this).era_floor; }
  std::optional<instant> next_deadline() const noexcept {
    auto const dated = synod_date_scope();
    return inner().next_deadline();
  }
  result<group_sessions> restored(byte_view saved) const {
    auto loaded = base::restored(saved);
    if (!loaded) return loaded.error();
    return group_sessions{std::move(loaded).value()};
  }

 private:
  explicit group_sessions(base&& loaded) : base(std::move(loaded)) {}

  void apply_own(log_index index, auto const& command) noexcept {
    std::vector<std::byte> entry;
    machine::detail::append(entry, command.verb, command);
    base::apply(index, entry, {});
  }
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding

template <>
inline constexpr bool synod::detail::reads_snapshot_once<synod::runtime::sharding::group_machine> =
    true;
template <>
inline constexpr bool synod::detail::has_canonical_bytes<synod::runtime::sharding::group_machine> =
    true;
