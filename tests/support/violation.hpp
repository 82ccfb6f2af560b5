// SPDX-License-Identifier: BSL-1.0
// Contract violations, watched from outside: they end the process that commits one.
#pragma once

#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <cstring>
#include <string>

#include "synod/base/detail/contract.hpp"

namespace synod::test {

/// What a child process that does this writes to its standard error, and how it ended.
template <class Act>
std::string printed_by(Act&& act, int& status) {
  int ends[2];
  if (pipe(ends) != 0) return "no pipe";
  pid_t const child = fork();
  if (child == 0) {
    dup2(ends[1], STDERR_FILENO);
    act();
    std::_Exit(0);
  }
  ::close(ends[1]);
  std::string said;
  char part[256];
  for (ssize_t n; (n = read(ends[0], part, sizeof part)) > 0;) {
    said.append(part, static_cast<std::size_t>(n));
  }
  ::close(ends[0]);
  waitpid(child, &status, 0);
  return said;
}
template <class Act>
std::string printed_by(Act&& act) {
  int status = 0;
  return printed_by(act, status);
}

/// What the contract handler is told when a child process does this; empty where it is told
/// nothing.
template <class Misuse>
std::string violation_of(Misuse&& misuse) {
  int status = 0;
  auto const what = printed_by(
      [&] {
        set_contract_handler([](contract_violation const& v) {
          auto const length = std::strlen(v.error.what);
          std::_Exit(write(STDERR_FILENO, v.error.what, length) < 0 ? 2 : 1);
        });
        misuse();
      },
      status);
  bool const ended_well = WIFEXITED(status) && WEXITSTATUS(status) == (what.empty() ? 0 : 1);
  return ended_well ? what : "it crashed: " + what;
}

}  // namespace synod::test
