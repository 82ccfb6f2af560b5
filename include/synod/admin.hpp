// SPDX-License-Identifier: BSL-1.0
// Operates any running service, plain or sharded, without its types (docs/synodctl.md).
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include "synod/base/detail/supported_system.hpp"
#if SYNOD_SUPPORTED_SYSTEM

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/adapters/asio/detail/plain_admin.hpp"
#include "synod/adapters/asio/detail/sharded_admin.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/shard/detail/service_status.hpp"

namespace synod::inline SYNOD_ABI {

/// Every operation blocks, and `client_options::call_timeout` applies to each of its steps. For one
/// thread at a time.
///
///     synod::admin cluster{{.servers = "10.0.0.1:8379"}};
///     cluster.replace_node(2, "4=10.0.0.4:7379").value();
class admin {
 public:
  /// Throws `service_error` for an invalid option.
  explicit admin(client_options options)
      : options_(std::move(options)),
        backend_(std::make_unique<adapters::detail::plain_admin>(options_, is_sharded_)) {}

  /// One node responds even without a majority; the status then `is_stale`. All other operations
  /// need a majority, also to find that there is nothing to do.
  reply<service_status> status() {
    call_status const why = connect();
    return why == call_status::done ? backend_->status() : why;
  }

  /// `entry` is like one of `peers`: "4=10.0.0.4:7379". Start that node with `joins`. Like the next
  /// two, it returns once the change is recorded, and `status` tells when that is complete.
  /// Rejections: `invalid_argument`, `already_exists`, `not_found`, `too_few_nodes`,
  /// `too_few_zones`.
  reply<void> add_node(std::string_view entry) {
    return entry.empty() ? call_status::invalid_argument : change(entry, 0);
  }
  /// Removes a node, once the others have taken over its work.
  reply<void> drain_node(std::uint64_t id) {
    return id == 0 ? call_status::not_found : change({}, id);
  }
  reply<void> replace_node(std::uint64_t id, std::string_view entry) {
    return id == 0 || entry.empty() ? call_status::invalid_argument : change(entry, id);
  }

  /// Changes the settings of one or more nodes at once: "1/zone=a/weight=2,2=10.0.0.9:7379". A
  /// plain service has "/learner", "/voter" and "/priority=N" instead of zones and weights, and
  /// `not_supported` rejects those of the other kind. What an entry omits stays.
  reply<void> update_nodes(std::string_view entries) {
    call_status const why = connect();
    return why == call_status::done ? backend_->update_nodes(entries) : why;
  }
  /// Keeps a node that is still leaving. `not_found`: it has left.
  reply<void> cancel_drain(std::uint64_t id) {
    call_status const why = connect();
    return why == call_status::done ? backend_->cancel_drain(id) : why;
  }

  /// Returns once node `to` leads; 0: any other. A sharded service needs a node and a `shard`, and
  /// a plain one no shard; otherwise the status is `not_supported`. `not_found`: it cannot lead.
  reply<void> transfer_leadership(std::uint64_t to, std::optional<std::uint32_t> shard = {}) {
    call_status const why = connect();
    return why == call_status::done ? backend_->transfer_leadership(to, shard) : why;
  }

  /// Puts a held upgrade in force (`service_options::holds_upgrades`), which ends rollback. It is
  /// done if there is no upgrade. `not_understood`: some node does not run the newer program yet.
  /// `too_few_nodes`: a node of a sharded service is down.
  reply<void> finalize_upgrade() {
    call_status const why = connect();
    return why == call_status::done ? runtime::finalize_upgrade_of(*backend_, options_.call_timeout)
                                    : why;
  }

  /// See `list_limits` and `set_limit`.
  reply<std::vector<limit_info>> limits() {
    call_status const why = connect();
    return why == call_status::done ? backend_->limits() : why;
  }
  reply<void> set_limit(std::string_view name, std::uint64_t value) {
    call_status const why = connect();
    return why == call_status::done ? backend_->set_limit(name, value) : why;
  }

  /// Writes a verified backup to a new file on this host, and returns its size. Throws
  /// `service_error`, as the other ways to take one do.
  std::uint64_t backup(std::string const& path) {
    if (call_status const why = connect(); why != call_status::done)
      adapters::detail::throw_backup_error(path, name_of(why));
    return backend_->backup(path);
  }
  /// See `service::final_backup` and `service::unseal`. Only for plain services.
  std::uint64_t final_backup(std::string const& path) {
    if (call_status const why = connect(); why != call_status::done)
      adapters::detail::throw_backup_error(path, name_of(why));
    return backend_->final_backup(path);
  }
  reply<void> unseal() {
    call_status const why = connect();
    return why == call_status::done ? backend_->unseal() : why;
  }

 private:
  /// Finds out which kind the service is.
  call_status connect() {
    if (is_known_) return call_status::done;
    call_status const found = static_cast<adapters::detail::plain_admin&>(*backend_).connect();
    bool const is_sharded = is_sharded_.is_cancelled();
    if (is_sharded) backend_ = std::make_unique<adapters::detail::sharded_admin>(options_);
    is_known_ = is_sharded || found == call_status::done || found == call_status::not_understood;
    return is_known_ ? call_status::done : found;
  }
  reply<void> change(std::string_view entry, std::uint64_t leaving) {
    call_status const why = connect();
    return why == call_status::done ? backend_->change_nodes(entry, leaving) : why;
  }

  client_options options_;
  cancellation is_sharded_;
  std::unique_ptr<runtime::admin_backend> backend_;
  bool is_known_ = false;
};

}  // namespace synod::inline SYNOD_ABI

#endif

#include "synod/base/detail/restore_macros.inc"
