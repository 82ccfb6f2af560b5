// SPDX-License-Identifier: BSL-1.0
// The checkpoint in a database, and the snapshots of a machine on disk (docs/stored-formats.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/error.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/result.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/reflect/decode.hpp"
#include "synod/reflect/frame_bytes.hpp"

namespace synod::inline SYNOD_ABI::runtime {

inline std::span<std::byte const> bytes_in(std::string_view text) noexcept {
  return std::as_bytes(std::span{text});
}
inline std::string_view text_in(std::span<std::byte const> bytes) noexcept {
  return {reinterpret_cast<char const*>(bytes.data()), bytes.size()};
}

/// What is left of the migrations that one log entry has begun.
struct pending_migration {
  std::uint32_t version = 0;
  std::uint32_t last_version = 0;
  std::string cursor;
};

struct disk_checkpoint {
  static constexpr std::uint32_t version = 1;
  static constexpr std::uint32_t version_with_migration = 2;

  std::uint64_t incarnation = 0;     ///< of the node's log
  log_position at;                   ///< index 0: a snapshot is being loaded
  std::span<std::byte const> state;  ///< the payload of a stub
  std::optional<pending_migration> migration = {};

  std::vector<std::byte> encode() const {
    std::vector<std::byte> bytes(frame_overhead);
    machine::detail::append(bytes, incarnation, at.index.value, at.ballot.value, state);
    if (migration) {
      machine::detail::append(bytes, migration->version, migration->last_version,
                              bytes_in(migration->cursor));
    }
    seal_frame(migration ? version_with_migration : version, bytes.size() - frame_overhead, bytes)
        .value();
    return bytes;
  }

  /// The result refers to `bytes`.
  static result<disk_checkpoint> decode(std::span<std::byte const> bytes) noexcept {
    bool const migrates = bytes.size() >= frame_overhead &&
                          detail::number_at(bytes.data() + 4, 4) == version_with_migration;
    auto const whole = read_frame(migrates ? version_with_migration : version, bytes, bytes.size());
    if (!whole) return whole.error();
    disk_checkpoint read;
    detail::byte_reader from{whole->payload};
    auto const get_migration = [&](pending_migration& to) {
      return from.get(to.version) && from.get(to.last_version) && from.get(to.cursor);
    };
    if (from.get(read.incarnation) && from.get(read.at.index.value) &&
        from.get(read.at.ballot.value) && from.get(read.state) &&
        (!migrates || get_migration(read.migration.emplace())) && from.at_end())
      return read;
    return from.error();
  }
};

/// A snapshot's payload is the sessions, the machine's versions, its origin if any, its records and
/// this.
struct disk_trailer {
  static constexpr std::size_t size = 8 + 1 + 4;
  static constexpr std::uint32_t magic = 0x314b5344;              // "DSK1"
  static constexpr std::uint32_t magic_with_origin = 0x324b5344;  // "DSK2"

  std::uint64_t record_bytes = 0;  ///< each key and each value has a length of 4 bytes in front
  bool is_full = false;
  bool has_origin = false;

  std::vector<std::byte> encode() const {
    std::vector<std::byte> bytes;
    machine::detail::append(bytes, record_bytes, is_full, has_origin ? magic_with_origin : magic);
    return bytes;
  }

  /// From the end of `bytes`.
  static result<disk_trailer> decode(std::span<std::byte const> bytes) noexcept {
    constexpr error other{errc::bad_input,
                          "the snapshot is of a state machine in memory, not of one on disk"};
    if (bytes.size() < size) return other;
    disk_trailer read;
    std::uint32_t found = 0;
    detail::byte_reader from{bytes.last(size)};
    if (!(from.get(read.record_bytes) && from.get(read.is_full) && from.get(found))) return other;
    read.has_origin = found == magic_with_origin;
    if (read.has_origin || found == magic) return read;
    return other;
  }
};

/// Passes the whole records at the front of `bytes` to `each(key, value)`, and returns their size.
std::size_t read_disk_records(std::span<std::byte const> bytes, auto const& each) {
  detail::byte_reader from{bytes};
  std::size_t used = 0;
  for (std::span<std::byte const> key, value; from.get(key) && from.get(value); used = from.at())
    each(text_in(key), text_in(value));
  return used;
}

}  // namespace synod::inline SYNOD_ABI::runtime
