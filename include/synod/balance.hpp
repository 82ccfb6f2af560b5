// SPDX-License-Identifier: BSL-1.0
// The main header of load balancing: which backend gets the next request.
//
// Headers of their own: balance/hash_balancer.hpp (the same key to the same backend), which takes a
// placement of ring/.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/balance/aperture.hpp"
#include "synod/balance/backend.hpp"
#include "synod/balance/balancer.hpp"
#include "synod/balance/detail/print.hpp"
#include "synod/balance/earliest_deadline.hpp"
#include "synod/balance/least_request.hpp"
#include "synod/balance/load_balancer.hpp"
#include "synod/balance/peak_ewma.hpp"
#include "synod/balance/policy.hpp"
#include "synod/balance/power_of_two.hpp"
#include "synod/balance/reported_weight.hpp"
#include "synod/balance/round_robin.hpp"
#include "synod/balance/slow_start.hpp"
#include "synod/balance/smooth_weighted.hpp"
#include "synod/balance/static_stride.hpp"
#include "synod/balance/uniform_random.hpp"
#include "synod/balance/weighted_random.hpp"
#include "synod/balance/zone_load.hpp"

#include "synod/base/detail/restore_macros.inc"
