// SPDX-License-Identifier: BSL-1.0
// The settings and names of Kubernetes' API.
#pragma once

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <iomanip>
#include <string>
#include <string_view>

#include "synod/adapters/http/detail/api.hpp"
#include "synod/adapters/kubernetes/detail/kubernetes_options.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

/// RFC 1123: lower-case letters, digits and inner hyphens, with dots between labels.
inline bool is_object_name(std::string_view name) {
  auto const labels = split(name, '.');
  return name.size() <= 253 &&
         std::all_of(labels.begin(), labels.end(), [](std::string const& each) {
           return !each.empty() && each.front() != '-' && each.back() != '-' &&
                  each.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == each.npos;
         });
}

inline http_settings kubernetes_settings(kubernetes_options const& options) {
  http_settings settings{
      options.endpoints,        options.tls,        options.token, options.token_file,
      options.response_timeout, options.max_watches};
  if (!settings.endpoints.empty()) return settings;
  char const* const host = std::getenv("KUBERNETES_SERVICE_HOST");
  char const* const port = std::getenv("KUBERNETES_SERVICE_PORT");
  if (host == nullptr || port == nullptr)
    throw service_error(
        "endpoints: required outside a pod; KUBERNETES_SERVICE_HOST or KUBERNETES_SERVICE_PORT is "
        "not set");
  settings.endpoints =
      adapters::to_text(peer_address{host, to_number<std::uint16_t>(port).value_or(0)});
  if (!settings.tls) settings.tls.emplace();
  if (settings.tls->authorities.empty())
    settings.tls->authorities = options.service_account + "/ca.crt";
  if (settings.token.empty() && settings.token_file.empty())
    settings.token_file = options.service_account + "/token";
  return settings;
}

inline std::string kubernetes_namespace(kubernetes_options const& options) {
  std::string name = options.namespace_name;
  if (name.empty() && !options.endpoints.empty())
    throw service_error(
        "namespace_name: required with endpoints, because locks of one name in different "
        "namespaces do not exclude each other. Earlier releases used \"default\"");
  if (name.empty()) std::ifstream(options.service_account + "/namespace") >> std::setw(255) >> name;
  if (!is_object_name(name))
    throw service_error("namespace_name: not a valid name, here or in the folder service_account");
  return name;
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
