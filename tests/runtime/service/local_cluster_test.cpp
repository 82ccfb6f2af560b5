// SPDX-License-Identifier: BSL-1.0
#include "synod/local_cluster.hpp"

#include <chrono>
#include <map>
#include <optional>
#include <sstream>
#include <stdexcept>
#include <string>
#include <vector>

#include "synod/base/detail/random.hpp"
#include "synod/service/future.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/repetitions.hpp"
#include "tests/support/violation.hpp"

using namespace synod;

namespace {

struct note {
  std::uint64_t number = 0;
};
struct repeat {
  std::string text;
  std::uint32_t times = 0;
};
struct all {};
struct clear {};

struct notebook {
  using calls = synod::calls<note, all, clear, repeat>;
  std::vector<std::uint64_t> numbers;

  std::uint64_t apply(note const& one) { return numbers.push_back(one.number), numbers.size(); }
  void apply(clear const&) { numbers.clear(); }
  std::string apply(repeat const& what) {
    std::string out;
    for (std::uint32_t i = 0; i < what.times; ++i) out += what.text;
    return out;
  }
  std::vector<std::uint64_t> query(all const&) const { return numbers; }
};

// `overdrawn` came later, and last_value was forgotten.
enum class status : std::uint8_t { paid, refused, overdrawn };
constexpr status last_value(status) { return status::refused; }
struct charge {
  int amount = 0;
};
struct left {};
struct charged {
  using calls = synod::calls<charge, left>;
  int rest = 10;
  status apply(charge const& c) {
    rest -= c.amount;
    return rest < 0 ? status::overdrawn : status::paid;
  }
  int query(left const&) const { return rest; }
};

// A machine that is none: it draws by itself.
struct draw {};
struct raffle {
  using calls = synod::calls<draw>;
  std::uint64_t winner = 0;
  std::uint64_t apply(draw const&) {
    static splitmix64 random{1};
    return winner = random();
  }
};

std::string text_of(auto const& one) {
  std::ostringstream out;
  out << one;
  return out.str();
}

}  // namespace

TEST_CASE("commands and questions, at any node") {
  local_cluster<notebook> three;
  CHECK(three.call(note{5}).value() == 1);
  CHECK(three.call(note{6}, 2).value() == 2);
  CHECK(three.call(all{}, 3).value() == std::vector<std::uint64_t>{5, 6});
  CHECK(three.call(clear{}));
  CHECK(three.call(all{}).value().empty());
}

TEST_CASE("a client that rests longer than its session lasts notices nothing") {
  local_cluster<notebook> three;
  for (std::uint64_t i = 1; i <= 3; ++i) {
    CHECK(three.call(note{i}).value() == i);
    three.pass(seconds(61));
  }
}

TEST_CASE("a majority is enough, less is not, and says so") {
  local_cluster<notebook> three;
  CHECK(three.call(note{1}));
  three.kill(three.leader());
  CHECK(three.call(note{2}).value() == 2);
  std::size_t const second = three.leader();
  three.kill(second);
  auto const lost = three.call(note{3});
  CHECK_FALSE(lost);
  CHECK_FALSE(lost.done());
  CHECK(three.leader() == 0);
  CHECK(three.call(all{}).status() == call_status::timed_out);
  three.start(second);
  auto const after = three.call(note{4});
  REQUIRE(after);
  auto const held = three.call(all{}).value();
  CHECK(held.front() == 1);
  CHECK(held.back() == 4);
  CHECK(held.size() == *after);
  // The third was executed once or not at all; not at all, where that was promised.
  CHECK((held.size() == 3 || (held.size() == 4 && lost.unknown())));
}

TEST_CASE("a new leader is there within a few election time-outs, and is the same for all") {
  for (std::size_t size = 3; size <= 7; ++size) {
    local_cluster<notebook> some{size};
    some.kill(some.leader());
    some.call_timeout = seconds(5);
    std::size_t const next = some.leader();
    CHECK(next != 0);
    CHECK(some.leader() == next);
  }
}

TEST_CASE("a node off the network answers nobody with what is old") {
  local_cluster<notebook> five{5};
  CHECK(five.call(note{1}));
  std::size_t const old = five.leader();
  five.cut(old);
  CHECK(five.call(all{}, old).status() == call_status::timed_out);
  CHECK(five.call(note{2}).value() == 2);
  five.reconnect(old);
  CHECK(five.call(all{}, old).value() == std::vector<std::uint64_t>{1, 2});
}

TEST_CASE("nodes die and are cut off at random: each command counts once, in order") {
  std::uint64_t done = 0;
  std::uint64_t const seeds = synod::test::repetitions(20);
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    INFO("seed " << seed);
    splitmix64 random{seed};
    local_cluster<notebook> five{5};
    std::vector<call_status> became;
    for (std::uint64_t i = 0; i < 40; ++i) {
      std::size_t const id = 1 + random.below(5);
      switch (random.below(6)) {
        case 0: five.runs(id) ? five.kill(id) : five.start(id); break;
        case 1:
          if (five.runs(id)) five.cut(id);
          break;
        case 2:
          if (five.runs(id)) five.reconnect(id);
          break;
        case 3: five.pass(seconds(random.below(100))); break;
        default: break;
      }
      became.push_back(five.call(note{i}).status());
      done += became.back() == call_status::done ? 1 : 0;
    }
    for (std::size_t id = 1; id <= 5; ++id) {
      if (!five.runs(id)) five.start(id);
      five.reconnect(id);
    }
    auto const held = five.call(all{}).value();
    std::size_t at = 0;
    for (std::uint64_t i = 0; i < became.size(); ++i) {
      bool const there = at < held.size() && held[at] == i;
      at += there ? 1 : 0;
      if (became[i] == call_status::done) CHECK(there);
      if (became[i] == call_status::timed_out) CHECK_FALSE(there);
    }
    CHECK(at == held.size());
    five.pass(seconds(2));
    for (std::size_t id = 1; id <= 5; ++id) CHECK(five.state(id).numbers == held);
  }
  CHECK(done > 10 * seeds);
}

TEST_CASE("large answers, and too large ones") {
  local_cluster<notebook> three;
  CHECK(three.call(repeat{"0123456789", 100'000}).value().size() == 1'000'000);
  auto const large = three.call(repeat{"0123456789", 200'000});
  CHECK(large.done());
  CHECK(large.status() == call_status::response_too_large);
  CHECK(three.call(repeat{std::string((1 << 20) - 64, 'x'), 0}).done());
  CHECK(three.call(repeat{std::string(1 << 20, 'x'), 1}).status() == call_status::too_large);
}

TEST_CASE("an answer that cannot be read was given all the same", "[answer_unreadable]") {
  local_cluster<charged> three;
  auto const paid = three.call(charge{20});
  CHECK(paid.done());
  CHECK_FALSE(paid.not_done());
  CHECK(paid.status() == call_status::answer_unreadable);
  CHECK(three.call(left{}).value() == -10);
}

TEST_CASE("nodes that differ after the same commands are noticed") {
  CHECK(test::violation_of([] {
          local_cluster<raffle> three;
          for (int i = 0; i < 3; ++i) (void)three.call(draw{});
          three.pass(seconds(2));
        }).find("two nodes hold different states") != std::string::npos);
}

struct remove_once {
  std::string name;
};
struct value_of {
  std::string name;
};
struct careless {
  using calls = synod::calls<remove_once, value_of>;
  std::map<std::string, int> held{{"ann", 1}};
  void apply(remove_once const& r) {
    (void)held.at(r.name);
    held.erase(r.name);
  }
  int query(value_of const& v) const { return held.at(v.name); }
};

TEST_CASE("a machine that throws ends the program with the entry, the call and the reason") {
  CHECK(test::violation_of([] {
          local_cluster<careless> three;
          (void)three.call(remove_once{"ann"});
          (void)three.call(remove_once{"ann"});
        }).find("remove_once) threw map::at") != std::string::npos);
}

TEST_CASE("a future is ready once virtual time has passed; a wait before that ends the program") {
  CHECK(test::violation_of([] {
          local_cluster<raffle> one{1};
          one.submit(draw{}).wait();
        }).starts_with("submit: waiting for this future would deadlock"));
  local_cluster<raffle> one{1};
  auto later = one.submit(draw{});
  one.pass(seconds(5));
  CHECK(later.get().done());
}

struct starved {
  using calls = synod::calls<remove_once>;
  int unused = 0;
  void apply(remove_once const&) { throw std::bad_alloc{}; }
};

TEST_CASE("a machine that runs out of memory does not blame the command") {
  std::string const text = test::violation_of([] {
    local_cluster<starved> three;
    (void)three.call(remove_once{"ann"});
  });
  CHECK(text.find("out of memory in apply(") != std::string::npos);
  CHECK(text.find("reject") == std::string::npos);
}

TEST_CASE("a query that throws ends its call, and no node") {
  local_cluster<careless> three;
  auto const said = three.call(value_of{"nobody"});
  CHECK(said.status() == call_status::query_threw);
  CHECK(said.not_done());
  CHECK(*three.call(value_of{"ann"}) == 1);
}

TEST_CASE("time passes by std::chrono too") {
  local_cluster<notebook> one{1};
  one.pass(std::chrono::minutes{10});
  one.pass(std::chrono::duration<double>{0.5});
  CHECK(one.call(note{1}).done());
}

TEST_CASE("a failed call says where its value was taken") {
  local_cluster<notebook> one{1};
  one.kill(1);
  try {
    (void)one.call(note{1}).value();
    FAIL("it has none");
  } catch (call_failed const& why) {
    CHECK(std::string{why.what()}.find("local_cluster_test.cpp:") != std::string::npos);
  }
}

TEST_CASE("a reply prints its value, or what became of the call") {
  local_cluster<notebook> one{1};
  CHECK(text_of(one.call(note{1})) == "1");
  CHECK(text_of(one.call(clear{})) == "done");
  one.kill(1);
  auto const lost = one.call(note{1});
  CHECK(text_of(lost) == "not done: timed out");
  CHECK_THROWS_AS(*lost, call_failed);
  try {
    (void)*lost;
  } catch (call_failed const& why) {  // who asked, is not known
    CHECK(why.what() == std::string{"not done: timed out"});
  }
  using wanted = reply<std::optional<int>>;
  CHECK(text_of(wanted{std::optional<int>{}}) == "nothing");
  CHECK(text_of(wanted{std::optional{7}}) == "7");
  CHECK(text_of(wanted{call_status::overloaded}) == "not done: too many calls are pending");
  CHECK_THROWS_AS(one.call(clear{}).value(), call_failed);
  CHECK(one.call(note{1}, 1).status() == call_status::not_running);
}

TEST_CASE("an answer may be walked through where it is asked for") {
  local_cluster<notebook> three;
  for (std::uint64_t i = 1; i <= 3; ++i) three.call(note{i}).value();
  std::uint64_t sum = 0;
  for (std::uint64_t const each : three.call(all{}).value()) sum += each;
  for (std::uint64_t const each : *three.call(all{})) sum += each;
  CHECK(sum == 12);
}

TEST_CASE("what does not go tells the caller") {
  CHECK(test::violation_of([] { local_cluster<notebook>{}.pass(seconds(-5ull)); }) ==
        "local_cluster: more than a century, or a negative time");
  CHECK(test::violation_of([] { local_cluster<notebook>{0}; }) == "local_cluster: 1 to 7 nodes");
  CHECK(test::violation_of([] { local_cluster<notebook>{}.kill(4); }) ==
        "local_cluster: unknown node ID");
  CHECK(test::violation_of([] {
          local_cluster<notebook> three;
          three.kill(2);
          three.kill(2);
        }) == "local_cluster: this node is not running");
}
