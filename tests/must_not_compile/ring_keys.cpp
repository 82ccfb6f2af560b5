// SPDX-License-Identifier: BSL-1.0
// Keys that would get another owner than the caller expects.
#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "synod/balance/hash_balancer.hpp"
#include "synod/ring/batch.hpp"
#include "synod/ring/envoy_ring.hpp"
#include "synod/ring/holder.hpp"
#include "synod/ring/movement.hpp"
#include "synod/ring/nginx_ring.hpp"
#include "synod/ring/typed_ring.hpp"

struct server {
  std::string host;
};
using servers = synod::typed_ring<server, &server::host>;
using synod::nginx_ring;

struct user_number {
  friend int synod_key(user_number const&) { return 42; }
};
struct key_with_member {
  int number = 0;
  int synod_key() const { return number; }
};
struct own_placement {
  using hasher = synod::xxh3;
  std::uint32_t owner_index_of(std::uint64_t) const noexcept { return 0; }
#if SLIP == 12
  std::uint64_t hash_of(int) { return 1; }
#elif SLIP == 14
  void owners_of(std::span<std::uint64_t>, std::span<std::uint32_t>) const {}
#else
  std::uint64_t hash_of(int) const { return 1; }
#endif
};

extern servers typed;
extern nginx_ring nginx;
extern synod::envoy_ring envoy;
extern synod::ring_reader<servers> reader;
extern synod::hash_balancer<nginx_ring> balancer;

void look_up(std::vector<std::uint8_t> const& bytes, std::array<int, 4> const& numbers,
             std::span<std::uint32_t, 4> found) {
#if SLIP == 1
  // expect: as_bytes.*hash_members
  typed.owner(bytes);
#elif SLIP == 2
  // expect: as_bytes.*hash_members
  reader.owner(bytes);
#elif SLIP == 3
  // expect: as_bytes.*hash_members
  synod::owners(typed, std::span{&bytes, 1}, found);
#elif SLIP == 4
  // expect: to_string.*hash_key
  nginx.owner(42);
#elif SLIP == 5
  // expect: to_string.*hash_key
  envoy.replicas(42, 2);
#elif SLIP == 6
  // expect: to_string.*hash_key
  nginx.owner(user_number{});
#elif SLIP == 7
  // expect: to_string.*hash_key
  synod::owners(nginx, numbers, found);
#elif SLIP == 8
  // expect: to_string.*hash_key
  auto const permit = balancer.pick(42);
#elif SLIP == 9
  // expect: call movement_of_keys
  movement(nginx, nginx, numbers);
#elif SLIP == 10
  // expect: synod_key.Key const&.. as a friend
  typed.owner(key_with_member{});
#elif SLIP == 11
  // expect: one element for each key
  synod::owners(typed, numbers, found.first<3>());
#elif SLIP == 12
  // expect: hash_of.Key const&. const
  synod::owners(own_placement{}, numbers, found);
#elif SLIP == 13
  // expect: as_bytes
  nginx.replicas(bytes, 2);
#elif SLIP == 14
  // expect: write `void owners_of
  synod::owners(own_placement{}, numbers, found);
#else
  typed.owner(std::as_bytes(std::span{bytes}));
  typed.owner(synod::hash_members(bytes));
  nginx.owner(std::to_string(42));
  nginx.owner_of(synod::hash_key<nginx_ring::hasher>(42));
  synod::owners(own_placement{}, numbers, found);
#endif
}
