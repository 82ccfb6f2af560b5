// SPDX-License-Identifier: BSL-1.0
// Keyed wake-ups as a user sees them, on a local cluster and in the simulator.
#include <string>
#include <variant>
#include <vector>

#include "examples/machines/rooms.hpp"
#include "synod/local_cluster.hpp"
#include "synod/simulate.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/flag_board.hpp"

using namespace synod;
using namespace synod::test;

namespace {

struct board_cluster {
  using texts = std::vector<std::string>;
  texts seen;
  local_cluster<flag_board> cluster{3};

  board_cluster() { cluster.call_timeout = hours(1); }
  auto record() {
    return [this](reply<std::string> got) { seen.push_back(got ? *got : name_of(got.status())); };
  }
  /// Returns how many queries ran.
  std::uint64_t set_flag(std::string const& name) {
    cluster.pass(seconds(6));
    flag_board::runs = 0;
    REQUIRE(cluster.call(raise_flag{name}));
    cluster.pass(seconds(6));
    return flag_board::runs;
  }
};

TEST_CASE_METHOD(board_cluster, "wake: a command reruns only the queries that it wakes") {
  cluster.leader();
  for (int i = 0; i < 300; ++i) {
    std::string const name = std::to_string(i);
    cluster.submit(await_flag{name}, record());
    cluster.submit(await_range{name + "/", name + "0"}, record());
  }
  cluster.submit(await_range{"z", ""}, record());
  CHECK(set_flag("2990") == 0);
  CHECK(set_flag("17") == 1);
  cluster.kill(cluster.leader());
  CHECK(set_flag("17/a") == 1);
  CHECK(set_flag("\xff") == 1);
  CHECK(seen == texts{"17", "17/a", "\xff"});
}

TEST_CASE_METHOD(board_cluster, "wake: nodes drop abandoned queries", "[cancelled_queries_stay]") {
  cluster.leader();
  cancellable<flag_board> early{cluster};
  cancellable<flag_board> late{cluster};
  early.submit(await_flag{"a"}, record());
  late.submit(await_flag{"a"}, record());
  cluster.within(seconds(20)).submit(await_flag{"a"}, record());
  cluster.pass(milliseconds(1));
  early.cancel();
  cluster.pass(seconds(10));
  late.cancel();
  cluster.pass(seconds(10));
  std::string const cancelled = name_of(call_status::cancelled);
  CHECK(seen == texts{cancelled, cancelled, name_of(call_status::timed_out)});
  CHECK(set_flag("a") == 0);
}

TEST_CASE_METHOD(board_cluster, "wake: a held query does not block earlier ones of its order",
                 "[held_query_blocks_its_order]") {
  ordered<flag_board> in_order{cluster};
  in_order.submit(await_flag{"a", false}, record());
  in_order.submit(await_flag{"b"}, record());
  set_flag("a");
  CHECK(seen == texts{"a"});
  set_flag("b");
  CHECK(seen == texts{"a", "b"});
}

TEST_CASE_METHOD(board_cluster, "local_cluster completes a burst of concurrent commands") {
  int done = 0;
  for (int i = 0; i < 200; ++i) {
    cluster.submit(raise_flag{"a"}, [&](reply<void> got) { done += got ? 1 : 0; });
  }
  cluster.pass(seconds(5));
  CHECK(done == 200);
}

TEST_CASE("check_laws accepts leases, rejections and keyed queries") {
  using any_call = std::variant<grant_lease, rooms::enter, rooms::admitted, rooms::leave>;
  auto const draw = [](splitmix64& random) -> any_call {
    lease_id const id{1 + random.below(3)};
    switch (random.below(4)) {
      case 0: return grant_lease{seconds(20), id};
      case 1: return rooms::enter{id};
      case 2: return rooms::admitted{id};
      default: return rooms::leave{id};
    }
  };
  CHECK(check_laws<with_leases<rooms::room>>(draw, 30));
}

TEST_CASE("wake: simulate names the command that forgot to wake") {
  auto const run = [](bool wakes) {
    auto const draw = [wakes](splitmix64& random) -> std::variant<raise_flag, await_flag> {
      std::string const name = std::to_string(random.below(16));
      if (random.below(2) == 0) return raise_flag{name, wakes};
      return await_flag{name};
    };
    return simulate<flag_board>(2, draw, [](flag_board const&) { return true; });
  };
  CHECK(run(true));
  std::string const report = run(false).schedule();
  INFO(report);
  CHECK(report.find("missing wake(): raise_flag{") != std::string::npos);
  CHECK(report.find("unblocks await_flag{") != std::string::npos);
}

}  // namespace
