// SPDX-License-Identifier: BSL-1.0
// Keyed wake-ups as a user sees them, on a local cluster and in the simulator.
#include <string>
#include <variant>
#include <vector>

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
