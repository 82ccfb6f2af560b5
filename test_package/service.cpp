// SPDX-License-Identifier: BSL-1.0
// A replicated counter on one node, which keeps its value across a restart.
#include "synod/service.hpp"

#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <random>
#include <string>

struct add {
  std::int64_t amount;
};

struct counter {
  using calls = synod::calls<add>;

  std::int64_t total = 0;

  std::int64_t apply(add const& call) { return total += call.amount; }
};

int main() {
  auto const data = std::filesystem::temp_directory_path() /
                    ("synod-test-package-" + std::to_string(std::random_device{}()));
  bool passed = true;
  for (std::int64_t const expected : {21, 42}) {
    synod::service<counter> node{{.id = 1, .peers = "1=127.0.0.1:0", .data = data.string()}};
    auto const total = node.call(add{21});
    passed = passed && total && *total == expected;
  }
  std::filesystem::remove_all(data);
  std::printf("service %d\n", passed);
  return passed ? 0 : 1;
}
