// SPDX-License-Identifier: BSL-1.0
// A node of a plain service as its drivers see it. plain_node.hpp has the implementation.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/node/node.hpp"
#include "synod/runtime/plain/node_settings.hpp"
#include "synod/runtime/plain/plain_ports.hpp"
#include "synod/runtime/plain/service_node.hpp"

namespace synod::inline SYNOD_ABI::runtime {

class plain_node;

struct plain_environment {
  node_environment node;
  plain_workers workers = {};
  /// Empty if the driver has no files.
  std::function<std::shared_ptr<backup_taker>(adapters::service_node&, outstanding_calls&)>
      backups = {};
  /// A simulation checks the invariants here.
  std::function<void()> after_turn = {};
};

/// What a node runs, and on which log.
struct plain_setup {
  core_kind core;
  std::span<detail::call_type const> calls;  ///< outlives the node
  plain_state initial;                       ///< of `initial_state`
  any_log log;
  std::string directory = {};  ///< for messages
};

/// Checks the tuning too, so call it before anything is stored. Throws `service_error`.
inline plain_state initial_state(node_settings const& settings, any_machine initial) {
  machine::session_limits limits = settings.tuning.limits;
  limits.max_reply_bytes =
      memory_plan{settings.memory_bytes}.kept_response_bytes(limits.max_reply_bytes, 1);
  auto made = plain_state::make(limits, std::move(initial));
  if (!made) refuse("limits", made.error().what);
  plain_state::history_access::replay_as_service(*made);
  check_tuning(settings, settings.tuning);
  if (disk_of(*made) != nullptr && !settings.has_disk())
    refuse("data", "a state machine on disk needs a data directory for its log");
  return std::move(made).value();
}

class plain_node_base : public adapters::service_node, public node {
 public:
  void prepare_to_stop(std::function<void()> const& ready) override = 0;
  maybe_error const& failure() const override = 0;
  std::string unready() const override = 0;

  /// From `start` to `close`.
  virtual any_core const& core() const noexcept = 0;
  /// Of the applied entries, as counted against the limits.
  virtual std::uint64_t log_bytes() const noexcept = 0;
  /// For calls that bypass the limits. `turn` is due after adding one.
  outstanding_calls& own_calls() noexcept { return calls_; }

 protected:
  using adapters::service_node::service_node;
};

/// A template, so that one translation unit can instantiate it for a whole program.
template <class Node = plain_node>
std::unique_ptr<plain_node_base> make_plain_node(plain_environment, node_settings, plain_setup);

}  // namespace synod::inline SYNOD_ABI::runtime
