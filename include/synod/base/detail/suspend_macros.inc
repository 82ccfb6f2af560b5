// SPDX-License-Identifier: BSL-1.0
// Suspends the lower-case macros of windows.h, Qt and Apple's AssertMacros.h. A header that uses
// one of these names, or includes a library that does, begins with this file and ends with
// restore_macros.inc. Neither has an include guard.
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
