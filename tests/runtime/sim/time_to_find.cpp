// SPDX-License-Identifier: BSL-1.0
// The mean CPU time until the simulator finds a wrong rule of Raft or of single-decree Paxos: the
// time of many seeds, divided by the number that fail. To compare two commits, compile this file
// against each (docs/simulation.md).
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <string>

#include "tests/runtime/sim/protocols.hpp"

namespace {

struct counts {
  unsigned long seeds = 0;
  unsigned long failed = 0;
  double seconds = 0;
};

// In child processes, since a wrong rule may end one: that seed has failed, too.
template <class Model>
void measure(std::string const& rule, double seconds, counts& all) {
  static Model model;
  static synod::sim<Model> simulator{model};
  std::size_t const colon = rule.find(':');
  synod::mutant::chosen = synod::mutant::id(rule.substr(0, colon).c_str());
  synod::sim_setup setup;
  if (colon != std::string::npos) setup.only_oracle = &rule[colon + 1];
  auto const goes_on = [&] { return all.seconds < seconds && all.failed < 200; };
  for (all = {}; goes_on();) {
    std::fflush(nullptr);
    if (fork() == 0) {
      for (double const before = all.seconds; goes_on();) {
        setup.seed = all.seeds++;
        if (simulator.run(setup).verdict.broken()) ++all.failed;
        all.seconds = before + static_cast<double>(std::clock()) / CLOCKS_PER_SEC;
      }
      std::_Exit(0);
    }
    int status = 0;
    if (wait(&status) < 0) std::exit(1);
    if (status != 0) ++all.failed;
  }
  std::printf("%-30s %9.2f ms, %lu of %lu seeds\n", rule.c_str(),
              1000 * all.seconds / static_cast<double>(all.failed), all.failed, all.seeds);
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 3) return std::fputs("time_to_find SECONDS RULE[:ORACLE]...\n", stderr), 2;
  void* const shared =
      mmap(nullptr, sizeof(counts), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (shared == MAP_FAILED) return 1;
  for (int i = 2; i < argc; ++i) {
    auto* const run = argv[i][0] == 'P' ? measure<synod::test::paxos_under_test::model>
                                        : measure<synod::test::raft_under_test::model>;
    run(argv[i], std::strtod(argv[1], nullptr), *static_cast<counts*>(shared));
  }
}
