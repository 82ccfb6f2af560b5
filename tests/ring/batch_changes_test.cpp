// SPDX-License-Identifier: BSL-1.0
// Changing several nodes in one call gives the placement that single changes give.
#include <span>
#include <string_view>
#include <vector>

#include "synod/ring/anchor.hpp"
#include "synod/ring/token_ring.hpp"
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

}  // namespace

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
