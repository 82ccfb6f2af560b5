// SPDX-License-Identifier: BSL-1.0
// The calls of a sharded service, and their keys.
#include <string>
#include <string_view>
#include <vector>

#include "synod/shard/sharded.hpp"

struct add {
  std::string who;
#if SLIP == 1
  // expect: write `std::string_view shard_key\(\) const`
  std::string_view shard_key() { return who; }
#elif SLIP == 2
  // expect: write `std::string_view shard_key\(\) const`
  std::size_t shard_key() const { return who.size(); }
#else
  std::string_view shard_key() const { return who; }
#endif
};
struct balance_of {
  std::string who;
  std::string_view shard_key() const { return who; }
};
struct total {
#if SLIP == 3
  // expect: write `std::string_view shard_key\(\) const`
  std::string shard_key;
#endif
};
struct unlisted {};

struct accounts {
  using calls = synod::calls<add, balance_of, total>;
  int sum = 0;

  int apply(add const&) { return ++sum; }
  int query(balance_of const&) const { return sum; }
  int query(total const&) const { return sum; }
  void prepare(synod::transaction, add const&) {}
  void commit(synod::transaction, add const&) { ++sum; }
#if SLIP == 4
  // expect: transact: a command needs the members prepare, commit and abort
#else
  void abort(synod::transaction, add const&) {}
#endif
#if SLIP == 5
  // expect: shards cannot have a disk_machine
  using disk_machine_tag = void;
#endif
};

bool use(synod::sharded<accounts>& bank) {
#if SLIP == 6
  // expect: this call declares its key, so give no other
  return bank.call("ann", add{"bob"}).done();
#elif SLIP == 7
  // expect: this call declares its key, so give no other
  return synod::on("ann", add{"bob"}).key.empty();
#elif SLIP == 8
  // expect: this call declares no key
  return bank.call(total{}).done();
#elif SLIP == 9
  // expect: this call declares no key
  return bank.transact(add{"ann"}, total{}).done();
#elif SLIP == 10
  // expect: query_all: this query declares a key
  return bank.query_all(balance_of{"ann"}).done();
#elif SLIP == 11
  // expect: query_all: this is not one of the machine's queries
  return bank.query_all(add{"ann"}).done();
#elif SLIP == 12
  // expect: a key is text. Pass std::to_string
  return bank.call(0, total{}).done();
#elif SLIP == 13
  // expect: a key is text
  return synod::on(std::vector<char>{'a'}, total{}).key.empty();
#elif SLIP == 14
  // expect: does not name this in its list of `calls`
  return bank.call("ann", unlisted{}).done();
#elif SLIP == 15
  // expect: does not name this in its list of `calls`
  return bank.transact(synod::on("ann", unlisted{})).done();
#elif SLIP == 16
  // expect: deleted
  return std::move(bank).at("ann").call(total{}).done();
#else
  return bank.transact(add{"ann"}, add{"bob"}).done() && bank.call("ann", total{}).done();
#endif
}
