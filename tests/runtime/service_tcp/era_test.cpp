// SPDX-License-Identifier: BSL-1.0
// Restarts with another initial state, and recoveries, of a user's state machine.
#include <atomic>
#include <cstdint>
#include <filesystem>
#include <mutex>
#include <string>

#include "synod/adapters/files/restore.hpp"
#include "synod/client.hpp"
#include "synod/service.hpp"
#include "synod/service/event_watch.hpp"
#include "tests/packaging/compatibility/fixtures/inventory.hpp"
#include "tests/runtime/service_tcp/three_nodes.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/stored_fixture.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace {

using synod::call_status;
using synod::test::eventually;
using synod::test::has;

struct order {};
struct catalog_size {};

struct shop {
  using calls = synod::calls<order, catalog_size, synod::events_after<std::uint64_t>>;
  std::uint64_t max_orders = 100;
  std::string catalog{};
  std::uint64_t orders = 0;
  std::uint64_t last_invoice = 0;
  synod::event_history<std::uint64_t> invoices{};

  // begin limits
  void visit_limits(synod::limit_visitor const& visit) {
    visit("shop.max_orders", max_orders, 1, 1'000'000);
  }
  // end limits
  // begin era
  void era_began(synod::context const&, synod::era const& era) {
    last_invoice = era.advance(last_invoice);
  }
  // end era
  synod::fallible<std::uint64_t> apply(order const&) {
    if (orders >= max_orders) return call_status::queue_full;
    ++orders;
    invoices.publish(++last_invoice);
    return last_invoice;
  }
  std::uint64_t query(catalog_size const&) const { return catalog.size(); }
  auto query(synod::events_after<std::uint64_t> const& request) const {
    return invoices.query(request);
  }
};
using node = synod::service<shop>;

/// Programs that differ only in a default value.
template <std::uint64_t Default>
struct stall {
  using calls = synod::calls<order>;
  std::uint64_t orders = 0;
  std::uint64_t max_orders = Default;

  std::uint64_t apply(order const&) { return orders < max_orders ? ++orders : 0; }
};

synod::service_options alone_in(std::filesystem::path const& data) {
  return {.id = 1,
          .peers = "1=127.0.0.1:" + std::to_string(synod::test::free_port()),
          .data = data,
          .call_timeout = synod::test::hang_guard(),
          .election_timeout = synod::milliseconds(100),
          .events = {}};
}
synod::any_log log_in(std::filesystem::path const& data) {
  std::string why;
  return synod::adapters::open_data(data, {"synod", {1}, 0, {}}, why);
}

}  // namespace

TEST_CASE("a late member adopts an initial state of several entries, and warns about its own") {
  synod::test::three_nodes addresses;
  addresses.election_timeout = synod::milliseconds(500);
  shop const initial{1, std::string(2'500'000, 'c')};
  node first{addresses.options(1), initial};
  node const second{addresses.options(2), initial};
  REQUIRE(first.call(order{}));
  REQUIRE(first.call(order{}).not_done());

  std::mutex mutex;
  std::string events;
  synod::service_options options = addresses.options(3);
  options.events = [&](std::string_view line) {
    std::lock_guard const lock(mutex);
    events += line;
  };
  node third{options, shop{7}};
  CHECK(eventually([&] {
    std::lock_guard const lock(mutex);
    return has(events, "shop.max_orders is 1 in the cluster; this node's initial value 7") &&
           has(events, "bootstrapped with another");
  }));
  CHECK(*third.call(catalog_size{}) == initial.catalog.size());
}

TEST_CASE("a program with another default value keeps the cluster's state, and warns") {
  synod::test::three_nodes addresses;
  synod::service<stall<2>> first{addresses.options(1)};
  synod::service<stall<2>> const second{addresses.options(2)};
  for (std::uint64_t const response : {1U, 2U, 0U}) REQUIRE(*first.call(order{}) == response);

  std::atomic<bool> has_warned = false;
  synod::service_options options = addresses.options(3);
  options.events = [&](std::string_view line) {
    if (has(std::string{line}, "bootstrapped with another")) has_warned = true;
  };
  for (int start = 0; start < 2; ++start) {  // replays the log, then loads its snapshot
    synod::service<stall<9>> third{options};
    REQUIRE(*third.call(order{}) == 0);
    synod::log_index const written = third.metrics().applied;
    CHECK(eventually([&] { return third.metrics().state_verified >= written; }));
    CHECK(eventually([&] { return has_warned.exchange(false); }));
  }
}

TEST_CASE("a remote client changes a limit at the quota, and a restart keeps it") {
  synod::test::scratch_directory const here;
  synod::service_options options = alone_in(here / "data");
  options.clients = "127.0.0.1:" + std::to_string(synod::test::free_port());
  options.quota_bytes = 1000;
  REQUIRE(node{options, shop{1, std::string(5000, 'c')}}.call(catalog_size{}));
  {
    node running{options};
    REQUIRE(eventually([&] { return running.call(order{}).status() == call_status::over_quota; }));
    synod::client<shop> const remote{
        {.servers = options.clients, .call_timeout = options.call_timeout, .events = {}}};
    CHECK(synod::set_limit(remote, "shop.max_orders", 3));
  }
  CHECK(synod::list_limits(node{options})->back().value == 3);
}

TEST_CASE("the log of an earlier release is never replayed from its start again") {
  synod::test::stored_fixture const here("service-1");
  REQUIRE(log_in(here.log()).base().index.value < 2);
  synod::service<::fixture::inventory> upgraded{alone_in(here.log())};
  REQUIRE(upgraded.call(::fixture::delivery{"nut", 1, {}}));
  upgraded.stop();
  CHECK(log_in(here.log()).base().index.value >= 2);
}

TEST_CASE("no recovery repeats a number, and a watch reports each",
          "[recovery_begins_no_era][era_skips_hooks]") {
  synod::test::scratch_directory const here;
  std::uint64_t highest = 0;
  synod::event_watch<std::uint64_t> watch;
  auto const continue_in = [&](std::string const& name) {
    node running{alone_in(here / name)};
    std::uint64_t const invoice = running.call(order{}).value();
    REQUIRE(invoice > highest);
    auto seen = watch.next(running).value();
    CHECK((seen.missed != 0) == (name != "first"));
    while (seen.event != invoice) seen = watch.next(running).value();
    highest = invoice;
    running.backup(here / (name + std::to_string(invoice)));
  };
  continue_in("first");
  std::filesystem::copy(here / "first", here / "survivor");
  continue_in("first");
  for (std::string const name : {"restored", "again"}) {
    synod::restore_backup(here / "first1", alone_in(here / name));
    continue_in(name);
  }
  {
    synod::any_log log = log_in(here / "survivor");
    REQUIRE(synod::go_on_alone(log, {1}, "127.0.0.1:1", 7).code == synod::errc::ok);
  }
  continue_in("survivor");
}
// NOLINTEND(bugprone-chained-comparison)
