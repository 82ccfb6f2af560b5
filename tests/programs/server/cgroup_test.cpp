// SPDX-License-Identifier: BSL-1.0
// The memory limit of a process, read from a fake root directory.
#include <cstdint>
#include <filesystem>
#include <fstream>

#include "apps/daemon/memory.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/log_script.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace {

TEST_CASE("cgroup: the lowest memory limit of a group and its ancestors applies", "[server]") {
  synod::test::scratch_directory const root;
  auto const write = [&](char const* file, char const* text) {
    std::filesystem::create_directories((root / file).parent_path());
    std::ofstream{root / file} << text << '\n';
  };
  auto const limit = [&] { return synod_daemon::cgroup_memory_limit(root / ""); };
  CHECK(limit() == UINT64_MAX);

  SECTION("version 2") {
    write("proc/self/cgroup", "0::/pods/one");
    write("sys/fs/cgroup/pods/one/memory.max", "max");
    write("sys/fs/cgroup/pods/other/memory.max", "1");
    CHECK(limit() == UINT64_MAX);
    write("sys/fs/cgroup/pods/memory.max", "5000");
    write("sys/fs/cgroup/memory.max", "9000");
    CHECK(limit() == 5000);
    write("sys/fs/cgroup/pods/one/memory.max", "3000");
    CHECK(limit() == 3000);
    write("sys/fs/cgroup/pods/memory.high", "2000");
    CHECK(limit() == 2000);
  }
  SECTION("version 1") {
    write("proc/self/cgroup", "5:cpu,cpuacct:/other\n4:memory:/one\n0::/");
    write("sys/fs/cgroup/memory/other/memory.limit_in_bytes", "1");
    write("sys/fs/cgroup/memory/one/memory.limit_in_bytes", "8000000000");
    CHECK(limit() == 8'000'000'000);
  }
  SECTION("version 1, mounted together with another controller") {
    write("proc/self/cgroup", "4:cpu,memory:/one");
    write("sys/fs/cgroup/cpu,memory/one/memory.limit_in_bytes", "6000");
    CHECK(limit() == 6000);
  }
  SECTION("a container that sees its own group as the root") {
    write("proc/self/cgroup", GENERATE(as<char const*>{}, "0::/", "0::/hidden/one"));
    write("sys/fs/cgroup/memory.max", "7000");
    CHECK(limit() == 7000);
  }
}

}  // namespace
// NOLINTEND(bugprone-chained-comparison)
