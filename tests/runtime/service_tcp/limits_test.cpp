// SPDX-License-Identifier: BSL-1.0
// The quota, the disk reserve, and the limits on clients and sessions.
#include <array>
#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "synod/client.hpp"
#include "synod/service.hpp"
#include "tests/runtime/service_tcp/three_nodes.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"

namespace {
namespace limits_test {

using synod::call_status;
using synod::test::eventually;

struct put {
  int key = 0;
  std::string value;
};
struct erase {
  static constexpr bool allowed_when_full = true;
  int key = 0;
};
struct count {};
struct table {
  using calls = synod::calls<put, erase, count>;
  std::map<int, std::string> rows;
  void apply(put const& call) { rows[call.key] = call.value; }
  void apply(erase const& call) { rows.erase(call.key); }
  int query(count const&) const { return static_cast<int>(rows.size()); }
};

struct composed {
  using calls = synod::calls_with_parts<>;
  synod::part<table> first;
};
static_assert(synod::detail::type_of<composed, erase>().number == 2049);

constexpr std::uint64_t mib = 1 << 20;

struct sized_disk : synod::memory_disk {
  using memory_disk::memory_disk;
  std::optional<std::uint64_t> available_bytes() const { return free.load(); }
  std::atomic<std::uint64_t> free{mib << 20};
};

struct limited_cluster {
  limited_cluster() {
    for (std::size_t i = 0; i < 3; ++i) {
      disks[i] = std::make_shared<sized_disk>(i + 1);
      options[i] = addresses.options(i + 1);
      options[i].open_log = [disk = disks[i]](synod::log_opening const&, std::string&) {
        return synod::any_log{disk};
      };
    }
  }
  void start_all() {
    for (std::size_t i = 0; i < 3; ++i) nodes[i].emplace(options[i]);
    REQUIRE(eventually([&] { return write() == call_status::done; }));
  }
  void start_alone() {
    options[0].peers = "1=127.0.0.1:0";
    nodes[0].emplace(options[0]);
  }
  call_status write(std::size_t bytes = 1) {
    return nodes[0]->call(put{0, std::string(bytes, 'x')}).status();
  }
  synod::limit_metrics limits(std::size_t i = 0) const { return nodes[i]->metrics().limits; }
  synod::client_options remote() const {
    return {.servers = options[0].clients, .call_timeout = synod::test::hang_guard(), .events = {}};
  }
  static bool times_out_as(synod::client<table>& client, call_status expected) {
    return eventually(
        [&] { return client.within(synod::milliseconds(50)).call(put{}).status() == expected; });
  }

  synod::test::three_nodes addresses;
  std::atomic<int> warnings{0};
  std::array<std::shared_ptr<sized_disk>, 3> disks;
  std::array<synod::service_options, 3> options;
  std::array<std::optional<synod::service<table>>, 3> nodes;
};

TEST_CASE_METHOD(limited_cluster, "limits: one full disk rejects growth on every node",
                 "[ignores_space_of_peers]") {
  start_all();
  disks[2]->free = mib;
  for (std::size_t i = 0; i < 3; ++i) {
    REQUIRE(eventually([&] { return limits(i).is_disk_full; }));
    auto const rejected = nodes[i]->call(put{1, "x"});
    CHECK(rejected.status() == call_status::disk_full);
    CHECK(rejected.not_done());
    CHECK(nodes[i]->call(erase{0}).done());
    CHECK(*nodes[i]->call(count{}) == 0);
    CHECK(eventually([&] { return limits(i).disk_rejections == 1; }));
  }
  SECTION("until space returns") { disks[2]->free = 100 * mib; }
  SECTION("until that node stops") { nodes[2].reset(); }
  CHECK(eventually([&] { return write() == call_status::done; }));
}

TEST_CASE_METHOD(limited_cluster, "limits: the lowest quota applies, and deletes lift it") {
  options[0].quota_bytes = 100 * mib;
  options[1].quota_bytes = 10'000;
  start_all();
  REQUIRE(write(20'000) == call_status::done);
  REQUIRE(eventually([&] { return limits().is_over_quota; }));
  CHECK(write() == call_status::over_quota);
  synod::client<table> client{remote()};
  CHECK(client.call(put{}).status() == call_status::over_quota);
  CHECK(client.call(erase{0}).done());
  CHECK(eventually([&] { return limits().quota_rejections >= 2; }));
  CHECK(eventually([&] { return client.call(put{}).done(); }));
}

TEST_CASE_METHOD(limited_cluster, "limits: overwrites do not use up the quota") {
  options[0].quota_bytes = 200'000;
  start_alone();
  for (int i = 0; i < 40; ++i) REQUIRE(write(50'000) == call_status::done);
}

TEST_CASE_METHOD(limited_cluster, "limits: a client's deletes pass between rejected writes") {
  start_alone();
  for (int key = 0; key < 100; ++key) REQUIRE(nodes[0]->call(put{key, "x"}).done());
  disks[0]->free = mib;
  nodes[0].emplace(options[0]);  // a restart on the full disk
  CHECK(write() == call_status::disk_full);

  synod::client<table> client{remote()};
  synod::ordered in_order{client};
  std::vector<decltype(in_order.submit(put{}))> replies;
  for (int key = 0; key < 100; ++key) {
    replies.push_back(in_order.submit(erase{key}));
    replies.push_back(in_order.submit(put{key, "y"}));
  }
  for (std::size_t i = 0; i < replies.size(); ++i) {
    REQUIRE(replies[i].get().status() == (i % 2 == 0 ? call_status::done : call_status::disk_full));
  }
  CHECK(*client.call(count{}) == 0);
  disks[0]->free = 100 * mib;
  CHECK(eventually([&] { return !limits().is_disk_full; }));  // also while idle
}

TEST_CASE_METHOD(limited_cluster, "limits: a reserve of zero ignores the disk") {
  disks[0]->free = 0;
  options[0].disk_reserve_bytes = 0;
  start_alone();
  CHECK(write() == call_status::done);
}

TEST_CASE_METHOD(limited_cluster, "limits: a tight disk keeps the log short",
                 "[log_outgrows_the_disk]") {
  disks[0]->free = 48 * mib;
  start_alone();
  for (int i = 0; i < 12; ++i) REQUIRE(write(500'000) == call_status::done);
  CHECK(eventually([&] { return nodes[0]->metrics().compacted.value > 8; }));
}

TEST_CASE_METHOD(limited_cluster, "limits: a surplus client is told, and served later") {
  options[0].max_clients = 1;
  options[0].events = [this](std::string_view event) {
    warnings += event.find("max_clients") != event.npos ? 1 : 0;
  };
  start_alone();
  std::optional<synod::client<table>> first{std::in_place, remote()};
  REQUIRE(first->call(put{}).done());
  synod::client<table> second{remote()};
  CHECK(times_out_as(second, call_status::too_many_clients));
  CHECK(eventually([&] { return limits().client_rejections >= 3; }));
  CHECK(warnings == 1);
  first.reset();
  CHECK(second.call(put{}).done());
}

TEST_CASE_METHOD(limited_cluster, "limits: a client without a session is told, and can read") {
  options[0].max_sessions = 1;
  start_alone();
  REQUIRE(write() == call_status::done);
  synod::client<table> client{remote()};
  CHECK(times_out_as(client, call_status::too_many_sessions));
  CHECK(*client.call(count{}) == 1);
  CHECK(eventually([&] { return limits().session_rejections != 0; }));
  options[0].max_sessions = 2;
  start_alone();
  CHECK(client.call(put{}).done());
}

TEST_CASE_METHOD(limited_cluster, "limits: impossible values are rejected") {
  SECTION("no clients") { options[0].max_clients = 0; }
  SECTION("no sessions") { options[0].max_sessions = 0; }
  SECTION("too many sessions") { options[0].max_sessions = 1'000'001; }
  CHECK_THROWS_AS(start_alone(), synod::service_error);
}

}  // namespace limits_test
}  // namespace
