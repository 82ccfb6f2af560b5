// SPDX-License-Identifier: BSL-1.0
#include "apps/synodctl/sentinel.hpp"
#include <fcntl.h>
#include <unistd.h>
#include <array>
#include <csignal>
#include <string>
#include "apps/synodctl/process_tree.hpp"
#include "apps/synodctl/signal_relay.hpp"

namespace synodctl {

namespace {

// It uses only built-in commands. A trap makes `read` fail, as the end of the input does. The
// children of a killed child are adopted, and found by a later pass.
// A report to a closed socket raises SIGPIPE, so that signal is ignored during its own report. No
// trap may test an exit status: dash changes it if another trap runs in between.
static_assert(SIGPIPE == 13);
constexpr char const* script = R"sh(
exec 4>&2 2>/dev/null
on_pipe='trapped=1; trap "" PIPE; echo 13; trap "$on_pipe" PIPE'
trap "$on_pipe" PIPE
for each in $signals; do [ $each = 13 ] || trap "trapped=1; echo $each" $each; done
echo 0
while trapped=; do
  if read -r line; then echo 0; elif [ -z "$trapped" ]; then break; fi
done
trap '' $signals
read -r line <&3 && exit
idle=0 passes=0
while [ $((idle += 1)) -le 3 ] && [ $((passes += 1)) -le 1000 ]; do
  left=
  for file in /proc/[0-9]*/stat; do
    stat=
    while read -r line; do stat="$stat$line"; done <"$file"
    set -- ${stat##*) }
    [ "$2" = $$ ] || continue
    if kill -9 "${stat%% *}"; then [ "$1" = Z ] || idle=0; fi
    [ "$1" = Z ] || left="$left ${stat%% *}"
  done
done
[ -z "$left" ] || echo "synodctl: cannot stop process$left; it may run beside the next holder" >&4
)sh";

}  // namespace

void become_sentinel(int socket, int supervisor) {
  ::dup2(socket, STDIN_FILENO);
  ::dup2(socket, STDOUT_FILENO);
  ::dup2(supervisor, 3);
  ::fcntl(3, F_SETFD, 0);
  for (int const each : {SIGTSTP, SIGTTIN, SIGTTOU}) std::signal(each, SIG_IGN);
  signal_at_death_of_parent(SIGCONT);
  // In the environment, so that the command line is short and matches no search for synodctl.
  std::string program = std::string{"sentinel="} + script;
  std::string signals = "signals=";
  for (int const each : terminating_signals()) signals.append(std::to_string(each)).append(" ");
  std::array<char*, 3> const environment{program.data(), signals.data(), nullptr};
  sigset_t none;
  sigemptyset(&none);
  ::pthread_sigmask(SIG_SETMASK, &none, nullptr);
  ::execle("/bin/sh", "sh", "-c", "eval \"$sentinel\"", static_cast<char*>(nullptr),
           environment.data());
  ::_exit(127);
}

}  // namespace synodctl
