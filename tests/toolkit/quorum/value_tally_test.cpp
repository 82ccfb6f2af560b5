// SPDX-License-Identifier: BSL-1.0
// Tallies over an electorate: what they report, and which keys and values they take.
#include "synod/quorum/value_tally.hpp"

#include <algorithm>
#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "synod/quorum/typed_tally.hpp"
#include "synod/ring/typed_ring.hpp"
#include "synod/text.hpp"
#include "tests/support/catch.hpp"
#include "tests/toolkit/quorum/counted_key.hpp"

namespace value_tally_test {
namespace {

using synod::at_least;
using synod::tally_of;
using synod::to_text;
using synod::verdict;
using synod::vote_status;
using synod::test::counted_key;

struct validator {
  std::string key;
  std::uint64_t stake = 0;
};
using validators = synod::electorate<validator, &validator::key, &validator::stake>;

static_assert(std::forward_iterator<synod::voter_list<validators>::iterator>);

std::string keys(synod::voter_list<validators> const& list) {
  std::string all;
  for (validator const& each : list) all += each.key;
  return all;
}
validators five() {
  return validators::make({{"a", 4}, {"b", 3}, {"c", 2}, {"d", 1}, {"e", 0}}).value();
}

TEST_CASE("a value tally reports each vote, the winner, and who chose what", "[quorum]") {
  auto const voters = five();
  synod::value_tally<std::string, validators> round{voters};
  CHECK(round.vote("a", "x") == vote_status::counted);
  CHECK(round.vote("a", "x") == vote_status::duplicate);
  CHECK(round.vote("z", "x") == vote_status::not_a_member);
  CHECK(round.abstain("z") == vote_status::not_a_member);
  CHECK(round.vote("b", "y") == vote_status::counted);
  CHECK(round.vote("b", "never stored") == vote_status::conflicting);
  CHECK(round.abstain("e") == vote_status::counted);
  CHECK(round.dissenters().empty());
  CHECK(keys(round.dissenters("y")) == "a");
  CHECK(to_text(round) == "pending: 2 values, the heaviest with 4 of 10, 3 pending");

  auto const pending_before = round.pending();
  CHECK(round.vote(validator{"c", 1000}, "x") == vote_status::counted);
  CHECK(round.winner() == "x");
  CHECK(round.vote("d", "late") == vote_status::counted);
  CHECK(keys(pending_before) == "cd");
  CHECK(keys(round.supporters("x")) == "ac");
  CHECK(round.supporters("x")[1].stake == 2);
  CHECK(round.supporters("unknown").empty());
  CHECK(keys(round.dissenters()) == "bd");
  CHECK(keys(round.abstainers()) == "e");
  CHECK(keys(round.conflicting()) == "b");
  CHECK(round.vote_of("b") == "y");
  CHECK_FALSE(round.vote_of("e").has_value());
  CHECK_FALSE(round.vote_of("z").has_value());
  CHECK(round.weights() == decltype(round.weights()){{"x", 6}, {"y", 3}, {"late", 1}});
  CHECK(to_text(vote_status::not_a_member) == "not_a_member");

  round.reset();
  CHECK(keys(round.pending()) == "abcde");
  CHECK(round.conflicting().empty());
  CHECK_FALSE(round.winner().has_value());
}

TEST_CASE("only yes wins a yes-or-no tally, while false is a value like others", "[quorum]") {
  auto const voters = five();
  auto motion = tally_of(voters);
  auto bit = tally_of<bool>(voters);
  for (char const* key : {"a", "b"}) {
    motion.vote(key, false);
    bit.vote(key, false);
  }
  CHECK(motion.vote("d", true) == vote_status::counted);
  CHECK(motion.vote("d", false) == vote_status::conflicting);
  CHECK(to_text(motion) == "lost: 1 yes, 7 no of 10");
  CHECK(keys(motion.supporters()) == "d");
  CHECK(keys(motion.dissenters()) == "ab");
  CHECK(bit.winner() == std::optional{false});
}

TEST_CASE("tallies and lists stay valid when their electorate is replaced", "[quorum]") {
  auto voters = five();
  auto round = tally_of<int>(voters);
  voters = validators::make({{"q", 1}}).value();
  round.vote("a", 1);
  auto copy = round;
  copy.vote("b", 1);
  CHECK(copy.winner() == 1);
  CHECK(round.now() == verdict::pending);
  auto const signers = copy.supporters(1);
  round = copy = tally_of<int>(voters);
  CHECK(keys(signers) == "ab");
}

// Its order is partial: concurrent clocks are neither less nor greater, and not equal.
struct vector_clock {
  int left;
  int right;
  bool operator==(vector_clock const&) const = default;
  bool operator<=(vector_clock const& other) const {
    return left <= other.left && right <= other.right;
  }
  bool operator<(vector_clock const& other) const { return *this <= other && *this != other; }
  bool operator>(vector_clock const& other) const { return other < *this; }
  bool operator>=(vector_clock const& other) const { return other <= *this; }
};
struct ordered {
  int number;
  auto operator<=>(ordered const&) const = default;
};
struct stamped {  // equal whatever the stamp
  int number;
  int stamp;
  bool operator==(stamped const& other) const { return number == other.number; }
};

template <class Make>
void check_many_values(Make value) {
  std::vector<int> all(200);
  for (std::size_t i = 0; i < all.size(); ++i) all[i] = static_cast<int>(i);
  auto round = tally_of<decltype(value(0))>(all, at_least(3)).value();
  for (int const voter : all) {
    if (voter == 5 || voter == 50) round = decltype(round){round};
    round.vote(voter, value(voter * 37 % 100));
  }
  CHECK(round.weights().size() == 100);
  for (int number = 0; number < 100; ++number) REQUIRE(round.weight_for(value(number)) == 2);
  CHECK(round.weight_for(value(100)) == 0);
  CHECK(round.now() == verdict::lost);
}

TEST_CASE("equality alone tells values apart, with or without a hash or an order", "[quorum]") {
  check_many_values([](int i) { return std::to_string(i); });
  check_many_values([](int i) { return std::array<std::uint8_t, 32>{std::uint8_t(i)}; });
  check_many_values([](int i) { return std::pair{std::optional{i / 10}, std::vector{i % 10}}; });
  check_many_values([](int i) { return synod::log_index{std::uint64_t(i)}; });
  check_many_values([](int i) { return ordered{i}; });
  check_many_values([](int i) { return vector_clock{i / 10, i % 10}; });
  check_many_values([stamp = 0](int i) mutable { return stamped{i, ++stamp}; });
}

TEST_CASE("a vote compares one key, among any number of voters and values", "[quorum]") {
  std::size_t comparisons = 0;
  std::vector<counted_key> all(70'000);
  for (std::size_t i = 0; i < all.size(); ++i) all[i] = {i << 16U, &comparisons};
  auto round = tally_of<counted_key>(all).value();
  comparisons = 0;
  for (counted_key const& voter : all) round.vote(voter, voter);
  CHECK(comparisons < all.size() + 100);
  CHECK(round.pending_weight() == 0);
  CHECK(round.now() == verdict::lost);
}

TEST_CASE("the replicas of a ring are voters, lazily or from a span", "[quorum]") {
  auto ring = synod::hash_ring::make({{"a"}, {"b"}, {"c"}, {"d"}}).value();
  std::array<std::string_view, 3> names;
  std::array<std::uint32_t, 3> indices{};
  REQUIRE(ring.replicas("key", names).found == 3);
  REQUIRE(ring.replicas("key", indices).found == 3);
  auto const wins_by_two = [](auto made, auto const& voters) {
    static_cast<void>(made->vote(voters[2], true));
    bool const was_pending = made->now() == verdict::pending;
    static_cast<void>(made->vote(voters[0], true));
    return was_pending && made->now() == verdict::won;
  };
  using allocating = synod::typed_tally<std::string, std::dynamic_extent>;
  auto const replicas = ring.replicas("key", 3);
  CHECK(wins_by_two(tally_of(replicas, at_least(2)), names));
  CHECK(wins_by_two(tally_of(names, synod::majority{3}), names));
  CHECK(wins_by_two(tally_of(std::span{indices}), indices));
  CHECK(wins_by_two(allocating::make(replicas), names));
  CHECK(wins_by_two(synod::typed_tally<std::string_view>::make(replicas), names));
  CHECK(to_text(synod::typed_tally<std::string>::make(replicas).value()) ==
        "pending: 0 yes, 0 no of 3, not heard: {0, 1, 2}");
  CHECK(synod::typed_tally<std::string, 2>::make(replicas).error() ==
        synod::error{synod::errc::too_large, "", 3});
  CHECK(tally_of(ring.replicas("key", 9), at_least(5)).error().name == "at least 5");

  std::string const owner{names[0]};
  auto read = tally_of<int>(ring.replicas("key", 3), at_least(2)).value();
  ring = {};
  CHECK(read.vote(owner, 1) == vote_status::counted);

  auto const numbered = synod::numbered_hash_ring::make({{{7}}, {{8}}}).value();
  auto acks = tally_of(numbered.replicas("key", 2)).value();
  CHECK(acks.vote(7, true) == vote_status::counted);
  CHECK(acks.vote(synod::node_id{7}, true) == vote_status::duplicate);
  CHECK(acks.vote(-7, true) == vote_status::not_a_member);
}

struct connection {  // move-only, without ==
  std::string host;
  std::unique_ptr<int> socket;
};
struct address {
  std::string host;
  bool operator==(address const&) const = default;
};

TEST_CASE("the replicas of a typed ring vote as objects or by name", "[quorum]") {
  std::vector<connection> all;
  for (char const* host : {"a", "b", "c", "d"}) all.push_back({host, nullptr});
  auto const ring = synod::typed_ring<connection, &connection::host>::make(std::move(all)).value();
  std::vector<connection const*> order;
  for (connection const& each : ring.replicas("key", 4)) order.push_back(&each);
  auto read = tally_of<int>(ring.replicas("key", 3), at_least(2)).value();
  CHECK(read.vote(*order[0], 1) == vote_status::counted);
  CHECK(read.vote(order[0]->host, 1) == vote_status::duplicate);
  CHECK(read.vote(*order[3], 2) == vote_status::not_a_member);
  read.vote(order[1]->host, 2);
  read.vote(*order[2], 2);
  REQUIRE(read.dissenters().size() == 1);
  CHECK(&read.dissenters()[0] == order[0]);

  auto const plain = synod::typed_ring<address, &address::host>::make({{"a"}, {"b"}}).value();
  CHECK(tally_of(plain.replicas("key", 2))->vote(address{"b"}, true) == vote_status::counted);
}

struct equal_by_port {
  std::string host;
  int port = 80;
  bool operator==(equal_by_port const& other) const { return port == other.port; }
};

TEST_CASE("nodes of a ring that compare equal keep their own votes", "[quorum]") {
  auto const ring =
      synod::typed_ring<equal_by_port, &equal_by_port::host>::make({{"a"}, {"b"}, {"c"}}).value();
  auto read = tally_of<int>(ring.replicas("key", 3), at_least(3)).value();
  CHECK(read.vote(equal_by_port{"b"}, 1) == vote_status::not_a_member);
  for (auto const& each : ring.replicas("key", 3))
    CHECK(read.vote(each, 1) == vote_status::counted);
  CHECK(read.supporters(1).size() == 3);
}

TEST_CASE("the allocating typed tally shows its weight and voters, and prints", "[quorum]") {
  using votes = synod::typed_tally<std::string, std::dynamic_extent, synod::weighted>;
  auto ballot = votes::make(synod::weighted::make({3, 0, 2}).value(), {"a", "b", "c"}).value();
  CHECK(ballot.vote("c", true).value() == verdict::pending);
  CHECK(ballot.yes_weight() == 2);
  CHECK(ballot.supporters()[0] == "c");
  CHECK(to_text(ballot) == "pending: 2 yes, 0 no of 5");
}

}  // namespace
}  // namespace value_tally_test
