// SPDX-License-Identifier: BSL-1.0
// File logs and register records of earlier and later releases.
#include <fstream>
#include <span>
#include <string>
#include <variant>

#include "synod/adapters/files/detail/data_log.hpp"
#include "tests/packaging/compatibility/fixtures/single_register.hpp"
#include "tests/support/stored_fixture.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one

using namespace synod;
using namespace synod::test;

namespace {

auto recover_register(std::string const& path) {
  std::string why;
  return ::fixture::register_store::open(path, why).value().recover();
}

}  // namespace

TEST_CASE("registers of an earlier release keep their value") {
  stored_fixture const here(
      GENERATE(as<char const*>{}, "register-1", "1a226ec5-register", "32f306fa-register"));
  CHECK(recover_register(here / "without-epoch").value().record.held.index() == 1);
  CHECK(recover_register(here / "with-epoch").value().record.held.index() == 2);
  for (std::string const name : {"without-epoch", "with-epoch"}) {
    std::uint32_t const age = name == "with-epoch" ? 1 : 0;
    CHECK(::fixture::append_to_register(here / name, ", read", age) == "stored, read");
    CHECK(::fixture::append_to_register(here / name, " twice", age) == "stored, read twice");
  }
}

TEST_CASE("a register record is reported as too new only if it is intact") {
  bool const is_intact = GENERATE(true, false);
  stored_fixture const here("register-1");
  fs::path const file = here / "with-epoch/record";
  std::string bytes = file_contents(file);
  SECTION("the frame's version") { bytes[4] = 2; }
  SECTION("the record's layout") {
    char& layout =
        bytes[frame_overhead + encoded_size(life{}) + encoded_size(paxos::proposal_number{})];
    REQUIRE(layout == 2);
    layout = 3;
  }
  if (is_intact) {
    REQUIRE(seal_frame(static_cast<unsigned char>(bytes[4]), bytes.size() - frame_overhead,
                       std::as_writable_bytes(std::span{bytes})));
  }
  std::ofstream(file, std::ios::binary) << bytes;
  auto const held = recover_register(file.parent_path());
  REQUIRE_FALSE(held);
  CHECK(has(held.error().what, "too new") == is_intact);
  if (is_intact) CHECK(held.error().code == errc::bad_input);
  CHECK(file_contents(file) == bytes);
}

TEST_CASE("a file log or snapshot that is too new is reported as that") {
  stored_fixture const here("newer");
  fs::path path = here / "file-log/node-1/log";
  std::string expected = "file log format 99 is too new";
  SECTION("the log") {}
  SECTION("a log that numbers its segments differently") {
    fs::rename(path / "segment-1", path / "segment-7");
  }
  SECTION("the snapshot") {
    path = here / "file-snapshot/node-1/log";
    expected = "snapshot format 99 is too new";
  }
  auto const before = file_hashes(path);
  std::string why;
  CHECK_FALSE(adapters::open_data(path, {"fixture", {1}, 0, {}}, why));
  INFO(why);
  CHECK(has(why, expected));
  CHECK_FALSE(has(why, "damaged"));
  CHECK(file_hashes(path) == before);
}
// NOLINTEND(bugprone-chained-comparison)
