// SPDX-License-Identifier: BSL-1.0
// The nodes of a service get a newer program, one after another.
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "synod/service.hpp"
#include "tests/runtime/service_tcp/three_nodes.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/log_script.hpp"
#include "tests/toolkit/machine/two_programs.hpp"

using namespace synod;
using namespace synod::test::upgrade;

namespace {

/// Node 1 alone, and node 2, which joins it.
std::pair<service_options, service_options> founder_and_newcomer(test::three_nodes const& net) {
  service_options founds = net.options(1);
  service_options joins = net.options(2);
  founds.peers.erase(founds.peers.find(','));
  joins.peers.erase(joins.peers.rfind(','));
  joins.joins = true;
  return {founds, joins};
}

}  // namespace

TEST_CASE("the oldest protocol waits for no node, and the newest for all", "[service]") {
  test::three_nodes const net;
  service<first_program> one{net.options(1)};
  service<first_program> two{net.options(2)};
  CHECK(one.call(add{1}).value() == 1);
  CHECK(test::eventually([&] { return two.metrics().protocol == oldest_protocol_version; }));
  CHECK(two.metrics().cluster_id == 0);

  service<first_program> three{net.options(3)};
  auto const all_have_it = [&] {
    return one.metrics().protocol == protocol_version &&
           two.metrics().protocol == protocol_version &&
           three.metrics().protocol == protocol_version;
  };
  CHECK(test::eventually(all_have_it));
}

TEST_CASE("a service goes on while its nodes are upgraded", "[service]") {
  test::three_nodes const net;
  std::unique_ptr<service<first_program>> old[3];
  for (std::size_t i = 0; i < 3; ++i) {
    old[i] = std::make_unique<service<first_program>>(net.options(i + 1));
  }
  CHECK(old[0]->call(add{1}).value() == 1);

  std::unique_ptr<service<second_program>> upgraded[3];
  std::int64_t expected = 1;
  for (std::size_t i = 0; i < 3; ++i) {
    old[i].reset();
    upgraded[i] = std::make_unique<service<second_program>>(net.options(i + 1));
    bool const all = i == 2;
    CHECK(upgraded[i]->call(add{1}).value() == (expected += all ? 100 : 1));
    auto const more = upgraded[i]->call(multiply{2});
    CHECK(more.status() == (all ? call_status::done : call_status::not_understood));
    if (all) expected *= 2;
  }

  upgraded[0].reset();
  CHECK(upgraded[1]->call(sum{}).value() == expected);
  std::string failure;
  try {
    service<first_program> rolled_back{net.options(1)};
    CHECK(rolled_back.call(sum{}).status() != call_status::done);
    failure = rolled_back.failure();
  } catch (service_error const& rejected) {  // the snapshot of the new members was complete
    failure = rejected.what();
  }
  CHECK(failure.find("that this program lacks") != std::string::npos);
  CHECK(upgraded[2]->call(sum{}).value() == expected);
}

TEST_CASE("an upgrade waits for a node that has joined, until it has left (OP31)",
          "[service][OP31]") {
  test::three_nodes const net;
  auto const [founds, joins] = founder_and_newcomer(net);
  auto founder = std::make_unique<service<first_program>>(founds);
  service<first_program> newcomer{joins};
  REQUIRE(test::eventually([&] { return to_text(newcomer.metrics().members) == "voters 1 2"; }));
  CHECK(newcomer.call(add{1}).value() == 1);

  founder.reset();
  service<second_program> upgraded{founds};  // whose `peers` do not name the newcomer
  REQUIRE(upgraded.call(multiply{1}).status() == call_status::not_understood);
  CHECK(newcomer.call(add{1}).value() == 2);

  upgraded.change_nodes(founds.peers);
  CHECK(test::eventually([&] { return upgraded.call(multiply{1}).status() == call_status::done; }));
}

TEST_CASE("an upgrade waits for the nodes of the log, whatever `peers` says", "[service][OP31]") {
  test::three_nodes const net;
  service<first_program> two{net.options(2)};
  service<first_program> three{net.options(3)};
  REQUIRE(two.call(add{1}).done());
  service<second_program> one{net.options(1)};
  REQUIRE(one.call(add{1}).done());

  service_options joining = net.options(1);
  joining.id = 4;
  joining.peers.erase(joining.peers.find(','));
  joining.peers += ",4=127.0.0.1:" + std::to_string(peers::free_port());
  joining.joins = true;
  joining.clients.clear();
  joining.open_log = {};
  joining.data = in_memory;
  service<second_program> four{joining};
  REQUIRE(test::eventually([&] { return to_text(four.metrics().members) == "voters 1 2 3 4"; }));
  REQUIRE(four.call(multiply{2}).status() == call_status::not_understood);

  four.change_nodes(joining.peers);  // the old programs leave
  CHECK(test::eventually([&] { return four.call(multiply{2}).done(); }));
}

TEST_CASE("a newcomer with an older program is refused, and joins with the newer one",
          "[service][OP31][old_programs_join]") {
  test::three_nodes const net;
  auto const [founds, joins] = founder_and_newcomer(net);
  service<second_program> founder{founds};
  REQUIRE(founder.call(add{1}).done());
  bool const is_listed = GENERATE(false, true);
  if (is_listed) founder.change_nodes(joins.peers);
  {
    service<first_program> old{joins};
    test::eventually([&] { return !old.failure().empty(); });
    REQUIRE(old.failure().starts_with("cannot join: this program"));
  }
  CHECK(founder.call(add{1}).done());
  CHECK(to_text(founder.metrics().members) == (is_listed ? "voters 1, joining 2" : "voters 1"));

  service<second_program> upgraded{joins};
  CHECK(test::eventually([&] { return to_text(upgraded.metrics().members) == "voters 1 2"; }));
  CHECK(upgraded.call(sum{}).value() == 200);
}

namespace {

struct adds {
  using calls = synod::calls<add, sum>;
  std::int64_t total = 0;
  void apply(add const&) { ++total; }
  std::int64_t query(sum const&) const { return total; }
};
struct adds_no_more {
  using calls = synod::calls<retired, sum>;
  std::int64_t total = 0;
  std::int64_t query(sum const&) const { return total; }
};

}  // namespace

TEST_CASE("a newcomer joins after a call was retired", "[service]") {
  test::three_nodes const net;
  test::scratch_directory here;
  auto [founds, joins] = founder_and_newcomer(net);
  founds.open_log = {};
  founds.data = here / "1";
  REQUIRE(service<adds>{founds}.call(add{1}).done());

  service<adds_no_more> founder{founds};
  service<adds_no_more> newcomer{joins};
  auto const found = newcomer.call(sum{});
  REQUIRE(newcomer.failure() == "");
  CHECK(found.value() == 1);
}

TEST_CASE("retired calls leave the log before the nodes agree on the new types",
          "[service][newcomers_get_retired_calls]") {
  test::three_nodes const net;
  test::scratch_directory here;
  service_options durable = net.options(1);
  durable.open_log = {};
  durable.data = here / "1";
  log_index added;
  {
    service<adds> const two{net.options(2)};
    service<adds> const three{net.options(3)};
    service<adds> one{durable};
    REQUIRE(one.call(add{1}).done());
    REQUIRE(one.call(sum{}).value() == 1);
    added = one.metrics().applied;
  }
  service<adds_no_more> alone{durable};
  CHECK(test::eventually([&] { return alone.metrics().compacted >= added; }));
}

TEST_CASE("the log is cut only at the first start after a call was retired",
          "[service][compacts_at_every_start]") {
  test::three_nodes const net;
  test::scratch_directory here;
  service_options alone = founder_and_newcomer(net).first;
  alone.open_log = {};
  alone.data = here / "1";
  auto const base_at_start = [&] {
    service<adds_no_more> node{alone};
    REQUIRE(node.call(sum{}).done());
    return node.metrics().compacted;
  };
  REQUIRE(service<adds>{alone}.call(add{1}).done());
  {
    // The agreement on the new types cuts the log too, some time after the start.
    service<adds_no_more> upgraded{alone};
    REQUIRE(test::eventually([&] { return upgraded.metrics().counters.snapshots_taken != 0; }));
  }
  log_index const first = base_at_start();
  CHECK(first > log_index{});
  CHECK(base_at_start() == first);
}

TEST_CASE("a newcomer that was stopped while it caught up goes on",
          "[service][newcomers_start_once]") {
  test::three_nodes const net;
  auto const [founds, joins] = founder_and_newcomer(net);
  membership founders;
  founders.add_voter({1});
  std::string why;
  REQUIRE(joins.open_log({}, why).bootstrap(founders));  // the first entry, and no more

  service<first_program> founder{founds};
  REQUIRE(founder.call(add{1}).done());
  founder.change_nodes(joins.peers);
  service<first_program> newcomer{joins};
  CHECK(test::eventually([&] { return to_text(newcomer.metrics().members) == "voters 1 2"; }));
  CHECK(newcomer.call(sum{}).value() == 1);
}
