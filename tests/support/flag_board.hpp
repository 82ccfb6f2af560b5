// SPDX-License-Identifier: BSL-1.0
// A machine whose queries wait for a flag: by key, by range, or without naming a key.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "synod/machine/calls.hpp"
#include "synod/machine/detail/blocking.hpp"

namespace synod::test {

struct raise_flag {
  std::string name;
  bool wakes = true;
};
struct await_flag {
  std::string name;
  bool is_keyed = true;
};
struct await_range {
  std::string first;
  std::string end;
};

struct flag_board {
  using calls = synod::calls<raise_flag, await_flag, await_range>;
  static inline thread_local std::uint64_t runs = 0;  // of queries
  std::set<std::string> raised;

  void apply(context const& in, raise_flag const& flag) {
    raised.insert(flag.name);
    if (flag.wakes) in.wake(flag.name);
  }
  blocking<std::string> query(await_flag const& flag) const {
    ++runs;
    if (raised.contains(flag.name)) return flag.name;
    return flag.is_keyed ? wait_on(flag.name) : not_yet;
  }
  blocking<std::string> query(await_range const& range) const {
    ++runs;
    auto const at = raised.lower_bound(range.first);
    if (at != raised.end() && (range.end.empty() || *at < range.end)) return *at;
    return wait_on_range("", range.first, range.end);
  }
};

}  // namespace synod::test
