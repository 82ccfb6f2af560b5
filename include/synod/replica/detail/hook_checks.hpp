// SPDX-License-Identifier: BSL-1.0
// Warns of an optional hook that is nearly right, and so would never be called. An error would
// stop a program in which such a function has another purpose.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <span>
#include <type_traits>

#include "synod/base/abi.hpp"
#include "synod/base/ids.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <bool IsSuspect>
struct hook_check {
  static constexpr void decided() noexcept {}
  static constexpr void sink_stepped() noexcept {}
  static constexpr void sink_may_campaign() noexcept {}
  static constexpr void stepped() noexcept {}
  static constexpr void applied() noexcept {}
  static constexpr void restored() noexcept {}
  static constexpr void may_campaign() noexcept {}
};
template <>
struct hook_check<true> {
  [[deprecated("core_host: the sink's hook is: void decided(decision)")]]
  static constexpr void decided() noexcept {}
  [[deprecated("core_host: the sink's hook is: void stepped()")]]
  static constexpr void sink_stepped() noexcept {}
  [[deprecated("core_host: the sink's hook is: bool may_campaign()")]]
  static constexpr void sink_may_campaign() noexcept {}
  [[deprecated("replica: the handler's hook is: void stepped(Core const&)")]]
  static constexpr void stepped() noexcept {}
  [[deprecated(
      "replica: the handler's hook is: void applied(log_index, "
      "std::span<std::byte const>, Machine const&)")]]
  static constexpr void applied() noexcept {}
  [[deprecated("replica: the handler's hook is: void restored(log_index, Machine const&)")]]
  static constexpr void restored() noexcept {}
  [[deprecated("replica: the handler's hook is: bool may_campaign(Core const&)")]]
  static constexpr void may_campaign() noexcept {}
};

template <class Member>
  requires std::is_member_function_pointer_v<Member>
void is_function(Member) noexcept;

template <class Sink, class Decision>
constexpr void check_sink_hooks() noexcept {
  hook_check<requires(Sink& s, Decision const& d) {
    requires !requires { s.decided(d); };
    requires requires { is_function(&std::remove_cvref_t<Sink>::decided); } || requires {
      s.on_decided(d);
    } || requires { s.decide(d); } || requires { s.committed(d); };
  }>::decided();
  hook_check<requires(Sink& s) {
    requires !requires { s.stepped(); };
    requires requires { is_function(&std::remove_cvref_t<Sink>::stepped); } ||
                 requires { s.on_stepped(); } || requires { s.on_step(); };
  }>::sink_stepped();
  hook_check<requires(Sink& s) {
    requires !requires { s.may_campaign(); };
    requires requires { is_function(&std::remove_cvref_t<Sink>::may_campaign); } ||
                 requires { s.can_campaign(); };
  }>::sink_may_campaign();
}

template <class Handler, class Core, class Machine>
constexpr void check_handler_hooks() noexcept {
  hook_check<requires(Handler& h, Core const& c) {
    requires !requires { h.stepped(c); };
    requires requires { is_function(&Handler::stepped); } || requires { h.on_stepped(c); } ||
                 requires { h.on_step(c); };
  }>::stepped();
  hook_check<requires(Handler& h, log_index i, std::span<std::byte const> bytes, Machine const& m) {
    requires !requires { h.applied(i, bytes, m); };
    requires requires { is_function(&Handler::applied); } ||
                 requires { h.on_applied(i, bytes, m); } || requires { h.on_apply(i, bytes, m); } ||
                 requires { h.applied(i, bytes); } || requires { h.applied(i, m); };
  }>::applied();
  hook_check<requires(Handler& h, log_index i, Machine const& m) {
    requires !requires { h.restored(i, m); };
    requires requires { is_function(&Handler::restored); } || requires { h.on_restored(i, m); } ||
                 requires { h.on_restore(i, m); } || requires { h.restored(m); };
  }>::restored();
  hook_check<requires(Handler& h, Core const& c) {
    requires !requires { h.may_campaign(c); };
    requires requires { is_function(&Handler::may_campaign); } || requires { h.may_campaign(); } ||
                 requires { h.can_campaign(c); };
  }>::may_campaign();
}

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
