// SPDX-License-Identifier: BSL-1.0
// Whatever nodes are called, shares are as even as chance allows, and no two nodes share a point.
//
// Of n points in random places, v are a node's, and it owns Beta(v, n - v) of the hash space. Where
// that is r times its part v / n, Chernoff's bound for so much or more (less, for r < 1) is
// exp(-v (r - 1 - ln r)). A share strays where this is below exp(-40), which is 4e-18: with 160
// points below 0.45 or above 1.85 of its part. Nobody will see that happen by chance.
#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <iterator>
#include <string>
#include <string_view>
#include <vector>

#include "synod/base/detail/random.hpp"
#include "synod/ring.hpp"
#include "synod/ring/maglev.hpp"
#include "synod/ring/rendezvous.hpp"
#include "synod/ring/thinned_ring.hpp"
#include "synod/ring/token_ring.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/placed_nodes.hpp"

using synod::basic_hash_ring;
using synod::basic_ring_node;
using synod::node_id;

namespace {

// The rule of old: virtual node i is the name's hash under seed i.
struct seeded : synod::xxh3 {
  using virtual_nodes = synod::xxh3;
};

constexpr double beyond_chance = 40;

bool share_strays(double of_its_part, double points) {
  return !(points * (of_its_part - 1 - std::log(of_its_part)) < beyond_chance);
}
// The same bound for things counted, where so many are expected.
bool count_strays(double count, double expected) {
  double const r = count / expected;
  double const off = r > 0 ? r * std::log(r) - r + 1 : 1;
  return !(expected * off < beyond_chance);
}

template <class Ring>
std::size_t shared_points(Ring const& ring) {
  std::size_t shared = 0;
  auto at = ring.points();
  synod::ring_point last = *at;
  for (at.advance(); !at.done(); at.advance()) {
    shared += (*at).point == last.point;
    last = *at;
  }
  return shared;
}

// The nodes whose share strays, and the points that stand on others.
template <class Ring>
std::size_t faults(Ring const& ring) {
  std::size_t found = shared_points(ring);
  for (auto const& node : ring.balance()) {
    double const part = double(node.points) / double(ring.point_count());
    found += share_strays(node.share.fraction() / part, node.points);
  }
  return found;
}

template <class Hash, class Name>
std::size_t faults_of(std::vector<basic_ring_node<Name>> const& nodes) {
  return faults(basic_hash_ring<Hash, Name>::make(nodes).value());
}

std::string text(char const* format, unsigned i) {
  char made[200];
  return {made, static_cast<std::size_t>(std::snprintf(made, sizeof made, format, i, i * 7919u))};
}
// As uuids are written, of random bits.
std::string uuid(unsigned i) {
  synod::splitmix64 random{i};
  char made[40];
  std::snprintf(made, sizeof made, "%08x-%04x-4%03x-a%03x-%012llx", unsigned(random()),
                unsigned(random() & 0xffff), unsigned(random() & 0xfff), unsigned(random() & 0xfff),
                static_cast<unsigned long long>(random() >> 16));
  return made;
}
// 40 characters alike, but for the one at place i % 40.
std::string odd_one(unsigned i) {
  std::string made(40, 'x');
  made[i % 40] = static_cast<char>('a' + i / 40);
  return made;
}
std::string bits(unsigned i) {
  std::string made(16, '0');
  for (std::size_t b = 0; b < 16; ++b) made[15 - b] = static_cast<char>('0' + (i >> b & 1));
  return made;
}
std::string number(unsigned i) {
  return {'\0', '\0', static_cast<char>(i >> 8), static_cast<char>(i & 0xff)};
}

template <class Name>
struct family {
  char const* what;
  Name (*name)(unsigned);
};

constexpr family<std::string> texts[]{
    {"one character", [](unsigned i) { return std::string(1, static_cast<char>('!' + i)); }},
    {"two characters",
     [](unsigned i) { return std::string{char('a' + i / 26), char('a' + i % 26)}; }},
    {"1 to 100 equal characters", [](unsigned i) { return std::string(i + 1, 'a'); }},
    {"counted", [](unsigned i) { return text("%u", i); }},
    {"n0", [](unsigned i) { return text("n%u", i); }},
    {"db1", [](unsigned i) { return text("db%u", i + 1); }},
    {"node-0", [](unsigned i) { return text("node-%u", i); }},
    {"node0001", [](unsigned i) { return text("node%04u", i + 1); }},
    {"hexadecimal", [](unsigned i) { return text("%08x", i); }},
    {"binary digits", bits},
    {"binary number", number},
    {"last byte of an address", [](unsigned i) { return text("10.0.0.%u", i + 1); }},
    {"address and port", [](unsigned i) { return text("10.0.0.%u:6379", i + 1); }},
    {"third byte of an address", [](unsigned i) { return text("10.0.%u.1:6379", i); }},
    {"ports", [](unsigned i) { return text("localhost:%u", 7000 + i); }},
    {"IPv6", [](unsigned i) { return text("[2001:db8::%x]:2379", i + 1); }},
    {"host names", [](unsigned i) { return text("cache-%u.eu-west-1.example.com", i); }},
    {"first label", [](unsigned i) { return text("%u.shard.example.com", i); }},
    {"pods", [](unsigned i) { return text("redis-%u.redis.default.svc.cluster.local:6379", i); }},
    {"uuids", uuid},
    {"uuids counted", [](unsigned i) { return text("00000000-0000-4000-a000-%012u", i); }},
    {"one place differs", odd_one},
    {"long prefix", [](unsigned i) { return std::string(37, 'p') + text("%03u", i); }},
    {"long suffix", [](unsigned i) { return text("%03u", i) + std::string(37, 's'); }},
    {"number twice", [](unsigned i) { return text("%u/%u", i); }},
};
constexpr family<node_id> numbers[]{
    {"i", [](unsigned i) { return node_id{i}; }},
    {"i << 8", [](unsigned i) { return node_id{std::uint64_t{i} << 8}; }},
    {"i << 32", [](unsigned i) { return node_id{std::uint64_t{i} << 32}; }},
    {"i << 56", [](unsigned i) { return node_id{std::uint64_t{i} << 56}; }},
    {"i << 32 | i", [](unsigned i) { return node_id{std::uint64_t{i} << 32 | i}; }},
    {"i << 32 | i << 24", [](unsigned i) { return node_id{std::uint64_t{i} << 32 | i << 24}; }},
    {"i in every byte",
     [](unsigned i) { return node_id{i * std::uint64_t{0x0101'0101'0101'0101}}; }},
    {"~i", [](unsigned i) { return node_id{~std::uint64_t{i}}; }},
    {"i * 2^64 / phi",
     [](unsigned i) { return node_id{i * std::uint64_t{0x9e37'79b9'7f4a'7c15}}; }},
};

// Families of 3, 10 and 90 nodes, each given as its nodes.
template <class View, class Name, std::size_t N, class Check>
void each_family(family<Name> const (&families)[N], Check check) {
  for (auto const& [what, name] : families) {
    for (unsigned const count : {3u, 10u, 90u}) {
      std::vector<Name> names;
      for (unsigned i = 0; i < count; ++i) names.push_back(name(i));
      std::vector<basic_ring_node<View>> nodes;
      for (Name const& one : names) nodes.push_back({one});
      CAPTURE(what, count);
      check(nodes);
    }
  }
}
template <class Check>
void each_family(Check check) {
  each_family<std::string_view>(texts, check);
  each_family<node_id>(numbers, check);
}

// Names of a scheme drawn at random: what stands before and behind, how numbers are written, where
// they begin and how far apart they are. 2 to 21 nodes of weights 0.5 to 2.
std::vector<std::string> random_names(synod::splitmix64& random) {
  static constexpr char const* formats[]{"%u", "%03u", "%05u", "%x", "%08X", "%u.0", "%u:%u"};
  bool const are_short = random.below(2) == 0;  // as most people's are: "db1"
  auto const some = [&](std::uint64_t most) {
    std::size_t const length = random.below(are_short ? 4 : most);
    std::string made(length, static_cast<char>('a' + random.below(26)));
    if (random.below(2) == 0) return made;
    for (char& c : made) c = static_cast<char>(' ' + random.below(95));
    return made;
  };
  std::string const before = some(32);
  std::string const behind = some(24);
  char const* const format = formats[random.below(std::size(formats))];
  auto const first = static_cast<unsigned>(random.below(1000));
  auto const step = static_cast<unsigned>(1 + random.below(random.below(2) == 0 ? 1 : 5000));
  std::vector<std::string> names(2 + random.below(20));
  for (unsigned i = 0; i < names.size(); ++i) {
    names[i] = before + text(format, first + i * step) + behind;
  }
  return names;
}

// Of so many families, those with a fault; and how far all shares spread, in relation to chance.
struct spread_of_many {
  std::size_t faulty = 0;
  double deviation = 0;
};
template <class Hash>
spread_of_many many_families(int count, unsigned seed = 1) {
  synod::splitmix64 random{seed};
  spread_of_many all;
  double squares = 0;
  double nodes = 0;
  for (int i = 0; i < count; ++i) {
    auto const names = random_names(random);
    std::vector<synod::ring_node> given;
    for (auto const& name : names) given.push_back({name, 0.5 + double(random.below(16)) / 10});
    auto const ring = basic_hash_ring<Hash>::make(given).value();
    all.faulty += faults(ring) > 0;
    auto const points = double(ring.point_count());
    for (auto const& node : ring.balance()) {
      double const part = node.points / points;
      double const off = node.share.fraction() - part;
      squares += off * off / (part * (1 - part) / (points + 1));  // the variance of Beta
    }
    nodes += double(given.size());
  }
  all.deviation = std::sqrt(squares / nodes);
  return all;
}

// How many of the keys 0, 1, 2 ... each node has.
constexpr int keys = 20'000;
template <class Placement>
std::vector<double> keys_of(Placement const& placement) {
  std::vector<double> count(placement.size());
  for (int key = 0; key < keys; ++key) count[placement.owner_index(key)] += 1;
  return count;
}

// Of a table without one node, the slots that went from one of the others to another, as a part of
// those that had to go.
template <class Hash, class Name>
double moved_beside(std::vector<basic_ring_node<Name>> const& nodes) {
  auto const before = synod::basic_maglev<Hash, Name>::make(nodes).value();
  auto const gone = before.nodes().front().name;
  auto const after = before.without(gone).value();
  double moved = 0;
  double had_to = 0;
  for (std::size_t i = 0; i < before.slot_count(); ++i) {
    auto const owner = before.nodes()[before.slot(i)].name;
    (owner == gone ? had_to : moved) += owner != after.nodes()[after.slot(i)].name;
  }
  return moved / had_to;
}

}  // namespace

TEST_CASE("rings are even, whatever nodes are called", "[ring][names][heavy]") {
  each_family([]<class Name>(std::vector<basic_ring_node<Name>> const& nodes) {
    CHECK(faults_of<synod::xxh3>(nodes) == 0);
    CHECK(faults_of<synod::xxh64>(nodes) == 0);
  });
}

TEST_CASE("rings are even for ten thousand schemes of names", "[ring][names][heavy]") {
  auto const found = many_families<synod::xxh3>(10'000);
  CHECK(found.faulty == 0);
  CHECK(found.deviation == Catch::Approx(1).epsilon(0.03));  // of 115 000 shares
}
// synod-test-ring "a million schemes of names"
TEST_CASE("a million schemes of names", "[.long]") {
  auto const found = many_families<synod::xxh3>(1'000'000);
  CHECK(found.faulty == 0);
  CHECK(found.deviation == Catch::Approx(1).epsilon(0.003));
}

// What these tests are for: virtual node i at the name's hash under seed i was the rule once.
TEST_CASE("points by seeds of the hash are noticed", "[ring][names][heavy]") {
  CHECK(faults_of<seeded, std::string_view>({{"db1"}, {"db2"}, {"db3"}}) > 100);
  CHECK(faults_of<seeded, node_id>({{{0}}, {{0x1'0100'0000}}, {{0x2'0200'0000}}}) > 10);
  auto const found = many_families<seeded>(1000);
  CHECK(found.faulty > 0);
  CHECK(found.deviation > 1.1);
}

TEST_CASE("thinned rings are even, whatever nodes are called", "[ring][names][thinned][heavy]") {
  each_family([]<class Name>(std::vector<basic_ring_node<Name>> const& nodes) {
    auto const ring = synod::basic_thinned_ring<synod::xxh3, Name>::make(nodes).value();
    // A key that sees no point in a whole turn goes to the owner that it has on a plain ring.
    double const unseen = std::pow(127.0 / 128, double(ring.point_count()));
    double const variance = (1.0 / 255 + unseen * unseen) / 160;
    std::size_t strays = 0;
    auto const count = keys_of(ring);
    for (std::size_t i = 0; i < ring.size(); ++i) {
      double const share = ring.balance()[i].share.fraction();
      strays += share_strays(share * double(ring.size()), 1 / variance);
      strays += count_strays(count[i], share * keys);
    }
    CHECK(strays == 0);
  });
}

TEST_CASE("rendezvous is even, whatever nodes are called", "[ring][names][rendezvous][heavy]") {
  each_family([]<class Name>(std::vector<basic_ring_node<Name>> const& nodes) {
    auto const count = keys_of(synod::basic_rendezvous<synod::xxh3, Name>::make(nodes).value());
    auto const strays = [&](double n) { return count_strays(n, keys / double(nodes.size())); };
    CHECK(std::count_if(count.begin(), count.end(), strays) == 0);
  });
}

// Slots are dealt out in turn, so that shares are equal whatever the permutations are. They show
// when a node leaves: of 90, half as much again moves as must; under equal skips 5 to 20 times
// that.
TEST_CASE("Maglev tables change little, whatever nodes are called",
          "[ring][names][maglev][heavy]") {
  each_family([]<class Name>(std::vector<basic_ring_node<Name>> const& nodes) {
    CHECK(moved_beside<synod::xxh3>(nodes) < (nodes.size() > 10 ? 1 : 0.25));
  });
}

// They are founded in the order of hashed points; their neighbours hold the replicas.
TEST_CASE("tokens of all nodes stand mixed, whatever nodes are called",
          "[ring][names][tokens][heavy]") {
  each_family([]<class Name>(std::vector<basic_ring_node<Name>> const& nodes) {
    auto const ring = synod::basic_token_ring<synod::xxh3, Name>::make(nodes).value();
    std::size_t pairs = 0;
    for (std::size_t i = 1; i < ring.point_count(); ++i) {
      pairs += ring.point(i - 1).node == ring.point(i).node;
    }
    CHECK_FALSE(count_strays(double(pairs), 159));
  });
}
