// SPDX-License-Identifier: BSL-1.0
// The table of all placements and layouts, and a user's node type for their typed rings.
#pragma once

#include <string>
#include <vector>

#include "synod/ring.hpp"
#include "synod/ring/anchor.hpp"
#include "synod/ring/envoy_ring.hpp"
#include "synod/ring/jump.hpp"
#include "synod/ring/jump_back.hpp"
#include "synod/ring/ketama.hpp"
#include "synod/ring/maglev.hpp"
#include "synod/ring/nginx_ring.hpp"
#include "synod/ring/rendezvous.hpp"
#include "synod/ring/static_ring.hpp"
#include "synod/ring/thinned_ring.hpp"
#include "synod/ring/token_ring.hpp"
#include "synod/ring/twemproxy_ring.hpp"
#include "synod/ring/typed_ring.hpp"
#include "tests/support/catch.hpp"

namespace synod::test {

struct cache_server {
  std::string name;
  double weight = 1;
  std::string zone{};  // NOLINT(readability-redundant-member-init): lets initializers omit it

  friend bool operator==(cache_server const&, cache_server const&) = default;
};
inline ring_node describe_server(cache_server const& one) {
  return {one.name, one.weight, one.zone};
}

template <class P>
using typed = typed_ring<cache_server, describe_server, P>;

/// A row of the table.
template <class P>
struct tried_placement {
  using type = P;

  bool has_weights = true;
  /// Whether the list of nodes alone determines the owners.
  bool is_stateless = true;
  /// Whether adding and removing nodes moves no key between the others.
  bool moves_minimally = true;
};

/// Calls `check` with each row, in a section. Layouts that differ only in constants have one row.
template <class Check>
void for_each_placement(Check check) {
  using unweighted = ketama_ring<ketama::libmemcached_unweighted>;
  SECTION("hash") { check(tried_placement<hash_ring>{}); }
  SECTION("static") { check(tried_placement<static_ring<12>>{}); }
  SECTION("thinned") { check(tried_placement<thinned_ring>{}); }
  SECTION("token") { check(tried_placement<token_ring>{true, false}); }
  SECTION("jump") { check(tried_placement<jump>{false, false}); }
  SECTION("jump back") { check(tried_placement<jump_back>{false, false}); }
  SECTION("anchor") { check(tried_placement<anchor>{false, false}); }
  SECTION("rendezvous") { check(tried_placement<rendezvous>{}); }
  SECTION("maglev") { check(tried_placement<maglev>{true, true, false}); }
  SECTION("libmemcached") { check(tried_placement<unweighted>{false}); }
  SECTION("spymemcached") {
    check(tried_placement<ketama_ring<ketama::spymemcached_weighted>>{true, true, false});
  }
  SECTION("twemproxy") { check(tried_placement<twemproxy_ring<>>{true, true, false}); }
  SECTION("nginx") { check(tried_placement<nginx_ring>{}); }
  SECTION("envoy") { check(tried_placement<envoy_ring>{true, true, false}); }
}

}  // namespace synod::test
