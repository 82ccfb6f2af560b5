// SPDX-License-Identifier: BSL-1.0
// What machines are told and answer, as people see it.
#include <sstream>
#include <string>
#include <string_view>

#include "synod/kv.hpp"
#include "synod/machine.hpp"
#include "tests/support/catch.hpp"

using namespace synod;
using namespace synod::machine;

namespace {

std::string shown(auto const& value) {
  std::ostringstream out;
  out << value;
  return out.str();
}

std::span<std::byte const> bytes_of(std::string_view text) {
  return std::as_bytes(std::span{text.data(), text.size()});
}

}  // namespace

TEST_CASE("states of machines print by name", "[print]") {
  CHECK(shown(session_status::no_session) == "no_session");
  CHECK(shown(session_verb::keep_alive) == "keep_alive");
  CHECK(shown(kv_status::not_a_number) == "not_a_number");
  CHECK(shown(machine::kv_verb::remaining) == "remaining");
  CHECK(shown(machine::kv_verb::count) == "count");
  CHECK(shown(counter_status::overflow) == "overflow");
}

TEST_CASE("commands and responses print their members", "[print]") {
  CHECK(shown(counter_response{counter_status::ok, -3, 4}) == "{status: ok, before: -3, after: 4}");
  CHECK(shown(session_response{session_status::stale, {12}, 3, {}}) ==
        "{status: stale, session: 12, sequence: 3, response: 0x}");
  CHECK(shown(kv_response{kv_status::ok, 0, bytes_of("hi")}) ==
        "{status: ok, number: 0, value: 0x6869}");
  CHECK(
      shown(kv_set{.key = bytes_of("k"), .lifetime = kv_lifetime::limited, .limit = seconds(2)}) ==
      "{key: 0x6b, value: 0x, condition: none, lifetime: limited, limit: 2 s, want_old: false}");
}
