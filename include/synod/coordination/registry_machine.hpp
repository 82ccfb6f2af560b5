// SPDX-License-Identifier: BSL-1.0
// The live instances of named services, as a state machine.
// Its names are public; its path is not.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/detail/fair_share.hpp"
#include "synod/coordination/detail/name_rule.hpp"
#include "synod/machine/cow_map.hpp"
#include "synod/machine/detail/blocking.hpp"
#include "synod/machine/detail/era.hpp"
#include "synod/machine/detail/limit_visitor.hpp"
#include "synod/machine/lease_table.hpp"
#include "synod/machine/page.hpp"

namespace synod::inline SYNOD_ABI::coordination {

struct instance {
  std::string address{};  ///< identifies it within its service
  double weight = 1.0;    ///< from 0.001 to `max_weight`
  std::string zone{};
  std::string metadata{};

  friend bool operator==(instance const&, instance const&) = default;
};
struct instance_list {
  using synod_has_lists = void;
  std::vector<instance> instances{};  ///< sorted by address
  std::uint64_t version = 0;          ///< equal versions have equal instances
};

namespace registry_calls {

/// Of several registrations of one address the newest is listed, so a restarted process need not
/// wait for its old lease. `already_exists` if the lease has a registration with this `request`.
struct add {
  using synod_uses_reserve = void;
  static constexpr bool allowed_when_full = true;
  lease_id lease{};
  std::uint64_t request = 0;
  std::string service{};
  instance details{};
};
/// Does nothing if the registration is absent.
struct remove {
  static constexpr bool allowed_when_full = true;
  lease_id lease{};
  std::uint64_t request = 0;
};
/// Blocks while the version is `known_version`.
struct list {
  std::string service{};
  std::optional<std::uint64_t> known_version{};
};
/// Pages of the names that have instances.
struct list_services {
  std::optional<std::string> cursor{};
};

}  // namespace registry_calls

namespace detail {
struct service_summary {
  std::uint64_t version = 0;
  std::uint64_t bytes = 0;
};
}  // namespace detail

/// Needs a `lease_table`.
struct registry_machine {
  using calls = synod::calls<registry_calls::add, registry_calls::remove, registry_calls::list,
                             registry_calls::list_services>;
  using entry_key = std::pair<std::string, std::uint64_t>;  ///< service, and version when added
  static constexpr bool snapshot_by_copy = true;
  static constexpr std::uint32_t version = 1;

  std::uint64_t max_names = 100'000;    ///< registrations of all services
  std::uint64_t max_name_bytes = 1024;  ///< of a service, address or zone
  std::uint64_t max_value_bytes = 4096;
  std::uint64_t max_result_bytes = 1'000'000;  ///< of a service's list; enforced by `add`
  std::uint32_t max_weight = 100;

  std::uint64_t last_version = 0;
  cow_map<std::string, detail::service_summary> services{};
  cow_map<entry_key, instance> entries{};
  cow_map<std::pair<std::uint64_t, std::uint64_t>, entry_key> by_request{};  ///< lease, request

  SYNOD_LAZY fallible<> apply(context const& in, registry_calls::add const& call);
  SYNOD_LAZY void apply(context const& in, registry_calls::remove const& call);
  SYNOD_LAZY blocking<fallible<instance_list>> query(registry_calls::list const& call) const;
  /// A template, so that `query({name})` remains a `list`.
  template <std::same_as<registry_calls::list_services> Call>
  page<std::string, std::string> query(Call const& call) const {
    auto const all = page_of(services, call.cursor);
    page<std::string, std::string> names{{}, all.next};
    for (auto const& each : all.items) names.items.push_back(each.first);
    return names;
  }
  void synod_report(auto& to) const {
    to.add("registry_services", "Services that have instances.", services.size());
    to.add("registry_instances", "Registrations of all services.", entries.size());
  }
  SYNOD_LAZY void lease_ended(context const& in, lease_id ended);
  /// Checks the arguments against the limits, regardless of the state.
  SYNOD_LAZY fallible<> validate(registry_calls::add const& call) const;

  SYNOD_LAZY void visit_limits(limit_visitor const& visit);
  SYNOD_LAZY void era_began(context const& in, era const& begun);

 private:
  static constexpr wake_key observers{"synod.registry"};

  /// At least the encoded size.
  SYNOD_LAZY static std::uint64_t size_of(instance const& one);
  SYNOD_LAZY detail::service_summary summary_of(std::string const& service) const;
  SYNOD_LAZY void record_change(context const& in, std::string const& service, std::uint64_t bytes);
};

}  // namespace synod::inline SYNOD_ABI::coordination

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/registry_machine.ipp"
#endif
