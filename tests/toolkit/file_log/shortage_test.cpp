// SPDX-License-Identifier: BSL-1.0
// A file log in a process that has run out of descriptors or threads.
#include <algorithm>
#include <chrono>
#include <string>
#include <thread>
#include <vector>

#include "tests/support/catch.hpp"
#include "tests/support/descriptor_limit.hpp"
#include "tests/support/without_threads.hpp"
#include "tests/toolkit/file_log/script.hpp"

using namespace synod;
using namespace synod::test;

namespace {

struct starved_log {
  starved_log() {
    REQUIRE(log.bootstrap(three()));
    last_write = {log.recover()->life, 0};
  }
  void append(std::size_t bytes) {
    std::vector<std::byte> entry(framed_bytes(bytes));
    frame_entry(random_bytes(draw, bytes), entry.data());
    log_batch batch;
    batch.entries = entry_run{{next(log.last()), {1}}, next(log.last()), entry_kind::payload};
    ++last_write.sequence;
    log.write(batch, payload{entry, 1}, last_write);
  }
  void take_all_descriptors() {
    while (taken.emplace_back(::dup(STDERR_FILENO))) continue;
  }

  scratch_directory here;
  file_log log = open_log(here.log());
  splitmix64 draw{1};
  write_id last_write;
  std::vector<adapters::owned_descriptor> taken;
};

}  // namespace

TEST_CASE_METHOD(starved_log, "snapshots are written and read without a free descriptor") {
  descriptor_limit const limit{256};
  for (int round = 0; round < 8; ++round) {  // more than there are spares
    take_all_descriptors();
    append(10);
    auto const state = framed_snapshot(draw, 1000);
    log_position const at{log.last(), {1}};
    log.keep_snapshot({at, three(), state.size()}, state);
    settle_on_disk(log);
    take_all_descriptors();
    auto const stored =
        log.read_snapshot({at, 0, static_cast<std::uint32_t>(state.size()), state.size()});
    REQUIRE((stored && std::ranges::equal(*stored, state)));
  }
}

TEST_CASE_METHOD(starved_log, "a write that needs a new segment waits for a descriptor") {
  {
    descriptor_limit const none{0};
    append(200'000);
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
    CHECK_FALSE(log.poll({}));
    CHECK_FALSE(log.failure());
  }
  CHECK((log.sync().code == errc::ok));
  CHECK(log.poll({}));
}

TEST_CASE("the wait for a descriptor ends with the system's error") {
  adapters::detail::file_opener opener{::open("/", O_RDONLY | O_CLOEXEC)};
  descriptor_limit const none{0};
  int const opened = opener.open(".", O_RDONLY, 30);
  int const cause = errno;
  CHECK((opened == -1));
  CHECK((cause == EMFILE));
}

#if defined(__GLIBC__)
TEST_CASE_METHOD(starved_log, "a log grows when no thread can start") {
  without_threads const refused;
  for (int i = 0; i < 10; ++i) {
    append(30'000);
    REQUIRE((log.sync().code == errc::ok));
  }
  CHECK(fs::exists(here / "log/segment-5"));
}
#endif
