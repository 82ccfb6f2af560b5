// SPDX-License-Identifier: BSL-1.0
// The node and the client of all sharded services, and coordination. Include it in one translation
// unit of a program that defines SYNOD_SEPARATE_COMPILATION, unless the program links the compiled
// library.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

// This translation unit need not define the macro itself.
#pragma push_macro("SYNOD_SEPARATE_COMPILATION")
#undef SYNOD_SEPARATE_COMPILATION
#define SYNOD_SEPARATE_COMPILATION

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include "synod/detail/library/coordination_calls.ipp"
#include "synod/detail/library/coordination_handles.ipp"
#include "synod/detail/library/coordination_rules.ipp"
#include "synod/detail/library/coordination_state.ipp"
#include "synod/detail/library/sharded.ipp"
#include "synod/runtime/asio/host_definitions.ipp"

#endif

#pragma pop_macro("SYNOD_SEPARATE_COMPILATION")

#include "synod/base/detail/restore_macros.inc"
