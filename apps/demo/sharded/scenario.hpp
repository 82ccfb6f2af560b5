// SPDX-License-Identifier: BSL-1.0
// The bank grows from three nodes to five and loses one, under load.
#pragma once

#include <string>

#include "apps/demo/sharded/history.hpp"

namespace demo::sharded {

/// Prints its progress. The nodes keep their files in `folder`, and have exited when this returns.
history run_scenario(std::string const& folder);

}  // namespace demo::sharded
