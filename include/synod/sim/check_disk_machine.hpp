// SPDX-License-Identifier: BSL-1.0
// Checks a state machine on disk against the rules of `disk_machine`.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <future>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/random.hpp"
#include "synod/disk_machine.hpp"
#include "synod/sim/detail/disk_testing.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

/// Runs the same calls on two databases. The reference commits after each call and stays open;
/// the subject is committed, reopened and reloaded at random.
class disk_checker {
 public:
  disk_checker(machine_subject const& subject, std::uint64_t seed)
      : subject_(subject), random_(mix64(seed)) {}

  /// Throws the rule that is broken, or what the database throws.
  void run(int rounds) {
    reference_ = subject_.open(directory_.subdirectory("reference"));
    reopen();
    require(database().checkpoint().empty() && records().empty(),
            "a new database must have no checkpoint and no records");
    for (int round = 0; round < rounds; ++round) {
      check_commit();
      check_rollback();
      check_view();
      check_load(round % 2 == 0);
    }
    require(has_seen_records_, "the commands have stored no record that a view shows");
  }

 private:
  static disk_machine& database_of(any_typed_machine const& machine) {
    return disk_host::of(machine).database.machine();
  }
  disk_machine& database() const { return database_of(tested_); }
  record_list records() const { return records_of(*database().freeze()); }
  record_list expected() const { return records_of(*database_of(reference_).freeze()); }
  static void require(bool holds, std::string const& rule) {
    if (!holds) throw std::runtime_error(rule);
  }

  void reopen() {
    tested_ = {};
    tested_ = subject_.open(directory_.subdirectory("subject"));
  }

  void commit() {
    checkpoint_.assign(1 + random_.below(random_.below(8) == 0 ? 200'000 : 100), '\0');
    for (std::size_t i = 1; i < checkpoint_.size(); ++i)
      checkpoint_[i] = static_cast<char>(random_());
    database().commit(checkpoint_);
    database().size_bytes();
  }

  machine_subject::response execute(any_typed_machine& machine, sim_call const& call) {
    context const in{{index_}, instant{} + milliseconds(100 * index_), {}};
    if (auto const due = machine.next_deadline(); due && *due <= in.now)
      machine.expire(in.now, in.index);
    std::size_t const size = call.is_question ? machine.query(call.bytes, buffer_)
                                              : machine.apply(in, call.bytes, buffer_);
    require(machine.halted().code == errc::ok, machine.halted().what);
    if (size > buffer_.size()) return std::nullopt;
    return std::vector<std::byte>(buffer_.data(), buffer_.data() + size);
  }

  void execute_on_both(std::string const& rule) {
    for (std::uint64_t left = 1 + random_.below(20); left != 0; --left) {
      sim_call const call = subject_.draw(random_);
      ++index_;
      auto const wanted = execute(reference_, call);
      database_of(reference_).commit("reference");
      if (auto const found = execute(tested_, call); found != wanted)
        require(false,
                rule + ": " + subject_.text(call, found) + ", not " + subject_.text(call, wanted));
    }
  }

  void check_commit() {
    execute_on_both("calls must be deterministic, and see the open transaction");
    commit();
    require(records() == expected(),
            "equal commands must give equal records in the same order, without the checkpoint");
    has_seen_records_ = has_seen_records_ || !records().empty();
    reopen();
    require(database().checkpoint() == checkpoint_,
            "the checkpoint must survive a restart, byte for byte");
    require(records() == expected(), "committed records must survive a restart");
    execute_on_both("all state must be in the database, and survive a restart");
    commit();
  }

  void check_rollback() {
    for (int i = 0; i < 20; ++i) execute(tested_, subject_.draw(random_));
    reopen();
    require(database().checkpoint() == checkpoint_ && records() == expected(),
            "writes must not outlive the machine unless they were committed");
  }

  void check_view() {
    record_list const before = expected();
    std::unique_ptr<disk_view> const view = database().freeze();
    execute_on_both("a view must not affect calls");
    commit();
    auto beside =
        std::async(std::launch::async, [&] { return database().sync(), records_of(*view); });
    execute_on_both("a scan or a sync in another thread must not affect calls");
    commit();
    require(beside.get() == before, "a view must not show later commits");
    require(records_of(*view) == before, "a second scan must give the same records");
    std::size_t visits = 0;
    view->scan([&](std::string_view, std::string_view) { return ++visits, false; });
    require(visits <= 1, "a scan must end when its visitor returns false");
  }

  void check_load(bool is_interrupted) {
    for (int i = 0; i < 20; ++i) execute(tested_, subject_.draw(random_));
    record_list const wanted = expected();
    if (is_interrupted) {
      load(wanted, wanted.size() / 2);
      reopen();
    }
    load(wanted, wanted.size());
    commit();
    require(records() == wanted, "`load` must reproduce the records of a view");
    execute_on_both("a view must contain all state, and `clear` and `load` must replace all of it");
    commit();
  }

  void load(record_list const& all, std::size_t count) {
    commit();
    database().sync();
    database().clear();
    require(database().checkpoint() == checkpoint_, "`clear` must keep the checkpoint");
    commit();
    require(records().empty(), "`clear` must remove all records");
    for (std::size_t i = 0; i < count; ++i) {
      database().load(all[i].first, all[i].second);
      if (random_.below(8) == 0) commit();
    }
  }

  machine_subject const& subject_;
  splitmix64 random_;
  scratch_directory directory_;
  any_typed_machine reference_;
  any_typed_machine tested_;
  std::vector<std::byte> buffer_ = std::vector<std::byte>(std::size_t{1} << 20);
  std::string checkpoint_;
  std::uint64_t index_ = 0;
  bool has_seen_records_ = false;
};

}  // namespace detail

/// `open(directory)` returns the machine in that directory, which is empty at first.
/// `commands(splitmix64&)` draws a call, or a std::variant of calls, as for `simulate`.
///
/// It checks commits, restarts, views and loads. It cannot tell whether `sync` is durable.
template <class Open, class Commands>
disk_report check_disk_machine(Open open, Commands commands, std::uint64_t seeds = 3) {
  using tested = std::invoke_result_t<Open&, std::string const&>;
  static_assert(detail::is_disk_machine<tested>,
                "check_disk_machine: `open` must return a class derived from synod::disk_machine");
  auto const subject = detail::machine_subject::of<tested>(std::move(open), std::move(commands));
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    try {
      detail::disk_checker{subject, seed}.run(4);
    } catch (std::exception const& broken) {
      return {false, "failed in seed " + std::to_string(seed) + ": " + broken.what()};
    }
  }
  return {true, "passed: commits, restarts, views and loads follow the rules"};
}

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
