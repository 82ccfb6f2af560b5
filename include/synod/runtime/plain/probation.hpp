// SPDX-License-Identifier: BSL-1.0
// The `bootstrap_probation` of a new node of a plain service.
#pragma once

#include <string_view>

#include "synod/base/abi.hpp"
#include "synod/base/mutant.hpp"
#include "synod/runtime/node/admission.hpp"
#include "synod/runtime/node/node_notes.hpp"
#include "synod/service/detail/recovery_notes.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class probation {
 public:
  /// The log outlives this object.
  probation(any_log& log, instant now) : log_(log), ends_(now + bootstrap_probation) {
    if (is_unused(log)) log.put_note(note, "1");
    holds_ = SYNOD_MUTANT(restart_ends_the_probation, synod::detail::has_note(log, note),
                          is_unused(log));
  }

  /// A recovered cluster replaces the earlier one on purpose.
  bool holds() const {
    return SYNOD_MUTANT(new_cluster_ignores_survivors, holds_, false) &&
           !synod::detail::is_recovered(log_.note(founders_note).value_or(""));
  }
  void update(instant now) {
    if (!holds_ || now < ends_ ||
        SYNOD_MUTANT(sole_founder_outlasts_survivors, is_sole_member(log_), false))
      return;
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
