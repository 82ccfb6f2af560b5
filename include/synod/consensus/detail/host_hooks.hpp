// SPDX-License-Identifier: BSL-1.0
// Checks the members of a core's host and storage (base/detail/hook_probe.hpp).
#pragma once

#include <concepts>
#include <cstdint>
#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/hook_probe.hpp"
#include "synod/consensus/detail/log_protocol.hpp"
#include "synod/consensus/detail/protocol.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <class Host, class Core>
consteval host_hook::id missing_effect() {
  using hook = host_hook;
  if (!requires(Host& host, typename Core::batch const& batch, write_id id) {
        { host.write(batch, id) } noexcept;
      })
    return hook::bad_write;
  if (!requires(Host& host, node_id to, sealed<typename Core::message> const& message) {
        { host.send(to, message) } noexcept;
      })
    return hook::bad_send;
  if (!requires(Host& host, typename Core::decision const& decision) {
        { host.decided(decision) } noexcept;
      })
    return hook::bad_decided;
  return effect_sink<Host, Core> ? hook::none : hook::bad_stopped;
}

/// Why `Host` is no `log_host`, or else no `read_host`.
template <class Host, class Core>
consteval host_hook::id wrong_log_host_hook() {
  using hook = host_hook;
  if (!effect_sink<Host, Core>) return missing_effect<Host, Core>();
  if (!requires(Host& host) {
        { host.storage() } noexcept -> std::same_as<typename Core::storage const&>;
      })
    return hook::bad_storage;
  if (!has_appended<Host>) return hook::bad_appended;
  if (auto const wrong = wrong_optional_host_hook<Host, member_capacity_of<Core>>) return wrong;
  if (!log_host<Host, Core>) return hook::bad_refused;
  if (!requires(Host& host, ticket id, log_index index) {
        { host.read_ready(id, index) } noexcept;
      })
    return hook::bad_read_ready;
  return read_host<Host> ? hook::none : hook::bad_read_failed;
}

template <host_hook::id Wrong, class Host>
struct hook_report<Wrong, Host> {
  using hook = host_hook;
  static_assert(is_not(Wrong, hook::bad_write),
                "the host lacks: void write(Core::batch const&, write_id) noexcept");
  static_assert(is_not(Wrong, hook::bad_send),
                "the host lacks: void send(node_id, sealed<Core::message> const&) noexcept");
  static_assert(is_not(Wrong, hook::bad_decided),
                "the host lacks: void decided(Core::decision const&) noexcept");
  static_assert(is_not(Wrong, hook::bad_stopped), "the host lacks: void stopped(error) noexcept");
  static_assert(is_not(Wrong, hook::bad_storage),
                "the host lacks: Core::storage const& storage() noexcept");
  static_assert(is_not(Wrong, hook::bad_appended),
                "the host lacks: void appended(ticket, log_position) noexcept");
  static_assert(is_not(Wrong, hook::bad_refused),
                "the host lacks: void refused(ticket, refusal, std::optional<node_id>) noexcept");
  static_assert(is_not(Wrong, hook::bad_read_ready),
                "the host lacks: void read_ready(ticket, log_index) noexcept");
  static_assert(
      is_not(Wrong, hook::bad_read_failed),
      "the host lacks: void read_failed(ticket, refusal, std::optional<node_id>) noexcept");
  static_assert(is_not(Wrong, hook::may_campaign),
                "host: write a public `bool may_campaign()`, or rename the member");
  static_assert(is_not(Wrong, hook::may_commit),
                "host: write a public `bool may_commit()`, or rename the member");
  static_assert(is_not(Wrong, hook::leader_changed),
                "host: write a public `void leader_changed(leadership)`, or rename the member");
  static_assert(is_not(Wrong, hook::members_changed),
                "host: write a public `void members_changed(configuration const&, bool)`, or "
                "rename the member");
  static_assert(
      is_not(Wrong, hook::message_dropped),
      "host: write a public `void message_dropped(node_id, error)`, or rename the member");
};

template <class Host, class Core>
using host_report = hook_report<missing_effect<Host, Core>(), Host>;
template <class Host, class Core>
using log_host_report = hook_report<wrong_log_host_hook<Host, Core>(), Host>;

template <class Storage>
concept counts_bytes = requires(Storage const& storage, log_index i) {
  { storage.bytes_of(i, i) } -> std::convertible_to<std::uint64_t>;
};

template <class Storage>
inline constexpr log_reader_hook::id wrong_log_reader_hook =
    first_wrong(SYNOD_MISTYPED(log_reader_hook, Storage, bytes_of, counts_bytes<Storage>),
                SYNOD_MISTYPED(log_reader_hook, Storage, fetch_entries, fetches_entries<Storage>),
                SYNOD_MISTYPED(log_reader_hook, Storage, snapshot, snapshot_reader<Storage>));

template <log_reader_hook::id Wrong, class Storage>
struct hook_report<Wrong, Storage> {
  using hook = log_reader_hook;
  static_assert(is_not(Wrong, hook::bytes_of),
                "storage: write a public `std::uint64_t bytes_of(log_index, log_index) const "
                "noexcept`");
  static_assert(is_not(Wrong, hook::fetch_entries),
                "storage: write a public `bool fetch_entries(entry_run const&) const noexcept`");
  static_assert(is_not(Wrong, hook::snapshot),
                "storage: write a public `std::optional<snapshot_info> snapshot() const noexcept`");
};

template <class Storage>
using log_reader_finding =
    finding_of<log_reader<Storage> && !is_checked_wrapper<Storage> ? wrong_log_reader_hook<Storage>
                                                                   : log_reader_hook::none,
               Storage>;

}  // namespace synod::inline SYNOD_ABI::detail
