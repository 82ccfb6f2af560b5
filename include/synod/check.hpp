// SPDX-License-Identifier: BSL-1.0
// The main header of the judge of histories: linearizability of what clients saw.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/check/explain.hpp"
#include "synod/check/history.hpp"
#include "synod/check/kv_model.hpp"
#include "synod/check/linearizability.hpp"
#include "synod/check/register_model.hpp"

#include "synod/base/detail/restore_macros.inc"
