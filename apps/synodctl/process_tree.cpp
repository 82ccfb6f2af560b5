// SPDX-License-Identifier: BSL-1.0
#include "apps/synodctl/process_tree.hpp"
#include <sys/wait.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/prctl.h>
#endif
#include <algorithm>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <map>
#include <optional>
#include <sstream>
#include <system_error>
#include <thread>

namespace synodctl {

namespace {

struct process {
  pid_t id = 0;
  pid_t parent = 0;
  std::string name;
  bool runs = false;
};

std::optional<process> read_process(std::string const& id) {
  std::ifstream file{"/proc/" + id + "/stat"};
  process found;
  std::string rest;  // " (NAME) STATE PARENT", 15 other fields, "THREADS ..."
  if (!(file >> found.id) || std::to_string(found.id) != id || !std::getline(file, rest, '\0'))
    return {};
  std::size_t const name_end = rest.rfind(')');
  if (name_end == std::string::npos) return {};
  found.name = rest.substr(2, name_end - 2);
  std::istringstream fields{rest.substr(name_end + 1)};
  char state = 0;
  fields >> state >> found.parent;
  std::string skipped;
  for (int each = 0; each < 15; ++each) fields >> skipped;
  int threads = 0;
  if (!(fields >> threads)) return {};
  found.runs = (state != 'Z' && state != 'X') || threads > 1;
  return found;
}

/// With `hidepid`, /proc lacks a set-ID process, although it may be signalled.
bool is_hidden(pid_t id) { return !read_process(std::to_string(id)) && ::getpgid(id) >= 0; }

std::vector<pid_t> hidden_children(pid_t parent) {
  std::vector<pid_t> hidden;
  std::error_code missing;
  for (std::filesystem::directory_iterator at{"/proc/" + std::to_string(parent) + "/task", missing},
       end;
       at != end; at.increment(missing)) {
    std::ifstream children{at->path() / "children"};
    for (pid_t each = 0; children >> each;) {
      if (is_hidden(each)) hidden.push_back(each);
    }
  }
  return hidden;
}

}  // namespace

void adopt_orphans() {
#ifdef __linux__
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
#endif
}

void signal_at_death_of_parent([[maybe_unused]] int number) {
#ifdef __linux__
  ::prctl(PR_SET_PDEATHSIG, number);
#endif
}

process_tree::process_tree() {
  adopt_orphans();
  siginfo_t unused{};
  bool const has_children = ::waitid(P_ALL, 0, &unused, WEXITED | WNOHANG | WNOWAIT) == 0;
  if (has_children) foreign_ = members();
}

std::vector<pid_t> process_tree::members() const {
  std::multimap<pid_t, process> children;
  std::error_code missing;
  for (std::filesystem::directory_iterator at{"/proc", missing}, end; at != end;
       at.increment(missing)) {
    auto const found = read_process(at->path().filename());
    if (found && std::ranges::count(foreign_, found->id) == 0)
      children.emplace(found->parent, *found);
  }
  std::vector<pid_t> all;
  std::vector<pid_t> parents{::getpid()};
  auto const add_hidden = [&](pid_t id) {
    if (std::ranges::count(all, id) != 0 || std::ranges::count(foreign_, id) != 0) return;
    all.push_back(id);
    parents.push_back(id);
  };
  if (command != 0 && is_hidden(command)) add_hidden(command);
  while (!parents.empty()) {
    pid_t const parent = parents.back();
    auto const next = children.extract(parent);
    if (!next) {
      parents.pop_back();
      std::ranges::for_each(hidden_children(parent), add_hidden);
      continue;
    }
    if (next.mapped().runs) all.push_back(next.mapped().id);
    parents.push_back(next.mapped().id);
  }
  return all;
}

std::vector<pid_t> process_tree::kill() {
  using std::chrono::steady_clock;
  // A process that waits for a device may take any time to die.
  auto const limit = steady_clock::now() + std::chrono::seconds(10);
  std::vector<pid_t> left;
  // One pass can miss a process that forks or changes its parent meanwhile.
  for (int idle_passes = 0; idle_passes < 3 && steady_clock::now() < limit; ++idle_passes) {
    left = members();
    for (pid_t const each : left) {
      if (::kill(each, SIGKILL) == 0) idle_passes = -1;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
    for (pid_t ended = 0; (ended = ::waitpid(-1, nullptr, WNOHANG)) > 0;) {
      if (ended == command) command = 0;
    }
  }
  return left;
}

bool is_daemon(pid_t id, pid_t session) {
  auto const is_given_up = [id](char const* stream) {
    std::error_code unreadable;
    auto const target =
        std::filesystem::read_symlink("/proc/" + std::to_string(id) + "/fd/" + stream, unreadable);
    return unreadable || target == "/dev/null";
  };
  pid_t const own = ::getsid(id);
  return own >= 0 && own != session && !is_hidden(id) && is_given_up("0") && is_given_up("1") &&
         is_given_up("2");
}

std::string describe(std::vector<pid_t> const& processes) {
  constexpr std::size_t most = 5;
  std::string text;
  for (std::size_t at = 0; at < std::min(processes.size(), most); ++at) {
    std::string const id = std::to_string(processes[at]);
    text.append(at == 0 ? "process " : ", process ").append(id);
    if (auto const found = read_process(id)) text.append(" (").append(found->name).append(")");
  }
  if (processes.size() > most) text.append(", and others");
  return processes.empty() ? "a process that is hidden from this user" : text;
}

}  // namespace synodctl
