// SPDX-License-Identifier: BSL-1.0
// The one error type of nodes and clients. service/detail/service_options.hpp exports it.
// Its names are public; its path is not.
#pragma once

#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI {

/// Why a service does not start, or has ended by itself.
enum class failure_kind : std::uint8_t {
  option,    ///< one is wrong, or does not fit what the log or the other nodes say
  data,      ///< the log: damaged, another node's, in use, not writable
  address,   ///< one cannot be listened on
  disk,      ///< it failed while the node ran
  removed,   ///< the node belongs to the service no more
  internal,  ///< a defect, or a program that is too old
};

/// Thrown where a service or a client cannot start: `what()` begins with the option that is wrong.
struct service_error : std::runtime_error {
  explicit service_error(std::string const& what, failure_kind why = failure_kind::option)
      : std::runtime_error(what), kind(why) {}

  failure_kind kind;
};

namespace detail {

/// What a step of a node returns. It is thrown only on the way to a public function.
using maybe_error = std::optional<service_error>;

/// For the public functions that return only the text.
inline std::optional<std::string> error_text(maybe_error const& failed) {
  if (!failed) return std::nullopt;
  return failed->what();
}

}  // namespace detail

namespace adapters::detail {
using synod::detail::maybe_error;
}
namespace runtime {
using synod::detail::maybe_error;
}

}  // namespace synod::inline SYNOD_ABI
