// SPDX-License-Identifier: BSL-1.0
#include "apps/etcd/router.hpp"

#include <algorithm>
#include <utility>

#include "apps/etcd/framing.hpp"

namespace synod_etcd {

namespace {

route rejected_route(call_format format, status_code code, std::string text) {
  return {.format = format, .error = {code, std::move(text)}};
}

page error_page(unsigned status, char const* text) {
  return {"", [=](std::string const&, std::function<void(page_response)> const& respond) {
            respond({status, "text/plain; charset=utf-8", text});
          }};
}

std::string unknown_method_text(std::vector<method> const& known, std::string const& path) {
  std::size_t const slash = path.rfind('/');
  if (slash == 0 || slash == path.npos) return "malformed method name: \"" + path + "\"";
  std::string const service = "service " + path.substr(1, slash - 1);
  std::string const prefix = path.substr(0, slash + 1);
  auto const is_sibling = [&](method const& each) { return each.path.starts_with(prefix); };
  if (std::none_of(known.begin(), known.end(), is_sibling)) return "unknown " + service;
  return "unknown method " + path.substr(slash + 1) + " for " + service;
}

}  // namespace

void request_head::add_field(std::string_view name, std::string_view value) {
  if (name == ":path") {
    target = value;
  } else if (name == ":method") {
    verb = value;
  } else if (name == "host" || name == ":authority") {
    host = value;
  } else if (name == "origin") {
    origin = value;
  } else if (name == "content-type") {
    is_grpc = value.substr(0, value.find_first_of("+;")) == "application/grpc";
  } else if (name == "grpc-timeout") {
    timeout = value;
  } else if (name == "grpc-encoding" && value != "identity") {
    compression = value;
  } else if (name == "hasleader" || name == "grpc-metadata-hasleader") {
    requires_leader = value == "true";
  }
}

void request_head::clear() {
  for (std::string* const each : {&verb, &target, &timeout, &compression, &host}) each->clear();
  origin.reset();
  is_grpc = requires_leader = uses_chunks = false;
}

router::router(routes served) : served_(std::move(served)) {
#if defined(GOOGLE_PROTOBUF_VERSION) && GOOGLE_PROTOBUF_VERSION < 4'022'000
  google::protobuf::SetLogHandler(nullptr);  // it would log every invalid string in a request
#endif
  methods_.reserve(served_.methods.size());
  for (method const& each : served_.methods) {
    methods_.push_back({&each, std::unique_ptr<message>{each.request_type->New()}});
    by_grpc_path_[each.path] = &methods_.back();
    for (std::string const& path : each.json_paths) by_json_path_[path] = &methods_.back();
  }
}

route router::find(request_head const& head) const {
  route found = head.is_grpc ? find_grpc(head) : find_http(head);
  if (found.to_method == nullptr || head.timeout.empty()) return found;
  found.timeout = parse_grpc_timeout(head.timeout);
  if (found.timeout) return found;
  return rejected_route(found.format,
                        head.is_grpc ? status_code::internal : status_code::invalid_argument,
                        "malformed grpc-timeout: " + head.timeout);
}

route router::find_grpc(request_head const& head) const {
  constexpr auto format = call_format::grpc;
  if (head.verb != "POST") return rejected_route(format, status_code::internal, "gRPC needs POST");
  auto const found = by_grpc_path_.find(head.target);
  if (found == by_grpc_path_.end()) {
    return rejected_route(format, status_code::unimplemented,
                          unknown_method_text(served_.methods, head.target));
  }
  if (head.compression.empty() || head.compression == "gzip") {
    return {.format = format, .to_method = found->second, .uses_gzip = !head.compression.empty()};
  }
  return rejected_route(
      format, status_code::unimplemented,
      "grpc: Decompressor is not installed for grpc-encoding \"" + head.compression + "\"");
}

route router::find_http(request_head const& head) const {
  static page const not_found = error_page(404, "404 page not found\n");
  static page const not_allowed = error_page(405, "Method Not Allowed\n");
  std::size_t const mark = head.target.find('?');
  std::string_view path = std::string_view{head.target}.substr(0, mark);
  if (path.starts_with("http://") || path.starts_with("https://")) {
    path.remove_prefix(std::min(path.size(), path.find('/', path.find('/') + 2)));
  }
  if (path.starts_with("/v3/") || path.starts_with("/v3beta/")) {
    return find_json(head.verb, path.substr(path.find('/', 1)));
  }
  route found{.format = call_format::page, .to_page = &not_found};
  bool const reads = head.verb == "GET" || head.verb == "HEAD";
  for (page const& each : served_.pages) {
    if (each.path == path) found.to_page = reads ? &each : &not_allowed;
  }
  if (mark != head.target.npos) found.query = head.target.substr(mark + 1);
  return found;
}

route router::find_json(std::string_view verb, std::string_view path) const {
  constexpr auto format = call_format::json;
  if (auto const found = by_json_path_.find(path); found != by_json_path_.end()) {
    if (verb == "POST") return {.format = format, .to_method = found->second};
    return rejected_route(format, status_code::unimplemented, "Method Not Allowed");
  }
  for (char const* service : {"/auth/", "/cluster/", "/maintenance/"}) {
    if (!path.starts_with(service)) continue;
    return rejected_route(format, status_code::unimplemented,
                          std::string{"unknown method /v3"}.append(path));
  }
  return rejected_route(format, status_code::not_found, "Not Found");
}

}  // namespace synod_etcd
