// SPDX-License-Identifier: BSL-1.0
// Restores the macros that suspend_macros.inc suspended.
#pragma pop_macro("min")
#pragma pop_macro("max")
#pragma pop_macro("emit")
#pragma pop_macro("signals")
#pragma pop_macro("slots")
#pragma pop_macro("check")
#pragma pop_macro("require")
#pragma pop_macro("verify")
#pragma pop_macro("Bool")
#pragma pop_macro("Status")
#pragma pop_macro("columns")
#pragma pop_macro("lines")
