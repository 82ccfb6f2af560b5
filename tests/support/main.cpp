// SPDX-License-Identifier: BSL-1.0
// The main of every module's tests. Catch2 v2 wants to be told where its implementation goes; v3
// has it in its library.
#define CATCH_CONFIG_RUNNER
#include <string_view>

#include "tests/support/catch.hpp"

#if CATCH_VERSION_MAJOR == 2
void synod_tests::report(Catch::ITransientExpression const& outcome, char const* macro,
                         char const* text, char const* file, unsigned line, int disposition) {
  Catch::AssertionHandler handler{
      macro, {file, line}, text, static_cast<Catch::ResultDisposition::Flags>(disposition)};
  handler.handleExpr(outcome);
  handler.complete();
}
#endif

namespace {

/// Several modules share a program, so every case gets its folder as a tag: `[tests/raft]`.
void tag_with_folders() {
  for (auto const& test : Catch::getRegistryHub().getTestCaseRegistry().getAllTests()) {
    auto& info = const_cast<Catch::TestCaseInfo&>(test.getTestCaseInfo());
    std::string_view folder = info.lineInfo.file;
    folder = folder.substr(0, folder.rfind('/'));
    folder = folder.substr(folder.rfind("tests/"));
#if CATCH_VERSION_MAJOR == 2
    info.lcaseTags.emplace_back(folder);
#else
    info.tags.emplace_back(Catch::StringRef(folder.data(), folder.size()));
#endif
  }
}

}  // namespace

#if defined(SYNOD_MUTANTS)

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <string>

#include "synod/base/mutant.hpp"

namespace {

enum class verdict { passed, failed, crashed };

/// Runs the tests of that tag in a process of their own; a contract violation ends it.
verdict run(std::string const& tag, std::uint64_t chosen) {
  std::fflush(nullptr);
  pid_t const child = fork();
  if (child == 0) {
    synod::mutant::chosen = chosen;
    int const nowhere = open("/dev/null", O_WRONLY);
    dup2(nowhere, 1);
    dup2(nowhere, 2);
    char const* const arguments[] = {"tests", tag.c_str(), "--abort", "--warn", "NoTests"};
    std::_Exit(Catch::Session().run(5, arguments) == 0 ? 0 : 1);
  }
  int status = 0;
  waitpid(child, &status, 0);
  if (!WIFEXITED(status)) return verdict::crashed;
  return WEXITSTATUS(status) == 0 ? verdict::passed : verdict::failed;
}

/// The tests of a module once more under each known wrong rule that is named: those that bear its
/// name as their tag pass without it and fail with it.
int run_mutants(std::string const& among, int count, char** names) {
  int wrong = 0;
  for (int i = 0; i < count; ++i) {
    char const* const id = names[i];
    std::string const tag = among + "[" + std::string(id) + "]";
    bool const sound = run(tag, 0) == verdict::passed;
    verdict const under_mutant = run(tag, synod::mutant::id(id));
    bool const killed = under_mutant != verdict::passed;
    std::printf("%s: %s\n", id,
                !sound   ? "its tests fail without it, or there are none"
                : killed ? under_mutant == verdict::crashed ? "killed (crashed)" : "killed"
                         : "SURVIVED");
    wrong += sound && killed ? 0 : 1;
  }
  return wrong == 0 && count > 0 ? 0 : 1;
}

}  // namespace

int main(int argc, char* argv[]) {
  tag_with_folders();
  if (argc > 2 && std::string(argv[2]) == "--mutants")
    return run_mutants(argv[1], argc - 3, argv + 3);
  return Catch::Session().run(argc, argv);
}

#else

int main(int argc, char* argv[]) {
  tag_with_folders();
  return Catch::Session().run(argc, argv);
}

#endif
