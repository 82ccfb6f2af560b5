// SPDX-License-Identifier: BSL-1.0
// The state machine of one group, without its type.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/machine/detail/agreed_version.hpp"
#include "synod/machine/detail/call_kind.hpp"
#include "synod/machine/detail/context.hpp"
#include "synod/machine/detail/era.hpp"
#include "synod/machine/detail/limit_visitor.hpp"
#include "synod/reflect/detail/chunk_writer.hpp"
#include "synod/reflect/detail/memory_overhead.hpp"
#include "synod/runtime/shard/base/ids.hpp"
#include "synod/service/detail/transaction_types.hpp"

namespace synod::inline SYNOD_ABI::runtime {
class any_machine;
}  // namespace synod::inline SYNOD_ABI::runtime

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// A query that every group responds to as to `session_verb::list_limits`.
inline constexpr std::array limits_query{std::byte{0xff}};
/// The node of any group's leader responds with true, its ID and its `machine_versions`.
inline constexpr std::array leader_query{std::byte{0xfe}};

/// The members mean what they do in machine/detail/state_machine.hpp.
class group_state {
 public:
  virtual ~group_state() = default;

  virtual std::unique_ptr<group_state> copy() const = 0;
  virtual std::size_t apply(context const&, byte_view command,
                            std::span<std::byte> out) noexcept = 0;
  virtual std::size_t query(byte_view request, std::span<std::byte> out) const noexcept = 0;
  virtual std::optional<instant> next_deadline() const noexcept { return std::nullopt; }
  virtual void expire(instant, log_index) noexcept {}
  virtual std::size_t store_all_members(bool) { return 0; }
  virtual error halted() const noexcept { return {}; }
  virtual std::uint64_t fingerprint() const noexcept = 0;
  virtual void save(std::vector<std::byte>& out) const = 0;
  virtual void write_to(detail::chunk_writer& to) const {
    std::vector<std::byte> all;
    save(all);
    to.copy(all);
  }
  /// See `memory_overhead`.
  virtual std::uint64_t overhead(detail::overhead_count&) const noexcept { return 0; }
  virtual bool saves_within(std::uint64_t budget) const noexcept = 0;
  /// Whether `copy` is cheap, and another thread may use the copy.
  virtual bool can_freeze() const noexcept = 0;
  virtual result<std::unique_ptr<group_state>> restored(byte_view saved) const = 0;
  virtual void era_began(context const&, era const&) noexcept {}
  virtual void visit_limits(limit_visitor const&) {}
  virtual std::size_t call_kind(byte_view command) const noexcept {
    return detail::kind_of_bytes(command);
  }
  virtual bool allowed_when_full(byte_view /*command*/, bool /*has_reserve*/) const { return true; }
  /// Whether the divergence alarm lets this command or query pass.
  virtual bool serves_under_alarm(byte_view /*request*/) const { return true; }

  /// Of a command or query to a data shard. It does not depend on the state.
  virtual bool is_administrative(byte_view /*request*/) const { return false; }
  /// Only for an initial state.
  virtual void configure(transaction_limits const&, bool /*for_restore*/) {}
  /// Likewise. See `shard_versions::set_original`.
  virtual void set_original(std::shared_ptr<std::vector<machine_version> const> const&) {}
  /// Null in the metadata group.
  virtual any_machine const* user() const noexcept { return nullptr; }
  /// Whether this program knows more of the state machine than is in force.
  virtual bool is_upgrading() const { return false; }
  /// Whether the hooks of a prepared call would have to supply members under these versions.
  virtual bool has_call_without_members_of(std::vector<machine_version> const&) const {
    return false;
  }
  virtual bool awaits_restore() const noexcept { return false; }
  /// Whether it has received part of a backup, and no command.
  virtual bool is_restoring() const noexcept { return false; }
  /// The era floor of the backup that this object has loaded, or 0. Snapshots omit it.
  virtual std::uint64_t loaded_era() const noexcept { return 0; }
};

/// Makes the initial state of a data shard.
using state_factory =
    std::function<std::unique_ptr<group_state>(group_id shard, std::uint32_t shards)>;

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
