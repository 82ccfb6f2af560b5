// SPDX-License-Identifier: BSL-1.0
// The server's state machine: a `kv` with transactions and scripts.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "apps/server/batch.hpp"
#include "apps/server/long_responses.hpp"
#include "synod/machine/kv.hpp"

namespace synod_server {

/// Applies `kv` commands and batches. Until the first batch, its responses, snapshots and
/// fingerprints are those of a plain `kv`.
class redis_machine {
  using kv = synod::machine::kv;
  using bytes_view = std::span<std::byte const>;

 public:
  static constexpr auto synod_date_use = synod::detail::date_use::deadlines;

  /// A snapshot is `batch_tag`, the epoch, the scripts and the watches (each a `kv` snapshot
  /// preceded by its length), and the snapshot of the keys. With the parts of unfinished
  /// transactions, the tag is `parts_tag`, and they follow the watches in the same way.
  struct frozen {
    std::optional<std::int64_t> epoch_ms;
    synod::machine::detail::frozen_kv scripts, watches, keys;

    std::optional<synod::machine::detail::frozen_kv> parts;

    byte_list prefix();
    std::uint64_t saved_size() { return prefix().size() + keys.saved_size(); }
    void save(auto&& sink) {
      byte_list const first = prefix();
      if (first.empty() || sink(bytes_view{first})) keys.save(sink);
    }
  };

  redis_machine() = default;
  explicit redis_machine(std::uint64_t hash_seed)
      : keys_(kv::make({}, hash_seed).value()), scripts_(keys_), watches_(keys_), parts_(keys_) {}

  std::size_t apply(synod::log_index index, bytes_view entry, std::span<std::byte> out) noexcept {
    if (is_batch(entry)) return apply_batch(index, entry, out);
    bool const is_plain = watches_.size() == 0 && !(epoch_ms_ && asks_for_ttl(entry));
    return is_plain ? keys_.apply(index, entry, out) : apply_in_keyspace(entry, out);
  }
  std::size_t query(bytes_view request, std::span<std::byte> out) const noexcept {
    return keys_.query(request, out);
  }

  synod::instant now() const noexcept { return keys_.now(); }
  std::optional<synod::instant> next_deadline() const noexcept { return keys_.next_deadline(); }
  static std::size_t advance(synod::instant to, std::span<std::byte> out) noexcept {
    return kv::advance(to, out);
  }

  std::uint64_t fingerprint() const noexcept;
  void save(byte_list& out) const;
  frozen freeze() const noexcept {
    return {epoch_ms_, scripts_.freeze(), watches_.freeze(), keys_.freeze(),
            parts_.size() != 0 ? std::optional{parts_.freeze()} : std::nullopt};
  }
  synod::result<redis_machine> restored(bytes_view snapshot) const;

  std::uint32_t size() const noexcept { return keys_.size(); }
  std::uint64_t bytes() const noexcept { return keys_.bytes(); }
  std::uint32_t cached_scripts() const noexcept { return scripts_.size(); }
  std::uint32_t watched_keys() const noexcept { return watches_.size(); }
  /// Scripts and watches have their own limits, so that a lock can be released at the quota.
  std::uint64_t state_bytes() const noexcept { return keys_.state_bytes(); }
  std::uint64_t synod_memory_overhead() const noexcept { return keys_.synod_memory_overhead(); }
  static bool allowed_when_full(bytes_view entry) noexcept;
  std::size_t max_response_bytes() const noexcept { return keys_.max_response_bytes() + 1024; }

  long_responses const& mailbox() const noexcept { return mailbox_; }

  friend bool operator==(redis_machine const&, redis_machine const&) = default;

 private:
  static constexpr std::byte parts_tag{0x81};

  std::size_t apply_batch(synod::log_index index, bytes_view entry, std::span<std::byte> out);
  std::size_t apply_in_keyspace(bytes_view entry, std::span<std::byte> out);
  std::string run(command_batch const& batch, synod::log_index index);
  void keep_part(command_batch const& part);
  std::optional<byte_list> take_parts(command_batch const& last);
  static bool asks_for_ttl(bytes_view entry) noexcept {
    return !entry.empty() &&
           entry.front() == static_cast<std::byte>(synod::machine::kv_verb::remaining);
  }
  void observe_wall_clock(std::int64_t unix_ms);

  kv keys_;
  kv scripts_;  // sources by SHA-1
  kv watches_;  // see `keyspace`
  kv parts_;    // by batch ID and position
  long_responses mailbox_;
  std::optional<std::int64_t> epoch_ms_;  // the Unix time of replicated time zero
};

static_assert(synod::freezable<redis_machine> && synod::keeps_time<redis_machine>);

}  // namespace synod_server

template <>
inline constexpr bool synod::detail::reads_snapshot_once<synod_server::redis_machine> = true;
