// SPDX-License-Identifier: BSL-1.0
#include "synod/base/detail/contract.hpp"

#include <csignal>
#include <sstream>
#include <string>

#include "synod/base/detail/fixed_vector.hpp"
#include "synod/base/result.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/violation.hpp"

using namespace synod;

TEST_CASE("what holds is silent, what does not is told with its words") {
  CHECK(test::violation_of([] { SYNOD_EXPECTS(1 + 1 == 2, "never said"); }).empty());
  CHECK(test::violation_of([] { SYNOD_EXPECTS(1 + 1 == 3, "sums"); }) == "sums");
}

TEST_CASE("the condition is evaluated once") {
  int times = 0;
  SYNOD_EXPECTS(++times == 1, "once");
  CHECK(times == 1);
}

TEST_CASE("the handler of the program is replaced and given back") {
  auto const mine = [](contract_violation const&) {};
  contract_handler const before = set_contract_handler(mine);
  CHECK(set_contract_handler(before) == static_cast<contract_handler>(mine));
  CHECK(set_contract_handler(before) == before);
}

TEST_CASE("a handler that returns does not let the program go on") {
  pid_t const child = fork();
  if (child == 0) {
    std::signal(SIGABRT, SIG_DFL);  // the test framework's own would report a failure
    set_contract_handler([](contract_violation const&) {});
    SYNOD_EXPECTS(false, "the end");
    std::_Exit(0);
  }
  int status = 0;
  waitpid(child, &status, 0);
  CHECK((WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT));
}

TEST_CASE("without a handler a line names the caller's file, its line and what was wrong") {
  auto const said = [](auto misuse) {
    return test::printed_by([&] {
      std::signal(SIGABRT, SIG_DFL);
      misuse();
    });
  };
  auto const here = [](unsigned at, char const* what) {
    std::ostringstream text;
    text << __FILE__ << ":" << at << ": " << what << "\n";
    return text.str();
  };
  result<int> const two{error{errc::duplicate, "ring: duplicate node name", 1}};
  char const* const words = "ring: duplicate node name (1)";
  CHECK(said([&] { (void)two.value(); }) == here(__LINE__, words));
  CHECK(said([&] { (void)*two; }) == here(__LINE__, words));
  CHECK(said([&] { (void)(two.operator->()); }) == "synod: ring: duplicate node name (1)\n");
  auto const overfill = [] { fixed_vector<int, 0>{}.push_back(1); };
  unsigned const line = __LINE__ - 1;
  CHECK(said(overfill) == here(line, "fixed_vector: push_back beyond the capacity"));
  CHECK(said([] { SYNOD_EXPECTS(false, "here"); }) == here(__LINE__, "here"));
}
