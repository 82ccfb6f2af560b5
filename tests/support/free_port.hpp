// SPDX-License-Identifier: BSL-1.0
// Ports for servers that are told their address before they listen.
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdint>

namespace synod::test {

/// A socket that has this port on loopback, or -1 where another one has it.
inline int bound_socket(int type, std::uint16_t port) {
  sockaddr_in at{};
  at.sin_family = AF_INET;
  at.sin_port = htons(port);
  at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  int const made = ::socket(AF_INET, type | SOCK_CLOEXEC, 0);
  if (::bind(made, reinterpret_cast<sockaddr const*>(&at), sizeof at) == 0) return made;
  ::close(made);
  return -1;
}

/// A port on loopback that stays free also while nobody listens there. It is none of those that the
/// system gives to whoever connects (32768 and up), nor one of tests/programs/cluster (20000 and
/// up). Tests that run side by side have different ones: a block of ports belongs to the process
/// that holds its first number for UDP, which it does until it ends.
inline std::uint16_t free_port() {
  constexpr std::uint32_t block = 100;
  static std::uint32_t next = static_cast<std::uint32_t>(getpid()) % 100 * block;
  while (true) {
    auto const port = static_cast<std::uint16_t>(10'000 + next++ % 10'000);
    if (port % block == 0 && bound_socket(SOCK_DGRAM, port) < 0) {
      next += block - 1;
    } else if (int const probe = bound_socket(SOCK_STREAM, port); probe >= 0) {
      ::close(probe);
      return port;
    }
  }
}

}  // namespace synod::test
