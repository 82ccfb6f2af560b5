// SPDX-License-Identifier: BSL-1.0
// Whole replicas on plain files, on disks that tear and lose what was not synced.
#include "tests/support/replicas_losing_power.hpp"
#include "tests/toolkit/file_log/simulated_disk.hpp"

using namespace synod;
using namespace synod::test;

namespace {

class torn_disk {
 public:
  using log = stepped_log;

  torn_disk(std::string const&, std::uint64_t seed) : draw_(seed) {}

  log open(node_id) {
    std::string why;
    auto opened = log::open(disk_, why);
    INFO(why);
    REQUIRE(opened);
    return std::move(opened).value();
  }
  void pass(log& it) {
    if (it.has_work() && draw_.below(3) == 0) it.step();
  }
  // In the midst of a write that nobody will hear of.
  void fail(log& it) {
    std::size_t const before = disk_.history.size();
    it.step();
    std::size_t const k = before + draw_.below(disk_.history.size() - before + 1);
    disk_after_crash crashed(begin_);
    for (std::size_t i = 0; i < k; ++i) crashed.follow(disk_.history[i]);
    for (disk_operation const& o : crashed.pending()) lost_ += o.bytes.size();
    begin_ = crashed.content(all_fates[draw_.below(std::size(all_fates))], draw_);
  }
  std::uint64_t restore() {
    disk_ = {};
    disk_.files = begin_;
    return std::exchange(lost_, 0);
  }

 private:
  splitmix64 draw_;
  simulated_disk disk_;
  disk_content begin_;
  std::uint64_t lost_ = 0;
};

}  // namespace

TEST_CASE("replicas on disks that tear what was not synced lose nothing that was acknowledged",
          "[O-CDUR]") {
  check_replicas_losing_power<torn_disk>(
      {0, 0, 256 << 10});  // this log writes 4 KiB of it at a time
}
