// SPDX-License-Identifier: BSL-1.0
// How nodes compare their quorum rules. The node simulation runs whole nodes with different ones.
#include <cstdint>
#include <memory>
#include <string>
#include <type_traits>

#include "synod/paxos/core.hpp"
#include "synod/quorum/by_node.hpp"
#include "synod/quorum/flexible.hpp"
#include "synod/runtime/plain/history_claim.hpp"
#include "synod/runtime/plain/quorum_hasher.hpp"
#include "synod/service/detail/memory_disk.hpp"
#include "tests/support/catch.hpp"

using namespace synod;
namespace parts = synod::runtime;

namespace {

template <std::uint64_t Heavy>
constexpr int votes(node_id node) {
  return node.value == Heavy ? 3 : 1;
}
/// Cannot be evaluated at compile time.
template <std::size_t Writes>
struct late_writes_by : writes_by<Writes> {
  explicit late_writes_by(std::size_t voters = 0) noexcept : writes_by<Writes>(voters) {}
};

template <class System>
parts::quorum_hasher hasher() {
  using config = paxos::with<option::storage<any_log>, option::quorum<System>>;
  return parts::hasher_of(std::type_identity<paxos::core<config>>{});
}

any_log log_of(std::uint64_t voters) {
  any_log log{std::make_shared<memory_disk>(1)};
  membership who;
  for (std::uint64_t id = 1; id <= voters; ++id) who.add_voter({id});
  if (voters != 0) REQUIRE(log.bootstrap(who));
  return log;
}

/// Whether a handshake succeeds; the second node has `known` voters in its log.
template <class First, class Second>
bool connects(std::uint64_t voters, std::uint64_t known) {
  any_log ours = log_of(voters);
  any_log theirs = log_of(known);
  parts::rule_guard const first{hasher<First>(), {1}, ours};
  parts::rule_guard const second{hasher<Second>(), {2}, theirs};
  auto const as_sent = [](parts::rule_guard const& from) {
    parts::history_claim claim;
    claim.rule = from.summary();
    return parts::decode_claim(parts::encode_claim(claim)).value().rule.value();
  };
  return first.matches(as_sent(second)) && second.matches(as_sent(first));
}

}  // namespace

TEST_CASE("quorum rules: equal ones connect whatever the logs have, and others never") {
  std::uint64_t const known = GENERATE(0U, 3U, 5U);
  CAPTURE(known);
  CHECK(connects<majority, majority>(5, known));
  CHECK(connects<writes_by<2>, writes_by<2>>(5, known));
  CHECK(connects<writes_by<2>, late_writes_by<2>>(5, known));
  CHECK(connects<by_votes<votes<1>>, by_votes<votes<1>>>(5, known));

  CHECK_FALSE(connects<writes_by<2>, writes_by<4>>(5, known));
  CHECK_FALSE(connects<majority, late_writes_by<2>>(5, 5));
  CHECK_FALSE(connects<late_writes_by<2>, majority>(5, known));
  CHECK_FALSE(connects<by_votes<votes<1>>, by_votes<votes<2>>>(5, known));
  CHECK_FALSE(connects<majority, by_votes<votes<1>>>(5, known));
}

TEST_CASE("quorum rules: sizes differ before the group grows, but a rule may learn of a new ID") {
  CHECK_FALSE(connects<majority, writes_by<2>>(3, 3));
  CHECK(connects<by_votes<votes<4>>, by_votes<votes<5>>>(3, 3));
}

TEST_CASE("quorum rules: the note keeps its format, and a damaged one is not read") {
  any_log log = log_of(3);
  parts::rule_guard const plain{hasher<majority>(), {1}, log};
  CHECK(log.note(parts::quorum_note).value() == "0 0 1 2 3");
  parts::rule_guard const weighted{hasher<by_votes<votes<1>>>(), {1}, log};
  CHECK(log.note(parts::quorum_note).value() == "1 17534610897300099703 1 2 3");
  parts::rule_guard const flexible{hasher<writes_by<1>>(), {1}, log};
  CHECK(log.note(parts::quorum_note).value() == "3003549288463871830 1121539473334372183 1 2 3");
  for (char const* text : {"", "0", "0 0 2 1", "0 0 1 1", "0 0 x"})
    CHECK_FALSE(parts::parse_summary(text));
}
