// SPDX-License-Identifier: BSL-1.0
// Checks the members of a byte-level state machine (base/detail/hook_probe.hpp).
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/hook_probe.hpp"
#include "synod/machine/detail/era.hpp"
#include "synod/machine/detail/limit_visitor.hpp"
#include "synod/machine/detail/state_machine.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <class M>
consteval byte_machine_hook::id missing_byte_machine_member() {
  using hook = byte_machine_hook;
  if (!requires(M m, log_index i, std::span<std::byte const> command, std::span<std::byte> out) {
        { m.apply(i, command, out) } noexcept -> std::same_as<std::size_t>;
      })
    return hook::bad_apply;
  return std::regular<M> ? hook::bad_fingerprint : hook::bad_not_regular;
}

template <class M>
consteval byte_machine_hook::id wrong_byte_machine_hook() {
  using hook = byte_machine_hook;
  using bytes = std::span<std::byte const>;
  if constexpr (is_checked_wrapper<M>) {
    return hook::none;
  } else if constexpr (!state_machine<M>) {
    return missing_byte_machine_member<M>();
  } else {
    constexpr bool takes_context = requires(
        M m, context& in, bytes command, std::span<std::byte> out) { m.apply(in, command, out); };
    constexpr bool saves = requires(M const m, std::vector<std::byte>& out) { m.save(out); };
    constexpr bool has_deadline = requires(M const m) {
      { m.next_deadline() } noexcept -> std::same_as<std::optional<instant>>;
    };
    constexpr bool has_advance = requires(instant to, std::span<std::byte> out) {
      { M::advance(to, out) } noexcept -> std::same_as<std::size_t>;
    };
    constexpr bool has_expire = requires(M m, instant now) {
      { m.expire(now) } noexcept;
    };
    constexpr bool judges =
        requires(M const m, bytes command) { bool{m.allowed_when_full(command)}; };
    return first_wrong(
        takes_context && !applies_in_context<M> ? hook::bad_apply_in_context : hook::none,
        SYNOD_MISTYPED(hook, M, query, queryable<M>), SYNOD_MISTYPED(hook, M, save, saves),
        saves && !saveable<M> ? hook::restored : hook::none,
        SYNOD_HAS_MEMBER(hook, M, restored, saves) ? hook::save : hook::none,
        SYNOD_MISTYPED(hook, M, freeze, freezable<M>),
        SYNOD_MISTYPED(hook, M, advance, has_advance), SYNOD_MISTYPED(hook, M, expire, has_expire),
        (has_advance || has_expire) && !has_deadline ? hook::next_deadline : hook::none,
        SYNOD_MISTYPED(hook, M, next_deadline, has_deadline),
        has_advance && !keeps_time<M> ? hook::now : hook::none,
        has_deadline && !has_advance && !has_expire ? hook::expire : hook::none,
        SYNOD_MISTYPED(hook, M, halted, may_halt<M>),
        SYNOD_MISTYPED(hook, M, session_ended, machine::minds_sessions<M>),
        SYNOD_MISTYPED(hook, M, max_response_bytes, machine::bounds_its_responses<M>),
        SYNOD_MISTYPED(hook, M, era_began, has_era_hook<M>),
        SYNOD_MISTYPED(hook, M, visit_limits, lists_limits<M>),
        SYNOD_MISTYPED(hook, M, allowed_when_full, judges));
  }
}

template <byte_machine_hook::id Wrong, class M>
struct hook_report<Wrong, M> {
  using hook = byte_machine_hook;
  static_assert(is_not(Wrong, hook::bad_apply),
                "byte machine: write a public `std::size_t apply(synod::log_index, "
                "std::span<std::byte const>, std::span<std::byte>) noexcept`");
  static_assert(is_not(Wrong, hook::bad_fingerprint),
                "byte machine: write a public `std::uint64_t fingerprint() const noexcept`");
  static_assert(is_not(Wrong, hook::bad_not_regular),
                "byte machine: it must be default-constructible and copyable, and have `==`");
  static_assert(is_not(Wrong, hook::bad_apply_in_context),
                "byte machine: write `std::size_t apply(synod::context const&, "
                "std::span<std::byte const>, std::span<std::byte>) noexcept`");
  static_assert(is_not(Wrong, hook::query),
                "byte machine: write a public `std::size_t query(std::span<std::byte const>, "
                "std::span<std::byte>) const noexcept`");
  static_assert(is_not(Wrong, hook::save),
                "byte machine: write a public `void save(std::vector<std::byte>&) const`");
  static_assert(is_not(Wrong, hook::restored),
                "byte machine: write a public `synod::result<Machine> "
                "restored(std::span<std::byte const>) const`");
  static_assert(is_not(Wrong, hook::freeze),
                "byte machine: write a public `View freeze() const`, where View has `save(sink)`; "
                "the machine also needs `save` and `restored`");
  static_assert(is_not(Wrong, hook::advance),
                "byte machine: write a public `static std::size_t advance(synod::instant, "
                "std::span<std::byte>) noexcept`, or rename the member");
  static_assert(is_not(Wrong, hook::now),
                "byte machine: `advance` needs a public `synod::instant now() const noexcept`");
  static_assert(is_not(Wrong, hook::expire),
                "byte machine: write a public `void expire(synod::instant) noexcept` beside "
                "`next_deadline`");
  static_assert(is_not(Wrong, hook::next_deadline),
                "byte machine: write a public `std::optional<synod::instant> next_deadline() const "
                "noexcept`");
  static_assert(is_not(Wrong, hook::halted),
                "byte machine: write a public `synod::error halted() const noexcept`, or rename "
                "the member");
  static_assert(is_not(Wrong, hook::session_ended),
                "byte machine: write a public `void session_ended(synod::log_index) noexcept`, or "
                "rename the member");
  static_assert(is_not(Wrong, hook::max_response_bytes),
                "byte machine: write a public `std::size_t max_response_bytes() const noexcept`, "
                "or rename the member");
  static_assert(is_not(Wrong, hook::era_began),
                "byte machine: write a public `void era_began(synod::context const&, synod::era "
                "const&)`, or rename the member");
  static_assert(is_not(Wrong, hook::visit_limits),
                "byte machine: write a public `void visit_limits(synod::limit_visitor const&)`, or "
                "rename the member");
  static_assert(is_not(Wrong, hook::allowed_when_full),
                "byte machine: write a public `bool allowed_when_full(std::span<std::byte const>) "
                "const`, or rename the member");
};

template <class M>
using byte_machine_finding = finding_of<wrong_byte_machine_hook<M>(), M>;

}  // namespace synod::inline SYNOD_ABI::detail
