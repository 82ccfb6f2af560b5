// SPDX-License-Identifier: BSL-1.0
// synodctl store.
#include <poll.h>
#include <unistd.h>
#include <cerrno>
#include <cstdint>
#include <iostream>
#include <memory>
#include <string>
#include <system_error>
#include "apps/synodctl/session.hpp"
#include "apps/text/escape.hpp"

namespace synodctl {

namespace {

struct store_arguments {
  std::string key;
  std::optional<std::string> value;
  bool is_prefix = false;
  bool is_raw = false;
  bool means_all = false;
  std::int64_t revision = 0;
  int missing_exit_code = 1;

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
  if (!found) throw failure{named("key", given.key) + " does not exist", given.missing_exit_code};
  if (given.is_raw) {
    std::cout << found->value;
    return;
  }
  show(*found);
  out.end();
}

void list_keys(session& in, store_arguments const& given) {
  table::writer out = in.rows({{"key"}, {"revision"}});
  co::store_calls::range const request{.keys = co::prefix(given.key), .keys_only = true};
  for_all(co::store{in.cluster()}.scan(request), named("prefix", given.key),
          [&](co::key_value const& one) {
            out.row({one.key, number(one.mod_revision)});
            return true;
          });
  out.end();
}

/// Not by `std::cin`, which takes a failed read for the end of the input.
std::string read_value(session const& in) {
  std::string value((std::size_t{1} << 20) + 1, '\0');  // longer than any command
  std::size_t size = 0;
  for (ssize_t got = 1; got != 0 && size < value.size();) {
    errno = EBADF;
    got = in.has_input ? ::read(STDIN_FILENO, &value[size], value.size() - size) : -1;
    if (got >= 0) {
      size += static_cast<std::size_t>(got);
    } else if (pollfd input{STDIN_FILENO, POLLIN, 0}; errno == EAGAIN) {
      ::poll(&input, 1, -1);
    } else if (errno != EINTR) {
      throw failure{"cannot read the standard input: " + std::generic_category().message(errno)};
    }
  }
  value.resize(size);
  return value;
}

void put(session& in, store_arguments const& given) {
  std::string const value = given.value ? *given.value : read_value(in);
  auto const done = co::store{in.cluster()}.put(given.key, value);
  in.record({{"revision", number(need(done, named("key", given.key)).revision)}});
}

/// For more keys than one command may delete.
std::uint64_t erase_in_steps(co::store const& db, co::key_range rest, std::string const& subject) {
  session::note("too many keys for one command; deleting them in several");
  std::uint64_t deleted = 0;
  for (std::int64_t step = 10'000;;) {
    std::string const progress = subject + ", after " + std::to_string(deleted) + " keys";
    auto const found =
        need(db.execute(co::store_calls::range{.keys = rest, .limit = step, .keys_only = true}),
             progress);
    if (found.items.empty()) return deleted;
    std::string end = found.items.back().key + '\0';
    auto const done = db.erase_range({rest.key, end});
    if (done.status() == synod::call_status::too_many_keys && step > 1) {
      step /= 2;
    } else {
      deleted += number(need(done, progress).count);
      rest.key = std::move(end);
    }
  }
}

void erase(session& in, store_arguments const& given) {
  bool const is_all = given.is_prefix && given.key.empty();
  if (is_all != given.means_all) {
    throw failure{is_all ? "store delete: the prefix is empty; to delete every key, pass --all"
                         : "--all: needs an empty --prefix",
                  2};
  }
  std::string const subject =
      is_all ? "EVERY key of the store"
             : named(given.is_prefix ? "all keys with the prefix" : "key", given.key);
  in.confirm("Delete " + subject + "?");
  co::store const db{in.cluster()};
  auto const done = db.erase_range(given.keys());
  in.record({{"deleted", done.status() == synod::call_status::too_many_keys
                             ? erase_in_steps(db, given.keys(), subject)
                             : number(need(done, subject).count)}});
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
  CLI::App* const getting = add("get", "show keys", &get);
  getting->add_flag("--raw", given->is_raw, "print only the value's bytes")->excludes("--prefix");
  getting->add_option("--missing-exit-code", given->missing_exit_code, "if the key does not exist")
      ->check(CLI::Range(0, 255))
      ->capture_default_str()
      ->excludes("--prefix");
  CLI::App* const listing = store->add_subcommand("list", "show keys without their values");
  listing->add_option("PREFIX", given->key, "only keys that begin with this");
  in.on(listing, [&in, given] { list_keys(in, *given); });
  add("put", "set a key", &put)
      ->add_option_function<std::string>(
          "VALUE", [given](std::string const& value) { given->value = value; },
          "default: the standard input");
  add("delete", "delete keys", &erase)
      ->add_flag("--all", given->means_all, "allow an empty prefix, which deletes every key");
  add("watch", "print a line for each change", &watch)
      ->add_option("--revision", given->revision, "start at this one")
      ->check(CLI::PositiveNumber);
}

}  // namespace synodctl
