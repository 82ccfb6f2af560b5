// SPDX-License-Identifier: BSL-1.0
// The contents of a sharded service's backup, as the entries of an ordinary backup file.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/agreed_version.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/reflect/detail/open_struct.hpp"
#include "synod/runtime/shard/base/ids.hpp"
#include "synod/runtime/shard/base/machine_program.hpp"
#include "synod/store/detail/backup_format.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

inline constexpr std::string_view sharded_backup_protocol = "sharded";
inline constexpr std::uint32_t sharded_backup_version = 2;  // 1 unless shards are missing
inline constexpr std::uint32_t backup_chunk_bytes = 128u << 10;

constexpr std::uint64_t chunk_size(std::uint64_t image_bytes, std::uint64_t offset) noexcept {
  return std::min<std::uint64_t>(image_bytes - offset, backup_chunk_bytes);
}

/// The first record, after the version. The images of the shards follow in order, in chunks.
struct backup_manifest {
  std::vector<machine_version> machine;    // and its parts
  std::vector<std::uint64_t> image_bytes;  // 0: the shard is missing

  std::vector<std::uint32_t> missing_shards() const {
    std::vector<std::uint32_t> missing;
    for (group_id shard = 0; shard < image_bytes.size(); ++shard) {
      if (image_bytes[shard] == 0) missing.push_back(shard);
    }
    return missing;
  }

  /// Whether the program has the same machine, or one that only adds to it.
  bool suits(machine_versions const& known) const { return extends(known, machine); }
};

/// Each function returns the next frame of the file, which is valid until the next call.
class backup_record_writer {
 public:
  byte_view header(backup_manifest const& contents, std::uint64_t era_bound = 0,
                   std::uint64_t cluster_id = 0) {
    log_index last{2};
    for (std::uint64_t const bytes : contents.image_bytes)
      last.value += (bytes + backup_chunk_bytes - 1) / backup_chunk_bytes;
    return frames_.header(
        {{cluster_id, last, std::string{sharded_backup_protocol}, 0, {}, era_bound}});
  }
  byte_view manifest(backup_manifest const& contents) {
    std::vector<std::byte> bytes;
    machine::detail::append(
        bytes, contents.missing_shards().empty() ? std::uint32_t{1} : sharded_backup_version,
        contents);
    return record(bytes);
  }
  /// Only the last chunk of an image may be shorter than `backup_chunk_bytes`.
  byte_view record(byte_view bytes) {
    std::vector<std::byte> framed(framed_bytes(bytes.size()));
    frame_entry(bytes, framed.data());
    return frames_.entries({{{1}, {0}}, {1}, entry_kind::payload}, framed);
  }

 private:
  detail::backup_encoder frames_;
};

struct image_chunk {
  group_id shard;
  std::uint64_t offset;
  byte_view bytes;
};

/// Takes what a `backup_decoder` yields. After a problem it ignores the rest.
class backup_record_reader {
 public:
  std::optional<image_chunk> add(payload const& frame) {
    if (problem_ == nullptr && frame.entries != 1) problem_ = inconsistent;
    if (problem_ != nullptr) return std::nullopt;
    byte_view const bytes = payload_reader{frame}.next();
    auto const& sizes = manifest_.image_bytes;
    if (sizes.empty()) {
      problem_ = read_manifest(bytes);
      skip_missing();
      return std::nullopt;
    }
    if (shard_ == sizes.size() || bytes.size() != chunk_size(sizes[shard_], offset_)) {
      problem_ = inconsistent;
      return std::nullopt;
    }
    image_chunk const chunk{shard_, offset_, bytes};
    offset_ += bytes.size();
    if (offset_ == sizes[shard_]) {
      ++shard_;
      offset_ = 0;
      skip_missing();
    }
    return chunk;
  }
  /// At the end of the file. Null if it was a complete backup.
  char const* problem(backup_info const& file) const {
    if (file.protocol != sharded_backup_protocol) return "not the backup of a sharded service";
    if (problem_ != nullptr) return problem_;
    return shard_ != 0 && shard_ == manifest_.image_bytes.size() ? nullptr : inconsistent;
  }
  backup_manifest const& manifest() const { return manifest_; }

 private:
  static constexpr char const* inconsistent = "damaged: inconsistent contents";

  void skip_missing() {
    while (shard_ < manifest_.image_bytes.size() && manifest_.image_bytes[shard_] == 0) ++shard_;
  }
  char const* read_manifest(byte_view bytes) {
    detail::byte_reader from{bytes};
    std::uint32_t version = 0;
    if (!from.get(version) || version == 0) return inconsistent;
    if (version > sharded_backup_version) return "the backup format is too new for this program";
    bool const is_valid =
        from.get(manifest_) && from.at_end() && !manifest_.machine.empty() &&
        manifest_.missing_shards().size() < (version == 1 ? 1 : manifest_.image_bytes.size()) &&
        !manifest_.image_bytes.empty();
    return is_valid ? nullptr : inconsistent;
  }

  backup_manifest manifest_;
  group_id shard_ = 0;
  std::uint64_t offset_ = 0;
  char const* problem_ = nullptr;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
