// SPDX-License-Identifier: BSL-1.0
// Reads the file of `--permissions` (docs/security.md).
#pragma once

#include "apps/coordinator/permissions.hpp"
#include "apps/text/lines.hpp"

namespace synod_coordinator {

/// Throws `text::read_error`, also for a file without rules.
permissions parse_permissions(text::source input);
/// One line for people.
std::string summary_of(permissions const& rules);

}  // namespace synod_coordinator
