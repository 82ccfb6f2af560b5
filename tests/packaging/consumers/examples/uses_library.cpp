// SPDX-License-Identifier: BSL-1.0
// Falling back to header-only compilation must not hide a library that cannot be used.
#include "synod/base/detail/abi.hpp"

#if defined(SYNOD_SEPARATE_COMPILATION) != defined(EXPECTS_LIBRARY)
#error "this translation unit is compiled in the wrong mode"
#endif
