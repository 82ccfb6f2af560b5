// SPDX-License-Identifier: BSL-1.0
// The rules of an HTTP gateway: what it changes in a message, and when it responds itself. No I/O.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "apps/proxy/message.hpp"

namespace synod_proxy {

/// A response that the proxy generates.
struct local_response {
  std::string_view status;
  std::string body{};
  std::string_view content_type = "text/plain";
};

local_response error_response(std::string_view status, std::string_view cause);
/// The response to a request for which `message::read` has failed.
local_response parse_error_response(error_code error);
std::string serialize_response(local_response const& reply, request const& to, bool keep_alive);

/// Validates and rewrites a request whose header is complete. Returns a response if it must not be
/// forwarded. `default_host` is for HTTP/1.0 requests without Host.
std::optional<local_response> prepare_request(request& incoming, std::string_view default_host);
/// Adds Via, and Date if it is missing, to a response whose header is complete.
void prepare_response(response& incoming);

/// The Connection field for a client of that HTTP version; empty if none is needed.
std::string_view connection_option(int version, bool keep_alive);

}  // namespace synod_proxy
