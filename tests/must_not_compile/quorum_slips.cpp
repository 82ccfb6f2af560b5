// SPDX-License-Identifier: BSL-1.0
// Ambiguous votes, references into temporaries, mistyped members and sizes that types know.
#include <array>
#include <string_view>

#include "synod/quorum.hpp"
#include "synod/quorum/analysis.hpp"
#include "synod/quorum/membership.hpp"
#include "synod/quorum/named_tally.hpp"
#include "synod/quorum/quorum_expression.hpp"

using synod::majority;

synod::membership group();
synod::quorum_expression rule();

template <std::size_t Size>
struct anyone {
  static constexpr std::size_t size() noexcept { return Size; }
  bool is_quorum(synod::voter_set set) const noexcept { return !set.within(Size).empty(); }
#if SLIP == 1
  // expect: write `std::size_t votes_needed\(\) const noexcept`
  int votes_needed() const { return 1; }
#elif SLIP == 12
  // expect: votes_of\(std::size_t\) const noexcept`
  int votes_of(std::size_t) const { return 1; }
#elif SLIP == 13
  // expect: write `std::span<std::string_view const> names\(\) const`
  std::span<std::string_view const> names();
#endif
  bool operator==(anyone const&) const = default;
};
synod::tally<anyone<3>> custom;
bool const is_safe = synod::intersects(anyone<3>{}, anyone<3>{});

void slips(synod::tally<majority>& votes, synod::named_tally<majority>& named) {
#if SLIP == 2
  // expect: deleted
  // shows: write vote\(slot, true\)
  votes.vote(1, "no");
#elif SLIP == 3
  // expect: deleted
  // shows: write vote\(voter, true\)
  auto const counted = named.vote({1}, 2);
#elif SLIP == 4
  // expect: store the membership in a variable
  auto const* const member = group().find({1});
#elif SLIP == 5
  // expect: store the membership in a variable
  auto const* const member = group().left()->find({1});
#elif SLIP == 6
  // expect: store the vector in a variable
  auto const* const first = group().voters().begin();
#elif SLIP == 7
  // expect: deleted
  // shows: store the temporary system in a variable
  auto const names = synod::common_names(rule());
#elif SLIP == 8
  // expect: use std::string_view
  // at most: 16 lines
  synod::named_tally<majority, 3, char const*> by_address;
#elif SLIP == 9
  // expect: more members than its set has room for
  synod::tally<anyone<65>> too_many;
#elif SLIP == 10
  // expect: expected one value per member
  synod::commit_index(anyone<3>{}, std::array<int, 2>{});
#elif SLIP == 11
  // expect: more than 12 members
  // at most: 16 lines
  synod::minimal_quorums(anyone<13>{});
#else
  votes.vote(1, false);
  (void)named.vote({1}, true);
  (void)group().left()->is_joint();
  (void)group().voters().front();
  auto const kept = rule();
  synod::common_names(kept);
  synod::commit_index(anyone<3>{}, std::array<int, 3>{});
  synod::minimal_quorums(anyone<12>{});
#endif
}
