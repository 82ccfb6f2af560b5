// SPDX-License-Identifier: BSL-1.0
// The `bootstrap_probation` of a new node of a plain service.
#pragma once

#include <string_view>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/admission.hpp"
#include "synod/runtime/node/node_notes.hpp"
#include "synod/service/detail/recovery_notes.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class probation {
 public:
  /// The log outlives this object.
  probation(any_log& log, instant now) : log_(log), ends_(now + bootstrap_probation) {
    if (is_unused(log)) log.put_note(note, "1");
    holds_ = synod::detail::has_note(log, note);
  }

  /// A recovered cluster replaces the earlier one on purpose.
  bool holds() const {
    return holds_ && !synod::detail::is_recovered(log_.note(founders_note).value_or(""));
  }
  void update(instant now) {
    if (!holds_ || now < ends_ || is_sole_member(log_)) return;
    holds_ = false;
    log_.put_note(note, "");
  }

 private:
  static constexpr std::string_view note = "probation";

  any_log& log_;
  instant ends_;
  bool holds_ = false;
};

}  // namespace synod::inline SYNOD_ABI::runtime
