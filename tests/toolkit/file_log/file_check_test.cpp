// SPDX-License-Identifier: BSL-1.0
// The periodic check of an open file log, run after every batch.
#include <string>
#include <utility>

#include "synod/adapters/detail/file_log_check.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/log_script.hpp"

using namespace synod;
using namespace synod::test;

TEST_CASE("the file check accepts reused segments, and detects a copy written over one") {
  scratch_directory const here;
  std::string why;
  auto files = adapters::posix_files::open(here.log(), why).value();
  auto held =
      wal::recovery<adapters::posix_files>(files, me(), {7, 64u << 10, 4096}, why).run().value();
  wal::journal<adapters::posix_files> journal(std::move(files), held, 64u << 10);
  adapters::detail::file_log_check check;
  auto const write_and_check = [&] {
    wal::queued_batch batch;
    REQUIRE((journal.write(batch, {}).code == errc::ok));
    return check.run(journal);
  };
  while (journal.header().sequence < 8) REQUIRE(write_and_check().empty());
  CHECK((journal.segments().size() < 4));

  fs::path const live = here / "log" / journal.current_file();
  fs::copy_file(live, here / "copy");
  CHECK(write_and_check().empty());
  fs::copy_file(here / "copy", live, fs::copy_options::overwrite_existing);
  CHECK(has(write_and_check(), "overwritten"));
}
