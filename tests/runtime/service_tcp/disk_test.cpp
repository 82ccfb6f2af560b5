// SPDX-License-Identifier: BSL-1.0
// Services on directories of their own.
#include <array>
#include <cstdint>
#include <filesystem>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "synod/adapters/files/detail/data_log.hpp"
#include "synod/service.hpp"
#include "synod/service/go_on_alone.hpp"
#include "tests/runtime/adapters_asio/peers.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/counter.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/log_script.hpp"

using namespace synod;

namespace {

using test::counting::add;
using test::counting::counter;
using test::counting::total;

/// The options of three nodes, each with a directory.
struct three_directories {
  three_directories() {
    for (int id = 1; id <= 3; ++id) {
      list += (id == 1 ? "" : ",") + std::to_string(id) +
              "=127.0.0.1:" + std::to_string(peers::free_port());
    }
  }
  service_options of(std::uint64_t id) const {
    return {.id = id,
            .peers = list,
            .data = here / std::to_string(id),
            .call_timeout = test::hang_guard(),
            .election_timeout = milliseconds(300),
            .snapshot_entries = 200,
            .events = {},
            .bootstrap = bootstrap_policy::majority};
  }

  test::scratch_directory here;
  std::string list;
};

}  // namespace

TEST_CASE("what was done is on disk, through snapshots and new files", "[service]") {
  three_directories const three;
  std::uint64_t expected = 0;
  for (int start = 0; start < 3; ++start) {
    std::array<std::unique_ptr<service<counter>>, 3> nodes;
    for (std::size_t i = 0; i < 3; ++i) {
      nodes[i] = std::make_unique<service<counter>>(three.of(i + 1));
    }
    CHECK(nodes[0]->call(total{}).value() == expected);
    for (std::uint64_t amount = 1; amount <= 500; amount += 50) {
      std::vector<std::future<reply<std::uint64_t>>> sent;
      for (std::uint64_t i = 0; i < 50; ++i) {  // 10 MB at each start
        sent.push_back(nodes[i % 3]->submit(add{amount + i, std::string(20'000, 'x')}));
        expected += amount + i;
      }
      for (auto& each : sent) REQUIRE(each.get().done());
    }
    for (auto const& node : nodes) {
      CHECK(node->call(total{}).value() == expected);
      CHECK(test::eventually([&] { return node->metrics().counters.snapshots_taken > 0; }));
    }
  }
}

TEST_CASE("a start with another node's number leaves no log behind",
          "[service][founds_before_listening]") {
  three_directories const three;
  service<counter> const first{three.of(1)};
  service_options mistaken = three.of(2);
  mistaken.id = 1;
  CHECK_THROWS_WITH(service<counter>{mistaken},
                    Catch::Matchers::StartsWith("peers: cannot listen"));
  CHECK_NOTHROW(service<counter>{three.of(2)});
}

TEST_CASE("a node on an old copy of its directory stops, and starts only as a service of its own",
          "[service][old_copies_start_again]") {
  // The lower number dials. With one later start the copy repeats a life, with two it is behind.
  std::uint64_t const id = GENERATE(1u, 2u);
  std::uint64_t const later_starts = id;
  three_directories const three;
  std::optional<service<counter>> other{three.of(3 - id)};
  auto const run_and_count = [&] { return service<counter>{three.of(id)}.call(add{1}).value(); };
  run_and_count();
  service_options copy = three.of(id);
  copy.data += "-copy";
  std::filesystem::copy(three.of(id).data, copy.data, std::filesystem::copy_options::recursive);
  for (std::uint64_t i = 0; i < later_starts; ++i) run_and_count();

  auto const says_so =
      Catch::Matchers::StartsWith("data: stale data directory: peers have seen this node");
  {
    service<counter> const restored{copy};
    REQUIRE(test::eventually([&] { return !restored.failure().empty(); }));
    CHECK_THAT(restored.failure(), says_so);
  }
  REQUIRE_THROWS_WITH(service<counter>{copy}, says_so);
  CHECK(run_and_count() == 2 + later_starts);  // neither the original nor the other has suffered
  other.reset();
  copy.peers = std::to_string(id) + "=127.0.0.1:" + std::to_string(peers::free_port());
  {
    std::string why;
    any_log log = adapters::open_data(copy.data, {copy.cluster, {id}, 1, {}}, why);
    REQUIRE(go_on_alone(log, {id}, "127.0.0.1:1", 1).code == errc::ok);
  }
  CHECK(service<counter>{copy}.call(total{}).value() == 1);
}
