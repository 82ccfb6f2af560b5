// SPDX-License-Identifier: BSL-1.0
// Nothing may refer to a ring or a plan that is about to be destroyed.
#include <string>
#include <string_view>

#include "synod/ring.hpp"
#include "synod/ring/typed_ring.hpp"

struct server {
  std::string host;
};
using servers = synod::typed_ring<server, &server::host>;

using made_ring = synod::result<synod::hash_ring>;
made_ring made();
made_ring const made_const();  // NOLINT(readability-const-return-type)
synod::result<servers> made_servers();
void use(std::string_view name);

void look_up(synod::hash_ring const& ring) {
#if SLIP == 1
  // expect: store the ring in a variable
  for (auto name : ring.with("c")->replicas("k", 2)) use(name);
#elif SLIP == 2
  // expect: store the ring in a variable
  for (auto name : made().value().replicas("k", 2)) use(name);
#elif SLIP == 3
  // expect: store the ring in a variable
  for (auto name : made_const()->replicas("k", 2)) use(name);
#elif SLIP == 4
  // expect: store the ring in a variable
  for (auto name : made_const().value().replicas_of(1, 2)) use(name);
#elif SLIP == 5
  // expect: store the ring in a variable
  for (auto const& node : made()->nodes()) use(node.name);
#elif SLIP == 6
  // expect: deleted
  for (auto const& node : made().value().nodes()) use(node.name);
#elif SLIP == 7
  // expect: deleted
  std::string_view const name = made()->owner("k");
#elif SLIP == 8
  // expect: store the ring in a variable
  std::string_view names[2];
  made().value().replicas("k", names);
#elif SLIP == 9
  // expect: store the ring in a variable
  use(made_servers().value().find("a")->host);
#elif SLIP == 10
  // expect: store the ring in a variable
  use(made_servers()->owner("k").host);
#elif SLIP == 11
  // expect: store the ring in a variable
  use(made_servers().value()[0].host);
#elif SLIP == 12
  // expect: deleted
  auto const first = plan(ring, made().value()).begin();
#elif SLIP == 13
  // expect: deleted
  synod::ring_node_view const node = synod::ring_node{"a"};
#else
  for (auto name : ring.replicas("k", made()->size())) use(name);
  for (auto move : plan(ring, made_const().value())) use(move.to);
  auto const name = made()->owner("k");
  use(name);
  auto const typed = made_servers();
  use(typed->owner("k").host);
#endif
}
