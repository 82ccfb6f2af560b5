// SPDX-License-Identifier: BSL-1.0
#include <map>
#include <string>
#include <vector>

#include "synod/machine/kv_more_commands.hpp"
#include "tests/toolkit/machine/kv_script.hpp"

using namespace synod::machine;
using namespace synod::test;

namespace {

struct scanned {
  std::uint64_t next = 0;
  std::vector<std::string> names;

  friend bool operator==(scanned const&, scanned const&) = default;
};

scanned page_of(kv const& from, std::uint64_t cursor, std::uint32_t count,
                std::string_view pattern = "*") {
  bytes out(from.max_response_bytes());
  std::size_t const size = from.query(encoded(kv_scan{cursor, count, view(pattern)}), out);
  said const response = understood(std::span{out}.first(size));
  REQUIRE(response.status == kv_status::ok);
  scanned page{static_cast<std::uint64_t>(response.number), {}};
  auto const list =
      synod::decode<std::vector<std::optional<std::span<std::byte const>>>>(view(*response.value));
  for (auto const& key : list.value()) {
    page.names.emplace_back(reinterpret_cast<char const*>(key->data()), key->size());
  }
  return page;
}

// Of every length that is hashed differently.
std::string scan_key(std::size_t n) { return std::string(n % 40, 'k') + std::to_string(n); }

constexpr kv_limits small_values{.max_value_bytes = 4096};

}  // namespace

TEST_CASE("a scan returns each key once while the table grows", "[machine][kv]") {
  store one{small_values, 1};
  std::size_t added = 0;
  while (added < 500) one.set(scan_key(added++), "");
  std::map<std::string, int> seen;
  scanned page;
  do {
    page = page_of(one.machine, page.next, 20);
    CHECK(page.names.size() <= 20);
    for (auto const& name : page.names) CHECK(++seen[name] == 1);
    if (!page.names.empty()) one.remove({page.names.back()});
    for (int i = 0; i < 40; ++i) one.set(scan_key(added++), "");
  } while (page.next != 0);
  for (std::size_t n = 0; n < 500; ++n) CHECK(seen.contains(scan_key(n)));
}

TEST_CASE("scan pages depend on neither the seed nor the table's history", "[machine][kv]") {
  store shrunk{small_values, 1};
  for (std::size_t n = 0; n < 3000; ++n) shrunk.set(scan_key(n), "");
  for (std::size_t n = 300; n < 3000; ++n) shrunk.remove({scan_key(n)});
  bytes saved;
  shrunk.machine.save(saved);
  kv const restored = kv::make(small_values, 2)->restored(saved).value();
  for (std::uint32_t const count : {0u, 7u, 100'000u}) {  // the last is limited by bytes
    std::size_t total = 0;
    std::uint64_t cursor = 0;
    do {
      scanned const page = page_of(shrunk.machine, cursor, count);
      REQUIRE(page == page_of(restored, cursor, count));
      total += page.names.size();
      cursor = page.next;
    } while (cursor != 0);
    CHECK(total == 300);
  }
}

TEST_CASE("a scan that matches nothing still stops after a page", "[machine][kv]") {
  store one;
  CHECK(page_of(one.machine, 0, 10) == scanned{});
  for (std::size_t n = 0; n < 100; ++n) one.set(scan_key(n), "");
  CHECK(page_of(one.machine, 0, 10, "x*") == scanned{page_of(one.machine, 0, 10).next, {}});
  CHECK(page_of(one.machine, 0, 1000, std::string(8000, 'x')).next != 0);
}

TEST_CASE("a scan is rejected in the log and when malformed", "[machine][kv]") {
  store one;
  CHECK(one.tell(kv_scan{}).status == kv_status::bad_command);
  bytes query = encoded(kv_scan{});
  bytes out(64);
  for (std::size_t const size : {query.size() + 1, query.size() - 1}) {
    query.resize(size);
    CHECK(understood(std::span{out}.first(one.machine.query(query, out))).status ==
          kv_status::bad_command);
  }
}

TEST_CASE("scan positions are the same in every release", "[machine][kv]") {
  using synod::machine::detail::scan_position;
  CHECK(scan_position(view("a")) == 0x18'fd60'1cd8'c656u);
  CHECK(scan_position(view("session:42")) == 0x09'3fad'e9ee'f6e4u);
  CHECK(scan_position(view("session:0123456789abcdef")) == 0x00'dab6'c36c'98a0u);
}
