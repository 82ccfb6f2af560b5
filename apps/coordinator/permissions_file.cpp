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
  bool has_star = false;  // after the closing quotation mark
};

/// `rest` begins with the opening quote.
field take_quoted(std::string_view& rest) {
  field taken{{}, true};
  for (rest.remove_prefix(1); !rest.starts_with('"'); rest.remove_prefix(1)) {
    if (rest.starts_with("*\""))
      throw bad_rule{R"(write "NAME"* for a prefix, or "NAME\*" for a name that ends in *)"};
    if (rest.starts_with("\\\"") || rest.starts_with("\\\\") || rest.starts_with("\\*"))
      rest.remove_prefix(1);
    if (rest.empty()) throw bad_rule{"a quotation mark is not closed"};
    taken.text += rest.front();
  }
  taken.has_star = rest.starts_with("\"*");
  rest.remove_prefix(taken.has_star ? 2 : 1);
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
  if (word.find_first_of(",;?[\"$!") != word.npos) {
    throw bad_rule{
        "a field is neither a list nor a pattern: write one rule for each name, or quote a name "
        "that has any of , ; ? [ \" $ !"};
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
  if (found != names.end() && !given.has_star) return static_cast<Enum>(found - names.begin());
  std::string choices;
  for (std::string_view const each : names)
    choices.append(choices.empty() ? "" : ", ").append(each);
  throw bad_rule{text::excerpt(given.text) + " is none of " + choices};
}

void read_name(field given, grant& into) {
  if (!given.is_quoted) {
    given.has_star = given.text.ends_with('*');
    if (given.has_star) given.text.pop_back();
    if (given.text.find('*') != std::string::npos)
      throw bad_rule{"a prefix can have * only at its end; quote it to mean the character"};
  }
  into.is_prefix = given.has_star || given.text.ends_with('/');
  into.name = std::move(given.text);
}

void check_client(field const& given) {
  if (given.has_star ||
      (!given.is_quoted && given.text != "*" && given.text.find('*') != std::string::npos))
    throw bad_rule{"clients are not patterns; quote a name that has *"};
  if (!given.is_quoted && given.text.ends_with('/'))
    throw bad_rule{"clients are not prefixes; quote a name that ends in /"};
  for (std::string_view const type :
       {"CN=", "/CN=", "DNS:", "URI:", "IP:", "cn=", "dns:", "uri:"}) {
    if (!given.is_quoted && given.text.starts_with(type))
      throw bad_rule{"write a client's common name, DNS name or URI without " + std::string{type}};
  }
}

void add_rule(permissions& to, std::vector<field> const& words) {
  if (words.size() < 3) throw bad_rule{"expected CLIENT LEVEL KIND NAME"};
  grant one{one_of<level>(level_names, words[1]), one_of<kind>(kind_names, words[2])};
  if (one.what == kind::cluster) {
    if (words.size() != 3) throw bad_rule{"the cluster takes no name"};
    if (one.how == level::write) throw bad_rule{"the cluster's levels are read and administer"};
  } else if (words.size() != 4) {
    throw bad_rule{words.size() == 3 ? "the name is missing; write * for all names"
                                     : "a rule has one name; quote one that has a space"};
  } else {
    read_name(words[3], one);
  }
  check_client(words[0]);
  bool const is_for_all = !words[0].is_quoted && words[0].text == "*";
  (is_for_all ? to.for_all : to.by_name[words[0].text]).push_back(std::move(one));
}

}  // namespace

std::string summary_of(permissions const& rules) {
  std::size_t all = 0;
  std::size_t exact = 0;
  auto const count = [&](std::vector<grant> const& grants) {
    all += grants.size();
    for (grant const& each : grants) exact += each.is_prefix ? 0 : 1;
  };
  count(rules.for_all);
  for (auto const& each : rules.by_name) count(each.second);
  return "valid; rules: " + std::to_string(all) + ", for one exact name: " + std::to_string(exact);
}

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
