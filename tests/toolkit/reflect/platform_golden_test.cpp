// SPDX-License-Identifier: BSL-1.0
// Encodings and fingerprints are the same on every platform and standard library. The digests come
// from release 4904d4d on x86-64.
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <unordered_set>
#include <variant>
#include <vector>

#include "synod/hash/detail/policy.hpp"
#include "synod/hash/detail/xxh3.hpp"
#include "synod/raft/description.hpp"
#include "synod/reflect.hpp"
#include "synod/reflect/detail/open_struct.hpp"
#include "tests/support/catch.hpp"

namespace {

struct every_shape {
  char letter = '\xe9';
  std::int64_t number = -0x0123'4567'89ab'cdef;
  double real = 0.1;
  std::string text = "caf\xc3\xa9";
  std::optional<std::uint16_t> maybe = std::uint16_t{0xabcd};
  std::variant<bool, float> either = 2.5f;
  std::tuple<std::int8_t, std::uint32_t> both{-2, 7};
  std::map<std::string, std::int32_t> ordered{{"\xff", 1}, {"a", -1}};
  std::unordered_set<std::string> unordered{"one", "two", "\xe2\x82\xac", "four"};
  std::chrono::milliseconds time{1500};
};

template <class T>
std::uint64_t encoding_digest(T const& value) {
  std::vector<std::byte> bytes(synod::encoded_size(value));
  REQUIRE(synod::encode(value, bytes));
  CHECK(synod::equal(synod::decode<T>(bytes).value(), value));
  return synod::hash_key<synod::xxh3>(bytes);
}

}  // namespace

TEST_CASE("values have their released encoding, fingerprint and layout", "[reflect][golden]") {
  CHECK(encoding_digest(every_shape{}) == 0x9351ebc7955d5d81);
  CHECK(synod::fingerprint(every_shape{}) == 0x1f77f63106d0b1ab);
  CHECK(synod::detail::layout_number<every_shape>() == 0x70015fd4);
  CHECK(encoding_digest(synod::raft::message{}) == 0x2ffb6918c12c256e);
}
