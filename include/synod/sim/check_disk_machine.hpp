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
#include <thread>
#include <type_traits>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/disk_machine.hpp"
#include "synod/sim/detail/checked_database.hpp"
#include "synod/sim/detail/disk_testing.hpp"

namespace synod::inline SYNOD_ABI {

namespace detail {

/// Runs the same calls on two databases. The reference commits after each call and stays open;
/// the subject is committed, reopened and reloaded at random.
class disk_checker {
 public:
  disk_checker(machine_subject const& subject, std::uint64_t seed, duration patience)
      : subject_(subject), random_(mix64(seed)), reference_(patience), tested_(patience) {}

  /// Throws the rule that is broken, or what the database throws.
  void run(int rounds) {
    reference_.open(subject_, directory_.subdirectory("reference"));
    reference_.announce(true);
    open_new();
    tested_.announce(true);
    for (int round = 0; round < rounds; ++round) {
      check_commit();
      check_rollback();
      check_views();
      check_load(round % 2 == 0);
    }
    open_new();  // as on a node that joins
    load_all();
    require(has_seen_records_, "the commands have stored no record that a view shows");
  }

 private:
  static void require(bool holds, std::string const& rule) {
    if (!holds) throw std::runtime_error(rule);
  }
  bool has_same_records() { return tested_.records() == reference_.records(); }

  void open_new() {
    path_ = directory_.subdirectory("subject-" + std::to_string(index_));
    tested_.open(subject_, path_);
    require(tested_.checkpoint().empty() && tested_.records().empty(),
            "a new database must have no checkpoint and no records");
  }
  void reopen() {
    tested_.open(subject_, path_);
    tested_.announce(false);
  }
  void commit() {
    std::uint64_t const bytes = 1 + random_.below(random_.below(8) == 0 ? 200'000 : 100);
    checkpoint_.assign(static_cast<std::size_t>(bytes), '\0');
    for (std::size_t i = 1; i < checkpoint_.size(); ++i)
      checkpoint_[i] = static_cast<char>(random_());
    tested_.commit(checkpoint_);
  }

  context position() const { return {{index_}, instant{} + milliseconds(100 * index_), {}}; }
  void execute_on_subject() {
    for (int i = 0; i < 20; ++i) tested_.execute(position(), subject_.draw(random_));
  }
  void execute_on_both(std::string const& rule) {
    for (std::uint64_t left = 1 + random_.below(20); left != 0; --left) {
      sim_call const call = subject_.draw(random_);
      ++index_;
      auto const wanted = reference_.execute(position(), call);
      reference_.commit("reference");
      if (auto const found = tested_.execute(position(), call); found != wanted)
        require(false,
                rule + ": " + subject_.text(call, found) + ", not " + subject_.text(call, wanted));
    }
  }

  void check_commit() {
    execute_on_both("calls must be deterministic, and see the open transaction");
    commit();
    require(has_same_records(),
            "equal commands must give equal records in the same order, without the checkpoint");
    has_seen_records_ = has_seen_records_ || !tested_.records().empty();
    reopen();
    require(tested_.checkpoint() == checkpoint_,
            "the checkpoint must survive a restart, byte for byte");
    require(has_same_records(), "committed records must survive a restart");
    execute_on_both("all state must be in the database, and survive a restart");
    commit();
  }

  void check_rollback() {
    execute_on_subject();
    reopen();
    require(tested_.checkpoint() == checkpoint_ && has_same_records(),
            "writes must not outlive the machine unless they were committed");
  }

  /// A state check and a snapshot may overlap.
  void check_views() {
    record_list const before = reference_.records();
    view_ = tested_.freeze();
    execute_on_both("a view must not affect calls");
    commit();
    tested_.freeze_and_discard();
    require(has_same_records(), "a second view must show the commits since the first");
    execute_on_both("a view must not affect calls");
    tested_.begin_scan(view_, true);
    execute_on_both("a scan or a sync in another thread must not affect calls");
    commit();
    require(tested_.scanned() == before, "a view must not show later commits");
    require(records_of(*view_) == before, "a second scan must give the same records");
    std::size_t visits = 0;
    view_->scan([&](std::string_view, std::string_view) { return ++visits, false; });
    require(visits <= 1, "a scan must end when its visitor returns false");
    view_.reset();
  }

  void check_load(bool is_interrupted) {
    execute_on_subject();
    if (is_interrupted) {
      record_list const wanted = reference_.records();
      load(wanted, wanted.size() / 2);
      tested_.open(subject_, path_);
    }
    load_all();
  }
  void load_all() {
    record_list const wanted = reference_.records();
    load(wanted, wanted.size());
    commit();
    tested_.announce(false);
    require(tested_.records() == wanted, "`load` must reproduce the records of a view");
    execute_on_both("a view must contain all state, and `clear` and `load` must replace all of it");
    commit();
  }
  void load(record_list const& all, std::size_t count) {
    commit();
    tested_.use([](disk_machine& one) { one.sync(), one.clear(); });
    require(tested_.checkpoint() == checkpoint_, "`clear` must keep the checkpoint");
    commit();
    require(tested_.records().empty(), "`clear` must remove all records");
    for (std::size_t i = 0; i < count; ++i) {
      tested_.use([record = all[i]](disk_machine& one) { one.load(record.first, record.second); });
      if (random_.below(8) == 0) commit();
    }
  }

  machine_subject const& subject_;
  splitmix64 random_;
  scratch_directory directory_;
  checked_database reference_;
  checked_database tested_;
  std::shared_ptr<disk_view> view_;
  std::string path_;
  std::string checkpoint_;
  std::uint64_t index_ = 0;
  bool has_seen_records_ = false;
};

/// `patience` is for each call.
inline disk_report check_subject(machine_subject const& subject, std::uint64_t seeds,
                                 duration patience) {
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    std::unique_ptr<disk_checker> checker;
    std::string const prefix = "failed in seed " + std::to_string(seed) + ": ";
    try {
      checker = std::make_unique<disk_checker>(subject, seed, patience);
      checker->run(4);
    } catch (hung_call const& hung) {
      std::thread{[waits = std::move(checker)] {}}.detach();  // destroys it if the call returns
      return {false, prefix + hung.what()};
    } catch (std::exception const& broken) {
      return {false, prefix + broken.what()};
    }
  }
  return {true, "passed: commits, restarts, views and loads follow the rules"};
}

}  // namespace detail

/// `open(directory)` returns what the service gets, for a directory that is empty at first: the
/// machine, or the result of `open_database`.
/// `commands(splitmix64&)` draws a call, or a std::variant of calls, as for `simulate`.
///
/// It checks commits, restarts, views and loads, from the threads that a node uses. It cannot tell
/// whether `sync` is durable.
template <class Open, class Commands>
disk_report check_disk_machine(Open open, Commands commands, std::uint64_t seeds = 3) {
  using tested =
      typename detail::machine_in_argument<std::invoke_result_t<Open&, std::string const&>>::type;
  static_assert(detail::is_disk_machine<tested>,
                "check_disk_machine: `open` must return a class derived from synod::disk_machine");
  auto const subject = detail::machine_subject::of<tested>(std::move(open), std::move(commands));
  return detail::check_subject(subject, seeds, seconds(30));
}

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
