// SPDX-License-Identifier: BSL-1.0
// From the files of a directory to a log, or to an error that names the file and the place.
//
// A crash may tear the last batch, which nobody was told is on disk: it is cut. Every batch names
// the last one that was on disk before it, so whatever sound one of them names must be there:
// otherwise the files are damaged, and nothing of them is used or changed.
#pragma once

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/result.hpp"
#include "synod/store/detail/file_log/files.hpp"
#include "synod/store/detail/file_log/format.hpp"
#include "synod/store/detail/file_log/log_rebuilder.hpp"
#include "synod/store/detail/file_log/log_summary.hpp"
#include "synod/store/detail/file_log/records.hpp"
#include "synod/store/detail/file_log/slice_checksums.hpp"
#include "synod/store/detail/log_identity.hpp"
#include "synod/store/detail/newer_format.hpp"
#include "synod/store/log_table.hpp"

namespace synod::inline SYNOD_ABI::wal {

inline std::string segment_name(std::size_t i) { return "segment-" + std::to_string(i + 1); }
inline std::string snapshot_name(std::uint64_t id) { return "snapshot-" + std::to_string(id); }

/// Not empty while a backup is being restored into the log.
inline constexpr std::string_view restoring_note = "restoring";

/// The file of a segment.
template <open_file File>
struct segment_file {
  File file;
  std::uint64_t bytes = 0;     ///< its length
  std::uint64_t sequence = 0;  ///< 0: it holds nothing that is needed
};

/// The last batch, and where the next one goes.
struct log_end {
  std::size_t segment = 0;
  std::uint64_t offset = block_bytes;
  std::uint64_t number = 0;
  std::uint64_t link = 0;    ///< the checksum of its head
  std::uint64_t needed = 0;  ///< the first segment that it needs
  std::uint64_t files = 0;   ///< of segments that it tells of
};

/// All that a directory holds. Segments are in the order of their names.
template <file_directory Files, std::size_t N = max_group_size>
struct recovered_directory {
  std::vector<segment_file<typename Files::file>> segments;
  segment_header header;  ///< with the highest sequence that was ever used
  log_end end;
  log_summary state;
  basic_log_table<N> log;
  std::vector<std::uint64_t> slices;  ///< checksums of the snapshot's
  std::uint64_t highest_snapshot = 0;
};

struct recovery_options {
  std::uint64_t entropy = 0;
  std::size_t segment_bytes = 0;
  std::size_t chunk_bytes = 0;
  std::uint32_t max_snapshot_version = UINT32_MAX;
};

/// One attempt. Changes nothing, unless it founds the log; `why` gets the text of an error.
template <file_directory Files, std::size_t N = max_group_size>
class recovery {
 public:
  recovery(Files const& files, log_identity const& who, recovery_options const& options,
           std::string& why)
      : files_(files), who_(who), options_(options), why_(why) {}

  result<recovered_directory<Files, N>> run() {
    if (auto const bad = list(); bad.code != errc::ok) return bad;
    if (segments_ == 0) return found();
    if (auto const bad = open_segments(); bad.code != errc::ok) return bad;
    if (all_.header.sequence == 0) return begin_again();
    if (!(all_.header.owner == who_)) {
      return say(errc::not_empty, "",
                 "is another node's: it belongs to " + to_text(all_.header.owner) + ", this is " +
                     to_text(who_));
    }
    if (auto const bad = survey(); bad.code != errc::ok) return bad;
    if (auto const bad = replay(); bad.code != errc::ok) return bad;
    if (auto const note = all_.state.notes.find(restoring_note);
        note != all_.state.notes.end() && !note->second.empty()) {
      return say(errc::corrupt, "", "holds an interrupted restore: empty it and restore again");
    }
    if (auto const bad = check_snapshot_file(); bad.code != errc::ok) return bad;
    error const synced = files_.sync();
    if (synced.code != errc::ok) return failed("", synced);
    return std::move(all_);
  }

 private:
  // A sound head, wherever it stands.
  struct seen_head {
    std::size_t segment = 0;
    std::uint64_t offset = 0;
    batch_head head;
  };

  error say(errc code, std::string const& file, std::string const& text, std::uint64_t place = 0) {
    why_ = file.empty() ? text : file + ": " + text;
    return {code, code == errc::corrupt ? "file_log: damaged" : "file_log: cannot be opened",
            place};
  }
  error damaged(std::string const& file, std::uint64_t offset, std::string const& text) {
    return say(errc::corrupt, file, "damaged at offset " + std::to_string(offset) + ": " + text,
               offset);
  }
  error missing(std::string const& file) {
    return say(errc::corrupt, file, "damaged: the file is missing");
  }
  error failed(std::string const& file, error const& what) {
    return say(what.code, file, files_.explain(what), what.place);
  }

  // The number in a name; 0: another name.
  static std::uint64_t number_in(std::string_view name, std::string_view before) {
    std::uint64_t number = 0;
    if (!name.starts_with(before)) return 0;
    name.remove_prefix(before.size());
    char const* const digits = name.data();
    char const* const end = digits + name.size();
    return std::from_chars(digits, end, number).ptr == end ? number : 0;
  }

  // Comes before all other checks, because a later format may have other rules. A segment that
  // cannot be opened is reported by `open_segments`.
  error check_format(std::string const& name) {
    auto const file = files_.open(name);
    if (!file) return {};
    if (auto const bytes = file->size(); !bytes || *bytes < block_bytes) return {};
    image_.resize(block_bytes);
    if (auto const bad = file->read(0, image_); bad.code != errc::ok) return failed(name, bad);
    std::uint64_t const version = synod::detail::number_at(image_.data() + 4, 4);
    if (version <= format_version || read_header(image_).error().code != errc::bad_input) return {};
    return say(errc::bad_input, name,
               synod::detail::newer_format_text("file log", version, format_version));
  }

  error list() {
    auto const names = files_.list();
    if (!names) return failed("", names.error());
    std::string other;
    std::size_t highest = 0;
    for (std::string const& name : *names) {
      std::uint64_t const segment = number_in(name, "segment-");
      std::uint64_t const snapshot = number_in(name, "snapshot-");
      if (segment == 0 && snapshot == 0) other = name;
      if (segment != 0) {
        if (auto const bad = check_format(name); bad.code != errc::ok) return bad;
        ++segments_;
      }
      highest = std::max(highest, static_cast<std::size_t>(segment));
      all_.highest_snapshot = std::max(all_.highest_snapshot, snapshot);
    }
    if (highest != segments_ || (segments_ == 0 && all_.highest_snapshot != 0)) {
      std::size_t i = 0;
      while (std::find(names->begin(), names->end(), segment_name(i)) != names->end()) ++i;
      return missing(segment_name(i));
    }
    if (segments_ == 0 && !other.empty()) {
      return say(errc::not_empty, "", "holds no log, but other files, such as " + other);
    }
    return {};
  }

  result<recovered_directory<Files, N>> found() {
    splitmix64 draw(options_.entropy);
    all_.header = {who_, draw(), draw(), 1, whole_blocks(options_.segment_bytes)};
    auto made = files_.create(segment_name(0), all_.header.bytes);
    if (!made) return failed(segment_name(0), made.error());
    std::vector<std::byte> block(block_bytes);
    write_header(all_.header, block);
    error bad = made->write(0, block);
    if (bad.code == errc::ok) bad = made->sync();
    if (bad.code != errc::ok) return failed(segment_name(0), bad);
    all_.segments.push_back({std::move(made).value(), all_.header.bytes, 1});
    all_.end = {0, block_bytes, 0, 0, 1, 1};
    all_.state.apply(begin_record{}, 1);
    all_.log = basic_log_table<N>(options_.chunk_bytes);
    return std::move(all_);
  }

  // No header can be read. The first one is on disk before anything is written behind it.
  result<recovered_directory<Files, N>> begin_again() {
    for (std::size_t i = 0; i < segments_; ++i) {
      if (auto const bad = load(i); bad.code != errc::ok) return bad;
      std::size_t const letters = std::min<std::size_t>(4, image_.size());
      bool torn = i == 0 && all_.highest_snapshot == 0;
      for (std::size_t at = 0; at < letters; ++at) {
        torn = torn && (image_[at] == std::byte{} ||
                        image_[at] == static_cast<std::byte>(segment_letters >> 8 * at));
      }
      auto const behind = std::span{image_}.subspan(std::min(image_.size(), block_bytes));
      if (!torn || !std::all_of(behind.begin(), behind.end(),
                                [](std::byte b) { return b == std::byte{}; })) {
        return damaged(segment_name(0), 0, "not a log segment");
      }
    }
    all_.segments.clear();
    return found();
  }

  error open_segments() {
    for (std::size_t i = 0; i < segments_; ++i) {
      auto opened = files_.open(segment_name(i));
      if (!opened) return failed(segment_name(i), opened.error());
      auto const bytes = opened->size();
      if (!bytes) return failed(segment_name(i), bytes.error());
      all_.segments.push_back({std::move(opened).value(), *bytes, 0});
    }
    if (auto const bad = read_headers(); bad.code != errc::ok) return bad;
    // The last write of an earlier process may stand in the system's memory and never have
    // reached the disk. It is in one of the two newest.
    for (std::size_t i = 0; i < segments_; ++i) {
      if (all_.segments[i].sequence + 1 < all_.header.sequence) continue;
      if (auto const bad = all_.segments[i].file.settle(); bad.code != errc::ok) {
        return failed(segment_name(i), bad);
      }
    }
    return read_headers();
  }
  error read_headers() {
    all_.header = {};
    for (std::size_t i = 0; i < segments_; ++i) {
      if (auto const bad = look_at_header(i); bad.code != errc::ok) return bad;
    }
    return {};
  }
  error look_at_header(std::size_t i) {
    auto& segment = all_.segments[i];
    segment.sequence = 0;
    if (segment.bytes < block_bytes) return {};
    image_.resize(block_bytes);
    if (auto const bad = segment.file.read(0, image_); bad.code != errc::ok) {
      return failed(segment_name(i), bad);
    }
    auto const header = read_header(image_);
    if (!header && header.error().code == errc::bad_input) {
      return say(errc::bad_input, segment_name(i), "written by another version of the format");
    }
    if (!header) return {};
    if (all_.header.sequence != 0 && header->secret != all_.header.secret) {
      return damaged(segment_name(i), 0, "it belongs to another directory");
    }
    if (header->bytes != segment.bytes) {
      return damaged(segment_name(i), std::min(header->bytes, segment.bytes),
                     "its length was " + std::to_string(header->bytes));
    }
    segment.sequence = header->sequence;
    if (header->sequence > all_.header.sequence) all_.header = *header;
    return {};
  }

  error load(std::size_t i) {
    image_.resize(static_cast<std::size_t>(all_.segments[i].bytes));
    error const bad = all_.segments[i].file.read(0, image_);
    return bad.code == errc::ok ? error{} : failed(segment_name(i), bad);
  }

  // Every sound head of every file.
  error survey() {
    for (std::size_t i = 0; i < segments_; ++i) {
      if (auto const bad = load(i); bad.code != errc::ok) return bad;
      for (std::size_t at = 0; at < image_.size(); at += block_bytes) {
        auto const head = read_head(std::span{image_}.subspan(at), all_.header.secret, at);
        if (!head) continue;
        seen_.push_back({i, at, *head});
        durable_ = std::max(durable_, head->durable);
        needed_ = std::max(needed_, head->needed);
        highest_ = std::max(highest_, head->segment);
        if (head->files > segments_) return missing(segment_name(segments_));
      }
    }
    return {};
  }

  static std::size_t members_in(entries_record const& r) {
    return r.who ? r.who->members.size() : 0;
  }
  static std::size_t members_in(base_record const& r) {
    return r.before ? r.before->who.members.size() : 0;
  }
  static std::size_t members_in(snapshot_record const& r) { return r.info.who.members.size(); }
  static std::size_t members_in(auto const&) { return 0; }

  error replay() {
    log_summary& state = all_.state;
    std::size_t largest = 0;
    error bad = walk([&](auto const& record, std::uint64_t segment) {
      largest = std::max(largest, members_in(record));
      return state.apply(record, segment);
    });
    if (bad.code != errc::ok) return bad;
    if (all_.end.number < durable_) {
      return lost();
    }
    if (all_.end.number == 0) state.apply(begin_record{}, 0);
    if (largest > N) {
      error const why = synod::detail::group_too_large(largest);
      return say(why.code, "", std::string(why.what) + ": " + std::to_string(largest), largest);
    }
    basic_log_rebuilder<N> log(state.base, state.before, options_.chunk_bytes);
    bad = walk([&](auto const& record, std::uint64_t) { return log.apply(record); });
    if (bad.code != errc::ok) return bad;
    all_.log = log.take();
    if (all_.log.last() != state.last) {
      return damaged(segment_name(all_.end.segment), all_.end.offset,
                     "the log ends at index " + std::to_string(all_.log.last().value) +
                         ", not at " + std::to_string(state.last.value));
    }
    for (std::size_t i = 0; i < segments_; ++i) {
      if (in_use_[i] == 0) all_.segments[i].sequence = 0;
    }
    all_.header.sequence = std::max(all_.header.sequence, highest_);
    return {};
  }

  // Gives the records of all batches that follow one another, from the first that is needed.
  template <class Visit>
  error walk(Visit&& visit) {
    log_end& end = all_.end;
    end = {first_segment(), block_bytes, 0, 0, std::max<std::uint64_t>(needed_, 1), 0};
    if (end.segment == segments_) return lost_segment();
    in_use_.assign(segments_, 0);
    for (std::optional<std::size_t> i = end.segment; i; i = following()) {
      if (auto const bad = load(*i); bad.code != errc::ok) return bad;
      std::uint64_t const sequence = all_.segments[*i].sequence;
      std::uint64_t at = block_bytes;
      for (; at < image_.size(); at = end.offset) {
        auto const rest = std::span{image_}.subspan(static_cast<std::size_t>(at));
        auto const head = read_head(rest, all_.header.secret, at);
        if (!head || head->segment != sequence || (end.number != 0 && !follows(*head))) break;
        auto const records = read_batch(*head, rest, all_.header.secret, at);
        if (!records) break;
        if (!read_records(*records, [&](auto const& r) { return visit(r, sequence); })) {
          return damaged(segment_name(*i), at,
                         "valid records that are inconsistent with earlier ones");
        }
        end = {*i,           at + whole_blocks(head_bytes + head->bytes),
               head->number, head->checksum,
               head->needed, head->files};
        in_use_[*i] = 1;
      }
      if (in_use_[*i] == 0) break;
    }
    in_use_[end.segment] = 1;
    return {};
  }
  bool follows(batch_head const& head) const noexcept {
    return head.number == all_.end.number + 1 && head.previous == all_.end.link;
  }
  std::size_t first_segment() const noexcept {
    std::uint64_t const sequence = seen_.empty() ? all_.header.sequence : needed_;
    std::size_t i = 0;
    while (i < segments_ && all_.segments[i].sequence != sequence) ++i;
    return i;
  }
  // The segment that goes on where this one ends. There may be two: of a switch that a crash has
  // torn, and of the one that was made instead of it, later.
  std::optional<std::size_t> following() const noexcept {
    std::optional<std::size_t> newest;
    for (seen_head const& s : seen_) {
      std::uint64_t const sequence = all_.segments[s.segment].sequence;
      if (s.offset == block_bytes && s.head.segment == sequence && in_use_[s.segment] == 0 &&
          follows(s.head) && (!newest || sequence > all_.segments[*newest].sequence)) {
        newest = s.segment;
      }
    }
    return newest;
  }

  error lost_segment() {
    for (seen_head const& s : seen_) {
      if (s.head.segment == needed_) {
        return damaged(segment_name(s.segment), 0, "its header cannot be read");
      }
    }
    return say(errc::corrupt, "", "damaged: no file holds segment " + std::to_string(needed_));
  }
  // A batch that was on disk cannot be read. It stood behind the last one that can, or began the
  // next segment.
  error lost() {
    auto const later = [&](seen_head const& s) {
      return s.head.number > all_.end.number && s.head.segment >= needed_;
    };
    auto after = std::find_if(seen_.begin(), seen_.end(), later);
    for (auto s = after; s != seen_.end(); ++s) {
      if (later(*s) && s->head.number < after->head.number) after = s;
    }
    std::size_t segment = all_.end.segment;
    std::uint64_t offset = all_.end.offset;
    if (after->segment != segment) {
      std::size_t const next = next_segment();
      if (all_.segments[after->segment].sequence != after->head.segment) {
        segment = after->segment;
        offset = 0;
      } else if (after->segment != next || after->offset != block_bytes) {
        segment = next;
        offset = block_bytes;
      }
    }
    return damaged(segment_name(segment), offset, "a batch that was on disk cannot be read");
  }

  // By its header. There is one: something stands behind the gap.
  std::size_t next_segment() const noexcept {
    auto const sequence = [&](std::size_t i) { return all_.segments[i].sequence; };
    std::size_t next = all_.end.segment;
    for (std::size_t i = 0; i < segments_; ++i) {
      if (sequence(i) > sequence(all_.end.segment) &&
          (next == all_.end.segment || sequence(i) < sequence(next))) {
        next = i;
      }
    }
    return next;
  }

  error check_snapshot_file() {
    snapshot_record const& kept = all_.state.snapshot;
    if (kept.id == 0) return {};
    std::string const name = snapshot_name(kept.id);
    auto const file = files_.open(name);
    if (!file && file.error().code == errc::unknown) return missing(name);
    if (!file) return failed(name, file.error());
    std::uint64_t const slices = (kept.info.bytes + slice_bytes - 1) / slice_bytes;
    auto const length = file->size();
    if (!length) return failed(name, length.error());
    if (*length < kept.info.bytes + 8 * slices)
      return damaged(name, *length, "unexpected end of file");
    image_.resize(static_cast<std::size_t>(8 * slices));
    error bad = file->read(kept.info.bytes, image_);
    if (bad.code != errc::ok) return failed(name, bad);
    if (checksum_of(image_) != kept.checksum) {
      return damaged(name, kept.info.bytes, "the checksums there are not this snapshot's");
    }
    for (std::uint64_t i = 0; i < slices; ++i) {
      all_.slices.push_back(synod::detail::number_at(image_.data() + 8 * i, 8));
    }
    for (std::uint64_t i = 0; i < slices; ++i) {
      std::uint64_t const at = i * slice_bytes;
      image_.resize(
          static_cast<std::size_t>(std::min<std::uint64_t>(slice_bytes, kept.info.bytes - at)));
      bad = file->read(at, image_);
      if (bad.code != errc::ok) return failed(name, bad);
      if (checksum_of(image_) != all_.slices[static_cast<std::size_t>(i)]) {
        return damaged(name, at, "snapshot checksum mismatch");
      }
      if (i != 0 || image_.size() < frame_overhead) continue;
      std::uint64_t const version = synod::detail::number_at(image_.data() + 4, 4);
      if (version > options_.max_snapshot_version) {
        return say(
            errc::bad_input, name,
            synod::detail::newer_format_text("snapshot", version, options_.max_snapshot_version));
      }
    }
    return {};
  }

  Files const& files_;
  log_identity const& who_;
  recovery_options const& options_;
  std::string& why_;
  recovered_directory<Files, N> all_;
  std::size_t segments_ = 0;
  std::vector<std::byte> image_;  // of one file
  std::vector<seen_head> seen_;
  std::vector<std::uint32_t> in_use_;  // flags; a vector of bool costs 60 more functions to compile
  std::uint64_t durable_ = 0;
  std::uint64_t needed_ = 0;
  std::uint64_t highest_ = 0;  // segment that any head names
};

}  // namespace synod::inline SYNOD_ABI::wal
