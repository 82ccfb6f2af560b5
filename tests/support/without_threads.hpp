// SPDX-License-Identifier: BSL-1.0
// A thread shortage for the duration of a scope. Needs glibc.
#pragma once

#include <pthread.h>

#include <cstddef>

#if defined(__GLIBC__)
namespace synod::test {

/// No thread can start while this exists: its stack would not fit into the address space.
struct without_threads {
  ::pthread_attr_t usual{};
  without_threads() {
    ::pthread_getattr_default_np(&usual);
    ::pthread_attr_t huge{};
    ::pthread_attr_init(&huge);
    ::pthread_attr_setguardsize(&huge, ~std::size_t{0} - (1 << 20));
    ::pthread_attr_setstacksize(&huge, ~std::size_t{0} - (1 << 20));
    ::pthread_setattr_default_np(&huge);
    ::pthread_attr_destroy(&huge);
  }
  without_threads(without_threads const&) = delete;
  without_threads& operator=(without_threads const&) = delete;
  ~without_threads() {
    ::pthread_setattr_default_np(&usual);
    ::pthread_attr_destroy(&usual);
  }
};

}  // namespace synod::test
#endif
