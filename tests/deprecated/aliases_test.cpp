// SPDX-License-Identifier: BSL-1.0
// Deprecated names behave like their replacements.
#include <array>
#include <cstddef>
#include <optional>
#include <span>

#include "synod/adapters/asio/peer_handler.hpp"
#include "synod/legacy_names.hpp"
#include "synod/net/loopback.hpp"
#include "synod/quorum/named_tally.hpp"
#include "synod/raft.hpp"
#include "synod/replica/snapshots.hpp"
#include "synod/replica/stall_watch.hpp"
#include "synod/store/memory_log.hpp"
#include "tests/support/catch.hpp"

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

namespace {

using namespace synod;

struct config : raft::with<option::storage<memory_log>> {};
using core = raft::core<config>;

struct incomplete_host {
  memory_log log;
  payload entries;

  void write(log_batch const& batch, io_id id) noexcept { log.write(batch, entries, id); }
  void send(node_id, sealed<raft::fields> const&) noexcept {}
  void decided(log_index) noexcept {}
  void stopped(error) noexcept {}
  memory_log const& storage() noexcept { return log; }
  void refused(ticket, why, std::optional<node_id>) noexcept {}
};
struct old_host : incomplete_host {
  log_index accepted_at;
  void accepted(ticket, position first) noexcept { accepted_at = first.index; }
};
struct host_with_both : old_host {
  log_index appended_at;
  void appended(ticket, position first) noexcept { appended_at = first.index; }
};
static_assert(log_host<old_host, core> && !log_host<incomplete_host, core>);

/// Elects a single node and proposes entry 3, after the configuration and the leader's no-op.
void propose_one(auto& host) {
  members group;
  group.voters.push_back({4});
  REQUIRE(host.log.bootstrap(group));
  auto node = core::start({.self = {4}}, host.log.recover().value(), instant{}).value();
  instant const now = *node.next_deadline();
  node.step(tick{}, now, host);
  while (auto const done = host.log.poll(now)) node.step(persisted{*done}, now, host);
  std::array<std::byte, framed_bytes(1)> entry{};
  frame_entry(std::array{std::byte{42}}, entry.data());
  host.entries = {entry, 1};
  node.step(propose{{1}, 1, entry.size()}, now, host);
  host.entries = {};
}

}  // namespace

TEST_CASE("a host that only has accepted is notified of its proposal") {
  old_host host;
  propose_one(host);
  CHECK(host.accepted_at == log_index{3});
}

TEST_CASE("appended takes precedence over accepted") {
  host_with_both host;
  propose_one(host);
  CHECK(host.appended_at == log_index{3});
  CHECK(host.accepted_at == log_index{});
}

TEST_CASE("memory_log reports the term and vote that Raft stored") {
  old_host host;
  CHECK_FALSE(host.log.vote());
  propose_one(host);
  CHECK(host.log.in() == ballot{1});
  CHECK(host.log.vote() == node_id{4});
}

TEST_CASE("members in any order convert to the same membership") {
  std::array const ids{node_id{9}, node_id{2}, node_id{5}};
  members group;
  for (node_id const id : ids) group.voters.push_back(id);
  CHECK(group.is_valid());
  CHECK(group.slot_of({2}) == 1);
  CHECK_FALSE(group.contains({3}));
  membership const converted = group;
  CHECK((converted == membership::make(ids).value()));
}

TEST_CASE("bootstrap rejects invalid members without aborting") {
  members group;
  CHECK(memory_log{}.bootstrap(group).error().code == errc::empty);
  group.voters.push_back({2});
  group.voters.push_back({2});
  CHECK(group.first_repeated() == 1);
  CHECK_FALSE(memory_log{}.bootstrap(group));
}

TEST_CASE("deprecated outcomes keep their wire values") {
  CHECK(static_cast<int>(outcome::lost) == 2);
  CHECK(static_cast<int>(outcome::too_large) == 4);
}

TEST_CASE("take_errand consumes a forwarded request") {
  std::array const ids{node_id{1}, node_id{2}};
  loopback<raft::fields, true> net{ids};
  errand request;
  request.type = errand::verb::query;
  net.endpoint_of({1}).send({2}, request, {});
  std::optional<errand_arrival> const got = net.take_errand({2});
  REQUIRE(got);
  CHECK(got->what.type == forwarded_type::query);
  CHECK_FALSE(net.take_forwarded({2}));
}

TEST_CASE("on_errand receives forwarded requests unless the handler has on_forwarded") {
  struct old_handler {
    node_id errand_from;
    void on_errand(node_id from, errand const&, std::span<std::byte const>) noexcept {
      errand_from = from;
    }
  };
  struct handler_with_both : old_handler {
    node_id forwarded_from;
    void on_forwarded(node_id from, errand const&, std::span<std::byte const>) noexcept {
      forwarded_from = from;
    }
  };
  handler_with_both handler;
  adapters::detail::notify_forwarded<old_handler>(handler, {1}, {}, {});
  adapters::detail::notify_forwarded(handler, {2}, {}, {});
  CHECK(handler.errand_from == node_id{1});
  CHECK(handler.forwarded_from == node_id{2});
}

TEST_CASE("stall_watch holds timers under its deprecated names") {
  stall_watch watch{instant{}, seconds(1), seconds(2)};
  CHECK_FALSE(watch.lets_pass(instant{} + seconds(5)));
  CHECK(watch.reads_until() == instant{} + seconds(7));
  CHECK(watch.lets_pass(instant{} + seconds(8)));
}

TEST_CASE("a snapshot is pending from took until durable") {
  snapshot_watch watch{replica_options{}};
  watch.took({7}, 100);
  CHECK(watch.pending());
  CHECK(watch.at() == log_index{7});
  watch.durable();
  CHECK_FALSE(watch.pending());
}

TEST_CASE("next and previous work with and without qualification") {
  CHECK(synod::next(log_index{4}) == next(log_index{4}));
  CHECK(synod::previous(ballot{4}) == previous(ballot{4}));
}
#pragma GCC diagnostic pop
