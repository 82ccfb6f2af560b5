// SPDX-License-Identifier: BSL-1.0
// What stands between who calls a machine and who serves it: a call without its type.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <source_location>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/reply.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Who waits for what becomes of a call. It is told once: `answer` is what the machine returned, to
/// be moved from; null where there is nothing.
struct call_listener {
  void* who = nullptr;
  void (*hear)(void* who, call_status status, void* answer) = nullptr;

  void tell(call_status status, void* answer = nullptr) const { hear(who, status, answer); }
};

/// Calls that are cancelled together. Only their target reads and writes this, under its lock.
struct cancel_scope {
  std::uint64_t id = 0;  ///< given at the first call
  bool is_cancelled = false;
};

struct call_type;

/// A call of a machine's list, by its place there.
struct untyped_call {
  std::size_t number = 0;
  void const* call = nullptr;
  std::optional<duration> timeout;  ///< empty: as the service or the client was told
  cancel_scope* scope = nullptr;
  std::uint64_t order = 0;          ///< of `new_order`; 0: any
  call_type const* type = nullptr;  ///< see `codecs_of_callers`; null: the target's table has it
  std::optional<log_index> min_index = {};  ///< set: a question may be stale
};

/// A client compiles the codecs of all its machine's calls, since any translation unit may send any
/// of them. If this is specialized with `template <class Call> static call_type const* of()`, each
/// caller brings the codec instead, and a client compiles only those that the program uses.
template <class Machine>
struct codecs_of_callers;
template <class Machine>
concept callers_bring_codecs = requires { sizeof(codecs_of_callers<Machine>); };

class scheduler;

/// A service, or a client of one. A call is read before `call` or `submit` returns.
class call_target {
 public:
  /// Returns once the listener was told.
  virtual void call(untyped_call const& call, call_listener listener, std::source_location by) = 0;
  virtual void submit(untyped_call const& call, call_listener listener) = 0;
  virtual void cancel(cancel_scope& scope) = 0;
  virtual std::uint64_t new_order() noexcept = 0;
  virtual log_index last_index() const noexcept { return {}; }
  /// Null if this target supports only single calls.
  virtual scheduler* timers() noexcept { return nullptr; }
  /// Which of the client's shards it calls. Known once the client has had a response.
  virtual std::uint64_t shard() const noexcept { return 0; }

 protected:
  ~call_target() = default;
};

}  // namespace synod::inline SYNOD_ABI::detail
