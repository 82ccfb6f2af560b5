// SPDX-License-Identifier: BSL-1.0
// When /readyz of a plain service fails.
#include <atomic>
#include <boost/asio/ip/tcp.hpp>
#include <iterator>
#include <memory>
#include <optional>
#include <string>

#include "synod/service.hpp"
#include "tests/runtime/service_tcp/three_nodes.hpp"
#include "tests/support/catch.hpp"
#include "tests/toolkit/machine/two_programs.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace readiness_test {
namespace {

using synod::test::eventually;
using synod::test::upgrade::add;
using node = synod::service<synod::test::upgrade::first_program>;

struct hanging_disk : synod::memory_disk {
  using memory_disk::memory_disk;

  std::optional<synod::completion> poll(synod::instant now) noexcept {
    return hangs ? std::nullopt : memory_disk::poll(now);
  }
  std::optional<synod::instant> next_completion() const noexcept {
    return hangs ? std::nullopt : memory_disk::next_completion();
  }

  std::atomic<bool> hangs = false;
};

TEST_CASE("a follower is not ready while its disk hangs, or without a majority") {
  synod::test::three_nodes const net;
  node first{net.options(1)};
  node second{net.options(2)};
  REQUIRE(first.call(add{1}).done());

  auto const disk = std::make_shared<hanging_disk>(3);
  std::string const port = std::to_string(peers::free_port());
  synod::service_options options = net.options(3);
  options.status = "127.0.0.1:" + port;
  options.open_log = [disk](synod::log_opening const&, std::string&) {
    return synod::any_log{disk};
  };
  node const third{options};
  auto const shows = [&](char const* text) {
    boost::asio::ip::tcp::iostream page{"127.0.0.1", port};
    page << "GET /readyz HTTP/1.1\r\nHost: x\r\n\r\n" << std::flush;
    return std::string(std::istreambuf_iterator<char>(page), {}).find(text) != std::string::npos;
  };
  REQUIRE(eventually([&] { return shows("200 OK"); }));

  disk->hangs = true;
  REQUIRE(first.call(add{1}).done());
  CHECK(eventually([&] { return shows("the disk has completed no write"); }));
  disk->hangs = false;
  CHECK(eventually([&] { return shows("200 OK"); }));

  first.stop();
  second.stop();
  CHECK(eventually([&] { return shows("HTTP/1.1 503"); }));
}

}  // namespace
}  // namespace readiness_test
// NOLINTEND(bugprone-chained-comparison)
