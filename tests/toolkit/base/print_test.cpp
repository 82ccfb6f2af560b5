// SPDX-License-Identifier: BSL-1.0
// What the types of base show, on a stream and as a text.
#include <iomanip>
#include <limits>
#include <sstream>

#include "synod/base/detail/ids.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/base/result.hpp"
#include "synod/text.hpp"
#include "tests/support/catch.hpp"

using namespace synod;

TEST_CASE("numbers of the field print as numbers", "[print]") {
  CHECK(to_text(node_id{7}) == "7");
  CHECK(to_text(log_index{8}) == "8");
  CHECK(to_text(ballot{9}) == "9");
  CHECK(to_text(life{1}) == "1");
  CHECK(to_text(ticket{std::numeric_limits<std::uint64_t>::max()}) == "18446744073709551615");
  CHECK(to_text(log_position{{7}, {3}}) == "index 7 of term 3");
  CHECK(to_text(write_id{{3}, 12}) == "write 12 of life 3");
}

TEST_CASE("durations print exactly, in their greatest unit", "[print]") {
  CHECK(to_text(duration{}) == "0 ns");
  CHECK(to_text(nanoseconds(999)) == "999 ns");
  CHECK(to_text(microseconds(1)) == "1 us");
  CHECK(to_text(nanoseconds(1'050)) == "1.05 us");
  CHECK(to_text(milliseconds(150)) == "150 ms");
  CHECK(to_text(microseconds(999'999)) == "999.999 ms");
  CHECK(to_text(milliseconds(1'500)) == "1.5 s");
  CHECK(to_text(instant{1} + seconds(90)) == "90.000000001 s");
  CHECK(to_text(duration{std::numeric_limits<std::uint64_t>::max()}) == "18446744073.709551615 s");
  CHECK(to_text(instant{} + milliseconds(20)) == "20 ms");
  CHECK(to_text(instant{std::numeric_limits<std::uint64_t>::max()}) == "never");
}

TEST_CASE("errors print in words, their codes by name", "[print]") {
  CHECK(to_text(error{errc::duplicate, "ring: duplicate node name", 1}) ==
        "ring: duplicate node name (1)");
  CHECK(to_text(errc::ok) == "ok");
  CHECK(to_text(errc::not_empty) == "not_empty");
  CHECK(to_text(errc::misuse) == "misuse");
}

TEST_CASE("a stream shows the same, in the width that was asked for", "[print]") {
  std::ostringstream out;
  out << std::setw(4) << node_id{7} << std::hex << ' ' << milliseconds(150) << ' ' << node_id{255};
  CHECK(out.str() == "   7 150 ms ff");
}

template <class T>
concept has_text = requires(T const& value) { to_text(value); };
static_assert(!has_text<std::string> && !has_text<int> && !has_text<std::ostringstream>);
