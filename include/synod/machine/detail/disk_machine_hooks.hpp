// SPDX-License-Identifier: BSL-1.0
// Checks the hooks and the overrides of a `disk_machine` (base/detail/hook_probe.hpp).
#pragma once

#include <concepts>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/hook_probe.hpp"
#include "synod/machine/detail/disk_machine.hpp"
#include "synod/machine/detail/machine_hooks.hpp"

namespace synod::inline SYNOD_ABI::detail {

template <class Machine>
concept migrates = requires(Machine& machine, migration_step const& step) {
  { machine.migrate(step) } -> std::convertible_to<std::optional<std::string>>;
  // Text would always mean that another step follows.
  requires !std::convertible_to<decltype(machine.migrate(step)), std::string_view>;
};
template <class Machine>
concept reports_free_space = requires(Machine& machine) {
  { machine.available_bytes() } -> std::convertible_to<std::optional<std::uint64_t>>;
  requires !std::same_as<decltype(machine.available_bytes()), bool>;
};
template <class Machine>
concept imports = requires(Machine& machine, typename Machine::imports_from const& old) {
  { machine.import_state(old) } -> std::same_as<void>;
};

template <class Result, class... Parameters>
struct overrider {
  template <class Class>
    requires(!std::same_as<Class, disk_machine>)
  explicit overrider(Result (Class::*)(Parameters...));
};

/// A function that is public and not overloaded must be an override. If the override of a base is
/// hidden, the class compiles, and the node calls the base's function.
#define SYNOD_NOT_OVERRIDDEN(name, ...)                                                     \
  (                                                                                         \
      requires { &Machine::name; } && !requires { overrider<__VA_ARGS__>{&Machine::name}; } \
          ? disk_hook::name                                                                 \
          : disk_hook::none)

template <class Machine>
consteval disk_hook::id wrong_disk_hook() {
  using hook = disk_hook;
  using text = std::string_view;
  constexpr bool names_source = requires { typename Machine::imports_from; };
  return first_wrong(
      is_composed<Machine> || needs_leases<Machine> ? hook::bad_parts : hook::none,
      SYNOD_NOT_OVERRIDDEN(checkpoint, std::string), SYNOD_NOT_OVERRIDDEN(commit, void, text),
      SYNOD_NOT_OVERRIDDEN(sync, void), SYNOD_NOT_OVERRIDDEN(freeze, std::unique_ptr<disk_view>),
      SYNOD_NOT_OVERRIDDEN(clear, void), SYNOD_NOT_OVERRIDDEN(load, void, text, text),
      SYNOD_NOT_OVERRIDDEN(size_bytes, std::uint64_t),
      SYNOD_MISTYPED(hook, Machine, migrate, migrates<Machine>),
      migrates<Machine> && !has_version<Machine> ? hook::bad_no_version : hook::none,
      SYNOD_MISTYPED(hook, Machine, available_bytes, reports_free_space<Machine>),
      names_source && !imports<Machine> ? hook::import_state : hook::none,
      SYNOD_MISTYPED(hook, Machine, imports_from, names_source),
      SYNOD_HAS_MEMBER(hook, Machine, import_state, names_source) ? hook::imports_from
                                                                  : hook::none);
}
#undef SYNOD_NOT_OVERRIDDEN

template <is_disk_machine Machine>
struct disk_finding<Machine> {
  using type = finding_of<wrong_disk_hook<Machine>(), Machine>;
};

template <disk_hook::id Wrong, class Machine>
struct hook_report<Wrong, Machine> {
  using hook = disk_hook;
  static_assert(is_not(Wrong, hook::bad_parts),
                "disk_machine: parts and leases need a state machine in memory");
  static_assert(is_not(Wrong, hook::checkpoint),
                "disk_machine: write `std::string checkpoint() override`");
  static_assert(is_not(Wrong, hook::commit),
                "disk_machine: write `void commit(std::string_view checkpoint) override`");
  static_assert(is_not(Wrong, hook::sync), "disk_machine: write `void sync() override`");
  static_assert(is_not(Wrong, hook::freeze),
                "disk_machine: write `std::unique_ptr<synod::disk_view> freeze() override`");
  static_assert(is_not(Wrong, hook::clear), "disk_machine: write `void clear() override`");
  static_assert(is_not(Wrong, hook::load),
                "disk_machine: write `void load(std::string_view key, std::string_view value) "
                "override`");
  static_assert(is_not(Wrong, hook::size_bytes),
                "disk_machine: write `std::uint64_t size_bytes() override`");
  static_assert(is_not(Wrong, hook::migrate),
                "disk_machine: write a public `std::optional<std::string> "
                "migrate(synod::migration_step const&)`, or rename the member");
  static_assert(is_not(Wrong, hook::bad_no_version),
                "disk_machine: `migrate` needs `static constexpr std::uint32_t version`");
  static_assert(is_not(Wrong, hook::available_bytes),
                "disk_machine: write a public `std::uint64_t available_bytes()`, or rename the "
                "member");
  static_assert(is_not(Wrong, hook::import_state),
                "disk_machine: write a public `void import_state(imports_from const&)`");
  static_assert(is_not(Wrong, hook::imports_from),
                "disk_machine: `import_state` needs a public `using imports_from = OldMachine`");
};

}  // namespace synod::inline SYNOD_ABI::detail
