// SPDX-License-Identifier: BSL-1.0
// The records of an `indexed_log`; docs/stored-formats.md describes them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/consensus/log.hpp"
#include "synod/reflect/frame_bytes.hpp"

namespace synod::inline SYNOD_ABI::detail::indexed {

inline constexpr std::uint32_t format = 1;
/// An entry's key is its index, which lies between these two.
inline constexpr std::uint64_t header_key = 0;
inline constexpr std::uint64_t first_snapshot_key = max_index + 1;
inline constexpr std::size_t snapshot_piece_bytes = std::size_t{64} << 10;

/// Builds a frame of the record's key and further 64-bit numbers, followed by bytes.
class record_writer {
 public:
  explicit record_writer(std::uint64_t key) { numbers(key); }

  record_writer& numbers(auto... values) {
    for (std::uint64_t const value : {static_cast<std::uint64_t>(values)...}) {
      out_.resize(out_.size() + 8);
      put_number(&out_[out_.size() - 8], value, 8);
    }
    return *this;
  }
  record_writer& members(auto const& who) {
    numbers(who.members.size(), who.auto_leave);
    for (group_member const& one : who.members) numbers(one.node.value, one.bits());
    return *this;
  }
  record_writer& bytes(std::span<std::byte const> content) {
    out_.insert(out_.end(), content.begin(), content.end());
    return *this;
  }
  std::span<std::byte const> sealed() {
    (void)seal_frame(format, out_.size() - frame_overhead, out_);
    return out_;
  }

 private:
  std::vector<std::byte> out_ = std::vector<std::byte>(frame_overhead);
};

/// The inverse. After the first fault, `failure` is set and all values are zero or empty.
class record_reader {
 public:
  record_reader(std::uint64_t key, std::span<std::byte const> record) noexcept : key_(key) {
    auto const frame = read_frame(format, record, record.size());
    if (frame) rest_ = frame->payload;
    if (verified_frame_version(record) > format)
      failure_ = {errc::bad_input, "indexed_log: the format is too new for this program", key};
    expect(frame && frame->size == record.size() && number() == key);
  }

  error failure() const noexcept { return failure_; }
  void expect(bool holds) noexcept {
    if (holds) return;
    rest_ = {};
    if (failure_.code == errc::ok)
      failure_ = {errc::corrupt, "indexed_log: the record with this key is damaged or missing",
                  key_};
  }
  std::uint64_t number(std::uint64_t maximum = ~std::uint64_t{0}) noexcept {
    expect(rest_.size() >= 8 && number_at(rest_.data(), 8) <= maximum);
    if (rest_.empty()) return 0;
    std::uint64_t const value = number_at(rest_.data(), 8);
    rest_ = rest_.subspan(8);
    return value;
  }
  log_position position() noexcept { return {{number(max_index)}, {number(max_ballot)}}; }
  template <std::size_t N>
  basic_membership<N> members() noexcept {
    basic_membership<N> who;
    std::uint64_t const count = number(N);
    who.auto_leave = number(1) != 0;
    while (who.members.size() < count) {
      node_id const node{number()};
      who.members.push_back(group_member::of(node, number(127)));
    }
    expect(who.check().code == errc::ok);
    return who;
  }
  std::span<std::byte const> bytes() const noexcept { return rest_; }

 private:
  std::uint64_t key_;
  std::span<std::byte const> rest_;
  error failure_;
};

/// Everything but the entries and the bytes of the snapshot.
template <std::size_t N>
struct header {
  life boots;
  hard_state hard;
  log_position base;
  log_index last;
  basic_configuration<N> members_at_base;  ///< without members if nothing is compacted
  basic_snapshot_info<N> snapshot;         ///< of 0 bytes if there is none

  void write(record_writer& to) const {
    auto const& [first, second, third] = hard.words;
    to.numbers(boots.value, first, second, third, base.index.value, base.ballot.value, last.value);
    to.numbers(members_at_base.at.index.value, members_at_base.at.ballot.value)
        .members(members_at_base.who);
    to.numbers(snapshot.at.index.value, snapshot.at.ballot.value)
        .members(snapshot.who)
        .numbers(snapshot.bytes);
  }
  static header read(record_reader& from) noexcept {
    header const all{{from.number()},
                     {{from.number(), from.number(), from.number()}},
                     from.position(),
                     {from.number(max_index)},
                     {from.position(), from.members<N>()},
                     {from.position(), from.members<N>(), from.number(max_index)}};
    from.expect(all.base.index <= all.snapshot.at.index && all.snapshot.at.index <= all.last &&
                all.members_at_base.at.index <= all.base.index &&
                (all.base.index == log_index{}) == all.members_at_base.who.members.empty());
    return all;
  }
};

}  // namespace synod::inline SYNOD_ABI::detail::indexed
