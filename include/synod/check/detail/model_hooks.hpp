// SPDX-License-Identifier: BSL-1.0
// Rejects a model with an optional member that the checker could not call.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "synod/base/detail/hook_probe.hpp"
#include "synod/check/history.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <class Model, class Input = typename Model::input const&,
          class Output = std::optional<typename Model::output> const&>
consteval model_hook::id wrong_model_hook() {
  constexpr bool has_fingerprint = requires(Model const& state) {
    { state.fingerprint() } -> std::convertible_to<std::uint64_t>;
  };
  constexpr bool has_only_looks = requires(Input input, Output output) {
    { Model::only_looks(input, output) } -> std::convertible_to<bool>;
  };
  constexpr bool has_may_become = requires(Model const& state) {
    { state.may_become(state) } -> std::convertible_to<bool>;
  };
  constexpr bool has_bytes = requires(Model const& state) {
    { state.bytes() } -> std::convertible_to<std::size_t>;
  };
  constexpr bool has_expected =
      requires(Model const& state, Input input) { std::string{} + state.expected(input); };
  return first_wrong(
      SYNOD_MISTYPED(model_hook, Model, fingerprint, has_fingerprint),
      SYNOD_MISTYPED(model_hook, Model, partition, partitioned_model<Model>),
      SYNOD_MISTYPED(model_hook, Model, only_looks, has_only_looks),
      SYNOD_MISTYPED(model_hook, Model, transition_of, telling_transitions<Model>),
      SYNOD_MISTYPED(model_hook, Model, may_become, has_may_become && telling_transitions<Model>),
      SYNOD_MISTYPED(model_hook, Model, bytes, has_bytes),
      SYNOD_MISTYPED(model_hook, Model, expected, has_expected));
}

template <class Model, model_hook::id Wrong = wrong_model_hook<Model>()>
struct model_report {
  static_assert(is_not(Wrong, model_hook::fingerprint),
                "model: write `std::uint64_t fingerprint() const`");
  static_assert(is_not(Wrong, model_hook::partition),
                "model: write `static Key partition(input const&)`, with an ordered Key");
  static_assert(
      is_not(Wrong, model_hook::only_looks),
      "model: write `static bool only_looks(input const&, std::optional<output> const&)`");
  static_assert(is_not(Wrong, model_hook::transition_of),
                "model: write `static transition<Model> transition_of(input const&, "
                "std::optional<output> const&)`");
  static_assert(is_not(Wrong, model_hook::may_become),
                "model: write `bool may_become(Model const&) const`, and a `transition_of`");
  static_assert(is_not(Wrong, model_hook::bytes), "model: write `std::size_t bytes() const`");
  static_assert(is_not(Wrong, model_hook::expected),
                "model: write `std::string expected(input const&) const`");
};

}  // namespace synod::inline SYNOD_ABI::detail
