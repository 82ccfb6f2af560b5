// SPDX-License-Identifier: BSL-1.0
// A `kv` beside the plain model, and its containers beside plain ones.
#include "tests/toolkit/machine/kv_model.hpp"

#include <map>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "tests/support/catch.hpp"
#include "tests/support/repetitions.hpp"
#include "tests/toolkit/machine/kv_draw.hpp"

using namespace synod::test;
using namespace synod::machine;

TEST_CASE("a kv answers and holds what the plain model does", "[machine][kv][model]") {
  for (std::uint64_t seed = 1; seed <= synod::test::repetitions(40); ++seed) {
    CAPTURE(seed);
    kv_draw draw{seed};
    store kv{kv_draw::limits(), seed};
    kv_model model{kv_draw::limits()};
    std::size_t differences = 0;
    for (int i = 0; i < 1000; ++i) {
      draw.next(
          [&](auto const& command) { differences += kv.tell(command) != model.tell(command); });
      std::uint64_t held = 0;
      std::optional<std::uint64_t> first;
      for (auto const& [key, each] : model.content()) {
        held += key.size() + each.value.size();
        if (each.deadline && (!first || *each.deadline < *first)) first = each.deadline;
      }
      auto const next = kv.machine.next_deadline();
      differences += kv.machine.size() != model.content().size();
      differences += kv.machine.bytes() != held;
      differences += next.has_value() != first.has_value() || (next && next->ns != *first);
      for (auto const key : kv_draw::all_keys) {
        differences += kv.ask(kv_get{view(key)}) != model.tell(kv_get{view(key)});
        differences += kv.remaining(key) != model.tell(kv_remaining{view(key)});
      }
    }
    CHECK(differences == 0);
  }
}

TEST_CASE("many keys, with removals among them, are found again", "[machine][kv][model]") {
  std::mt19937_64 random{3};
  store kv;
  std::map<std::string, std::string> model;
  for (int i = 0; i < 60'000; ++i) {
    auto const key = "key:" + std::to_string(random() % 5'000);
    if (random() % 5 < 2) {
      CHECK(kv.remove({key}).number == static_cast<std::int64_t>(model.erase(key)));
    } else {
      auto const value = std::string(random() % 200, 'v');
      kv.set(key, value);
      model[key] = value;
    }
  }
  REQUIRE(kv.machine.size() == model.size());
  std::size_t differences = 0;
  for (int i = 0; i < 5'000; ++i) {
    auto const key = "key:" + std::to_string(i);
    auto const there = model.find(key);
    auto const found = kv.get(key);
    differences +=
        found.has_value() != (there != model.end()) || (found && *found != there->second);
  }
  CHECK(differences == 0);
}

TEST_CASE("keys whose hashes collide are kept apart, through removals", "[machine][kv][model]") {
  // A number from 1 on; 0 is none.
  detail::probed_table<std::uint32_t> table;
  std::mt19937_64 random{5};
  std::map<std::uint32_t, std::uint64_t> model;  // number to hash
  std::uint32_t next = 1;
  std::size_t differences = 0;
  for (int i = 0; i < 20'000; ++i) {
    if (model.size() < 40 && random() % 2 == 0) {
      // Few hashes, many of them at the end of the table, from where they are pushed to its front.
      auto const hash =
          random() % 2 == 0 ? random() % 4 - std::uint64_t{2} : std::uint64_t{random() % 8};
      differences += table.add(hash, next, [&](auto n) { return model.at(n); }) != next;
      model[next++] = hash;
    } else if (!model.empty()) {
      auto which = model.begin();
      std::advance(which, static_cast<std::ptrdiff_t>(random() % model.size()));
      table.remove(which->second, [&](auto n) { return n == which->first; });
      model.erase(which);
    }
    for (auto const& [number, hash] : model) {
      auto const* const found = table.find(hash, [&, is = number](auto n) { return n == is; });
      differences += found == nullptr || *found != number;
    }
    std::set<std::uint32_t> met;
    for (std::uint64_t hash = 0; hash < 10; ++hash) {
      table.find(hash - 2, [&](std::uint32_t n) { return met.insert(n), false; });
    }
    differences += met.size() != model.size();
    std::size_t walked = 0;
    table.for_each([&](std::uint32_t n) { walked += model.count(n); });
    differences += walked != model.size() || table.size() != model.size();
  }
  CHECK(differences == 0);
}

TEST_CASE("keys end in the order of their deadlines, then of their names (D3)",
          "[machine][kv][model][kv_ties_by_place]") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    std::mt19937_64 random{seed};
    detail::kv_table table{seed};
    std::map<std::string, std::uint64_t> deadlines;
    for (int i = 0; i < 300; ++i) {
      auto const key = "k" + std::to_string(random() % 80);
      auto* const found = table.find_writable(view(key));
      if (found == nullptr) {
        table.add(view(key), {});
      } else if (random() % 4 == 0) {
        table.remove(*found->head());
        deadlines.erase(key);
      } else if (random() % 4 == 0) {
        table.set_deadline(*found, detail::never);
        deadlines.erase(key);
      } else {
        deadlines[key] = 1 + random() % 12;
        table.set_deadline(*found, synod::instant{deadlines[key]});
      }
    }
    std::set<std::pair<std::uint64_t, std::string>> order;
    for (auto const& [key, at] : deadlines) order.emplace(at, key);
    std::size_t differences = 0;
    for (auto const& [at, key] : order) {
      REQUIRE(table.first_deadline() == synod::instant{at});
      auto const* const first = table.find(view(key));
      REQUIRE(first != nullptr);
      differences += first->deadline() != synod::instant{at};
      table.remove_first_while([](synod::instant) { return true; }, 1);
      differences += table.find(view(key)) != nullptr;
    }
    CHECK(differences == 0);
    CHECK(!table.first_deadline());
  }
}

TEST_CASE("a step of any length ends the first keys, however many share a deadline",
          "[machine][kv][model]") {
  std::size_t differences = 0;
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    std::mt19937_64 random{seed};
    detail::kv_table table{seed};
    std::set<std::pair<std::uint64_t, std::string>> order;
    for (int i = 0; i < 300; ++i) {
      auto const& [at, key] = *order.emplace(1 + random() % seed, std::to_string(random())).first;
      table.set_deadline(table.add(view(key), {}), synod::instant{at});
    }
    while (!order.empty()) {
      auto const most = static_cast<std::int64_t>(1 + random() % 150);
      std::int64_t ended = 0;
      for (; ended < most && !order.empty(); ++ended) order.erase(order.begin());
      differences += table.remove_first_while([](synod::instant) { return true; }, most) != ended;
      differences += table.size() != order.size();
      for (auto const& [at, key] : order) differences += table.find(view(key)) == nullptr;
    }
  }
  CHECK(differences == 0);
}

TEST_CASE("a value that shrank far gives its memory back", "[machine][kv]") {
  detail::kv_record record{view("key"), view(std::string(100'000, 'x'))};
  auto const* const large = record.key().data();
  record.set_value(view(std::string(60'000, 'y')));
  CHECK(record.key().data() == large);
  record.set_value(view("z"));
  CHECK(record.key().data() != large);
  auto const* const small = record.key().data();
  record.set_value(view("zz"));
  CHECK(record.key().data() == small);
  CHECK(detail::same_bytes(record.value(), view("zz")));
}

TEST_CASE("a record knows its room whatever the sizes of its values were", "[machine][kv]") {
  for (std::size_t between = 25; between <= 109; ++between) {
    CAPTURE(between);
    detail::kv_record record{view("key"), view(std::string(100, 'x'))};  // in a block of 112
    std::string const value(between, 'y');
    CHECK(!record.set_value(view(value)));
    CHECK(detail::same_bytes(record.value(), view(value)));
    CHECK(!record.set_value(view(std::string(109, 'z'))));
    CHECK(!record.set_value(view(value)));
    CHECK(record.set_value(view(std::string(110, 'z'))));
  }
}

TEST_CASE("keys that differ in any one byte, or in length, are not the same", "[machine][kv]") {
  std::size_t wrong = 0;
  for (std::size_t size = 0; size <= 40; ++size) {
    std::string const key(size, 'k');
    wrong += !detail::same_bytes(view(key), view(std::string(size, 'k')));
    wrong += detail::same_bytes(view(key), view(key + 'k'));
    for (std::size_t at = 0; at < size; ++at) {
      std::string other = key;
      other[at] = 'j';
      wrong += detail::same_bytes(view(key), view(other));
    }
  }
  CHECK(wrong == 0);
}

TEST_CASE("keys are ordered as strings of unsigned bytes", "[machine][kv]") {
  std::vector<std::string> keys;
  for (std::size_t size = 0; size <= 20; ++size) {
    keys.emplace_back(size, 'k');
    for (std::size_t at = 0; at < size; ++at) {
      for (char const other : {'\0', '\xff'}) keys.emplace_back(size, 'k')[at] = other;
    }
  }
  std::size_t wrong = 0;
  for (auto const& a : keys) {
    for (auto const& b : keys) wrong += detail::comes_before(view(a), view(b)) != (a < b);
  }
  CHECK(wrong == 0);
}

TEST_CASE("a get answers as the codec does, for keys and values of every size", "[machine][kv]") {
  std::mt19937_64 random{1};
  kv machine;
  std::vector<std::byte> room(256);
  auto const encoded = [&](auto const& command) {
    return std::span{room}.first(encode_command(command, room).value());
  };
  std::size_t wrong = 0;
  auto const expect = [&](std::span<std::byte const> question, kv_response const& response) {
    std::vector<std::byte> expected(160), out(160);
    std::size_t const size = synod::encode(response, expected).value();
    wrong += machine.query(question, std::span{out}.first(size - 1)) != size;
    wrong += out != std::vector<std::byte>(160);
    wrong += machine.query(question, std::span{out}.first(size)) != size || out != expected;
  };
  for (std::string key; key.size() <= 34; key += 'k') {
    expect(encoded(kv_get{view(key)}), {kv_status::absent});
    for (std::string value; value.size() <= 130; value += static_cast<char>(random())) {
      machine.apply({1}, encoded(kv_set{.key = view(key), .value = view(value)}), {});
      expect(encoded(kv_get{view(key)}), {kv_status::ok, 0, view(value)});
    }
    std::size_t const size = encoded(kv_get{view(key)}).size();
    expect(std::span{room}.first(size - 1), {kv_status::bad_command});
    expect(std::span{room}.first(size + 1), {kv_status::bad_command});
  }
  CHECK(wrong == 0);
}

TEST_CASE("numbered keys spread evenly over buckets, segments and tags", "[machine][kv]") {
  double worst = 0;
  for (std::size_t const size : {8u, 11u, 16u, 17u, 24u, 32u}) {
    for (std::size_t at = 0; at + 5 <= size; at += 3) {
      detail::kv_hash const hash{at};
      int counts[3][128]{};
      std::string key(size, '0');
      for (int n = 0; n < 128 * 32; ++n) {
        std::uint64_t const bits = hash(view(key.replace(at, 5, std::to_string(10'000 + n))));
        ++counts[0][bits % 128], ++counts[1][(bits >> 32) % 128], ++counts[2][bits >> 57];
      }
      for (auto const& part : counts) {
        double chi_squared = 0;
        for (int const count : part) chi_squared += (count - 32) * (count - 32) / 32.0;
        worst = std::max(worst, chi_squared);
      }
    }
  }
  CHECK(worst < 127 + 5 * 16);  // the mean and five standard deviations
}

TEST_CASE("values are found behind a bucket that overflowed more often than it counts",
          "[machine][kv]") {
  detail::probed_table<int> table;
  for (int n = 1; n <= 600; ++n) table.add(0, n, [](int) { return std::uint64_t{0}; });
  for (int n = 1; n <= 600; ++n) {
    auto const is = [n](int each) { return each == n; };
    REQUIRE(table.find(0, is) != nullptr);
    table.remove(0, is);
    REQUIRE(table.find(0, is) == nullptr);
  }
}

TEST_CASE("a vector in pages that shrinks and grows again holds what a plain one does",
          "[machine][kv]") {
  detail::paged_vector<std::size_t, 4> paged;
  std::vector<std::size_t> plain;
  std::size_t count = 0;
  std::size_t differences = 0;
  for (std::size_t const size : {40u, 3u, 9u, 8u, 17u, 0u, 41u, 12u, 13u}) {
    while (plain.size() < size) plain.push_back(++count), paged.push_back(count);
    while (plain.size() > size) plain.pop_back(), paged.pop_back();
    REQUIRE(paged.size() == size);
    for (std::size_t i = 0; i < size; ++i) differences += paged[i] != plain[i];
  }
  CHECK(differences == 0);
}

TEST_CASE("no step of a table's growth, and no write after a copy, touches more than a segment",
          "[machine][kv][OP27]") {
  static std::size_t touched = 0;
  struct counted {
    std::uint64_t number = 0;
    counted(std::uint64_t n = 0) : number(n) {}
    counted(counted const&) = default;
    counted& operator=(counted const& other) { return ++touched, number = other.number, *this; }
    explicit operator bool() const { return number != 0; }
  };
  auto const hash = [](std::uint64_t n) { return synod::hash_key<synod::xxh3>(n); };
  detail::segmented_table<counted> table;
  detail::segmented_table<counted> copy;
  std::size_t most = 0;
  for (std::uint64_t n = 1; n <= 30'000; ++n) {
    if (n == 20'001) copy = table;
    table.add(hash(n), n, [&](counted const& each) { return hash(each.number); });
    most = std::max(most, std::exchange(touched, 0));
  }
  CHECK(most < 2'000);
  std::size_t differences = 0;
  for (std::uint64_t n = 1; n <= 30'000; ++n) {
    auto const is = [&](counted const& each) { return each.number == n; };
    differences += table.find(hash(n), is) == nullptr;
    differences += (copy.find(hash(n), is) == nullptr) != (n > 20'000);
  }
  CHECK(differences == 0);
}
