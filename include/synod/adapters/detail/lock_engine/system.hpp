// SPDX-License-Identifier: BSL-1.0
// What differs between ZooKeeper, Consul and Kubernetes. All of it runs in the client's thread.
#pragma once

#include <atomic>
#include <bit>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/adapters/detail/lock_engine/call_scope.hpp"
#include "synod/adapters/detail/lock_engine/error_log.hpp"
#include "synod/adapters/detail/lock_engine/text.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/coordination/lock_calls.hpp"
#include "synod/coordination/registry_machine.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

using coordination::instance;
using coordination::instance_list;
using coordination::leader_info;
namespace lock_calls = coordination::lock_calls;
namespace registry_calls = coordination::registry_calls;

inline std::uint64_t whole_seconds(duration span) {
  return span.ns / seconds(1).ns + (span.ns % seconds(1).ns != 0 ? 1 : 0);
}

/// The version is a hash of the contents.
inline instance_list with_version(std::vector<instance> sorted) {
  std::uint64_t hash = 0;
  for (instance const& each : sorted) {
    hash = hash_with(hash_with(hash_with(hash, each.address), each.zone), each.metadata) +
           std::bit_cast<std::uint64_t>(each.weight);
  }
  return {std::move(sorted), hash};
}

class environment {
 public:
  environment(scheduler& timers, std::string system, std::function<void(std::string_view)> events)
      : clock(timers), errors(timers, std::move(system), std::move(events)) {}

  scheduler& clock;
  error_log errors;
  std::atomic<bool> is_cut_off{false};  ///< the last attempt to reach the server has failed

  /// From any thread.
  bool is_stale() const noexcept { return is_cut_off || *retries_ != 0; }
  /// A request is being repeated until the result is dropped, even if others succeed.
  subscription count_retry() {
    ++*retries_;
    return {this, [retries = retries_](void*) { --*retries; }};
  }
  call_status fail(call_status status, std::string const& why) {
    errors.report(why);
    return status;
  }
  void note_restore() {
    restored_at_ = clock.now();
    errors.report("the server was restored from an older copy; locks wait for its longest TTL");
  }
  bool has_seen_restore() const noexcept { return restored_at_.has_value(); }
  /// How long a holder may still rely on a lock that a restore has removed.
  duration recovery_left(duration longest_ttl) const {
    return restored_at_ ? (*restored_at_ + longest_ttl) - clock.now() : duration{};
  }

 private:
  std::optional<instant> restored_at_;
  std::shared_ptr<std::atomic<int>> retries_ = std::make_shared<std::atomic<int>>(0);
};

/// One lock request or registration. Operations retry until their scope ends, and may overlap.
/// `lease_expired` means that the server no longer has the claim.
class claim {
 public:
  virtual ~claim() = default;

  virtual task<call_status> take(call_scope&) = 0;
  virtual task<call_status> renew(call_scope&) = 0;
  /// Also after a failed `take`, whose requests must not take effect afterwards.
  virtual task<call_status> give_back(call_scope&) = 0;
  virtual task<call_status> proclaim(call_scope&, std::string const&) {
    co_return call_status::not_supported;
  }
  /// `not_supported` leaves the detection to `renew`. It is repeated after a failure.
  virtual task<call_status> await_loss(call_scope&) { co_return call_status::not_supported; }

  std::uint64_t token = 0;
  bool has_waited = false;  ///< for another holder; `take` is then repeated after a failure
  /// When the last successful `take` or `renew` was sent. The claim lasts for one TTL from then.
  instant renewed_at;
};
using claim_ptr = std::shared_ptr<claim>;

struct lock_request {
  std::string name;
  std::string value;
  duration ttl;
  bool waits = true;
  bool is_election = false;
  std::uint64_t number = 0;  ///< within its lease
};

/// A value that is replaced by compare-and-swap.
struct versioned_text {
  std::string text{};
  std::optional<std::uint64_t> version{};  ///< empty if it does not exist
};
enum class swap_outcome : std::uint8_t {
  written,
  rejected,
  uncertain  ///< a repeated request was rejected, perhaps because its first copy had succeeded
};

class server_api {
 public:
  virtual ~server_api() = default;

  /// Ends its threads. No operation is running.
  virtual void close() = 0;
  /// Whether waiters queue at the server, and stay there until they are withdrawn.
  virtual bool has_queue() const { return false; }
  /// The TTL that the server can guarantee: `requested` or less.
  virtual task<reply<duration>> negotiate_ttl(call_scope&, duration requested) = 0;

  virtual reply<claim_ptr> make_lock(lock_request const&) = 0;
  virtual task<reply<std::optional<leader_info>>> get_holder(
      call_scope&, coordination::lock_calls::get_holder const&) = 0;

  virtual reply<claim_ptr> make_registration(coordination::registry_calls::add const&, duration) {
    return call_status::not_supported;
  }
  virtual task<reply<instance_list>> list(call_scope&,
                                          coordination::registry_calls::list const&) = 0;

  virtual task<reply<versioned_text>> read_counter(call_scope&, std::string const&) {
    co_return call_status::not_supported;
  }
  /// Fails as `unknown` if it may have been written.
  virtual task<reply<swap_outcome>> swap_counter(call_scope&, std::string const&,
                                                 versioned_text const&) {
    co_return call_status::not_supported;
  }
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
