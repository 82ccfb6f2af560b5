// SPDX-License-Identifier: BSL-1.0
// The note by which a file log keeps an incoming snapshot across a restart.
#pragma once

#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>

#include "synod/base/detail/abi.hpp"
#include "synod/consensus/log.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// It is written after the bytes that it describes, and emptied when the term changes: another
/// leader's snapshot of the same index may have other bytes.
struct partial_snapshot {
  static constexpr std::string_view note = "incoming snapshot";

  std::uint64_t id = 0;  ///< of its file; 0: there is none
  received_prefix prefix;
  std::uint64_t checksum = 0;  ///< of the prefix

  std::string text() const {
    std::string all;
    for (std::uint64_t const each :
         {id, prefix.at.index.value, prefix.at.ballot.value, prefix.total, prefix.bytes, checksum})
      all.append(std::to_string(each)).push_back(' ');
    return all;
  }
  static partial_snapshot parse(std::string_view text) noexcept {
    partial_snapshot read;
    received_prefix& got = read.prefix;
    char const* at = text.data();
    char const* const end = at + text.size();
    for (std::uint64_t* const each : {&read.id, &got.at.index.value, &got.at.ballot.value,
                                      &got.total, &got.bytes, &read.checksum}) {
      at = std::from_chars(at, end, *each).ptr;
      if (at == end || *at != ' ') return {};
      ++at;
    }
    return got.bytes < got.total ? read : partial_snapshot{};
  }
  static partial_snapshot in(auto const& notes) noexcept {
    auto const found = notes.find(note);
    return found == notes.end() ? partial_snapshot{} : parse(found->second);
  }
};

}  // namespace synod::inline SYNOD_ABI::detail
