// SPDX-License-Identifier: BSL-1.0
#include "apps/etcd/framing.hpp"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/gzip_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/util/json_util.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <cstring>
#include <limits>
#include <vector>

namespace synod_etcd {

namespace {

// GzipInputStream does not report truncated input, but the trailer ends with the size.
bool has_gzip_trailer(std::string_view bytes, std::size_t size) {
  std::string trailer;
  for (int shift = 0; shift < 32; shift += 8) trailer += static_cast<char>(size >> shift);
  return bytes.ends_with(trailer);
}

rpc_status decompress(std::string_view bytes, std::size_t limit, std::string& into) {
  namespace io = google::protobuf::io;
  io::ArrayInputStream source{bytes.data(), static_cast<int>(bytes.size())};
  io::GzipInputStream stream{&source, io::GzipInputStream::GZIP};
  void const* data = nullptr;
  for (int size = 0; stream.Next(&data, &size);) {
    if (size > 0) into.append(static_cast<char const*>(data), static_cast<std::size_t>(size));
    if (into.size() > limit) return message_too_large(into.size(), limit);
  }
  if (stream.ZlibErrorCode() >= 0 && has_gzip_trailer(bytes, into.size())) return {};
  return {status_code::internal, "grpc: failed to decompress the received message"};
}

rpc_status json_too_deep() { return {status_code::invalid_argument, "JSON is nested too deeply"}; }

bool is_deeper_than(message const& outer, unsigned levels) {
  if (levels == 0) return true;
  auto const& reflection = *outer.GetReflection();
  std::vector<google::protobuf::FieldDescriptor const*> fields;
  reflection.ListFields(outer, &fields);
  for (auto const* const field : fields) {
    if (field->message_type() == nullptr) continue;
    int const count = field->is_repeated() ? reflection.FieldSize(outer, field) : 1;
    for (int i = 0; i < count; ++i) {
      message const& inner = field->is_repeated() ? reflection.GetRepeatedMessage(outer, field, i)
                                                  : reflection.GetMessage(outer, field);
      if (is_deeper_than(inner, levels - 1)) return true;
    }
  }
  return false;
}

}  // namespace

void append_text(byte_buffer& to, std::string_view text) {
  if (text.empty()) return;
  std::memcpy(to.room(text.size()).data(), text.data(), text.size());
  to.append(text.size());
}

rpc_status message_too_large(std::size_t size, std::size_t limit) {
  return {status_code::resource_exhausted, "grpc: received message larger than max (" +
                                               std::to_string(size) + " vs. " +
                                               std::to_string(limit) + ")"};
}

frame find_grpc_frame(std::string_view bytes, std::size_t limit, bool uses_gzip) {
  if (bytes.size() < grpc_prefix_bytes) return {};
  std::size_t size = 0;
  for (char const c : bytes.substr(1, 4)) size = size << 8 | static_cast<unsigned char>(c);
  limit = std::min<std::size_t>(limit, std::numeric_limits<int>::max());
  if (size > limit) return {0, message_too_large(size, limit)};
  if (bytes[0] == 1 && !uses_gzip) {
    return {0,
            {status_code::internal, "grpc: compressed flag set with identity or empty encoding"}};
  }
  if (bytes[0] != 0 && bytes[0] != 1) {
    return {0,
            {status_code::internal, "grpc: received unexpected payload format " +
                                        std::to_string(static_cast<unsigned char>(bytes[0]))}};
  }
  return {bytes.size() - grpc_prefix_bytes < size ? 0 : grpc_prefix_bytes + size};
}

rpc_status parse_grpc_frame(std::string_view bytes, std::size_t limit, message& into) {
  bool const is_compressed = bytes[0] == 1;
  bytes.remove_prefix(grpc_prefix_bytes);
  std::string plain;
  if (is_compressed) {
    rpc_status status = decompress(bytes, limit, plain);
    if (status.code != status_code::ok) return status;
    bytes = plain;
  }
  if (into.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return {};
  return {status_code::internal,
          "grpc: error unmarshalling request: invalid wire format, or nested too deeply"};
}

void append_grpc_frame(byte_buffer& to, message const& from, std::size_t size) {
  auto* out = reinterpret_cast<std::uint8_t*>(to.room(grpc_prefix_bytes + size).data());
  *out++ = 0;
  for (int shift = 24; shift >= 0; shift -= 8) *out++ = static_cast<std::uint8_t>(size >> shift);
  [[maybe_unused]] auto const* const end = from.SerializeWithCachedSizesToArray(out);
  to.append(grpc_prefix_bytes + size);
}

std::optional<std::chrono::nanoseconds> parse_grpc_timeout(std::string_view text) {
  using namespace std::chrono_literals;
  constexpr std::array<std::chrono::nanoseconds, 6> units{1h, 1min, 1s, 1ms, 1us, 1ns};
  constexpr auto longest = 1'000'000h;  // still fits into a time point
  if (text.size() < 2 || text.size() > 9) return std::nullopt;
  std::size_t const unit = std::string_view{"HMSmun"}.find(text.back());
  std::uint32_t count = 0;
  if (unit == text.npos ||
      std::from_chars(&text.front(), &text.back(), count).ptr != &text.back()) {
    return std::nullopt;
  }
  return units[unit] * std::min<std::int64_t>(count, longest / units[unit]);
}

std::string percent_encoded(std::string_view text) {
  constexpr std::string_view digits = "0123456789ABCDEF";
  std::string out;
  for (char const& c : text) {
    auto const byte = static_cast<unsigned char>(c);
    bool const is_inner_blank = c == ' ' && &c != &text.front() && &c != &text.back();
    if (is_inner_blank || (byte > ' ' && byte <= '~' && c != '%')) {
      out += c;
    } else {
      out += {'%', digits[byte / 16U], digits[byte % 16U]};
    }
  }
  return out;
}

frame json_splitter::find(std::string_view bytes, std::size_t limit) {
  constexpr unsigned max_depth = 200;
  while (!has_started_ || depth_ != 0) {
    if (scanned_ == bytes.size()) return {};
    if (scanned_ == limit) return {0, message_too_large(bytes.size(), limit)};
    if (depth_ > max_depth) return {0, json_too_deep()};
    char const c = bytes[scanned_];
    // Protobuf accepts strings in single quotes, which could hide the depth.
    if ((!in_string_ && c == '\'') ||
        (!has_started_ && std::string_view{"{ \t\r\n"}.find(c) == bytes.npos)) {
      return {0, {status_code::invalid_argument, "the request is not a JSON object"}};
    }
    step(c);
  }
  return {scanned_};
}

void json_splitter::step(char c) {
  ++scanned_;
  if (in_string_) {
    in_string_ = is_escaped_ || c != '"';
    is_escaped_ = !is_escaped_ && c == '\\';
  } else if (c == '"') {
    in_string_ = true;
  } else if (c == '{' || c == '[') {
    has_started_ = true;
    ++depth_;
  } else if (c == '}' || c == ']') {
    --depth_;
  }
}

rpc_status parse_json(std::string_view text, message& into) {
  google::protobuf::util::JsonParseOptions options;
  options.ignore_unknown_fields = true;
  into.Clear();
  if (text.empty()) return {};
  auto const result =
      google::protobuf::util::JsonStringToMessage({text.data(), text.size()}, &into, options);
  if (!result.ok()) return {status_code::invalid_argument, std::string(result.message())};
  // Protobuf prints 64 levels, and a transaction's response is one deeper than its request.
  constexpr unsigned max_levels = 63;
  return is_deeper_than(into, max_levels) ? json_too_deep() : rpc_status{};
}

std::optional<std::string> to_json(message const& from) {
  google::protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  std::string text;
  if (!google::protobuf::util::MessageToJsonString(from, &text, options).ok()) return std::nullopt;
  return text;
}

// Not through protobuf: the text may quote a request, which need not be UTF-8.
std::string to_json(rpc_status const& status) {
  nlohmann::json const out{{"code", static_cast<int>(status.code)}, {"message", status.text}};
  return out.dump(-1, ' ', true, nlohmann::json::error_handler_t::replace);
}

std::optional<byte_buffer> encode_response(message const& from, bool is_grpc) {
  std::size_t const size = from.ByteSizeLong();
  if (size > std::size_t{std::numeric_limits<int>::max()}) return std::nullopt;
  auto const json = is_grpc ? std::nullopt : to_json(from);
  if (!is_grpc && !json) return std::nullopt;
  byte_buffer bytes;
  is_grpc ? append_grpc_frame(bytes, from, size) : append_text(bytes, *json);
  return bytes;
}

unsigned http_status_of(status_code code) {
  switch (code) {
    case status_code::ok: return 200;
    case status_code::invalid_argument:
    case status_code::failed_precondition:
    case status_code::out_of_range: return 400;
    case status_code::permission_denied: return 403;
    case status_code::not_found: return 404;
    case status_code::resource_exhausted: return 429;
    case status_code::cancelled: return 499;
    case status_code::unimplemented: return 501;
    case status_code::unavailable: return 503;
    case status_code::deadline_exceeded: return 504;
    default: return 500;
  }
}

}  // namespace synod_etcd
