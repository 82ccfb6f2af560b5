// SPDX-License-Identifier: BSL-1.0
#include "apps/coordinator/permissions_file.hpp"
#include <algorithm>
#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>
#include "apps/text/escape.hpp"

namespace synod_coordinator {

namespace {

struct bad_rule {
  std::string cause;
};

struct field {
  std::string text;
  bool is_quoted = false;
};

/// `rest` begins with the opening quote.
field take_quoted(std::string_view& rest) {
  field taken{{}, true};
  for (rest.remove_prefix(1); !rest.starts_with('"'); rest.remove_prefix(1)) {
    if (rest.starts_with("\\\"") || rest.starts_with("\\\\")) rest.remove_prefix(1);
    if (rest.empty()) throw bad_rule{"a quotation mark is not closed"};
    taken.text += rest.front();
  }
  rest.remove_prefix(1);
  if (!rest.empty() && rest.find_first_of(" \t") != 0)
    throw bad_rule{"expected a space after the closing quotation mark"};
  return taken;
}

field take_plain(std::string_view& rest) {
  std::string_view const word = rest.substr(0, rest.find_first_of(" \t"));
  rest.remove_prefix(word.size());
  for (std::string_view const mark : {"'", "\xe2\x80\x9c", "\xe2\x80\x9e", "\xe2\x80\x98"}) {
    if (word.starts_with(mark))
      throw bad_rule{"only straight double quotation marks enclose a field"};
  }
  return {std::string{word}};
}

std::vector<field> fields_of(std::string_view line) {
  std::string const plain = text::with_plain_spaces(line);
  std::vector<field> all;
  for (std::string_view rest = text::trimmed(plain); !rest.empty() && !rest.starts_with('#');
       rest = text::trimmed(rest)) {
    all.push_back(rest.starts_with('"') ? take_quoted(rest) : take_plain(rest));
    if (all.back().text.empty()) throw bad_rule{"a field is empty; write * for all names"};
  }
  return all;
}

template <class Enum>
Enum one_of(std::span<std::string_view const> names, field const& given) {
  auto const found = std::ranges::find(names, given.text);
  if (found != names.end()) return static_cast<Enum>(found - names.begin());
  std::string choices;
  for (std::string_view const each : names)
    choices.append(choices.empty() ? "" : ", ").append(each);
  throw bad_rule{text::excerpt(given.text) + " is none of " + choices};
}

std::string prefix_in(field given) {
  if (given.is_quoted) return given.text;
  if (given.text.ends_with('*')) given.text.pop_back();
  if (given.text.find('*') != std::string::npos)
    throw bad_rule{"a prefix can have * only at its end; quote it to mean the character"};
  return given.text;
}

void add_rule(permissions& to, std::vector<field> const& words) {
  if (words.size() < 3) throw bad_rule{"expected NAME LEVEL KIND PREFIX"};
  grant one{one_of<level>(level_names, words[1]), one_of<kind>(kind_names, words[2])};
  if (one.what == kind::cluster) {
    if (words.size() != 3) throw bad_rule{"the cluster takes no prefix"};
    if (one.how == level::write) throw bad_rule{"the cluster's levels are read and administer"};
  } else if (words.size() != 4) {
    throw bad_rule{words.size() == 3 ? "the prefix is missing; write * for all names"
                                     : "a rule has one prefix; quote one that has a space"};
  } else {
    one.prefix = prefix_in(words[3]);
  }
  bool const is_for_all = !words[0].is_quoted && words[0].text == "*";
  if (!is_for_all && !words[0].is_quoted && words[0].text.find('*') != std::string::npos)
    throw bad_rule{"names are not patterns; quote a name that has *"};
  (is_for_all ? to.for_all : to.by_name[words[0].text]).push_back(std::move(one));
}

}  // namespace

permissions parse_permissions(text::source input) {
  text::line_reader reader{std::move(input), {.max_bytes = std::uint64_t{1} << 20}};
  permissions all;
  for (text::line line; reader.next(line);) {
    try {
      add_rule(all, fields_of(line.text));
    } catch (bad_rule const& wrong) {
      throw text::read_error{reader.name() + ":" + std::to_string(line.number) + ": " +
                             wrong.cause};
    }
  }
  if (all.by_name.empty() && all.for_all.empty())
    throw text::read_error{reader.name() + ": contains no rules"};
  return all;
}

}  // namespace synod_coordinator
