// SPDX-License-Identifier: BSL-1.0
// Executes a call whose nested structs may differ from those of this program.
#pragma once

#include <algorithm>
#include <cstddef>
#include <span>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/command_scope.hpp"
#include "synod/machine/detail/described_calls.hpp"
#include "synod/machine/detail/program_types.hpp"
#include "synod/machine/detail/schema.hpp"
#include "synod/machine/detail/state_machine.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Call `begin`, execute `call` with a `response_sink` that spills into `response`, and call `end`.
class call_translation {
 public:
  /// `agreed` has the call's roles, as they are in force; empty: as this program has them. In a
  /// log, a query too must give the same bytes on all replicas.
  call_translation(call_description const& own, type_view agreed, bool is_logged,
                   call_role role = call_role::response) noexcept
      : own_(own), agreed_(agreed), is_logged_(is_logged), role_(static_cast<std::size_t>(role)) {}

  /// A quick test, which is also true for some calls that are no structs.
  static bool may_be_described(std::span<std::byte const> call) noexcept {
    return call.size() > 2 && call[2] == static_cast<std::byte>(call_form::described);
  }
  /// Whether a call that is not described needs a translation, or is rejected.
  static bool is_needed(type_view own, type_view agreed) noexcept {
    return has_grown(agreed) || has_larger_struct(own, agreed);
  }
  bool applies() const noexcept { return own_.roles[0] != nullptr && own_.roles[0]->is_open; }

  /// False: the call is not understood.
  bool begin(std::span<std::byte const> whole) {
    is_described_ = may_be_described(whole);
    auto members = whole.subspan(sizeof(call_number));
    type_words const own = open_type_of(own_.roles[0]);
    type_words from;
    if (!is_described_) {
      // Its sender ran a program from before the struct grew, or from after: nobody can tell.
      if (has_grown(agreed_)) return false;
      append_narrowed_type(from, type_view{own}, agreed_.child());
    } else {
      type_words const sent = take_description(members);
      type_view const limit = is_logged_ && agreed_ ? agreed_.child() : type_view{own};
      if (!narrow_to_agreed(type_view{sent}, limit, from)) return false;
      // A replay would take the missing members from another program.
      if (is_logged_ && current_command != nullptr && has_larger_struct(limit, type_view{sent}))
        current_command->needs_snapshot = true;
    }
    if (!convert_message(members, type_view{from}, type_view{own}, own_.roles[0], call))
      return false;
    if (is_described_) call[0] = static_cast<std::byte>(call_form::whole);
    return true;
  }

  /// `size` is what the execution has returned. It wrote any rejection to `out` itself.
  std::size_t end(std::size_t size, std::span<std::byte> out) {
    if (size == no_answer_yet || response.empty()) return size;
    type_words const own = open_type_of(own_.roles[role_]);
    type_view const agreed = agreed_.child(role_);
    bool const is_as_agreed = agreed.kind() != type_kind::any && (is_logged_ || !is_described_);
    if (is_as_agreed && has_larger_struct(type_view{own}, agreed)) {
      type_words narrow;
      append_narrowed_type(narrow, type_view{own}, agreed);
      std::vector<std::byte> converted{response.front()};
      convert_message(std::span{response}.subspan(1), type_view{own}, type_view{narrow}, nullptr,
                      converted);
      response = std::move(converted);
    }
    type_view const sent = is_as_agreed ? agreed : type_view{own};
    if (is_described_ && has_struct(sent)) {
      response.front() = described_response;
      append_description(response, sent);
    }
    if (response.size() <= out.size()) std::copy(response.begin(), response.end(), out.begin());
    return response.size();
  }

  std::vector<std::byte> call;  ///< without its number, in the layout of this program
  std::vector<std::byte> response;

 private:
  call_description const& own_;
  type_view agreed_;
  bool is_logged_;
  bool is_described_ = false;
  std::size_t role_;
};

}  // namespace synod::inline SYNOD_ABI::detail
