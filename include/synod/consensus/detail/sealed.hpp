// SPDX-License-Identifier: BSL-1.0
// A message that cannot be read before what it promises is on disk.
// Its names are public; its path is not.
#pragma once

#include <concepts>
#include <type_traits>
#include <utility>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/consensus/detail/durability.hpp"

namespace synod::inline SYNOD_ABI {

/// What a core hands to its host to send. The host holds it until `open` answers, oldest first.
template <class Message>
class sealed {
 public:
  sealed() = default;
  constexpr sealed(Message const& message, write_id needs) noexcept
      : message_(message), needs_(needs) {}
  /// Builds the message in its place, without a copy.
  template <std::invocable Build>
    requires std::same_as<std::invoke_result_t<Build>, Message>
  constexpr sealed(Build&& build, write_id needs) noexcept
      : message_(std::forward<Build>(build)()), needs_(needs) {}

  /// The write it waits for: for queues and oracles; shows no content.
  constexpr write_id needs() const noexcept { return needs_; }

  /// The message, or null while its write is not covered.
  constexpr Message const* open(durable const& upto) const& noexcept {
    return upto.covers(needs_) ? &message_ : nullptr;
  }
  Message const* open(durable const& upto) const&& SYNOD_DELETED("store it in a variable first");

 private:
  Message message_{};
  write_id needs_;
};

}  // namespace synod::inline SYNOD_ABI
