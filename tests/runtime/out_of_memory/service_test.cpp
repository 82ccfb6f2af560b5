// SPDX-License-Identifier: BSL-1.0
// A whole node with its snapshots, a backup and a restore, while allocations fail.
#include <string>

#include "synod/adapters/files/restore.hpp"
#include "synod/service.hpp"
#include "tests/runtime/out_of_memory/sweep.hpp"
#include "tests/support/free_port.hpp"

namespace synod::test::out_of_memory {
namespace {

struct add_line {
  std::string text;
};
struct count_lines {};
struct journal {
  using calls = synod::calls<add_line, count_lines>;
  std::vector<std::string> lines;

  void apply(add_line const& call) { lines.push_back(call.text); }
  int query(count_lines const&) const { return static_cast<int>(lines.size()); }
};

constexpr int all_lines = 6;

service_options options_in(std::string const& directory) {
  static std::string const peers = "1=127.0.0.1:" + std::to_string(free_port());
  return {.id = 1, .peers = peers, .data = directory, .snapshot_entries = 4, .events = nullptr};
}
/// Negative if the node does not start.
int lines_in(std::string const& directory, std::string& why) {
  try {
    return service<journal>{options_in(directory)}.call(count_lines{}).value();
  } catch (service_error const& failure) {
    why = failure.what();
    return -1;
  }
}

void write_and_back_up(scratch_directory const& here) {
  service<journal> node{options_in(here.log())};
  for (int line = 1; line <= all_lines; ++line) {
    if (!node.call(add_line{std::string(3000, 'x')})) return;
    current->acknowledged = line;
  }
  node.backup(here / "backup");
}
void restore(scratch_directory const& here) {
  restore_backup(here / "backup", options_in(here / "new"));
}

workload const serving{[](scratch_directory const& here, std::function<void()> const& arm) {
                         arm();
                         write_and_back_up(here);
                       },
                       [](scratch_directory const& here, int acknowledged) -> std::string {
                         std::string why = "it has another number of lines";
                         int const lines = lines_in(here.log(), why);
                         if (lines != acknowledged && lines != acknowledged + 1) return why;
                         if (!fs::exists(here / "backup")) return {};
                         restore(here);
                         return lines_in(here / "new", why) == all_lines ? ""
                                                                         : "the backup: " + why;
                       }};

/// An unfinished restore leaves an empty directory, or one that says so.
workload const restoring{
    [](scratch_directory const& here, std::function<void()> const& arm) {
      write_and_back_up(here);
      current->acknowledged = 0;
      arm();
      restore(here);
      current->acknowledged = 1;
    },
    [](scratch_directory const& here, int acknowledged) -> std::string {
      std::string why = "it has another number of lines";
      int const lines = lines_in(here / "new", why);
      bool const is_unfinished = lines == 0 || (lines < 0 && has(why, "restore"));
      return lines == all_lines || (acknowledged == 0 && is_unfinished) ? "" : why;
    }};

}  // namespace

TEST_CASE("a node restarts with all that it has acknowledged, and a backup is whole or absent") {
  (void)options_in("");
  CHECK(sweep(serving, 23) > 400);
  CHECK(sweep(restoring, 11) > 50);
}

TEST_CASE("a node, a backup and a restore survive the failure of each allocation", "[.long]") {
  (void)options_in("");
  CHECK(sweep(serving) > 400);
  CHECK(sweep(restoring) > 50);
}

}  // namespace synod::test::out_of_memory
