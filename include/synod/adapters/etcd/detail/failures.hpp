// SPDX-License-Identifier: BSL-1.0
// What an error from etcd or gRPC implies about the request.
#pragma once

#include <grpcpp/support/status.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/base/reply.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::etcd {

struct failure {
  enum class cause : std::uint8_t {
    data,         ///< not executed, and `status` explains why
    rejected,     ///< not executed; the error text is worth reporting
    token,        ///< not executed; log in again
    unreachable,  ///< not executed; try another member
    no_space,     ///< etcd may execute the write that exceeds its quota
    oversized,    ///< executed, but the response exceeds `max_response_bytes`
    lost          ///< possibly executed
  };
  cause why = cause::lost;
  call_status status = call_status::unknown;

  bool blames_member() const noexcept { return why == cause::unreachable || why == cause::lost; }
};

inline bool mentions(grpc::Status const& error, std::string_view text) {
  return error.error_message().find(text) != std::string::npos;
}

/// etcd's errors are identified by their text.
inline failure classify(grpc::Status const& error) {
  using cause = failure::cause;
  static constexpr std::pair<std::string_view, failure> known[] = {
      {"required revision has been compacted", {cause::data, call_status::compacted}},
      {"required revision is a future revision", {cause::data, call_status::future_revision}},
      {"etcdserver: requested lease not found", {cause::data, call_status::lease_expired}},
      {"etcdserver: key not found", {cause::data, call_status::not_found}},
      {"etcdserver: duplicate key", {cause::data, call_status::duplicate_key}},
      {"etcdserver: too large lease TTL", {cause::rejected, call_status::invalid_ttl}},
      {"etcdserver: too many operations", {cause::rejected, call_status::too_many_operations}},
      {"etcdserver: too many requests", {cause::rejected, call_status::overloaded}},
      {"etcdserver: request is too large", {cause::rejected, call_status::too_large}},
      {"grpc: received message larger than max", {cause::rejected, call_status::too_large}},
      {"error unmarshalling request", {cause::rejected, call_status::invalid_argument}},
      {"etcdserver: permission denied", {cause::rejected, call_status::permission_denied}},
      {"authentication failed", {cause::rejected, call_status::permission_denied}},
      {"invalid auth token", {cause::token, call_status::permission_denied}},
      {"user name is empty", {cause::token, call_status::permission_denied}},
      {"revision of auth store is old", {cause::token, call_status::permission_denied}},
      {"auth: revision in header is old", {cause::token, call_status::permission_denied}},
      {"etcdserver: no leader", {cause::unreachable}},
      {"etcdserver: not capable", {cause::unreachable}},
      {"etcdserver: rpc not supported for learner", {cause::unreachable}},
      {"raft proposal dropped", {cause::unreachable}},
      {"failed to connect to all addresses", {cause::unreachable}},
      {"database space exceeded", {cause::no_space, call_status::over_quota}},
      {"Received message larger than max", {cause::oversized, call_status::result_too_large}}};
  for (auto const& [text, meaning] : known) {
    if (mentions(error, text)) return meaning;
  }
  switch (error.error_code()) {
    case grpc::INVALID_ARGUMENT: return {cause::rejected, call_status::invalid_argument};
    case grpc::UNIMPLEMENTED: return {cause::rejected, call_status::not_supported};
    case grpc::PERMISSION_DENIED: return {cause::rejected, call_status::permission_denied};
    case grpc::UNAUTHENTICATED: return {cause::token, call_status::permission_denied};
    default: return {};
  }
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail::etcd
