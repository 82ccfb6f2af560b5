// SPDX-License-Identifier: BSL-1.0
// Two sides of TLS in memory, without sockets.
#include "synod/adapters/openssl/detail/tls_stream.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "tests/runtime/tls/authority.hpp"
#include "tests/support/catch.hpp"

using namespace synod;
using namespace synod::adapters;
using synod::test::authority;
using synod::test::scratch;

namespace {

std::string text_of(byte_buffer const& b) {
  return {reinterpret_cast<char const*>(b.bytes().data()), b.size()};
}

/// What a side may show, also what `read_certificates` would refuse.
std::shared_ptr<SSL_CTX> unchecked(tls const& files) {
  std::shared_ptr<SSL_CTX> made{SSL_CTX_new(TLS_method()), &SSL_CTX_free};
  if (!files.certificate.empty()) {
    SSL_CTX_use_certificate_chain_file(made.get(), files.certificate.c_str());
    SSL_CTX_use_PrivateKey_file(made.get(), files.key.c_str(), SSL_FILETYPE_PEM);
  }
  SSL_CTX_load_verify_locations(made.get(), files.authorities.c_str(), nullptr);
  return made;
}

struct side {
  side(tls const& files, link_side which) : stream(unchecked(files).get(), which) {}

  tls_stream stream;
  byte_buffer heard;
  std::optional<std::string> ended;
};

/// Carries what one has to say to the other, in pieces of so many bytes.
void carry(side& from, side& to, std::size_t piece) {
  while (!from.stream.to_send.empty()) {
    auto const next = from.stream.to_send.bytes();
    auto const bytes = next.first(std::min(piece, next.size()));
    if (!to.ended) to.ended = to.stream.receive(bytes, to.heard);
    from.stream.to_send.drop_front(bytes.size());
  }
}
void talk(side& a, side& b, std::size_t piece = 1 << 20) {
  while (!a.stream.to_send.empty() || !b.stream.to_send.empty()) {
    carry(a, b, piece);
    carry(b, a, piece);
  }
}

std::span<std::byte const> bytes_of(std::string_view text) {
  return std::as_bytes(std::span{text});
}

}  // namespace

TEST_CASE("what one side of TLS says, the other hears, however the bytes come") {
  scratch const here;
  authority const ca{here, "ca"};
  std::string long_text;
  for (int i = 0; i < 20'000; ++i) long_text += std::to_string(i);
  for (std::size_t const piece : {1u, 7u, 1000u, 1u << 20}) {
    side dials{ca.sign("node-1"), link_side::to_node};
    side accepts{ca.sign("node-2"), link_side::from_node};
    talk(dials, accepts, piece);
    REQUIRE(dials.stream.is_open());
    REQUIRE(accepts.stream.is_open());

    dials.stream.send(bytes_of("hello"));
    CHECK(text_of(dials.stream.to_send).find("hello") == std::string::npos);
    accepts.stream.send(bytes_of(long_text));
    talk(dials, accepts, piece);
    CHECK(text_of(accepts.heard) == "hello");
    CHECK(text_of(dials.heard) == long_text);

    accepts.stream.end();
    talk(dials, accepts, piece);
    CHECK(dials.ended == "closed by the other side");
  }
}

TEST_CASE("who shows no good certificate is refused, and both sides say why",
          "[tls_clients_are_nodes]") {
  scratch const here;
  authority const ca{here, "ca"};
  authority const other{here, "other"};
  tls const good = ca.sign("good");
  struct row {
    char const* what;
    tls shown;
    link_side by;
    std::string refused;
    std::string told;
  };
  auto const foreign = [&] {
    tls made = other.sign("foreign");
    made.authorities = ca.file();
    return made;
  }();
  auto const refused = [](std::string const& name, std::string const& why) {
    return "its certificate '/CN=" + name + "' is rejected: " + why;
  };
  auto const told = [](std::string const& why) {
    return "the peer rejected the TLS handshake: " + why;
  };
  std::string const no_issuer = "unable to get local issuer certificate";
  std::string const no_client =
      "this port accepts only nodes: connect to the node's `clients` address";
  std::string const no_node = "is not a node certificate (extendedKeyUsage=serverAuth)";
  row const rows[] = {
      {"expired", ca.sign("old", {test::node_use, -3600, -1}), link_side::from_node,
       refused("old", "certificate has expired"), told("certificate expired")},
      {"expired client", ca.sign("old", {test::client_use, -3600, -1}), link_side::from_client,
       refused("old", "certificate has expired"), told("certificate expired")},
      {"not yet", ca.sign("new", {test::node_use, 1800, 3600}), link_side::from_node,
       refused("new", X509_verify_cert_error_string(X509_V_ERR_CERT_NOT_YET_VALID)),
       told("bad certificate")},
      {"foreign", foreign, link_side::from_node, refused("foreign", no_issuer), told("unknown CA")},
      {"foreign client", foreign, link_side::from_client, refused("foreign", no_issuer),
       told("unknown CA")},
      {"none",
       {{}, {}, ca.file()},
       link_side::from_client,
       "the peer presented no certificate",
       told("certificate required")},
      {"a client as node", ca.sign("ann", {test::client_use}), link_side::from_node,
       refused("ann", no_node), no_client},
      {"no use as node", ca.sign("any", {nullptr}), link_side::from_node, refused("any", no_node),
       no_client},
  };
  for (row const& each : rows) {
    INFO(each.what);
    side dials{each.shown, link_side::to_node};
    side accepts{good, each.by};
    talk(dials, accepts);
    CHECK(accepts.ended.value_or("") == each.refused);
    CHECK_FALSE(accepts.stream.is_open());
    CHECK(dials.ended.value_or("") == each.told);
  }

  // Nor is a client taken for a node that is dialled.
  side dials{good, link_side::to_node};
  side poses{ca.sign("eve", {nullptr}), link_side::from_client};
  talk(dials, poses);
  CHECK(dials.ended.value_or("") == refused("eve", no_node));
  CHECK_FALSE(poses.stream.is_open());

  side client{ca.sign("ann", {test::client_use}), link_side::to_node};
  side serves{good, link_side::from_client};
  talk(client, serves);
  CHECK(client.stream.is_open());
  CHECK(serves.stream.is_open());
}

TEST_CASE("what is no TLS gets an alert of it, and is told") {
  scratch const here;
  authority const ca{here, "ca"};
  side accepts{ca.sign("node-1"), link_side::from_client};
  CHECK(accepts.stream.receive(bytes_of("GET / HTTP/1.1\r\n"), accepts.heard) ==
        "the peer does not use TLS");
  CHECK(text_of(accepts.stream.to_send) == std::string_view("\x15\x03\x03\0\x02\x02\x46", 7));

  side old{ca.sign("node-1"), link_side::from_client};
  auto const context = unchecked(ca.sign("node-2"));
  SSL_CTX_set_max_proto_version(context.get(), TLS1_2_VERSION);
  // The contexts of `read_certificates` speak 1.3 alone.
  std::string wrong;
  tls const files = ca.sign("node-3");
  auto const ours =
      read_certificates({files.certificate, files.key, files.authorities}, true, wrong);
  REQUIRE(ours);
  tls_stream dials{context.get(), link_side::to_node};
  tls_stream strict{ours.get(), link_side::from_node};
  byte_buffer heard;
  CHECK(strict.receive(dials.to_send.bytes(), heard) == "TLS: unsupported protocol");
}

TEST_CASE("a certificate that will expire soon is spoken of once a day") {
  scratch here;
  authority const ca{here, "ca"};
  for (auto const& [days, text] : {std::pair{5, "expires in 5 days"}, {40, ""}}) {
    std::vector<std::string> said;
    std::string wrong;
    encryption_opening opening;
    opening.is_node = true;
    opening.events = [&](std::string_view what) { said.emplace_back(what); };
    tls const files = ca.sign("soon", {test::node_use, 0, days * 24 * 60 * 60 + 60});
    auto const made = files(opening, wrong);
    REQUIRE(made);
    for (int i = 0; i < 3; ++i) made->look();
    CHECK(said.size() == (*text == 0 ? 0 : 1));
    if (*text != 0) CHECK(said.back().ends_with(text));
  }
}

TEST_CASE("a key of another type is rejected at startup and on renewal") {
  scratch const here;
  authority const ca{here, "ca"};
  tls const files = ca.sign("node-1");
  std::string event;
  std::string wrong;
  encryption_opening opening;
  opening.is_node = GENERATE(true, false);
  opening.events = [&](std::string_view what) { event = what; };
  auto const running = files(opening, wrong);
  REQUIRE(running);

  {
    using synod::adapters::detail::openssl_ptr;
    openssl_ptr<EVP_PKEY, &EVP_PKEY_free> const key{EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519")};
    openssl_ptr<BIO, &BIO_free> const file{BIO_new_file(files.key.c_str(), "w")};
    REQUIRE(PEM_write_bio_PrivateKey(file.get(), key.get(), nullptr, nullptr, 0, nullptr,
                                     nullptr) == 1);
  }
  CHECK_FALSE(files(opening, wrong));
  CHECK(wrong.starts_with("key '" + files.key + "': has a different type"));
  CHECK(running->begin(link_side::to_node));
  CHECK(event == "tls: " + wrong + "; the previous certificates stay in use");

  ca.sign("node-1");
  CHECK(running->begin(link_side::to_node));
  CHECK(event == "tls: new certificates are in use");
}

TEST_CASE("a rejection names the issuer that has expired") {
  scratch const here;
  authority const old{here, "old", {nullptr, -7200, -60}};
  side dials{old.sign("node-1"), link_side::to_node};
  side accepts{old.sign("node-2"), link_side::from_node};
  talk(dials, accepts);
  CHECK(dials.ended.value_or("").ends_with("certificate has expired (at issuer '/CN=old')"));
}
