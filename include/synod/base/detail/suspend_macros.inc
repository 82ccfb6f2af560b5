// SPDX-License-Identifier: BSL-1.0
// Suspends macros of windows.h, Qt, Apple's AssertMacros.h, Xlib.h and term.h. Every public header
// begins with this file and ends with restore_macros.inc. Neither has an include guard.
#pragma push_macro("min")
#undef min
#pragma push_macro("max")
#undef max
#pragma push_macro("emit")
#undef emit
#pragma push_macro("signals")
#undef signals
#pragma push_macro("slots")
#undef slots
#pragma push_macro("check")
#undef check
#pragma push_macro("require")
#undef require
#pragma push_macro("verify")
#undef verify
#pragma push_macro("Bool")
#undef Bool
#pragma push_macro("Status")
#undef Status
#pragma push_macro("columns")
#undef columns
#pragma push_macro("lines")
#undef lines
