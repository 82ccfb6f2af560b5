// SPDX-License-Identifier: BSL-1.0
// A struct with typed commands as a replicated state machine.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <exception>
#include <optional>
#include <span>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/type_name.hpp"
#include "synod/base/result.hpp"
#include "synod/machine/calls.hpp"
#include "synod/machine/detail/agreed_version.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/machine/detail/call_encoding.hpp"
#include "synod/machine/detail/call_name.hpp"
#include "synod/machine/detail/call_responses.hpp"
#include "synod/machine/detail/call_terms.hpp"
#include "synod/machine/detail/context.hpp"
#include "synod/machine/detail/execution.hpp"
#include "synod/machine/detail/failed_command.hpp"
#include "synod/machine/detail/frozen_copy.hpp"
#include "synod/machine/detail/known_version.hpp"
#include "synod/machine/detail/limit_visitor.hpp"
#include "synod/machine/detail/machine_hooks.hpp"
#include "synod/machine/detail/migration.hpp"
#include "synod/machine/detail/state_layouts.hpp"
#include "synod/machine/detail/state_machine.hpp"
#include "synod/machine/detail/typed_checks.hpp"
#include "synod/machine/part.hpp"
#include "synod/reflect/detail/chunk_writer.hpp"
#include "synod/reflect/detail/encoding_budget.hpp"
#include "synod/reflect/detail/open_struct.hpp"
#include "synod/reflect/fingerprint.hpp"

namespace synod::inline SYNOD_ABI {

/// A machine whose calls are structs, as `state_machine`, `queryable` and `saveable` want it: the
/// bytes of commands, answers and snapshots, equality and fingerprint come from the structs
/// (reflect/encode.hpp says which members they may have).
///
/// `apply` and `query` depend on state, call and context alone: no clock, no random number, no
/// address, no order of an unordered container. An exception that leaves `apply` ends the program,
/// on every node; one that leaves `query` ends that call.
///
/// A command is its number (2 bytes, little-endian) and its members; an answer begins with a byte:
/// 1, and what the machine returned; or 0 alone, for bytes that are no call of this machine; or 0
/// and 1, for a `query` that threw; or 0, 2 and the status of a rejection. Calls, answers and the
/// machine itself may get further members (reflect/detail/open_struct.hpp), and so may the structs
/// within them (detail/described_calls.hpp, detail/state_layouts.hpp).
/// Each part (machine/part.hpp) has numbers and an agreed version of its own.
template <class Machine>
class typed_machine {
  static_assert(sizeof(detail::machine_report<Machine>) != 0);
  static_assert(detail::expect_reflected<Machine>() && detail::expect_owner<Machine>());
  static_assert(detail::expect_parts<Machine>());

 public:
  using synod_checked_wrapper = void;
  static constexpr detail::date_use synod_date_use = detail::date_use_with_parts<Machine>();

  /// Stands for the answer of an `apply` that returns void.
  struct nothing {};

  /// See `detail::derivable`.
  template <class Base>
  struct as_temporary : Base {
    using Base::Base;
    SYNOD_CALL_ON_RVALUE(value)
  };

  /// A new state counts as version 0, so this runs all migrations.
  typed_machine() { migrate_initial_state(); }
  explicit typed_machine(Machine initial) : machine_(std::move(initial)) {
    migrate_initial_state();
  }

  Machine const& value() const& noexcept { return machine_; }
  Machine value() const&& { return machine_; }
  /// Whether some node has told what its program knows: from then on only what all know is done.
  bool has_agreed() const noexcept { return !agreed_.heard.empty(); }
  /// What the nodes have told of the machine (0), or of its n-th part.
  agreed_version const& agreed(std::size_t n = 0) const noexcept {
    static agreed_version const nothing_told;
    return n == 0 ? agreed_ : n <= agreed_parts_.size() ? agreed_parts_[n - 1] : nothing_told;
  }
  /// Whether some call must be described, although it has the layout of this program.
  bool describes_calls() const noexcept { return describes_calls_ || !has_agreed(); }
  /// What this program knows: of the machine, and of each part.
  static std::vector<machine_version> known_versions() {
    using routing = detail::routing<Machine>;
    std::vector<machine_version> known;
    if constexpr (detail::is_composed<Machine>) {
      known = []<class... Parts, class Own, class... Lists>(calls<Parts...>, calls<Own, Lists...>) {
        return std::vector<machine_version>{detail::version_known<Machine>(Own{}),
                                            detail::version_known<Parts>(Lists{})...};
      }(typename routing::parts{}, typename routing::lists{});
    } else {
      known.push_back(detail::version_known<Machine>(all_calls{}));
    }
    detail::add_schemas(known, types());
    return known;
  }

  /// The bytes of a call.
  template <call_of<Machine> Call>
  static std::size_t whole_call_size(Call const& call) noexcept {
    return sizeof(detail::call_number) + detail::whole_size(call);
  }
  /// Writes a call as bytes. Error: `too_large`, place: the bytes needed.
  template <call_of<Machine> Call>
  static result<std::size_t> encode_whole_call(Call const& call,
                                               std::span<std::byte> out) noexcept {
    static_assert(detail::expect_call<Machine, Call>());
    std::size_t const size = whole_call_size(call);
    if (size > detail::max_length || size > out.size()) {
      return error{errc::too_large, "call: the buffer is too small", size};
    }
    detail::byte_writer to{out.data()};
    to.put(number_of<Call>());
    detail::put_whole(to, call);
    return size;
  }
  /// The call that was written. Error: `bad_input`, for bytes of another one.
  template <call_of<Machine> Call>
  static result<Call> decode_call(std::span<std::byte const> bytes) {
    if (detail::number_of_call(bytes) != number_of<Call>()) {
      return error{errc::bad_input, "call: another one", 0};
    }
    return detail::decode_any_form<Call>(bytes.subspan(sizeof(detail::call_number)));
  }

  /// What a node says when it starts, in place of a call.
  static std::vector<std::byte> announcement(node_id from, std::vector<node_id> nodes) {
    return detail::announcement_of(from, std::move(nodes), known_versions());
  }

  /// What the machine said to such a call. Error: `bad_input`, for bytes that are no answer to it,
  /// or where the machine did not know the call.
  template <call_of<Machine> Call>
  static auto decode_answer(std::span<std::byte const> bytes) {
    using said = answer_of<Machine, Call>;
    using decoded = std::conditional_t<std::is_void_v<said>, nothing, said>;
    if (bytes.empty() || (bytes[0] != std::byte{1} && bytes[0] != detail::described_response)) {
      return result<decoded>{error{errc::bad_input, "call: the machine does not know it", 0}};
    }
    return detail::decode_response<decoded>(bytes);
  }

  std::size_t apply(context const& in, std::span<std::byte const> command,
                    std::span<std::byte> out) noexcept {
    return dispatch<true>(*this, with_version(in), command, out, all_calls{});
  }
  std::size_t apply(log_index index, std::span<std::byte const> command,
                    std::span<std::byte> out) noexcept {
    return apply(context{index, {}, {}}, command, out);
  }
  std::size_t query(std::span<std::byte const> question, std::span<std::byte> out) const noexcept {
    return dispatch<false>(*this, {}, question, out, all_calls{});
  }

  /// Where something in the machine ends by itself: `next_deadline() const` says when, a
  /// std::optional<instant>, and `expire(instant now)` or `expire(context const&)` ends all that is
  /// due.
  std::optional<instant> next_deadline() const noexcept
    requires detail::has_deadlines<Machine>
  {
    return detail::first_deadline(machine_);
  }
  void expire(instant now, log_index index = {}) noexcept
    requires detail::has_deadlines<Machine>
  {
    detail::run_expiry(machine_, with_version({index, now, {}}));
  }

  void era_began(context const& in, era const& begun) noexcept {
    if (stage_ == stage::constructed) begin_running();  // starting over would undo the era
    detail::run_era_hooks(machine_, with_version(in), begun);
  }
  void visit_limits(limit_visitor const& visit) {
    detail::for_each_part(machine_, [&](auto& one) { detail::visit_limits_of(one.state, visit); });
    detail::visit_limits_of(machine_, visit);
  }

  /// Makes `save` write every member that all nodes know, even one with its default value, which a
  /// later program may change. Returns how many those are.
  std::size_t store_all_members(bool is_on) {
    // A logged initial state is final, also where it equals this one.
    if (detail::reads_initial_state && stage_ == stage::constructed) begin_running();
    if (std::exchange(stores_all_members_, is_on) != is_on) count_stored_members();
    std::size_t total = 0;
    for (std::uint8_t const each : stored_members_) total += each;
    return total;
  }

  /// An error where this program would decide otherwise than those of other nodes did: it does not
  /// know what they agreed on, or has retired a command that they executed.
  error halted() const noexcept { return halted_; }

  std::uint64_t fingerprint() const noexcept {
    detail::fingerprint_fold fold;
    fold.add(agreed_);
    for (agreed_version const& each : agreed_parts_) fold.add(each);
    fold.add(machine_);
    return fold.value();
  }
  void save(std::vector<std::byte>& out) const {
    std::size_t const before = out.size();
    out.resize(before + static_cast<std::size_t>(saved_size()));
    detail::byte_writer to{out.data() + before};
    write_to(to);
  }
  /// The number of bytes that `save` appends. Linear in the number of elements.
  std::uint64_t saved_size() const noexcept {
    detail::size_counter size;
    write_to(size);
    return size.sum;
  }
  /// Calls `to.put(value)` or `to.copy(bytes)` for everything that `save` encodes.
  void write_to(auto& to) const {
    to.put(agreed_);
    if (stage_ == stage::undecoded) return to.copy(initial_);
    if (stores_less_) {
      to.copy(layouts().to_stored(encoded_state()));
    } else {
      detail::put_open(to, machine_, Machine{}, stored_members_);
    }
    for (agreed_version const& each : agreed_parts_) to.put(each);
  }
  /// Whether `save` costs at most as much as encoding `budget` bytes. O(budget).
  bool saves_within(std::uint64_t budget) const noexcept {
    detail::encoding_budget cost{budget};
    detail::put_open(cost, machine_);
    return !cost.is_exceeded();
  }
  /// See `freezable`. For a machine that declares `snapshot_by_copy`.
  auto freeze() const
    requires detail::offers_frozen_copy<Machine>
  {
    return detail::frozen_copy<typed_machine>{*this};
  }
  /// Errors: as of `decode` and `halted`. A snapshot that names no version has the layout that this
  /// one has in force.
  result<typed_machine> restored(std::span<std::byte const> bytes) const {
    typed_machine made{stage::running};
    detail::byte_reader from{bytes};
    if (!from.get(made.agreed_)) return from.error();
    made.follow_agreement();
    if (made.halted_.code != errc::ok) return made.halted_;
    if (!has_agreed() && !made.has_agreed() && detail::reads_initial_state &&
        detail::stores_structs(types())) {
      made.keep_initial_state(bytes.subspan(from.at()));
    } else {
      if constexpr (lists > 1) made.agreed_parts_ = detail::part_versions_in(bytes, made.agreed_);
      if (!made.agreed_parts_.empty()) made.follow_agreement();
      if (made.halted_.code != errc::ok) return made.halted_;
      auto const stored = (made.has_agreed() ? made : *this).layouts();
      if (error const wrong = made.read_state(from, bytes, stored); wrong.code != errc::ok)
        return wrong;
      made.agreed_parts_.clear();
      while (from.at() < bytes.size() && made.agreed_parts_.size() < max_parts) {
        if (!from.get(made.agreed_parts_.emplace_back())) return from.error();
      }
      if (!from.at_end()) return from.error();
    }
    made.follow_agreement();
    if (made.halted_.code != errc::ok) return made.halted_;
    made.store_all_members(stores_all_members_);
    return made;
  }

  friend bool operator==(typed_machine const& a, typed_machine const& b) {
    return equal(a.agreed_, b.agreed_) && equal(a.agreed_parts_, b.agreed_parts_) &&
           equal(a.machine_, b.machine_);
  }

 private:
  using all_calls = detail::all_calls<Machine>;
  static constexpr std::size_t max_parts = detail::max_plain_members;
  // The machine's own list of calls is the first, then come those of its parts.
  static constexpr auto offsets = detail::list_offsets(typename detail::routing<Machine>::lists{});
  static constexpr std::size_t lists = offsets.size() - 1;

  using version_list = std::array<std::uint32_t, lists>;

  /// The first announcement may name an earlier version than this program's. Until then, `initial_`
  /// has the state from which that one is derived.
  enum class stage : std::uint8_t {
    running,
    constructed,  // before the migrations
    logged,       // in an unknown layout, which may be this program's
    undecoded     // in another layout
  };

  explicit typed_machine(stage first) : stage_(first) {}

  static detail::program_types types() noexcept {
    return detail::describe_program<Machine, true>();
  }

  // --- the layout and the version of the state ---

  detail::state_layouts layouts() const { return {types(), agreed_, agreed_parts_}; }
  std::vector<std::byte> encoded_state() const {
    detail::size_counter size;
    detail::put_open(size, machine_, Machine{}, stored_members_);
    std::vector<std::byte> bytes(size.sum);
    detail::chunk_writer to{std::span{bytes}};
    detail::put_open(to, machine_, Machine{}, stored_members_);
    return bytes;
  }
  /// Reads into a new `machine_`, and leaves `from` after the state.
  error read_state(detail::byte_reader& from, std::span<std::byte const> bytes,
                   detail::state_layouts const& stored) {
    if (!stored.differ()) {
      from.release_as_read();
      return detail::get_open(from, machine_);
    }
    std::vector<std::byte> own;
    auto const left = stored.to_own(bytes.subspan(from.at()), own);
    if (!left)
      return {errc::bad_input, "machine: the state does not have its stored types", from.at()};
    from = detail::byte_reader{bytes, bytes.size() - *left};
    detail::byte_reader converted{own};
    return detail::get_open(converted, machine_);
  }
  bool replace_state(std::span<std::byte const> bytes, detail::state_layouts const& stored) {
    machine_ = Machine{};
    detail::byte_reader from{bytes};
    return read_state(from, bytes, stored).code == errc::ok && from.at_end();
  }
  bool replace_state_but_limits(std::span<std::byte const> bytes) {
    std::vector<std::uint64_t> limits;
    detail::read_limits(*this, [&](detail::limit_view const& one) { limits.push_back(one.value); });
    bool const is_readable = replace_state(bytes, layouts());
    std::size_t next = 0;
    detail::change_limits(*this, [&](detail::limit_view const& one) {
      return next < limits.size() ? limits[next++] : one.value;
    });
    return is_readable;
  }
  void keep_initial_state(std::span<std::byte const> bytes) {
    initial_.assign(bytes.begin(), bytes.end());
    stage_ = replace_state(initial_, layouts()) ? stage::logged : stage::undecoded;
  }
  void migrate_initial_state() {
    if constexpr (detail::has_migrations<Machine>) {
      initial_ = encoded_state();
      stage_ = stage::constructed;
      detail::run_migrations(machine_, version_list{}.data(), own_versions().data());
    }
  }
  static version_list own_versions() {
    version_list own{};
    for (std::size_t list = 0; auto const& known : known_versions()) own[list++] = known.rules;
    return own;
  }
  version_list versions_in_force() const noexcept {
    version_list all{};
    for (std::size_t list = 0; list < lists; ++list) all[list] = agreed(list).in_force.rules;
    return all;
  }
  /// At the first announcement or command. Returns whether the state is now that of version 0.
  SYNOD_COLD bool begin_running() {
    stage const was = std::exchange(stage_, stage::running);
    std::vector<std::byte> const initial = std::exchange(initial_, {});
    bool is_readable = was != stage::undecoded;
    bool const starts_over =
        was == stage::constructed && has_agreed() && versions_in_force() != own_versions();
    if (starts_over) {
      is_readable = replace_state(initial, {types(), {}, {}});
    } else if (stores_less_ && (was == stage::logged || was == stage::undecoded)) {
      // Decoding it again would undo what was logged since.
      std::vector<std::byte> own;
      if (!is_readable || layouts().to_own(initial, own) != 0U || own != initial)
        is_readable = replace_state_but_limits(initial);
    }
    if (!is_readable && halted_.code == errc::ok) halted_ = detail::unreadable_initial_state;
    return starts_over;
  }
  /// `before` was in force. Replicas that have restored a snapshot lack what this program has put
  /// into the members that were not stored, so all replicas reset those.
  SYNOD_COLD void reset_new_members(detail::state_layouts const& before) {
    if (!replace_state(before.to_stored(encoded_state()), before))
      halted_ = {errc::unknown,
                 "machine: a new member changes the order or equality of a map's keys"};
  }
  void migrate([[maybe_unused]] version_list const& before) noexcept {
    if constexpr (detail::has_migrations<Machine>) {
      version_list const now = versions_in_force();
      if (now == before) return;
      halted_ = detail::try_migration(
          [&] { detail::run_migrations(machine_, before.data(), now.data()); });
    }
  }

  // --- calls ---

  context with_version(context in) const noexcept {
    if constexpr (has_version<Machine>) {
      in.version = has_agreed() ? agreed_.in_force.rules : Machine::version;
    }
    return in;
  }

  template <class Call>
  static consteval detail::call_number number_of() {
    std::size_t const at = detail::place_in<Call, all_calls>;
    std::size_t list = 0;
    while (at >= offsets[list + 1]) ++list;
    return static_cast<detail::call_number>(list * detail::numbers_per_list + at - offsets[list]);
  }

  template <bool Commands, class Self, class... Calls>
  static std::size_t dispatch(Self& self, context const& in, std::span<std::byte const> bytes,
                              std::span<std::byte> out, calls<Calls...>) {
    using handler = std::size_t (*)(Self&, context const&, detail::call_terms const&,
                                    std::span<std::byte const>, std::span<std::byte>);
    static constexpr std::array<handler, sizeof...(Calls)> handlers{&on<Commands, Calls, Self>...};
    std::size_t const number = detail::number_of_call(bytes);
    if constexpr (Commands) {
      if (number == detail::announcement_number) return self.hear(in, members_in(bytes), out);
      if (self.stage_ != stage::running) self.begin_running();
    }
    std::size_t const list = number / detail::numbers_per_list;
    if (list >= lists) return not_understood(out);
    std::size_t const at = offsets[list] + number % detail::numbers_per_list;
    if (at >= offsets[list + 1]) return not_understood(out);
    detail::call_terms const& terms = self.terms_[at];
    if constexpr (Commands) {
      // What some nodes do not know of a command, no node does.
      if (!terms.is_in_force) return not_understood(out);
      if (terms.knows_more && !self.has_agreed_type(bytes)) return not_understood(out);
      if (detail::take_rejection(in, bytes))
        return detail::write_rejection(call_status::not_supported, out);
    }
    if (terms.needs_translation || detail::call_translation::may_be_described(bytes)) [[unlikely]] {
      return detail::translate_call(types(), self.agreed(list), terms, Commands, bytes, out,
                                    [&](detail::call_terms const& translated) {
                                      return handlers[at](self, in, translated, bytes, out);
                                    });
    }
    return handlers[at](self, in, terms, bytes, out);
  }
  static std::span<std::byte const> members_in(std::span<std::byte const> call) noexcept {
    return call.subspan(sizeof(detail::call_number));
  }
  SYNOD_NOINLINE bool has_agreed_type(std::span<std::byte const> call) const noexcept {
    std::size_t const number = detail::number_of_call(call);
    auto const schema = detail::schema_of(agreed(number / detail::numbers_per_list).in_force);
    return detail::scan_call(members_in(call),
                             detail::type_of_call(schema, number % detail::numbers_per_list))
        .has_value();
  }
  /// A node keeps a command out of the log if only the keys of a map are wrong with it.
  SYNOD_COLD void halt_if_valid(context const& in, std::span<std::byte const> command) {
    if (detail::is_checked_command() && has_agreed_type(command))
      halted_ = detail::undecodable_command(in, command, types());
  }

  template <bool Commands, class Call, class Self>
  static std::size_t on(Self& self, context const& in, detail::call_terms const& terms,
                        std::span<std::byte const> bytes, std::span<std::byte> out) {
    if constexpr (std::same_as<Call, retired>) {
      if constexpr (Commands) {
        if (terms.members != detail::all_members) {
          self.halted_ = {
              errc::unknown,
              "machine: the log contains a command that this program has retired: stop its "
              "callers, start the previous program, let it catch up, and shut it down cleanly"};
        }
      }
      return not_understood(out);
    } else {
      static_assert(detail::expect_call<Machine, Call>());
      if constexpr (question_of<Call, Machine> == Commands) {
        return not_understood(out);
      } else {
        Call call{};
        detail::call_head head;
        std::size_t const members = Commands ? terms.members : detail::all_members;
        if (detail::get_any_form(terms.members_of(bytes), call, head, members).code != errc::ok) {
          if constexpr (Commands) self.halt_if_valid(in, bytes);
          return not_understood(out);
        }
        if constexpr (Commands) {
          if (!terms.may_be_whole && head.form != detail::call_form::trimmed)
            return not_understood(out);
          synod::detail::current_call_name = &synod::detail::qualified_type_name<Call>;
        }
        detail::response_sink const sink{out, head.form, terms.response_members, terms.spill()};
#if defined(__cpp_exceptions)
        try {
          return detail::execute_call(self.machine_, in, call, sink);
        } catch (...) {
          if (Commands) detail::thrown_at(in, synod::detail::qualified_type_name<Call>(), bytes);
        }
        if (out.size() >= 2) out[0] = std::byte{0}, out[1] = std::byte{1};
        return 2;
#else
        return detail::execute_call(self.machine_, in, call, sink);
#endif
      }
    }
  }

  // Also of parts that this program does not have: all nodes hold the same state.
  std::size_t hear(context const& in, std::span<std::byte const> bytes,
                   std::span<std::byte> out) noexcept {
    detail::byte_reader from{bytes};
    version_announcement news;
    machine_version of_parts[max_parts];
    std::size_t parts = 0;
    bool is_read = from.get(news);
    while (is_read && from.at() < bytes.size() && parts < max_parts)
      is_read = from.get(of_parts[parts++]);
    if (!is_read || !from.at_end() || in.session != log_index{}) return not_understood(out);

    bool const is_first = !has_agreed();
    version_list before = versions_in_force();
    std::optional<detail::state_layouts> stored;
    if (stores_less_) stored = layouts();
    bool has_new_types = detail::hear_types(agreed_, news, is_first);
    while (agreed_parts_.size() < parts) agreed_parts_.emplace_back();
    for (std::size_t i = 0; i < agreed_parts_.size(); ++i) {
      news.of.known = of_parts[i];
      has_new_types |= detail::hear_types(agreed_parts_[i], news, is_first);
    }
    // A replay of the earlier commands would take the members that they lack from the program.
    if (has_new_types && !is_first && detail::current_command != nullptr)
      detail::current_command->needs_snapshot = true;
    [[maybe_unused]] std::uint32_t const added_parts = follow_agreement();
    count_stored_members();
    if (is_first && !begin_running()) before = versions_in_force();
    if (halted_.code == errc::ok && stored && !stored->stores_like(layouts()))
      reset_new_members(*stored);
    if (is_first || stored) follow_agreement();  // for the parts of a new `machine_`
    // The constructor has migrated the initial state without a date, and a snapshot may have that.
    detail::logged_date const date = detail::current_date;
    if (is_first) detail::current_date = {};
    if (halted_.code == errc::ok) migrate(before);
    detail::current_date = date;
    bool const has_schema = static_cast<bool>(detail::schema_of(agreed_.in_force));
    if constexpr (detail::is_composed<Machine>) {
      if (has_schema) detail::catch_up_with_era(machine_, in, added_parts);
    }
    std::size_t const size = sizeof detail::schema_response - (has_schema ? 0 : 1);
    for (std::size_t i = 0; i < size && size <= out.size(); ++i)
      out[i] = std::byte{detail::schema_response[i]};
    return size;
  }
  void count_stored_members() {
    auto const known = known_versions();
    auto const members = [](machine_version const& of) {
      return detail::state_layout{of.state.members}.members.size();
    };
    for (std::size_t list = 0; list < lists; ++list) {
      std::size_t count = stores_all_members_ ? members(known[list]) : 0;
      std::size_t const limit = has_agreed() ? members(agreed(list).in_force) : count;
      if (limit < count) count = limit;
      stored_members_[list] = static_cast<std::uint8_t>(count);
    }
  }
  /// Returns a bit for each part that has come into force.
  std::uint32_t follow_agreement() {
    if (!has_agreed()) return 0;
    auto known = known_versions();
    if (known.size() <= agreed_parts_.size()) known.resize(agreed_parts_.size() + 1);
    for (std::size_t list = 0; list < known.size(); ++list) {
      error const why = detail::check_version(known[list], agreed(list).in_force, types(), list);
      if (halted_.code == errc::ok) halted_ = why;
      if (list < lists)
        detail::derive_terms(known[list], agreed(list), terms_.data() + offsets[list]);
    }
    describes_calls_ = false;
    for (detail::call_terms const& each : terms_) describes_calls_ |= each.needs_translation;
    stores_less_ = halted_.code == errc::ok && layouts().differ();
    std::size_t at = 0;
    std::uint32_t added = 0;
    detail::for_each_part(machine_, [&](auto& one) {
      bool const was_in_force = std::exchange(one.version, std::nullopt).has_value();
      if (at < agreed_parts_.size() && !agreed_parts_[at].in_force.empty())
        one.version = agreed_parts_[at].in_force.rules;
      if (one.version && !was_in_force) added |= 1U << at;
      ++at;
    });
    return added;
  }

  static std::size_t not_understood(std::span<std::byte> out) noexcept {
    if (!out.empty()) out[0] = std::byte{0};
    return 1;
  }

  Machine machine_{};
  agreed_version agreed_;
  std::vector<agreed_version> agreed_parts_;
  std::array<detail::call_terms, offsets.back()> terms_{};
  std::array<std::uint8_t, lists> stored_members_{};
  bool stores_all_members_ = false;
  bool stores_less_ = false;  // some nested struct has a member that is not in force
  bool describes_calls_ = false;
  stage stage_ = stage::running;
  std::vector<std::byte> initial_;
  error halted_;
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
