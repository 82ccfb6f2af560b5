// The snippets of docs/upgrading.md: the second program of a machine.
#include <array>
#include <cstdint>
#include <iostream>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "synod/simulate.hpp"

namespace before {

struct deposit {
  std::string to;
  std::int64_t amount;
};
struct accounts {
  using calls = synod::calls<deposit>;
  std::map<std::string, std::int64_t> held;

  std::int64_t apply(deposit const& d) { return held[d.to] += d.amount; }
};

}  // namespace before

// begin machine
struct deposit {
  std::string to;
  std::int64_t amount;
  std::string note;  // new: at the end
};
struct close_account {  // new: last in the list
  std::string who;
};

struct accounts {
  static constexpr std::uint32_t version = 2;  // it had none before, which is 0
  using calls = synod::calls<deposit, close_account>;
  std::map<std::string, std::int64_t> held;
  std::map<std::string, std::string> notes;  // new: at the end

  std::int64_t apply(synod::context const& in, deposit const& d) {
    if (!d.note.empty()) notes[d.to] = d.note;
    std::int64_t const fee = in.version < 2 ? 0 : 1;  // new
    return held[d.to] += d.amount - fee;
  }
  void apply(close_account const& c) { held.erase(c.who); }
};
// end machine

// begin migrate
struct item {
  std::int64_t count = 0;
  std::int32_t dollars = 0;  // unused from version 1 on
  std::int64_t cents = 0;    // new: at the end
};
struct read_cents {
  std::string name;
};

struct inventory {
  static constexpr std::uint32_t version = 1;
  using calls = synod::calls<read_cents>;
  std::map<std::string, item> items{{"bolt", {10, 2}}};

  void migrate(synod::migration_step const& step) {
    if (step.version != 1) return;
    for (auto& [name, each] : items) each.cents = std::int64_t{100} * each.dollars;
  }
  std::int64_t query(read_cents const& read) const { return items.at(read.name).cents; }
};
// end migrate

int main() {
  // begin simulate
  auto const any_call = [](synod::splitmix64& random) -> std::variant<deposit, close_account> {
    if (random.below(8) == 0) return close_account{"ann"};
    return deposit{"ann", 100, random.below(2) == 0 ? "rent" : ""};
  };
  auto const no_debts = [](auto const& bank) {  // holds for both versions
    return !bank.held.contains("ann") || bank.held.at("ann") > 0;
  };
  auto const result = synod::simulate_upgrade<before::accounts, accounts>(20, any_call, no_debts);
  std::cout << result;
  // end simulate

  // begin golden
  // `encode_whole_call` of the released program wrote this for deposit{"ann", 100}.
  using namespace std::string_view_literals;
  std::array const golden_log{"\0\0\xff\2\2\3\0\0\0ann\x64\0\0\0\0\0\0\0"sv};

  synod::typed_machine<accounts> replayed;
  auto const version = synod::typed_machine<before::accounts>::announcement({1}, {{1}});
  replayed.apply(synod::context{}, version, {});
  for (std::string_view const command : golden_log)
    replayed.apply(synod::context{}, std::as_bytes(std::span{command}), {});
  bool const is_unchanged = replayed.value().held.at("ann") == 100;
  // end golden
  bool const is_migrated = synod::typed_machine<inventory>{}.value().query({"bolt"}) == 200;
  return result && is_unchanged && is_migrated ? 0 : 1;
}
