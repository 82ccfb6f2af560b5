// SPDX-License-Identifier: BSL-1.0
// What a program knows of the state machine of a sharded service.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/agreed_version.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/reflect/fingerprint.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// Of a state machine, and then of each of its parts.
using machine_versions = std::vector<machine_version>;

/// Whether `newer` is the same as `older`, or only adds to it.
inline bool extends(machine_versions const& newer, machine_versions const& older) noexcept {
  return newer.size() >= older.size() && std::equal(older.begin(), older.end(), newer.begin(),
                                                    [](auto const& old, auto const& own) {
                                                      return own.agrees_with(old) &&
                                                             own.covers(old);
                                                    });
}

/// Whether `own` has all names of `other`, which it `extends`.
inline bool records(machine_versions const& own, machine_versions const& other) noexcept {
  return std::equal(other.begin(), other.end(), own.begin(),
                    [](auto const& theirs, auto const& mine) { return mine.records(theirs); });
}

/// Whether a state that one has stored may mean something else to the other.
inline bool needs_conversion(machine_versions const& a, machine_versions const& b) noexcept {
  for (std::size_t n = 0; n < std::min(a.size(), b.size()); ++n) {
    if (a[n].rules != b[n].rules ||
        detail::structs_differ(detail::schema_of(a[n]).child(), detail::schema_of(b[n]).child()))
      return true;
  }
  return false;
}

/// Where `own` does not extend `other`, after a colon; empty if that is not in their types.
inline std::string mismatch_text(machine_versions const& own, machine_versions const& other,
                                 detail::program_types types = {}) {
  std::string text;
  for (std::size_t n = 0; text.empty() && n < std::min(own.size(), other.size()); ++n)
    text = detail::version_mismatch(own[n], other[n], types, n);
  return text;
}

/// Null if there is no such call.
inline struct_layout const* find_call(machine_versions const& in, std::size_t number) noexcept {
  std::size_t const list = number / detail::numbers_per_list;
  std::size_t const place = number % detail::numbers_per_list;
  return list < in.size() && place < in[list].calls.size() ? &in[list].calls[place] : nullptr;
}

struct machine_program {
  std::uint64_t signature = 0;  ///< a hash of the rest, without schemas
  machine_versions versions{};
  std::vector<detail::call_number>
      transactional{};  ///< the commands with prepare, commit and abort

  /// Whether the two execute alike whatever both know.
  bool agrees_with(machine_program const& other) const noexcept {
    for (std::size_t n = 0; n < std::min(versions.size(), other.versions.size()); ++n) {
      if (!versions[n].agrees_with(other.versions[n])) return false;
    }
    return !lacks_hooks_of(other) && !other.lacks_hooks_of(*this);
  }
  bool has_schemas() const noexcept {
    return !versions.empty() && detail::schema_of(versions.front());
  }
  bool has_names() const noexcept { return !versions.empty() && versions.front().has_names(); }
  bool lacks_hooks_of(machine_program const& other) const noexcept {
    return std::ranges::any_of(other.transactional, [this](detail::call_number number) {
      struct_layout const* const own = find_call(versions, number);
      return own != nullptr && !own->is_retired && std::ranges::count(transactional, number) == 0;
    });
  }
};

/// `hooks`: whether each call is transactional.
inline std::uint64_t signature_of(machine_versions versions, auto const& hooks) {
  for (machine_version& each : versions) detail::drop_schema(each);
  detail::fingerprint_fold fold;
  fold.add(versions);
  fold.add(hooks);
  return fold.value();
}

/// This process's program. It is neither stored nor sent.
struct local_program : machine_program {
  local_program(machine_program own = {}) : machine_program(own), released(std::move(own)) {}

  /// The same source under protocol 8 (replay/first_signature.hpp). Clients present its signature.
  machine_program released;
  detail::program_types types;
  bool uses_dates = false;
};

/// What a node asks the shards that it leads to log.
struct version_goal {
  machine_versions required;  ///< all nodes have had it at the same time
  machine_versions offered;   ///< the same, but with the calls retired that some node has retired
  bool has_met_all = false;   ///< otherwise a further node may have retired further calls
  bool is_original = true;    ///< both are what the service was created with

  /// Whether no node can be of a release before the `evolution_version`.
  bool has_left_old_releases() const noexcept {
    return !required.empty() && required.front().has_names();
  }
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
