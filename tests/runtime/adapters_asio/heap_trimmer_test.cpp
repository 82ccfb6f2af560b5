// SPDX-License-Identifier: BSL-1.0
// An idle process does not trim its heap again.
#include <cstddef>
#include <string>
#include <vector>

#include "synod/runtime/asio/heap_trimmer.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"

#if defined(__GLIBC__)
TEST_CASE("the heap is trimmed after memory was used, and then left alone") {
  synod::runtime::heap_trimmer heap;
  for (int round = 0; round < 3; ++round) {
    REQUIRE(synod::test::eventually([&] { return !heap.trim_if_freed(); }));
    std::vector<std::string>(8000, std::string(std::size_t{8} << 10, 'x')).clear();
    CHECK(heap.trim_if_freed());
  }
}
#endif
