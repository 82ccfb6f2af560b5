// SPDX-License-Identifier: BSL-1.0
// A directory of protocol 8 has only a signature of its state machine. Synod's own machines have
// grown since, so the first open rebuilds from the following table what that signature stood for.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/base/machine_program.hpp"

namespace synod::inline SYNOD_ABI {
struct lease_table;
namespace coordination {
struct atomic;
struct lock_machine;
struct queue_machine;
struct registry_machine;
namespace lock_calls {
struct acquire;
}  // namespace lock_calls
namespace queue_calls {
struct configure_topic;
struct nack;
struct receive;
struct settle;
}  // namespace queue_calls
namespace store_calls {
struct compact;
}  // namespace store_calls
}  // namespace coordination
}  // namespace synod::inline SYNOD_ABI

namespace synod::inline SYNOD_ABI::runtime::sharding::replay {

/// The numbers of members and calls that a type had under protocol 8.
struct first_size {
  std::size_t members = detail::all_members;
  std::size_t calls = detail::numbers_per_list;
};
// A derived type has the size of its base.
constexpr first_size size_of(void const*) { return {}; }
constexpr first_size size_of(lease_table const*) { return {5}; }
constexpr first_size size_of(coordination::atomic const*) { return {5}; }
constexpr first_size size_of(coordination::lock_machine const*) { return {9, 7}; }
constexpr first_size size_of(coordination::lock_calls::acquire const*) { return {8}; }
constexpr first_size size_of(coordination::queue_machine const*) { return {14, 18}; }
constexpr first_size size_of(coordination::queue_calls::settle const*) { return {2}; }
constexpr first_size size_of(coordination::queue_calls::nack const*) { return {3}; }
constexpr first_size size_of(coordination::queue_calls::receive const*) { return {8}; }
constexpr first_size size_of(coordination::queue_calls::configure_topic const*) { return {2}; }
constexpr first_size size_of(coordination::registry_machine const*) { return {.calls = 3}; }
constexpr first_size size_of(coordination::store_calls::compact const*) { return {1}; }

template <class T>
inline constexpr first_size first_size_of = replay::size_of(static_cast<T const*>(nullptr));

inline machine_program without_schemas(machine_program program) {
  for (machine_version& each : program.versions) detail::drop_schema(each);
  return program;
}

template <class Machine, class... Calls>
void reduce(machine_version& known, calls<Calls...>) {
  auto const cut = [](auto& list, std::size_t size) { list.resize(std::min(list.size(), size)); };
  detail::drop_schema(known);
  [[maybe_unused]] std::size_t place = 0;
  (cut(known.calls[place++].members, first_size_of<Calls>.members), ...);
  cut(known.calls, first_size_of<Machine>.calls);
  cut(known.state.members, first_size_of<Machine>.members);
  if (first_size_of<Machine>.calls != detail::numbers_per_list) known.rules = 0;
}

/// Gives `program` the form that it had under protocol 8. `Owners` are a composed machine and its
/// parts, and `Lists` their calls. `has_hooks`: whether each call is transactional.
template <class... Owners, class... Lists>
void reduce(machine_program& program, auto const& has_hooks, calls<Owners...>, calls<Lists...>) {
  std::size_t list = 0;
  (replay::reduce<Owners>(program.versions[list++], Lists{}), ...);
  std::array<bool, (std::min(detail::count_of<Lists>, first_size_of<Owners>.calls) + ...)> hooks{};
  auto from = has_hooks.begin();
  auto to = hooks.begin();
  ((to = std::copy_n(from, std::min(detail::count_of<Lists>, first_size_of<Owners>.calls), to),
    from += detail::count_of<Lists>),
   ...);
  program.signature = signature_of(program.versions, hooks);
}

/// What such a directory was created with; empty unless that is a form of `own`.
inline std::optional<machine_program> program_with(std::uint64_t signature,
                                                   local_program const& own) {
  if (signature == own.signature) return without_schemas(own);
  if (signature == own.released.signature) return without_schemas(own.released);
  return std::nullopt;
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding::replay
