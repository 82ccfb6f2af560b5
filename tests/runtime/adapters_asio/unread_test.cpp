// SPDX-License-Identifier: BSL-1.0
// A connection whose other side is alive, but reads nothing.
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/runtime/asio/peer_connection.hpp"
#include "tests/runtime/adapters_asio/peers.hpp"
#include "tests/support/catch.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace {

namespace wire = synod::runtime;
using synod::runtime::frame_kind;

struct end_recorder {
  static std::optional<synod::error> on_frame(wire::peer_link&, synod::runtime::frame_kind,
                                              std::span<std::byte const>) {
    return std::nullopt;
  }
  static void on_late(wire::peer_link&) {}
  void on_end(wire::peer_link&, wire::link_stage, std::string const& why) { reason = why; }

  std::string reason;
};

TEST_CASE("a client that sends but never reads is closed") {
  using peers::tcp;
  end_recorder owner;
  synod::adapters::peer_options const options = peers::quick();
  wire::buffer_account account{.limit = 3U << 20, .on_excess = [] {}};
  boost::asio::io_context io;
  tcp::acceptor port{io, {boost::asio::ip::address_v4::loopback(), 0}};
  tcp::socket dialled{io, tcp::v4()};
  dialled.set_option(tcp::socket::receive_buffer_size{16'384});
  dialled.connect(port.local_endpoint());
  peers::stranger client{std::move(dialled)};
  tcp::socket accepted = port.accept();
  accepted.set_option(tcp::socket::send_buffer_size{16'384});

  auto const link = std::make_shared<wire::peer_connection<end_recorder>>(
      owner, std::move(accepted), options, wire::link_stage::hello_awaited, nullptr);
  link->begin();
  link->charge_to(&account);
  link->open();
  REQUIRE(link->send(2, synod::runtime::frame_kind::forwarded, std::vector<std::byte>(2U << 20)));
  REQUIRE(account.is_above(2));  // so the client has 3 s, and not 30 s

  CHECK(peers::until(io, [&] {
    client.say(synod::runtime::frame_kind::alive);
    return !owner.reason.empty();
  }));
  CHECK(owner.reason == "it does not read");
  CHECK(account.evictions == 1);
  link->charge_to(nullptr);
  CHECK(account.used == 0);
}

}  // namespace
// NOLINTEND(bugprone-chained-comparison)
