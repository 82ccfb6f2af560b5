// SPDX-License-Identifier: BSL-1.0
// The text format of etcd-io/raft's vectors: a line with a command and its arguments, lines of
// input, `----`, lines of expected output up to a blank one.
#pragma once

#include <cstddef>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include "synod/quorum/membership.hpp"

namespace synod::test {

struct scenario {
  std::string command;   ///< the whole line
  std::string input;     ///< its lines, joined by blanks
  std::string expected;  ///< its lines, each with its line end
  std::size_t line = 0;  ///< of the command, from 1
};

inline std::vector<scenario> scenarios(std::string const& text) {
  std::vector<scenario> all;
  std::istringstream lines{text};
  std::string line;
  std::size_t number = 0;
  auto const read_line = [&] {
    ++number;
    return !std::getline(lines, line).fail();
  };
  while (read_line()) {
    if (line.empty() || line.front() == '#') continue;
    scenario next{line, {}, {}, number};
    while (read_line() && line != "----") next.input += line + " ";
    while (read_line() && !line.empty()) next.expected += line + "\n";
    all.push_back(next);
  }
  return all;
}

/// What stands between the brackets of `key=(...)`, or after `key=`; nothing where the command
/// does not have it.
inline std::optional<std::string> argument(std::string const& command, std::string_view key) {
  std::string const opening = " " + std::string{key} + "=";
  auto const from = command.find(opening);
  if (from == std::string::npos) return std::nullopt;
  auto const begin = from + opening.size();
  if (command[begin] != '(') return command.substr(begin, command.find(' ', begin) - begin);
  return command.substr(begin + 1, command.find(')', begin) - begin - 1);
}

/// The elements of such a list; none where the command does not have it.
inline std::vector<std::string> elements(std::string const& command, std::string_view key) {
  std::vector<std::string> values;
  std::istringstream list{argument(command, key).value_or("")};
  for (std::string value; std::getline(list, value, ',');) {
    std::erase(value, ' ');
    values.push_back(value);
  }
  return values;
}

/// Of words such as `v2 l3 r1`.
inline std::vector<membership_change> changes_of(std::string const& input) {
  std::vector<membership_change> changes;
  std::istringstream tokens{input};
  for (std::string token; tokens >> token;) {
    role_change const what = token[0] == 'v'   ? role_change::voter
                             : token[0] == 'l' ? role_change::learner
                             : token[0] == 'r' ? role_change::removed
                                               : role_change::updated;
    changes.push_back({{std::stoull(token.substr(1))}, what});
  }
  return changes;
}

inline std::string as_etcd_prints(membership const& who) {
  auto const list = [&](bool group_member::* which) {
    std::ostringstream ids;
    for (auto const& one : who.members) {
      if (one.*which) ids << (ids.str().empty() ? "" : " ") << std::hex << one.node.value;
    }
    return ids.str();
  };
  std::string text = "voters=(" + list(&group_member::incoming) + ")";
  if (who.is_joint()) text += "&&(" + list(&group_member::outgoing) + ")";
  if (!list(&group_member::learner).empty())
    text += " learners=(" + list(&group_member::learner) + ")";
  if (!list(&group_member::learner_next).empty()) {
    text += " learners_next=(" + list(&group_member::learner_next) + ")";
  }
  return text + (who.auto_leave ? " autoleave" : "");
}

}  // namespace synod::test
