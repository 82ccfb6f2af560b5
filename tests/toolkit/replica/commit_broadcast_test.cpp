// SPDX-License-Identifier: BSL-1.0
#include "tests/toolkit/replica/notebook.hpp"
#include "tests/toolkit/replica/stage.hpp"

using namespace synod;
using namespace synod::test;

TEST_CASE("broadcasts_commits: each follower gets each new commit index once, without asking") {
  bool const is_on = GENERATE(false, true);
  stage<notebook, test::client, forwarding_transport> s(3, {}, {.broadcasts_commits = is_on});
  s.lead();
  s.out.clear();
  s.hear(2, acknowledges(s.term(), s.log.last().value));
  s.hear(3, acknowledges(s.term(), s.log.last().value));
  s.sync();
  std::string notified;
  for (auto const& each : s.out) {
    CHECK(each.what.commit == s.log.last());
    notified += std::to_string(each.to.value);
  }
  CHECK(notified == (is_on ? "23" : ""));
}
