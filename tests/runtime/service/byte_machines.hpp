// SPDX-License-Identifier: BSL-1.0
// Small byte-level state machines, with and without each optional hook.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "synod/base/detail/random.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/machine/detail/command_scope.hpp"
#include "synod/machine/detail/era.hpp"
#include "synod/machine/detail/limit_visitor.hpp"
#include "synod/machine/detail/state_machine.hpp"
#include "synod/reflect/decode.hpp"

namespace synod::test::byte_machines {

using byte_view = std::span<std::byte const>;

/// Has no optional hook. Its state is a hash of every call, with the thread-local variables that
/// a nested typed machine would read.
struct bare {
  std::uint64_t hash = 0;

  void note(std::uint64_t what) noexcept {
    hash = mix64(hash + what) + (detail::current_command != nullptr ? 2 : 0) +
           (detail::has_history_rules ? 1 : 0);
  }
  std::size_t apply(log_index index, byte_view command, std::span<std::byte> out) noexcept {
    note(index.value);
    for (std::byte const each : command) note(std::to_integer<std::uint64_t>(each));
    return query({}, out);
  }
  std::size_t query(byte_view, std::span<std::byte> out) const noexcept {
    if (out.size() >= sizeof hash) detail::byte_writer{out.data()}.put(hash);
    return sizeof hash;
  }
  std::uint64_t fingerprint() const noexcept { return hash; }

  friend bool operator==(bare const&, bare const&) = default;
};

template <class Self>
struct with_snapshots : bare {
  void save(std::vector<std::byte>& out) const { machine::detail::append(out, hash); }
  result<Self> restored(byte_view saved) const {
    Self made = static_cast<Self const&>(*this);
    if (saved.size() != sizeof hash) return error{errc::bad_input, "test: not a hash"};
    detail::byte_reader{saved}.get(made.hash);
    return made;
  }
};

struct saved : with_snapshots<saved> {};

/// Receives the time as a command.
struct clocked : with_snapshots<clocked> {
  instant now() const noexcept { return {}; }
  std::optional<instant> next_deadline() const noexcept { return instant{hash % 1000}; }
  static std::size_t advance(instant to, std::span<std::byte> out) noexcept {
    return bare{to.ns}.query({}, out);
  }
};

/// Has deadlines, and no snapshots.
struct expiring : bare {
  std::optional<instant> next_deadline() const noexcept { return instant{hash % 1000}; }
  void expire(instant now) noexcept { note(now.ns); }
};

/// Has every hook that does not exclude another.
struct hooked : with_snapshots<hooked> {
  struct view {
    std::vector<std::byte> bytes;
    void save(auto&& sink) {
      if (sink(byte_view{bytes}.first(3))) sink(byte_view{bytes}.subspan(3));
    }
  };

  std::uint32_t limit = 5;
  bool has_halted = false;

  using bare::apply;
  std::size_t apply(context const& in, byte_view command, std::span<std::byte> out) noexcept {
    note(in.now.ns + in.session.value + limit);
    has_halted = command.empty();
    return apply(in.index, command, out);
  }
  std::optional<instant> next_deadline() const noexcept { return instant{hash % 1000}; }
  void expire(instant now, log_index index = {}) noexcept { note(now.ns + index.value); }
  void session_ended(log_index session) noexcept { note(session.value); }
  void era_began(context const& in, era const& begun) { note(in.index.value + begun.floor); }
  void visit_limits(limit_visitor const& visit) { visit("test.limit", limit, 1, 100); }
  error halted() const noexcept { return has_halted ? error{errc::unknown, "test"} : error{}; }
  /// Enforces the limit, as if the state had exceeded a lowered one.
  result<hooked> restored(byte_view bytes) const {
    if (limit < 5) return error{errc::too_large, "test: beyond the limit"};
    return with_snapshots::restored(bytes);
  }
  view freeze() const {
    view made;
    save(made.bytes);
    return made;
  }
  std::size_t max_response_bytes() const noexcept { return 20'000 + limit; }
  std::uint64_t state_bytes() const { return 77; }
  std::uint64_t synod_memory_overhead() const noexcept { return 88; }
  bool saves_within(std::uint64_t budget) const noexcept { return budget >= sizeof hash; }
  static bool allowed_when_full(byte_view command) { return command.size() == 1; }
};

}  // namespace synod::test::byte_machines
