// SPDX-License-Identifier: BSL-1.0
// From one file of the log to the next: the moments that random deeds seldom meet.
#include "tests/toolkit/file_log/simulated_disk.hpp"

using namespace synod;
using namespace synod::test;

namespace {

/// A log on a disk, with entries of any size, each synced.
class plain_writer {
 public:
  explicit plain_writer(simulated_disk& disk) {
    log.emplace(open_log(disk));
    if (log->last() == log_index{}) REQUIRE(log->bootstrap(three()));
    life_ = log->recover()->life;
  }

  void write(std::size_t bytes) {
    std::vector<std::byte> const content(bytes, std::byte{0x5a});
    std::vector<std::byte> framed(framed_bytes(bytes));
    frame_entry(content, framed.data());
    log_index const at = next(log->last());
    log_batch batch;
    batch.entries = entry_run{{at, {1}}, at, entry_kind::payload};
    log->write(batch, payload{framed, 1}, {life_, ++written_});
    (void)log->sync();
  }

  std::optional<stepped_log> log;

 private:
  life life_;
  std::uint64_t written_ = 0;
};

/// The last index in what a disk holds; none: it is refused.
std::optional<log_index> last_on(disk_content const& content) {
  simulated_disk disk;
  disk.files = content;
  std::string why;
  auto const opened = stepped_log::open(disk, why);
  if (!opened) return std::nullopt;
  return opened->last();
}

/// What the disk holds when the power fails in its last write, of which a part is there.
disk_content torn(simulated_disk const& disk, std::size_t bytes) {
  std::size_t const last = last_write(disk.history);
  disk_after_crash crashed;
  for (std::size_t k = 0; k < last; ++k) crashed.follow(disk.history[k]);
  splitmix64 draw(1);
  disk_content content = crashed.content(fate::none, draw);
  disk_operation const& write = disk.history[last];
  disk_after_crash::put(content, write.name, write.offset,
                        std::span{write.bytes}.first(std::min(bytes, write.bytes.size())));
  return content;
}

constexpr std::size_t block = wal::block_bytes;

}  // namespace

TEST_CASE("a file is used again only once nothing on disk needs it",
          "[O-REC][file_log_reuses_files_too_early]") {
  for (int filled = 1; filled < 30; ++filled) {
    INFO(filled << " entries before the compaction");
    simulated_disk disk;
    plain_writer to(disk);
    for (int i = 0; i < filled; ++i) to.write(3000);
    log_index const last = to.log->last();
    to.log->compact(last);
    (void)to.log->sync();
    to.write(3 * block);
    for (std::size_t const bytes : {std::size_t{1}, block, 2 * block, 3 * block}) {
      REQUIRE(last_on(torn(disk, bytes)) >= last);
    }
  }
}

TEST_CASE("a file with what was completed cannot vanish unnoticed",
          "[O-REC][file_log_uses_untold_files]") {
  simulated_disk disk;
  plain_writer to(disk);
  std::string first_file;
  int other_files = 0;
  for (int i = 0; i < 60; ++i) {
    to.write(i % 8 < 4 ? 3000 : 20'000);  // one of these fills a file
    std::string const name = disk.history[last_write(disk.history)].name;
    if (first_file.empty()) first_file = name;
    if (name == first_file) continue;
    disk_content content = disk.files;
    content.erase(name);
    INFO("entry " << i << ", " << name);
    REQUIRE_FALSE(last_on(content));
    ++other_files;
  }
  CHECK(other_files > 20);
}

TEST_CASE("where the power failed at the beginning of a file, the log goes on in another one",
          "[O-REC][file_log_follows_a_torn_switch]") {
  constexpr std::size_t many = 40'000;  // more than a usual file holds
  for (int filled = 1; filled < 16; ++filled) {
    for (std::size_t const there : {block, 2 * block, 5 * block}) {
      INFO(filled << " entries, then " << there << " bytes of the next file");
      simulated_disk disk;
      plain_writer to(disk);
      to.write(many);
      for (int i = 0; i < 10; ++i) to.write(3000);
      to.log->compact(to.log->last());
      (void)to.log->sync();
      for (int i = 0; i < filled; ++i) to.write(3000);
      log_index const last = to.log->last();
      to.write(many);  // into the long file, a usual one being free too

      simulated_disk after;
      after.files = torn(disk, there);
      plain_writer again(after);
      REQUIRE(again.log->last() >= last);
      again.write(100);
      REQUIRE(last_on(after.files) == again.log->last());
    }
  }
}

TEST_CASE("file log: one unframed entry gives the same record as a framed one") {
  log_position const at{log_index{7}, {3}};
  for (std::size_t const size : {0u, 1u, 127u, 128u, 70'000u}) {
    std::vector<std::byte> const content(size, std::byte{0x5a});
    std::vector<std::byte> framed(framed_bytes(size));
    frame_entry(content, framed.data());
    std::vector<std::byte> expected;
    wal::record_writer{expected}.add(wal::entries_record{{at, at.index}, std::nullopt, framed});
    std::vector<std::byte> written;
    wal::record_writer{written}.add_entry(at, content);
    CHECK((written == expected));
  }
}
