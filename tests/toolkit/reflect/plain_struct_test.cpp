// SPDX-License-Identifier: BSL-1.0
#include <chrono>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <optional>
#include <queue>
#include <set>
#include <stack>
#include <string>
#include <tuple>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <variant>
#include <vector>

#include "synod/reflect.hpp"
#include "synod/reflect/detail/open_struct.hpp"
#include "tests/support/catch.hpp"
#include "tests/toolkit/reflect/samples.hpp"

namespace {

struct empty {};
struct item {
  std::string name;
  std::uint32_t count = 0;
};
struct order {
  std::uint64_t id = 0;
  std::vector<item> items;
  std::map<std::string, std::int64_t> prices;
  std::set<std::uint16_t> seen;
  std::deque<bool> flags;
  std::variant<std::uint8_t, std::string, item> note;
  std::optional<item> last;
  std::pair<float, double> size;
  empty nothing;
};

order example() {
  return {7,          {{"a", 1}, {"b", 2}}, {{"x", -1}, {"y", 9}},
          {3, 4},     {true, false},        std::string{"fragile"},
          {{"c", 3}}, {0.5F, -0.0},         {}};
}

std::vector<std::byte> bytes_of(auto const& value) {
  std::vector<std::byte> bytes(synod::encoded_size(value));
  REQUIRE(synod::encode(value, bytes).value() == bytes.size());
  return bytes;
}

/// Two different values of a type, each as a member of a struct.
template <class T>
void check_member(T const& one, T const& other) {
  struct holder {
    T held;
    bool after = true;
  };
  auto const back = synod::decode<holder>(bytes_of(holder{one})).value();
  INFO(synod::to_text(back));
  if constexpr (requires { one == one; }) CHECK(static_cast<bool>(back.held == one));
  CHECK(synod::equal(back.held, one));
  CHECK(synod::fingerprint(back.held) == synod::fingerprint(one));
  CHECK_FALSE(synod::equal(back.held, other));
  CHECK(synod::fingerprint(back.held) != synod::fingerprint(other));
}

struct with_pointer {
  int* where = nullptr;
};
struct with_equal_keys {
  std::unordered_multimap<int, int> all;
};
struct seventeen {
  int a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, q;
};

static_assert(synod::reflected<order> && synod::reflected<empty>);
static_assert(!synod::reflected<with_pointer>);
static_assert(!synod::reflected<with_equal_keys>, "`find` gives another one on every node");
static_assert(!synod::reflected<seventeen>);

}  // namespace

TEST_CASE("a struct without a description is encoded member by member, and back") {
  order const one = example();
  auto const bytes = bytes_of(one);
  auto const back = synod::decode<order>(bytes).value();
  CHECK(synod::equal(one, back));
  CHECK(synod::fingerprint(one) == synod::fingerprint(back));
  CHECK(bytes_of(back) == bytes);
}

TEST_CASE("the encoding is that of the same struct with a description") {
  using described_item = synod::test::item;
  CHECK(bytes_of(item{"name", 5}) == bytes_of(described_item{"name", 5}));
  CHECK(synod::fingerprint(item{"name", 5}) == synod::fingerprint(described_item{"name", 5}));
  CHECK(synod::to_text(item{"name", 5}) == R"({"name", 5})");
  CHECK(synod::to_text(described_item{"name", 5}) == R"({name: "name", count: 5})");
}

TEST_CASE("each member counts for equality and fingerprint") {
  order const one = example();
  std::vector<order> others(9, one);
  others[0].id = 8;
  others[1].items[1].count = 3;
  others[2].prices["y"] = 8;
  others[3].seen.insert(5);
  others[4].flags[1] = true;
  others[5].note = item{"fragile", 0};
  others[6].last.reset();
  others[7].size.second = 0.0;  // other bits than -0.0
  others[8].prices.erase("x");
  for (order const& other : others) {
    CHECK_FALSE(synod::equal(one, other));
    CHECK(synod::fingerprint(one) != synod::fingerprint(other));
  }
}

TEST_CASE("every cut of an encoding, and every flipped byte, is an error or another value") {
  auto const bytes = bytes_of(example());
  for (std::size_t n = 0; n < bytes.size(); ++n) {
    CHECK_FALSE(synod::decode<order>(std::span{bytes}.first(n)));
    for (unsigned const flip : {1u, 0x80u, 0xffu}) {
      auto wrong = bytes;
      wrong[n] ^= static_cast<std::byte>(flip);
      auto const read = synod::decode<order>(wrong);
      if (read) CHECK(bytes_of(*read) == wrong);  // one encoding a value
    }
  }
}

TEST_CASE("a map has one encoding: keys rise, and each is there once") {
  using numbers = std::map<std::uint8_t, std::uint8_t>;
  auto const read = [](std::vector<unsigned char> const& raw) {
    return synod::decode<numbers>(std::as_bytes(std::span{raw}));
  };
  CHECK(read({2, 0, 0, 0, 1, 7, 2, 8}).value() == numbers{{1, 7}, {2, 8}});
  CHECK(read({2, 0, 0, 0, 2, 8, 1, 7}).error() == synod::error{synod::errc::bad_input, "", 6});
  CHECK(read({2, 0, 0, 0, 1, 7, 1, 8}).error() == synod::error{synod::errc::bad_input, "", 6});
  auto const again = synod::decode<std::multiset<std::uint8_t>>(
      std::as_bytes(std::span<unsigned char const>{std::vector<unsigned char>{2, 0, 0, 0, 1, 1}}));
  CHECK(again.value().size() == 2);
}

TEST_CASE("the containers, tuples and times of the standard library are members") {
  check_member<std::set<std::pair<int, int>>>({{1, 2}, {1, 3}}, {{1, 2}, {1, 4}});
  check_member<std::set<char>>({'a', 'b'}, {'a'});
  check_member<std::list<char>>({'b', 'a'}, {'a', 'b'});
  check_member<std::vector<bool>>({true, false}, {true, true});
  check_member<std::multimap<int, int>>({{1, 3}, {1, 2}}, {{1, 2}, {1, 3}});
  check_member<std::unordered_map<std::string, int>>({{"a", 1}, {"", 2}}, {{"a", 2}, {"", 1}});
  check_member<std::unordered_set<char>>({'a', 'b'}, {'a', 'c'});
  check_member<std::unordered_set<char>>({}, {'\0'});
  check_member<std::tuple<int, std::string>>({1, "a"}, {1, "b"});
  check_member<std::tuple<int>>({1}, {2});
  check_member(std::queue<int>{{1, 2}}, std::queue<int>{{2, 1}});
  check_member(std::stack<int>{{1, 2}}, std::stack<int>{{1, 3}});
  check_member(std::priority_queue{std::less<int>{}, std::vector{1, 3, 2}}, {});
  using std::chrono::seconds;
  check_member(seconds(-5), seconds(5));
  check_member(std::chrono::sys_seconds{seconds(7)}, {});
  static_assert(synod::detail::layout_number<std::map<int, seconds>>() !=
                synod::detail::layout_number<std::map<int, std::chrono::milliseconds>>());
}

TEST_CASE("an unordered map has one encoding, however it was filled") {
  using numbers = std::unordered_map<std::uint8_t, std::uint8_t>;
  numbers const up{{1, 7}, {2, 8}, {3, 9}}, down{{3, 9}, {2, 8}, {1, 7}};
  REQUIRE(up.begin()->first != down.begin()->first);
  CHECK(synod::equal(up, down));
  CHECK(synod::fingerprint(up) == synod::fingerprint(down));
  CHECK(bytes_of(up) == bytes_of(down));

  using pairs = std::vector<std::pair<std::uint8_t, std::uint8_t>>;
  CHECK(bytes_of(up) == bytes_of(pairs{{1, 7}, {2, 8}, {3, 9}}));
  for (pairs const& wrong : {pairs{{2, 8}, {1, 7}}, pairs{{1, 7}, {1, 8}}}) {
    CHECK(synod::decode<numbers>(bytes_of(wrong)).error() ==
          synod::error{synod::errc::bad_input, "", 6});
  }
}

TEST_CASE("plain structs print their members in order") {
  CHECK(synod::to_text(example()) ==
        R"({7, [{"a", 1}, {"b", 2}], ["x": -1, "y": 9], [3, 4], [true, false], "fragile", )"
        R"({"c", 3}, 0.5: -0, {}})");
}
