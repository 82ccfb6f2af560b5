// SPDX-License-Identifier: BSL-1.0
// The file of examples/custom_policies drops an interrupted write and rejects other damage.
#include <fstream>

#include "examples/custom_policies/record_file.hpp"
#include "tests/support/log_script.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
TEST_CASE("example record_file: a torn tail is dropped, and damage is an error") {
  synod::test::scratch_directory const here;
  auto const path = here / "records";
  auto const sum = [&] {
    int total = 0;
    ::record_file<int> const file(path, [&](int n) { total += n; });
    return total;
  };
  {
    ::record_file<int> file(path, [](int) {});
    REQUIRE(file.append(1));
    REQUIRE(file.append(2));
  }
  auto const size = file_size(path);
  REQUIRE(sum() == 3);

  SECTION("torn") {
    resize_file(path, size - 1);
    CHECK(sum() == 1);
    CHECK(file_size(path) == size / 2);
  }
  SECTION("damaged length or value") {
    auto const offset = GENERATE(26, 53);
    std::fstream(path, std::ios::in | std::ios::out | std::ios::binary).seekp(offset).put('x');
    CHECK_THROWS_WITH(sum(), path.string() + ": damaged record at byte 0");
    CHECK(file_size(path) == size);
  }
}
// NOLINTEND(bugprone-chained-comparison)
