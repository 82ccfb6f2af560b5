// SPDX-License-Identifier: BSL-1.0
// A state machine without its type, so that one node is compiled for all machines of a program.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <type_traits>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/machine/detail/call_kind.hpp"
#include "synod/machine/detail/machine_features.hpp"
#include "synod/machine/detail/session_history.hpp"
#include "synod/machine/detail/state_machine.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/reflect/detail/chunk_writer.hpp"
#include "synod/reflect/detail/memory_overhead.hpp"
#include "synod/service/detail/call_type.hpp"
#include "synod/service/detail/erased_machine.hpp"
#include "synod/service/detail/status_report.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// Such a machine works on bytes, but its nodes must agree on versions.
template <class Machine>
inline constexpr bool is_typed_wrapper = false;
template <class Machine>
inline constexpr bool is_typed_wrapper<typed_machine<Machine>> = true;

}  // namespace synod::inline SYNOD_ABI::detail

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

/// Holds a `typed_machine` or a byte-level machine, and does what that does. An optional hook that
/// the machine lacks does nothing; where that is not enough, `synod_features` tells. An empty one
/// may only be assigned to, copied and compared.
class any_machine {
  using chunk_sink = std::function<bool(std::span<std::byte const>)>;

 public:
  /// What another thread saves. It does not refer to the machine that was frozen.
  struct frozen_state {
    virtual ~frozen_state() = default;
    virtual std::uint64_t saved_size() const = 0;
    virtual void stream(chunk_sink const&) const = 0;
  };
  /// See `freezable`.
  struct frozen_view {
    std::unique_ptr<frozen_state> held;  ///< never null

    std::uint64_t saved_size() const { return held->saved_size(); }
    void save(auto&& sink) const { held->stream(std::ref(sink)); }
  };
  struct base;
  template <class Machine>
  struct holder;
  struct byte_base;
  template <class Machine>
  struct byte_holder;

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

  detail::machine_features const& synod_features() const noexcept { return held_->features; }
  /// Whether it has versions and a schema. Otherwise `known_versions` and `types` are empty, and
  /// `has_agreed` stays false.
  bool is_typed() const noexcept { return held_->features.is_typed; }
  /// Required for `save`, `restored`, `freeze`, `write_to` and `saved_size`.
  bool is_saveable() const noexcept { return held_->features.is_saveable; }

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
  void session_ended(log_index session) noexcept { held_->session_ended(session); }
  /// 0 if the machine does not know.
  std::size_t max_response_bytes() const noexcept { return held_->max_response_bytes(); }
  std::size_t call_kind(std::span<std::byte const> command) const noexcept {
    return is_typed() ? detail::kind_of_call(command) : detail::kind_of_bytes(command);
  }
  void visit_limits(limit_visitor const& visit) { held_->visit_limits(visit); }
  std::size_t store_all_members(bool is_on) { return held_->store_all_members(is_on); }
  error halted() const noexcept { return held_->halted(); }
  std::uint64_t fingerprint() const noexcept { return held_->fingerprint(); }
  void save(std::vector<std::byte>& out) const { held_->save(out); }
  void write_to(detail::chunk_writer& to) const { held_->write_to(to); }
  std::uint64_t saved_size() const noexcept { return held_->saved_size(); }
  bool saves_within(std::uint64_t budget) const noexcept { return held_->saves_within(budget); }
  std::uint64_t synod_memory_overhead(detail::overhead_count& count) const noexcept {
    return held_->overhead(count);
  }
  std::optional<std::uint64_t> synod_hash_cost() const noexcept { return held_->hash_cost(); }
  /// Whether the machine offers a frozen view. If not, `freeze` copies the whole state.
  bool can_freeze() const noexcept { return held_->can_freeze(); }
  frozen_view freeze() const { return {held_->frozen()}; }

  base& held() const noexcept { return *held_; }
  /// Null unless the machine is a `disk_machine`.
  disk_state* disk() const noexcept { return held_->disk(); }
  std::optional<std::uint64_t> state_bytes() const noexcept { return held_->state_bytes(); }
  /// Asks the hook `allowed_when_full`. A typed call may also be allowed by its `call_type`.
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
    if (!is_typed()) return held_->restored(bytes);
    // See `disk_trailer`. The bytes may be released as they are read.
    std::size_t const end = bytes.size();
    bool const is_from_disk = end >= 4 && bytes[end - 4] == std::byte{'D'} &&
                              bytes[end - 3] == std::byte{'S'} && bytes[end - 2] == std::byte{'K'};
    auto made = held_->restored(bytes);
    if (made || !is_from_disk || state_bytes()) return made;
    return error{errc::bad_input,
                 "the snapshot is of a state machine on disk, not of one in memory"};
  }

  /// `Machine` is the one that it was made of. Valid until this one is assigned to, as a replica
  /// does when it installs a snapshot.
  template <class Machine>
  Machine const& value() const noexcept {
    static_assert(!detail::is_typed_wrapper<Machine>, "value: name what `typed_machine` holds");
    if constexpr (queryable<Machine>) {
      return static_cast<byte_holder<Machine> const&>(*held_).value;
    } else {
      return static_cast<holder<Machine> const&>(*held_).value.value();
    }
  }
  bool has_agreed() const noexcept { return !agreed().heard.empty(); }
  agreed_version const& agreed(std::size_t n = 0) const noexcept { return held_->agreed(n); }
  bool describes_calls() const noexcept { return held_->describes_calls(); }
  std::vector<machine_version> known_versions() const { return held_->known_versions(); }

  /// Equal states save equal bytes.
  friend bool operator==(any_machine const& a, any_machine const& b) {
    if (!a.held_ || !b.held_) return a.held_ == b.held_;
    if (!a.is_saveable() || !b.is_saveable()) return a.fingerprint() == b.fingerprint();
    std::vector<std::byte> of_a;
    std::vector<std::byte> of_b;
    a.save(of_a);
    b.save(of_b);
    return of_a == of_b;
  }

  struct base : frozen_state {
    /// Those of a typed machine, unless a derived class replaces them during construction.
    detail::machine_features features{.is_typed = true,
                                      .is_saveable = true,
                                      .is_freezable = true,
                                      .takes_context = true,
                                      .has_limits = true,
                                      .measures_itself = true,
                                      .reads_once = true,
                                      .is_canonical = true};

    void stream(chunk_sink const& sink) const final {
      auto forward = std::cref(sink);
      detail::chunk_writer to{&forward};
      write_to(to);
      to.flush();
    }
    virtual base* copy() const = 0;
    virtual std::unique_ptr<frozen_state> frozen() const { return std::unique_ptr<base>{copy()}; }
    virtual void session_ended(log_index) noexcept {}
    virtual std::size_t max_response_bytes() const noexcept { return 0; }
    virtual std::optional<std::uint64_t> hash_cost() const noexcept { return std::nullopt; }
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
    std::uint64_t saved_size() const noexcept override = 0;
    virtual bool saves_within(std::uint64_t) const noexcept = 0;
    virtual std::uint64_t overhead(detail::overhead_count&) const noexcept = 0;
    virtual bool can_freeze() const noexcept = 0;
    virtual result<any_machine> restored(std::span<std::byte const>) const = 0;
    virtual agreed_version const& agreed(std::size_t) const noexcept = 0;
    virtual bool describes_calls() const noexcept { return false; }
    virtual std::vector<machine_version> known_versions() const = 0;
  };

 private:
  std::unique_ptr<base> held_;
};

template <class Machine>
struct any_machine::holder : base {
  explicit holder(typed_machine<Machine> from) : value(std::move(from)) {
    features.dates = value.synod_date_use;
  }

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
  std::uint64_t overhead(detail::overhead_count& count) const noexcept override {
    return detail::memory_overhead(value.value(), count);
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
  bool describes_calls() const noexcept override { return value.describes_calls(); }
  std::vector<machine_version> known_versions() const override { return value.known_versions(); }

  typed_machine<Machine> value;
};

/// What all byte-level machines have in common: no versions, no schema and no streaming encoder.
struct any_machine::byte_base : base {
  explicit byte_base(detail::machine_features of_type) noexcept {
    features = of_type;
    features.is_typed = false;
  }

  std::vector<std::byte> completed(std::span<std::byte const>) const final { return {}; }
  detail::program_types types() const noexcept final { return {}; }
  std::size_t store_all_members(bool) final { return 0; }
  agreed_version const& agreed(std::size_t) const noexcept final {
    static agreed_version const none;
    return none;
  }
  std::vector<machine_version> known_versions() const final { return {}; }
  bool can_freeze() const noexcept final { return features.is_freezable; }
  void write_to(detail::chunk_writer& to) const final { to.copy(saved()); }
  std::uint64_t saved_size() const noexcept final { return saved().size(); }

 private:
  std::vector<std::byte> saved() const {
    std::vector<std::byte> bytes;
    save(bytes);
    return bytes;
  }
};

template <class Machine>
struct any_machine::byte_holder final : byte_base {
  using bytes = std::span<std::byte const>;

  explicit byte_holder(Machine from)
      : byte_base(detail::features_of_type<Machine>), value(std::move(from)) {}

  base* copy() const override { return new byte_holder(*this); }
  std::size_t apply(context const& in, bytes command, std::span<std::byte> out) noexcept override {
    if constexpr (applies_in_context<Machine>) {
      return value.apply(in, command, out);
    } else {
      return value.apply(in.index, command, out);
    }
  }
  std::size_t query(bytes request, std::span<std::byte> out) const noexcept override {
    return value.query(request, out);
  }
  std::optional<instant> next_deadline() const noexcept override {
    if constexpr (has_time) return value.next_deadline();
    return std::nullopt;
  }
  void expire([[maybe_unused]] instant now, [[maybe_unused]] log_index index) noexcept override {
    // `sessions` sets that variable only for an `expire` that takes the index, as this one does.
    if constexpr (has_time)
      machine::detail::advance_time(value, now, index,
                                    std::exchange(detail::has_history_rules, false));
  }
  void session_ended([[maybe_unused]] log_index session) noexcept override {
    if constexpr (machine::minds_sessions<Machine>) value.session_ended(session);
  }
  void era_began(context const& in, era const& begun) noexcept override {
    detail::run_era_hook(value, in, begun);
  }
  void visit_limits(limit_visitor const& visit) override { detail::visit_limits_of(value, visit); }
  error halted() const noexcept override {
    if constexpr (may_halt<Machine>) return value.halted();
    return {};
  }
  std::size_t max_response_bytes() const noexcept override {
    if constexpr (machine::bounds_its_responses<Machine>) return value.max_response_bytes();
    return 0;
  }
  bool allows_when_full([[maybe_unused]] bytes command) const override {
    if constexpr (requires { value.allowed_when_full(command); })
      return value.allowed_when_full(command);
    return false;
  }
  std::optional<std::uint64_t> state_bytes() const noexcept override {
    if constexpr (requires { value.state_bytes(); }) return value.state_bytes();
    return std::nullopt;
  }
  std::uint64_t overhead(detail::overhead_count&) const noexcept override {
    if constexpr (requires { value.synod_memory_overhead(); }) return value.synod_memory_overhead();
    return 0;
  }
  std::optional<std::uint64_t> hash_cost() const noexcept override {
    return detail::hash_cost(value);
  }
  std::uint64_t fingerprint() const noexcept override { return value.fingerprint(); }

  void save([[maybe_unused]] std::vector<std::byte>& out) const override {
    SYNOD_EXPECTS(features.is_saveable, "any_machine: the state machine has no `save`");
    if constexpr (saveable<Machine>) value.save(out);
  }
  bool saves_within([[maybe_unused]] std::uint64_t budget) const noexcept override {
    if constexpr (detail::features_of_type<Machine>.measures_itself)
      return value.saves_within(budget);
    return false;
  }
  result<any_machine> restored([[maybe_unused]] bytes saved) const override {
    if constexpr (saveable<Machine>) {
      auto made = value.restored(saved);
      if (!made) return made.error();
      return any_machine{std::make_unique<byte_holder>(std::move(made).value())};
    } else {
      return error{errc::bad_input, "snapshot: the state machine has no `restored`"};
    }
  }
  std::unique_ptr<frozen_state> frozen() const override {
    if constexpr (freezable<Machine>) {
      return std::make_unique<frozen_as<decltype(value.freeze())>>(value);
    } else {
      return base::frozen();
    }
  }

  Machine value;

 private:
  static constexpr bool has_time = keeps_time<Machine> || expires<Machine>;

  template <class View>
  struct frozen_as final : frozen_state {
    explicit frozen_as(Machine const& original) : view(original.freeze()) {}

    std::uint64_t saved_size() const override {
      if constexpr (requires { view.saved_size(); }) {
        return view.saved_size();
      } else {
        std::uint64_t size = 0;
        view.save([&](bytes chunk) { return size += chunk.size(), true; });
        return size;
      }
    }
    void stream(chunk_sink const& sink) const override {
      auto const forward = [&](bytes chunk) { return sink(chunk); };
      view.save(forward);
    }

    mutable std::remove_cv_t<View> view;  // may prepare itself at its first use; one thread uses it
  };
};

}  // namespace synod::inline SYNOD_ABI::runtime

namespace synod::inline SYNOD_ABI::detail {

/// Accepts every machine that a `service` does.
template <class Machine>
runtime::any_machine erase_type(std::type_identity_t<Machine>&& initial) {
  if constexpr (is_typed_wrapper<Machine>) {
    return runtime::any_machine{std::move(initial)};
  } else if constexpr (queryable<Machine>) {
    return runtime::any_machine{
        std::make_unique<runtime::any_machine::byte_holder<Machine>>(std::move(initial))};
  } else if constexpr (!detail::has_right_hooks<Machine>) {
    static_assert(sizeof(detail::service_report<Machine>) != 0);
    return {};
  } else if constexpr (detail::is_disk_machine<Machine>) {
    return typed_machine<Machine>::erase(std::move(initial));
  } else {
    return runtime::any_machine{typed_machine<Machine>{std::move(initial)}};
  }
}

}  // namespace synod::inline SYNOD_ABI::detail
