// SPDX-License-Identifier: BSL-1.0
// The main header of resilience: policies by which a caller survives faults, and `resilient`, which
// puts them together. Each is a header of its own, and usable alone.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/resilience/adaptive_throttle.hpp"
#include "synod/resilience/bulkhead.hpp"
#include "synod/resilience/circuit_breaker.hpp"
#include "synod/resilience/deadline_detector.hpp"
#include "synod/resilience/envoy_gradient_limit.hpp"
#include "synod/resilience/exponential_backoff.hpp"
#include "synod/resilience/gradient2_limit.hpp"
#include "synod/resilience/hedging_policy.hpp"
#include "synod/resilience/latency_histogram.hpp"
#include "synod/resilience/leaky_bucket.hpp"
#include "synod/resilience/outlier_detector.hpp"
#include "synod/resilience/phi_detector.hpp"
#include "synod/resilience/resilient.hpp"
#include "synod/resilience/retry_budget.hpp"
#include "synod/resilience/retry_policy.hpp"
#include "synod/resilience/retry_throttle.hpp"
#include "synod/resilience/token_bucket.hpp"

#include "synod/base/detail/restore_macros.inc"
