// SPDX-License-Identifier: BSL-1.0
// Brings blocks to disk around the system's memory (O_DIRECT), by one call each.
#pragma once

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/adapters/files/detail/posix_files.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/result.hpp"

namespace synod::inline SYNOD_ABI::adapters {

/// Belongs to one thread.
class direct_writes {
 public:
  /// Longer ones are not for it: they are copied.
  static constexpr std::size_t most_bytes = 256u << 10;

  /// Opens the file in this way, unless it is the last one. False: not every file system allows it.
  template <class Files>
  bool open(Files const& files, std::string const& name) {
    if (name != name_) {
      auto opened = files.open_direct(name);
      file_ = opened ? std::move(opened).value() : owned_descriptor{};
      name_ = name;
    }
    return static_cast<bool>(file_);
  }

  /// The bytes, and zeros up to the next whole block, are on disk when this returns. An error has
  /// the system's number as its place.
  error write(std::uint64_t offset, std::span<std::byte const> from) {
    std::size_t const count = (from.size() + sizeof(block) - 1) / sizeof(block);
    if (blocks_.size() < count) blocks_.resize(count);
    std::span const bytes{reinterpret_cast<std::byte*>(blocks_.data()), count * sizeof(block)};
    std::fill(std::copy(from.begin(), from.end(), bytes.begin()), bytes.end(), std::byte{});
    ::ssize_t const n =
        ::pwrite(file_.get(), bytes.data(), bytes.size(), static_cast<::off_t>(offset));
    if (n == std::ssize(bytes)) return {};
    // Where less was written than asked for, nobody knows why.
    return {errc::write_failed, "", static_cast<std::uint64_t>(n < 0 ? errno : EIO)};
  }

 private:
  struct alignas(4096) block : std::array<std::byte, 4096> {};

  owned_descriptor file_;
  std::string name_;
  std::vector<block> blocks_;
};

}  // namespace synod::inline SYNOD_ABI::adapters
