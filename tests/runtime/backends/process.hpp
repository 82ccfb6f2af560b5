// SPDX-License-Identifier: BSL-1.0
// Child processes and scratch directories that do not outlive a test.
#pragma once

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>
#if defined(__linux__)
#include <sys/prctl.h>
#endif

#include <chrono>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "synod/adapters/detail/posix.hpp"

namespace synod::test {

using arguments = std::vector<std::string>;

inline std::string from_environment(char const* variable, char const* otherwise = "") {
  char const* const value = std::getenv(variable);
  return value != nullptr ? value : otherwise;
}

class temporary_directory {
 public:
  temporary_directory() : path_(std::filesystem::temp_directory_path() / "synod-backend-XXXXXX") {
    if (mkdtemp(path_.data()) == nullptr) throw std::runtime_error("cannot create " + path_);
  }
  temporary_directory(temporary_directory const&) = delete;
  temporary_directory& operator=(temporary_directory const&) = delete;
  ~temporary_directory() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }
  std::string const& path() const { return path_; }

 private:
  std::string path_;
};

/// Runs in a temporary directory, which it keeps across restarts. Start it from the main thread: on
/// Linux it dies with the thread that started it.
class child_process {
 public:
  explicit child_process(arguments command) : command_(std::move(command)) { start(); }
  ~child_process() { kill(); }

  void start() {
    if (is_running()) return;
    std::vector<char*> words;
    words.reserve(command_.size() + 1);
    for (std::string& each : command_) words.push_back(each.data());
    words.push_back(nullptr);
    pid_t const child = fork();
    if (child < 0) throw std::runtime_error("cannot fork");
    if (child == 0) execute(words.data());
    id_ = child;
  }
  void kill() {
    send(SIGKILL);
    if (id_ != 0) waitpid(std::exchange(id_, 0), nullptr, 0);
  }
  void freeze() const { send(SIGSTOP); }
  void thaw() const { send(SIGCONT); }
  void interrupt() const { send(SIGINT); }
  void terminate() const { send(SIGTERM); }
  bool is_running() {
    if (id_ != 0 && waitpid(id_, nullptr, WNOHANG) != 0) id_ = 0;
    return id_ != 0;
  }
  std::string const& program() const { return command_.front(); }
  std::string const& directory() const { return home_.path(); }
  /// Standard output and standard error so far.
  std::string output() const {
    std::ostringstream text;
    text << std::ifstream(home_.path() + "/output").rdbuf();
    return text.str();
  }
  bool has_printed(std::string const& text) const {
    return output().find(text) != std::string::npos;
  }

 private:
  void send(int number) const {
    if (id_ != 0) ::kill(id_, number);
  }
  [[noreturn]] void execute(char* const* words) const {
#if defined(__linux__)
    prctl(PR_SET_PDEATHSIG, SIGKILL);
#endif
    if (chdir(home_.path().c_str()) != 0) std::_Exit(127);
    int const log = open("output", O_WRONLY | O_CREAT | O_APPEND, 0600);
    dup2(log, STDOUT_FILENO);
    dup2(log, STDERR_FILENO);
    adapters::detail::close_other_descriptors(-1);
    execvp(words[0], words);
    std::_Exit(127);
  }

  temporary_directory home_;
  arguments command_;
  pid_t id_ = 0;
};

/// Runs a program to its end, and returns its output.
inline std::string output_of(arguments command) {
  child_process tool{std::move(command)};
  while (tool.is_running()) std::this_thread::sleep_for(std::chrono::milliseconds(2));
  return tool.output();
}

}  // namespace synod::test
