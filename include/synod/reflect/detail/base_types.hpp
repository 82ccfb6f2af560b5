// SPDX-License-Identifier: BSL-1.0
// The descriptions of synod's own small structs.
#pragma once

#include "synod/base/detail/ids.hpp"
#include "synod/reflect/detail/time_types.hpp"
#include "synod/reflect/members.hpp"

BOOST_HANA_ADAPT_STRUCT(synod::log_position, index, ballot);
BOOST_HANA_ADAPT_STRUCT(synod::write_id, life, sequence);
