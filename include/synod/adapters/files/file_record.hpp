// SPDX-License-Identifier: BSL-1.0
// One record on disk, in a plain file: for nodes that need no log.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "synod/adapters/files/detail/posix_files.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/detail/record_store.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/reflect/frame.hpp"
#include "synod/store/log_store.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// A `record_store` on a directory of its own, which it locks. A write waits for the disk, for
/// two syncs: a new file takes the place of the old one, so that the record is there as a whole or
/// as it was. A damaged file is an error, never an older record.
///
/// The directory is the node: one that is lost or was restored from a copy is another node, and
/// must not come back under the old id. Running out of memory ends the program.
template <reflected Record>
class file_record : public completes_writes {
 public:
  /// Opens the directory, or makes it. `why` gets the text of an error. Errors: those of
  /// `posix_files::open`.
  static result<file_record> open(std::string const& path, std::string& why) {
    result<posix_files> files = posix_files::open(path, why);
    if (!files) return files.error();
    return file_record{std::move(files).value()};
  }

  /// Errors: `corrupt` and others of `decode_frame` (the file is damaged, or of another type),
  /// `write_failed`. A format that is too new is `bad_input`, and the file is not changed.
  result<recovered_record<Record>> recover() noexcept {
    result<posix_files::file> const file = files_.open("record");
    if (!file && file.error().code != errc::unknown) return file.error();
    if (file) {
      result<std::uint64_t> const size = file->size();
      if (!size) return size.error();
      std::vector<std::byte> bytes(static_cast<std::size_t>(*size));
      if (error const bad = file->read(0, bytes); bad.code != errc::ok) return bad;
      auto held = decode_frame<recovered_record<Record>>(version, bytes, bytes.size());
      if (!held) return explain(held.error(), bytes);
      held_ = std::move(held).value();
    }
    held_.life = next(held_.life);
    if (error const bad = save(); bad.code != errc::ok) return bad;
    return held_;
  }

  void write(Record const& record, payload, write_id id) noexcept {
    if (failure_) return;
    held_.record = record;
    if (error const bad = save(); bad.code != errc::ok) {
      failure_ = failed_write{id, bad};
    } else {
      completed_.push_back(complete(id));
    }
  }
  std::optional<completion> poll(instant) noexcept {
    if (completed_.empty()) return std::nullopt;
    completion const first = completed_.front();
    completed_.erase(completed_.begin());
    return first;
  }
  /// The first write that did not reach the disk. There is none after it.
  std::optional<failed_write> failure() const noexcept { return failure_; }

 private:
  static constexpr std::uint32_t version = 1;

  explicit file_record(posix_files files) : files_(std::move(files)) {}

  // A record may carry a format version of its own, as `caspaxos::record` does.
  static error explain(error why, std::vector<std::byte> const& bytes) noexcept {
    auto const whole = read_frame(version, bytes, bytes.size());
    if (whole && whole->size == bytes.size()) {
      why.what = "file_record: the record is intact, but its format is too new or its type differs";
    }
    return why;
  }

  error save() noexcept {
    std::vector<std::byte> bytes(frame_overhead + encoded_size(held_));
    if (auto const framed = encode_frame(version, held_, bytes); !framed) return framed.error();
    return files_.replace("record", bytes);
  }

  posix_files files_;
  recovered_record<Record> held_;
  std::vector<completion> completed_;  // and not yet told
  std::optional<failed_write> failure_;
};

}  // namespace synod::inline SYNOD_ABI::adapters

#endif

#include "synod/base/detail/restore_macros.inc"
