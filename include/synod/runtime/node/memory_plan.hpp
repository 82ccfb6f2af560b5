// SPDX-License-Identifier: BSL-1.0
// Divides `memory_bytes` among the state, the logs and the clients of a node (docs/capacity.md).
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/service/detail/service_error.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// A limit is `floor`, plus what `percent` of the state's allowance buys at `unit_bytes` each.
struct memory_share {
  std::uint64_t floor = 0;
  std::uint64_t percent = 0;
  std::uint64_t unit_bytes = 1;
};

/// The memory is `base_bytes` plus four times the allowance of the state. A state may overshoot by
/// a tenth and exist twice, which takes 220% of the allowance. The other shares divide the rest.
class memory_plan {
 public:
  static constexpr std::uint64_t mib = std::uint64_t{1} << 20;
  static constexpr std::uint64_t base_bytes = 112 * mib;
  static constexpr std::uint64_t least_bytes = 128 * mib;

  static constexpr memory_share state{0, 100};
  static constexpr memory_share logs{24 * mib, 60};
  static constexpr memory_share client_buffers{12 * mib, 40};
  static constexpr memory_share waiting_calls{4 * mib, 10};
  static constexpr memory_share watches{2 * mib, 20};
  static constexpr memory_share sessions{1024, 10, 3 << 10};
  static constexpr memory_share connections(bool has_tls) noexcept {
    return {256, 30, (has_tls ? 24U : 6U) << 10};
  }

  /// The part of the state's allowance that so many empty replicas take. The first 1,024 are in
  /// `base_bytes`. Each needs about 10 KiB, and the allowance exists twice.
  static constexpr std::uint64_t replica_overhead(std::uint64_t replicas) noexcept {
    return (std::max<std::uint64_t>(replicas, 1024) - 1024) * (5 << 10);
  }

  /// 0: there is no limit, and `fit` does nothing.
  explicit constexpr memory_plan(std::uint64_t bytes) noexcept : bytes_(bytes) {}

  constexpr std::uint64_t limit(memory_share const& of) const noexcept {
    std::uint64_t const allowance = (std::clamp(bytes_, base_bytes, most_bytes) - base_bytes) / 4;
    return of.floor + allowance * of.percent / 100 / of.unit_bytes;
  }
  /// The memory whose limit is at least `value`.
  static constexpr std::uint64_t needed_mib(memory_share const& of, std::uint64_t value) noexcept {
    std::uint64_t const bytes =
        (std::clamp(value, of.floor, most_bytes / of.unit_bytes) - of.floor) * of.unit_bytes;
    std::uint64_t const allowance = (bytes * 100 + of.percent - 1) / of.percent;
    return (std::max(least_bytes, base_bytes + 4 * allowance) + mib - 1) / mib;
  }

  /// Lowers an option that the user has left alone, and checks any other.
  template <class Number>
  void fit(char const* option, Number& value, bool is_default, memory_share const& of) {
    if (bytes_ == 0 || value <= limit(of)) return;
    if (is_default) return void(value = static_cast<Number>(limit(of)));
    if (needed_mib(of, value) <= needed_mib_) return;
    needed_mib_ = needed_mib(of, value);
    cause_ = option;
  }
  /// For a limit that is no option.
  template <class Number>
  Number lowered(Number value, memory_share const& of) const noexcept {
    return bytes_ == 0 || value <= limit(of) ? value : static_cast<Number>(limit(of));
  }
  /// Of `service_options` or `sharded_options`. The quota follows the state: see `memory_watch`.
  template <class Options>
  void fit_common(Options& options) {
    Options const usual{};
    fit("`max_client_bytes`", options.max_client_bytes,
        options.max_client_bytes == usual.max_client_bytes, client_buffers);
    fit("`max_clients`", options.max_clients, options.max_clients == usual.max_clients,
        connections(options.tls != nullptr));
  }
  /// They must leave the state the allowance that it has in the least memory.
  void fit_replicas(std::uint64_t replicas) {
    std::uint64_t bytes = replica_overhead(replicas) + (least_bytes - base_bytes) / 4;
    fit("`shards`", bytes, false, state);
  }
  /// A state that is merely over its quota must start, so that data can be deleted. So must any
  /// state in the memory that it ran in: `last_size` is the `size_note` of the previous run.
  void fit_stored(std::uint64_t snapshot_bytes, std::string const& last_size = {}) {
    std::uint64_t const before = std::strtoull(last_size.c_str(), nullptr, 10);
    if (snapshot_bytes / 2 > limit(state) && (before == 0 || bytes_ < before))
      fit("the stored state", snapshot_bytes, false, state);
  }
  static constexpr char const* size_note = "memory";
  std::string size_text() const { return bytes_ == 0 ? "" : std::to_string(bytes_); }

  /// For `sessions.max_reply_bytes` of new groups: a full session in each takes an eighth of the
  /// allowance.
  std::uint32_t kept_response_bytes(std::uint32_t usual, std::uint64_t groups) const noexcept {
    return lowered(usual, {4096, 100, 512 * groups});
  }

  /// Names the size that satisfies everything that was fitted.
  maybe_error failure() const {
    if (bytes_ == 0 || bytes_ >= needed_mib_ * mib) return std::nullopt;
    return service_error{"memory_bytes: " + std::to_string(bytes_ / mib) + " MiB is too small: " +
                         cause_ + " needs " + std::to_string(needed_mib_) + " MiB"};
  }

 private:
  static constexpr std::uint64_t most_bytes = std::uint64_t{1} << 52;

  std::uint64_t bytes_;
  std::uint64_t needed_mib_ = least_bytes / mib;
  char const* cause_ = "a node";
};

}  // namespace synod::inline SYNOD_ABI::runtime
