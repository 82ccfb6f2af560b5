// SPDX-License-Identifier: BSL-1.0
// How a node is, as a browser, a probe or a stranger asks.
#include "synod/runtime/asio/status_pages.hpp"

#include <string>

#include "tests/runtime/adapters_asio/peers.hpp"
#include "tests/support/catch.hpp"

using namespace peers;

namespace {

using boost::asio::ip::tcp;

struct pages {
  boost::asio::io_context io;
  std::string why;
  std::shared_ptr<status_pages> const served = std::make_shared<status_pages>(
      io, status_pages::host{[] { return "synod_x 1\n"; }, [this] { return why; }});

  pages() {
    REQUIRE(!served->listen({"127.0.0.1", 0}));
    served->begin();
  }
  ~pages() { served->stop(); }

  // Everything that comes until the other side closes.
  std::string operator()(std::string const& asked) {
    tcp::socket socket{io};
    socket.connect({boost::asio::ip::address_v4::loopback(), served->port()});
    boost::asio::write(socket, boost::asio::buffer(asked.data(), asked.size() - 2));
    pass(io, 2);  // the empty line comes in two reads
    boost::asio::write(socket, boost::asio::buffer(asked) + (asked.size() - 2));
    std::string heard;
    bool is_over = false;
    boost::asio::async_read(socket, boost::asio::dynamic_buffer(heard),
                            [&](boost::system::error_code, std::size_t) { is_over = true; });
    CHECK(until(io, [&] { return is_over; }));
    return heard;
  }
};

std::string get(std::string const& path) { return "GET " + path + " HTTP/1.1\r\nHost: a\r\n\r\n"; }

}  // namespace

TEST_CASE("Tools are told how a node is") {
  pages ask;
  CHECK(ask(get("/metrics")).starts_with("HTTP/1.1 200 OK\r\nDate: "));
  CHECK(ask(get("/metrics"))
            .ends_with(" GMT\r\nContent-Type: text/plain; version=0.0.4; charset=utf-8\r\n"
                       "Content-Length: 10\r\nConnection: close\r\n\r\nsynod_x 1\n"));
  CHECK(ask(get("/livez")).ends_with("\r\n\r\nok\n"));
  CHECK(ask(get("/readyz?verbose")).ends_with("\r\n\r\nok\n"));
  ask.why = "no leader";
  CHECK(ask(get("/readyz")).starts_with("HTTP/1.1 503 "));
  CHECK(ask(get("/readyz")).ends_with("\r\n\r\nno leader\n"));
  CHECK(ask("HEAD /metrics HTTP/1.0\r\n\r\n").ends_with("Connection: close\r\n\r\n"));
}

TEST_CASE("Strangers who ask for something else get an answer or nothing, and take little") {
  pages ask;
  CHECK(ask(get("/")).starts_with("HTTP/1.1 404 "));
  CHECK(ask("POST /metrics HTTP/1.1\r\n\r\n").starts_with("HTTP/1.1 405 "));
  CHECK(ask(std::string(status_pages::max_request_bytes + 1, 'x')).starts_with("HTTP/1.1 414 "));
  tcp::socket silent{ask.io};
  silent.connect({boost::asio::ip::address_v4::loopback(), ask.served->port()});
  CHECK(ask(get("/livez")).ends_with("ok\n"));
}

TEST_CASE("status pages follow HTTP") {
  pages ask;
  std::pair<std::string, char const*> const rows[] = {
      {"\r\n" + get("/livez"), "200"},
      {"GET /livez HTTP/1.0\n\n", "200"},
      {get("http://a:1/livez?next=http://b/"), "200"},
      {get("/%6civez"), "200"},
      {get("/livez%"), "404"},
      {"GET /livez\r\n\r\n", "400"},
      {get("/livez x"), "400"},
      {"GET /livez HTTP/1.1\r\nHost : a\r\n\r\n", "400"},
      {"GET /livez HTTP/1.1\r\nHost: a\r\nHOST: b\r\n\r\n", "400"},
      {"GET /livez HTTP/2.0\r\n\r\n", "505"},
      {"GET /livez HTTP/1.1\r\nCookie: " + std::string(9000, 'x') + "\r\n\r\n", "431"},
  };
  for (auto const& [request, status] : rows) {
    CAPTURE(request.substr(0, 60));
    CHECK(ask(request).starts_with(std::string("HTTP/1.1 ") + status));
  }
  std::string const upload =
      "PUT / HTTP/1.1\r\nContent-Length: 9000\r\n\r\n" + std::string(9000, 'x');
  CHECK(ask(upload).find("\r\nAllow: GET, HEAD\r\n") != std::string::npos);
  ask.why = "a\nb";
  CHECK(ask(get("/readyz")).ends_with("a\\x0ab\n"));
}

TEST_CASE("idle connections neither lock out a probe nor delay shutdown") {
  pages ask;
  std::vector<stranger> idle;
  while (idle.size() < status_pages::max_connections) idle.emplace_back(ask.io, ask.served->port());
  CHECK(ask(get("/livez")).ends_with("ok\n"));
  ask.served->stop();
  ask.io.poll();
  CHECK(ask.io.stopped());
}
