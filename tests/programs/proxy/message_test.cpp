// SPDX-License-Identifier: BSL-1.0
// What of a message is passed on.
#include "apps/proxy/message.hpp"

#include <algorithm>
#include <string>
#include <string_view>

#include "tests/support/catch.hpp"

namespace {

using namespace synod_proxy;
namespace asio = boost::asio;

/// In pieces of that size.
template <class Message>
error_code read(Message& to, std::string_view text, std::size_t piece = 7) {
  input in;
  while (!text.empty()) {
    asio::mutable_buffer const space = in.space();
    std::string_view const part = text.substr(0, std::min(piece, space.size()));
    std::copy(part.begin(), part.end(), static_cast<char*>(space.data()));
    in.received(part.size());
    text.remove_prefix(part.size());
    if (error_code const wrong = to.read(in)) return wrong;
  }
  return {};
}

}  // namespace

TEST_CASE("a request is passed on without what concerns its connection") {
  request one;
  one.forwarded_for = "10.1.2.3";
  REQUIRE(
      !read(one,
            "POST /a?b HTTP/1.1\r\nHost: here\r\nSecret: 1\r\nKeep-Alive: 5\r\nAccept: */*\r\n"
            "Connection: keep-alive, secret, content-length, host\r\nUpgrade: x\r\nTE: trailers\r\n"
            "Content-Length: 3\r\n\r\nabc"));
  CHECK(one.is_done());
  CHECK(one.method == "POST");
  CHECK(one.out ==
        "POST /a?b HTTP/1.1\r\nHost: here\r\nAccept: */*\r\nContent-Length: 3\r\n"
        "X-Forwarded-For: 10.1.2.3\r\n\r\nabc");
}

TEST_CASE("chunks are passed on, but not to those who are older") {
  std::string_view const text =
      "HTTP/1.1 200 OK\r\nTransfer-Encoding: "
      "chunked\r\n\r\n5\r\nhello\r\n10\r\n0123456789abcdef\r\n"
      "0\r\nTrailer: x\r\n\r\n";
  response one;
  REQUIRE(!read(one, text, 1000));
  CHECK(one.is_done());
  CHECK(!one.ends_with_connection());
  CHECK(one.out ==
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n10\r\n"
        "0123456789abcdef\r\n0\r\n\r\n");
  response old;
  old.without_chunks = true;
  old.connection = "keep-alive";
  REQUIRE(!read(old, text));
  CHECK(old.ends_with_connection());
  CHECK(old.out == "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\nhello0123456789abcdef");
  response head;
  head.skip(true);
  REQUIRE(!read(head, text.substr(0, text.find("5\r\n"))));
  CHECK(head.is_done());
  CHECK(head.out == "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
}

TEST_CASE("what is no HTTP, hides its length or is too long is refused") {
  request both;
  CHECK(read(
      both, "POST / HTTP/1.1\r\nContent-Length: 3\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"));
  request twice;
  CHECK(read(twice, "POST / HTTP/1.1\r\nContent-Length: 3\r\nContent-Length: 4\r\n\r\nabcd"));
  request garbage;
  CHECK(read(garbage, "\x16\x03\x01 hello\r\n\r\n"));
  request endless;
  CHECK(read(endless, "GET / HTTP/1.1\r\nX: " + std::string(20'000, 'x'), 1000) ==
        http::error::header_limit);
  request large;
  large.body_limit(10);
  CHECK(read(large, "POST / HTTP/1.1\r\nContent-Length: 11\r\n\r\n") == http::error::body_limit);
}

TEST_CASE("a chunk header or a trailer that fills the buffer is an error") {
  for (std::string const line : {"1;", "0\r\nA: "}) {
    std::string const text = "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n" + line +
                             std::string(2 * input::room, 'x');
    request message;
    input in;
    error_code wrong;
    for (auto rest = boost::asio::buffer(text); !wrong;) {
      std::size_t const count = boost::asio::buffer_copy(in.space(), rest);
      REQUIRE(count > 0);  // a read of no bytes ends at once, again and again
      in.received(count);
      rest += count;
      wrong = message.read(in);
    }
    // Newer versions of Beast have a lower limit of their own for a chunk header.
    CHECK((wrong == http::error::header_limit ||
           (line == "1;" && wrong == http::error::bad_chunk_extension)));
  }
}
