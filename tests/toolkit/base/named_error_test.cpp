// SPDX-License-Identifier: BSL-1.0
#include "synod/base/named_error.hpp"

#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <type_traits>

#include "synod/base/result.hpp"
#include "synod/text.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/violation.hpp"

// NOLINTBEGIN(bugprone-chained-comparison)
namespace {

using synod::errc;
using synod::error;
using synod::error_name;
using synod::named_error;

struct roster {
  using synod_error_type = named_error;
};

std::string printed(std::string const& name) {
  return synod::to_text(error_name{name.data(), name.size()});
}

static_assert(std::is_trivially_copyable_v<named_error>);
static_assert(std::is_same_v<synod::result<int>::error_type, error>);
static_assert(error_name{0} == "0" && error_name{10} == "10" && error_name{10} != "1");
static_assert(error_name{UINT64_MAX} == "18446744073709551615");

}  // namespace

TEST_CASE("an error's name is one printable line of bounded length") {
  std::string const longest(error_name::max_size, 'n');
  CHECK(printed(longest) == longest);
  CHECK(printed("a" + longest + "z") ==
        "a" + std::string(49, 'n') + "..." + std::string(49, 'n') + "z");
  CHECK(printed({"a\0b\n\x7f", 5}) == "a?b??");

  std::string euros;
  for (int i = 0; i < 16; ++i) euros += "\xe2\x82\xac";
  CHECK(printed(euros + euros + euros) == euros + "..." + euros);
}

TEST_CASE("a result prints the name in its error, also when its value is taken") {
  error const cause{errc::duplicate, "roster: duplicate", 2};
  synod::result<roster> const failed{named_error{cause, {"ann", 3}}};
  CHECK(failed.error() == cause);
  CHECK(synod::to_text(failed.error()) == "roster: duplicate (2): 'ann'");
  CHECK(synod::to_text(synod::result<roster>{cause}.error()) == "roster: duplicate (2)");
  CHECK(synod::result<int>{failed.error()}.error() == cause);
  CHECK(synod::test::printed_by([&] {
          std::signal(SIGABRT, [](int) { std::_Exit(0); });
          static_cast<void>(failed.value());
        }).ends_with("roster: duplicate (2): 'ann'\n"));
}
// NOLINTEND(bugprone-chained-comparison)
