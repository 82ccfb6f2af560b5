// SPDX-License-Identifier: BSL-1.0
// The reference log of `check_storage`. It shares no code with the stores that it checks.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/consensus/log.hpp"

namespace synod::inline SYNOD_ABI::detail::conformance {

using buffer = std::vector<std::byte>;

struct model_entry {
  ballot term;
  entry_kind kind = entry_kind::payload;
  buffer framed;
};
struct model_snapshot {
  snapshot_info info;
  buffer bytes;
};

/// Copies share their bytes, so one can be kept for every state that a crash may leave.
struct model {
  hard_state hard;
  log_position base;
  std::vector<std::shared_ptr<model_entry const>> entries;
  std::vector<configuration> configurations;
  std::shared_ptr<model_snapshot const> snapshot, previous_snapshot;

  log_index last() const { return {base.index.value + entries.size()}; }
  log_index snapshot_index() const { return snapshot ? snapshot->info.at.index : log_index{}; }
  bool contains(log_index i) const { return base.index < i && i <= last(); }
  model_entry const& at(log_index i) const { return *entries[offset(i)]; }

  std::vector<entry_run> runs() const {
    std::vector<entry_run> all;
    log_index i = base.index;
    for (auto const& entry : entries) {
      i = next(i);
      if (all.empty() || entry->kind == entry_kind::configuration ||
          all.back().kind != entry->kind || all.back().first.ballot != entry->term) {
        all.push_back({{i, entry->term}, i, entry->kind});
      }
      all.back().last = i;
    }
    return all;
  }
  std::optional<configuration> configuration_before(log_index i) const {
    for (std::size_t n = configurations.size(); n != 0; --n) {
      if (configurations[n - 1].at.index < i) return configurations[n - 1];
    }
    return std::nullopt;
  }
  std::uint64_t bytes_of(log_index from, log_index to) const {
    std::uint64_t sum = 0;
    for (; from <= to; from = next(from)) sum += at(from).framed.size();
    return sum;
  }

  void append(ballot term, entry_kind kind, buffer const& framed = {}) {
    entries.push_back(std::make_shared<model_entry>(model_entry{term, kind, framed}));
  }
  void append(ballot term, membership const& who) {
    append(term, entry_kind::configuration);
    configurations.push_back({{last(), term}, who});
  }
  void truncate_from(log_index i) {
    entries.resize(offset(i));
    while (configurations.back().at.index >= i) configurations.pop_back();
  }
  void compact(log_index upto) {
    upto = (std::min)(upto, snapshot_index());
    if (!contains(upto)) return;
    log_position const new_base{upto, at(upto).term};
    entries.erase(entries.begin(), entries.begin() + static_cast<std::ptrdiff_t>(offset(upto) + 1));
    base = new_base;
  }
  void keep(std::shared_ptr<model_snapshot const> const& newer) {
    previous_snapshot = snapshot;
    snapshot = newer;
  }
  void install(std::shared_ptr<model_snapshot const> const& received) {
    keep(received);
    log_position const end = received->info.at;
    if (contains(end.index) && at(end.index).term == end.ballot) return compact(end.index);
    base = end;
    entries.clear();
    configurations.assign(1, {end, received->info.who});
  }

 private:
  std::size_t offset(log_index i) const {
    return static_cast<std::size_t>(i.value - base.index.value - 1);
  }
};

}  // namespace synod::inline SYNOD_ABI::detail::conformance
