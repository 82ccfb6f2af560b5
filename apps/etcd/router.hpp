// SPDX-License-Identifier: BSL-1.0
// Decides what a request's header asks for.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "apps/etcd/rpc.hpp"
#include "synod/service/detail/load_metrics.hpp"

namespace synod_etcd {

/// The header fields that matter, of either HTTP version.
struct request_head {
  std::string verb;
  std::string target;
  std::string timeout;
  std::string compression;
  std::string host;
  std::optional<std::string> origin;
  bool is_grpc = false;
  bool requires_leader = false;
  bool uses_chunks = false;  ///< for a streamed response

  /// `name` is in lower case.
  void add_field(std::string_view name, std::string_view value);
  void clear();
};

enum class call_format : std::uint8_t { grpc, json, page };

struct method_counters {
  std::uint64_t started = 0;
  std::array<std::uint64_t, 17> ended{};  ///< by status code
  synod::duration_histogram time;

  void add(status_code code, synod::duration taken) {
    ++ended.at(static_cast<std::size_t>(code));
    time.add(taken);
  }
};

struct routed_method {
  method const* served = nullptr;
  std::unique_ptr<message> reused_request;
  mutable method_counters calls{};
};

/// Has a method, a page or an error.
struct route {
  call_format format = call_format::grpc;
  routed_method const* to_method = nullptr;
  page const* to_page = nullptr;
  rpc_status error{};
  std::string query{};
  std::optional<std::chrono::nanoseconds> timeout{};
  bool uses_gzip = false;  ///< for requests
};

class router {
 public:
  explicit router(routes served);
  route find(request_head const& head) const;
  std::vector<routed_method> const& methods() const { return methods_; }

 private:
  route find_grpc(request_head const& head) const;
  route find_http(request_head const& head) const;
  route find_json(std::string_view verb, std::string_view path) const;

  routes served_;
  std::vector<routed_method> methods_;
  std::unordered_map<std::string_view, routed_method const*> by_grpc_path_;
  std::unordered_map<std::string_view, routed_method const*> by_json_path_;
};

}  // namespace synod_etcd
