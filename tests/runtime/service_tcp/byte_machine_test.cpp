// SPDX-License-Identifier: BSL-1.0
// Snapshots and restarts of services whose state machines work on bytes.
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <span>
#include <vector>

#include "synod/machine/kv.hpp"
#include "synod/service.hpp"
#include "tests/runtime/service/byte_machines.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/log_script.hpp"

namespace byte_machine_test {

using namespace synod;

std::vector<std::byte> bytes_of(auto const& command) {
  std::vector<std::byte> encoded(1 + encoded_size(command));
  REQUIRE(machine::encode_command(command, encoded));
  return encoded;
}

service_options single_node(std::filesystem::path const& data) {
  return {.id = 1,
          .peers = "1=127.0.0.1:0",
          .data = data,
          .election_timeout = milliseconds(100),
          .snapshot_entries = 10,
          .events = {}};
}

TEST_CASE("a byte-level machine without `save` takes no snapshots, and restarts from its log") {
  using test::byte_machines::bare;
  test::scratch_directory const here;
  service_options options = single_node(here / "data");
  options.quota_bytes = 1U << 20;
  std::vector<std::byte> last;
  {
    service<bare> node{options, {}, {.keep_entries = 0}};
    for (int i = 0; i < 40; ++i)
      last = node.call(byte_command{std::vector<std::byte>(50'000)}).value();
    node.stop();
    CHECK(node.metrics().counters.snapshots_taken == 0);
    CHECK(node.metrics().compacted == log_index{});
  }
  service<bare> node{options};
  CHECK(node.call(byte_question{}).value() == last);
  CHECK(node.metrics().compacted == log_index{});
}

TEST_CASE("a large byte-level machine is saved from its frozen view, and restarts from that") {
  test::scratch_directory const here;
  service_options const options = single_node(here / "data");
  {
    service<machine::kv> node{options, {}, {.keep_entries = 0}};
    std::vector<std::byte> const value(50'000);
    for (std::uint64_t key = 0; key < 40; ++key) {
      machine::kv_set const set{std::as_bytes(std::span{&key, 1}), value};
      REQUIRE(node.call(byte_command{bytes_of(set)}));
    }
    CHECK(test::eventually([&] { return node.metrics().compacted > log_index{15}; }));
    CHECK(node.metrics().counters.snapshots_failed == 0);
    CHECK(node.metrics().limits.state_bytes > 2'000'000);
  }
  service<machine::kv> node{options};
  auto const response = node.call(byte_question{bytes_of(machine::kv_count{})}).value();
  CHECK(decode<machine::kv_response>(response).value().number == 40);
}

}  // namespace byte_machine_test
