// SPDX-License-Identifier: BSL-1.0
// What a batch of a log on plain files is made of: a byte that tells the kind, numbers of eight
// bytes, least byte first, and the bytes that some of them count.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/log.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/reflect/frame_bytes.hpp"

namespace synod::inline SYNOD_ABI::wal {

/// Begins a segment. The records behind it repeat what the earlier ones add up to, but for the
/// entries; the log ended there.
struct begin_record {
  log_index last;
};
struct life_record {
  synod::life life;
};
struct hard_record {
  hard_state hard;
};
struct commit_record {
  log_index upto;
};
struct truncate_record {
  log_index from;
};
/// Entries behind the last one; `bytes` are those of a payload.
struct entries_record {
  entry_run what;
  std::optional<synod::detail::wide_membership> who;
  std::span<std::byte const> bytes;
};
/// Entries up to `at` are forgotten, and those behind it too unless it `keeps` them. `before` is
/// the last configuration at or below it.
struct base_record {
  log_position at;
  std::optional<synod::detail::wide_configuration> before;
  bool keeps = true;
};
/// The file `id` holds the snapshot. `checksum` is that of the checksums of its slices.
struct snapshot_record {
  std::uint64_t id = 0;  ///< 0: none
  synod::detail::wide_snapshot_info info;
  std::uint64_t checksum = 0;
};
struct note_record {
  std::string_view name;
  std::string_view text;
};

enum class record_kind : std::uint8_t {
  begin = 1,
  life,
  hard,
  commit,
  truncate,
  entries,
  base,
  snapshot,
  note
};

/// Appends records to a batch.
class record_writer {
 public:
  explicit record_writer(std::vector<std::byte>& to) noexcept : to_(&to) {}

  void add(begin_record const& r) { put(record_kind::begin, r.last.value); }
  void add(life_record const& r) { put(record_kind::life, r.life.value); }
  void add(hard_record const& r) {
    put(record_kind::hard, r.hard.words[0], r.hard.words[1], r.hard.words[2]);
  }
  void add(commit_record const& r) { put(record_kind::commit, r.upto.value); }
  void add(truncate_record const& r) { put(record_kind::truncate, r.from.value); }
  void add(entries_record const& r) {
    auto const put_head = [&](auto... more) {
      put(record_kind::entries, r.what.first.index.value, r.what.first.ballot.value,
          r.what.last.value, static_cast<std::uint64_t>(r.what.kind), more...);
    };
    if (!r.who) {
      put_head(0, r.bytes.size());  // no members are a zero, too
      return append(r.bytes);
    }
    put_head();
    put_members(*r.who);
    put_bytes(r.bytes);
  }
  /// An `entries_record` of one entry, whose content is not framed yet.
  void add_entry(log_position at, std::span<std::byte const> content) {
    put(record_kind::entries, at.index.value, at.ballot.value, at.index.value,
        static_cast<std::uint64_t>(entry_kind::payload), 0, framed_bytes(content.size()));
    synod::detail::put_number(extend(entry_header_bytes), content.size(), entry_header_bytes);
    append(content);
  }
  void add(base_record const& r) {
    synod::detail::wide_configuration const before =
        r.before ? *r.before : synod::detail::wide_configuration{};
    put(record_kind::base, r.at.index.value, r.at.ballot.value, r.keeps ? 1 : 0,
        before.at.index.value, before.at.ballot.value);
    put_members(before.who);
  }
  void add(snapshot_record const& r) {
    put(record_kind::snapshot, r.id, r.info.at.index.value, r.info.at.ballot.value, r.info.bytes,
        r.checksum);
    put_members(r.info.who);
  }
  void add(note_record const& r) {
    put(record_kind::note);
    put_bytes(std::as_bytes(std::span{r.name}));
    put_bytes(std::as_bytes(std::span{r.text}));
  }

 private:
  template <class... Numbers>
  void put(record_kind kind, Numbers... n) {
    std::byte* at = extend(1 + 8 * sizeof...(n));
    *at++ = static_cast<std::byte>(kind);
    ((synod::detail::put_number(at, static_cast<std::uint64_t>(n), 8), at += 8), ...);
  }
  void put_members(synod::detail::wide_membership const& who) {
    std::byte* at = extend(8 + 16 * who.members.size());
    synod::detail::put_number(at, who.members.size() * 2 + (who.auto_leave ? 1 : 0), 8);
    for (group_member const& one : who.members) {
      synod::detail::put_number(at += 8, one.node.value, 8);
      synod::detail::put_number(at += 8, one.bits(), 8);
    }
  }
  void put_bytes(std::span<std::byte const> bytes) {
    synod::detail::put_number(extend(8), bytes.size(), 8);
    append(bytes);
  }
  void append(std::span<std::byte const> bytes) {
    to_->insert(to_->end(), bytes.begin(), bytes.end());
  }
  std::byte* extend(std::size_t n) {
    std::size_t const at = to_->size();
    to_->resize(at + n);
    return to_->data() + at;
  }

  std::vector<std::byte>* to_;
};

/// Takes records apart. What is not there reads as zeros, and `failed()` tells.
class record_reader {
 public:
  explicit record_reader(std::span<std::byte const> bytes) noexcept : left_(bytes) {}

  bool at_end() const noexcept { return left_.empty(); }
  bool failed() const noexcept { return failed_; }

  record_kind kind() noexcept {
    auto const byte = take(1);
    return byte.empty() ? record_kind{} : static_cast<record_kind>(byte[0]);
  }
  std::uint64_t number() noexcept {
    auto const bytes = take(8);
    return bytes.empty() ? 0 : synod::detail::number_at(bytes.data(), 8);
  }
  log_index index() noexcept { return {number()}; }
  log_position position() noexcept {
    log_index const at = index();
    return {at, {number()}};
  }
  synod::detail::wide_membership who() noexcept {
    synod::detail::wide_membership all;
    std::uint64_t const n = number();
    all.auto_leave = n % 2 != 0;
    failed_ = failed_ || n / 2 > largest_group_size;
    for (std::uint64_t i = 0; i < n / 2 && !failed_; ++i) {
      node_id const node{number()};
      std::uint64_t const bits = number();
      group_member const one = group_member::of(node, bits);
      failed_ = failed_ || one.bits() != bits;
      all.members.push_back(one);
    }
    failed_ = failed_ || all.check().code != errc::ok;
    return all;
  }
  std::span<std::byte const> bytes() noexcept { return take(number()); }
  std::string_view text() noexcept {
    auto const all = bytes();
    return {reinterpret_cast<char const*>(all.data()), all.size()};
  }

 private:
  std::span<std::byte const> take(std::uint64_t n) noexcept {
    if (failed_ || n > left_.size()) {
      failed_ = true;
      return {};
    }
    auto const taken = left_.first(static_cast<std::size_t>(n));
    left_ = left_.subspan(taken.size());
    return taken;
  }

  std::span<std::byte const> left_;
  bool failed_ = false;
};

/// Gives each record to `visit`, which tells whether it makes sense. False: one does not, or is
/// none.
template <class Visit>
bool read_records(std::span<std::byte const> bytes, Visit&& visit) {
  record_reader in(bytes);
  auto const seen = [&](auto const& record) { return !in.failed() && visit(record); };
  bool sound = true;
  while (sound && !in.at_end()) {
    switch (in.kind()) {
      case record_kind::begin: sound = seen(begin_record{in.index()}); break;
      case record_kind::life: sound = seen(life_record{{in.number()}}); break;
      case record_kind::hard:
        sound = seen(hard_record{{{in.number(), in.number(), in.number()}}});
        break;
      case record_kind::commit: sound = seen(commit_record{in.index()}); break;
      case record_kind::truncate: sound = seen(truncate_record{in.index()}); break;
      case record_kind::entries: {
        entries_record r;
        r.what.first = in.position();
        r.what.last = in.index();
        std::uint64_t const kind = in.number();
        r.what.kind = static_cast<entry_kind>(kind);
        if (synod::detail::wide_membership const who = in.who(); !who.members.empty()) r.who = who;
        r.bytes = in.bytes();
        sound = kind <= static_cast<std::uint64_t>(entry_kind::configuration) && seen(r);
        break;
      }
      case record_kind::base: {
        base_record r;
        r.at = in.position();
        r.keeps = in.number() != 0;
        synod::detail::wide_configuration before;
        before.at = in.position();
        before.who = in.who();
        if (!before.who.members.empty()) r.before = before;
        sound = seen(r);
        break;
      }
      case record_kind::snapshot: {
        snapshot_record r;
        r.id = in.number();
        r.info.at = in.position();
        r.info.bytes = in.number();
        r.checksum = in.number();
        r.info.who = in.who();
        sound = seen(r);
        break;
      }
      case record_kind::note: {
        std::string_view const name = in.text();
        sound = seen(note_record{name, in.text()});
        break;
      }
      default: sound = false;
    }
  }
  return sound;
}

}  // namespace synod::inline SYNOD_ABI::wal
