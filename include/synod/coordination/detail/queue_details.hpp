// SPDX-License-Identifier: BSL-1.0
// What version 2 of `queue_machine` adds to a topic, and its rules that need no other state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/any_duration.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/queue_calls.hpp"
#include "synod/machine/cow_map.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// At most 256 bytes of the text, without splitting a UTF-8 character.
inline std::string short_reason(std::string_view text) {
  std::size_t size = text.size() < 256 ? text.size() : 256;
  while (size != 0 && size < text.size() && (static_cast<unsigned char>(text[size]) & 0xc0) == 0x80)
    --size;
  return std::string{text.substr(0, size)};
}

/// How long a message waits after so many failed deliveries.
inline duration backoff_after(coordination::retry_backoff const& rule, std::uint64_t failures) {
  std::uint64_t const initial = clamped_duration{rule.initial}.ns;
  std::uint64_t const longest = clamped_duration{rule.max}.ns;
  if (failures < 2 || initial == 0) return {};
  std::uint64_t const doublings = failures - 2;
  return {doublings >= 64 || initial > longest >> doublings ? longest : initial << doublings};
}

/// Whether retention can drop a message sooner under `next`.
inline bool shortens(coordination::topic_settings const& was,
                     coordination::topic_settings const& next) noexcept {
  bool const expires_sooner =
      next.max_age.count() != 0 && (was.max_age.count() == 0 || next.max_age < was.max_age);
  bool const overflows_sooner =
      next.drop_oldest &&
      (!was.drop_oldest || next.max_messages < was.max_messages || next.max_bytes < was.max_bytes);
  return expires_sooner || overflows_sooner || next.min_age < was.min_age;
}

/// Its functions are defined in queue_topic.ipp.
struct queue_details {
  coordination::retry_backoff backoff{};

  // Records that were produced with a delay age from when they are due, so retention finds them in
  // `by_start` and not in the order of their offsets.
  cow_map<std::uint64_t, instant> starts{};
  cow_map<std::pair<std::uint64_t, std::uint64_t>, bool> by_start{};  // nanoseconds, then offset
  std::uint64_t pending_bytes = 0;  // of the records that are not due yet
  std::uint64_t pending_index_bytes = 0;

  // By offset and group. An entry counts only while the message is a dead letter of that group.
  cow_map<std::pair<std::uint64_t, std::string>, coordination::delivery_failure> failures{};
  std::uint64_t unix_ms = 0;  // as a consumer reported at `dated_at`
  instant dated_at{};

  SYNOD_LAZY void add_delayed(std::uint64_t offset, instant due, std::uint64_t bytes,
                              std::uint64_t indexed);
  SYNOD_LAZY void erase(std::uint64_t offset);
  std::uint64_t unix_ms_at(instant now) const {
    return unix_ms == 0 ? 0 : unix_ms + (now - dated_at).ns / 1'000'000;
  }
};

}  // namespace synod::inline SYNOD_ABI::detail
