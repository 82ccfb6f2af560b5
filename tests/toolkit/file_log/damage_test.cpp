// SPDX-License-Identifier: BSL-1.0
// Files that are not as they were written: refused, with the file and the place, or nothing that
// was written is missing.
#include "tests/toolkit/file_log/simulated_disk.hpp"

using namespace synod;
using namespace synod::test;

namespace {

/// A log that has ended in order, and what it holds.
struct ended_log {
  disk_content files;
  memory_log memory;
};
ended_log end_log(std::uint64_t seed, int deeds) {
  simulated_disk disk;
  recorded_run run(disk, seed);
  run.go(deeds);
  REQUIRE(run.log->sync().code == errc::ok);
  run.log->step();  // marks the last batch
  return {disk.files, run.images.back()};
}

/// True: refused.
bool judge(ended_log const& whole, disk_content const& files, std::string* said = nullptr,
           error* what = nullptr) {
  simulated_disk disk;
  disk.files = files;
  std::string why;
  auto const log = stepped_log::open(disk, why);
  if (said != nullptr) *said = why;
  if (what != nullptr) *what = log.error();
  if (log) {
    REQUIRE(difference(whole.memory, *log) == "");
    return false;
  }
  INFO(why);
  CHECK(log.error().code == errc::corrupt);
  CHECK(disk.history.empty());  // left as it was
  return true;
}

}  // namespace

TEST_CASE("a flipped bit is refused with its file and place, or does no harm", "[O-REC]") {
  ended_log const whole = end_log(4, 40);
  splitmix64 draw(1);
  int refused = 0;
  int harmless = 0;
  for (auto const& [name, bytes] : whole.files) {
    for (std::size_t at = 0; at < bytes.size(); at += 1 + draw.below(120)) {
      disk_content changed = whole.files;
      changed[name][at] ^= static_cast<std::byte>(1 << draw.below(8));
      INFO(name << " byte " << at << " of " << bytes.size());
      std::string why;
      error what;
      if (!judge(whole, changed, &why, &what)) {
        ++harmless;
        continue;
      }
      ++refused;
      CHECK(has(why, name));
      CHECK(what.place <= at);
      CHECK(what.place + (1u << 16) > at);
    }
  }
  INFO(refused << " refused, " << harmless << " harmless");
  CHECK(refused > 200);
}

TEST_CASE("every byte of the last batches counts", "[O-REC][file_log_cuts_what_is_damaged]") {
  simulated_disk disk;
  recorded_run run(disk, 21);
  run.go(6);
  REQUIRE(run.log->sync().code == errc::ok);
  run.log->step();
  ended_log const whole{disk.files, run.images.back()};
  // What each batch wrote, but for the last one, which marks the one before.
  std::vector<disk_operation> writes;
  for (disk_operation const& o : disk.history) {
    if (o.does == disk_operation::what::write && o.name == "segment-1") writes.push_back(o);
  }
  REQUIRE(writes.size() > 4);
  writes.pop_back();
  for (std::size_t i = writes.size() - 3; i < writes.size(); ++i) {
    std::size_t length = writes[i].bytes.size();
    while (writes[i].bytes[length - 1] == std::byte{}) --length;
    for (std::size_t at = 0; at < length; at += at < 200 ? 1 : 17) {
      disk_content changed = whole.files;
      changed["segment-1"][static_cast<std::size_t>(writes[i].offset) + at] ^= std::byte{4};
      error what;
      INFO("byte " << at << " of a batch at " << writes[i].offset);
      REQUIRE(judge(whole, changed, nullptr, &what));
      CHECK(what.place == writes[i].offset);
    }
  }
}

TEST_CASE("a file that is missing, cut short or another's is noticed", "[O-REC]") {
  auto const snapshots = [](disk_content const& files) {
    return std::count_if(files.begin(), files.end(),
                         [](auto const& file) { return file.first.starts_with("snapshot-"); });
  };
  std::uint64_t seed = 8;
  ended_log whole = end_log(seed, 60);
  while (snapshots(whole.files) != 1 || !whole.memory.snapshot()) whole = end_log(++seed, 60);
  REQUIRE(whole.files.size() > 3);
  for (auto const& [name, bytes] : whole.files) {
    INFO(name);
    std::string why;
    disk_content changed = whole.files;
    changed.erase(name);
    CHECK(judge(whole, changed, &why));
    CHECK(has(why, name));
    changed = whole.files;
    changed[name].resize(bytes.size() / 2);
    (void)judge(whole, changed);
    changed = whole.files;
    std::fill(changed[name].begin() + static_cast<std::ptrdiff_t>(bytes.size() / 3),
              changed[name].begin() + static_cast<std::ptrdiff_t>(bytes.size() / 2), std::byte{});
    (void)judge(whole, changed);
  }
  disk_content changed = whole.files;
  changed["segment-1"] = end_log(seed + 1, 60).files["segment-1"];
  (void)judge(whole, changed);
}

TEST_CASE("a write that was said to be on disk, and went to another place or nowhere, is noticed",
          "[O-REC]") {
  bool const is_lost = GENERATE(false, true);
  int refused = 0;
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    simulated_disk disk;
    recorded_run run(disk, seed);
    run.go(40);
    REQUIRE(run.log->sync().code == errc::ok);
    run.log->step();
    ended_log const whole{disk.files, run.images.back()};
    std::size_t const mark = disk.history.size() - 2;
    for (std::size_t k = run.begins; k < mark; ++k) {
      if (disk.history[k].does != disk_operation::what::write || disk.history[k].offset < 8192) {
        continue;
      }
      INFO("seed " << seed << ", operation " << k << ", lost " << is_lost);
      disk_after_crash all;
      for (std::size_t i = 0; i < disk.history.size(); ++i) {
        disk_operation o = disk.history[i];
        if (i == k) o.offset -= 4096;
        if (i != k || !is_lost) all.follow(o);
      }
      splitmix64 draw(1);
      refused += judge(whole, all.content(fate::none, draw)) ? 1 : 0;
    }
  }
  CHECK(refused > 20);
}
