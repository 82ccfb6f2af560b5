// SPDX-License-Identifier: BSL-1.0
// Three versions of a map of records. The second appends a member to the record, and the third
// replaces that one by another through a migration, and has a calendar.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <type_traits>
#include <variant>
#include <vector>

#include "synod/machine/calendar.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/shard/transaction.hpp"

// Outside of `synod`, whose own types neither grow nor have names.
namespace inventory {

using synod::migration_step, synod::transaction;

struct first_item {
  static constexpr std::uint32_t version = 0;
  std::int64_t count = 0;
};
struct second_item {
  static constexpr std::uint32_t version = 0;
  static constexpr std::int32_t default_price = 5;
  std::int64_t count = 0;
  std::int32_t price = default_price;
};
struct third_item {
  static constexpr std::uint32_t version = 1;
  std::int64_t count = 0;
  std::int32_t price = second_item::default_price;
  std::string label = "none";
  std::int64_t cents = 0;
};

/// Adds the count, and sets the other members.
template <class Item>
struct restock {
  std::string name;
  Item item;
};
template <class Item>
struct receipt {
  Item item;
};
struct find_item {
  std::string name;
};
struct list_items {};

template <class Item>
struct store {
  using calls = synod::calls<restock<Item>, find_item, list_items>;
  using item = Item;
  static constexpr std::uint32_t version = Item::version;
  static constexpr std::conditional_t<version == 1, synod::calendar, std::monostate> calendar{};

  std::map<std::string, Item> items{{"sample", {}}};
  std::vector<std::variant<bool, std::optional<Item>>> last{};
  std::uint32_t migrations = 0;

  receipt<Item> apply(restock<Item> const& call) {
    Item& held = items[call.name];
    held.count += call.item.count;
    if constexpr (requires { held.price; }) {
      if (call.item.price != second_item::default_price) held.price = call.item.price;
    }
    last = {true, held};
    return {held};
  }
  synod::prepare_result<receipt<Item>> prepare(transaction /*id*/,
                                               restock<Item> const& call) const {
    return synod::accept_with(receipt<Item>{query(find_item{call.name}).value_or(Item{})});
  }
  void commit(transaction /*id*/, restock<Item> const& call) { apply(call); }
  void abort(transaction /*id*/, restock<Item> const& /*call*/) {}

  std::optional<Item> query(find_item const& call) const {
    auto const found = items.find(call.name);
    return found != items.end() ? std::optional{found->second} : std::nullopt;
  }
  std::map<std::string, Item> query(list_items const& /*call*/) const { return items; }

  void migrate(migration_step const& /*step*/) {
    ++migrations;
    if constexpr (version == 1) {
      for (auto& [name, each] : items) each.cents += std::int64_t{100} * each.price;
    }
  }
};

using first = store<first_item>;
using second = store<second_item>;
using third = store<third_item>;

}  // namespace inventory
