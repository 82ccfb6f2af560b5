// SPDX-License-Identifier: BSL-1.0
// Blocking loopback connections that carry whole frames.
#pragma once

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "synod/reflect/frame_bytes.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/free_port.hpp"

namespace synod::test::released {

/// Only guards against hangs.
inline constexpr int patience_ms = 60'000;

inline std::string loopback_address(std::uint16_t port) {
  return "127.0.0.1:" + std::to_string(port);
}

class frame_socket {
 public:
  static frame_socket listening(std::uint16_t port) {
    int const bound = bound_socket(SOCK_STREAM, port);
    REQUIRE((::listen(bound, 16) == 0));
    return frame_socket{bound};
  }
  static frame_socket connected(std::uint16_t port) {
    sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_port = htons(port);
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    int const made = bound_socket(SOCK_STREAM, 0);
    REQUIRE((::connect(made, reinterpret_cast<sockaddr const*>(&at), sizeof at) == 0));
    return frame_socket{made};
  }
  frame_socket accept() const {
    REQUIRE(is_readable(patience_ms));
    return frame_socket{::accept(descriptor_, nullptr, nullptr)};
  }

  frame_socket(frame_socket const&) = delete;
  frame_socket& operator=(frame_socket const&) = delete;
  ~frame_socket() { ::close(descriptor_); }

  bool is_readable(int within_ms) const {
    pollfd wanted{descriptor_, POLLIN, 0};
    return ::poll(&wanted, 1, within_ms) == 1;
  }
  /// A failure shows in `receive`.
  void send(std::string_view bytes) const {
    ::send(descriptor_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  }
  /// Empty once the connection has closed.
  std::optional<std::string> receive() const {
    std::string whole;
    if (!append_to(whole, frame_overhead)) return std::nullopt;
    std::size_t length = 0;
    for (std::size_t at = 10; at >= 8; --at)
      length = length << 8 | static_cast<unsigned char>(whole[at]);
    if (!append_to(whole, length)) return std::nullopt;
    return whole;
  }

 private:
  explicit frame_socket(int descriptor) : descriptor_(descriptor) {}

  bool append_to(std::string& bytes, std::size_t count) const {
    for (bytes.resize(bytes.size() + count); count > 0;) {
      if (!is_readable(patience_ms)) return false;
      auto const received = ::recv(descriptor_, &bytes[bytes.size() - count], count, 0);
      if (received <= 0) return false;
      count -= static_cast<std::size_t>(received);
    }
    return true;
  }

  int descriptor_;
};

}  // namespace synod::test::released
