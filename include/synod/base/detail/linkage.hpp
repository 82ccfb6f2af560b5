// SPDX-License-Identifier: BSL-1.0
// How the functions that are defined in .ipp files are compiled (docs/internals.md).
//
// SYNOD_INLINE       begins such a definition.
// SYNOD_LAZY         begins the declaration of a function that many programs never call.
// SYNOD_LAZY_INLINE  begins the definition of that function.
#pragma once

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"

#if !defined(SYNOD_SEPARATE_COMPILATION)
#define SYNOD_INLINE inline
#elif defined(SYNOD_BUILDING_LIBRARY)
#define SYNOD_INLINE
#else
// A program may include both implementation headers, in different translation units.
#define SYNOD_INLINE SYNOD_WEAK
#endif

// An inline function instantiates the templates that it uses even if nothing calls it; a function
// template does not. Only GCC can take the address of such a template as that of a function.
#if !defined(SYNOD_SEPARATE_COMPILATION) && defined(__GNUC__) && !defined(__clang__)
#define SYNOD_LAZY template <int = 0>
#define SYNOD_LAZY_INLINE \
  template <int>          \
  inline
#else
#define SYNOD_LAZY
#define SYNOD_LAZY_INLINE SYNOD_INLINE
#endif
