// SPDX-License-Identifier: BSL-1.0
// The main of every module's tests. Catch2 v2 is compiled here, unless it is installed compiled,
// with a main of its own that ours wraps; v3 is always a library.
#if defined(SYNOD_WRAPS_MAIN)
#define CATCH_CONFIG_EXTERNAL_INTERFACES
#else
#define CATCH_CONFIG_RUNNER
#endif
#include <algorithm>
#include <string_view>
#include <vector>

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

#if defined(SYNOD_WRAPS_MAIN)
int run_catch(int argc, char const* const* argv) __asm__("__real_main");
int our_main(int argc, char** argv) __asm__("__wrap_main");
#else
int run_catch(int argc, char const* const* argv) { return Catch::Session().run(argc, argv); }
int our_main(int argc, char** argv);
int main(int argc, char** argv) { return our_main(argc, argv); }
#endif

namespace {

void add_tag(Catch::TestCaseInfo& info, std::string_view tag) {
#if CATCH_VERSION_MAJOR == 2
  info.lcaseTags.emplace_back(tag);
#else
  info.tags.emplace_back(Catch::StringRef(tag.data(), tag.size()));
#endif
}

/// Several modules share a program, so every case gets its folder as a tag: `[tests/toolkit/raft]`.
/// Every other one gets `[odd]`, by which two processes share a module.
void tag_cases() {
  int number = 0;
  for (auto const& test : Catch::getRegistryHub().getTestCaseRegistry().getAllTests()) {
    auto& info = const_cast<Catch::TestCaseInfo&>(test.getTestCaseInfo());
    std::string_view folder = info.lineInfo.file;
    folder = folder.substr(0, folder.rfind('/'));
    add_tag(info, folder.substr(folder.rfind("tests/")));
    if (++number % 2 == 1) add_tag(info, "odd");
  }
}

/// In both versions, cases run in declaration order and a filter that matches nothing fails.
int run_cases(std::vector<char const*> arguments) {
  auto const given = [&](std::string_view option) {
    return std::ranges::any_of(arguments,
                               [&](std::string_view word) { return word.starts_with(option); });
  };
#if CATCH_VERSION_MAJOR == 2
  if (!given("--warn") && !given("-w")) arguments.push_back("--warn=NoTests");
#else
  if (!given("--order")) arguments.push_back("--order=decl");
#endif
  return run_catch(static_cast<int>(arguments.size()), arguments.data());
}

}  // namespace

#if defined(SYNOD_MUTANTS)

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <string>

#include "tests/mutants/mutant.hpp"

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
    std::_Exit(run_cases({"tests", tag.c_str(), "--abort"}) == 0 ? 0 : 1);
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

#endif

int our_main(int argc, char** argv) {
  tag_cases();
#if defined(SYNOD_MUTANTS)
  if (argc > 2 && std::string(argv[2]) == "--mutants")
    return run_mutants(argv[1], argc - 3, argv + 3);
#endif
  return run_cases({argv, argv + argc});
}
