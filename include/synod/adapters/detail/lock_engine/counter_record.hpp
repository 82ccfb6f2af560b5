// SPDX-License-Identifier: BSL-1.0
// A counter as one value that is replaced by compare-and-swap.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "synod/adapters/detail/lock_engine/text.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

/// Stored format 1, in decimal and separated by spaces: 1, the value, the version, 1 unless it was
/// erased, and the IDs of the latest writes, newest first. An erased counter keeps its record, so
/// that versions never repeat and a delayed write cannot succeed.
struct counter_record {
  static constexpr std::size_t max_writers = 64;

  std::int64_t value = 0;
  std::uint64_t version = 0;
  bool exists = false;
  std::vector<std::uint64_t> writers{};

  friend bool operator==(counter_record const&, counter_record const&) = default;
};

inline std::string format_counter(counter_record const& record) {
  std::string text = "1 " + std::to_string(record.value) + " " + std::to_string(record.version) +
                     (record.exists ? " 1" : " 0");
  for (std::uint64_t const each : record.writers) text.append(" ").append(std::to_string(each));
  return text;
}

inline std::optional<counter_record> parse_counter(std::string_view text) {
  auto const words = split(text, ' ');
  if (words.size() < 4 || words.size() > 4 + counter_record::max_writers || words[0] != "1")
    return std::nullopt;
  auto const value = to_number<std::int64_t>(words[1]);
  auto const version = to_number<std::uint64_t>(words[2]);
  if (!value || !version || (words[3] != "0" && words[3] != "1")) return std::nullopt;
  counter_record record{*value, *version, words[3] == "1"};
  for (std::size_t i = 4; i < words.size(); ++i) {
    auto const writer = to_number<std::uint64_t>(words[i]);
    if (!writer) return std::nullopt;
    record.writers.push_back(*writer);
  }
  return record;
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
