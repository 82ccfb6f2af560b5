// SPDX-License-Identifier: BSL-1.0
// What becomes of a call to a replicated machine.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <concepts>
#include <optional>
#include <source_location>
#include <stdexcept>
#include <string>
#include <utility>

#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/error.hpp"
#include "synod/base/detail/temporaries.hpp"

namespace synod::inline SYNOD_ABI {

enum class call_status : std::uint8_t {
  done,                ///< executed once: here is what the machine said
  timed_out,           ///< not done: no majority in time; or a question has no answer yet
  not_running,         ///< not done: the node, service or client that was asked does not run
  too_large,           ///< not done: the command is longer than one may be
  overloaded,          ///< not done: as many calls wait as may
  not_understood,      ///< not done: a node lacks this call or a member of it, or has retired it
  response_too_large,  ///< done, but what the machine said is longer than it may be
  answer_unreadable,   ///< done, but the answer holds an enum beyond its last_value, or is too deep
  unknown,             ///< executed once, or not at all
  cancelled,           ///< not done: the caller has cancelled it
  query_threw,         ///< not done: an exception left the machine's `query`
  out_of_order,        ///< not done: an `ordered` call that could not keep its place
  over_quota,          ///< not done: the state has reached `quota_bytes`
  disk_full,           ///< not done: a node's free space is down to `disk_reserve_bytes`
  too_many_clients,    ///< not done: timed out while a node was at `max_clients`
  too_many_sessions,   ///< not done: timed out while the service was at `max_sessions`
  log_full,            ///< not done: a node's snapshots fail, or cannot keep up with its log
  diverged,            ///< not done: the replicas' states differ, and none has a majority
  sealed,              ///< not done: a final backup has sealed the cluster

  // Not done: rejected by the machine (machine/fallible.hpp). `name_of` describes each. The values
  // are sent to clients and stored in snapshots, so add new ones at the end.
  lease_expired = 64,
  too_many_leases,
  invalid_ttl,
  invalid_argument,
  not_found,
  already_exists,
  name_too_long,
  value_too_large,
  too_many_operations,
  too_many_keys,
  result_too_large,
  duplicate_key,
  compacted,
  future_revision,
  conflict,
  overflow,
  busy,
  stale_token,
  too_many_waiters,
  too_many_names,
  queue_full,
  stale_receipt,
  sequence_gap,
  stale_producer,
  too_many_producers,
  aborted,
  shard_unavailable,
  too_many_transactions,
  wrong_shard,
  too_few_nodes,
  too_few_zones,
  not_supported,
  permission_denied,
  unknown_limit,
  limit_out_of_range,
  late_group,
};

constexpr char const* name_of(call_status status) noexcept {
  switch (status) {
    case call_status::done: return "done";
    case call_status::timed_out: return "not done: timed out";
    case call_status::not_running:
      return "not done: this node or client has stopped, or was inherited through fork";
    case call_status::too_large: return "not done: the command is too long";
    case call_status::overloaded: return "not done: too many calls are pending";
    case call_status::not_understood:
      return "not done: some node does not know this call or a member of it, has retired it, or "
             "has other types";
    case call_status::response_too_large: return "done, but the response is too long";
    case call_status::answer_unreadable:
      return "done, but the response cannot be decoded: it uses a member that this program lacks, "
             "or a value above an enumeration's last_value";
    case call_status::unknown: return "unknown: executed once, or not at all";
    case call_status::cancelled: return "not done: cancelled";
    case call_status::query_threw: return "not done: the machine's query threw an exception";
    case call_status::out_of_order: return "not done: the call order could not be preserved";
    case call_status::over_quota:
      return "not done: the state has reached its quota; delete data or raise quota_bytes on every "
             "node, and memory_bytes if that is set";
    case call_status::disk_full:
      return "not done: a node's disk is nearly full (disk_reserve_bytes); delete data or add "
             "space";
    case call_status::too_many_clients:
      return "not done: too many connections; raise the service's max_clients or its ulimit -n";
    case call_status::too_many_sessions:
      return "not done: too many sessions; raise the service's max_sessions, and "
             "sessions.max_sessions with set_limit if that is lower";
    case call_status::log_full:
      return "not done: a node's log is full because its snapshots fail or are too slow; give it "
             "more memory (memory_bytes)";
    case call_status::sealed:
      return "not done: a final backup has sealed this cluster, and a later write would not be "
             "moved; stop its nodes, or abandon the move with unseal or `synodctl unseal`";
    case call_status::diverged:
      return "not done: the replicas' states have diverged, so a response could be wrong; start "
             "the absent nodes, or recover from the state that you trust (docs/data-safety.md)";
    case call_status::lease_expired: return "not done: the lease has expired or was revoked";
    case call_status::too_many_leases:
      return "not done: too many leases; raise leases.max_leases with set_limit";
    case call_status::invalid_ttl:
      return "not done: the TTL is zero or too long; raise locks.max_ttl_ms or "
             "leases.max_ttl_ms with set_limit";
    case call_status::invalid_argument:
      return "not done: an argument is empty, out of range or contradicts another; set_limit "
             "raises ranges such as locks.max_lock_delay_ms and services.max_weight";
    case call_status::not_found: return "not done: no such key, topic, group or name";
    case call_status::already_exists:
      return "not done: it already exists, or has different settings";
    case call_status::name_too_long:
      return "not done: a name is too long; raise {locks,queues,counters,services}.max_name_bytes "
             "with set_limit";
    case call_status::value_too_large:
      return "not done: a key, value or message is too long; raise "
             "{store,locks,queues,services}.max_value_bytes with set_limit, or split the data if "
             "that is at its maximum";
    case call_status::too_many_operations:
      return "not done: a transaction or batch is too large; raise "
             "{store,queues,transactions}.max_operations "
             "or store.max_depth with set_limit";
    case call_status::too_many_keys:
      return "not done: a command touches too many keys; raise store.max_keys_per_command with "
             "set_limit";
    case call_status::result_too_large:
      return "not done: the result would exceed max_result_bytes; request less, or raise that with "
             "set_limit if it is below its maximum";
    case call_status::duplicate_key: return "not done: a transaction writes a key twice";
    case call_status::compacted:
      return "not done: the revision has been compacted; read the current state and continue from "
             "there";
    case call_status::future_revision: return "not done: the revision does not exist yet";
    case call_status::conflict:
      return "not done: a comparison failed, or concurrent transactions kept conflicting";
    case call_status::overflow: return "not done: the result is outside the range of the counter";
    case call_status::busy: return "not done: another client holds it";
    case call_status::stale_token:
      return "not done: the fencing token does not belong to a current holder";
    case call_status::too_many_waiters:
      return "not done: too many holders and waiters; raise {locks,queues}.max_waiters with "
             "set_limit";
    case call_status::too_many_names:
      return "not done: too many counters, topics, groups or instances; raise "
             "{counters,queues,services}.max_names or queues.max_groups with set_limit";
    case call_status::queue_full:
      return "not done: the topic is full; consume messages, or raise its max_messages or "
             "max_bytes with queue::configure";
    case call_status::stale_receipt:
      return "not done: the message was already acknowledged, or its delivery has expired";
    case call_status::sequence_gap:
      return "not done: the sequence number skips ahead, or was used for a different message";
    case call_status::stale_producer:
      return "not done: the producer was deleted or replaced, or the retry is too old";
    case call_status::too_many_producers:
      return "not done: too many producers; call delete_producer for unused names, or raise "
             "queues.max_producers with set_limit";
    case call_status::aborted: return "not done: a participant rejected the transaction";
    case call_status::shard_unavailable:
      return "not done: a shard did not respond in time, or awaits a restore";
    case call_status::too_many_transactions:
      return "not done: a shard has too many open transactions; raise "
             "transactions.max_transactions with set_limit";
    case call_status::wrong_shard:
      return "not done: the service has a different number of shards, or the key is in another "
             "shard";
    case call_status::too_few_nodes: return "not done: fewer nodes than replicas would remain";
    case call_status::too_few_zones:
      return "not done: too few zones would remain to keep the replicas apart";
    case call_status::not_supported:
      return "not done: this backend or state machine does not support the operation, or an "
             "operator has rejected the command";
    case call_status::permission_denied:
      return "not done: permission denied; the credentials or the cluster name are rejected, or do "
             "not allow this";
    case call_status::unknown_limit: return "not done: no such limit; list_limits has the names";
    case call_status::limit_out_of_range:
      return "not done: the value is outside the limit's range; list_limits has the ranges";
    case call_status::late_group:
      return "not done: the group does not exist, and would miss messages that other groups have "
             "finished; to start with the remaining ones, call create_group or run `synodctl "
             "queues create-group`";
  }
  return "?";
}

/// Thrown where the value of a call is taken that has none; `what()` says why it has none, and
/// where `value()` was called.
struct call_failed : std::runtime_error {
  using std::runtime_error::runtime_error;
};

namespace detail {
/// Where a program is built without exceptions, a contract violation.
[[noreturn]] inline void throw_call_failed(char const* what, std::source_location by) {
#if defined(__cpp_exceptions)
  if (by.line() == 0) throw call_failed{what};
  throw call_failed{std::string{by.file_name()} + ":" + std::to_string(by.line()) + ": " + what};
#else
  violated(what, by);
#endif
}
}  // namespace detail

namespace detail {
template <class T>
concept may_be_empty = requires(T const& value) { value.has_value(); };

/// One of synod's responses that contain a list.
template <class T>
concept has_lists = requires { typename T::synod_has_lists; };

#define SYNOD_TAKE_THE_VALUE \
  SYNOD_DELETED("the reply is destroyed before this list is read; write .value(). instead of ->")

/// A list in a temporary reply. Its elements are returned as copies.
template <class List>
class temporary_list {
 public:
  explicit temporary_list(List const& all) noexcept : list_(all) {}
  temporary_list(temporary_list const&) SYNOD_TAKE_THE_VALUE;
  int const* begin() const SYNOD_TAKE_THE_VALUE;
  int const* end() const;

  operator List() const { return list_; }
  auto size() const noexcept { return list_.size(); }
  bool empty() const noexcept { return list_.empty(); }
  bool contains(auto const& key) const { return list_.contains(key); }
  auto front() const { return list_.front(); }
  auto back() const { return list_.back(); }
  template <class Key>
  auto at(Key const& key) const {
    if constexpr (std::is_integral_v<Key>)
      return (*this)[static_cast<std::size_t>(key)];
    else
      return list_.at(key);
  }
  auto operator[](std::size_t index) const { return list_.at(index); }
  bool operator==(List const& other) const { return list_ == other; }

 private:
  List const& list_;
};

/// Hides the response's list of this name, if it has one.
#define SYNOD_WRAP_LIST(name)                                                   \
  static auto wrap_##name(auto const* in)->temporary_list<decltype(in->name)> { \
    return temporary_list{in->name};                                            \
  }                                                                             \
  static char wrap_##name(void const*) { return 0; }                            \
  decltype(wrap_##name(static_cast<Response*>(nullptr))) name =                 \
      wrap_##name(static_cast<Response*>(this))

/// What `->` on a temporary reply yields. A range-based `for` extends the lifetime of a member of
/// `value()`, but not of one behind `->`.
template <class Response>
struct temporary_response : Response {
  explicit temporary_response(Response&& value) : Response(std::move(value)) {}
  temporary_response const* operator->() const noexcept { return this; }

  SYNOD_WRAP_LIST(events);
  SYNOD_WRAP_LIST(groups);
  SYNOD_WRAP_LIST(instances);
  SYNOD_WRAP_LIST(items);
  SYNOD_WRAP_LIST(offsets);
  SYNOD_WRAP_LIST(results);
};

#undef SYNOD_WRAP_LIST
#undef SYNOD_TAKE_THE_VALUE
}  // namespace detail

/// The three things that can become of a call: done, with what the machine said; not done, and then
/// it never will be, so that asking again is safe; or unknown.
///
/// A reply that holds a lock, a lease or a registration can be tested only once it is in a
/// variable.
template <class T>
class [[nodiscard]] reply {
 public:
  reply(T value) : value_(std::move(value)), status_(call_status::done) {}
  reply(call_status status) : status_(status) {}
  /// @cond
  reply(call_status status, std::optional<std::uint32_t> participant)
      : status_(status), rejected_by_(participant ? *participant + 1 : 0) {}
  /// @endcond

  /// Whether there is a value. Not where the value itself says yes or no, or may be empty, which
  /// would be mistaken for it.
  template <class Value = T>
  explicit operator bool() const& noexcept {
    static_assert(!std::same_as<Value, bool>,
                  "reply<bool>: conversion to bool is ambiguous. Use done() for the call's status, "
                  "or * for the response");
    static_assert(!detail::may_be_empty<Value>,
                  "reply<std::optional>: conversion to bool is ambiguous. Use done() for the "
                  "call's status, or * for the response");
    return value_.has_value();
  }
  bool done() const& noexcept {
    return status_ == call_status::done || status_ == call_status::response_too_large ||
           status_ == call_status::answer_unreadable;
  }
  bool not_done() const& noexcept { return !done() && !unknown(); }
  bool unknown() const noexcept { return status_ == call_status::unknown; }
  call_status status() const& noexcept { return status_; }
  /// The status in words.
  char const* what() const noexcept { return name_of(status_); }
  /// For a transaction across shards: the position of the call that has rejected it with
  /// `status()`.
  std::optional<std::uint32_t> rejected_by() const noexcept {
    return rejected_by_ != 0 ? std::optional{rejected_by_ - 1} : std::nullopt;
  }

  /// Throws `call_failed` where there is none; so do `*` and `->`.
  T const& value(std::source_location by = std::source_location::current()) const& {
    if (!value_) detail::throw_call_failed(what(), by);
    return *value_;
  }
  T value(std::source_location by = std::source_location::current()) && {
    if (!value_) detail::throw_call_failed(what(), by);
    return *std::move(value_);
  }
  T const& operator*() const& { return value({}); }
  T operator*() && { return std::move(*this).value({}); }
  T const* operator->() const& { return &value({}); }
  template <detail::has_lists Value = T>
  detail::temporary_response<Value> operator->() && {
    return detail::temporary_response<Value>{std::move(*this).value({})};
  }

  /// @cond
  template <detail::guard = T>
  explicit operator bool() const&& SYNOD_NAME_THE_GUARD;
  template <detail::guard = T>
  bool done() const&& SYNOD_NAME_THE_GUARD;
  template <detail::guard = T>
  bool not_done() const&& SYNOD_NAME_THE_GUARD;
  template <detail::guard = T>
  call_status status() const&& SYNOD_NAME_THE_GUARD;
  template <detail::guard = T>
  T const* operator->() const&& SYNOD_NAME_THE_GUARD;
  /// @endcond

  /// The value, or what became of the call.
  template <text_stream Stream>
  friend Stream& operator<<(Stream& out, reply const& one) {
    if constexpr (requires { out << *one.value_; }) {
      if (one.value_) return out << *one.value_, out;
    } else if constexpr (requires { out << **one.value_; } && detail::may_be_empty<T>) {
      if (one.value_ && !*one.value_) return out << "nothing", out;
      if (one.value_) return out << **one.value_, out;
    }
    return out << one.what(), out;
  }

 protected:
  template <class... Arguments>
  explicit reply(std::in_place_t, Arguments&&... from)
      : value_(std::in_place, std::forward<Arguments>(from)...), status_(call_status::done) {}

 private:
  std::optional<T> value_;
  call_status status_;
  std::uint32_t rejected_by_ = 0;  // counts from 1
};

/// Of a call to which the machine says nothing.
template <>
class [[nodiscard]] reply<void> {
 public:
  reply(call_status status) : status_(status) {}

  explicit operator bool() const noexcept { return status_ == call_status::done; }
  bool done() const noexcept { return status_ == call_status::done; }
  bool not_done() const noexcept { return !done() && !unknown(); }
  bool unknown() const noexcept { return status_ == call_status::unknown; }
  call_status status() const noexcept { return status_; }
  char const* what() const noexcept { return name_of(status_); }
  /// Throws `call_failed` unless the call was done.
  void value(std::source_location by = std::source_location::current()) const {
    if (!done()) detail::throw_call_failed(what(), by);
  }

  template <text_stream Stream>
  friend Stream& operator<<(Stream& out, reply const& one) {
    return out << one.what(), out;
  }

 private:
  call_status status_;
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
