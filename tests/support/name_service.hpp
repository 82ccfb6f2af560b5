// SPDX-License-Identifier: BSL-1.0
// A name service for tests. Their programs replace getaddrinfo (name_service.cpp).
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace synod::test {

/// Resolves names in all threads for as long as it lives.
class name_service {
 public:
  struct address {
    std::string ip;
    std::uint16_t port = 0;
  };
  /// No addresses: the name does not exist. `nullopt`: the system resolves it.
  using answer = std::optional<std::vector<address>>;
  using resolver = std::function<answer(std::string const& host, std::uint16_t port)>;

  explicit name_service(resolver resolve) { replace(std::move(resolve)); }
  name_service(name_service const&) = delete;
  name_service& operator=(name_service const&) = delete;
  ~name_service() { replace({}); }

  static void replace(resolver resolve);
};

}  // namespace synod::test
