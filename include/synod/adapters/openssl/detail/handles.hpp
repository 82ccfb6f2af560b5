// SPDX-License-Identifier: BSL-1.0
// Ownership of OpenSSL's objects, and its error queue.
#pragma once

#include <openssl/err.h>
#include <openssl/x509.h>

#include <cstring>
#include <memory>
#include <string>

#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

template <auto Free>
struct freed_by {
  template <class T>
  void operator()(T* what) const noexcept {
    Free(what);
  }
};
template <class T, auto Free>
using openssl_ptr = std::unique_ptr<T, freed_by<Free>>;
using certificate_ptr = openssl_ptr<X509, &X509_free>;

/// The oldest error in this thread's queue, which is then cleared.
inline std::string openssl_error() {
  unsigned long const first = ERR_peek_error();
  ERR_clear_error();
  if (first == 0) return "unknown";
  if (ERR_GET_LIB(first) == ERR_LIB_SYS) return std::strerror(ERR_GET_REASON(first));
  char const* const reason = ERR_reason_error_string(first);
  return reason != nullptr ? reason : "error " + std::to_string(first);
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail
