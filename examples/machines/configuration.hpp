// Settings that programs watch.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "synod/machine/calls.hpp"
#include "synod/machine/event_history.hpp"

struct setting {
  std::string value;
  std::uint64_t version = 0;  // grows with every change; 0: there is none
};
struct change {
  std::string name, value;
};

struct set {
  std::string name, value;
  std::uint64_t if_version;  // false, and nothing changed, where it is another one by now
};
struct get {
  std::string name;
};
struct changed {  // waits for a version above this one
  std::string name;
  std::uint64_t version;
};

struct configuration {
  using calls = synod::calls<set, get, changed, synod::events_after<change>>;

  std::map<std::string, setting> all;
  synod::event_history<change> changes;

  bool apply(synod::context const& in, set const& s) {
    if (query(get{s.name}).version != s.if_version) return false;
    all[s.name] = {s.value, in.index.value};
    changes.publish({s.name, s.value});
    return true;
  }
  setting query(get const& g) const {
    auto const found = all.find(g.name);
    return found == all.end() ? setting{} : found->second;
  }
  synod::blocking<setting> query(changed const& c) const {
    setting const now = query(get{c.name});
    if (now.version <= c.version) return synod::not_yet;
    return now;
  }
  auto query(synod::events_after<change> const& e) const { return changes.query(e); }
};
