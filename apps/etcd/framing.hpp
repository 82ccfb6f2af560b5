// SPDX-License-Identifier: BSL-1.0
// How messages, statuses and timeouts are written in gRPC and in etcd's JSON gateway.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "apps/etcd/rpc.hpp"
#include "synod/wire/detail/byte_buffer.hpp"

namespace synod_etcd {

using synod::adapters::byte_buffer;

inline std::string_view buffered_text(byte_buffer const& buffer) {
  return {reinterpret_cast<char const*>(buffer.bytes().data()), buffer.size()};
}
void append_text(byte_buffer& to, std::string_view text);

/// The first message in a request body.
struct frame {
  std::size_t size = 0;  ///< including its framing; 0 if it is incomplete or invalid
  rpc_status error{};
};

rpc_status message_too_large(std::size_t size, std::size_t limit);

inline constexpr std::size_t grpc_prefix_bytes = 5;
frame find_grpc_frame(std::string_view bytes, std::size_t limit, bool uses_gzip);
rpc_status parse_grpc_frame(std::string_view bytes, std::size_t limit, message& into);
/// `size` is what `ByteSizeLong` has just returned.
void append_grpc_frame(byte_buffer& to, message const& from, std::size_t size);
std::optional<std::chrono::nanoseconds> parse_grpc_timeout(std::string_view text);
/// For the field grpc-message.
std::string percent_encoded(std::string_view text);

/// Splits a sequence of JSON objects, examining each byte once.
class json_splitter {
 public:
  /// `bytes` may only grow between calls. Use a new splitter for the next object.
  frame find(std::string_view bytes, std::size_t limit);
  bool has_started() const { return has_started_; }

 private:
  void step(char c);

  std::size_t scanned_ = 0;
  unsigned depth_ = 0;
  bool has_started_ = false;
  bool in_string_ = false;
  bool is_escaped_ = false;
};

rpc_status parse_json(std::string_view text, message& into);
std::optional<std::string> to_json(message const& from);
std::string to_json(rpc_status const& status);
/// The body of a unary response. Thread-safe. Empty if it is too large, or cannot be JSON.
std::optional<byte_buffer> encode_response(message const& from, bool is_grpc);
unsigned http_status_of(status_code code);

}  // namespace synod_etcd
