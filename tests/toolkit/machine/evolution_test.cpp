// SPDX-License-Identifier: BSL-1.0
// Nested structs grow, states are migrated, and names keep their positions.
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "synod/machine/detail/session_nodes.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/machine/typed_machine.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/stored_fixture.hpp"
#include "tests/toolkit/machine/inventory.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace machine_evolution_test {
namespace {

using namespace synod;
using namespace inventory;
using bytes = std::vector<std::byte>;

bytes saved(auto const& machine) {
  bytes all;
  machine.save(all);
  return all;
}
bytes execute(auto& machine, bytes const& command) {
  bytes response(1000);
  response.resize(machine.apply(context{}, command, response));
  return response;
}
template <class Machine>
bytes announcement(std::uint64_t node) {
  return typed_machine<Machine>::announcement({node}, {{1}, {2}});
}
template <class Machine, class Call>
bytes plain_call(Call const& call) {
  bytes all(typed_machine<Machine>::whole_call_size(call));
  all.resize(typed_machine<Machine>::encode_whole_call(call, all).value());
  return all;
}
template <class Machine, class Call>
bytes with_type(Call const& call) {
  return detail::described_call(plain_call<Machine>(call), *detail::root_of<Call>, {});
}

TEST_CASE("all programs save the same bytes until a grown struct is in force", "[machine]") {
  typed_machine<first> older;
  typed_machine<third> newer;
  for (bytes const& entry : {announcement<first>(1), announcement<third>(2),
                             plain_call<first>(restock<first_item>{"bolt", {3}}),
                             with_type<first>(restock<first_item>{"nut", {4}}),
                             with_type<second>(restock<second_item>{"nut", {4, 9}})}) {
    CHECK(execute(older, entry) == execute(newer, entry));
    CHECK(saved(older) == saved(newer));
  }
  CHECK(newer.value().items.at("nut").count == 4);
  CHECK(newer.value().migrations == 0);

  auto restarted = typed_machine<third>{}.restored(saved(older)).value();
  for (auto* const each : {&newer, &restarted}) {
    execute(*each, announcement<third>(1));
    CHECK(each->value().migrations == 1);
    CHECK(each->value().items.at("bolt").cents == 500);
    CHECK(std::get<1>(each->value().last.at(1)).value().label == "none");
  }
  CHECK(saved(newer) == saved(restarted));
  CHECK(!older.restored(saved(newer)));

  CHECK(execute(newer, plain_call<first>(restock<first_item>{"nut", {1}})) == bytes(1));
  bytes const response = execute(newer, with_type<first>(restock<first_item>{"nut", {1}}));
  CHECK(typed_machine<first>::decode_answer<restock<first_item>>(response).value().item.count == 5);
}

TEST_CASE("a new service has run all migrations once", "[machine]") {
  typed_machine<third> machine;
  CHECK(machine.value().items.at("sample").cents == 500);
  execute(machine, announcement<third>(1));
  CHECK(machine.value().items.at("sample").cents == 500);
  CHECK(machine.value().migrations == 1);
}

template <class Item, std::uint32_t Version>
struct shelf {
  using calls = synod::calls<list_items>;
  static constexpr std::uint32_t version = Version;

  Item sample{};
  std::uint64_t limit = 1;
  std::uint64_t era_floor = 0;

  bool query(list_items const& /*call*/) const { return true; }
  void visit_limits(limit_visitor const& visit) { visit("shelf.limit", limit); }
  void era_began(context const& /*in*/, era const& begun) { era_floor = begun.floor; }
  void migrate(migration_step const& /*step*/) {}
};

TEST_CASE("limits and eras that precede the first announcement survive it", "[machine]") {
  using older = shelf<first_item, 1>;
  typed_machine<shelf<second_item, 2>> machine;
  typed_machine<shelf<first_item, 2>> constructed;
  constructed.era_began({}, era{1000});
  execute(constructed, announcement<older>(1));
  CHECK(constructed.value().era_floor == 1000);

  typed_machine<older> founder{older{.sample = {7}}};
  founder.store_all_members(true);
  machine.store_all_members(true);
  detail::reads_initial_state = true;
  auto adopted = machine.restored(saved(founder));
  detail::reads_initial_state = false;
  machine = std::move(adopted).value();
  detail::change_limits(machine, [](auto const& /*limit*/) { return std::uint64_t{9}; });
  execute(machine, announcement<older>(1));
  CHECK(machine.value().sample.count == 7);
  CHECK(machine.value().limit == 9);
}

TEST_CASE("stored names, dates and described calls are read", "[machine]") {
  test::stored_fixture const stored{"evolution-1"};
  auto const read = [&](char const* name) {
    std::string const text = test::file_contents(stored / name);
    auto const all = std::as_bytes(std::span{text});
    return bytes{all.begin(), all.end()};
  };
  auto state = machine::sessions<typed_machine<third>>{}.restored(read("snapshot")).value();
  CHECK(state.unix_ms() == 1'800'000'000'000);
  CHECK(state.inner().agreed().in_force.has_names());
  bytes response(1000);
  state.apply({10}, read("call"), response);
  state.apply({11}, read("time"), response);
  CHECK(state.unix_ms() == 1'800'000'060'000);
  CHECK(state.inner().value().items.at("nut").count == 5);
  CHECK(state.inner().value().items.at("nut").price == 9);
}

TEST_CASE("only a new era takes the calendar back", "[machine]") {
  machine::sessions<typed_machine<third>> state;
  log_index index;
  auto const log = [&](auto const& command) {
    bytes entry;
    machine::detail::append(entry, command.verb, command);
    state.apply(index = next(index), entry, {});
  };
  auto const date_after = [&](std::uint64_t reading) {
    state = state.restored(saved(state)).value();
    bytes entry(64);
    entry.resize(decltype(state)::advance_dated({}, reading, entry));
    state.apply(index = next(index), entry, {});
    return state.unix_ms();
  };
  log(machine::session_protocol{protocol_version});
  CHECK(date_after(900'000) == 900'000);
  CHECK(date_after(100'000) == 900'000);
  log(machine::detail::session_era{1000});
  CHECK(date_after(895'000) == 900'000);
  CHECK(date_after(100'000) == 900'000);
  log(machine::detail::session_era{2000});
  CHECK(date_after(100'000) == 100'000);
  CHECK(date_after(1) == 100'000);
}

enum class role : std::uint8_t { guest, member };
constexpr role last_value(role /*any*/) { return role::member; }
enum class inserted_role : std::uint8_t { admin, guest, member };
constexpr inserted_role last_value(inserted_role /*any*/) { return inserted_role::member; }
struct books {
  std::int64_t savings = 0;
  std::int64_t debts = 0;
};
struct swapped_books {
  std::int64_t debts = 0;
  std::int64_t savings = 0;
};
struct renamed_books {
  std::int64_t assets = 0;
  std::int64_t debts = 0;
};
struct retyped_books {
  std::string savings;
  std::int64_t debts = 0;
};
struct deposit {};
struct withdraw {};

template <class Books = books, class Role = role, class Calls = calls<deposit, withdraw>>
struct bank {
  using calls = Calls;
  std::vector<Books> accounts;
  Role owner{};
  void apply(deposit const& /*call*/) {}
  void apply(withdraw const& /*call*/) {}
};

template <class Later>
std::string failure_of() {
  typed_machine<bank<>> before;
  execute(before, announcement<bank<>>(1));
  auto const restored = typed_machine<Later>{}.restored(saved(before));
  return restored ? "" : restored.error().what;
}

TEST_CASE("a moved name stops the program, and a new one does not", "[machine]") {
  auto const has = [](std::string const& text, std::string_view part) {
    INFO(text);
    CHECK(text.find(part) != std::string::npos);
  };
  has(failure_of<bank<swapped_books>>(),
      "member `debts` in the state has moved from position 2 to 1, and `savings` has taken its "
      "place");
  has(failure_of<bank<books, inserted_role>>(),
      "enumerator `guest` in the state has moved from position 1 to 2, and `admin`");
  has(failure_of<bank<books, role, calls<withdraw, deposit>>>(),
      "call `withdraw` has moved from position 1 to 0, and `deposit`");
  has(failure_of<bank<retyped_books>>(), "accounts.savings");
  has(failure_of<bank<retyped_books>>(), "`migrate`");
  CHECK(failure_of<bank<renamed_books>>().empty());
}

TEST_CASE("every compiler stores the same names", "[machine]") {
  CHECK(detail::names_of(*detail::root_of<books>) ==
        std::vector<std::string_view>{"savings", "debts"});
  CHECK(fingerprint(announcement<bank<>>(1)) == 0x704bfcb8da2a58b1U);
  CHECK(fingerprint(announcement<third>(1)) == 0x4984e727f9221c28U);
}

}  // namespace
}  // namespace machine_evolution_test
// NOLINTEND(bugprone-chained-comparison)
