// SPDX-License-Identifier: BSL-1.0
// The code of docs/log-stores.md.
#include <cstdio>
#include <filesystem>
#include <functional>
#include <semaphore>
#include <span>
#include <string>
#include <vector>

#include "synod/adapters/files/file_log.hpp"

namespace {

// begin open
using synod::adapters::file_log;

synod::result<file_log> open_log(std::string const& directory,
                                 std::function<void()> wake_the_loop) {
  synod::adapters::file_log_options options;
  options.on_progress = std::move(wake_the_loop);
  std::string why;
  auto log = file_log::open(directory, {"cluster-of-three", {1}}, options, why);
  if (!log) std::fprintf(stderr, "%s\n", why.c_str());
  return log;
}
// end open

// A replica does this; here it is done by hand.
bool append_one(file_log& log, std::counting_semaphore<>& progress) {
  auto const held = log.recover();
  if (!held) return false;
  std::vector<std::byte> entry(synod::framed_bytes(3));
  synod::frame_entry(std::as_bytes(std::span("pay", 3)), entry.data());
  synod::log_batch batch;
  batch.hard = {{1}};
  batch.entries =
      synod::entry_run{{next(log.last()), {1}}, next(log.last()), synod::entry_kind::payload};
  // begin write
  log.write(batch, {entry, 1}, {held->life, 1});  // at once to be read; on disk a little later
  while (!log.poll({})) {                         // one completion a call
    if (log.failure()) {
      std::fprintf(stderr, "%s\n", log.last_error().c_str());
      return false;
    }
    progress.acquire();  // a loop would do other things until on_progress wakes it
  }
  // end write
  return true;
}

}  // namespace

int main(int count, char** words) {
  std::string const directory =
      count > 1 ? words[1] : std::filesystem::temp_directory_path() / "synod-docs-file-log";
  std::filesystem::remove_all(directory);
  std::counting_semaphore<> progress{0};
  for (int start = 0; start < 2; ++start) {
    auto log = open_log(directory, [&] { progress.release(); });
    if (!log) return 1;
    synod::membership founders;
    for (std::uint64_t n = 1; n <= 3; ++n) founders.add_voter({n});
    if (start == 0 && !log->bootstrap(founders)) return 1;  // once, on every founding node alike
    if (!append_one(*log, progress)) return 1;
    std::printf("start %d: the log ends at %llu\n", start + 1,
                static_cast<unsigned long long>(log->last().value));
    if (log->last().value != 2u + static_cast<unsigned>(start)) return 1;
  }
  if (count == 1) std::filesystem::remove_all(directory);
  return 0;
}
