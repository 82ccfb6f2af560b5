// SPDX-License-Identifier: BSL-1.0
// A call on its way to the machine: how it travels, and who waits for it.
// Its names are public; its path is not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/service/detail/call_target.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {
struct call_type;  // call_type.hpp
}

/// What the bytes of a call are, and what is done where its answer is lost.
enum class delivery : std::uint8_t {
  question,      ///< for `query`: asked again
  exactly_once,  ///< a command: sent again, in a session
  at_most_once,  ///< a command: not sent again, and `unknown`
  /// A command for `machine::sessions` itself, which is answered by a `session_response`: not sent
  /// again, and `unknown`.
  entry_at_most_once,
  entry_at_least_once,  ///< the same, but sent again
  renewal,              ///< like `exactly_once`, but it overtakes other calls unless it is ordered
};

/// Whether the bytes are a whole entry of the log, and the answer a `session_response`.
constexpr bool is_entry(delivery how) noexcept {
  return how == delivery::entry_at_most_once || how == delivery::entry_at_least_once;
}

struct outstanding_call;

/// Is told what became of a call at once, in the middle of the work of a node: it may not call
/// that. `answer` is what the machine said, where the call is done; valid until this returns.
class reply_handler {
 public:
  virtual void on_reply(outstanding_call const& call, call_status status,
                        std::span<std::byte const> answer) noexcept = 0;

 protected:
  ~reply_handler() = default;
};

/// A call, and who waits for it until when: a `listener`, or a `handler`.
struct outstanding_call {
  delivery how = delivery::exactly_once;
  instant until;
  /// Calls with the same one are executed in the order of adding. 0 is none for a `question` and
  /// for `exactly_once`; for the others it is an order like any other.
  std::uint64_t order = 0;
  std::uint64_t scope = 0;  ///< by which it can be cancelled
  std::size_t bytes = 0;    ///< of the call, for who bounds them
  detail::call_listener listener = {};
  detail::call_type const* type = nullptr;  ///< reads the answer for the listener
  reply_handler* handler = nullptr;
  ticket id = {};  ///< by which the handler knows it
  /// How long after `until` it ends at the latest. To end calls is linear in all that wait, so
  /// those whose time is up at about the same moment end together.
  duration leeway = milliseconds(100);
  instant since = {};  ///< when the host received it
  /// Set for a question that may be stale; ignored in an order.
  std::optional<log_index> min_index = {};
};

namespace detail {
/// Decides on a command before its first attempt.
class command_gate {
 public:
  /// Returns `done` to admit it, or else the reason for the rejection.
  virtual call_status admit(delivery how, std::span<std::byte const> bytes) = 0;

 protected:
  ~command_gate() = default;
};
}  // namespace detail

/// What became of it; where it is done, what the machine said stands beside it.
struct finished_call {
  outstanding_call what;
  call_status status = call_status::unknown;
};

}  // namespace synod::inline SYNOD_ABI
