// SPDX-License-Identifier: BSL-1.0
// Visibility and lifetimes in ring_holder. tests/runtime/threads/holder.cpp tests its concurrency.
#include "synod/ring/holder.hpp"

#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "synod/ring.hpp"
#include "synod/ring/ketama.hpp"
#include "synod/ring/static_ring.hpp"
#include "tests/support/catch.hpp"

namespace {

using synod::hash_ring;
using reader_type = synod::ring_reader<hash_ring>;
using pin_type = synod::ring_pin<hash_ring>;

template <class Pin>
concept dereferenceable =
    requires { *std::declval<Pin>(); } || requires { std::declval<Pin>()->size(); };
static_assert(dereferenceable<pin_type const&> && !dereferenceable<pin_type>);
static_assert(!std::is_move_constructible_v<pin_type>);
static_assert(
    !std::is_convertible_v<decltype(std::declval<reader_type&>().owner(1)), std::string_view>);

hash_ring only(std::string_view name) { return hash_ring::make({name}).value(); }

// The token's use count reveals how many of these exist.
struct counted_ring : hash_ring {
  std::shared_ptr<int> token;

  synod::result<counted_ring> with(node const&) const noexcept { return *this; }
  synod::result<counted_ring> without(std::string_view) const noexcept { return *this; }
};

template <class P>
void check_follows(typename P::node const& first, typename P::node const& second) {
  synod::ring_holder<P> holder;
  auto reader = holder.reader();
  CHECK(holder.current().empty());
  holder.publish(P::make({first}).value());
  CHECK((reader.owner("key") == first.name));
  auto const both = holder.update([&](P const& ring) { return ring.with(second); }).value();
  CHECK(both.size() == 2);
  CHECK((holder.current() == both));
  for (int i = 0; i < 50; ++i) {
    auto const key = std::to_string(i);
    CHECK((reader.owner(key) == both.owner(key)));
  }
}

TEST_CASE("holder: readers follow any placement") {
  check_follows<hash_ring>({"a"}, {"b"});
  check_follows<synod::numbered_hash_ring>({{1}}, {{2}});
  check_follows<synod::ketama_ring<synod::ketama::libmemcached>>({"a"}, {"b"});
  check_follows<synod::static_ring<2, 320>>({"a"}, {"b"});
}

TEST_CASE("holder: names survive later lookups") {
  std::string const name = GENERATE(std::string{"short"}, std::string(40, 'x'));
  synod::ring_holder holder{only(name)};
  auto reader = holder.reader();
  auto const copied = reader.owner(1);
  {
    auto const pin = reader.pin();
    std::string_view const viewed = pin->owner(1);
    for (std::string_view next : {"b", "c", "d"}) {
      holder.publish(only(next));
      CHECK((reader.owner(1) == next));
    }
    CHECK((viewed == name && pin->owner(2) == name));
  }
  CHECK((copied == name));
}

TEST_CASE("holder: a reader outlives its holder, and a pin its reader") {
  auto holder = std::make_unique<synod::ring_holder<hash_ring>>(only("first"));
  auto reader = std::make_unique<reader_type>(holder->reader());
  holder->publish(only("last"));
  holder.reset();
  auto const pin = reader->pin();
  reader.reset();
  CHECK((pin->owner(1) == "last"));
}

TEST_CASE("holder: an assigned reader follows the other holder") {
  synod::ring_holder const one{only("one")};
  synod::ring_holder two{only("two")};
  auto reader = one.reader();
  auto copy = reader;
  reader = two.reader();
  two.publish(only("three"));
  CHECK((reader.owner(1) == "three"));
  CHECK((copy.owner(1) == "one"));
}

TEST_CASE("holder: each reader and pin retains one ring") {
  counted_ring const ring{{}, std::make_shared<int>()};
  auto const retained = [&] { return ring.token.use_count() - 1; };
  {
    synod::ring_holder holder{ring};
    auto idle = holder.reader();
    auto busy = holder.reader();
    holder.publish(ring);
    {
      auto const pin = busy.pin();
      for (int i = 0; i < 20; ++i) {
        holder.publish(ring);
        busy.owner(i);
      }
      CHECK(retained() == 3);
    }
    CHECK(retained() == 2);
    idle.owner(1);
    CHECK(retained() == 1);
  }
  CHECK(retained() == 0);
}

TEST_CASE("holder: a failed update changes nothing") {
  synod::ring_holder holder{only("a")};
  auto const duplicate = holder.update([](hash_ring const& ring) { return ring.with("a"); });
  CHECK(duplicate.error().code == synod::errc::duplicate);

  auto const nested = [&](hash_ring const& ring) {
    holder.publish(only("b"));
    return ring;
  };
  auto const previous = synod::set_contract_handler(
      [](synod::contract_violation const& one) { throw std::logic_error{one.error.what}; });
  CHECK_THROWS_AS(holder.update(nested), std::logic_error);
  synod::set_contract_handler(previous);

  CHECK((holder.current() == only("a")));
  CHECK(holder.update([](hash_ring const& ring) { return ring.with("c"); }).value().size() == 2);
}

}  // namespace
