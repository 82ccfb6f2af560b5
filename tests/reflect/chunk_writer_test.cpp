// SPDX-License-Identifier: BSL-1.0
#include "synod/reflect/chunk_writer.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/support/catch.hpp"

TEST_CASE("chunk_writer: gives the bytes of encode in bounded chunks, until the sink stops it") {
  struct row {
    std::string text;
    std::vector<std::optional<int>> numbers;
  };
  std::map<int, row> rows;
  for (int i = 0; i < 3000; ++i) rows[i] = {std::string(i == 7 ? 70'000 : 90, 'x'), {i, {}}};
  std::vector<std::byte> expected(synod::encoded_size(rows));
  REQUIRE(synod::encode(rows, expected));
  for (bool const continues : {true, false}) {
    std::vector<std::byte> written;
    int chunks = 0;
    auto sink = [&](std::span<std::byte const> chunk) {
      CHECK(chunk.size() <= 70'004);
      written.insert(written.end(), chunk.begin(), chunk.end());
      ++chunks;
      return continues;
    };
    synod::detail::chunk_writer to{&sink};
    to.put(rows);
    to.flush();
    CHECK((continues ? written == expected : chunks == 1));
  }
}
