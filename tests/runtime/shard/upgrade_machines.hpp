// SPDX-License-Identifier: BSL-1.0
// Several versions of one state machine with a part.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "synod/machine/part.hpp"
#include "synod/shard/transaction.hpp"

namespace upgrade_test {

using synod::context;
using synod::transaction;
using balances = std::map<std::string, std::int64_t>;

struct balance_of {
  std::string who;
};
struct add_bonus {
  std::string who;
};
struct count_visit {};

namespace v1 {
struct deposit {
  std::string who;
  std::int64_t amount = 0;
};
struct visits {
  using calls = synod::calls<count_visit>;
  std::int64_t count = 0;

  std::int64_t apply(count_visit const&) { return ++count; }
};
struct bank {
  using calls = synod::calls_with_parts<deposit, balance_of, add_bonus>;
  balances held;
  synod::part<visits> visited;

  void apply(deposit const& d) { held[d.who] += d.amount; }
  void apply(add_bonus const& b) { held[b.who] += 1000; }
  std::int64_t query(balance_of const& b) const {
    return held.contains(b.who) ? held.at(b.who) : 0;
  }
  void prepare(transaction, deposit const&) {}
  void commit(transaction, deposit const& d) { apply(d); }
  void abort(transaction, deposit const&) {}
};
}  // namespace v1

namespace v2 {
struct deposit {
  std::string who;
  std::int64_t amount = 0;
  std::string note{};
};
struct close_account {
  std::string who;
};
struct note_of {
  std::string who;
};
struct reset_visits {};
struct visits {
  using calls = synod::calls<count_visit, reset_visits>;
  std::int64_t count = 0;
  std::int64_t resets = 0;

  std::int64_t apply(count_visit const&) { return ++count; }
  std::int64_t apply(reset_visits const&) { return count = 0, ++resets; }
};
/// Appends calls and members, and charges a fee. `Bonus` is `add_bonus` or `synod::retired`.
template <class Bonus>
struct basic_bank {
  static constexpr std::uint32_t version = 2;
  using calls = synod::calls_with_parts<deposit, balance_of, Bonus, close_account, note_of>;
  balances held;
  synod::part<visits> visited;
  std::map<std::string, std::string> notes;

  void apply(context const& in, deposit const& d) {
    held[d.who] += d.amount - (in.version < 2 ? 0 : 1);
    if (!d.note.empty()) notes[d.who] = d.note;
  }
  void apply(add_bonus const& b) { held[b.who] += 1000; }
  void apply(close_account const& c) { held.erase(c.who); }
  std::int64_t query(balance_of const& b) const {
    return held.contains(b.who) ? held.at(b.who) : 0;
  }
  std::string query(note_of const& n) const { return notes.contains(n.who) ? notes.at(n.who) : ""; }
  void prepare(transaction, deposit const&) {}
  void commit(context const& in, transaction, deposit const& d) { apply(in, d); }
  void abort(transaction, deposit const&) {}
  void prepare(transaction, close_account const&) {}
  void commit(transaction, close_account const& c) { apply(c); }
  void abort(transaction, close_account const&) {}
};
using bank = basic_bank<add_bonus>;
}  // namespace v2

using bank_without_bonus = v2::basic_bank<synod::retired>;

}  // namespace upgrade_test
