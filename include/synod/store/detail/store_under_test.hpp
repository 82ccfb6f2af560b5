// SPDX-License-Identifier: BSL-1.0
// Opens, crashes and closes a user's store for `check_storage`, and detects what it supports.
#pragma once

#include <concepts>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/store/detail/storage_report.hpp"
#include "synod/store/log_store.hpp"
#include "synod/text.hpp"

namespace synod::inline SYNOD_ABI::detail::conformance {

template <class S>
concept has_bootstrap = requires(S& store, membership const& who) {
  { store.bootstrap(who) } -> std::same_as<result<log_position>>;
};
template <class S>
concept has_recover = requires(S& store) {
  { store.recover() } -> std::same_as<result<recovered_log>>;
};
template <class S>
concept has_write =
    requires(S& store, log_batch const& b) { store.write(b, payload{}, write_id{}); };
template <class S>
concept has_poll = requires(S& store) { store.poll(instant{}); };
template <class S>
concept has_next_completion = requires(S& store) { store.next_completion(); };
template <class S>
concept has_read = requires(S& store) { store.read(entry_run{}); };
template <class S>
concept has_bytes_of = requires(S& store, log_index i) { store.bytes_of(i, i); };
template <class Handle>
concept points_to_store = requires(Handle& handle) { *handle; };

struct no_crash {};

template <class Open>
decltype(auto) open_disk(Open& open, [[maybe_unused]] std::uint64_t disk) {
  if constexpr (std::invocable<Open&, std::uint64_t>) {
    return open(disk);
  } else {
    static_assert(std::invocable<Open&>, "check_storage: pass open() or open(std::uint64_t disk)");
    return open();
  }
}
template <class Handle>
auto& store_in(Handle& handle) {
  if constexpr (points_to_store<Handle>) {
    return *handle;
  } else {
    return handle;
  }
}

template <class Open, class Crash>
class store_under_test {
  using handle = decltype(conformance::open_disk(std::declval<Open&>(), 0));

 public:
  using store = std::remove_reference_t<decltype(conformance::store_in(std::declval<handle&>()))>;
  static constexpr bool reopens = std::invocable<Open&, std::uint64_t>;
  static constexpr bool crashes = !std::same_as<Crash, no_crash>;

  static_assert(!std::is_reference_v<handle> && !std::is_pointer_v<handle>,
                "check_storage: open must return the store or an object that owns it");
  static_assert(log_reader<store>,
                "check_storage: storage lacks one of run_at, base, fits, configuration_before "
                "(all const noexcept)");
  static_assert(has_bootstrap<store>,
                "check_storage: storage lacks: result<log_position> bootstrap(membership const&)");
  static_assert(has_recover<store>,
                "check_storage: storage lacks: result<recovered_log> recover()");
  static_assert(has_write<store>,
                "check_storage: storage lacks: void write(log_batch const&, payload, write_id)");

  store_under_test(Open& opener, Crash& crasher) : open_(opener), crash_(crasher) {}

  store& get() { return conformance::store_in(*handle_); }

  /// Closes the current store and opens `disk`. Returns the error, if any.
  std::optional<std::string> open(std::uint64_t disk) {
    handle_.reset();
    // Not make_unique, which would need a movable store.
    handle_.reset(new handle(conformance::open_disk(open_, disk)));
    if constexpr (std::same_as<handle, result<store>>) {
      if (!*handle_) return to_text(handle_->error());
    } else if constexpr (points_to_store<handle>) {
      if (!*handle_) return "nothing";
    }
    return std::nullopt;
  }

  void crash([[maybe_unused]] std::uint64_t disk) {
    if constexpr (std::invocable<Crash&, store&, std::uint64_t>) {
      crash_(get(), disk);
    } else if constexpr (crashes) {
      crash_(get());
    }
  }

  static char const* why_not_exercised(storage_law law) {
    bool const needs_read = law == storage_law::read || law == storage_law::stale_read;
    bool const needs_snapshots = law >= storage_law::snapshot_install;
    if (needs_read && !has_read<store>) return "the store has no read";
    if (needs_snapshots && !snapshot_store<store>) return "not a snapshot_store";
    if (law == storage_law::snapshot_checksum && !fallible_store<store>)
      return "not a fallible_store";
    if (law == storage_law::bytes_of && !has_bytes_of<store>) return "the store has no bytes_of";
    if (law == storage_law::completion && !has_poll<store>) return "the store has no poll";
    if (law == storage_law::durability && !reopens) return "open takes no disk number";
    if (law == storage_law::crash && !crashes) return "no crash hook";
    return "the run ended first";
  }

 private:
  Open& open_;
  Crash& crash_;
  std::unique_ptr<handle> handle_;
};

}  // namespace synod::inline SYNOD_ABI::detail::conformance
