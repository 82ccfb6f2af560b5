// SPDX-License-Identifier: BSL-1.0
// What a replica's answers show, with nothing included but synod/replica.hpp and a stream.
#include "synod/replica.hpp"

#include <array>
#include <sstream>
#include <string>

#include "tests/support/catch.hpp"

using namespace synod;

namespace {

std::string shown(auto const& value) {
  std::ostringstream out;
  out << value;
  return out.str();
}

}  // namespace

TEST_CASE("an answer says what became of a proposal, and whom to ask", "[print]") {
  std::array<std::byte, 17> const bytes{};
  CHECK(shown(answer{outcome::response, 0, bytes, {}, {}}) == "response of 17 bytes");
  CHECK(shown(answer{outcome::refused, 0, {}, refusal::not_leader, node_id{2}}) ==
        "refused: not the leader, ask 2");
  CHECK(shown(answer{outcome::refused, 0, {}, refusal::full, {}}) ==
        "refused: too much is outstanding");
  CHECK(shown(answer{outcome::superseded, 0, {}, {}, {}}) ==
        "superseded: another entry was committed at its index");
  CHECK(shown(answer{}) == "unknown: applied or not");
  CHECK(shown(outcome::response_too_large) == "response_too_large");
  CHECK(shown(refusal::stopped) == "stopped");
}

TEST_CASE("options and counters print themselves", "[print]") {
  CHECK(shown(replica_options{}) ==
        "batches of 1048576 bytes, delayed by 5 ms at most; 16777216 bytes may wait; answers of a "
        "leader within 5 s; responses of 65536 bytes; a snapshot every 100000 entries or 16777216 "
        "bytes");
  replica_counters done;
  done.applied = 7;
  done.served_for_others = 3;
  CHECK(shown(done) ==
        "7 entries applied; of clients 0 in 0 batches; 0 questions in 0 rounds; 0 syncs; "
        "snapshots: 0 taken, 0 installed; forwarded 0, served for others 3");
}
