// SPDX-License-Identifier: BSL-1.0
// A user's database with its optional hooks, and the first exception that has left it.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <mutex>
#include <new>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/error.hpp"
#include "synod/machine/detail/disk_machine.hpp"
#include "synod/machine/detail/limit_visitor.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/runtime/disk/disk_formats.hpp"
#include "synod/runtime/disk/disk_outcome.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Null where the machine lacks the hook.
struct disk_hooks {
  void (*visit_limits)(disk_machine&, limit_visitor const&) = nullptr;
  std::optional<std::uint64_t> (*available_bytes)(disk_machine&) = nullptr;
  std::optional<std::string> (*migrate)(disk_machine&, migration_step const&) = nullptr;
  any_machine (*make_in_memory)() = nullptr;
  void (*import_state)(disk_machine&, any_machine const&) = nullptr;
};

struct database_source {
  std::function<std::unique_ptr<disk_machine>()> open;
  bool is_adopted = false;
};

/// After a failure nothing is committed: the transaction may hold half of a command.
class guarded_database {
 public:
  static constexpr std::uint64_t unknown_space = UINT64_MAX;
  /// Begins the text of such a failure.
  static constexpr std::string_view out_of_memory = "the database ran out of memory in ";

  guarded_database(database_source source, disk_hooks const& optional) noexcept
      : hooks(optional), is_adopted(source.is_adopted), open_(std::move(source.open)) {}

  // --- in any thread ---

  disk_hooks const hooks;
  bool const is_adopted;
  std::vector<listed_limit> initial_limits;  ///< constant after `open`
  std::atomic<bool> is_stopping{false};
  std::atomic<std::uint64_t> scanned_bytes{0};  ///< of the view for a full snapshot
  std::atomic<std::uint32_t> migrates_to{0};    ///< of the latest migration
  std::atomic<std::uint32_t> migrated_to{0};
  std::atomic<std::uint64_t> size_bytes{0};
  std::atomic<std::uint64_t> available_bytes{unknown_space};

  /// Runs `action` unless something has failed, and returns whether it succeeded.
  bool attempt(std::string_view name, auto const& action) noexcept {
    if (has_failed_) return false;
    if (std::string why = failure_of(name, action); !why.empty())
      (void)fail(errc::write_failed, std::move(why));
    return !has_failed_;
  }
  /// Empty unless `action` throws.
  static std::string failure_of(std::string_view name, auto const& action) noexcept {
    auto const failed = [name] { return "the database failed in " + std::string{name}; };
    try {
      action();
      return {};
    } catch (std::bad_array_new_length const& thrown) {
      return failed() + ": " + thrown.what();
    } catch (std::bad_alloc const&) {
      return std::string{out_of_memory}.append(name);
    } catch (std::exception const& thrown) {
      return failed() + ": " + thrown.what();
    } catch (...) {
      return failed();
    }
  }
  error fail(errc code, std::string text) noexcept {
    std::lock_guard const lock(mutex_);
    if (!has_failed_) {
      code_ = code;
      text_ = std::move(text);
      has_failed_ = true;
    }
    return failure();
  }
  /// Returns whether `outcome` is no error, and nothing has failed before.
  bool check(error const& outcome) noexcept {
    if (outcome.code != errc::ok) (void)fail(outcome.code, outcome.what);
    return !has_failed_;
  }
  /// In the handler of an exception from a query, which ends only that call.
  void note_failed_query(std::string_view name) noexcept {
    std::string why = failure_of(name, [] { throw; });
    std::lock_guard const lock(mutex_);
    query_failure_ = std::move(why);
  }
  /// The latest since the last call; usually empty.
  std::string take_query_failure() noexcept {
    std::lock_guard const lock(mutex_);
    return std::exchange(query_failure_, {});
  }
  bool has_failed() const noexcept { return has_failed_; }
  /// Its text lives as long as this object.
  error failure() const noexcept { return has_failed_ ? error{code_, text_.c_str()} : error{}; }

  // --- in the database's thread ---

  std::string command_failure;        ///< of the running command, which `fail` has not seen yet
  disk_outcome* recording = nullptr;  ///< gets the response to the running command
  std::optional<pending_migration> migration;
  bool is_loading = false;  ///< the records are incomplete

  disk_machine& machine() const noexcept { return *machine_; }
  void open() noexcept {
    attempt("its constructor", [this] { machine_ = std::exchange(open_, nullptr)(); });
    exchange_limits(initial_limits);
  }
  void close() noexcept { machine_.reset(); }

  std::shared_ptr<disk_view> freeze() noexcept {
    std::shared_ptr<disk_view> view;
    attempt("freeze", [&] {
      view = machine_->freeze();
      if (!view) throw std::runtime_error("it returned no view");
    });
    return view;
  }
  void measure() noexcept {
    attempt("size_bytes", [this] { size_bytes = machine_->size_bytes(); });
    measure_volume();
  }
  void measure_volume() noexcept {
    if (hooks.available_bytes == nullptr) return;
    attempt("available_bytes",
            [this] { available_bytes = hooks.available_bytes(*machine_).value_or(unknown_space); });
  }
  /// Passes the values that the log has changed to the machine, and takes those that the machine
  /// has changed. Returns whether there are any of the latter. `overrides`: all count as changed.
  bool exchange_limits(std::vector<listed_limit>& logged, bool overrides = false) noexcept {
    if (hooks.visit_limits == nullptr) return false;
    auto const write = [&](detail::limit_view const& one) {
      auto const found = std::ranges::find(logged, std::string_view{one.name}, &listed_limit::name);
      return found != logged.end() ? found->value : one.value;
    };
    auto const read = [&](detail::limit_view const& one) {
      return limits_.push_back({one.name, one.value, one.minimum, one.maximum}), one.value;
    };
    attempt("visit_limits", [&] {
      if (overrides || logged != limits_) hooks.visit_limits(*machine_, limit_visitor{&write});
      limits_.clear();
      hooks.visit_limits(*machine_, limit_visitor{&read});
    });
    return logged != limits_ && (logged = limits_, true);
  }
  /// Runs one step of the pending migration, which the caller commits.
  void migrate() noexcept {
    if (!migration) return;
    pending_migration& left = *migration;
    migrates_to = left.version;
    attempt("the migration to version " + std::to_string(left.version), [&] {
      if (hooks.migrate == nullptr) throw std::runtime_error("this program has no `migrate`");
      auto const cursor = hooks.migrate(*machine_, {left.version, left.cursor});
      left.cursor = cursor.value_or("");
      if (!cursor) migrated_to = left.version;
      if (!cursor && left.version++ == left.last_version) migration.reset();
    });
  }

 private:
  std::function<std::unique_ptr<disk_machine>()> open_;
  std::unique_ptr<disk_machine> machine_;
  std::vector<listed_limit> limits_;  // as last read
  std::mutex mutex_;
  std::atomic<bool> has_failed_{false};
  errc code_ = errc::ok;
  std::string text_;
  std::string query_failure_;
};

// Set while a call runs: a typed machine cannot have a pointer as a member.
SYNOD_SHARED inline thread_local guarded_database* current_database = nullptr;

class database_scope {
 public:
  explicit database_scope(guarded_database& database) noexcept
      : outer_(std::exchange(current_database, &database)) {}
  database_scope(database_scope const&) = delete;
  database_scope& operator=(database_scope const&) = delete;
  ~database_scope() { current_database = outer_; }

 private:
  guarded_database* outer_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
