// SPDX-License-Identifier: BSL-1.0
// The frozen view of a typed machine.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <type_traits>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/reflect/detail/chunk_writer.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// `static constexpr bool snapshot_by_copy = true;` promises that a copy of the machine is cheap,
/// and that another thread may read and destroy it while commands change the original.
template <class Machine>
concept offers_frozen_copy =
    requires { requires std::bool_constant<Machine::snapshot_by_copy>::value; };

/// A view as `freezable` describes it.
template <class Machine>
class frozen_copy {
 public:
  explicit frozen_copy(Machine copy) : copy_(std::move(copy)) {}

  Machine const& machine() const noexcept { return copy_; }
  std::uint64_t saved_size() const { return copy_.saved_size(); }
  void save(auto&& sink) const {
    auto forward = [&](std::span<std::byte const> chunk) { return sink(chunk); };
    chunk_writer to{&forward};
    copy_.write_to(to);
    to.flush();
  }

 private:
  Machine copy_;
};

}  // namespace synod::inline SYNOD_ABI::detail
