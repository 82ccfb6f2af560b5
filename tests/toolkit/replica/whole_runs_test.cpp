// SPDX-License-Identifier: BSL-1.0
// Operations on whole runs agree with their counterparts for single entries and messages.
#include <array>
#include <cstdint>
#include <vector>

#include "synod/base/detail/random.hpp"
#include "synod/net/detail/loopback.hpp"
#include "synod/replica/detail/waiting_list.hpp"
#include "tests/support/catch.hpp"

namespace {

using namespace synod;

struct recorded_list {
  waiting_list<std::uint32_t> list;
  std::vector<std::uint32_t> answers;

  void operator()(std::uint32_t who, std::uint32_t offset, bool is_same) {
    answers.insert(answers.end(), {who, offset, is_same ? 1u : 0u});
  }
  /// Returns the number of entries that `complete_run` handled.
  int apply_run(log_index i, log_index last, ballot term) {
    int completed = 0;
    auto const complete = [&](std::uint32_t who, std::uint32_t offset) {
      (*this)(who, offset, true);
      i = next(i);
      ++completed;
      return true;
    };
    for (; i <= last; i = next(i)) {
      list.complete_run(i, last, term, complete, *this);
      if (i <= last) list.applied({i, term}, *this);
    }
    return completed;
  }
};

TEST_CASE("waiting_list: runs get the same answers as single entries", "[replica]") {
  struct proposal {
    std::uint32_t who;
    std::uint32_t entries;
  };
  std::uint64_t seed = 0;
  auto const up_to = [&](std::uint32_t n) {
    return 1 + static_cast<std::uint32_t>(mix64(++seed) % n);
  };
  int completed = 0;
  for (int round = 0; round < 2000; ++round) {
    recorded_list single;
    recorded_list whole;
    for (std::uint32_t who = 0; who < 4; who += 2) {
      std::array<proposal, 2> const batch{{{who, up_to(3)}, {who + 1, up_to(3)}}};
      log_position at{{up_to(4) + 2 * who}, {up_to(2)}};
      log_index const end = whole.list.add_all(batch, at.index, at.ballot);
      for (proposal const& one : batch) {
        single.list.add(one.who, at, one.entries);
        at.index.value += one.entries;
      }
      REQUIRE(end == at.index);
    }
    std::uint32_t const new_term_from = up_to(14);
    for (log_index i{1}; i.value < 14;) {
      log_index const last{i.value + up_to(5) - 1};
      ballot const term{i.value < new_term_from ? 1u : 2u};
      completed += whole.apply_run(i, last, term);
      for (; i <= last; i = next(i)) single.list.applied({i, term}, single);
      REQUIRE(whole.answers == single.answers);
      REQUIRE(whole.list.empty() == single.list.empty());
    }
  }
  CHECK(completed > 1000);
}

TEST_CASE("loopback: take_all continues after take, and ends at a disconnection", "[replica]") {
  std::array<node_id, 2> const ids{{{1}, {2}}};
  loopback<int> net(ids);
  for (int i = 0; i < 5; ++i) net.endpoint_of(ids[0]).send(ids[1], i, {});
  REQUIRE(net.take(ids[1]).has_value());
  std::vector<int> taken;
  auto const record = [&](node_id from, int message, payload) {
    CHECK(from == ids[0]);
    taken.push_back(message);
    if (message == 3) net.set_connected(ids[1], false);
  };
  CHECK(net.take_all(ids[1], record));
  CHECK_FALSE(net.take_all(ids[1], record));
  CHECK_FALSE(net.take_all(node_id{9}, record));
  CHECK(taken == std::vector<int>{1, 2, 3});
}

}  // namespace
