// SPDX-License-Identifier: BSL-1.0
// What a log on plain files asks of a file system.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/result.hpp"

namespace synod::inline SYNOD_ABI::wal {

/// An open file. `read` gives exactly as many bytes as asked for; behind the end that is an error.
/// `sync` returns when all that was written is on disk. `settle` brings to disk what an earlier
/// process left unwritten, and forgets what could not be: what is read after it is on disk. An
/// error of the system has its number as its place.
template <class F>
concept open_file =
    std::movable<F> && requires(F& file, F const& same, std::uint64_t offset,
                                std::span<std::byte> to, std::span<std::byte const> from) {
      { same.size() } noexcept -> std::same_as<result<std::uint64_t>>;
      { same.read(offset, to) } noexcept -> std::same_as<error>;
      { file.write(offset, from) } noexcept -> std::same_as<error>;
      { file.sync() } noexcept -> std::same_as<error>;
      { file.settle() } noexcept -> std::same_as<error>;
    };

/// A directory of the log's own. `create(name, n)` makes a file of n zeros in place of one of that
/// name: when it returns, zeros and name are on disk. `remove` may be undone by a crash. `open` of
/// a file that is not there is `errc::unknown`. `explain` puts the system's words to an error.
/// `sync` brings to disk the names and contents that an earlier process, or a copy, left unsynced.
/// Calls of several threads at a time are allowed.
template <class D>
concept file_directory =
    std::movable<D> && open_file<typename D::file> &&
    requires(D const& files, std::string const& name, std::uint64_t bytes, error const& what) {
      { files.list() } -> std::same_as<result<std::vector<std::string>>>;
      { files.open(name) } -> std::same_as<result<typename D::file>>;
      { files.create(name, bytes) } -> std::same_as<result<typename D::file>>;
      { files.remove(name) } -> std::same_as<error>;
      { files.sync() } -> std::same_as<error>;
      { files.explain(what) } -> std::same_as<std::string>;
    };

}  // namespace synod::inline SYNOD_ABI::wal
