// SPDX-License-Identifier: BSL-1.0
// Checks the members of a store (base/detail/hook_probe.hpp).
#pragma once

#include <concepts>
#include <cstdint>
#include <optional>
#include <span>
#include <type_traits>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/hook_probe.hpp"
#include "synod/consensus/detail/host_hooks.hpp"
#include "synod/store/log_store.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// What every `core_host` calls.
template <class S, class Batch>
consteval store_hook::id missing_store_member(bool is_log) {
  using hook = store_hook;
  if (!requires(S& store, Batch const& batch, payload entries, write_id id) {
        { store.write(batch, entries, id) } noexcept;
      })
    return is_log ? hook::bad_write : hook::bad_record_write;
  if (!requires(S& store, instant now) {
        { store.poll(now) } noexcept -> std::same_as<std::optional<synod::completion>>;
      })
    return hook::bad_poll;
  if (is_log && !requires(S const& store, entry_run const& which) {
        { store.read(which) } noexcept -> std::same_as<std::optional<payload>>;
      })
    return hook::bad_read;
  return SYNOD_MISTYPED(hook, S, failure, fallible_store<S> || is_checked_wrapper<S>);
}

/// Why `S` is no `log_store`.
template <class S>
consteval store_hook::id missing_log_store_member() {
  using hook = store_hook;
  constexpr std::size_t n = member_capacity_of<S>;
  if (auto const wrong = missing_store_member<S, basic_log_batch<n>>(true)) return wrong;
  if (!requires(S& store, basic_membership<n> const& who) {
        { store.bootstrap(who) } -> std::same_as<result<log_position>>;
      })
    return hook::bad_bootstrap;
  if (!requires(S& store) {
        { store.recover() } -> std::same_as<result<basic_recovered_log<n>>>;
      })
    return hook::bad_recover;
  return std::derived_from<S, completes_writes> ? hook::bad_next_completion : hook::bad_base_class;
}

/// Why `S`, which has one of the functions of a `snapshot_store`, is none.
template <class S>
consteval store_hook::id missing_snapshot_member() {
  using hook = store_hook;
  if (!log_store<S>) return missing_log_store_member<S>();
  if (!requires(S& store, basic_snapshot_info<member_capacity_of<S>> const& info,
                std::span<std::byte const> bytes, std::uint64_t offset) {
        { store.keep_snapshot(info, bytes, offset) } noexcept;
      })
    return hook::keep_snapshot;
  if (!requires(S const& store, snapshot_chunk const& part) {
        {
          store.read_snapshot(part)
        } noexcept -> std::same_as<std::optional<std::span<std::byte const>>>;
      })
    return hook::read_snapshot;
  if (!requires(S& store, log_index upto) {
        { store.compact(upto) } noexcept;
      })
    return hook::compact;
  return hook::bad_partial_snapshots;
}

template <class S>
consteval store_hook::id wrong_snapshot_hook() {
  constexpr bool skip = snapshot_store<S> || is_checked_wrapper<S>;
  if constexpr ((snapshot_reader<S> && !skip) ||
                SYNOD_HAS_MEMBER(store_hook, S, keep_snapshot, skip) ||
                SYNOD_HAS_MEMBER(store_hook, S, read_snapshot, skip)) {
    return missing_snapshot_member<S>();
  } else {
    return store_hook::none;
  }
}

template <class S>
concept takes_commit_hints = requires(S& store, log_index upto) {
  { store.committed(upto) } -> std::same_as<void>;
};
template <class S>
concept knows_free_space = requires(S const& store) {
  { store.available_bytes() } -> std::convertible_to<std::optional<std::uint64_t>>;
};

/// For a `replica` or a service.
template <class S>
consteval store_hook::id wrong_log_store_hook() {
  using hook = store_hook;
  if constexpr (!log_store<S>) {
    return missing_log_store_member<S>();
  } else if constexpr (is_checked_wrapper<S>) {
    return hook::none;
  } else {
    return first_wrong(SYNOD_MISTYPED(hook, S, failure, fallible_store<S>),
                       wrong_snapshot_hook<S>(),
                       SYNOD_MISTYPED(hook, S, committed, takes_commit_hints<S>),
                       SYNOD_MISTYPED(hook, S, available_bytes, knows_free_space<S>));
  }
}
template <class S>
using log_store_finding =
    first_finding<log_reader_finding<S>, finding_of<wrong_log_store_hook<S>(), S>>;

/// A wrapper also takes the store of a core without a log, and one that lacks mandatory members.
template <class S>
using wrapped_store_finding = std::conditional_t<log_store<S>, log_store_finding<S>, no_finding>;

template <store_hook::id Wrong, class Store>
struct hook_report<Wrong, Store> {
  using hook = store_hook;
  static_assert(is_not(Wrong, hook::bad_write),
                "the store lacks: void write(log_batch const&, payload, write_id) noexcept");
  static_assert(is_not(Wrong, hook::bad_record_write),
                "the store lacks: void write(Core::batch const&, payload, write_id) noexcept");
  static_assert(is_not(Wrong, hook::bad_poll),
                "the store lacks: std::optional<completion> poll(instant) noexcept");
  static_assert(is_not(Wrong, hook::bad_read),
                "the store lacks: std::optional<payload> read(entry_run const&) const noexcept");
  static_assert(is_not(Wrong, hook::bad_bootstrap),
                "the store lacks: result<log_position> bootstrap(membership const&)");
  static_assert(is_not(Wrong, hook::bad_recover),
                "the store lacks: result<recovered_log> recover()");
  static_assert(is_not(Wrong, hook::bad_record_recover),
                "the store lacks: result<recovered_record<Core::batch>> recover()");
  static_assert(is_not(Wrong, hook::bad_next_completion),
                "the store lacks: std::optional<instant> next_completion() const noexcept");
  static_assert(is_not(Wrong, hook::bad_base_class),
                "the store must derive publicly from synod::completes_writes");
  static_assert(is_not(Wrong, hook::bad_notes),
                "a service's store needs: std::uint64_t incarnation() const; "
                "std::optional<std::string> note(std::string_view) const; void "
                "put_note(std::string_view, std::string_view); error sync(); std::string "
                "last_error() const");
  static_assert(is_not(Wrong, hook::bad_fetches),
                "a replica reads all entries from memory: its store cannot have `fetch_entries`");
  static_assert(is_not(Wrong, hook::failure),
                "store: write a public `std::optional<failed_write> failure() const noexcept`, or "
                "rename the member");
  static_assert(is_not(Wrong, hook::committed),
                "store: write a public `void committed(log_index) noexcept`, or rename the member");
  static_assert(is_not(Wrong, hook::available_bytes),
                "store: write a public `std::optional<std::uint64_t> available_bytes() const`, or "
                "rename the member");
  static_assert(is_not(Wrong, hook::keep_snapshot),
                "a store with snapshots needs: void keep_snapshot(snapshot_info const&, "
                "std::span<std::byte const>, std::uint64_t offset) noexcept");
  static_assert(is_not(Wrong, hook::read_snapshot),
                "a store with snapshots needs: std::optional<std::span<std::byte const>> "
                "read_snapshot(snapshot_chunk const&) const noexcept");
  static_assert(is_not(Wrong, hook::compact),
                "a store with snapshots needs: void compact(log_index) noexcept");
  static_assert(is_not(Wrong, hook::bad_partial_snapshots),
                "a store with snapshots needs: std::optional<snapshot_info> snapshot() const "
                "noexcept, and std::uint64_t bytes_of(log_index, log_index) const noexcept");
};

}  // namespace synod::inline SYNOD_ABI::detail
