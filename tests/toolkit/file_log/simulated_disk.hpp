// SPDX-License-Identifier: BSL-1.0
// A log on simulated files that goes step by step.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/support/log_script.hpp"
#include "tests/toolkit/file_log/simulated_files.hpp"

namespace synod::test {

class stepped_log : public basic_file_log<stepped_writer> {
 public:
  static result<stepped_log> open(simulated_disk& disk, std::string& why) {
    memory_files files{disk};
    wal::recovery_options const how{7, test_segment_bytes, 4096};
    log_identity const who = me();
    auto held = wal::recovery<memory_files>(files, who, how, why).run();
    if (!held) return held.error();
    return stepped_log(files, std::move(held).value());
  }

  /// Brings the next batch to disk; an empty one, where nothing waits.
  void step() { writer().step(); }
  bool has_work() const noexcept { return writer().has_work(); }

 private:
  stepped_log(memory_files files, wal::recovered_directory<memory_files>&& held)
      : basic_file_log(stepped_writer(wal::journal<memory_files>(files, held, test_segment_bytes)),
                       std::move(held), 4096) {}
};

inline stepped_log open_log(simulated_disk& disk) {
  std::string why;
  auto opened = stepped_log::open(disk, why);
  INFO(why);
  REQUIRE(opened);
  return std::move(opened).value();
}

/// Deeds on a log and on one in memory, whose state after each of them is kept.
class recorded_run {
 public:
  /// Begins with what `begin` holds, where it is no empty disk.
  recorded_run(simulated_disk& disk, std::uint64_t seed, memory_log const* begin = nullptr)
      : disk_(disk), next_(seed), draw_(~seed) {
    log.emplace(open_log(disk));
    memory_log memory{duration{}, 4096};
    if (begin != nullptr) {
      memory = *begin;
    } else {
      REQUIRE(log->bootstrap(three()));
      REQUIRE(memory.bootstrap(three()));
    }
    in_life_ = log->recover()->life;
    REQUIRE(memory.recover());
    images.push_back(memory);
    begins = disk.history.size();
    disk.completed = 0;
  }

  void go(int deeds) {
    for (int i = 0; i < deeds; ++i) {
      memory_log memory = images.back();
      deed const d = next_.next(memory);
      int const number = static_cast<int>(images.size());
      if (d.does == deed::what::write) deed_of_.push_back(number);
      write_id const id{in_life_, deed_of_.size() - 1};
      carry_out(d, memory, {memory_life(), deed_of_.size() - 1});
      carry_out(d, *log, id);
      images.push_back(memory);
      // An own snapshot shows when it is on disk: so that this is the effect of a number of deeds.
      if (d.does == deed::what::keep) {
        if (log->sync().code == errc::ok) disk_.completed = number;
      } else if (draw_.below(3) != 0) {
        log->step();
      }
      while (auto const done = log->poll({})) {
        disk_.completed = std::max(disk_.completed, deed_of_[done->id().sequence]);
      }
    }
  }

  /// After how many deeds, at least `completed`, memory held what this log does; -1: never.
  template <class Log>
  int deeds_in(Log const& held, int completed) const {
    for (std::size_t i = static_cast<std::size_t>(completed); i < images.size(); ++i) {
      if (difference(images[i], held) == "") return static_cast<int>(i);
    }
    return -1;
  }

  std::optional<stepped_log> log;
  std::vector<memory_log> images;
  std::size_t begins = 0;  // the place in the history from which on deeds are written

 private:
  life memory_life() const { return in_life_; }

  simulated_disk& disk_;
  script next_;
  splitmix64 draw_;
  std::vector<int> deed_of_{0};  // of each write
  life in_life_;
};

}  // namespace synod::test
