// SPDX-License-Identifier: BSL-1.0
#include "synod/reflect/detail/chunk_writer.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <variant>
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
      CHECK(chunk.size() <= 65'536);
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

TEST_CASE("chunk_writer: splits values of every shape") {
  auto const largest_chunk = [](auto const& value) {
    std::vector<std::byte> expected(synod::encoded_size(value));
    REQUIRE(synod::encode(value, expected));
    std::vector<std::byte> written;
    std::size_t largest = 0;
    auto sink = [&](std::span<std::byte const> chunk) {
      largest = std::max(largest, chunk.size());
      written.insert(written.end(), chunk.begin(), chunk.end());
      return true;
    };
    synod::detail::chunk_writer to{&sink};
    to.put(value);
    to.flush();
    CHECK((written == expected));

    std::vector<std::byte> whole(expected.size());
    synod::detail::chunk_writer{std::span{whole}}.put(value);
    CHECK((whole == expected));
    return largest;
  };
  constexpr std::size_t chunk = 65'536;
  std::string text;
  for (int i = 0; text.size() < 2 * chunk + 100; ++i) text += std::to_string(i);

  for (std::size_t const size : {std::size_t{0}, chunk - 4, chunk, chunk + 1, text.size()})
    CHECK(largest_chunk(text.substr(0, size)) <= chunk);
  CHECK(largest_chunk(std::array<std::optional<std::string>, 3>{text, std::nullopt, ""}) <= chunk);
  CHECK(largest_chunk(std::vector<std::variant<int, std::string>>{7, text}) <= chunk);
  CHECK(largest_chunk(std::array<std::uint8_t, 3>{1, 2, 3}) == 3);
  CHECK(largest_chunk(std::multimap<int, std::string>{{1, text}, {1, ""}, {0, "a"}}) <= chunk);

  std::unordered_map<std::string, std::string> by_name;
  CHECK(largest_chunk(by_name) == 4);
  for (std::size_t i = 0; i < 300; ++i) by_name[text.substr(i, i)] = i == 7 ? text : "a";
  CHECK(largest_chunk(by_name) <= chunk);
  CHECK(largest_chunk(std::unordered_map<int, std::string>{{1, text}, {256, "b"}, {-1, ""}}) <=
        chunk);
  CHECK(largest_chunk(std::unordered_set<int>{1, 256, -1}) == 16);
}
