// SPDX-License-Identifier: BSL-1.0
// The calls of a machine that works on bytes (machine/detail/state_machine.hpp).
// Its names are public; its path is not.
#pragma once

#include <algorithm>
#include <cstddef>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/calls.hpp"
#include "synod/service/detail/call_type.hpp"

namespace synod::inline SYNOD_ABI {

/// For the machine's `apply`.
struct byte_command {
  std::vector<std::byte> bytes;
};
/// For the machine's `query`.
struct byte_question {
  std::vector<std::byte> bytes;
};

/// Stands for any such machine in `replicated<byte_machine>` and `client<byte_machine>`: the answer
/// is what the machine wrote.
struct byte_machine {
  using calls = synod::calls<byte_command, byte_question>;
  std::vector<std::byte> apply(byte_command const&);
  std::vector<std::byte> query(byte_question const&) const;
};

namespace detail {

template <class Call>
struct typed_call<byte_machine, Call> {
  static std::size_t size(void const* call) noexcept {
    return static_cast<Call const*>(call)->bytes.size();
  }
  static void write(void const* call, std::span<std::byte> to) noexcept {
    std::vector<std::byte> const& bytes = static_cast<Call const*>(call)->bytes;
    std::copy(bytes.begin(), bytes.end(), to.begin());
  }
  static void tell(call_listener const& to, std::span<std::byte const> bytes) {
    std::vector<std::byte> answer(bytes.begin(), bytes.end());
    to.tell(call_status::done, &answer);
  }
};

}  // namespace detail
}  // namespace synod::inline SYNOD_ABI
