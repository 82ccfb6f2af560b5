// SPDX-License-Identifier: BSL-1.0
// Threads save and end frozen views of a `kv`, while it changes. The thread sanitizer watches.
#include "synod/machine/kv.hpp"

#include <array>
#include <atomic>
#include <cstdio>
#include <thread>
#include <vector>

int main() {
  using namespace synod::machine;
  kv store;
  auto const apply = [&](auto const& command) {
    std::array<std::byte, 64> bytes;
    store.apply({}, std::span{bytes}.first(encode_command(command, bytes).value()), {});
  };
  std::atomic<int> changed{0};
  std::vector<std::thread> savers;
  for (std::uint64_t round = 1; round <= 40; ++round) {
    std::vector<std::byte> expected;
    store.save(expected);
    savers.emplace_back([&changed, expected, view = store.freeze()]() mutable {
      std::vector<std::byte> saved;
      view.save(
          [&](auto part) { return saved.insert(saved.end(), part.begin(), part.end()), true; });
      if (saved != expected) ++changed;
    });
    for (std::uint64_t i = 0; i < 2'000; ++i) {
      std::uint64_t const key = i * round % 3'001;
      apply(kv_set{.key = std::as_bytes(std::span{&key, 1}),
                   .value = std::as_bytes(std::span{&round, 1}),
                   .lifetime = i % 2 == 0 ? kv_lifetime::limited : kv_lifetime::none,
                   .limit = {1 + i % 3}});
    }
    apply(kv_advance{{round}});
  }
  bool const is_used = store.size() > 1'000;
  store = {};
  for (std::thread& each : savers) each.join();
  std::printf("%d views changed\n", changed.load());
  return is_used && changed == 0 ? 0 : 1;
}
