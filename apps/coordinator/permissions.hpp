// SPDX-License-Identifier: BSL-1.0
// The rules of `--permissions`: who may do what with which names.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>
#include "synod/coordination/store_calls.hpp"

namespace synod_coordinator {

/// Each includes those before it.
enum class level : std::uint8_t { read, write, administer };
inline constexpr std::array<std::string_view, 3> level_names{"read", "write", "administer"};

/// `cluster` has no names. `anything` is only ever needed, never granted.
enum class kind : std::uint8_t {
  keys,
  locks,
  topics,
  producers,
  counters,
  services,
  cluster,
  anything
};
inline constexpr std::array<std::string_view, 7> kind_names{
    "keys", "locks", "topics", "producers", "counters", "services", "cluster"};

struct grant {
  level how = level::read;
  kind what = kind::keys;
  std::string name{};
  bool is_prefix = true;

  synod::coordination::key_range names() const {
    return is_prefix ? synod::coordination::prefix(name) : synod::coordination::key_range{name};
  }
  bool operator==(grant const&) const = default;
};

/// A permission that a call requires.
struct need {
  level how = level::read;
  kind what = kind::keys;
  synod::coordination::key_range names{};
  bool takes_any_prefix = false;
};

inline bool is_one_name(synod::coordination::key_range const& names) {
  return names.end.empty() || (!names.is_unbounded() && names.end == names.key + '\0');
}

inline bool covers(grant const& given, need const& wanted) {
  if (given.how < wanted.how || (given.what != wanted.what && wanted.what != kind::anything))
    return false;
  if (wanted.takes_any_prefix) return true;
  if (!given.is_prefix) return wanted.names.key == given.name && is_one_name(wanted.names);
  if (!wanted.names.key.starts_with(given.name)) return false;
  if (wanted.names.end.empty()) return true;
  synod::coordination::key_range const all = given.names();
  return all.is_unbounded() || (!wanted.names.is_unbounded() && wanted.names.end <= all.end);
}

struct permissions {
  std::map<std::string, std::vector<grant>, std::less<>> by_name{};
  std::vector<grant> for_all{};

  /// `names` are those of one certificate.
  bool allow(std::vector<std::string> const& names, need const& wanted) const {
    auto const suffices = [&](std::vector<grant> const& all) {
      return std::ranges::any_of(all, [&](grant const& each) { return covers(each, wanted); });
    };
    return suffices(for_all) || std::ranges::any_of(names, [&](std::string const& name) {
             auto const found = by_name.find(name);
             return found != by_name.end() && suffices(found->second);
           });
  }
  /// Whether `next` lacks anything that these rules grant to the certificate.
  bool exceed(permissions const& next, std::vector<std::string> const& names) const {
    auto const loses = [&](std::vector<grant> const& all) {
      return std::ranges::any_of(all, [&](grant const& each) {
        return !next.allow(names, {each.how, each.what, each.names()});
      });
    };
    return loses(for_all) || std::ranges::any_of(names, [&](std::string const& name) {
             auto const found = by_name.find(name);
             return found != by_name.end() && loses(found->second);
           });
  }
};

}  // namespace synod_coordinator
