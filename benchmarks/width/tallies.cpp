// SPDX-License-Identifier: BSL-1.0
// Every operation of every tally, over every kind of quorum system. See width.hpp.
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "benchmarks/width/width.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/quorum.hpp"
#include "synod/quorum/quorum_expression.hpp"
#include "synod/quorum/typed_tally.hpp"
#include "synod/quorum/value_tally.hpp"
#include "synod/ring/hash_ring.hpp"
#include "synod/ring/typed_ring.hpp"

namespace {

using std::size_t;
using std::uint64_t;
using width::excuse;
using width::suite;
using enum width::growth;

constexpr excuse asks_system{"the system judges a whole set of voters at a time", linear};
constexpr excuse beyond_the_stack{
    "above 64 members it takes several passes instead of a copy, since it may not allocate",
    quadratic};
constexpr excuse only_equality{"a type with only == has to be compared with every other one",
                               linear};

template <class Make>
auto listed(size_t n, Make make) {
  std::vector<decltype(make(n))> all;
  all.reserve(n);
  for (size_t i = 0; i < n; ++i) all.push_back(make(i));
  return all;
}
std::vector<size_t> shuffled(size_t n) {
  auto order = listed(n, [](size_t i) { return i; });
  synod::splitmix64 random{n};
  for (size_t i = n; i > 1; --i) std::swap(order[i - 1], order[random.below(i)]);
  return order;
}
uint64_t number_key(size_t i) { return synod::mix64(i + 1); }
std::string text_key(size_t i) { return "voter-" + std::to_string(10'000 + i) + ".example"; }
struct opaque_key {
  size_t number = 0;
  bool operator==(opaque_key const&) const = default;
};

// The mean cost of `cast(votes, i)` for all n voters of a new ballot.
void ballot(suite& s, width::row const& what, size_t n, auto const& empty, auto cast) {
  s.prepared(
      what, [&] { return empty; },
      [&](auto& votes) {
        for (size_t i = 0; i < n; ++i) width::keep(cast(votes, i));
        return 0;
      },
      n);
}

// An electorate's type does not name its system, so this serves all systems.
void electorate_votes(suite& s, synod::electorate<uint64_t> const& voters, excuse known) {
  size_t const n = voters.size();
  auto const order = shuffled(n);
  ballot(s, {.operation = "yes_no_tally vote", .known = known}, n, synod::tally_of(voters),
         [&](auto& votes, size_t i) { return votes.vote(number_key(order[i]), i % 4 != 0); });
  for (size_t const values : {size_t{1}, n}) {
    ballot(s,
           {.operation = values == 1 ? "value_tally vote" : "value_tally vote, distinct values",
            .known = known},
           n, synod::tally_of<uint64_t>(voters),
           [&](auto& votes, size_t i) { return votes.vote(number_key(order[i]), i % values); });
  }
}

// Hides the system from the rows, which would otherwise be compiled for each.
struct any_system {
  virtual ~any_system() = default;
  virtual void begin_ballot() = 0;
  virtual synod::verdict vote(std::span<size_t const> slots, std::span<int const> yes) = 0;
  virtual synod::verdict now() const = 0;
  virtual uint64_t commit_index(std::span<uint64_t const> values) const = 0;
  virtual synod::electorate<uint64_t> electorate(std::vector<uint64_t> const& keys) const = 0;
};

template <class Set, class System>
struct system_of final : any_system {
  explicit system_of(System const& given) : system(given) {}

  void begin_ballot() override { votes.emplace(system); }
  synod::verdict vote(std::span<size_t const> slots, std::span<int const> yes) override {
    for (size_t i = 0; i < slots.size(); ++i) width::keep(votes->vote(slots[i], yes[i] != 0));
    return now();
  }
  synod::verdict now() const override { return votes->now(); }
  uint64_t commit_index(std::span<uint64_t const> values) const override {
    return synod::commit_index<Set>(system, values);
  }
  synod::electorate<uint64_t> electorate(std::vector<uint64_t> const& keys) const override {
    return synod::electorate<uint64_t>::make(keys, system).value();
  }

  System const& system;
  std::optional<synod::tally<System, Set>> votes;
};

void rows_of(suite& s, any_system& system, size_t n, excuse tally_known, excuse electorate_known) {
  s.each({"tally constructor", linear}, 16, [&](size_t) { return system.begin_ballot(), 0; });
  auto const mixed = shuffled(n);
  auto const sorted = listed(n, [](size_t i) { return i; });
  struct pattern {
    char const* operation;
    std::vector<size_t> const& order;
    size_t no_every;
  };
  for (pattern const& p : {pattern{"tally vote", mixed, 4},
                           {"tally vote, split", mixed, 2},
                           {"tally vote, all yes in order", sorted, n + 1},
                           {"tally vote, all no in order", sorted, 1}}) {
    auto const yes = listed(n, [&](size_t i) { return int{(i + 1) % p.no_every != 0}; });
    s.prepared(
        {.operation = p.operation, .known = tally_known}, [&] { return system.begin_ballot(), 0; },
        [&](int) { return system.vote(p.order, yes); }, n);
  }
  s.each({.operation = "tally now", .known = tally_known}, 64,
         [&](size_t) { return system.now(); });

  auto const spread = listed(n, number_key);
  auto const lagging =
      listed(n, [&](size_t i) -> uint64_t { return i == 0 ? 0 : (1ULL << 50) + mixed[i]; });
  s.once({"commit_index", linear}, [&] { return system.commit_index(spread); });
  s.once({.operation = "commit_index, one laggard", .job = linear, .known = beyond_the_stack},
         [&] { return system.commit_index(lagging); });
  auto const make = [&] { return system.electorate(spread); };
  s.once({"electorate make", linear}, make);
  electorate_votes(s, make(), electorate_known);
}

template <class Set, class System>
void system_rows(suite& s, std::string const& name, System const& system, excuse tally_known = {},
                 excuse electorate_known = {}) {
  system_of<Set, System> erased{system};
  if (s.begin(name, system.size()))
    rows_of(s, erased, system.size(), tally_known, electorate_known);
}

template <size_t Capacity>
void systems(suite& s, size_t n) {
  using set = synod::voter_set_for<Capacity>;
  using synod::majority;
  auto const side = static_cast<size_t>(std::sqrt(n));
  system_rows<set>(s, "majority", majority{n});
  // Thresholds, flexible, fast and Byzantine systems are all counted like a majority.

  auto weights = listed(n, [](size_t i) { return 1 + (number_key(i) >> (24 + i % 40)); });
  system_rows<set>(s, "weighted, extreme", synod::basic_weighted<Capacity>::make(weights).value());

  system_rows<set>(s, "grid, square", synod::grid::make(side, n / side).value(), asks_system,
                   asks_system);
  system_rows<set>(s, "grid, two columns", synod::grid::make(n / 2, 2).value(), asks_system,
                   asks_system);

  auto const hierarchy = [&](std::string const& name, size_t (*group_of)(size_t),
                             bool is_weighted) {
    auto const members = listed(n, [&](size_t i) {
      return synod::grouped{static_cast<std::uint32_t>(group_of(i)), is_weighted ? weights[i] : 1};
    });
    auto const make = [&] { return synod::basic_hierarchy<Capacity>::make(members).value(); };
    system_rows<set>(s, name, make(), {}, asks_system);
    if (s.begin(name, n)) s.once({"make", linear}, make);
  };
  hierarchy("hierarchy, a zone of one", [](size_t i) { return i == 0 ? 2 : i % 2; }, false);
  hierarchy(
      "hierarchy, groups of three", [](size_t i) -> size_t { return number_key(i / 3); }, false);
  hierarchy("hierarchy, extreme weights", [](size_t i) { return i % 3; }, true);

  size_t const half = n - n / 4;
  system_rows<set>(
      s, "joint",
      synod::joint<majority, majority, set>::make(majority{half}, majority{half}, 2 * half - n)
          .value(),
      asks_system, asks_system);
  system_rows<set>(s, "witnessed",
                   synod::witnessed<majority, set>::make(majority{n}, set::first(n / 3)).value(),
                   asks_system, asks_system);
}

// Up to 64 members, in groups of four.
void expression(suite& s, size_t n) {
  std::string text = "majority(";
  for (size_t i = 0; i < n; i += 4) {
    text += i == 0 ? "3 of (" : ", 3 of (";
    for (size_t j = 0; j < 4; ++j) text += std::to_string(number_key(i + j)) + (j < 3 ? "," : ")");
  }
  text += ')';
  auto const parse = [&] { return synod::quorum_expression::parse(text).value(); };
  system_rows<synod::voter_set>(s, "expression", parse(), asks_system, asks_system);
  if (s.begin("expression", n)) s.once({"parse", linear}, parse);
}

// `named_tally` is the `typed_tally` of node IDs.
template <size_t Capacity, class Key>
void typed(suite& s, std::string const& name, size_t n, Key (*key_of)(size_t), excuse known = {}) {
  if (!s.begin(name, n)) return;
  using votes_type = synod::typed_tally<Key, Capacity>;
  auto const keys = listed(n, key_of);
  auto const order = shuffled(n);
  Key const stranger = key_of(n);
  s.once({.operation = "make", .job = linear, .known = {known.reason, quadratic}},
         [&] { return votes_type::make(keys); });
  auto votes = votes_type::make(keys).value();
  ballot(s, {.operation = "vote", .known = known}, n, votes,
         [&](auto& fresh, size_t i) { return fresh.vote(keys[order[i]], i % 4 != 0); });
  s.each({.operation = "vote of a stranger", .known = known}, 64,
         [&](size_t) { return votes.vote(stranger, true); });
  s.once({"for_each_pending", linear}, [&] {
    votes.for_each_pending([](Key const& key) { width::keep(key); });
    return 0;
  });
  s.each({"reset", linear}, 16, [&](size_t) { return votes.reset(), &votes; });
}

template <size_t Capacity>
void plurality(suite& s, size_t n) {
  if (!s.begin("plurality, a candidate for each voter", n)) return;
  using election = synod::plurality<Capacity, Capacity>;
  auto const papers = shuffled(n);
  auto const weights = listed(n, [](size_t i) { return number_key(i) >> (24 + i % 40); });
  s.once({"make", linear}, [&] { return election::make(n, weights); });
  s.once({"of", linear}, [&] { return election::of(n, papers); });
  auto const empty = election::make(n, weights).value();
  ballot(s, {"vote"}, n, empty, [&](auto& votes, size_t i) { return votes.vote(i, papers[i]); });
  s.each({"now"}, 64, [&](size_t) { return empty.now(); });
}

template <size_t Capacity>
void in_place(suite& s, size_t n) {
  systems<Capacity>(s, n);
  plurality<Capacity>(s, n);
  typed<Capacity>(s, "named_tally", n, +[](size_t i) { return synod::node_id{i + 1}; });
  typed<Capacity>(s, "typed_tally of text", n, text_key);
}

template <class Key>
struct staker {
  Key key;
  uint64_t stake;
};

template <class Key>
void values(suite& s, std::string const& name, size_t n, Key (*key_of)(size_t)) {
  if (!s.begin(name, n)) return;
  using voter = staker<Key>;
  using electorate = synod::electorate<voter, &voter::key, &voter::stake>;
  auto const keys = listed(n, key_of);
  auto const list = listed(n, [&](size_t i) { return voter{keys[i], 1ULL << (i % 40)}; });
  auto const order = shuffled(n);
  s.once({"electorate make", linear}, [&] { return electorate::make(list); });
  s.once({"tally_of a range", linear}, [&] { return synod::tally_of<Key>(keys); });
  auto const voters = electorate::make(list, synod::more_than(2, 3)).value();
  s.each({"contains"}, n, [&](size_t i) { return voters.contains(keys[order[i]]); });
  s.each({"weight_of"}, n, [&](size_t i) { return voters.weight_of(keys[order[i]]); });
  s.once({"tally_of an electorate", linear}, [&] { return synod::tally_of<Key>(voters); });

  auto votes = synod::tally_of<Key>(voters);
  auto const distinct = [&](auto& on, size_t i) { return on.vote(keys[order[i]], keys[i]); };
  ballot(s, {"vote, distinct values"}, n, votes, distinct);
  ballot(s, {"vote", constant, "vote, distinct values"}, n, votes,
         [&](auto& on, size_t i) { return on.vote(keys[order[i]], keys[0]); });
  ballot(s, {"abstain", constant, "vote"}, n, votes,
         [&](auto& on, size_t i) { return on.abstain(keys[order[i]]); });
  for (size_t i = 0; i < n / 2; ++i) distinct(votes, i);
  s.each({"vote, conflicting"}, n / 2,
         [&](size_t i) { return votes.vote(keys[order[i]], keys[1]); });
  s.each({"vote_of"}, n, [&](size_t i) { return votes.vote_of(keys[i]); });
  s.each({"weight_for"}, n, [&](size_t i) { return votes.weight_for(keys[i]); });
  s.once({"weights", linear}, [&] { return votes.weights(); });
  s.once({"pending", linear}, [&] { return votes.pending(); });
  s.once({"conflicting", linear}, [&] { return votes.conflicting(); });
  s.once({"abstainers", linear}, [&] { return votes.abstainers(); });
  s.once({"supporters", linear}, [&] { return votes.supporters(keys[0]); });
  s.once({"dissenters", linear}, [&] { return votes.dissenters(keys[0]); });
  s.prepared({"reset", linear}, [&] { return votes; }, [](auto& on) { return on.reset(), &on; });
}

struct server {
  std::string host;
};

void on_a_ring(suite& s, size_t n) {
  if (!s.begin("tally_of all replicas of a typed ring", n)) return;
  auto const servers = listed(n, [](size_t i) { return server{text_key(i)}; });
  auto const ring = synod::typed_ring<server, &server::host>::make(servers).value();
  auto const empty = synod::tally_of(ring.replicas("key", n)).value();
  auto const node = [&](size_t i) -> server const& { return ring[static_cast<std::uint32_t>(i)]; };
  ballot(s, {"vote by name"}, n, empty,
         [&](auto& votes, size_t i) { return votes.vote(node(i).host, true); });
  ballot(s, {"vote by node", constant, "vote by name"}, n, empty,
         [&](auto& votes, size_t i) { return votes.vote(node(i), true); });
}

}  // namespace

int main(int count, char** words) {
  suite s{count, words};
  for (size_t const n : s.sizes()) {
    if (n <= 1000) {  // only two capacities, for the sake of the compile time
      in_place<1000>(s, n);
    } else {
      in_place<10'000>(s, n);
    }
    typed<std::dynamic_extent>(s, "dynamic typed_tally of text", n, text_key);
    typed<std::dynamic_extent>(
        s, "dynamic typed_tally, only ==", n, +[](size_t i) { return opaque_key{i}; },
        only_equality);
    values(s, "value_tally of integers", n, number_key);
    values(s, "value_tally of text", n, text_key);
    on_a_ring(s, n);
  }
  for (size_t const n : {4U, 16U, 64U}) expression(s, n);
}
