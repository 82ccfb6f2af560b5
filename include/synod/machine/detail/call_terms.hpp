// SPDX-License-Identifier: BSL-1.0
// How a program executes the calls of a machine under the version that is in force.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/error.hpp"
#include "synod/machine/detail/agreed_version.hpp"
#include "synod/machine/detail/call_encoding.hpp"
#include "synod/machine/detail/call_translation.hpp"
#include "synod/machine/detail/schema_mismatch.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// The defaults hold until a version is agreed on.
struct call_terms {
  std::size_t members = all_members;
  std::size_t response_members = all_members;
  bool is_in_force = true;
  bool may_be_whole = true;        ///< all nodes read that form
  bool knows_more = false;         ///< this program decodes commands that another one cannot
  bool needs_translation = false;  ///< even if the call is not described
  call_translation* translation = nullptr;  ///< of the call that is being executed

  /// What follows the number, in the layout of this program.
  std::span<std::byte const> members_of(std::span<std::byte const> call) const noexcept {
    return translation != nullptr ? translation->call : call.subspan(sizeof(call_number));
  }
  std::vector<std::byte>* spill() const noexcept {
    return translation != nullptr ? &translation->response : nullptr;
  }
};

/// `execute(terms)`, within a `call_translation` if the call is a struct. The program has the call.
template <class Execute>
SYNOD_NOINLINE std::size_t translate_call(program_types types, agreed_version const& agreed,
                                          call_terms terms, bool is_logged,
                                          std::span<std::byte const> call, std::span<std::byte> out,
                                          Execute const& execute,
                                          call_role role = call_role::response) {
  std::size_t const place = number_of_call(call) % numbers_per_list;
  call_translation translation{types[number_of_call(call) / numbers_per_list].calls[place],
                               schema_of(agreed.in_force).child(1 + place),
                               is_logged || current_command != nullptr, role};
  if (!translation.applies()) return execute(terms);
  if (!translation.begin(call)) {
    if (!out.empty()) out[0] = std::byte{0};
    return 1;
  }
  terms.translation = &translation;
  return translation.end(execute(terms), out);
}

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
                schema ? theirs.child(1).children() : all_members,
                true,
                static_cast<bool>(schema),
                match_types(theirs.child(), mine.child()) != type_match::covers,
                call_translation::is_needed(mine, theirs)};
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
  return {
      errc::unknown,
      kept_text(agrees
                    ? "machine: the cluster uses calls or members that this program lacks" + where +
                          "; upgrade it, or put synod::retired in place of a call that was removed"
                    : "machine: the state or a call has changed incompatibly" + where + "; " +
                          remedy_for(schema_of(own), schema_of(in_force)))};
}

}  // namespace synod::inline SYNOD_ABI::detail
