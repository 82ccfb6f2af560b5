// SPDX-License-Identifier: BSL-1.0
// synodctl store.
#include <cstdint>
#include <iostream>
#include <memory>
#include <string>
#include "apps/synodctl/session.hpp"
#include "apps/text/escape.hpp"

namespace synodctl {

namespace {

struct store_arguments {
  std::string key;
  std::optional<std::string> value;
  bool is_prefix = false;
  bool is_raw = false;
  std::int64_t revision = 0;

  co::key_range keys() const { return is_prefix ? co::prefix(key) : co::key_range{key}; }
};

std::uint64_t number(std::int64_t revision) { return static_cast<std::uint64_t>(revision); }

void get(session& in, store_arguments const& given) {
  co::store const db{in.cluster()};
  table::writer out = in.rows({{"key"}, {"revision"}, {"value"}});
  auto const show = [&](co::key_value const& one) {
    out.row({one.key, number(one.mod_revision), one.value});
    return true;
  };
  if (given.is_prefix) {
    for_all(db.scan(given.keys()), named("prefix", given.key), show);
    return out.end();
  }
  auto const found = need(db.get(given.key), named("key", given.key));
  if (!found) throw failure{named("key", given.key) + " does not exist"};
  if (given.is_raw) {
    std::cout << found->value;
    return;
  }
  show(*found);
  out.end();
}

std::string read_value() {
  std::string value((std::size_t{1} << 20) + 1, '\0');  // longer than any command
  std::cin.read(value.data(), static_cast<std::streamsize>(value.size()));
  if (std::cin.bad()) throw failure{"cannot read the standard input"};
  value.resize(static_cast<std::size_t>(std::cin.gcount()));
  return value;
}

void put(session& in, store_arguments const& given) {
  auto const done =
      co::store{in.cluster()}.put(given.key, given.value ? *given.value : read_value());
  in.record({{"revision", number(need(done, named("key", given.key)).revision)}});
}

void erase(session& in, store_arguments const& given) {
  std::string const subject =
      named(given.is_prefix ? "all keys with the prefix" : "key", given.key);
  in.confirm("Delete " + subject + "?");
  in.record({{"deleted",
              number(need(co::store{in.cluster()}.erase_range(given.keys()), subject).count)}});
}

void watch(session& in, store_arguments const& given) {
  std::string const subject = named("watch of", given.key);
  co::watcher const changes = need(
      co::store{in.cluster()}.watch(given.keys(), {.start_revision = given.revision}), subject);
  while (std::cout.flush()) {
    for (co::watch_event const& one : need(changes.next(), subject).events) {
      char const* const kind = one.is_delete() ? "delete" : "put";
      if (in.prints_json()) {
        in.record({{"revision", number(one.item.mod_revision)},
                   {"event", kind},
                   {"key", one.item.key},
                   {"value", one.item.value}});
      } else {
        std::cout << one.item.mod_revision << '\t' << kind << '\t' << text::escaped(one.item.key)
                  << '\t' << text::escaped(one.item.value) << '\n';
      }
    }
  }
}

}  // namespace

void add_store_commands(CLI::App& line, session& in) {
  auto const given = std::make_shared<store_arguments>();
  CLI::App* const store =
      line.add_subcommand("store", "read, write and watch keys")->require_subcommand(1);
  auto const add = [&](char const* name, char const* help,
                       void (*action)(session&, store_arguments const&)) {
    CLI::App* const command = store->add_subcommand(name, help);
    command->add_option("KEY", given->key)->required();
    if (action != &put)
      command->add_flag("--prefix", given->is_prefix, "all keys that begin with KEY");
    in.on(command, [&in, given, action] { action(in, *given); });
    return command;
  };
  add("get", "show keys", &get)
      ->add_flag("--raw", given->is_raw, "print only the value's bytes")
      ->excludes("--prefix");
  add("put", "set a key", &put)
      ->add_option_function<std::string>(
          "VALUE", [given](std::string const& value) { given->value = value; },
          "default: the standard input");
  add("delete", "delete keys", &erase);
  add("watch", "print a line for each change", &watch)
      ->add_option("--revision", given->revision, "start at this one")
      ->check(CLI::PositiveNumber);
}

}  // namespace synodctl
