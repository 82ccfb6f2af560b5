// SPDX-License-Identifier: BSL-1.0
// The names by which a certificate can be listed among the administrators.
#pragma once

#include <openssl/x509v3.h>

#include <cstddef>
#include <string>
#include <vector>

#include "synod/adapters/openssl/detail/certificate_chain.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// The subject's common names, then the DNS names and URIs. Null has no names.
inline std::vector<std::string> names_in(X509* certificate) {
  std::vector<std::string> names;
  if (certificate == nullptr) return names;
  auto const add = [&](ASN1_STRING const* name) {
    unsigned char* text = nullptr;
    int const size = ASN1_STRING_to_UTF8(&text, name);
    if (size > 0) names.emplace_back(reinterpret_cast<char*>(text), static_cast<std::size_t>(size));
    OPENSSL_free(text);
  };
  auto* const subject = X509_get_subject_name(certificate);
  for (int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1); at >= 0;
       at = X509_NAME_get_index_by_NID(subject, NID_commonName, at))
    add(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
  auto* const others = static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
  for (int at = 0; at < sk_GENERAL_NAME_num(others); ++at) {
    GENERAL_NAME const* const one = sk_GENERAL_NAME_value(others, at);
    if (one->type == GEN_DNS) add(one->d.dNSName);
    if (one->type == GEN_URI) add(one->d.uniformResourceIdentifier);
  }
  GENERAL_NAMES_free(others);
  return names;
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail
