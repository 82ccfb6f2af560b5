// SPDX-License-Identifier: BSL-1.0
// Presents a machine on disk as an `any_typed_machine`. Its copies share the database, and differ
// only in the versions that the nodes have agreed on.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <stdexcept>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/compiler.hpp"
#include "synod/base/detail/type_name.hpp"
#include "synod/base/error.hpp"
#include "synod/base/mutant.hpp"
#include "synod/base/result.hpp"
#include "synod/machine/calls.hpp"
#include "synod/machine/context.hpp"
#include "synod/machine/disk_machine.hpp"
#include "synod/machine/era.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/node/detail/disk_formats.hpp"
#include "synod/node/detail/disk_worker.hpp"
#include "synod/reflect/chunk_writer.hpp"
#include "synod/service/any_typed_machine.hpp"

namespace synod::inline SYNOD_ABI::detail {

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

/// A typed machine without state, which passes its calls on to the current database.
template <class Machine>
struct disk_calls {
  static_assert(!is_composed<Machine> && !needs_leases<Machine>,
                "disk_machine: parts and leases need a state machine in memory");
  static_assert(expect_deadlines<Machine>());

  using calls = typename Machine::calls;
  static constexpr auto version = [] {
    if constexpr (has_version<Machine>) {
      return std::uint32_t{Machine::version};
    } else {
      return nullptr;
    }
  }();

  /// After an exception the node stops, and the response is dropped.
  template <command_of<Machine> Call>
  auto apply(context const& in, Call const& call) {
    using response = typename answer_type<Machine, Call>::type;
    auto const run = [&]() -> decltype(auto) { return detail::applied(machine(), in, call); };
    if constexpr (std::is_void_v<response>) {
      current_database->attempt_command(qualified_type_name<Call>(), run);
    } else {
      response said{};
      current_database->attempt_command(qualified_type_name<Call>(), [&] { said = run(); });
      return said;
    }
  }

  template <question_of<Machine> Call>
  auto query(Call const& call) const {
    return std::as_const(machine()).query(call);
  }

  std::optional<instant> next_deadline() const
    requires has_own_deadlines<Machine>
  {
    std::optional<instant> due;
    current_database->attempt("next_deadline", [&] { due = machine().next_deadline(); });
    return due;
  }

  void expire(context const& in)
    requires has_own_deadlines<Machine>
  {
    current_database->attempt("expire", [&] { detail::run_expiry(machine(), in); });
  }

  void era_began(context const& in, era const& begun) {
    current_database->attempt("era_began", [&] { detail::run_era_hook(machine(), in, begun); });
  }

 private:
  static Machine& machine() noexcept { return static_cast<Machine&>(current_database->machine()); }
};

/// `save` writes a stub, and a frozen copy a full snapshot.
template <class Machine>
class disk_holder final : public any_typed_machine::holder<disk_calls<Machine>> {
  using in_memory = any_typed_machine::holder<disk_calls<Machine>>;
  using bytes = std::span<std::byte const>;

 public:
  explicit disk_holder(std::shared_ptr<disk_host> host,
                       typed_machine<disk_calls<Machine>> versions = {})
      : in_memory(std::move(versions)), host_(std::move(host)) {}

  any_typed_machine::base* copy() const override { return new disk_holder(host_, this->value); }
  disk_state* disk() const noexcept override { return host_.get(); }
  std::optional<std::uint64_t> state_bytes() const noexcept override { return host_->size_bytes(); }

  std::size_t apply(context const& in, bytes command, std::span<std::byte> out) noexcept override {
    database_scope const scope{database()};
    std::size_t const size = in_memory::apply(in, command, out);
    if (std::exchange(database().has_command_thrown, false))
      database().explain_failure(rejection_advice{in, command}.text);
    return size;
  }
  std::size_t query(bytes question, std::span<std::byte> out) const noexcept override {
    if (!is_readable()) return no_answer_yet;
    database_scope const scope{database()};
    return in_memory::query(question, out);
  }
  std::optional<instant> next_deadline() const noexcept override {
    if (!has_own_deadlines<Machine> || !is_readable()) return std::nullopt;
    database_scope const scope{database()};
    return in_memory::next_deadline();
  }
  void expire(instant now, log_index index) noexcept override {
    database_scope const scope{database()};
    in_memory::expire(now, index);
  }
  void era_began(context const& in, era const& begun) noexcept override {
    database_scope const scope{database()};
    in_memory::era_began(in, begun);
  }
  error halted() const noexcept override {
    error const failure = database().failure();
    return failure.code != errc::ok ? failure : in_memory::halted();
  }

  void save(std::vector<std::byte>& out) const override {
    in_memory::save(out);
    for (std::byte const each : disk_trailer{}.encode()) out.push_back(each);
  }

  result<any_typed_machine> restored(bytes saved) const override {
    auto const trailer = disk_trailer::decode(saved);
    if (!trailer) return trailer.error();
    auto versions = this->value.restored(saved.first(saved.size() - disk_trailer::size));
    if (!versions) return versions.error();
    return any_typed_machine{std::make_unique<disk_holder>(host_, std::move(versions).value())};
  }

  bool saves_within(std::uint64_t) const noexcept override { return false; }
  bool can_freeze() const noexcept override { return true; }

  std::unique_ptr<any_typed_machine::base> frozen() const override {
    auto made = std::make_unique<disk_holder>(host_, this->value);
    if (is_readable())
      database().attempt("freeze", [&] { made->view_ = database().machine().freeze(); });
    made->is_for_snapshot_ =
        SYNOD_MUTANT(checks_hide_a_hung_scan, database().is_starting_full, true);
    if (!made->view_) throw std::runtime_error("the database has no view");
    return made;
  }

  std::uint64_t saved_size() const noexcept override {
    return in_memory::saved_size() + scan([](auto, auto) { return true; }).value_or(0) +
           disk_trailer::size;
  }

  void write_to(chunk_writer& to) const override {
    in_memory::write_to(to);
    auto const record_bytes = scan([&](std::string_view key, std::string_view content) {
      to.put(bytes_in(key));
      to.put(bytes_in(content));
      return !to.is_stopped();
    });
    if (!record_bytes) throw std::runtime_error("the scan has ended early");
    for (std::byte const each : disk_trailer{*record_bytes, true}.encode()) to.put(each);
  }

 private:
  guarded_database& database() const noexcept { return host_->database; }
  bool is_readable() const noexcept {
    return !database().is_loading && database().is_open() && database().failure().code == errc::ok;
  }

  /// The records' encoded size; empty after a failure or a cancellation.
  std::optional<std::uint64_t> scan(auto const& visit) const noexcept {
    std::uint64_t size = 0;
    bool const has_worked = database().attempt("scan", [&] {
      view_->scan([&](std::string_view key, std::string_view content) {
        std::size_t const record = 2 * sizeof(length_field) + key.size() + content.size();
        size += record;
        if (is_for_snapshot_) database().scanned_bytes.fetch_add(record, std::memory_order_relaxed);
        return !database().cancels_scans && visit(key, content);
      });
    });
    return has_worked && !database().cancels_scans ? std::optional{size} : std::nullopt;
  }

  std::shared_ptr<disk_host> host_;
  std::unique_ptr<disk_view> view_;  // of a frozen copy
  bool is_for_snapshot_ = false;     // and not for a state check
};

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
