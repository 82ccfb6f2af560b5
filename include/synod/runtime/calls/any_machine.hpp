// SPDX-License-Identifier: BSL-1.0
// A typed machine without its type, so that one node is compiled for all machines of a program.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <type_traits>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/machine/state_machine.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/reflect/detail/memory_overhead.hpp"
#include "synod/service/call_type.hpp"
#include "synod/service/detail/erased_machine.hpp"
#include "synod/service/detail/status_report.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class disk_state;

/// Asks the optional hook `bool allowed_when_full(Call const&) const`. False for any other call.
template <class Call, class Machine>
bool is_allowed_by_state([[maybe_unused]] Machine const& machine,
                         [[maybe_unused]] std::span<std::byte const> command) {
  using state = std::remove_cvref_t<decltype(detail::state_for<Call>(machine))>;
  if constexpr (detail::judges_when_full<state, Call>) {
    auto const call = typed_machine<Machine>::template decode_call<Call>(command);
    return call && detail::state_for<Call>(machine).allowed_when_full(*call);
  }
  return false;
}

/// Returns whether `bytes` are such a call. Then `out` has it whole, or is empty if it is invalid.
template <class Machine, class Call>
bool complete_call([[maybe_unused]] std::span<std::byte const> bytes,
                   [[maybe_unused]] std::vector<std::byte>& out) {
  if constexpr (!std::same_as<Call, retired>) {
    if (detail::number_of_call(bytes) !=
        detail::number_in<Call>(typename detail::routing<Machine>::lists{}))
      return false;
    Call call{};
    detail::call_head head;
    if (detail::get_any_form(bytes.subspan(sizeof(detail::call_number)), call, head).code !=
        errc::ok)
      return true;
    out.resize(typed_machine<Machine>::whole_call_size(call));
    (void)typed_machine<Machine>::encode_whole_call(call, out);
  }
  return !std::same_as<Call, retired>;
}

/// Holds a `typed_machine`, and does what that does. Of an empty one nothing may be asked.
class any_machine {
 public:
  struct base;
  template <class Machine>
  struct holder;

  explicit any_machine(std::unique_ptr<base> held) noexcept : held_(std::move(held)) {}
  any_machine() = default;
  template <class Machine>
  explicit any_machine(typed_machine<Machine> value)
      : held_(new holder<Machine>(std::move(value))) {}
  any_machine(any_machine const& other) : held_(other.held_ ? other.held_->copy() : nullptr) {}
  any_machine(any_machine&&) = default;
  any_machine& operator=(any_machine other) noexcept {
    held_.swap(other.held_);
    return *this;
  }

  std::size_t apply(context const& in, std::span<std::byte const> command,
                    std::span<std::byte> out) noexcept {
    return held_->apply(in, command, out);
  }
  std::size_t apply(log_index index, std::span<std::byte const> command,
                    std::span<std::byte> out) noexcept {
    return apply(context{index, {}, {}}, command, out);
  }
  std::size_t query(std::span<std::byte const> question, std::span<std::byte> out) const noexcept {
    return held_->query(question, out);
  }
  std::optional<instant> next_deadline() const noexcept { return held_->next_deadline(); }
  void expire(instant now, log_index index = {}) noexcept { held_->expire(now, index); }
  void era_began(context const& in, era const& begun) noexcept { held_->era_began(in, begun); }
  void visit_limits(limit_visitor const& visit) { held_->visit_limits(visit); }
  std::size_t store_all_members(bool is_on) { return held_->store_all_members(is_on); }
  error halted() const noexcept { return held_->halted(); }
  std::uint64_t fingerprint() const noexcept { return held_->fingerprint(); }
  void save(std::vector<std::byte>& out) const { held_->save(out); }
  void write_to(detail::chunk_writer& to) const { held_->write_to(to); }
  std::uint64_t saved_size() const noexcept { return held_->saved_size(); }
  bool saves_within(std::uint64_t budget) const noexcept { return held_->saves_within(budget); }
  std::uint64_t synod_memory_overhead() const noexcept { return held_->overhead(); }
  /// Whether the machine offers a frozen view. If not, `freeze` copies the whole state.
  bool can_freeze() const noexcept { return held_->can_freeze(); }
  auto freeze() const { return detail::frozen_copy<any_machine>{any_machine{held_->frozen()}}; }

  base& held() const noexcept { return *held_; }
  /// Null unless the machine is a `disk_machine`.
  disk_state* disk() const noexcept { return held_->disk(); }
  std::optional<std::uint64_t> state_bytes() const noexcept { return held_->state_bytes(); }
  /// Whether the state allows this command at the quota, although its type does not.
  bool allows_when_full(std::span<std::byte const> command) const {
    return held_->allows_when_full(command);
  }
  /// The call with this program's default values for what it lacks; empty if it does not decode.
  std::vector<std::byte> completed(std::span<std::byte const> call) const {
    return held_->completed(call);
  }
  detail::program_types types() const noexcept { return held_->types(); }
  void report(detail::status_report& to) const { held_->report(to); }
  result<any_machine> restored(std::span<std::byte const> bytes) const {
    // See `disk_trailer`. The bytes may be released as they are read.
    std::size_t const end = bytes.size();
    bool const is_from_disk = end >= 4 && bytes[end - 4] == std::byte{'D'} &&
                              bytes[end - 3] == std::byte{'S'} && bytes[end - 2] == std::byte{'K'};
    auto made = held_->restored(bytes);
    if (made || !is_from_disk || state_bytes()) return made;
    return error{errc::bad_input,
                 "the snapshot is of a state machine on disk, not of one in memory"};
  }

  /// `Machine` is the one that it was made of.
  template <class Machine>
  Machine const& value() const noexcept {
    return static_cast<holder<Machine> const&>(*held_).value.value();
  }
  bool has_agreed() const noexcept { return !agreed().heard.empty(); }
  agreed_version const& agreed(std::size_t n = 0) const noexcept { return held_->agreed(n); }
  std::vector<machine_version> known_versions() const { return held_->known_versions(); }
  std::vector<std::byte> announcement(node_id from, std::vector<node_id> nodes) const {
    return held_->announcement(from, std::move(nodes));
  }

  /// Equal states save equal bytes.
  friend bool operator==(any_machine const& a, any_machine const& b) {
    std::vector<std::byte> of_a;
    std::vector<std::byte> of_b;
    if (a.held_) a.save(of_a);
    if (b.held_) b.save(of_b);
    return of_a == of_b;
  }

  struct base {
    virtual ~base() = default;
    virtual base* copy() const = 0;
    virtual std::unique_ptr<base> frozen() const { return std::unique_ptr<base>{copy()}; }
    virtual disk_state* disk() const noexcept { return nullptr; }
    virtual std::optional<std::uint64_t> state_bytes() const noexcept { return std::nullopt; }
    virtual bool allows_when_full(std::span<std::byte const>) const { return false; }
    virtual void report(detail::status_report&) const {}
    virtual std::vector<std::byte> completed(std::span<std::byte const>) const = 0;
    virtual detail::program_types types() const noexcept = 0;
    virtual std::size_t apply(context const&, std::span<std::byte const>,
                              std::span<std::byte>) noexcept = 0;
    virtual std::size_t query(std::span<std::byte const>, std::span<std::byte>) const noexcept = 0;
    virtual std::optional<instant> next_deadline() const noexcept = 0;
    virtual void expire(instant, log_index) noexcept = 0;
    virtual void era_began(context const&, era const&) noexcept = 0;
    virtual void visit_limits(limit_visitor const&) = 0;
    virtual std::size_t store_all_members(bool) = 0;
    virtual error halted() const noexcept = 0;
    virtual std::uint64_t fingerprint() const noexcept = 0;
    virtual void save(std::vector<std::byte>&) const = 0;
    virtual void write_to(detail::chunk_writer&) const = 0;
    virtual std::uint64_t saved_size() const noexcept = 0;
    virtual bool saves_within(std::uint64_t) const noexcept = 0;
    virtual std::uint64_t overhead() const noexcept = 0;
    virtual bool can_freeze() const noexcept = 0;
    virtual result<any_machine> restored(std::span<std::byte const>) const = 0;
    virtual agreed_version const& agreed(std::size_t) const noexcept = 0;
    virtual std::vector<machine_version> known_versions() const = 0;
    virtual std::vector<std::byte> announcement(node_id, std::vector<node_id>) const = 0;
  };

 private:
  std::unique_ptr<base> held_;
};

}  // namespace synod::inline SYNOD_ABI::runtime

namespace synod::inline SYNOD_ABI::detail {

template <>
inline constexpr bool reads_snapshot_once<runtime::any_machine> = true;

}  // namespace synod::inline SYNOD_ABI::detail

namespace synod::inline SYNOD_ABI::runtime {

template <class Machine>
struct any_machine::holder : base {
  explicit holder(typed_machine<Machine> from) : value(std::move(from)) {}

  base* copy() const override { return new holder(value); }
  std::size_t apply(context const& in, std::span<std::byte const> command,
                    std::span<std::byte> out) noexcept override {
    return value.apply(in, command, out);
  }
  std::size_t query(std::span<std::byte const> question,
                    std::span<std::byte> out) const noexcept override {
    return value.query(question, out);
  }
  std::optional<instant> next_deadline() const noexcept override {
    if constexpr (detail::has_deadlines<Machine>) return value.next_deadline();
    return std::nullopt;
  }
  void expire([[maybe_unused]] instant now, [[maybe_unused]] log_index index) noexcept override {
    if constexpr (detail::has_deadlines<Machine>) value.expire(now, index);
  }
  void era_began(context const& in, era const& begun) noexcept override {
    value.era_began(in, begun);
  }
  void visit_limits(limit_visitor const& visit) override { value.visit_limits(visit); }
  std::size_t store_all_members(bool is_on) override { return value.store_all_members(is_on); }
  bool allows_when_full(std::span<std::byte const> command) const override {
    return [&]<class... Calls>(calls<Calls...>) {
      return (runtime::is_allowed_by_state<Calls>(value.value(), command) || ...);
    }(detail::all_calls<Machine>{});
  }
  std::vector<std::byte> completed(std::span<std::byte const> call) const override {
    std::vector<std::byte> whole;
    [&]<class... Calls>(calls<Calls...>) {
      (void)(runtime::complete_call<Machine, Calls>(call, whole) || ...);
    }(detail::all_calls<Machine>{});
    return whole;
  }
  detail::program_types types() const noexcept override {
    return detail::describe_program<Machine, true>();
  }
  void report(detail::status_report& to) const override {
    auto const ask = [&]([[maybe_unused]] auto const& state) {
      if constexpr (requires { state.synod_report(to); }) state.synod_report(to);
    };
    detail::for_each_part(value.value(), [&](auto const& one) { ask(one.state); });
    ask(value.value());
  }
  error halted() const noexcept override { return value.halted(); }
  std::uint64_t fingerprint() const noexcept override { return value.fingerprint(); }
  /// Not by `value.save`, which would cost the compiler a second encoder.
  void save(std::vector<std::byte>& out) const override {
    std::size_t const before = out.size();
    out.resize(before + static_cast<std::size_t>(value.saved_size()));
    detail::chunk_writer to{std::span<std::byte>{out.data() + before, out.size() - before}};
    value.write_to(to);
  }
  void write_to(detail::chunk_writer& to) const override { value.write_to(to); }
  std::uint64_t overhead() const noexcept override {
    return detail::memory_overhead(value.value());
  }
  std::uint64_t saved_size() const noexcept override { return value.saved_size(); }
  bool saves_within(std::uint64_t budget) const noexcept override {
    return value.saves_within(budget);
  }
  bool can_freeze() const noexcept override { return detail::offers_frozen_copy<Machine>; }
  result<any_machine> restored(std::span<std::byte const> bytes) const override {
    auto made = value.restored(bytes);
    if (!made) return made.error();
    return any_machine{std::move(made).value()};
  }
  agreed_version const& agreed(std::size_t n) const noexcept override { return value.agreed(n); }
  std::vector<machine_version> known_versions() const override { return value.known_versions(); }
  std::vector<std::byte> announcement(node_id from, std::vector<node_id> nodes) const override {
    return value.announcement(from, std::move(nodes));
  }

  typed_machine<Machine> value;
};

}  // namespace synod::inline SYNOD_ABI::runtime

namespace synod::inline SYNOD_ABI::detail {

template <class Machine>
runtime::any_machine erase_type(std::type_identity_t<Machine>&& initial) {
  if constexpr (!detail::has_right_hooks<Machine>) {
    static_assert(sizeof(detail::service_report<Machine>) != 0);
    return {};
  } else if constexpr (detail::is_disk_machine<Machine>) {
    return typed_machine<Machine>::erase(std::move(initial));
  } else {
    return runtime::any_machine{typed_machine<Machine>{std::move(initial)}};
  }
}

}  // namespace synod::inline SYNOD_ABI::detail

#include "synod/base/detail/restore_macros.inc"
