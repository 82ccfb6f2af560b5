// SPDX-License-Identifier: BSL-1.0
// A service shares signals, descriptors and the standard error with its process.
#include <unistd.h>

#include <array>
#include <csignal>
#include <string>
#include <vector>

#include "synod/client.hpp"
#include "synod/runtime/asio/snapshot_saver.hpp"
#include "synod/service.hpp"
#include "tests/runtime/adapters_asio/peers.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/counter.hpp"
#include "tests/support/descriptor_limit.hpp"

using namespace synod;

namespace {

using test::counting::counter;

struct signalled_machine {
  bool operator==(signalled_machine const&) const = default;
  std::uint64_t fingerprint() const noexcept { return 0; }
  std::size_t apply(log_index, std::span<std::byte const>, std::span<std::byte>) noexcept {
    return 0;
  }
  void save(std::vector<std::byte>& out) const {
    for (int const number : {SIGHUP, SIGINT, SIGTERM, SIGUSR1}) std::raise(number);
    out.push_back(std::byte{1});
  }
  result<signalled_machine> restored(std::span<std::byte const>) const { return *this; }
};

struct embedded {
  std::string events;
  boost::asio::io_context io;
  std::uint16_t port = test::free_port();
  service_options options{
      .id = 1,
      .peers = "1=127.0.0.1:0",
      .data = in_memory,
      .clients = "127.0.0.1:" + std::to_string(port),
      .events = [this](std::string_view event) { events.append(event) += '\n'; }};

  bool reports(std::string_view text) {
    return peers::until(io, [&] { return events.find(text) != std::string::npos; });
  }
};

}  // namespace

TEST_CASE_METHOD(embedded, "clients cannot take a node's last descriptors") {
  service<counter> const node{io, options};
  peers::stranger extra{io, port};
  int const next = ::dup(STDOUT_FILENO);
  ::close(next);
  test::descriptor_limit const almost_full{static_cast<::rlim_t>(next) + 3};
  CHECK(reports("new clients: local resource shortage"));
  CHECK(peers::until(io, [&] { return extra.is_closed(); }));
}

TEST_CASE_METHOD(embedded, "status pages and clients report a shortage as local") {
  std::uint16_t const status_port = test::free_port();
  options.status = "127.0.0.1:" + std::to_string(status_port);
  service<counter> const node{io, options};
  peers::stranger const probe{io, status_port};
  test::descriptor_limit const none{0};
  client<counter> const outside{io, {.servers = options.clients, .events = options.events}};
  CHECK(reports("status pages: cannot accept: local resource shortage"));
  CHECK(reports("cannot dial " + options.clients + ": local resource shortage"));
  CHECK(events.find("no response from") == std::string::npos);
}

TEST_CASE_METHOD(embedded, "control characters in options are escaped in errors and events") {
  options.status = "\xc3\xa4\n\x1b[2J\xc2\x85";
  CHECK_THROWS_WITH(service<counter>(io, options),
                    "status: '\xc3\xa4\\x0a\\x1b[2J\\xc2\\x85': address: no ':PORT'");

  runtime::node_reports const node{[&](auto, std::string_view event) { events = event; }};
  node.unreachable({2}, "a\nb");
  CHECK(reports("a\\x0ab"));
}

TEST_CASE("the snapshot child is unaffected by signals meant for its parent") {
  boost::asio::io_context io;
  bool is_complete = false;
  auto const saver = std::make_shared<runtime::snapshot_saver>(
      io, runtime::snapshot_saver::listener{[](auto, auto) { return true; },
                                            [&](bool all) { is_complete = all; }});
  saver->begin(signalled_machine{});
  saver->read();
  io.run();
  CHECK(is_complete);
}

#if defined(__linux__)
TEST_CASE_METHOD(embedded, "logging to a closed pipe raises no SIGPIPE") {
  static std::sig_atomic_t volatile raised = 0;
  std::array<int, 2> ends{};
  REQUIRE(::pipe(ends.data()) == 0);
  ::close(ends[0]);
  ::ssize_t written = 0;
  options.events = [&](std::string_view event) {
    written = ::write(ends[1], event.data(), event.size());
  };
  auto const previous = std::signal(SIGPIPE, [](int) { raised = 1; });
  {
    service<counter> const node{io, options};
  }
  std::signal(SIGPIPE, previous);
  ::close(ends[1]);
  CHECK(written == -1);
  CHECK(int{raised} == 0);
}
#endif
