// SPDX-License-Identifier: BSL-1.0
// The boundary between the transports (gRPC, JSON) and the methods. Everything runs on the loop.
#pragma once

#include <google/protobuf/message.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "synod/wire/detail/byte_buffer.hpp"

namespace synod_etcd {

using message = google::protobuf::Message;

/// gRPC's status codes.
enum class status_code : std::uint8_t {
  ok = 0,
  cancelled = 1,
  unknown = 2,
  invalid_argument = 3,
  deadline_exceeded = 4,
  not_found = 5,
  permission_denied = 7,
  resource_exhausted = 8,
  failed_precondition = 9,
  out_of_range = 11,
  unimplemented = 12,
  internal = 13,
  unavailable = 14,
  data_loss = 15,
};

struct rpc_status {
  status_code code = status_code::ok;
  std::string text{};
};

/// The responding side of one call. May outlive its connection; once closed, it ignores everything.
/// No member invokes the call's handler before it returns.
class rpc {
 public:
  virtual ~rpc() = default;

  /// Serializes the response immediately, and sends it at the end of the loop's turn.
  virtual void write(message const& response) = 0;
  /// Whether responses are gRPC frames, and not JSON.
  virtual bool is_grpc() const = 0;
  /// Like `write`, for the result of `encode_response`. Only for a unary call.
  virtual void write_encoded(synod::adapters::byte_buffer response) = 0;
  /// Closes the call after what has been written.
  virtual void finish(rpc_status status) = 0;
  virtual bool is_open() const = 0;
  /// `then` runs when the call closes, for any reason, and must not use it.
  virtual void on_close(std::function<void()> then) = 0;
  /// False while the client is behind. Its requests are then held back until `on_writable`.
  virtual bool is_writable() const = 0;
  /// For a unary call that has changed nothing and is not writable: instead of building a response
  /// now, the handler receives the request again when the client has caught up.
  virtual void retry_when_writable() = 0;
  /// For a method that `may_write`: this request does not, so writes need not wait for it.
  virtual void mark_read_only() = 0;
  /// While paused, no request is delivered, and flow control holds the client back.
  virtual void pause_requests(bool paused) = 0;
  /// The transport closes the call at this time.
  virtual std::optional<std::chrono::steady_clock::time_point> deadline() const = 0;
  /// Identifies the connection while the call is open.
  virtual void const* connection() const = 0;
  /// Whether the client sent the metadata `hasleader: true`.
  virtual bool requires_leader() const = 0;

  void respond(message const& response) {
    write(response);
    finish({});
  }
};
using rpc_ptr = std::shared_ptr<rpc>;

/// Receives the requests of a streaming call. Released after the call has closed.
class stream_handler {
 public:
  virtual ~stream_handler() = default;
  virtual void on_request(message& request) = 0;
  virtual void on_requests_end() {}
  virtual void on_writable() {}
};

struct method {
  std::string path;                     ///< such as /etcdserverpb.KV/Put
  std::vector<std::string> json_paths;  ///< below the version prefix, such as /kv/put
  message const* request_type = nullptr;
  /// Exactly one of these is set. A handler may move from the request.
  std::function<void(message& request, rpc_ptr const&)> unary{};
  std::function<std::shared_ptr<stream_handler>(rpc_ptr const&)> open_stream{};
  bool may_write = false;  ///< its calls wait for their connection's `write_window`
  bool may_wait =
      false;  ///< without a time limit, so the end of an HTTP/1 client's input cancels it
  /// Set if the method is administrative. Returns nothing for a request that anyone may make.
  std::function<std::optional<std::string>(message const&)> audit_fields{};
};

struct page_response {
  unsigned status = 200;
  std::string content_type;
  std::string body;
};
/// A plain GET, such as /version.
struct page {
  std::string path;
  std::function<void(std::string const& query, std::function<void(page_response)>)> get;
};

struct routes {
  std::vector<method> methods;
  std::vector<page> pages;

  template <class Request, class Handler>
  void add_unary(std::string path, std::vector<std::string> json_paths, Handler handler) {
    methods.push_back({std::move(path), std::move(json_paths), &Request::default_instance(),
                       [handler](message& request, rpc_ptr const& call) {
                         handler(static_cast<Request&>(request), call);
                       }});
  }
  template <class Request, class Handler>
  void add_write(std::string path, std::vector<std::string> json_paths, Handler handler) {
    add_unary<Request>(std::move(path), std::move(json_paths), std::move(handler));
    methods.back().may_write = true;
  }
  /// Reserves the last method for administrators. See `method::audit_fields`.
  template <class Request>
  void reserve_last(auto fields) {
    methods.back().audit_fields = [fields](message const& request) -> std::optional<std::string> {
      return fields(static_cast<Request const&>(request));
    };
  }
};

}  // namespace synod_etcd
