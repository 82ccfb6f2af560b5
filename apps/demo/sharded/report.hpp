// SPDX-License-Identifier: BSL-1.0
// A run of the sharded demo as one self-contained HTML page.
#pragma once

#include <string>

#include "apps/demo/sharded/history.hpp"

namespace demo::sharded {

std::string report_of(history const& seen);

}  // namespace demo::sharded
