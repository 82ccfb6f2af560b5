// SPDX-License-Identifier: BSL-1.0
// Calls that declare their key, and the ways to give a key.
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "synod/machine/lease_table.hpp"
#include "synod/service/detail/limits.hpp"
#include "synod/service/leased.hpp"
#include "tests/runtime/shard/txn_support.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace txn_test {
using namespace ::txn_test;  // a unity build nests this file in another namespace
namespace declared {

struct add {
  std::string who;
  std::int64_t amount = 0;
  synod::lease_id lease{};
  std::string_view shard_key() const { return who; }
};
struct pay_in {
  std::string who;
  std::int64_t amount = 0;
  std::string const& shard_key() const { return who; }
};
struct numbered_balance {
  int number = 0;
  std::string shard_key() const { return std::to_string(number); }
};
struct named_balance {
  std::string who;
};

struct purse {
  using calls = synod::calls<pay_in, add, numbered_balance, named_balance>;
  std::map<std::string, std::int64_t> held;

  std::int64_t apply(pay_in const& call) { return held[call.who] += call.amount; }
  std::int64_t apply(add const& call) { return held[call.who] += call.amount; }
  bool prepare(synod::transaction, pay_in const& call) { return held[call.who] + call.amount >= 0; }
  void commit(synod::transaction, pay_in const& call) { apply(call); }
  void abort(synod::transaction, pay_in const&) {}
  std::int64_t query(numbered_balance const& call) const {
    return query(named_balance{call.shard_key()});
  }
  std::int64_t query(named_balance const& call) const {
    return held.contains(call.who) ? held.at(call.who) : 0;
  }
};
using purses = shard_test::fake_sharded<synod::with_leases<purse>>;

/// What each shard holds for a key.
inline std::vector<std::int64_t> shares(purses& bank, std::string const& who) {
  return bank.query_all(named_balance{who}).value();
}

TEST_CASE("keys: a call is routed by the key that it declares") {
  purses bank{shard_count};
  CHECK(bank.call(pay_in{ann, 100}).value() == 100);
  CHECK(bank.call(pay_in{bob, 1}, {.timeout = seconds(1)}).done());
  CHECK(bank.transact(pay_in{ann, -30}, pay_in{bob, 30}).done());
  CHECK(bank.transact(pay_in{ann, -71}, on(pay_in{bob, 71})).status() == call_status::aborted);
  auto const mixed = bank.transact(std::vector{pay_in{cy, 1}, pay_in{bob, 1}},
                                   on(ann, named_balance{ann}), numbered_balance{std::stoi(bob)});
  CHECK(std::get<0>(mixed.value()).size() == 2);
  CHECK(std::get<1>(mixed.value()) == 70);
  CHECK(std::get<2>(mixed.value()) == 31);

  status_slot const called, transacted;
  bank.call(pay_in{cy, 2}, called);
  bank.transact(pay_in{cy, 4}, pay_in{ann, 1}, transacted);
  bank.world.pass(seconds(1));
  CHECK((called.is(call_status::done) && transacted.is(call_status::done)));
  CHECK((shares(bank, ann) == std::vector<std::int64_t>{71, 0, 0}));
  CHECK((shares(bank, bob) == std::vector<std::int64_t>{0, 32, 0}));
  CHECK((shares(bank, cy) == std::vector<std::int64_t>{0, 0, 7}));
}

TEST_CASE("keys: a call takes the lock of the key that it declares") {
  purses bank{shard_count};
  auto const held = hold(bank.world, bank.link, {key_lock(ann)});
  CHECK(bank.call(pay_in{amy, 1}, {.timeout = seconds(1)}).done());
  CHECK(bank.call(pay_in{ann, 1}, {.timeout = seconds(1)}).status() == call_status::timed_out);
}

TEST_CASE("keys: a call under another key is not done") {
  purses bank{shard_count};
  auto const rejected = call_status::wrong_shard;
  CHECK(bank.at(ann).call(pay_in{bob, 1}).status() == rejected);
  CHECK(bank.at(ann).call(numbered_balance{std::stoi(bob)}).status() == rejected);
  auto const mine = bank.at(ann).lease(seconds(10)).value();
  CHECK(mine.call(add{bob, 1}).status() == rejected);

  synod::ordered in_order{bank.at(ann)};
  status_slot const first, second;
  in_order.submit(pay_in{bob, 1}, first);
  in_order.submit(pay_in{amy, 1}, second);
  bank.world.pass(seconds(1));
  CHECK((first.is(rejected) && second.is(call_status::done)));

  std::vector list{on(pay_in{bob, 1}), on(pay_in{ann, 1})};
  list[1].call.who = amy;  // the same shard, but another lock
  CHECK(bank.transact(list).status() == rejected);

  CHECK(mine.call(add{amy, 1}).value() == 2);
  CHECK(sum(shares(bank, bob)) == 0);
  CHECK(synod::list_limits(bank.at(bob)).done());  // these are no calls of the machine
}

TEST_CASE("keys: a key may point into the call that is moved") {
  purses bank{shard_count};
  for (auto const& who : {ann, bob, cy}) {
    bank.call(pay_in{who, 5}).value();
    named_balance query{who};
    std::string_view key = query.who;
    CHECK(bank.call(key, std::move(query)).value() == 5);
    query = {who};
    key = query.who;
    CHECK(on(key, std::move(query)).key == who);
  }
}

TEST_CASE("keys: a character array ends at its size or its first null") {
  struct {
    char full[2] = {'a', 'b'};
    char padded[4] = "c";
  } const names;
  CHECK(on(names.full, total{}).key == "ab");
  CHECK(on(names.padded, total{}).key == "c");
  CHECK(on({names.padded, 2}, total{}).key.size() == 2);
}

template <class Service>
constexpr bool gives_shard = requires { std::declval<Service>().at("key"); };
static_assert(gives_shard<purses const&> && !gives_shard<purses>);

struct plain {
  struct set {
    std::string key;
  };
  using calls = synod::calls<set>;
  void apply(set const&) {}
};
struct keyed {
  struct set {
    std::string key;
    std::string_view shard_key() const { return key; }
  };
  using calls = synod::calls<set>;
  void apply(set const&) {}
};

TEST_CASE("keys: declaring a key does not change the machine's signature") {
  CHECK(sh::program_of<plain>().signature == sh::program_of<keyed>().signature);
  CHECK(sh::call_bytes<plain>(plain::set{"a"}) == sh::call_bytes<keyed>(keyed::set{"a"}));
}

}  // namespace declared
}  // namespace txn_test
// NOLINTEND(bugprone-chained-comparison)
