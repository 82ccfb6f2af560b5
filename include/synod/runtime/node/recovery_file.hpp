// SPDX-License-Identifier: BSL-1.0
// Reports and plans as files: a title, the format (u32), the record, and a checksum of all that
// (u64). A record names its `format`, says whether it `is_plan`, and has an `is_valid` function.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/hash/detail/xxh3.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/reflect/decode.hpp"

namespace synod::inline SYNOD_ABI::runtime {

inline constexpr std::uint32_t sharded_recovery_format = 1;
inline constexpr std::uint32_t plain_recovery_format = 2;
inline constexpr std::uint64_t max_recovery_file_bytes = 256U << 20;

inline std::uint64_t record_hash(std::span<std::byte const> bytes) {
  return xxh3::hash(std::string_view{reinterpret_cast<char const*>(bytes.data()), bytes.size()},
                    0) |
         1;
}

template <class Record>
std::span<std::byte const> file_title() {
  std::string_view const text =
      Record::is_plan ? "synod recovery plan\n" : "synod recovery report\n";
  return std::as_bytes(std::span{text});
}

/// Whether the file begins like one with this record. It may still be damaged.
template <class Record>
bool has_format_of(std::span<std::byte const> bytes) {
  auto const title = file_title<Record>();
  return bytes.size() >= title.size() + 4 && std::ranges::equal(bytes.first(title.size()), title) &&
         decode<std::uint32_t>(bytes.subspan(title.size(), 4)).value() == Record::format;
}

template <class Record>
std::vector<std::byte> to_recovery_file(Record const& record) {
  auto const title = file_title<Record>();
  std::vector<std::byte> bytes(title.begin(), title.end());
  machine::detail::append(bytes, Record::format, record);
  machine::detail::append(bytes, record_hash(bytes));
  return bytes;
}

template <class Record>
result<Record> from_recovery_file(std::span<std::byte const> bytes) {
  auto const title = file_title<Record>();
  if (bytes.size() < title.size() || !std::ranges::equal(bytes.first(title.size()), title)) {
    return error{errc::bad_input, Record::is_plan ? "not a plan from `synodctl recover plan`"
                                                  : "not a report from `synodctl recover collect`"};
  }
  constexpr error damaged{errc::corrupt, "damaged; copy it again, as a binary file"};
  if (bytes.size() < title.size() + 12) return damaged;
  auto const checked = bytes.first(bytes.size() - 8);
  if (decode<std::uint64_t>(bytes.last(8)).value() != record_hash(checked)) return damaged;
  std::uint32_t const format = decode<std::uint32_t>(bytes.subspan(title.size(), 4)).value();
  if (format != Record::format) {
    return error{errc::bad_input, format == sharded_recovery_format
                                      ? "it is of another cluster, which is sharded"
                                  : format == plain_recovery_format
                                      ? "it is of another cluster, which is not sharded"
                                      : "its format is too new for this program"};
  }
  auto record = decode<Record>(checked.subspan(title.size() + 4));
  if (!record || !is_valid(*record)) return damaged;
  return record;
}

}  // namespace synod::inline SYNOD_ABI::runtime
