// SPDX-License-Identifier: BSL-1.0
// How a program executes the calls of a machine under the version that is in force.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <span>
#include <string>

#include "synod/base/abi.hpp"
#include "synod/base/error.hpp"
#include "synod/base/mutant.hpp"
#include "synod/machine/agreed_version.hpp"
#include "synod/machine/detail/call_encoding.hpp"
#include "synod/machine/detail/schema_mismatch.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// The defaults hold until a version is agreed on.
struct call_terms {
  std::size_t members = all_members;
  std::size_t response_members = all_members;
  bool is_in_force = true;
  bool may_be_whole = true;  ///< all nodes read that form
  bool knows_more = false;   ///< this program decodes commands that another one cannot
};

/// Returns whether another schema has come into force.
template <int = 0>  // so that only its callers compile it
bool hear_types(agreed_version& agreed, version_announcement const& news, bool is_first) {
  type_words const before = agreed.in_force.state.members;
  agreed.hear(news, is_first);
  return schema_of(agreed.in_force) != state_layout{before}.schema;
}

/// `terms` has an element for each call of `own`.
inline void derive_terms(machine_version const& own, agreed_version const& agreed,
                         call_terms* terms) noexcept {
  type_view const schema = schema_of(agreed.in_force);
  type_view mine = schema_of(own).child(1);
  type_view theirs = schema.child(1);
  for (std::size_t i = 0; i < own.calls.size(); ++i, mine = mine.next(), theirs = theirs.next()) {
    if (i >= agreed.in_force.calls.size() || agreed.is_retired(i)) {
      terms[i] = {.is_in_force = false};
      continue;
    }
    terms[i] = {agreed.in_force.calls[i].members.size(),
                schema ? theirs.child(1).children() : all_members, true, static_cast<bool>(schema),
                match_types(theirs.child(), mine.child()) != type_match::covers};
  }
}

/// Why a program that knows `own` cannot apply a log in which `in_force` is; otherwise `ok`.
inline error check_version(machine_version const& own, machine_version const& in_force,
                           program_types types, std::size_t list) {
  bool const agrees = own.agrees_with(in_force);
  if (agrees && own.covers(in_force)) return {};
  std::string const where = version_mismatch(own, in_force, types, list);
  if (agrees && where.empty() && own.rules < in_force.rules)
    return {errc::unknown,
            "machine: the cluster uses a `version` that this program lacks; upgrade it"};
  return {errc::unknown,
          kept_text(agrees ? "machine: the cluster uses calls or members that this program lacks" +
                                 where +
                                 "; upgrade it, or put synod::retired in place of what was removed"
                           : "machine: the state or a call has changed incompatibly" + where +
                                 "; members may only be appended: add a new call instead")};
}

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
