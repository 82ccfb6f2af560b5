// SPDX-License-Identifier: BSL-1.0
// A program whose types have changed stops, and names the call and the member.
#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "synod/machine/typed_machine.hpp"
#include "tests/support/catch.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace {
namespace schema_test {

using std::int32_t, std::int64_t, std::uint32_t;

template <class A, class B>
struct two {
  A first;
  B second;
};
template <class T>
struct set_value {
  bool flag;
  T value;
};
template <class Call, class Response = int, class State = int>
struct holder {
  using calls = synod::calls<Call>;
  State state{};
  Response apply(Call const&) { return {}; }
};
template <class T>
struct tree {
  T value;
  std::vector<tree> children;
};
enum class two_tiers : std::uint8_t { basic, gold };
enum class three_tiers : std::uint8_t { basic, gold, legacy };
constexpr two_tiers last_value(two_tiers) { return two_tiers::gold; }
constexpr three_tiers last_value(three_tiers) { return three_tiers::legacy; }

/// Why `New` stops in a cluster of `Old`; empty if it does not.
template <class Old, class New>
std::string machine_verdict() {
  synod::error const why =
      synod::detail::check_version(synod::typed_machine<New>::known_versions()[0],
                                   synod::typed_machine<Old>::known_versions()[0],
                                   synod::detail::describe_program<New, true>(), 0);
  return why.code == synod::errc::ok ? "" : why.what;
}
template <class Old, class New>
std::string verdict() {
  return machine_verdict<holder<set_value<Old>>, holder<set_value<New>>>();
}
void expect(std::string const& text, std::string const& where, std::string const& what) {
  INFO(text);
  CHECK(text.find(": " + where) != std::string::npos);
  CHECK(text.find(" is " + what + " in the cluster") != std::string::npos);
}

TEST_CASE("a changed type is named with its call and member", "[layouts_lack_the_schema]") {
  using std::map, std::optional, std::string, std::variant, std::vector;
  namespace chrono = std::chrono;
  CHECK(verdict<int32_t, uint32_t>().find("set_value<") != string::npos);
  expect(verdict<int32_t, uint32_t>(), "member value of call 0", "uint32 here, but int32");
  expect(verdict<int32_t, int64_t>(), "member value of", "int64 here, but int32");
  expect(verdict<two<int32_t, int64_t>, two<int64_t, int32_t>>(), "member value.first of",
         "int64 here, but int32");
  expect(verdict<map<int32_t, int64_t>, map<int64_t, int32_t>>(), "member value.1 of",
         "int64 here, but int32");
  expect(verdict<variant<int64_t, double>, variant<double, int64_t>>(), "member value.1 of",
         "double here, but int64");
  expect(verdict<variant<int, string>, variant<int, vector<int>>>(), "member value.2 of",
         "a vector here, but a string");
  expect(verdict<variant<int, string>, variant<int>>(), "member value of",
         "a 1-way variant here, but a 2-way variant");
  expect(verdict<three_tiers, two_tiers>(), "member value of",
         "an enum8 up to 1 here, but an enum8 up to 2");
  expect(verdict<two<two<int, int>, int>, two<int, two<int, int>>>(), "member value.first of",
         "int32 here, but a 2-member struct");
  expect(verdict<variant<chrono::seconds>, variant<chrono::milliseconds>>(), "member value.1 of",
         "a duration in 1/1000 s here, but a duration in 1/1 s");
  expect(verdict<chrono::seconds, chrono::sys_seconds>(), "member value of",
         "a time in 1/1 s here, but a duration in 1/1 s");
  expect(verdict<vector<vector<optional<vector<vector<float>>>>>,
                 vector<vector<optional<vector<vector<int>>>>>>(),
         "member value of", "int32 here, but float");
  expect(verdict<tree<int32_t>, tree<uint32_t>>(), "member value.value of",
         "uint32 here, but int32");
  expect(verdict<std::array<int, 2>, std::array<int, 3>>(), "member value of",
         "an array of 3 here, but an array of 2");
}

template <class A, class B>
struct two_calls {
  using calls = synod::calls<set_value<A>, set_value<B>>;
  void apply(auto const&) {}
};

TEST_CASE("the order of calls, responses and the state are compared too") {
  using call = set_value<int>;
  expect(machine_verdict<two_calls<int32_t, uint32_t>, two_calls<uint32_t, int32_t>>(),
         "member value of call 0", "uint32 here, but int32");
  expect(machine_verdict<holder<call>, holder<call, float>>(), "the response to call 0",
         "float here, but int32");
  expect(machine_verdict<holder<call>, holder<call, int, uint32_t>>(), "member state of the state",
         "uint32 here, but int32");
}

namespace elsewhere {
struct money {
  int32_t currency;
  long long cents;
};
}  // namespace elsewhere

TEST_CASE("renaming a type, and appending an enumerator or an alternative, stop nothing") {
  CHECK(verdict<two<int32_t, int64_t>, elsewhere::money>().empty());
  CHECK(verdict<two_tiers, three_tiers>().empty());
  CHECK(verdict<std::variant<int>, std::variant<int, std::string>>().empty());
  CHECK(verdict<tree<two_tiers>, tree<three_tiers>>().empty());
  CHECK(verdict<std::string, std::vector<std::byte>>().empty());
}

TEST_CASE("programs that have grown in different places agree on what both have") {
  auto const version = []<class A, class B>(two<A, B>) {
    return synod::typed_machine<holder<two<A, B>>>::known_versions()[0];
  };
  synod::machine_version common = version(two<three_tiers, two_tiers>{});
  common.lower_to(version(two<two_tiers, three_tiers>{}));
  CHECK(synod::equal(common, version(two<two_tiers, two_tiers>{})));
}

TEST_CASE("a stored type accepts exactly the bytes that decode") {
  using choice = std::variant<three_tiers, std::optional<std::string>, std::array<bool, 2>,
                              synod::fixed_vector<char, 2>>;
  using value = tree<choice>;
  value const sample{three_tiers::legacy,
                     {{std::optional<std::string>{"a"}, {}},
                      {std::array{true, false}, {{synod::fixed_vector<char, 2>{}, {}}}}}};
  synod::detail::type_words type;
  synod::detail::append_type(type, synod::detail::node_of<value>::value);
  synod::splitmix64 random{1};
  int accepted = 0;
  for (int round = 0; round < 2000; ++round) {
    std::vector<std::byte> bytes;
    synod::machine::detail::append(bytes, sample);
    bytes[random.below(bytes.size())] = static_cast<std::byte>(random.below(5));
    synod::detail::value_scanner scanner{bytes};
    bool const is_valid = scanner.skip(synod::detail::type_view{type}) && scanner.left() == 0;
    REQUIRE(is_valid == static_cast<bool>(synod::decode<value>(bytes)));
    accepted += is_valid ? 1 : 0;
  }
  CHECK(accepted > 200);
  CHECK(accepted < 1800);
}

}  // namespace schema_test
}  // namespace
// NOLINTEND(bugprone-chained-comparison)
