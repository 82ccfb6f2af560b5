// SPDX-License-Identifier: BSL-1.0
#include "apps/proxy/gateway.hpp"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <cstdint>
#include <ctime>
#include <limits>

#include "apps/proxy/fields.hpp"

namespace synod_proxy {

namespace {

/// The program never leaves the C locale, so the names are English.
std::string http_date() {
  std::time_t const time = std::time(nullptr);
  std::tm utc{};
  gmtime_r(&time, &utc);
  char date[32];
  return {date, std::strftime(date, sizeof date, "%a, %d %b %Y %H:%M:%S GMT", &utc)};
}

/// RFC 9110, 7.6.3.
void add_via(std::string& text, int version) {
  add_field(text, "Via", version < 11 ? "1.0 synod-proxy" : "1.1 synod-proxy");
}

local_response bad_request(std::string_view cause) {
  return error_response("400 Bad Request", cause);
}

bool has_only_digits(std::string_view text) {
  return text.find_first_not_of("0123456789") == std::string_view::npos;
}

/// HOST or HOST:PORT, without user information.
bool is_authority(std::string_view text) {
  std::size_t const last = text.find_last_of(":]");
  if (last != std::string_view::npos && text[last] == ':') {
    if (!has_only_digits(text.substr(last + 1))) return false;
    text = text.substr(0, last);
  }
  bool const is_literal = text.starts_with('[') && text.ends_with(']');
  if (is_literal) text = text.substr(1, text.size() - 2);
  return !text.empty() && std::all_of(text.begin(), text.end(), [&](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || (is_literal && c == ':') ||
           std::string_view{"-._~%!$&'()*+,;="}.find(c) != std::string_view::npos;
  });
}

/// Splits an absolute URL into a path and Host. Returns false if the target is invalid.
bool normalize_target(request& incoming) {
  std::string& text = incoming.out;
  std::size_t const begin = incoming.method.size() + 1;
  auto const target = std::string_view{text}.substr(begin, text.find(' ', begin) - begin);
  if (target.find('#') != std::string_view::npos) return false;
  if (target.starts_with('/')) return true;
  bool const is_options = incoming.method == "OPTIONS";
  if (target == "*") return is_options;
  if (!same_token(target.substr(0, 7), "http://") && !same_token(target.substr(0, 8), "https://")) {
    return false;
  }
  std::string_view const rest = target.substr(target.find('/') + 2);
  std::string const authority{rest.substr(0, rest.find_first_of("/?"))};
  if (!is_authority(authority)) return false;
  std::string_view const path = rest.substr(authority.size());
  text.replace(begin, target.size() - path.size(), path.starts_with('/') ? 0 : 1,
               path.empty() && is_options ? '*' : '/');
  set_field(text, "Host", authority);
  return true;
}

/// RFC 9110, 7.6.2.
std::optional<local_response> apply_max_forwards(request& incoming) {
  if (incoming.method != "OPTIONS" && incoming.method != "TRACE") return std::nullopt;
  auto const value = field_value(incoming.out, "Max-Forwards");
  if (!value) return std::nullopt;
  if (value->empty() || !has_only_digits(*value)) return bad_request("invalid Max-Forwards");
  auto hops = std::numeric_limits<std::int32_t>::max();  // unchanged on overflow
  std::from_chars(value->data(), value->data() + value->size(), hops);
  if (hops > 0) {
    set_field(incoming.out, "Max-Forwards", std::to_string(hops - 1));
    return std::nullopt;
  }
  if (incoming.method == "OPTIONS") return local_response{"200 OK"};
  std::string echo = incoming.out.substr(0, incoming.out.find("\r\n\r\n") + 4);
  remove_fields(echo, {"Authorization", "Cookie", "Proxy-Authorization", "X-Forwarded-For"});
  return local_response{"200 OK", echo, "message/http"};
}

/// The proxy buffers the body, so it meets the expectation itself.
bool apply_expect(request& incoming) {
  auto const value = field_value(incoming.out, "Expect");
  if (!value) return true;
  for (std::string_view const expectation : list_elements(*value)) {
    if (!same_token(expectation, "100-continue")) return false;
    incoming.expects_continue = true;
  }
  remove_fields(incoming.out, {"Expect"});
  return true;
}

}  // namespace

local_response error_response(std::string_view status, std::string_view cause) {
  return {status, std::string{status}.append("\n").append(cause).append("\n")};
}

local_response parse_error_response(error_code error) {
  if (error == http::error::body_limit) {
    return error_response("413 Payload Too Large", "the body exceeds --max-body-kib");
  }
  if (error == http::error::header_limit) {
    return error_response("431 Request Header Fields Too Large", "the limit is 16 KiB");
  }
  if (error == start_line_too_long)
    return error_response("414 URI Too Long", "the limit is 16 KiB");
  if (error == unsupported_version) {
    return error_response("505 HTTP Version Not Supported", "use HTTP/1.1 or HTTP/1.0");
  }
  if (error == unsupported_coding) {
    return error_response("501 Not Implemented", "the only supported transfer coding is chunked");
  }
  return bad_request(error.message());
}

std::string serialize_response(local_response const& reply, request const& to, bool keep_alive) {
  std::string text = "HTTP/1.1 ";
  text.append(reply.status).append("\r\n\r\n");
  add_field(text, "Date", http_date());
  add_field(text, "Content-Type", reply.content_type);
  add_field(text, "Content-Length", std::to_string(reply.body.size()));
  std::string_view const option = connection_option(to.version, keep_alive);
  if (!option.empty()) add_field(text, "Connection", option);
  if (to.method != "HEAD") text += reply.body;
  return text;
}

std::optional<local_response> prepare_request(request& incoming, std::string_view default_host) {
  if (incoming.method == "CONNECT") {
    return error_response("501 Not Implemented", "CONNECT is not supported");
  }
  if (auto const host = field_value(incoming.out, "Host")) {
    if (!host->empty() && !is_authority(*host)) return bad_request("invalid or repeated Host");
  } else {
    if (incoming.version >= 11) return bad_request("missing Host");
    add_field(incoming.out, "Host", default_host);
  }
  if (!normalize_target(incoming)) return bad_request("invalid request target");
  if (!apply_expect(incoming)) {
    return error_response("417 Expectation Failed", "only 100-continue is supported");
  }
  if (auto reply = apply_max_forwards(incoming)) return reply;
  add_via(incoming.out, incoming.version);
  return std::nullopt;
}

void prepare_response(response& incoming) {
  if (incoming.status >= 200 && !field_value(incoming.out, "Date")) {
    add_field(incoming.out, "Date", http_date());
  }
  add_via(incoming.out, incoming.version);
}

std::string_view connection_option(int version, bool keep_alive) {
  if (!keep_alive) return "close";
  return version < 11 ? "keep-alive" : "";
}

}  // namespace synod_proxy
