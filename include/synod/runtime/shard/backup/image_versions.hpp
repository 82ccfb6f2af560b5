// SPDX-License-Identifier: BSL-1.0
// The image of a shard that has never logged a version names none. It has that of the backup's
// manifest, which a service with another one needs to know.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/agreed_version.hpp"
#include "synod/runtime/shard/backup/backup_records.hpp"
#include "synod/runtime/shard/base/machine_program.hpp"
#include "synod/runtime/shard/base/transaction_messages.hpp"
#include "synod/runtime/shard/machine/shard_versions.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

inline bool begins_without_version(image_chunk const& chunk) {
  std::size_t const header = encoded_size(image_header{});
  byte_string const none = to_bytes(agreed_version{});
  return chunk.offset == 0 && chunk.bytes.size() >= header + none.size() &&
         std::ranges::equal(chunk.bytes.subspan(header, none.size()), none);
}

/// Rewrites such images, one after the other, as if their shards had logged the version.
class version_splicer {
 public:
  /// The result is valid until the next call.
  image_chunk operator()(image_chunk const& chunk, backup_manifest const& contents) {
    machine_versions const& versions = contents.machine;
    bool const is_first = begins_without_version(chunk);
    if (chunk.offset == 0) added_ = 0;
    if (!is_first && added_ == 0) return chunk;
    std::uint64_t const offset = chunk.offset + added_;
    byte_view rest = chunk.bytes;
    bytes_.clear();
    if (is_first) {
      byte_view const header = rest.first(encoded_size(image_header{}));
      bytes_.assign(header.begin(), header.end());
      append_logged(versions.front());
      rest = rest.subspan(header.size() + encoded_size(agreed_version{}));
      added_ = bytes_.size() + rest.size() - chunk.bytes.size();
    }
    bytes_.insert(bytes_.end(), rest.begin(), rest.end());
    if (chunk.offset + chunk.bytes.size() == contents.image_bytes[chunk.shard]) {
      for (std::size_t part = 1; part < versions.size(); ++part) append_logged(versions[part]);
    }
    return {chunk.shard, offset, bytes_};
  }

 private:
  void append_logged(machine_version const& version) {
    machine::detail::append(bytes_,
                            agreed_version{version, {{shard_versions::all_nodes, version}}});
  }

  byte_string bytes_;
  std::uint64_t added_ = 0;  // to the current image
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
