// SPDX-License-Identifier: BSL-1.0
// The inline namespace every synod name lives in.
//
// The namespace carries the version and every configuration macro, so that translation units with
// different ones link safely side by side. It carries the instruction set only with
// SYNOD_ISA_NAMESPACES: no object's layout depends on that (docs/platforms.md).
#pragma once

// MSVC reports the standard in __cplusplus only with /Zc:__cplusplus.
#if __cplusplus < 202002L && !(defined(_MSVC_LANG) && _MSVC_LANG >= 202002L)
#error "synod needs C++20: compile with -std=c++20"
#endif

#include "synod/version.hpp"

// The target synod::compiled defines SYNOD_COMPILED_LIBRARY, and its build generates this header.
#if defined(SYNOD_BUILDING_LIBRARY)
#define SYNOD_LINKS_LIBRARY
#elif defined(SYNOD_COMPILED_LIBRARY)
#include "synod/base/detail/library_check.inc"
#endif
#if defined(SYNOD_LINKS_LIBRARY) && !defined(SYNOD_SEPARATE_COMPILATION)
#define SYNOD_SEPARATE_COMPILATION
#endif

#define SYNOD_ABI_PASTE_(major, minor, isa, portable) v##major##_##minor##isa##portable
#define SYNOD_ABI_PASTE(major, minor, isa, portable) SYNOD_ABI_PASTE_(major, minor, isa, portable)

#if !defined(SYNOD_ISA_NAMESPACES)
#define SYNOD_ABI_ISA
#elif defined(__AVX512F__)
#define SYNOD_ABI_ISA _avx512
#elif defined(__AVX2__)
#define SYNOD_ABI_ISA _avx2
#elif defined(__AVX__)
#define SYNOD_ABI_ISA _avx
#elif defined(__SSE4_2__)
#define SYNOD_ABI_ISA _sse42
#else
#define SYNOD_ABI_ISA
#endif

#if defined(SYNOD_PORTABLE)
#define SYNOD_ABI_PORTABLE _portable
#else
#define SYNOD_ABI_PORTABLE
#endif

// Opened as `namespace synod::inline SYNOD_ABI { ... }`.
#define SYNOD_ABI \
  SYNOD_ABI_PASTE(SYNOD_VERSION_MAJOR, SYNOD_VERSION_MINOR, SYNOD_ABI_ISA, SYNOD_ABI_PORTABLE)
