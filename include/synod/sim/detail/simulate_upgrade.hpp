// SPDX-License-Identifier: BSL-1.0
// Two releases of your machine side by side, on a cluster where everything goes wrong.
// Its names are public; its path is not.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/runtime/calls/call_catalog.hpp"
#include "synod/sim/detail/simulate.hpp"
#include "synod/sim/detail/upgrades.hpp"

namespace synod::inline SYNOD_ABI {

/// The `typed_machine` of `Old` or that of `New`, so that nodes of both have one type.
template <class Old, class New>
class either_release {
 public:
  static constexpr detail::date_use synod_date_use =
      std::max(typed_machine<Old>::synod_date_use, typed_machine<New>::synod_date_use);

  either_release() = default;
  explicit either_release(bool is_new) : is_new_(is_new) {}

  decltype(auto) visit(auto const& f) const { return is_new_ ? f(new_) : f(old_); }
  decltype(auto) visit(auto const& f) { return is_new_ ? f(new_) : f(old_); }

  /// `in` is a `context`, or an index.
  std::size_t apply(auto const& in, std::span<std::byte const> command,
                    std::span<std::byte> out) noexcept {
    return visit([&](auto& m) { return m.apply(in, command, out); });
  }
  std::size_t query(std::span<std::byte const> question, std::span<std::byte> out) const noexcept {
    return visit([&](auto const& m) { return m.query(question, out); });
  }
  std::optional<instant> next_deadline() const noexcept {
    return visit([]<class M>(M const& m) -> std::optional<instant> {
      if constexpr (expires<M>) return m.next_deadline();
      return std::nullopt;
    });
  }
  void expire(instant now, log_index index = {}) noexcept {
    visit([&]<class M>(M& m) {
      if constexpr (expires<M>) m.expire(now, index);
    });
  }
  error halted() const noexcept { return is_new_ ? new_.halted() : old_.halted(); }
  bool has_agreed() const noexcept { return !agreed().heard.empty(); }
  agreed_version const& agreed(std::size_t n = 0) const noexcept {
    return is_new_ ? new_.agreed(n) : old_.agreed(n);
  }
  std::vector<machine_version> known_versions() const {
    return visit([]<class M>(M const&) { return M::known_versions(); });
  }

  /// Of its snapshot, which is the same in both releases as long as both may run.
  std::uint64_t fingerprint() const noexcept {
    std::vector<std::byte> bytes;
    save(bytes);
    return ghost_hash(bytes);
  }
  /// Nothing before the first announcement, up to which each release has its own initial state.
  void save(std::vector<std::byte>& out) const {
    if (has_agreed()) is_new_ ? new_.save(out) : old_.save(out);
  }
  result<either_release> restored(std::span<std::byte const> bytes) const {
    either_release made{is_new_};
    if (bytes.empty()) return made;
    return made.visit([&](auto& m) -> result<either_release> {
      auto read = m.restored(bytes);
      if (!read) return read.error();
      m = *std::move(read);
      return std::move(made);
    });
  }

  friend bool operator==(either_release const&, either_release const&) = default;

 private:
  typed_machine<Old> old_;
  typed_machine<New> new_;
  bool is_new_ = false;
};

/// A `Workload` of `replica_model` whose nodes change their release. Clients are of the new one.
template <class Old, class New, class Commands, class Invariants>
class upgrade_workload : public typed_workload<New, Commands, Invariants> {
  using base = typed_workload<New, Commands, Invariants>;

 public:
  using machine = either_release<Old, New>;
  template <class Sim>
  using upgrades = sim_upgrades<Sim, machine>;
  /// Answers depend on the version in force, of which a machine in one thread knows nothing.
  static constexpr bool judges_histories = false;

  using base::base;

  /// Describes a call whose nested structs have grown, as a client of the new release does.
  sim_call draw(splitmix64& random) {
    static runtime::call_catalog const own{detail::describe_program<New, false>()};
    static runtime::peer_schemas const describe{
        own, runtime::call_catalog{detail::describe_program<Old, false>()}.schemas()};
    sim_call call = base::draw(random);
    if (auto bytes = describe(call.bytes); !bytes.empty()) call.bytes = std::move(bytes);
    return call;
  }
  /// A description is shorter than an announcement.
  std::size_t largest_command() const {
    return base::largest_command() + typed_machine<New>::announcement({}, {}).size();
  }
  std::string broken(machine const& either) const {
    return either.visit([this](auto const& m) { return this->base::broken(m); });
  }
  static std::string text_of_state(machine const& either) {
    return either.visit([](auto const& m) { return base::text_of_state(m); });
  }
};

/// As `simulate`, but the nodes begin with the machine `Old`, and are killed and started with `New`
/// or `Old` again in any order, while members come and go. `commands` draws calls of `New`;
/// `invariants` takes either machine.
///
/// Old and new nodes must hold the same state, give the same answers to commands, and read each
/// other's snapshots; `New` must come into force once all members have it. Histories of clients are
/// not judged. An exception that leaves `apply` ends the program, which says in which seed.
template <class Old, class New, class Commands, class Invariants>
simulated simulate_upgrade(std::uint64_t seeds, Commands commands, Invariants invariants,
                           simulate_options const& options) {
  static_assert(!detail::is_composed<New>,
                "simulate_upgrade: machines with parts are not supported");
  using upgrading = upgrade_workload<Old, New, Commands, Invariants>;
  using covered =
      detail::covered_workload<upgrading, detail::uses_context<Old> || detail::uses_context<New>>;

  auto coverage = detail::machine_coverage::of<New>();
  replica_model<changing_raft_observer<detail::crashable_raft>, covered> cluster{
      covered{upgrading{std::move(commands), std::move(invariants)}, options, &coverage}};
  simulated found = detail::search_seeds(cluster, options.first_seed, seeds);
  if (!found) return found;
  return {found.summary(), coverage, options.coverage, /*checked_responses=*/false};
}
template <class Old, class New, class Commands, class Invariants>
simulated simulate_upgrade(std::uint64_t seeds, Commands commands, Invariants invariants,
                           std::uint64_t first_seed = 0) {
  return synod::simulate_upgrade<Old, New>(seeds, std::move(commands), std::move(invariants),
                                           simulate_options{.first_seed = first_seed});
}

}  // namespace synod::inline SYNOD_ABI
