// SPDX-License-Identifier: BSL-1.0
// Concurrent readers and writers of a ring_holder, under the thread sanitizer.
#include "synod/ring/holder.hpp"

#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "synod/ring.hpp"

namespace {

using synod::hash_ring;
using holder_type = synod::ring_holder<hash_ring>;
using reader_type = synod::ring_reader<hash_ring>;

constexpr std::size_t thread_count = 3;
constexpr std::size_t updates_each = 40;
constexpr std::size_t final_size = 1 + thread_count * updates_each;

void expect(bool holds, char const* what) {
  if (holds) return;
  std::fprintf(stderr, "FAILED: %s\n", what);
  std::_Exit(1);
}

hash_ring only(std::string_view name) { return hash_ring::make({name}).value(); }

void read_until_complete(reader_type reader) {
  for (std::size_t key = 0, seen = 0; seen < final_size; ++key) {
    auto const ring = reader.pin();
    expect(ring->size() >= seen, "a reader never returns to an older ring");
    seen = ring->size();
    std::string_view const owner = ring->owner(key);
    std::this_thread::yield();
    expect(!reader.owner(key).empty(), "every key has an owner");
    expect(ring->index_of(owner) == ring->owner_index(key), "a pinned name survives a refresh");
  }
}

void add_nodes(holder_type& holder, std::size_t first) {
  auto reader = holder.reader();
  for (std::size_t i = first; i < first + updates_each; ++i) {
    auto const name = std::to_string(i);
    auto const added = holder.update([&](hash_ring const& ring) {
      std::this_thread::yield();
      return ring.with(name, 0.05);
    });
    auto const ring = reader.pin();
    expect(added && ring->index_of(name) != synod::no_node, "a completed update is visible");
  }
}

void concurrent_updates() {
  auto holder = std::make_unique<holder_type>(only("first"));
  auto const original = holder->reader();
  std::vector<std::thread> readers;
  std::vector<std::thread> writers;
  for (std::size_t i = 0; i < thread_count; ++i) {
    readers.emplace_back([&original] { read_until_complete(original); });
    writers.emplace_back([&holder, i] { add_nodes(*holder, i * updates_each); });
  }
  for (auto& thread : writers) thread.join();
  expect(holder->current().size() == final_size, "no update is lost");
  holder.reset();
  for (auto& thread : readers) thread.join();
}

// Deadlocks if a reader waits for the update.
void during_an_update() {
  holder_type holder{only("a")};
  auto stale = holder.reader();
  holder.publish(only("b"));
  std::thread publisher;
  auto const updated = holder.update([&](hash_ring const&) {
    publisher = std::thread{[&] { holder.publish(only("d")); }};
    std::thread{[&] {
      expect(stale.owner(1) == "b" && holder.reader().owner(1) == "b", "readers continue");
    }}.join();
    return only("c");
  });
  publisher.join();
  expect(updated && stale.owner(1) == "d", "a publisher waits for the update");
}

}  // namespace

int main() {
  concurrent_updates();
  during_an_update();
}
