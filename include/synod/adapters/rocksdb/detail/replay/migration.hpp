// SPDX-License-Identifier: BSL-1.0
// Rewrites a database of format 1 in the current format.
//
// 1. The snapshot is copied, part by part, to an unused id. Both formats ignore such parts.
// 2. One batch replaces all other records, switches to the copy and deletes the other parts.
// 3. A flush makes that durable.
//
// Nothing goes through the write-ahead log, whose tail a power failure could tear. A batch never
// spans memtables, and RocksDB installs flushed memtables atomically and in order. So a crash
// leaves either format 1, from which the migration starts again, or the finished result.
#pragma once

#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "synod/adapters/rocksdb/detail/disk_edit.hpp"
#include "synod/adapters/rocksdb/detail/loading.hpp"
#include "synod/adapters/rocksdb/detail/records.hpp"
#include "synod/adapters/rocksdb/detail/replay/format_1.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

class migration {
 public:
  /// `old` is what `loader` has read and verified. It is out of date after `run`.
  migration(::rocksdb::DB& db, loaded const& old) : db_(db), old_(old), state_(old.now) {}

  ::rocksdb::Status run() {
    ::rocksdb::Status status = copy_snapshot();
    if (status.ok()) status = convert_entries();
    if (status.ok()) status = convert_metadata();
    if (status.ok()) status = write_batch();
    return status.ok() ? db_.Flush({}) : status;
  }

 private:
  disk_edit edit() noexcept { return {batch_, state_, scratch_}; }
  std::uint64_t copy_id() const noexcept { return old_.highest_id + 1; }

  ::rocksdb::Status write_batch() {
    ::rocksdb::WriteOptions options;
    options.disableWAL = true;
    ::rocksdb::Status status = db_.Write(options, &batch_);
    batch_.Clear();
    return status;
  }

  ::rocksdb::Status copy_snapshot() {
    edit().drop_parts_but(old_.snapshot.id);  // such as the copy of an interrupted attempt
    std::string value;
    std::vector<std::byte> part;
    std::uint64_t offset = 0;
    for (std::uint64_t const end : old_.snapshot.ends) {
      ::rocksdb::Status status = db_.Get({}, key{table::parts, old_.snapshot.id, offset}, &value);
      if (!status.ok()) return status;
      auto const bytes = bytes_of(value);
      auto const whole = read_frame(version_of(table::parts, old_.format), bytes, bytes.size());
      if (!whole) return ::rocksdb::Status::Corruption(whole.error().what);
      part.assign(bytes.begin(), bytes.end());
      edit().put_part(copy_id(), offset, part);
      status = write_batch();
      if (!status.ok()) return status;
      offset = end;
    }
    return ::rocksdb::Status::OK();
  }

  // Every checksum changes, so the chain of pieces is linked again.
  ::rocksdb::Status convert_entries() {
    std::string value;
    state_.state.link = 0;
    for (std::size_t i = 0; i < old_.pieces.size(); ++i) {
      ::rocksdb::Status status =
          db_.Get({}, key{table::entries, old_.pieces[i].first.value}, &value);
      if (!status.ok()) return status;
      auto piece = decode_record<piece_record>(old_.format, table::entries, value);
      if (!piece) return ::rocksdb::Status::Corruption(piece.error().what);
      piece->link = state_.state.link;
      state_.state.link = edit().put_piece(*piece);
    }
    return ::rocksdb::Status::OK();
  }

  ::rocksdb::Status convert_metadata() {
    meta_record const& meta = old_.now.meta;
    if (meta.snapshot != 0) {
      edit().set_snapshot(copy_id(), {meta.at, meta.who, meta.bytes});
    } else if (old_.now.state.meta != 0) {
      edit().set_configuration({meta.configured_at, meta.configured});
    }
    for (auto const& [name, text] : old_.notes) edit().put_note({name, text});
    edit().put_state();
    return batch_.Put(key{table::identity}, scratch_.seal(table::identity, *old_.identity));
  }

  ::rocksdb::DB& db_;
  loaded const& old_;
  disk_state state_;
  ::rocksdb::WriteBatch batch_;
  sealed_record scratch_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail
