// SPDX-License-Identifier: BSL-1.0
// One record in a plain file.
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include "synod/adapters/files/file_record.hpp"
#include "synod/paxos/acceptor.hpp"
#include "tests/support/log_script.hpp"

using namespace synod;
using namespace synod::test;

namespace {

using stored = paxos::acceptor<std::string>;
using store = adapters::file_record<stored>;
static_assert(record_store<store, stored> && fallible_store<store>);

store open(std::string const& path) {
  std::string why;
  auto made = store::open(path, why);
  INFO(why);
  REQUIRE(made);
  return std::move(made).value();
}
stored const some{{3, {1}, {1}}, paxos::proposal<std::string>{{2, {2}, {1}}, "a value"}};

}  // namespace

TEST_CASE("a record is there again, and lives are counted") {
  scratch_directory here;
  for (std::uint64_t life = 1; life <= 3; ++life) {
    store disk = open(here.log());
    auto const held = disk.recover();
    REQUIRE(held);
    CHECK(held->life.value == life);
    CHECK(held->record == (life == 1 ? stored{} : some));
    disk.write(some, {}, {held->life, 1});
    CHECK(disk.poll({})->id() == write_id{held->life, 1});
    CHECK_FALSE(disk.poll({}));
    CHECK_FALSE(disk.failure());
    std::string why;
    CHECK(store::open(here.log(), why).error().code == errc::duplicate);
  }
}

TEST_CASE("a damaged record is an error at every byte, a half-written next one is not") {
  scratch_directory here;
  {
    store disk = open(here.log());
    disk.write(some, {}, {disk.recover()->life, 1});
  }
  std::string const file = here.log() + "/record";
  std::ifstream in(file, std::ios::binary);
  std::string const whole{std::istreambuf_iterator<char>(in), {}};
  for (std::size_t i = 0; i < whole.size(); ++i) {
    std::string damaged = whole;
    damaged[i] = static_cast<char>(damaged[i] ^ 4);
    std::ofstream(file, std::ios::binary) << damaged;
    CHECK_FALSE(open(here.log()).recover());
    std::ofstream(file, std::ios::binary) << whole.substr(0, i);
    CHECK_FALSE(open(here.log()).recover());
  }
  std::ofstream(file, std::ios::binary) << whole;
  std::ofstream(file + ".new", std::ios::binary) << whole.substr(0, 7);
  CHECK(open(here.log()).recover()->record == some);
}

TEST_CASE("a record that cannot be written is not reported as written") {
  scratch_directory here;
  store disk = open(here.log());
  life const in_life = disk.recover()->life;
  std::filesystem::create_directory(here.log() + "/record.new");  // in its way
  disk.write(some, {}, {in_life, 1});
  disk.write(some, {}, {in_life, 2});
  CHECK_FALSE(disk.poll({}));
  REQUIRE(disk.failure());
  CHECK(disk.failure()->which == write_id{in_life, 1});
}
