// SPDX-License-Identifier: BSL-1.0
// Lets the core of a service hold a group of any size, whatever the options of its user say.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <type_traits>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/log.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/quorum/majority.hpp"
#include "synod/raft/core.hpp"
#include "synod/raft/message.hpp"
#include "synod/service/detail/any_log.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// An `any_log` whose types have the largest capacity.
class wide_log : public any_log {
 public:
  static constexpr std::size_t member_capacity = largest_group_size;

  wide_log() = default;
  explicit wide_log(any_log log) noexcept : any_log(std::move(log)) {}

  result<log_position> bootstrap(detail::wide_membership const& who) {
    return wide().bootstrap(who);
  }
  result<basic_recovered_log<member_capacity>> recover() { return wide().recover(); }
  void write(detail::wide_log_batch const& batch, payload entries, write_id id) noexcept {
    wide().write(batch, entries, id);
  }
  std::optional<detail::wide_configuration> configuration_before(log_index i) const noexcept {
    return wide().configuration_before(i);
  }
  void keep_snapshot(detail::wide_snapshot_info const& info, std::span<std::byte const> bytes,
                     std::uint64_t offset = 0) noexcept {
    wide().keep_snapshot(info, bytes, offset);
  }
  std::optional<detail::wide_snapshot_info> snapshot() const noexcept { return wide().snapshot(); }
};

template <class Config>
struct wide_options : Config {
  static constexpr std::size_t member_capacity = largest_group_size;
  using storage = wide_log;
  using messages = raft::basic_own_messages<member_capacity>;
};

/// The core that a service runs for a user's `Core`. For a wrong one it is the default core, so
/// that the service's assertion is the only error.
template <class Core>
struct widened;
template <class Config>
struct widened<raft::core<Config>> {
  static constexpr bool is_known_core = true;
  static constexpr bool has_own_messages = raft::is_message<typename Config::messages::message>;

  using config = Config;
  using type = raft::core<wide_options<Config>>;
  /// A user's quorum policy may rely on the capacity that its options name.
  static constexpr std::size_t max_members = std::same_as<typename Config::quorum, majority>
                                                 ? largest_group_size
                                                 : member_capacity_of<Config>;
};
template <class Core>
struct widened : widened<raft::core<raft::with<option::storage<any_log>>>> {
  static constexpr bool is_known_core = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime
