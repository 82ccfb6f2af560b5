// SPDX-License-Identifier: BSL-1.0
// The commands, queries and responses of `queue_machine`.
// Its names are public; its path is not.
#pragma once

#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <type_traits>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/machine/detail/context.hpp"

namespace synod::inline SYNOD_ABI::detail {

/// A new value for a setting. Unlike `std::optional`, it takes neither `{}`, which looks like zero,
/// nor a value of another kind, such as a pointer for a `bool`.
template <class T>
struct change : std::optional<T> {
  change() SYNOD_DELETED("write the value, such as 0 or 0s, or omit the member to keep it");
  constexpr change(std::nullopt_t) noexcept {}
  template <std::convertible_to<T> Value>
  constexpr change(Value given) noexcept : std::optional<T>(static_cast<T>(given)) {
    constexpr bool is_same_kind =
        std::is_class_v<T> ||
        (!std::floating_point<Value> && std::same_as<Value, bool> == std::same_as<T, bool>);
    static_assert(is_same_kind,
                  "configure: write true or false for a flag, and an integer for a count");
  }
  template <std::convertible_to<T> Value>
  constexpr change(std::optional<Value> const& given) noexcept
      : change(given ? change{*given} : change{std::nullopt}) {}

  friend constexpr bool operator==(change const& a, change const& b) noexcept {
    return static_cast<std::optional<T> const&>(a) == static_cast<std::optional<T> const&>(b);
  }
};

}  // namespace synod::inline SYNOD_ABI::detail

namespace synod::inline SYNOD_ABI::coordination {

/// A message to produce.
struct outgoing {
  std::string topic{};
  /// A group receives the messages of one key in order, one at a time. Empty: no such constraint.
  std::string key{};
  std::string body{};
};

/// Identifies one delivery of one message. It is stale once that delivery has ended in any way.
struct receipt {
  lease_id holder{};
  std::uint64_t request = 0;
  std::uint64_t ticket = 0;  ///< never reused, even if `request` is
  std::uint64_t offset = 0;

  friend bool operator==(receipt const&, receipt const&) = default;
};

struct message {
  std::uint64_t offset = 0;  ///< within its topic, from 1 on
  std::string key{};
  std::string body{};
  std::uint64_t deliveries = 0;     ///< to this group, including this one
  std::uint64_t dropped = 0;        ///< `group_statistics::dropped`, so that consumers notice loss
  coordination::receipt receipt{};  ///< not set in a dead letter
};

struct topic_settings {
  /// Limits on the stored messages, including dead letters.
  std::uint64_t max_messages = 1'000'000;
  /// Keys, bodies and 80 bytes per message, and the index of each group after the first.
  std::uint64_t max_bytes = std::uint64_t{256} << 20;
  /// An unacknowledged message is delivered again after this time.
  std::chrono::milliseconds visibility_timeout{30'000};
  /// A message becomes a dead letter after this many failed deliveries. 0: never.
  std::uint64_t max_deliveries = 10;
  /// A full topic drops its oldest messages that are due and not in flight, instead of rejecting
  /// new ones.
  bool drop_oldest = false;
  /// Acknowledged messages are kept until they are this old, for groups that are created later.
  std::chrono::milliseconds min_age{0};
  /// Messages are dropped at this age, or when their delivery then fails. 0: never. The age of a
  /// delayed message counts from when it is due.
  std::chrono::milliseconds max_age{0};
};

/// Spaces the deliveries of a message that keeps failing. The first retry is immediate, the second
/// waits for `initial`, and each further one twice as long, up to `max`.
struct retry_backoff {
  std::chrono::milliseconds initial{1000};  ///< 0: no retry waits
  std::chrono::milliseconds max{300'000};

  friend bool operator==(retry_backoff const&, retry_backoff const&) = default;
};

/// The members of `topic_settings` that `queue::configure` changes.
struct topic_changes {
  synod::detail::change<std::uint64_t> max_messages = std::nullopt;
  synod::detail::change<std::uint64_t> max_bytes = std::nullopt;
  synod::detail::change<std::chrono::milliseconds> visibility_timeout = std::nullopt;
  synod::detail::change<std::uint64_t> max_deliveries = std::nullopt;
  synod::detail::change<bool> drop_oldest = std::nullopt;
  synod::detail::change<std::chrono::milliseconds> min_age = std::nullopt;
  synod::detail::change<std::chrono::milliseconds> max_age = std::nullopt;
};
/// The members of `retry_backoff` that `queue::set_backoff` changes.
struct backoff_changes {
  synod::detail::change<std::chrono::milliseconds> initial = std::nullopt;
  synod::detail::change<std::chrono::milliseconds> max = std::nullopt;
};

/// How a delivery failed. `unknown`: the dead letter is from queue state 1, or
/// `max_deliveries` was lowered while the message waited.
enum class failure_cause : std::uint8_t { unknown, given_up, nacked, timed_out, consumer_lost };
constexpr failure_cause last_value(failure_cause) { return failure_cause::consumer_lost; }
constexpr char const* name_of(failure_cause cause) noexcept {
  switch (cause) {
    case failure_cause::given_up: return "given_up";
    case failure_cause::nacked: return "nacked";
    case failure_cause::timed_out: return "timed_out";
    case failure_cause::consumer_lost: return "consumer_lost";
    default: return "unknown";
  }
}

/// The last delivery of a dead letter.
struct delivery_failure {
  failure_cause cause = failure_cause::unknown;
  std::string reason{};  ///< from the consumer, cut to 256 bytes
  instant at{};          ///< in replicated time
  /// By the clock of the topic's latest consumer; 0 on a `local_cluster` or with older consumers.
  std::uint64_t unix_ms = 0;
};
struct dead_letter_info {
  coordination::message message{};
  delivery_failure failure{};
};

/// Every message ever produced to the topic is in exactly one of the first eight counts.
struct group_statistics {
  std::uint64_t ready = 0;
  std::uint64_t blocked = 0;  ///< by another message of the same key
  std::uint64_t in_flight = 0;
  std::uint64_t delayed = 0;
  std::uint64_t dead_letters = 0;
  std::uint64_t acknowledged = 0;  ///< including discarded dead letters
  std::uint64_t dropped = 0;       ///< by `drop_oldest`, `max_age` or a purge
  std::uint64_t missed = 0;        ///< consumed and removed before this group was created
  std::uint64_t waiters = 0;       ///< blocked receives

  /// The messages that the group has yet to finish, without its dead letters.
  std::uint64_t backlog() const noexcept { return ready + blocked + in_flight + delayed; }
};

struct topic_statistics {
  using synod_has_lists = void;
  topic_settings settings{};
  std::uint64_t produced = 0;
  std::uint64_t messages = 0;  ///< currently stored
  std::uint64_t bytes = 0;
  std::uint64_t dropped = 0;  ///< before all groups had acknowledged them
  std::map<std::string, group_statistics> groups{};
};

namespace queue_calls {

using coordination::outgoing;
using coordination::receipt;

/// Acknowledges and then produces, all or nothing. Creates missing topics. Returns the new offsets.
struct settle {
  std::vector<receipt> acknowledge{};
  std::vector<outgoing> produce{};
  duration delay{};  ///< before the new messages can be received
};
/// All or nothing, like the next two.
struct acknowledge {
  static constexpr bool allowed_when_full = true;
  std::vector<receipt> receipts{};
};
/// Ends deliveries as failed. Their keys stay blocked during the delay.
struct nack {
  static constexpr bool allowed_when_full = true;
  using synod_uses_reserve = void;
  static constexpr duration no_delay{1};
  std::vector<receipt> receipts{};
  duration delay{};          ///< 0: the topic's `retry_backoff`; or `no_delay`
  bool dead_letter = false;  ///< regardless of `max_deliveries`
  std::string reason{};      ///< kept if the messages become dead letters
};
/// Sets the visibility deadline to `timeout` from now.
struct extend {
  static constexpr bool allowed_when_full = true;
  std::vector<receipt> receipts{};
  duration timeout{};
};

/// Ends deliveries as if they had not happened. Their keys stay blocked during the delay.
struct release {
  static constexpr bool allowed_when_full = true;
  std::vector<receipt> receipts{};
  duration delay{};
};

/// Whether the lease waits for a message or holds one.
struct is_receiving {
  lease_id holder{};
};
/// The messages that a `receive` holds. Empty if it neither waits nor holds any.
struct assigned {
  lease_id lease{};
  std::uint64_t request = 0;
};
/// Undoes a `receive`, whose deliveries then do not count.
struct withdraw {
  static constexpr bool allowed_when_full = true;
  lease_id lease{};
  std::uint64_t request = 0;
};
struct receive {
  using synod_uses_reserve = void;
  using wait_query = assigned;
  using withdraw_command = withdraw;
  static constexpr bool allowed_when_full = true;
  lease_id lease{};
  std::uint64_t request = 0;
  std::string topic{};
  std::string group{};
  std::uint64_t limit = 1;
  duration visibility_timeout{};  ///< 0: the topic's
  bool wait = true;
  bool create = true;         ///< the topic and the group, if they are missing
  std::uint64_t unix_ms = 0;  ///< the consumer's clock, which dates the topic's dead letters
};

struct producer_position {
  std::uint64_t epoch = 0;
  std::uint64_t next_sequence = 0;
};
/// Starts a new epoch, which fences earlier ones. The sequence continues.
struct open_producer {
  std::string name{};
};
/// Message `i` has the number `sequence + i`. Repeated ones return their original offsets.
struct produce_in_sequence {
  std::string producer{};
  std::uint64_t epoch = 0;
  std::uint64_t sequence = 0;
  std::vector<outgoing> messages{};
};
struct delete_producer {
  static constexpr bool allowed_when_full = true;
  std::string name{};
};

struct list_dead_letters {
  std::string topic{};
  std::string group{};
  std::uint64_t after = 0;  ///< the last offset of the previous page
};
/// Pages of dead letters with their failures.
struct describe_dead_letters {
  std::string topic{};
  std::string group{};
  std::optional<std::uint64_t> cursor{};  ///< the first offset
};
/// Returns dead letters to their group with a delivery count of 0, or discards them.
struct resolve_dead_letters {
  static constexpr bool is_administrative = true;
  static constexpr bool allowed_when_full = true;
  std::string topic{};
  std::string group{};
  std::vector<std::uint64_t> offsets{};
  bool discard = false;
};

/// Creates the topic or changes its settings. Administrative if it shortens the retention of
/// stored messages.
struct configure_topic {
  std::string topic{};
  topic_settings settings{};
  std::uint32_t unchanged = 0;  ///< bit `i`: the topic keeps its value of member `i` of `settings`
};
/// Creates a missing topic. Retries that already wait keep their time.
struct set_backoff {
  std::string topic{};
  retry_backoff backoff{};
  std::uint32_t unchanged = 0;  ///< as in `configure_topic`
};
struct get_backoff {
  std::string topic{};
};
/// Does nothing if the group exists.
struct create_group {
  std::string topic{};
  std::string group{};
};
struct delete_group {
  static constexpr bool is_administrative = true;
  static constexpr bool allowed_when_full = true;
  std::string topic{};
  std::string group{};
};
struct delete_topic {
  static constexpr bool is_administrative = true;
  static constexpr bool allowed_when_full = true;
  std::string topic{};
};
struct describe_topic {
  std::string topic{};
};
struct list_topics {
  std::string after{};  ///< the last name of the previous page
};

/// Pages of stored messages, without receipts. With a group, only those that it has not finished.
struct peek {
  std::string topic{};
  std::string group{};
  std::optional<std::uint64_t> cursor{};  ///< the first offset
};
/// Returns, by group, the age of its oldest message that is ready, in flight or waiting for a
/// retry. A topic without groups has an unnamed one. A command, because queries do not know the
/// time.
struct measure_lag {
  static constexpr bool allowed_when_full = true;
  std::string topic{};
};
/// Drops messages that are not in flight, for one group or for all. A large topic takes several
/// commands, and those leave later messages alone.
struct purge {
  static constexpr bool is_administrative = true;
  static constexpr bool allowed_when_full = true;
  std::string topic{};
  std::string group{};
  std::uint64_t first = 0;
  std::uint64_t last = UINT64_MAX;
};
struct purge_result {
  std::uint64_t dropped = 0;
  std::optional<purge> rest{};
};

}  // namespace queue_calls
}  // namespace synod::inline SYNOD_ABI::coordination
