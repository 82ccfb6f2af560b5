// SPDX-License-Identifier: BSL-1.0
// Types whose encoding would lose data, and decoded views that would dangle.
#include <string>
#include <vector>

#include "synod/machine/cow_map.hpp"
#include "synod/reflect.hpp"
#include "synod/ring/hash_members.hpp"

struct account {
  account() = default;
  std::string owner;
  std::int32_t balance = 0;
};
struct statement {
  std::vector<account> accounts;
};
#if SLIP == 1
// expect: does not name every member.*synod_unstored
BOOST_HANA_ADAPT_STRUCT(account, owner);
auto const size = synod::encoded_size(account{});
#elif SLIP == 2
// expect: does not name every member
BOOST_HANA_ADAPT_STRUCT(account, balance);
auto const nested = synod::encoded_size(statement{});
#elif SLIP == 3
// expect: does not name every member
BOOST_HANA_ADAPT_STRUCT(account, owner);
auto const key = synod::hash_members(account{});
#elif SLIP == 4
// expect: names a member twice
BOOST_HANA_ADAPT_STRUCT(account, owner, owner);
auto const size = synod::encoded_size(account{});
#else
BOOST_HANA_ADAPT_STRUCT(account, owner, balance);
auto const nested = synod::encoded_size(statement{});
auto const key = synod::hash_members(account{});
#endif

struct basket : std::vector<int> {
  basket() = default;
#if SLIP == 5
  // expect: make the container a member
  // at most: 18 lines
  int total = 0;
#endif
};
auto const basket_size = synod::encoded_size(basket{});

struct message {
  std::span<std::byte const> body;
};
std::vector<std::byte> received();
void read() {
#if SLIP == 6
  // expect: store the bytes in a variable
  auto const got = synod::decode<message>(received());
#elif SLIP == 7
  // expect: store the bytes in a variable
  auto const got = synod::read_frame(1, received(), 100);
#else
  auto const bytes = received();
  (void)synod::decode<message>(bytes);
  (void)synod::decode<message>(std::span{bytes});
  (void)synod::decode<std::string>(received());
#endif
}

class point {
 public:
  template <std::size_t>
#if SLIP == 8
  // expect: get<I>\(\) returns a copy
  int get() {
#else
  int& get() {
#endif
    return x_;
  }

 private:
  int x_ = 0;
};
template <>
struct std::tuple_size<point> : std::integral_constant<std::size_t, 1> {};
template <>
struct std::tuple_element<0, point> : std::type_identity<int> {};
bool is_point() { return synod::decode<point>(received()).has_value(); }

#if SLIP == 9
// expect: make the container a member
// at most: 18 lines
struct ledger : synod::cow_map<int, int> {
  ledger() = default;
  long total = 0;
};
auto const ledger_size = synod::encoded_size(ledger{});
#endif

struct customer {
  std::int32_t visits;
  bool is_frozen;  // where there would be padding
  std::int64_t id;
  std::string cache;
};
auto synod_unstored(customer const&) { return synod::unstored<&customer::cache>{}; }
#if SLIP == 10
// expect: does not name every member
BOOST_HANA_ADAPT_STRUCT(customer, visits, id);
#elif SLIP == 11
// expect: Either describe it, or omit it
BOOST_HANA_ADAPT_STRUCT(customer, visits, is_frozen, id, cache);
#elif SLIP == 12
// expect: needs a description
// at most: 18 lines
#else
BOOST_HANA_ADAPT_STRUCT(customer, visits, is_frozen, id);
#endif
auto const customer_size = synod::encoded_size(customer{});
