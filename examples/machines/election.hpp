// One of many programs leads; another one takes over when it ends or falls silent.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "synod/machine/calls.hpp"

struct candidate {
  std::uint64_t term = 0;  // grows from leader to leader: what they write to refuses older ones
  std::string name;
};

struct campaign {  // gives the term in which this one will lead, when it is its turn
  std::string name;
  synod::duration lifetime;
};
struct stay {  // again and again, more often than the lifetime says; false: too late, campaign anew
  std::uint64_t term;
};
struct resign {
  std::uint64_t term;
};
struct leader_but {  // waits for a leader of another term than this one
  std::uint64_t term;
};

struct election {
  using calls = synod::calls<campaign, stay, resign, leader_but>;

  struct one {
    candidate who;
    synod::duration lifetime;
    synod::instant ends;
  };
  std::vector<one> candidates;  // the first one leads

  std::uint64_t apply(synod::context const& in, campaign const& c) {
    candidates.push_back({{in.index.value, c.name}, c.lifetime, in.now + c.lifetime});
    return in.index.value;
  }
  bool apply(synod::context const& in, stay const& s) {
    auto const found =
        std::ranges::find(candidates, s.term, [](one const& c) { return c.who.term; });
    if (found == candidates.end()) return false;
    found->ends = in.now + found->lifetime;
    return true;
  }
  void apply(resign const& r) {
    std::erase_if(candidates, [&](one const& c) { return c.who.term == r.term; });
  }
  synod::blocking<candidate> query(leader_but const& seen) const {
    if (candidates.empty() || candidates.front().who.term == seen.term) return synod::not_yet;
    return candidates.front().who;
  }

  std::optional<synod::instant> next_deadline() const {
    if (candidates.empty()) return std::nullopt;
    return std::ranges::min(candidates, {}, &one::ends).ends;
  }
  void expire(synod::instant now) {
    std::erase_if(candidates, [&](one const& c) { return c.ends <= now; });
  }
};
