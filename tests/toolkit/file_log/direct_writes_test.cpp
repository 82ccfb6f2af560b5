// SPDX-License-Identifier: BSL-1.0
// Writes around the system's memory, which the log's thread makes where it can.
#include <fcntl.h>
#include <sys/resource.h>

#include <csignal>

#include "tests/toolkit/file_log/script.hpp"

using namespace synod;
using namespace synod::test;

TEST_CASE("a write of which the system took a part has failed", "[file_log_takes_part_for_all]") {
  scratch_directory here;
  file_log log = open_log(here.log());
  REQUIRE(log.bootstrap(three()));
  life const in_life = log.recover()->life;  // two batches behind the header, of a block each
  auto const before = std::signal(SIGXFSZ, SIG_IGN);
  rlimit all{};
  ::getrlimit(RLIMIT_FSIZE, &all);
  rlimit const less{4 * 4096, all.rlim_max};
  REQUIRE(::setrlimit(RLIMIT_FSIZE, &less) == 0);
  std::vector<std::byte> entry(framed_bytes(8000));  // of two blocks, or three
  frame_entry(std::vector<std::byte>(8000), entry.data());
  log_batch batch;
  batch.entries = entry_run{{next(log.last()), {1}}, next(log.last()), entry_kind::payload};
  log.write(batch, payload{entry, 1}, {in_life, 1});
  error const synced = log.sync();
  ::setrlimit(RLIMIT_FSIZE, &all);
  std::signal(SIGXFSZ, before);
  CHECK(synced.code == errc::write_failed);
  CHECK_FALSE(log.poll({}));
  REQUIRE(log.failure());
  CHECK(log.failure()->which == write_id{in_life, 1});
  CHECK(has(log.last_error(), "segment-1: "));
}

// That the disk has it cannot be seen from here; that the system was asked to wait for it can.
TEST_CASE("direct writes are synced ones", "[file_log_writes_past_the_sync]") {
  scratch_directory here;
  std::string why;
  auto const files = adapters::posix_files::open(here.log(), why);
  REQUIRE(files);
  REQUIRE(files->create("some", 4096));
  auto const direct = files->open_direct("some");
  if (!direct) return;  // not on this file system
  CHECK((::fcntl(direct->get(), F_GETFL) & O_DSYNC) != 0);
}
