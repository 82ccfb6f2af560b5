// SPDX-License-Identifier: BSL-1.0
// A database under test, which is called from the same threads as on a node.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/disk_machine.hpp"
#include "synod/sim/detail/disk_testing.hpp"

namespace synod::inline SYNOD_ABI::detail {

struct hung_call : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Its functions throw what the database throws. After `hung_call`, its destructor blocks too.
class checked_database {
 public:
  explicit checked_database(duration patience) : patience_(patience) {}

  checked_database(checked_database const&) = delete;
  checked_database& operator=(checked_database const&) = delete;
  ~checked_database() {
    if (scan_.valid()) scan_.wait();
    if (!is_open_) return;
    while (!host().thread.wait_for(patience_)) continue;
  }

  /// Closes the one before.
  void open(machine_subject const& subject, std::string const& directory) {
    if (is_open_) run([this] { host().database.close(); });
    is_open_ = false;
    machine_ = {};
    machine_ = subject.open(directory);
    is_open_ = true;
    host().open({}, {});
    run([] {});
  }
  /// Brings the machine's version into force. A new database `migrates`.
  void announce(bool migrates) {
    if (host().database.hooks.migrate == nullptr) return;
    run([this, migrates] {
      machine_.apply(context{}, announcement_of({1}, {{1}}, machine_.known_versions()), {});
      if (!migrates) host().database.migration.reset();
      finish_entry(machine_);
    });
  }

  /// In the database's thread.
  void use(std::function<void(disk_machine&)> action) {
    run([this, act = std::move(action)] { act(database()); });
  }
  std::string checkpoint() {
    run([this] { checkpoint_ = database().checkpoint(); });
    return checkpoint_;
  }
  void commit(std::string const& bytes) {
    run([this, bytes] { database().commit(bytes), host().database.measure(); });
  }
  std::shared_ptr<disk_view> freeze() {
    run([this] { view_ = host().database.freeze(); });
    return std::exchange(view_, nullptr);
  }
  /// As with a view that turns out not to be needed.
  void freeze_and_discard() {
    run([this] { host().database.freeze(); });
  }
  machine_subject::response execute(context const& in, sim_call const& call) {
    run([this, in, call] {
      if (auto const due = machine_.next_deadline(); due && *due <= in.now)
        machine_.expire(in.now, in.index);
      if (!call.is_question) machine_.allows_when_full(call.bytes);
      size_ = call.is_question ? machine_.query(call.bytes, buffer_)
                               : machine_.apply(in, call.bytes, buffer_);
      finish_entry(machine_);
      if (in.index.value % 4 == 0) host().database.measure();
    });
    if (size_ > buffer_.size()) return std::nullopt;
    return std::vector<std::byte>(buffer_.data(), buffer_.data() + size_);
  }

  /// Syncs and scans in another thread, until `scanned`.
  void begin_scan(std::shared_ptr<disk_view> view, bool syncs) {
    scan_ = std::async(std::launch::async, [this, syncs, own = std::move(view)]() mutable {
      auto const last = std::move(own);
      if (syncs) database().sync();
      return records_of(*last);
    });
  }
  record_list scanned() {
    if (scan_.wait_for(std::chrono::nanoseconds{patience_.ns}) != std::future_status::ready)
      throw hung_call("`sync` and `scan` must not wait for the open transaction");
    return scan_.get();
  }
  record_list records() { return begin_scan(freeze(), false), scanned(); }

 private:
  runtime::disk_host& host() const noexcept { return runtime::disk_host::of(machine_); }
  disk_machine& database() const noexcept { return host().database.machine(); }

  /// The action owns what it uses, since it may outlive this call.
  void run(std::function<void()> action) {
    host().thread.post([this, act = std::move(action)] {
      host().database.attempt("the check", act);
      return true;
    });
    if (!host().thread.wait_for(patience_)) {
      throw hung_call(
          "a call has not returned. No call may wait for a view. If the constructor begins a "
          "transaction that is bound to its thread, use synod::open_database");
    }
    if (error const why = machine_.halted(); why.code != errc::ok)
      throw std::runtime_error(why.what);
  }

  duration patience_;
  runtime::any_machine machine_;
  bool is_open_ = false;
  std::vector<std::byte> buffer_ = std::vector<std::byte>(std::size_t{1} << 20);
  std::size_t size_ = 0;
  std::string checkpoint_;
  std::shared_ptr<disk_view> view_;
  std::future<record_list> scan_;
};

}  // namespace synod::inline SYNOD_ABI::detail
