// SPDX-License-Identifier: BSL-1.0
// What the responses and errors of Redis mean for a call.
#pragma once

#include <algorithm>
#include <initializer_list>
#include <string>
#include <string_view>

#include "synod/base/detail/abi.hpp"
#include "synod/base/reply.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// Before Redis 7, a script's error has its position in front of the code.
inline bool has_redis_code(std::string const& error, std::initializer_list<char const*> codes) {
  return std::any_of(codes.begin(), codes.end(), [&](std::string const& code) {
    return error.starts_with(code + " ") || error.find(" -" + code + " ") != std::string::npos;
  });
}

/// Whether the request was not executed, and may succeed on a later connection.
inline bool is_transient_redis_error(std::string const& error) {
  return has_redis_code(error, {"NOSESSION", "NOSCRIPT", "LOADING", "BUSY", "READONLY",
                                "MASTERDOWN", "NOREPLICAS", "MISCONF", "ERR max number"});
}

/// A command within the script was denied, perhaps after others had an effect.
inline bool is_redis_script_denial(std::string const& error) {
  return error.find("The user executing the script can't") != std::string::npos ||
         error.find("ACL failure in script") != std::string::npos;
}

/// Whether a connection has failed because one side does not trust the other.
inline bool is_redis_tls_rejection(std::string const& failure) {
  return failure.starts_with("TLS: ") && (failure.find("certificate") != std::string::npos ||
                                          failure.find("rejected") != std::string::npos);
}

/// A server that does not know a command repeats its arguments, such as a password.
inline std::string without_arguments(std::string const& error) {
  return error.substr(0, error.find(", with args"));
}

/// Of any other error. `not_understood` leaves open whether the script had an effect.
inline call_status redis_error_status(std::string const& error) {
  if (has_redis_code(error, {"OOM"})) return call_status::over_quota;
  if (has_redis_code(error, {"NOAUTH", "WRONGPASS", "NOPERM", "ERR AUTH", "ERR invalid", "DENIED"}))
    return call_status::permission_denied;
  if (is_redis_script_denial(error)) return call_status::permission_denied;
  if (has_redis_code(error, {"ERR unknown command"})) return call_status::not_supported;
  if (has_redis_code(error, {"ERR DB"})) return call_status::invalid_argument;
  if (has_redis_code(error, {"UNSUITABLE", "CROSSSLOT", "MOVED", "CLUSTERDOWN"}))
    return call_status::not_supported;
  return call_status::not_understood;
}

inline call_status redis_script_status(std::string_view name) noexcept {
  if (name == "done") return call_status::done;
  if (name == "busy") return call_status::busy;
  if (name == "conflict") return call_status::conflict;
  if (name == "overflow") return call_status::overflow;
  if (name == "not_supported") return call_status::not_supported;
  if (name == "lease_expired") return call_status::lease_expired;
  return call_status::not_understood;
}

}  // namespace synod::inline SYNOD_ABI::adapters::detail
