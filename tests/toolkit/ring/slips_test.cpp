// SPDX-License-Identifier: BSL-1.0
// Short forms that are safe beside the slips in tests/must_not_compile, and slips that only show at
// run time.
#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "synod/balance/hash_balancer.hpp"
#include "synod/ring.hpp"
#include "synod/ring/jump.hpp"
#include "synod/ring/nginx_ring.hpp"
#include "synod/ring/plan_totals.hpp"
#include "synod/ring/serialize.hpp"
#include "synod/ring/static_ring.hpp"
#include "synod/ring/token_ring.hpp"
#include "synod/ring/typed_plan.hpp"
#include "synod/ring/typed_ring.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/violation.hpp"

// NOLINTBEGIN(bugprone-chained-comparison)
namespace {

using namespace synod;

struct host {
  std::string name;
  double capacity = 1;
  std::string rack{};
};
ring_node weighed(host const& one) { return {one.name, one.capacity, one.rack}; }
using named_hosts = typed_ring<host, &host::name>;
using weighed_hosts = typed_ring<host, weighed>;

constexpr char const* long_host = "a name of more than fifteen characters";

template <class T>
concept lends_iterators = requires { std::declval<T>().begin(); };
template <class Before, class After>
using plan_between = decltype(plan(std::declval<Before>(), std::declval<After>()));
static_assert(lends_iterators<plan_between<hash_ring&, hash_ring&>>);
static_assert(!lends_iterators<plan_between<hash_ring&, hash_ring>>);
static_assert(!lends_iterators<copy_plan<hash_ring, hash_ring&>>);
static_assert(!lends_iterators<plan_between<named_hosts&, named_hosts&>>);
static_assert(lends_iterators<plan_between<named_hosts&, named_hosts&>&>);

template <class P>
concept lends_internals = requires { std::declval<P>().candidates_of(0); } ||
                          requires { std::declval<P>().zone_numbers(); } ||
                          requires { std::declval<result<P>>()->balance(); } ||
                          requires { std::declval<result<P> const>()->points(); };
static_assert(!lends_internals<hash_ring> && !lends_internals<token_ring> &&
              !lends_internals<maglev> && !lends_internals<nginx_ring> && !lends_internals<jump> &&
              !lends_internals<anchor> && !lends_internals<static_ring<2>>);

static_assert(std::is_convertible_v<ring_node&, ring_node_view>);
static_assert(!std::is_convertible_v<ring_node, ring_node_view>);
static_assert(!std::is_convertible_v<ring_node const, ring_node_view>);
static_assert(!std::is_convertible_v<ring_node, static_ring<2>::given_node>);

}  // namespace

TEST_CASE("what the arrow of a temporary result returns lasts", "[ring]") {
  auto const made = [] { return hash_ring::make({long_host}); };
  auto const owner = made()->owner("key");
  auto const of_hash = made()->owner_of(42);
  auto const constant = made();
  auto const of_constant = static_cast<result<hash_ring> const&&>(constant).value().owner_of(42);
  static_assert(std::is_same_v<decltype(owner), node_text const>);
  static_assert(std::is_same_v<decltype(of_hash), node_text const>);
  static_assert(std::is_same_v<decltype(of_constant), node_text const>);
  CHECK((owner == long_host && of_hash == long_host && of_constant == long_host));

  CHECK(made()->size() == 1);
  CHECK(made()->with({"b", 2.0})->with({"c", "d"})->without({"b", "c"})->size() == 2);
  std::uint32_t indices[2];
  CHECK(made()->replicas("key", indices) == replica_count{1, 1});
  node_id numbers[1];
  CHECK(numbered_hash_ring::make({7})->replicas_of(1, numbers).found == 1);
  CHECK(numbers[0] == node_id{7});
  CHECK(named_hosts::make({{"a"}})->index_of("a") == 0);

  auto const& options = maglev::make({"a"}, {101})->made_with();
  auto const& names = named_hosts::make({{long_host}})->placement();
  auto const& balanced = hash_balancer<hash_ring>::make(*made())->placement();
  auto const& bounded = bounded_loads<hash_ring>::make(*made())->placement();
  auto const sums = totals(plan(*made(), made()->with("b").value()))->moves();
  CHECK(options.slots == 101);
  CHECK((names == *constant && balanced == *constant && bounded == *constant));
  CHECK(sums[0].from == long_host);
}

TEST_CASE("a full array of characters is a name wherever one is given", "[ring]") {
  struct {
    char a[2], b[2], end;
  } const full{{'a', 'a'}, {'b', 'b'}, 0};
  auto const both = hash_ring::make({"aa", "bb"}).value();
  auto const three = both.with("c").value();
  CHECK(hash_ring::make({full.a, full.b}).value() == both);
  CHECK(hash_ring::make({full.a, full.b}, {}).value() == both);
  CHECK(hash_ring::make({{full.a}, {full.b}}).value() == both);
  CHECK(*hash_ring::make({{full.a, 1, full.b}}, {}) == *hash_ring::make({{"aa", 1, "bb"}}));
  CHECK(hash_ring{}.with({full.a, full.b}).value() == both);
  CHECK(hash_ring{}.with({{full.a}, {full.b}}).value() == both);
  CHECK(hash_ring{}.with({full.a, 2, full.b}).value() == *hash_ring::make({{"aa", 2, "bb"}}));
  CHECK(three.without({full.a, full.b})->size() == 1);
  CHECK(both.without({full.a, full.b}, allow_empty)->empty());
  CHECK(both.reweighted(full.a, 2).has_value());
  CHECK(token_ring::make({"aa"})->reweighted(full.a, 2).has_value());
  CHECK(maglev::make({"aa"}, {101})->reweighted(full.a, 2).has_value());
  CHECK(static_ring<2>::make({{full.a}})->reweighted(full.a, 2).has_value());
  CHECK(named_hosts::make({{"aa"}, {"bb"}, {"c"}})->without({full.a, full.b})->size() == 1);
}

TEST_CASE("the spellings that the errors name keep their owners", "[ring]") {
  auto const one = numbered_hash_ring::make({1}).value();
  CHECK(one.with(7, 8.0).value() == one.with(7)->reweighted({7}, 8).value());
  CHECK(one.with({node_id{7}, 8}).value() == one.with(7, 8.0).value());
  CHECK(one.with(std::array{7, 8})->size() == 3);
  CHECK(one.with({node_id{7}})->size() == 2);
  CHECK(hash_key<nginx_ring::hasher>(42) ==
        nginx_ring::hash_of(std::string_view{"\x2a\0\0\0\0\0\0\0", 8}));
}

TEST_CASE("one replication gives the replicas and the plan that moves them", "[ring]") {
  constexpr replication rule{2, spread::zones};
  std::vector<host> const hosts{{"a", 1, "east"}, {"b", 1, "east"}, {"c", 1, "west"}};
  auto const before = weighed_hosts::make(hosts).value();
  auto const after = before.with({"new", 1, "west"}).value();
  auto const moves = copies(before, after, rule);
  for (int key = 0; key < 200; ++key) {
    bool is_needed = false;
    bool is_planned = false;
    for (host const& each : after.replicas(key, rule)) is_needed |= each.name == "new";
    for (auto const move : moves) is_planned |= move.interval.contains(after.hash_of(key));
    CHECK(is_needed == is_planned);
    CHECK(after.placement().replicas(key, {3, spread::zones}).shortfall() == 1);
  }
}

TEST_CASE("the objects of a loaded ring agree with what was saved", "[ring]") {
  using hosts = std::vector<host>;
  auto const saved = weighed_hosts::make({{"a"}, {"b", 2, "east"}}).value();
  auto const bytes = save_ring(saved);
  CHECK(load_ring<weighed_hosts>(bytes, hosts{{"a"}, {"b", 2, "east"}}).has_value());
  for (host const& other : {host{"b", 3, "east"}, host{"b", 2, "west"}}) {
    error const wrong = load_ring<weighed_hosts>(bytes, hosts{{"a"}, other}).error();
    CHECK((wrong.code == errc::bad_input && wrong.place == 1));
  }
  auto const named = load_ring<named_hosts>(bytes, hosts{{"a"}, {"b"}}).value();
  CHECK(named.replaced({"b"})->placement() == saved.placement());
}

TEST_CASE("a place counts only where it was assigned", "[ring]") {
  auto const ring = hash_ring::make({"a"}).value();
  auto ours = bounded_loads<hash_ring>::make(ring).value();
  auto theirs = bounded_loads<hash_ring>::make(ring).value();
  load_place place = theirs.assign("key");
  CHECK(ours.index_of(place) == no_node);
  CHECK(!ours.release(std::move(place)));
  CHECK(ours.items() == 0);
  CHECK(test::violation_of([&] { (void)ours.items_on(1); }) ==
        "bounded loads: no node has this index");
}
// NOLINTEND(bugprone-chained-comparison)
