// SPDX-License-Identifier: BSL-1.0
// Every state that the roles can reach, counted. The numbers are those published for Lamport's own
// TLA+ text (tlaplus/Examples, PaxosHowToWinATuringAward): the roles are that Paxos, no less and no
// more. In all of these states at most one value is chosen.
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <unordered_set>
#include <vector>

#include "synod/paxos/acceptor.hpp"
#include "synod/paxos/learner.hpp"
#include "synod/paxos/proposer.hpp"
#include "synod/reflect/fingerprint.hpp"
#include "tests/support/catch.hpp"

using namespace synod;

namespace {

constexpr std::size_t acceptors = 3;
constexpr int values = 2;
using proposal = paxos::proposal<int>;

// Three acceptors and all that was ever said, by number; nothing is lost or forgotten.
template <std::size_t Numbers>
struct world {
  struct promise {
    std::optional<proposal> accepted;
  };
  std::array<paxos::acceptor<int>, acceptors> a;
  std::array<bool, Numbers> prepare{};
  std::array<std::array<std::optional<promise>, acceptors>, Numbers> promises{};
  std::array<std::optional<int>, Numbers> accept{};
  std::array<std::array<bool, acceptors>, Numbers> accepted{};

  static paxos::proposal_number number(std::size_t n) { return {n + 1, {1}, {1}}; }

  // The values that may be proposed under this number: some two acceptors have promised.
  std::set<int> proposals(std::size_t n) const {
    std::set<int> may;
    for (std::size_t left_out = 0; left_out < acceptors; ++left_out) {
      paxos::proposer<int> p(number(n), acceptors);
      for (std::size_t i = 0; i < acceptors; ++i) {
        if (i != left_out && promises[n][i]) p.promised(i, number(n), promises[n][i]->accepted);
      }
      for (int own = 0; own < values && p.may_propose(); ++own) may.insert(p.propose(own).value);
    }
    return may;
  }

  std::set<int> chosen() const {
    std::set<int> all;
    for (std::size_t n = 0; n < Numbers; ++n) {
      paxos::learner<int> l(acceptors);
      for (std::size_t i = 0; i < acceptors; ++i) {
        if (accepted[n][i] && l.accepted(i, {number(n), *accept[n]})) all.insert(*accept[n]);
      }
    }
    return all;
  }

  // Calls visit(next) for each step that is possible.
  template <class Visit>
  void steps(Visit visit) const {
    for (std::size_t n = 0; n < Numbers; ++n) {
      world next = *this;
      next.prepare[n] = true;
      visit(next);
      for (std::size_t i = 0; i < acceptors; ++i) {
        next = *this;
        if (prepare[n] && number(n) > a[i].promised && next.a[i].prepare(number(n))) {
          next.promises[n][i] = promise{a[i].accepted};
          visit(next);
        }
        next = *this;
        if (accept[n] && next.a[i].accept({number(n), *accept[n]})) {
          next.accepted[n][i] = true;
          visit(next);
        }
      }
      if (accept[n]) continue;
      for (int const value : proposals(n)) {
        next = *this;
        next.accept[n] = value;
        visit(next);
      }
    }
  }
};

struct counts {
  std::size_t distinct = 0, generated = 1, levels = 0;
  bool agree = true;
};

template <std::size_t Numbers>
counts explore() {
  std::unordered_set<std::uint64_t> seen{fingerprint(world<Numbers>{})};
  std::vector<world<Numbers>> level(1);
  counts all;
  while (!level.empty()) {
    ++all.levels;
    std::vector<world<Numbers>> next_level;
    for (auto const& state : level) {
      all.agree = all.agree && state.chosen().size() <= 1;
      state.steps([&](world<Numbers> const& next) {
        ++all.generated;
        if (seen.insert(fingerprint(next)).second) next_level.push_back(next);
      });
    }
    level.swap(next_level);
  }
  all.distinct = seen.size();
  return all;
}

}  // namespace

TEST_CASE("the roles reach exactly the states of the textbook, and agree in all",
          "[P02][P03][P05]") {
  counts const two = explore<2>();
  CHECK(two.distinct == 3921);
  CHECK(two.generated == 22995);
  CHECK(two.levels == 17);
  CHECK(two.agree);
  counts const three = explore<3>();
  CHECK(three.distinct == 185369);
  CHECK(three.generated == 1316584);
  CHECK(three.levels == 25);
  CHECK(three.agree);
}
