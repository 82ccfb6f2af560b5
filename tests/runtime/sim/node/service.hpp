// SPDX-License-Identifier: BSL-1.0
// What the simulation sees of a running node.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/program_types.hpp"
#include "synod/replica/detail/answer.hpp"
#include "synod/runtime/node/node_list.hpp"
#include "synod/runtime/plain/service_tuning.hpp"
#include "synod/service/detail/outstanding_call.hpp"
#include "synod/service/detail/service_options.hpp"
#include "synod/sim/detail/simulated_driver.hpp"
#include "tests/runtime/sim/node/database.hpp"
#include "tests/runtime/sim/node/machine.hpp"

namespace synod::inline SYNOD_ABI::detail::node_sim {

struct service_view {
  leadership role;
  synod::detail::wide_membership members;
  log_index applied;
  std::uint64_t cluster_id = 0;
  std::uint64_t snapshots_installed = 0;
  bool is_loading = false;
  std::uint64_t memory_bytes = 0;  ///< of the log and the last snapshot
  chain_state state;               ///< empty while a database is being loaded
  bool is_sealed = false;
  std::optional<std::uint32_t> version;  ///< of the machine, once one is in force
};

struct backup_copy {
  std::vector<std::byte> file;
  chain_state held;
  bool has_snapshot = false;
};

/// Destroying it without `stop` is a crash.
class running_service {
 public:
  virtual ~running_service() = default;

  virtual void add(outstanding_call const& call, std::span<std::byte const> bytes) = 0;
  virtual void amend_nodes(runtime::node_list const& added, node_id removed) = 0;
  virtual void hand_over(node_id to) = 0;
  /// False if the previous backup has not ended.
  virtual bool begin_backup(duration timeout, bool is_final = false) = 0;
  /// Takes the next step of `backup_runner`. True once the copy is whole.
  virtual bool continue_backup(std::uint64_t unix_microseconds, backup_copy& into) = 0;
  virtual void end_backup() = 0;
  virtual void turn() = 0;
  virtual void stop() = 0;

  virtual service_view view() const = 0;
  virtual runtime::node_list const& nodes() const = 0;
  virtual std::string unready() const = 0;
  /// For traces.
  virtual std::string describe() const = 0;
};

/// How a node is configured unlike the others.
enum class difference : std::uint8_t { none, quorum_rule, platform };

struct service_setup {
  service_options options;
  service_tuning tuning;
  chain_arguments arguments;
  chain_machine::observer const* on_apply = nullptr;
  chain_database* database = nullptr;
  std::function<void(std::string const&, failure_kind)> on_failure = {};
  std::string clients = {};  ///< the address of its client port
  bool has_older_machine = false;
  bool has_other_rule = false;  ///< only for the machine on bytes
};

enum class machine_kind : std::uint8_t { bytes, typed, disk, coordination };

/// A protocol and a state machine.
struct service_kind {
  char const* protocol_feature;
  char const* machine_feature;
  machine_kind machine;
  /// Throws `service_error`.
  std::unique_ptr<running_service> (*start)(simulated_driver&, service_setup const&);
  std::vector<std::byte> (*encode)(chain_call, std::uint64_t token);
  program_types (*client_types)() = [] { return program_types{}; };
};

}  // namespace synod::inline SYNOD_ABI::detail::node_sim
