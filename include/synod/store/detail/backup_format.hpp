// SPDX-License-Identifier: BSL-1.0
// Encodes and verifies backup files. docs/stored-formats.md describes the format.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/log.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/reflect/frame_bytes.hpp"
#include "synod/store/detail/backup_info.hpp"
#include "synod/store/detail/snapshot_stream.hpp"

namespace synod::inline SYNOD_ABI::detail {

inline constexpr std::uint32_t backup_version = 3;
inline constexpr std::uint64_t backup_magic = 0x4b4142444f4e5953;  // "SYNODBAK"
inline constexpr std::uint64_t max_backup_frame = 16u << 20;
inline constexpr std::uint64_t max_backup_no_ops = 4096;  // in one frame

struct backup_header {
  backup_info info;
  log_position base{{1}, {0}};  ///< of the snapshot or, without one, of the bootstrap entry
  std::uint64_t snapshot_bytes = 0;
};

/// Each function returns the next frame, which is valid until the next call.
class backup_encoder {
 public:
  using bytes = std::span<std::byte const>;

  bytes header(backup_header const& h) {
    std::string const names = h.info.protocol + ' ' + h.info.program;
    return seal({h.info.cluster_id, h.info.index.value, h.base.index.value, h.base.ballot.value,
                 h.snapshot_bytes, h.info.era_bound},
                std::as_bytes(std::span{names}));
  }
  bytes snapshot_part(bytes part) { return seal({}, part); }
  /// Without bytes, the entries are no-ops.
  bytes entries(entry_run const& run, bytes framed) {
    return seal({run.first.ballot.value, run.length()}, framed);
  }

 private:
  bytes seal(std::initializer_list<std::uint64_t> numbers, bytes rest) {
    frame_.resize(frame_overhead + 8 + 8 * numbers.size() + rest.size());
    std::byte* at = frame_.data() + frame_overhead;
    put_number(at, link_, 8);
    for (std::uint64_t const number : numbers) put_number(at += 8, number, 8);
    std::copy(rest.begin(), rest.end(), at + 8);
    (void)seal_frame(backup_version, frame_.size() - frame_overhead, frame_);
    link_ = number_at(frame_.data() + checksum_offset, 8);
    return frame_;
  }

  std::vector<std::byte> frame_;
  std::uint64_t link_ = backup_magic;
};

/// `read(offset, span)` fills the span from a file of `size` bytes.
template <class Read>
class backup_decoder {
 public:
  backup_decoder(Read& read, std::uint64_t size) : read_(read), size_(size) {}

  /// Passes the contents to `write(log_batch, payload)`, without hard state or membership. The
  /// place of an error is the offset of its frame.
  result<backup_info> run(auto&& write) {
    char const* problem = read_header();
    if (problem == nullptr) problem = read_snapshot(write);
    if (problem == nullptr) problem = read_entries(write);
    if (problem != nullptr) return error{errc::corrupt, problem, offset_};
    if (next_ != size_) return error{errc::corrupt, "damaged: data follows the end", next_};
    return header_.info;
  }

 private:
  static constexpr char const* truncated = "damaged: the backup is truncated";
  static constexpr char const* inconsistent = "damaged: inconsistent contents";

  char const* read_header() {
    if (char const* const problem = next_frame(5)) return problem;
    header_.info.cluster_id = number();
    header_.info.index = {number()};
    header_.base = {{number()}, {number()}};
    header_.snapshot_bytes = number();
    if (version_ >= 3) {
      if (rest_.size() < 8) return inconsistent;
      header_.info.era_bound = number();
    }
    std::string_view const names{reinterpret_cast<char const*>(rest_.data()), rest_.size()};
    std::size_t const space = names.find(' ');  // none in format 1
    header_.info.protocol = names.substr(0, space);
    if (space != std::string_view::npos) header_.info.program = names.substr(space + 1);
    header_.info.bytes = size_;
    bool const is_valid =
        header_.base.index.value != 0 && header_.base.index <= header_.info.index &&
        header_.info.index.value < max_index / 2 && header_.base.ballot.value < max_ballot &&
        (header_.snapshot_bytes != 0 || header_.base == backup_header{}.base);
    return is_valid ? nullptr : inconsistent;
  }
  char const* read_snapshot(auto& write) {
    snapshot_stream whole;
    for (std::uint64_t done = 0; done < header_.snapshot_bytes; done += rest_.size()) {
      if (char const* const problem = next_frame(0)) return problem;
      if (rest_.empty() || rest_.size() > header_.snapshot_bytes - done) return inconsistent;
      log_batch batch;
      batch.chunk = snapshot_chunk{header_.base, done, static_cast<std::uint32_t>(rest_.size()),
                                   header_.snapshot_bytes};
      whole.add(rest_);
      if (batch.chunk->is_last() && whole.finish().code != errc::ok) return inconsistent;
      write(batch, payload{rest_, 0});
    }
    return nullptr;
  }
  char const* read_entries(auto& write) {
    for (log_position last = header_.base; last.index < header_.info.index;) {
      if (char const* const problem = next_frame(2)) return problem;
      ballot const term{number()};
      std::uint64_t const count = number();
      auto const framed = parse_payload(rest_);
      if (term < last.ballot || term.value >= max_ballot || count == 0 ||
          count > header_.info.index.value - last.index.value ||
          (rest_.empty() ? count > max_backup_no_ops : !framed || framed->entries != count)) {
        return inconsistent;
      }
      log_batch batch;
      batch.entries = entry_run{{next(last.index), term},
                                {last.index.value + count},
                                rest_.empty() ? entry_kind::no_op : entry_kind::payload};
      last = {batch.entries->last, term};
      write(batch, rest_.empty() ? payload{} : *framed);
    }
    return nullptr;
  }

  char const* next_frame(std::size_t numbers) {
    offset_ = next_;
    char const* const foreign = offset_ == 0 ? "not a synod backup" : "damaged: unexpected frame";
    if (size_ - offset_ < frame_overhead) return offset_ == 0 ? foreign : truncated;
    frame_.resize(frame_overhead);
    read_(offset_, std::span{frame_});
    std::uint64_t const length = number_at(frame_.data() + 8, 8);
    if (number_at(frame_.data(), 4) != frame_letters || length > max_backup_frame) return foreign;
    if (length > size_ - offset_ - frame_overhead) return truncated;
    frame_.resize(frame_overhead + static_cast<std::size_t>(length));
    read_(offset_, std::span{frame_});
    version_ = verified_frame_version(frame_);
    if (version_ == 0) return "damaged: checksum mismatch";
    if (version_ > backup_version) return "the backup format is too new for this program";
    rest_ = std::span{frame_}.subspan(frame_overhead);
    if (length < 8 + 8 * numbers || number() != link_) return foreign;
    link_ = number_at(frame_.data() + checksum_offset, 8);
    next_ += frame_.size();
    return nullptr;
  }
  std::uint64_t number() noexcept {
    std::uint64_t const value = number_at(rest_.data(), 8);
    rest_ = rest_.subspan(8);
    return value;
  }

  Read& read_;
  std::uint64_t size_;
  std::uint64_t offset_ = 0;  // of the current frame
  std::uint32_t version_ = 0;
  std::uint64_t next_ = 0;
  std::uint64_t link_ = backup_magic;
  backup_header header_;
  std::vector<std::byte> frame_;
  std::span<std::byte const> rest_;  // its unread part
};

}  // namespace synod::inline SYNOD_ABI::detail
