// SPDX-License-Identifier: BSL-1.0
// Changing several nodes in one call gives the placement that single changes give.
#include <cstddef>
#include <list>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/random.hpp"
#include "synod/ring/anchor.hpp"
#include "synod/ring/envoy_ring.hpp"
#include "synod/ring/hash_ring.hpp"
#include "synod/ring/jump_back.hpp"
#include "synod/ring/maglev.hpp"
#include "synod/ring/rendezvous.hpp"
#include "synod/ring/serialize.hpp"
#include "synod/ring/static_ring.hpp"
#include "synod/ring/token_ring.hpp"
#include "synod/ring/typed_ring.hpp"
#include "tests/support/catch.hpp"

namespace {

template <class Placement>
void check_batch_removal() {
  using name_list = std::vector<std::string_view>;
  auto const all = Placement::make(name_list{"a", "b", "c", "d", "e"}).value();
  auto const remove_batch = [&all](name_list const& gone) { return all.without(std::span{gone}); };
  for (auto const& gone : {name_list{}, name_list{"e", "d", "a"}, name_list{"b", "e", "a", "d"}}) {
    auto stepwise = all;
    for (std::string_view const each : gone) stepwise = stepwise.without(each).value();
    CHECK((remove_batch(gone).value() == stepwise));
  }
  CHECK(all.without({"a", "b"}).value().size() == 3);
  CHECK(all.without({"a"}).value().size() == 4);
  CHECK(remove_batch({"a", "x"}).error().code == synod::errc::unknown);
  CHECK(remove_batch({"a", "b", "a"}).error().place == 2);
  CHECK(remove_batch({"a", "b", "c", "d", "e"}).error().code == synod::errc::empty);
}

std::vector<synod::ring_node> batch_nodes(std::size_t count) {
  std::vector<synod::ring_node> all;
  all.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    all.push_back({"n" + std::to_string(i * 37 % 101), 1, i % 4 == 0 ? "" : std::to_string(i % 7)});
  }
  return all;
}

template <class Placement>
void check_removal_of(Placement const& all, std::list<std::string> const& gone, auto... empty) {
  synod::result<Placement> stepwise = all;
  std::size_t place = 0;
  for (auto at = gone.begin(); at != gone.end(); ++at, ++place) {
    stepwise = stepwise->without(*at, empty...);
    if (!stepwise) break;
  }
  Placement unshared = all;
  for (auto const& got :
       {all.without(gone, empty...), std::move(unshared).without(gone, empty...)}) {
    REQUIRE(got.has_value() == stepwise.has_value());
    if (got) {
      CHECK((save_ring(*got) == save_ring(*stepwise)));
    } else {
      CHECK(got.error().code == stepwise.error().code);
      CHECK(got.error().name == stepwise.error().name.c_str());
      CHECK(got.error().place == place);
    }
  }
}

template <class Placement>
void check_seeded_removals(auto... option) {
  auto const nodes = batch_nodes(40);
  auto const all = Placement::make(nodes, option...).value();
  synod::splitmix64 random{7};
  for (std::size_t const count : {1U, 2U, 4U, 20U, 39U, 40U}) {
    std::list<std::string> gone;
    std::size_t const stride = count % 4 == 0 ? 1 : 7;  // from the last down, as jump requires
    for (std::size_t i = 0; i < count; ++i) gone.emplace_back(nodes[39 - (i * stride % 40)].name);
    check_removal_of(all, gone);
    if (count == 40) check_removal_of(all, gone, synod::allow_empty);
    if (auto const rest = all.without(gone)) {
      auto const made = Placement::make(rest->nodes(), option...).value();
      CHECK(rest->zone_count() == made.zone_count());
      for (auto const& each : nodes) CHECK(rest->index_of(each.name) == made.index_of(each.name));
    }
    gone.push_back(random() % 2 == 0 ? "missing" : gone.front());
    if (count < 5 || count == 40) check_removal_of(all, gone, synod::allow_empty);
  }
}

}  // namespace

TEST_CASE("a list of names is removed with the results and errors of single removals") {
  check_seeded_removals<synod::hash_ring>();
  check_seeded_removals<synod::static_ring<40>>();
  check_seeded_removals<synod::token_ring>();
  check_seeded_removals<synod::envoy_ring>();
  check_seeded_removals<synod::maglev>(synod::maglev_options{.slots = 401});
  check_seeded_removals<synod::rendezvous>();
  check_seeded_removals<synod::jump_back>();
  check_seeded_removals<synod::anchor>();
}

TEST_CASE("a token ring keeps its tokens through lists of changes with many weights") {
  synod::splitmix64 random{11};
  auto const weight = [&] { return static_cast<double>(1 + (random() % 24)) / 80; };
  auto nodes = batch_nodes(90);
  for (auto& each : nodes) each.weight = weight();
  auto ring = synod::token_ring::make(nodes).value();
  for (int round = 0; round < 8; ++round) {
    std::vector<synod::ring_node> listed;
    for (auto each : nodes) {
      if (random() % 3 == 0) each.weight = weight();
      if (random() % 8 < (round % 2 == 0 ? 2U : 7U)) listed.push_back(each);
    }
    ring = ring.with_only(listed).value();
  }
  // From an allocator that ranked all nodes anew for each change.
  CHECK(ring_checksum(ring) == 0x9db27b9b72f12b12);
}

TEST_CASE("a typed ring changes alike as an rvalue, and stays as it was after an error") {
  using typed =
      synod::typed_ring<synod::ring_node, [](synod::ring_node const& one) { return one; }>;
  auto const nodes = batch_nodes(40);
  auto const first = typed::make(nodes).value();
  auto ring = typed::make(nodes).value();
  auto const* const kept = ring.find("n0");
  CHECK_FALSE(std::move(ring).with(nodes[3]));
  CHECK_FALSE(std::move(ring).without({"n37", "x"}));  // NOLINT(*-use-after-move)
  CHECK((ring == first));                              // NOLINT(*-use-after-move)
  ring = std::move(ring).with({"new"}).value();
  ring = std::move(ring).without({"n37", "n74"}).value();
  ring = std::move(ring).replaced({"new", 1.5}).value();
  CHECK((ring == first.without({"n37", "n74"})->with({"new", 1.5}).value()));
  CHECK(ring.find("n0") == kept);
  for (std::size_t i = 0; i < ring.size(); ++i) CHECK((ring[i] == ring.placement().nodes()[i]));
}

TEST_CASE("removing a batch of nodes equals removing them one by one") {
  check_batch_removal<synod::anchor>();
  check_batch_removal<synod::token_ring>();
}

TEST_CASE("updating a token ring equals adding and reweighting one by one") {
  using update_list = std::vector<synod::ring_node_view>;
  auto const first = synod::token_ring::make({"b", "d", "f"}).value();
  update_list const updates{{"e", 2.0}, {"d", 0.1}, {"a", 0.001}, {"b", 3.0}, {"f", 1.0}, {"c"}};
  auto stepwise = first;
  for (auto const& each : updates) {
    bool const is_new = first.index_of(each.name) == synod::no_node;
    stepwise = (is_new ? stepwise.with(each) : stepwise.reweighted(each.name, each.weight)).value();
  }
  CHECK((first.updated(updates).value() == stepwise));
  CHECK(first.updated(update_list{{"b", 2.0}, {"b", 3.0}}).error().code == synod::errc::duplicate);
  CHECK(first.updated(update_list{{"x"}, {"b", 0.0}}).error().place == 1);
}
