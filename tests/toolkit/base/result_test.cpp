// SPDX-License-Identifier: BSL-1.0
#include "synod/base/result.hpp"

#include <memory>
#include <sstream>
#include <string>
#include <type_traits>
#include <utility>

#include "tests/support/catch.hpp"
#include "tests/support/violation.hpp"

using namespace synod;

TEST_CASE("a result is a value or an error with its place") {
  result<std::string> good{"value"};
  CHECK(good);
  CHECK(good.value() == "value");
  CHECK(*good == "value");
  CHECK(good->size() == 5);
  CHECK(good.error().code == errc::ok);

  result<std::string> const bad{error{errc::bad_input, "what it says", 7}};
  CHECK_FALSE(bad);
  CHECK(bad.error().code == errc::bad_input);
  CHECK(std::string(bad.error().what) == "what it says");
  CHECK(bad.error().place == 7);
}

TEST_CASE("a value can be moved out") {
  result<std::unique_ptr<int>> good{std::make_unique<int>(3)};
  auto const out = std::move(good).value();
  CHECK(*out == 3);
}

TEST_CASE("errors are equal by code and place: words are for people") {
  CHECK(error{errc::duplicate, "a", 1} == error{errc::duplicate, "b", 1});
  CHECK_FALSE(error{errc::duplicate, "a", 1} == error{errc::duplicate, "a", 2});
  CHECK_FALSE(error{errc::duplicate, "a", 1} == error{errc::unknown, "a", 1});
}

TEST_CASE("the value of an error is a violation, which tells the error") {
  error const wrong{errc::bad_input, "what was wrong", 0};
  CHECK(test::violation_of([&] {
          result<int> const bad{wrong};
          (void)bad.value();
        }) == "what was wrong");
  CHECK(test::violation_of([&] {
          result<int> bad{wrong};
          (void)*std::move(bad);
        }) == "what was wrong");
  CHECK(test::violation_of([&] {
          result<std::string> bad{wrong};
          (void)bad->size();
        }) == "what was wrong");
}

TEST_CASE("a dereferenced result keeps its kind of value") {
  result<std::string> good{"value"};
  static_assert(std::is_same_v<decltype(*good), std::string&>);
  static_assert(std::is_same_v<decltype(*std::as_const(good)), std::string const&>);
  static_assert(std::is_same_v<decltype(*std::move(good)), std::string>);
  *good = "another";
  CHECK(good.value() == "another");
}

TEST_CASE("an error prints itself, its place where that says something") {
  auto const text = [](auto const& one) {
    std::ostringstream out;
    out << one;
    return out.str();
  };
  CHECK(text(error{errc::duplicate, "two of one name", 3}) == "two of one name (3)");
  CHECK(text(error{errc::bad_input, "no number", 0}) == "no number (0)");
  CHECK(text(error{errc::empty, "no nodes", 0}) == "no nodes");
  CHECK(text(error{}) == "no error");
  CHECK(text(contract_violation{{errc::misuse, "never", 0}, "main.cpp", 7}) == "main.cpp:7: never");
}

TEST_CASE("results work while compiling") {
  constexpr result<int> good{3};
  static_assert(good && *good == 3);
  constexpr result<int> bad{error{errc::exhausted, "", 2}};
  static_assert(!bad && bad.error().place == 2);
}
