// SPDX-License-Identifier: BSL-1.0
// What the expected output of a script of etcd-io/raft says about the state of its nodes. Messages
// are left out: they are etcd's own.
#pragma once

#include <cstddef>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "tests/toolkit/quorum/datadriven.hpp"

namespace synod::test {

/// Such as "2 term" -> "3", "2 entry 12" -> "1 \"x\"", "1 match 3" -> "11". The node comes first.
using facts = std::map<std::string, std::string>;

inline std::vector<std::string> words_of(std::string const& line) {
  std::vector<std::string> words;
  std::istringstream in{line};
  for (std::string word; in >> word;) words.push_back(word);
  return words;
}

class output_reader {
 public:
  /// Of each fact, the last that the output says.
  static facts read(scenario const& one) {
    output_reader reader;
    auto const command = words_of(one.command);
    if (command.size() > 1) reader.node_ = command[1];
    reader.section_ = command[0];
    if (command[0] == "propose-conf-change") reader.set("change", "accepted");
    std::istringstream lines{one.expected};
    for (std::string line; std::getline(lines, line);) reader.read_line(line, words_of(line));
    return reader.said_;
  }

 private:
  using words = std::vector<std::string>;

  void set(std::string const& what, std::string const& value) { said_[node_ + " " + what] = value; }
  /// Of `Term:3` or `match=3`.
  static std::string value_of(std::string const& word) {
    return word.substr(word.find_first_of(":=") + 1);
  }
  static std::string before_colon(std::string const& word) {
    return word.substr(0, word.find(':'));
  }

  void read_line(std::string const& line, words const& w) {
    if (section_ == "status") return read_progress(w);
    if (section_ == "raft-state") return read_state(w);
    if (w[0] == "INFO") return read_report(line, w);
    if (w[0] == "HardState") return read_hard_state(w);
    if (w[0] == ">") node_ = w.at(1);
    if (w[0] == ">" || w.size() == 1) {
      section_ = w[0];
    } else if (w[0].starts_with("Lead:")) {
      set("leader", value_of(w[0]));
      set("role", value_of(w[1]));
    } else if (w[1].starts_with("Entry")) {
      read_entry(w);
    }
  }
  void read_progress(words const& w) {
    std::string const peer = before_colon(w[0]);
    set("progress " + peer, w.at(1));
    set("match " + peer, value_of(w.at(2)));
    if (w[1] != "StateSnapshot") set("next " + peer, value_of(w.at(3)));  // ours counts bytes then
    set("paused " + peer, w.size() > 4 && w[4] == "paused" ? "yes" : "no");
  }
  void read_state(words const& w) {
    node_ = before_colon(w[0]);
    set("role", w.at(1));
    set("is", w.at(2));
    set("term", value_of(w.at(3)));
    set("leader", value_of(w.at(4)));
  }
  /// A node of ours that has not voted notes its leader as its vote.
  void read_hard_state(words const& w) {
    set("term", value_of(w.at(1)));
    set("commit", value_of(w.back()));
    said_.erase(node_ + " vote");
    said_.erase(node_ + " candidate");
    w.at(2).starts_with("Vote:") ? set("vote", value_of(w[2])) : set("candidate", "0");
  }
  void read_report(std::string const& line, words const& w) {
    if (w.at(2) == "ignoring") set("change", "refused");
    if (w[2] == "forgetting") set("leader", "0");
    if (w[2] == "switched") said_[w[1] + " members"] = line.substr(line.find("voters="));
    if (w[2] != "became") return;
    facts const roles{{"follower", "StateFollower"},
                      {"pre-candidate", "StatePreCandidate"},
                      {"candidate", "StateCandidate"},
                      {"leader", "StateLeader"}};
    said_[w[1] + " role"] = roles.at(w.at(3));
    said_[w[1] + " term"] = w.back();
    said_.erase(w[1] + " leader");
  }
  void read_entry(words const& w) {
    bool const is_whole_log = section_ == "raft-log" || section_ == "compact";
    if (!is_whole_log && !section_.ends_with("Entries:")) return;  // of a message
    std::size_t const slash = w[0].find('/');
    std::string const term = w[0].substr(0, slash);
    std::string const index = w[0].substr(slash + 1);
    std::string const content = w[1] == "EntryNormal" ? w.at(2) : "members";
    set("entry " + index, term + " " + content);
    if (section_ == "CommittedEntries:") {
      set("decided " + term + " " + content, "yes");
    } else {
      set("holds " + term + " " + content, "yes");
      set("last", index);
    }
  }

  facts said_;
  std::string node_;     // of which the next lines speak
  std::string section_;  // the last heading, or the command
};

}  // namespace synod::test
