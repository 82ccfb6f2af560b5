// SPDX-License-Identifier: BSL-1.0
// The run-time switch among the mutants that apply.py writes into its copy of the sources.
#pragma once

#include <cstdint>

namespace synod::mutant {

/// The number of a mutant's name (FNV-1a), so that each place costs one comparison.
constexpr std::uint64_t id(char const* name) noexcept {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (; *name != '\0'; ++name) hash = (hash ^ static_cast<unsigned char>(*name)) * 0x100000001b3;
  return hash;
}

/// Makes the compiler compute an `id`, even without optimization.
template <std::uint64_t Id>
inline constexpr std::uint64_t constant = Id;

/// The mutant in force, or 0. `reached` counts how often one of its places ran.
inline std::uint64_t chosen = 0;
inline std::uint64_t reached = 0;

/// No mutant is active in constant evaluation, which includes the initializer of a const integer
/// if nothing else in it depends on the run. The runners fail a mutant that was never reached.
constexpr bool active(std::uint64_t which) noexcept {
  if (__builtin_is_constant_evaluated()) return false;
  bool const is_chosen = chosen == which;
  reached += is_chosen ? 1 : 0;
  return is_chosen;
}

}  // namespace synod::mutant
