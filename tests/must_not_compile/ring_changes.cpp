// SPDX-License-Identifier: BSL-1.0
// Changes and plans with two meanings.
#include <array>
#include <cstdint>
#include <string>

#include "synod/ring.hpp"
#include "synod/ring/static_ring.hpp"
#include "synod/ring/typed_plan.hpp"

struct server {
  std::string host;
};
using servers = synod::typed_ring<server, &server::host>;

extern servers typed;
extern synod::basic_static_ring<4, 640, synod::xxh3, synod::node_id> fixed;

void change(synod::numbered_hash_ring const& ring, std::uint64_t id) {
#if SLIP == 1
  // expect: two integers are ambiguous
  auto const next = ring.with({7, 8});
#elif SLIP == 2
  // expect: two integers are ambiguous
  auto const next = synod::numbered_hash_ring{}.with({id, 8});
#elif SLIP == 3
  // expect: two integers are ambiguous
  auto const next = ring.with(7, 8);
#elif SLIP == 4
  // expect: two integers are ambiguous
  auto const next = fixed.with({7, 8});
#elif SLIP == 5
  // expect: copies: pass the same replication.count, spread.
  for (auto move : copies(ring, ring, 3)) static_cast<void>(move);
#elif SLIP == 6
  // expect: copies: pass the same replication.count, spread.
  auto const moves = copies(typed, typed, 3);
#else
  auto const heavy = ring.with({synod::node_id{id}, 8});
  auto const two = ring.with(std::array{7, 8});
  constexpr synod::replication rule{3, synod::spread::zones};
  for (auto move : copies(ring, *heavy, rule)) two->replicas_of(move.interval.first, rule);
#endif
}
