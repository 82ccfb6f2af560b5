// SPDX-License-Identifier: BSL-1.0
// Loading and reloading certificate files.
#include <chrono>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "tests/runtime/tls/authority.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"

using namespace synod;
using namespace synod::test;
using namespace std::chrono_literals;
using adapters::detail::openssl_ptr;
namespace fs = std::filesystem;

namespace {

std::string load(std::string const& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}
void save(std::string const& path, std::string const& text) { std::ofstream(path) << text; }

std::string with_line_ending(std::string const& text, std::string const& ending) {
  std::string changed;
  for (char const c : text) changed += c == '\n' ? ending : std::string(1, c);
  return changed;
}

struct tls_files {
  scratch here;
  authority ca{here, "ca"};
  tls files = ca.sign("node");
  bool is_node = true;
  std::vector<std::string> events;
  std::shared_ptr<adapters::encryption> running;

  /// Returns the error.
  std::string start() {
    std::string wrong;
    running =
        files({is_node, [this](std::string_view event) { events.emplace_back(event); }}, wrong);
    return wrong;
  }
  void expect_error(std::string const& cause) {
    std::string const wrong = start();
    CAPTURE(wrong, cause);
    CHECK(wrong.find(cause) != std::string::npos);
    CHECK_FALSE(running);
  }
  void issue_by(authority const& intermediate) {
    intermediate.sign("node", {node_use, -60, 100 * day});
    save(files.certificate, load(files.certificate) + load(intermediate.file()));
  }
  void connect() const { running->begin(adapters::link_side::to_node); }
  long days_left() const {
    return static_cast<long>(static_cast<std::time_t>(running->expires_at()) - std::time(nullptr)) /
           day;
  }
};

}  // namespace

TEST_CASE_METHOD(tls_files, "an unusable TLS file is rejected with the cause") {
  std::string& path = files.*GENERATE(&tls::certificate, &tls::key, &tls::authorities);
  std::string const good = load(path);
  std::pair<std::string, char const*> const rows[] = {
      {"", "is empty"},
      {"\xef\xbb\xbf\r\n", "is empty"},
      {"<html>404</html>\n", "is not PEM"},
      {"\x30\x82\x01\x10", "DER"},
      {"\r\n" + good.substr(0, 100), "line 2: truncated"},
      {good + good.substr(0, 100), "truncated"},
      {good + "-----BEG", "truncated"},
      {good + good.substr(40), "misplaced PEM marker"},
      {good + std::string(512, '\0'), "NUL byte"},
      {std::string("\xff\xfe-\0-\0", 6), "line 1: NUL byte"},
      {good.substr(0, 40) + good.substr(60), "line 1: damaged"},
      {"# " + with_line_ending(good, "\n# "), "is not PEM"},
      {"-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----\n", "found PUBLIC KEY"},
  };
  for (auto const& [text, cause] : rows) {
    save(path, text);
    expect_error(cause);
  }
  fs::resize_file(path, 17 << 20);
  expect_error("larger than 16 MiB");
  path = here / ".";
  expect_error("Is a directory");
  path.clear();
  expect_error("file name is empty");
}

TEST_CASE_METHOD(tls_files, "PEM is read as editors save it") {
  std::string const path = files.*GENERATE(&tls::certificate, &tls::key, &tls::authorities);
  std::string const good = load(path);
  for (std::string const& text : {"\xef\xbb\xbf" + good, with_line_ending(good, "\r\n"),
                                  with_line_ending(good, "\r"), with_line_ending(good, " \n\n\t"),
                                  with_line_ending(good, " "), "Bag Attributes\n  " + good}) {
    save(path, text);
    CHECK(start().empty());
  }
}

TEST_CASE_METHOD(tls_files, "a concatenated bundle keeps every authority") {
  std::string const own = load(ca.file());
  std::string const expired = load(authority{here, "old", {nullptr, -7200, -60}}.file());
  std::string const with_mark = expired + "\xef\xbb\xbf" + own;
  std::string const without_line_ending = expired.substr(0, expired.size() - 1) + own;
  for (std::string const& bundle : {with_mark, without_line_ending}) {
    save(files.authorities, bundle);
    CHECK(start().empty());
  }
}

TEST_CASE_METHOD(tls_files, "an encrypted key is rejected without a prompt") {
  for (auto* const write : {&PEM_write_bio_PrivateKey, &PEM_write_bio_PrivateKey_traditional}) {
    openssl_ptr<EVP_PKEY, &EVP_PKEY_free> const key{EVP_EC_gen("P-256")};
    openssl_ptr<BIO, &BIO_free> file{BIO_new_file(files.key.c_str(), "w")};
    char password[] = "secret";
    REQUIRE(write(file.get(), key.get(), EVP_aes_256_cbc(), nullptr, 0, nullptr, password) == 1);
    file.reset();
    expect_error("is encrypted");
  }
}

TEST_CASE_METHOD(tls_files, "nodes and clients check their whole chain") {
  is_node = GENERATE(true, false);
  issue_by({here, "middle", {nullptr, -7200, -60}, &ca});
  expect_error("issuer '/CN=middle' has expired");
  issue_by({here, "middle", {nullptr, day, 2 * day}, &ca});
  expect_error("issuer '/CN=middle' is not valid yet");
  issue_by({here, "middle", {is_node ? "clientAuth" : "serverAuth"}, &ca});
  expect_error("issuer '/CN=middle' fails verification");

  authority const middle{here, "middle", for_a_year, &ca};
  files = middle.sign("node");
  expect_error("contains no root certificate: add '/CN=ca'");
  files.authorities = ca.file();
  if (is_node) expect_error("'/CN=middle' is missing");
  if (!is_node) CHECK(start().empty());  // the nodes may know that issuer
  save(files.certificate, load(middle.file()) + load(files.certificate));
  expect_error("must come first");

  files = authority{here, "old", {nullptr, -7200, -60}}.sign("node");
  expect_error("root '/CN=old' has expired");
}

TEST_CASE_METHOD(tls_files, "a certificate that cannot complete a handshake is rejected") {
  is_node = GENERATE(true, false);
  ca.sign("node", {.use = "serverAuth"});
  expect_error("clientAuth");
  ca.sign("node", {.key_usage = "keyEncipherment"});
  expect_error("keyUsage=digitalSignature");
  ca.sign("node", {.curve = "secp256k1"});
  expect_error("cannot be used with TLS 1.3");
}

TEST_CASE_METHOD(tls_files, "expiry is that of the first certificate in the chain to expire") {
  contents const soon{nullptr, -60, 5 * day + 3600};
  SECTION("intermediate") { issue_by({here, "soon", soon, &ca}); }
  SECTION("root") { files = authority{here, "soon", soon}.sign("node", {node_use, -60, 99 * day}); }
  authority const unrelated{here, "unrelated", {nullptr}};
  save(files.authorities, load(unrelated.file()) + load(files.authorities));
  REQUIRE(start().empty());
  CHECK(days_left() == 5);
  running->look();
  REQUIRE(events.size() == 1);
  CHECK(events[0].ends_with("issuer '/CN=soon' expires in 5 days"));
}

TEST_CASE_METHOD(tls_files, "a failed reload is reported once and retried") {
  REQUIRE(start().empty());
  ca.sign("node", {node_use, 2, 50 * day + 3600});  // valid in two seconds
  CHECK(eventually([&] { return connect(), days_left() == 50; }));
  CHECK(events.size() <= 2);
}

TEST_CASE_METHOD(tls_files, "a forced reload always reports its result") {
  REQUIRE(start().empty());
  CHECK(running->reload_certificates());
  fs::remove(files.key);
  CHECK_FALSE(running->reload_certificates());
  CHECK_FALSE(running->reload_certificates());
  connect();
  CHECK(events.size() == 3);
}

TEST_CASE_METHOD(tls_files, "a renewal that preserves size and modification time is noticed") {
  auto const modified = fs::last_write_time(files.key);
  auto const write = [&](std::string const& path, tls const& from) {
    std::string text = load(from.certificate) + load(from.key);
    text.resize(4096, '\n');
    save(path, text);
    fs::last_write_time(path, modified);
  };
  write(here / "first", files);
  files.key = files.certificate = here / "link";
  fs::create_symlink("first", files.key);
  REQUIRE(start().empty());

  tls const next = ca.sign("next", {node_use, -60, 50 * day + 3600});
  SECTION("in place") {
    for (int i = 0; i < 300 && days_left() != 50; ++i) {  // file timestamps may be coarse
      std::this_thread::sleep_for(10ms);
      write(here / "first", next);
      connect();
    }
  }
  SECTION("by swapping a symbolic link") {
    write(here / "second", next);
    fs::remove(files.key);
    fs::create_symlink("second", files.key);
    connect();
  }
  CHECK(days_left() == 50);
}
