// SPDX-License-Identifier: BSL-1.0
#include "synod/machine/typed_machine.hpp"

#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "synod/machine/sessions.hpp"
#include "tests/support/catch.hpp"

using namespace synod;

namespace {

struct deposit {
  std::string to;
  std::int64_t amount = 0;
};
struct clear {};
struct balance_of {
  std::string who;
};
struct last_context {};

struct accounts {
  using calls = synod::calls<deposit, retired, clear, balance_of, last_context>;

  std::map<std::string, std::int64_t> held;
  log_index last;
  instant when;
  log_index by;

  std::int64_t apply(context const& in, deposit const& d) {
    last = in.index;
    when = in.now;
    by = in.session;
    return held[d.to] += d.amount;
  }
  void apply(clear const&) { held.clear(); }
  std::int64_t query(balance_of const& b) const {
    return held.contains(b.who) ? held.at(b.who) : 0;
  }
  std::array<std::uint64_t, 3> query(last_context const&) const {
    return {last.value, when.ns, by.value};
  }
};
using typed = typed_machine<accounts>;

struct counts_its_changes {
  int version = 0;
};
static_assert(!has_version<counts_its_changes>);

static_assert(context{}.now + std::chrono::seconds(2) == instant{} + seconds(2));
static_assert(instant{7} + std::chrono::seconds(-2) == instant{7});
static_assert(instant{} + std::chrono::hours::max() > instant{} + hours(24 * 36'500));

static_assert(state_machine<typed> && queryable<typed> && saveable<typed>);
static_assert(applies_in_context<typed>);
static_assert(std::is_void_v<answer_of<accounts, clear>>);
static_assert(call_of<deposit, accounts> && !call_of<int, accounts>);

template <class Call>
auto tell(typed& machine, Call const& call) {
  std::array<std::byte, 128> command, out;
  auto const size = typed::encode_whole_call(call, command).value();
  auto const written = question_of<Call, accounts>
                           ? machine.query(std::span{command}.first(size), out)
                           : machine.apply({{7}, {8}, {9}}, std::span{command}.first(size), out);
  return typed::decode_answer<Call>(std::span{out}.first(written));
}

}  // namespace

TEST_CASE("a struct with typed calls is a machine") {
  typed machine;
  CHECK(tell(machine, deposit{"ann", 5}).value() == 5);
  CHECK(tell(machine, deposit{"ann", 7}).value() == 12);
  CHECK(tell(machine, balance_of{"ann"}).value() == 12);
  CHECK(tell(machine, balance_of{"bob"}).value() == 0);
  CHECK(tell(machine, last_context{}).value() == std::array<std::uint64_t, 3>{7, 8, 9});
  CHECK(tell(machine, clear{}));
  CHECK(machine.value().held.empty());
}

TEST_CASE("the first two bytes of a command are its place in the list") {
  std::array<std::byte, 64> out;
  auto const size = typed::encode_whole_call(clear{}, out).value();
  CHECK(size == 5);  // and how many members follow
  CHECK(out[0] == std::byte{2});
  CHECK(out[1] == std::byte{0});
  std::size_t const volatile four = 4;  // g++ 12 warns of what is checked where it knows the number
  std::vector<std::byte> small(four);
  CHECK(typed::encode_whole_call(deposit{"ann", 1}, small).error().place == 20);
}

TEST_CASE("what is saved is restored, and equal") {
  typed machine;
  (void)tell(machine, deposit{"ann", 5});
  (void)tell(machine, deposit{"bob", 6});
  std::vector<std::byte> saved;
  machine.save(saved);
  auto const back = typed{}.restored(saved).value();
  CHECK(back == machine);
  CHECK(back.fingerprint() == machine.fingerprint());
  CHECK_FALSE(back == typed{});
  saved.pop_back();
  CHECK_FALSE(typed{}.restored(saved));
}

TEST_CASE("bytes that are no call change nothing, and are answered") {
  typed machine;
  (void)tell(machine, deposit{"ann", 5});
  auto const before = machine;
  std::array<std::byte, 64> command, out;
  auto const size = typed::encode_whole_call(deposit{"ann", 5}, command).value();
  for (std::size_t n = 0; n < size; ++n) {  // cut short
    CHECK(machine.apply(log_index{1}, std::span{command}.first(n), out) == 1);
    CHECK(out[0] == std::byte{0});
  }
  for (unsigned const number : {1u, 3u, 4u, 5u, 255u}) {  // retired, two questions, beyond the list
    command[0] = static_cast<std::byte>(number);
    CHECK(machine.apply(log_index{1}, std::span{command}.first(size), out) == 1);
  }
  CHECK(machine == before);
  CHECK_FALSE(typed::decode_answer<deposit>(std::span{out}.first(1)));
}

TEST_CASE("under sessions a machine hears when, and by whom, it is asked") {
  machine::sessions<typed> both;
  std::array<std::byte, 128> command, out;
  auto const decide = [&](std::uint64_t index, auto const& what) {
    auto const size = machine::encode_command(what, command).value();
    both.apply({index}, std::span{command}.first(size), out);
  };
  decide(1, machine::session_advance{instant{50}});
  decide(2, machine::session_open{seconds(60)});
  std::array<std::byte, 64> call;
  auto const size = typed::encode_whole_call(deposit{"ann", 1}, call).value();
  decide(3, machine::session_request{{2}, 1, 1, std::span{call}.first(size)});
  CHECK(both.inner().value().query(last_context{}) == std::array<std::uint64_t, 3>{3, 50, 2});
}
