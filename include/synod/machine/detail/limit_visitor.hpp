// SPDX-License-Identifier: BSL-1.0
// How a state machine lists the limits that can change while it runs (docs/capacity.md).
// Its names are public; its path is not.
#pragma once

#include <concepts>
#include <cstdint>
#include <type_traits>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

struct limit_view {
  char const* name = "";
  std::uint64_t value = 0;
  std::uint64_t minimum = 0;
  std::uint64_t maximum = 0;
};

/// The initial value may be outside the range.
constexpr bool limit_accepts(auto const& limit, std::uint64_t value) noexcept {
  return value == limit.value || (limit.minimum <= value && value <= limit.maximum);
}

}  // namespace detail

/// The argument of an optional hook of a state machine or part. The hook must do nothing else.
///
///     void visit_limits(synod::limit_visitor const& visit) {
///       visit("bank.max_accounts", max_accounts, 1, 1'000'000);
///     }
class limit_visitor {
 public:
  /// `decide(detail::limit_view)` returns the limit's new value, and outlives the visitor.
  template <class Decide>
  explicit limit_visitor(Decide const* decide) noexcept
      : state_(decide), decide_([](void const* state, detail::limit_view const& one) {
          return std::uint64_t{(*static_cast<Decide const*>(state))(one)};
        }) {}

  /// The range applies to `set_limit`, and is narrowed to that of the type.
  template <std::integral Number>
  void operator()(char const* name, Number& value, std::uint64_t minimum = 1,
                  std::uint64_t maximum = UINT64_MAX) const {
    constexpr std::uint64_t largest =
        UINT64_MAX >> (64 - 8 * sizeof(Number) + (std::is_signed_v<Number> ? 1 : 0));
    auto const old = static_cast<std::uint64_t>(value);
    std::uint64_t const chosen =
        decide_(state_, {name, old, minimum, maximum < largest ? maximum : largest});
    if (chosen != old) value = static_cast<Number>(chosen);
  }
  /// In milliseconds.
  void operator()(char const* name, duration& value, std::uint64_t minimum = 1,
                  std::uint64_t maximum = max_milliseconds) const {
    std::uint64_t count = value.ns / 1'000'000;
    (*this)(name, count, minimum, maximum < max_milliseconds ? maximum : max_milliseconds);
    if (count != value.ns / 1'000'000) value = {count * 1'000'000};
  }

 private:
  static constexpr std::uint64_t max_milliseconds = 9'000'000'000'000;

  void const* state_;
  std::uint64_t (*decide_)(void const*, detail::limit_view const&);
};

namespace detail {

template <class Machine>
concept lists_limits = requires(Machine& machine, limit_visitor const& visit) {
  { machine.visit_limits(visit) } -> std::same_as<void>;
};

/// Calls the hook, if there is one.
template <class Machine>
void visit_limits_of([[maybe_unused]] Machine& machine,
                     [[maybe_unused]] limit_visitor const& visit) {
  if constexpr (lists_limits<Machine>) machine.visit_limits(visit);
}
void change_limits(auto& machine, auto const& decide) {
  detail::visit_limits_of(machine, limit_visitor{&decide});
}
template <class Machine>
void read_limits(Machine const& machine, auto const& read) {
  // A visitor writes only values that change.
  detail::change_limits(const_cast<Machine&>(machine), [&](limit_view const& one) {
    read(one);
    return one.value;
  });
}

}  // namespace detail

}  // namespace synod::inline SYNOD_ABI
