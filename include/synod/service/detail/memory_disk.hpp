// SPDX-License-Identifier: BSL-1.0
// The log of a service that keeps nothing on disk.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "synod/base/detail/abi.hpp"
#include "synod/base/result.hpp"
#include "synod/service/detail/any_log.hpp"
#include "synod/store/memory_log.hpp"

namespace synod::inline SYNOD_ABI {

/// A `memory_log` with the notes of a node: what it holds lives as long as it does, so that a
/// service can be ended and started again on it. `incarnation`: any number that no other one has.
template <std::size_t N>
class sized_memory_disk : public sized_memory_log<N> {
 public:
  using memory_disk = sized_memory_disk;  ///< for derived classes

  explicit sized_memory_disk(std::uint64_t incarnation) noexcept : incarnation_(incarnation) {}

  std::uint64_t incarnation() const noexcept { return incarnation_; }
  std::optional<std::string> note(std::string_view name) const {
    auto const found = notes_.find(name);
    return found == notes_.end() ? std::nullopt : std::optional{found->second};
  }
  void put_note(std::string_view name, std::string_view text) {
    notes_.insert_or_assign(std::string(name), std::string(text));
  }
  error sync() noexcept { return {}; }
  std::string last_error() const { return this->failure() ? this->failure()->why.what : ""; }

 private:
  std::uint64_t incarnation_;
  std::map<std::string, std::string, std::less<>> notes_;
};

using memory_disk = sized_memory_disk<max_group_size>;

static_assert(node_store<memory_disk>);

}  // namespace synod::inline SYNOD_ABI
