// SPDX-License-Identifier: BSL-1.0
// Writes, truncations, snapshots and notes, for any durable log.
#pragma once

#include <cstddef>
#include <cstdint>
#include <new>
#include <string>
#include <vector>

#include "tests/runtime/out_of_memory/sweep.hpp"

namespace synod::test::out_of_memory {

inline std::vector<deed> draw_deeds(std::uint64_t seed, std::size_t count) {
  memory_log memory;
  (void)memory.bootstrap(three());
  write_id id{memory.recover()->life, 0};
  script next_deed{seed};
  std::vector<deed> deeds;
  while (deeds.size() < count) {
    deed const& last = deeds.emplace_back(next_deed.next(memory));
    id.sequence += last.does == deed::what::write ? 1 : 0;
    carry_out(last, memory, id);
  }
  return deeds;
}
inline std::string note_of(int step) {
  return std::to_string(step) + std::string(static_cast<std::size_t>(1000 * step), ' ');
}

/// Step 1 is the bootstrap. `Store` has `open(directory)`, which returns why it cannot, `log()`,
/// `sync()`, `put_note(text)` and `note()`.
template <class Store>
void write_deeds(Store& store, std::vector<deed> const& deeds) {
  if (!store.log().bootstrap(three())) return;
  auto const recovered = store.log().recover();
  if (!recovered || !store.sync()) return;
  current->acknowledged = 1;
  write_id id{recovered->life, 0};
  for (int step = 2; deed const& each : deeds) {
    id.sequence += each.does == deed::what::write ? 1 : 0;
    carry_out(each, store.log(), id);
    bool has_note = true;
    try {
      store.put_note(note_of(step));
    } catch (std::bad_alloc const&) {  // a caller may go on
      has_note = false;
    }
    if (step % 3 == 0 || each.does == deed::what::keep) {
      if (!store.sync()) return;
      if (has_note) current->acknowledged = step;
      settle(store.log());
    }
    ++step;
  }
}

/// The log must be as after some step, and no earlier one than was acknowledged.
template <class Store>
std::string check_deeds(scratch_directory const& here, std::vector<deed> const& deeds,
                        int acknowledged) {
  Store store;
  if (std::string why = store.open(here); !why.empty()) return why;
  if (acknowledged > 1 && std::atoi(store.note().c_str()) < acknowledged) return "a note is lost";
  memory_log memory;
  if (acknowledged == 0 && store.log().last() == log_index{}) return {};
  (void)memory.bootstrap(three());
  write_id id{memory.recover()->life, 0};
  int step = 1;
  for (deed const& each : deeds) {
    if (step++ >= acknowledged && difference(memory, store.log()).empty()) return {};
    id.sequence += each.does == deed::what::write ? 1 : 0;
    carry_out(each, memory, id);
  }
  return difference(memory, store.log());
}

template <class Store>
workload log_workload(std::uint64_t seed, bool includes_opening) {
  std::vector<deed> const deeds = draw_deeds(seed, 24);
  return {[=](scratch_directory const& here, std::function<void()> const& arm) {
            if (includes_opening) arm();
            Store store;
            if (!store.open(here).empty()) return;
            if (!includes_opening) arm();
            write_deeds(store, deeds);
          },
          [=](scratch_directory const& here, int acknowledged) {
            return check_deeds<Store>(here, deeds, acknowledged);
          }};
}

/// The file log, or the one on RocksDB.
template <class Log, class Options>
struct single_log {
  std::optional<Log> held;

  std::string open(scratch_directory const& here) {
    Options options;
    options.snapshot_part_bytes = 4096;
    if constexpr (requires { options.segment_bytes; }) options.segment_bytes = 64U << 10;
    std::string why;
    auto made = Log::open(here.log(), me(), options, why);
    if (!made) return "it does not open: " + why;
    held.emplace(std::move(made).value());
    return {};
  }
  Log& log() { return *held; }
  bool sync() { return held->sync().code == errc::ok; }
  void put_note(std::string const& text) { held->put_note("note", text); }
  std::string note() const { return held->note("note").value_or(""); }
};

}  // namespace synod::test::out_of_memory
