// SPDX-License-Identifier: BSL-1.0
// The layouts of nginx and twemproxy, against what the real programs did.
#include <cstddef>
#include <string>

#include "synod/ring/nginx_ring.hpp"
#include "synod/ring/twemproxy_ring.hpp"
#include "tests/support/catch.hpp"
#include "tests/toolkit/ring/recorded_layouts.hpp"

namespace layout_proxies_test {
namespace {

using synod::twemproxy_hash;

template <class Ring>
int count_matching(std::string const& layout) {
  static_assert(synod::weighted_placement<Ring>);
  int matching = 0;
  for (auto const& each : synod::test::recorded_layouts()) {
    if (each.name != layout) continue;
    Ring const ring = Ring::make(each.servers).value();
    std::string owners;
    for (std::size_t i = 0; i < each.owners.size(); ++i) {
      std::string const key = "key-" + std::to_string(i) + (i % 2 == 1 ? "\xc3\xa9" : "");
      owners += static_cast<char>('a' + ring.owner_index(key));
    }
    matching += owners == each.owners ? 1 : 0;
  }
  return matching;
}

TEST_CASE("nginx_ring has the owners of nginx") {
  CHECK(count_matching<synod::nginx_ring>("nginx") == 1);
}

TEST_CASE("twemproxy_ring has the owners of twemproxy") {
  CHECK(count_matching<synod::twemproxy_ring<>>("fnv1a_64") == 2);
  CHECK(count_matching<synod::twemproxy_ring<twemproxy_hash::md5>>("md5") == 1);
  CHECK(count_matching<synod::twemproxy_ring<twemproxy_hash::one_at_a_time>>("one_at_a_time") == 1);
  CHECK(count_matching<synod::twemproxy_ring<twemproxy_hash::crc32a>>("crc32a") == 1);
}

TEST_CASE("nginx_ring rejects weights that nginx cannot have") {
  CHECK(synod::nginx_ring::make({{"a"}, {"b", 1.5}}).error().place == 1);
  CHECK(synod::nginx_ring::make({{"a", 0.5}}).error().code == synod::errc::bad_input);
  CHECK(synod::nginx_ring::make({{"a", 1e12}}).error().code == synod::errc::too_large);
}

}  // namespace
}  // namespace layout_proxies_test
