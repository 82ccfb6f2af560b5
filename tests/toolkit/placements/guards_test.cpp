// SPDX-License-Identifier: BSL-1.0
// The limits and contracts of placements that ordinary input never reaches.
#include <sys/mman.h>

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "synod/ring/batch.hpp"
#include "synod/ring/serialize.hpp"
#include "synod/ring/shared_loads.hpp"
#include "synod/ring/typed_plan.hpp"
#include "synod/text.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/violation.hpp"
#include "tests/toolkit/placements/every_placement.hpp"

// NOLINTBEGIN(bugprone-chained-comparison)
namespace {

using namespace synod;
using test::cache_server;
using test::violation_of;

/// Elements of zero bytes that take address space, but no memory.
template <class T>
class zeros {
 public:
  explicit zeros(std::uint64_t count)
      : count_(static_cast<std::size_t>(count)),
        memory_(mmap(nullptr, count_ * sizeof(T), PROT_READ,
                     MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0)) {}
  zeros(zeros const&) = delete;
  zeros& operator=(zeros const&) = delete;
  ~zeros() { munmap(memory_, count_ * sizeof(T)); }

  [[nodiscard]] bool is_mapped() const { return memory_ != MAP_FAILED; }
  [[nodiscard]] std::span<T const> all() const { return {static_cast<T const*>(memory_), count_}; }

 private:
  std::size_t count_;
  void* memory_;
};

/// A saved ring with a valid checksum and any state.
std::vector<std::byte> saved_with(std::vector<std::uint64_t> const& state) {
  return detail::write_ring<std::string_view>({{{"a"}, {"b"}}, state, 0});
}

struct no_room {
  static std::uint32_t find(auto const&, std::uint64_t, auto) noexcept { return no_node; }
};

}  // namespace

TEST_CASE("lists beyond a ring's limits are rejected", "[ring]") {
  if constexpr (sizeof(void*) == 8) {
    zeros<numbered_hash_ring::node> const nodes{max_ring_nodes + 1};
    zeros<ring_point> const tokens{max_ring_points + 1};
    zeros<char> const text{detail::max_ring_characters};
    if (!nodes.is_mapped() || !tokens.is_mapped() || !text.is_mapped()) {
      WARN("SKIPPED: the address space is limited");
      return;
    }
    CHECK(numbered_hash_ring::make(nodes.all()).error() ==
          error{errc::too_large, "", max_ring_nodes});
    CHECK(numbered_hash_ring::make({7})->with(nodes.all()).error() ==
          error{errc::too_large, "", max_ring_nodes - 1});
    CHECK(token_ring::make({"a"}, tokens.all()).error() ==
          error{errc::too_large, "", max_ring_points});

    std::string_view const zone{text.all().data(), text.all().size() - 1};
    std::vector<ring_node_view> const wordy{{"a", 1, zone}, {"b"}};
    CHECK(to_text(hash_ring::make(wordy).error()) == "ring: over 4 GiB of names (1): 'b'");
    CHECK(hash_ring::make({"c"})->with(wordy[0]).error().code == errc::too_large);
  }
}

TEST_CASE("errors of single algorithms name the node as it was given", "[ring]") {
  auto const text = [](auto const& made) { return to_text(made.error()); };
  CHECK(text(nginx_ring::make({{"a", 1e7}, {"b", 1e7}})) == "ring: more than 2^31 points (1): 'b'");
  CHECK(text(twemproxy_ring<>::make({"a", "a:11211"})) ==
        "ring: duplicate node name (1): 'a:11211'");
  CHECK(text(maglev::make({{"z", 1e-300}, {"a", 1e300}})) ==
        "ring: weights too far apart (0): 'z'");
  CHECK(text(maglev::make({"a", "b", "c"}, {2})) == "maglev: more nodes than slots (2): 'c'");
  CHECK(text(envoy_ring::make({{"a", 1e300}, {"b", 1e-300}})) ==
        "ring: weights too far apart (1): 'b'");
  CHECK(text(envoy_ring::make({{"a", 0.5}, {"b", 1e9}}, {.normalised = true})).ends_with("'b'"));
  CHECK(envoy_ring::make({"a"}, {.min_ring_size = 0}).error().name.empty());
  CHECK(text(hash_ring::make({"a"})->with({"x", "x"})) == "ring: duplicate node name (1): 'x'");

  std::vector<ring_node_view> const two{{"a"}, {"b"}};
  CHECK(text(static_ring<1>::make(std::span<ring_node_view const>{two})).ends_with("(1): 'b'"));
  CHECK(text(static_ring<1>::make(two)).ends_with("(1): 'b'"));
  CHECK(text(static_ring<2>::make(two)->reweighted("a", 2)).ends_with("capacity: 'a'"));

  std::vector<ring_point> const tokens{{1, 0}, {1, 1}};
  CHECK(text(token_ring::make(two, tokens)) == "ring: duplicate token (1): 'b'");
  CHECK(text(token_ring::make(two, std::span{tokens}.first(1))).ends_with("tokens (1): 'b'"));
  double const nearly_all = static_cast<double>(max_ring_points - 200) / points_per_weight;
  CHECK(token_ring::make({"a"})->with({"b", nearly_all}).error().code == errc::too_large);
}

TEST_CASE("a saved ring with a valid checksum and an impossible state is rejected", "[ring]") {
  CHECK(load_ring<rendezvous>(saved_with({1})).error().code == errc::bad_option);
  for (auto const& state : std::vector<std::vector<std::uint64_t>>{
           {max_ring_nodes + 1, 2}, {1, 2}, {0, 3, 3}, {0, 4, 1, 1}}) {
    CHECK(load_ring<anchor>(saved_with(state)).error().code == errc::bad_option);
  }

  auto bytes = saved_with({});
  bytes.pop_back();
  REQUIRE(seal_frame(detail::ring_format, bytes.size() - frame_overhead, bytes));
  CHECK(std::string_view{load_ring<hash_ring>(bytes).error().what} == "load_ring: cut short");
}

TEST_CASE("loading a typed ring names the object at fault", "[ring]") {
  auto const bytes = save_ring(hash_ring::make({"a", "b"}).value());
  auto const fault = [](std::span<std::byte const> saved, std::vector<cache_server> const& all) {
    return load_ring<test::typed<hash_ring>>(saved, all).error();
  };
  CHECK(fault(bytes, {{"a"}, {"b"}, {"a"}}).name == "a");
  CHECK(fault(bytes, {{"a"}, {"b", 2}}).name == "b");
  CHECK(fault(bytes, {{"a"}}).name == "b");
  CHECK(fault({}, {{"a"}}).code == errc::bad_input);
}

TEST_CASE("a short output span is a contract violation", "[ring]") {
  std::vector<std::uint64_t> const hashes(2);
  std::vector<std::string> const keys{"x", "y"};
  std::vector<std::uint32_t> out(1);
  auto const is_too_small = [](auto misuse) {
    return violation_of(misuse).ends_with("the output span is too small");
  };
  auto const ring = hash_ring::make({"a"}).value();
  CHECK(is_too_small([&] { ring.owners_of(hashes, out); }));
  CHECK(is_too_small([&] { ring.owners(keys, out); }));
  CHECK(is_too_small([&] { token_ring::make({"a"})->owners_of(hashes, out); }));
  CHECK(is_too_small([&] { nginx_ring::make({"a"})->owners_of(hashes, out); }));
  CHECK(is_too_small([&] { owners_of(ring, hashes, out); }));
  CHECK(is_too_small([&] { owners(ring, keys, out); }));
  CHECK(is_too_small([&] { jump_buckets_of(hashes, 1, out); }));
  CHECK(is_too_small([&] { jump_back_buckets_of(hashes, 1, out); }));
  CHECK(is_too_small([&] { replica_sets(ring, keys, {1, spread::nodes}, out); }));
  CHECK(is_too_small([&] { replica_sets(ring, keys, {SIZE_MAX / 2 + 1, spread::nodes}, out); }));
  replica_sets(ring, keys, {0, spread::nodes}, out);
  CHECK(out[0] == 0);
}

TEST_CASE("using a node that is not there is a contract violation", "[ring]") {
  auto const ring = hash_ring::make({"a"}).value();
  test::typed<hash_ring> const none;
  auto const misuse = [](auto act) { return violation_of([&] { static_cast<void>(act()); }); };
  CHECK(misuse([&] { return none.owner("key"); }) == "typed_ring: no nodes");
  CHECK(misuse([&] { return none[0]; }) == "typed_ring: no node has this index");
  CHECK(misuse([&] { return bounded_loads<hash_ring>::make(ring)->items_on(1); }) ==
        "bounded loads: no node has this index");
  CHECK(misuse([&] { return bounded_loads<hash_ring, no_room>::make(ring)->assign("key"); }) ==
        "bounded loads: no node has room");
  auto const some = test::typed<hash_ring>::make({{"a"}}).value();
  CHECK(misuse([&] { return plan(some, none); }).starts_with("typed_ring: "));
  shared_loads<hash_ring>::place const nowhere;
  CHECK(misuse([&] { return nowhere.node(); }) == "shared_loads: this place is empty");
  CHECK(misuse([&] { return copies(ring, ring, 17, spread::nodes); }) ==
        "ring: copies: more than 16 replicas");
  CHECK(violation_of([] { jump_buckets_of({}, 0, {}); }).starts_with("jump: no buckets"));
  CHECK(violation_of([] { jump_back_buckets_of({}, 0, {}); }).starts_with("jump_back: no buckets"));
}

TEST_CASE("a lazy replica set beyond 16 nodes equals the one in a span", "[ring]") {
  std::vector<ring_node> nodes;
  nodes.reserve(24);
  for (int i = 0; i < 24; ++i) nodes.push_back({std::to_string(i), 0.1, std::to_string(i % 20)});
  auto const ring = hash_ring::make(nodes).value();
  std::vector<std::uint32_t> filled(24);
  for (int key = 0; key < 20; ++key) {
    std::vector<std::uint32_t> lazy;
    for (auto const name : ring.replicas(key, 24, spread::zones_first))
      lazy.push_back(ring.index_of(name));
    REQUIRE(ring.replicas(key, filled, spread::zones_first).found == 24);
    REQUIRE(lazy == filled);
  }
}

TEST_CASE("rare walks find the last open node", "[ring]") {
  auto const find_last = [](auto const& ring, auto overflow) {
    auto loads =
        bounded_loads<std::remove_cvref_t<decltype(ring)>, decltype(overflow)>::make(ring).value();
    for (std::uint32_t i = 1; i < ring.size(); ++i) loads.set_open(i, false);
    for (int key = 0; key < 50; ++key) REQUIRE(loads.index_of(loads.assign(key)) == 0);
  };
  find_last(hash_ring::make({{"a", 0.01}, {"b", 10}}).value(), random_jumps{});
  find_last(anchor::make({"a", "b", "c"}, 3).value(), linear_walk{});
}
// NOLINTEND(bugprone-chained-comparison)
