// SPDX-License-Identifier: BSL-1.0
// A room for one client at a time: leases, keyed wake-ups and a command that waits its turn.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>

#include "synod/machine/lease_table.hpp"

namespace rooms {

struct admitted {
  synod::lease_id lease{};
  std::uint64_t request = 0;
};
struct leave {
  static constexpr bool allowed_when_full = true;
  synod::lease_id lease{};
  std::uint64_t request = 0;
};
struct enter {
  using wait_query = admitted;
  using withdraw_command = leave;
  synod::lease_id lease{};
  std::uint64_t request = 0;
};

struct room {
  using calls = synod::calls<enter, admitted, leave>;
  std::deque<enter> line;  // the first one is inside

  synod::fallible<std::optional<leave>> apply(enter const& e) {
    if (line.size() == 100) return synod::call_status::too_many_waiters;
    line.push_back(e);
    if (line.size() == 1) return leave{e.lease, e.request};
    return std::nullopt;
  }
  synod::blocking<leave> query(admitted const& a) const {
    if (line.empty() || !same(line.front(), a)) return synod::wait_on(a.lease);
    return leave{a.lease, a.request};
  }
  void apply(synod::context const& in, leave const& l) {
    remove(in, [&](enter const& e) { return same(e, l); });
  }
  void lease_ended(synod::context const& in, synod::lease_id ended) {
    remove(in, [&](enter const& e) { return e.lease == ended; });
  }

  void remove(synod::context const& in, auto which) {
    if (std::erase_if(line, which) != 0 && !line.empty()) in.wake(line.front().lease);
  }
  static bool same(auto a, auto b) { return a.lease == b.lease && a.request == b.request; }
};

}  // namespace rooms
