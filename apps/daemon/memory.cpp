// SPDX-License-Identifier: BSL-1.0
#include "apps/daemon/memory.hpp"

#include <algorithm>
#include <fstream>
#include <string>

#include <sys/resource.h>
#if defined(__GLIBC__)
#include <malloc.h>
#endif

#include "synod/runtime/node/memory_plan.hpp"

namespace synod_daemon {

std::uint64_t cgroup_memory_limit(std::filesystem::path const& root) {
  std::uint64_t lowest = UINT64_MAX;
  std::ifstream groups{root / "proc/self/cgroup"};
  for (std::string id, kinds, name; std::getline(groups, id, ':') &&
                                    std::getline(groups, kinds, ':') &&
                                    std::getline(groups, name);) {
    if (!kinds.empty() && ("," + kinds + ",").find(",memory,") == std::string::npos) continue;
    for (auto group = std::filesystem::path{name}.relative_path();; group = group.parent_path()) {
      for (char const* const limit : {"memory.max", "memory.high", "memory.limit_in_bytes"}) {
        std::ifstream file{root / "sys/fs/cgroup" / kinds / group / limit};
        if (std::uint64_t bytes = 0; file >> bytes) lowest = std::min(lowest, bytes);
      }
      if (group.empty()) break;
    }
  }
  return lowest;
}

void prepare_memory(node_options const& options, event_log& out) {
  using plan = synod::runtime::memory_plan;
#if defined(__GLIBC__)
  // A snapshot is loaded in another thread, which must reuse the memory of the earlier states.
  if (options.memory_mib != 0) ::mallopt(M_ARENA_MAX, 1);
#endif
  std::uint64_t const quota_mib = options.quota_mib != 0 ? options.quota_mib : 1024;
  std::uint64_t const needed =
      options.memory_mib != 0
          ? options.memory_mib
          : plan::needed_mib(plan::state, quota_mib * plan::mib) + options.client_memory_mib;
  auto const check = [&](char const* what, std::uint64_t bytes) {
    if (bytes / plan::mib >= needed) return;
    out.warn(text_of(what, " allows ", bytes / plan::mib, " MiB, but these settings may need ",
                     needed, " MiB; raise the limit, or give it as --memory-mib"));
  };
  check("the cgroup", cgroup_memory_limit());
  if (rlimit data{}; ::getrlimit(RLIMIT_DATA, &data) == 0) check("ulimit -d", data.rlim_cur);
  if (rlimit all{}; ::getrlimit(RLIMIT_AS, &all) == 0) check("ulimit -v", all.rlim_cur);
}

}  // namespace synod_daemon
