// SPDX-License-Identifier: BSL-1.0
// What the demo measured, as one HTML page that needs nothing beside it.
#pragma once

#include <string>

#include "apps/demo/agree.hpp"
#include "apps/demo/place.hpp"
#include "apps/demo/serve.hpp"

namespace demo {

/// The page: shares, what moved, throughput (and, of servers, latency) with the kills marked.
std::string page_of(place_result const& placed, agree_result const& agreed);
std::string page_of(place_result const& placed, serve_result const& served);

}  // namespace demo
