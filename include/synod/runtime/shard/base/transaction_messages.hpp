// SPDX-License-Identifier: BSL-1.0
// The requests and responses of a data shard. They are stored in logs.
#pragma once

#include <algorithm>
#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/random.hpp"
#include "synod/base/reply.hpp"
#include "synod/machine/detail/append.hpp"
#include "synod/machine/detail/respond.hpp"
#include "synod/machine/typed_machine.hpp"
#include "synod/reflect/detail/time_types.hpp"
#include "synod/runtime/shard/base/ids.hpp"
#include "synod/service/detail/transaction_types.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

using byte_string = std::vector<std::byte>;
/// Each is in the format of `typed_machine`.
using responses = std::vector<byte_string>;

struct lock_request {
  std::optional<std::uint64_t> key{};  ///< from `lock_key`; empty: the whole shard
  bool is_exclusive = false;

  friend auto operator<=>(lock_request const&, lock_request const&) = default;
};

enum class action : std::uint8_t {
  none,     ///< only locks
  query,    ///< sees the state before the transaction
  capture,  ///< only in stored logs; see replay/captured_image.hpp
  prepare,  ///< a command with prepare, commit and abort
  apply,    ///< any command; it cannot be undone, so it must be the transaction's only call
  load,     ///< replaces an unused state machine with an image
};
constexpr action last_value(action) { return action::load; }
constexpr bool is_write(action what) { return what >= action::prepare; }

struct shard_operation {
  action what = action::none;
  byte_string call{};
};

/// The call of a `load` that begins an era. That of any other is only the image's number.
struct era_load {
  std::uint64_t image = 0;
  std::uint8_t marker = 0;  ///< where another prepared load has its `image_header::format`
  std::uint64_t floor = 0;
};
/// The saved state machine follows it.
struct image_header {
  std::uint8_t format = 1;
  group_id shard = 0;
  std::uint32_t shards = 0;
  log_index index{};
  instant now{};
};

/// The participant whose log decides a transaction.
struct decider_ref {
  group_id shard = 0;
  /// The decider admits the transaction only in this epoch. Empty if it has already admitted it.
  std::optional<std::uint64_t> epoch{};
};

enum class step_kind : std::uint8_t {
  try_lock,
  enqueue,
  prepare,  ///< locks, runs the operations and keeps the locks
  execute,  ///< locks, runs the operations, commits and unlocks
};
constexpr step_kind last_value(step_kind) { return step_kind::execute; }

/// A command or query. The response is the state machine's, or `locked_response`.
struct plain_call {
  std::uint32_t shards = 0;
  std::vector<lock_request> locks{};
  byte_view call{};
};
inline constexpr std::array locked_response{std::byte{0}, std::byte{3}};

// Commands that yield a `step_response`.
struct transaction_step {
  transaction id{};
  std::uint32_t shards = 0;
  step_kind kind = step_kind::execute;
  bool holds_locks = false;  ///< from an earlier step; this one fails if they were lost
  std::vector<lock_request> locks{};
  std::vector<shard_operation> operations{};
  std::optional<decider_ref> decider{};
  std::vector<transaction> forget{};  ///< saves a `forget_outcomes` entry
};
/// The commit point. The outcome is kept until the other `writers` have committed.
struct decide_commit {
  transaction id{};
  std::vector<group_id> writers{};
};
struct finish_transactions {
  std::vector<transaction> ids{};
  bool is_committed = false;
};
/// To the decider: `ok` if committed. Otherwise `lost`, and the transaction can never commit.
struct resolve_transaction {
  transaction id{};
  std::optional<std::uint64_t> epoch{};
};
/// Aborts it, unless another shard decides it: then it is marked as in doubt.
struct abandon_transaction {
  transaction id{};
};
struct renew_locks {
  transaction id{};
};
struct forget_outcomes {
  std::vector<transaction> ids{};
};

/// A query that blocks while the transaction is queued, and yields a `step_response`.
struct await_locks {
  transaction id{};
};
/// A query of the state machine; rejected with `conflict` unless the locks are held.
struct locked_query {
  transaction id{};
  byte_view call{};
};

/// Reserves its number; no node serves it.
struct read_image {
  std::uint64_t image = 0;
  std::uint64_t offset = 0;
  std::uint32_t max_bytes = 0;
};
/// Appends. Offset 0 starts a new image.
struct write_image {
  std::uint64_t image = 0;
  std::uint64_t offset = 0;
  byte_view bytes{};
};
struct drop_image {
  std::uint64_t image = 0;
};

/// Decodes a written image, so that its `load` takes no time.
struct stage_image {
  std::uint64_t image = 0;
  bool is_empty = false;  ///< nothing was written: the shard is to keep its initial state
};
enum class image_step : std::uint8_t {
  pin,      ///< keeps the state that `id` has locked; `conflict` if it has lost the lock
  measure,  ///< yields the size, or `busy`
  read,     ///< yields the chunk at `offset`, or `busy`
  release,
};
constexpr image_step last_value(image_step) { return image_step::release; }
/// A query for the `image_server` of a node; nothing is replicated.
struct pinned_image {
  image_step step = image_step::pin;
  std::uint64_t image = 0;
  transaction id{};
  /// With `pin`: the seconds of silence after which the client counts as gone.
  std::uint64_t offset = 0;
};

/// Marks a prepared transaction as in doubt, even in its decider.
struct hold_transaction {
  transaction id{};
};
/// A query for the leader's node, which yields `prepared_part`s.
struct list_prepared {
  transaction after{};
  bool only_in_doubt = true;
};
struct prepared_part {
  transaction id{};
  group_id decider = 0;
  bool needs_operator = false;  ///< no log can tell its outcome any more
  std::vector<std::string> keys{};
};
/// A query for any leader's node, which yields the `torn_transaction`s.
struct list_torn {
  std::vector<transaction> dismiss{};
  // The operator's verdicts on transactions in doubt, for all nodes to keep:
  std::set<transaction> commit{};
  std::set<transaction> abort{};
};
/// It has committed in some shards, and may be missing from others.
struct torn_transaction {
  transaction id{};
  std::map<group_id, std::vector<std::string>> keys{};  ///< in the shards that have it
  std::set<group_id> missing_from{};                    ///< empty: not known
  bool is_certain = false;  ///< otherwise their snapshots may contain it
};
/// Beside a shared lock on the whole shard, it makes the request pass
/// that prepared transaction.
inline lock_request passing(transaction id) noexcept {
  return {mix64(mix64(id.high) ^ id.low), false};
}

/// Add new requests at the end.
using data_request =
    std::variant<plain_call, transaction_step, decide_commit, finish_transactions,
                 resolve_transaction, abandon_transaction, renew_locks, forget_outcomes,
                 await_locks, locked_query, read_image, write_image, drop_image, stage_image,
                 pinned_image, hold_transaction, list_prepared, list_torn>;

/// The encoding of a `data_request` that is a `plain_call` with one key, up to the call's bytes.
/// Nearly all requests have this form, which is written and read in place.
struct keyed_head {
  std::uint8_t alternative = 0;
  std::uint32_t shards = 0;
  detail::length_field locks = 1;
  bool has_key = true;
  std::uint64_t key = 0;
  bool is_exclusive = false;
  detail::length_field call_bytes = 0;
};
inline constexpr std::size_t keyed_head_bytes = encoded_size(keyed_head{});

SYNOD_FLATTEN inline void write_keyed_head(keyed_head const& head, std::byte* to) noexcept {
  detail::byte_writer{to}.put(head);
}
/// Empty unless the whole request has that form.
SYNOD_FLATTEN inline std::optional<keyed_head> read_keyed_head(byte_view request) noexcept {
  if (request.size() < keyed_head_bytes) return std::nullopt;
  keyed_head head;
  if (!detail::byte_reader{request.first(keyed_head_bytes)}.get(head) || head.alternative != 0 ||
      head.locks != 1 || !head.has_key || head.call_bytes != request.size() - keyed_head_bytes)
    return std::nullopt;
  return head;
}

/// Whether a `data_request` has a new call for the user's machine, or loads one. Backups have none,
/// nor have the requests that end a transaction.
inline bool runs_user_code(byte_view bytes) {
  auto const request = decode<data_request>(bytes);
  if (!request) return false;
  if (auto const* const step = std::get_if<transaction_step>(&*request)) {
    return std::ranges::any_of(step->operations, [](shard_operation const& one) {
      return one.what != action::none && one.what != action::capture;
    });
  }
  return std::holds_alternative<plain_call>(*request) ||
         std::holds_alternative<locked_query>(*request);
}

enum class step_verdict : std::uint8_t {
  ok,
  queued,
  queued_behind_shard,  ///< an earlier request locks the whole shard

  busy,         ///< a lock is taken, or the epoch is stale
  in_doubt,     ///< a lock is held by a transaction whose decider is unreachable
  lost,         ///< the transaction was aborted
  would_block,  ///< a query has no response yet
  rejected,
};
constexpr step_verdict last_value(step_verdict) { return step_verdict::rejected; }

struct step_response {
  step_verdict verdict = step_verdict::ok;
  std::uint8_t status = 0;  ///< the `call_status` of a rejection
  std::uint64_t epoch = 0;
  /// If an operation has rejected the step, there may be empty ones up to and including its own.
  responses results{};
};
inline step_response rejected_step(call_status why) {
  return {step_verdict::rejected, static_cast<std::uint8_t>(why)};
}

template <class... T>
byte_string to_bytes(T const&... values) {
  byte_string bytes;
  machine::detail::append(bytes, values...);
  return bytes;
}
inline byte_string request_bytes(data_request const& request) { return to_bytes(request); }

template <class T>
std::size_t write_value(T value, std::span<std::byte> out) noexcept {
  return detail::respond(std::pair{true, std::move(value)}, out);
}
/// `why` is `done`, `not_understood` or one of a state machine's rejections.
inline std::size_t write_status(call_status why, std::span<std::byte> out) noexcept {
  if (why < call_status::lease_expired) return detail::respond(why == call_status::done, out);
  return detail::respond(std::array<std::uint8_t, 3>{0, 2, static_cast<std::uint8_t>(why)}, out);
}
template <class T>
reply<T> value_in(byte_view response) {
  if (call_status const why = detail::status_in(response); why != call_status::done) return why;
  auto value = decode<T>(response.subspan(1));
  if (!value) return call_status::answer_unreadable;
  return *std::move(value);
}
/// A call that failed becomes a rejection with its status.
inline step_response step_response_in(call_status status, byte_view response) {
  if (status != call_status::done) return rejected_step(status);
  auto value = value_in<step_response>(response);
  return value ? *std::move(value) : rejected_step(value.status());
}

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
