// SPDX-License-Identifier: BSL-1.0
// The replicated state of a data shard: the participant's side of the commit protocol.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <variant>
#include <vector>

#include "synod/base/compiler.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/runtime/shard/base/group_state.hpp"
#include "synod/runtime/shard/machine/lock_index.hpp"
#include "synod/runtime/shard/machine/shard_machine.hpp"
#include "synod/runtime/shard/machine/transaction_table.hpp"

namespace synod::inline SYNOD_ABI::runtime::sharding {

/// See docs/internals.md for the protocol.
class shard_state : public group_state {
 public:
  explicit shard_state(shard_machine user, transaction_table table = {})
      : machine_(std::move(user)), table_(std::move(table)) {
    for (auto const& [id, record] : table_.open) {
      locks_.add(record.locks, record.ticket);
      if (record.is_in_doubt) in_doubt_.add(record.locks, record.ticket);
    }
  }

  /// Includes the effects of `prepare`.
  template <class Machine>
  Machine const& value() const noexcept {
    return machine_.user().value<Machine>();
  }
  shard_machine const& contents() const noexcept { return machine_; }
  /// Whether no write can run until the transaction ends.
  bool is_locked_by(transaction id) const { return holds(id, std::array{lock_request{}}); }
  transaction_table const& transactions() const noexcept { return table_; }

  std::unique_ptr<group_state> copy() const override {
    return std::make_unique<shard_state>(*this);
  }
  std::size_t apply(context const& in, byte_view command,
                    std::span<std::byte> out) noexcept override {
    auto const dated = machine_.date_scope();
    if (shard_versions::is_announcement(command))
      return machine_.apply_announcement(in, command, out);
    std::size_t size = 0;
    if (auto const plain = locks_.empty() ? without_locks(command) : std::nullopt) {
      size = plain->shards == config().shards ? machine_.apply(in, plain->call, out)
                                              : write_status(call_status::wrong_shard, out);
    } else {
      auto request = decode<data_request>(command);
      if (!request) return write_status(call_status::not_understood, out);
      size = std::visit([&](auto& one) { return execute(in, one, out); }, *request);
    }
    run_queued_expiry(in);
    return size;
  }
  std::size_t query(byte_view bytes, std::span<std::byte> out) const noexcept override {
    auto const dated = machine_.date_scope();
    auto const request = decode<data_request>(bytes);
    if (!request) return write_status(call_status::not_understood, out);
    return std::visit([&](auto const& one) { return read(one, out); }, *request);
  }

  std::optional<instant> next_deadline() const noexcept override {
    auto const dated = machine_.date_scope();
    std::optional<instant> const image = machine_.image_deadline();
    std::optional<instant> user;
    if (table_.expiry_ticket == 0) user = machine_.user_deadline();
    if (table_.expiry_ticket == lock_index::last_ticket && in_doubt_.empty())
      user = end_of_patience();
    return image && (!user || *image < *user) ? image : user;
  }
  void expire(instant now, log_index index) noexcept override {
    auto const dated = machine_.date_scope();
    machine_.expire_images(now);
    std::optional<instant> const due = machine_.user_deadline();
    if (table_.expiry_ticket == 0 && due && *due <= now)
      table_.expiry_ticket = lock_index::last_ticket;
    run_queued_expiry({index, now, {}});
  }

  std::size_t store_all_members(bool is_on) override { return machine_.store_all_members(is_on); }
  void era_began(context const& in, era const& begun) noexcept override {
    machine_.era_began(in, begun);
  }
  void visit_limits(limit_visitor const& visit) override { machine_.visit_limits(visit); }
  std::size_t call_kind(byte_view command) const noexcept override {
    auto const plain = without_locks(command);
    return plain ? detail::kind_of_call(plain->call) : detail::kind_of_bytes(command);
  }
  /// Whatever ends a transaction is allowed, so that a full shard holds no locks.
  bool allowed_when_full(byte_view command, bool has_reserve) const override {
    auto const request = decode<data_request>(command);
    if (!request) return true;
    auto const is_allowed = [&](byte_view call) {
      return detail::is_allowed_when_full(config().calls, call, has_reserve) ||
             machine_.user().allows_when_full(call);
    };
    if (auto const* const plain = std::get_if<plain_call>(&*request))
      return is_allowed(plain->call);
    auto const* const step = std::get_if<transaction_step>(&*request);
    // A shard in use stores no image, and tells a repeated restore that it has been restored.
    if (step == nullptr)
      return !std::holds_alternative<write_image>(*request) || machine_.data().is_used;
    if (!has_reserve && !step->holds_locks && locks_.size() + step->locks.size() > locks_when_full)
      return false;
    return std::all_of(step->operations.begin(), step->operations.end(), [&](auto const& one) {
      bool const is_command = one.what == action::prepare || one.what == action::apply;
      return is_command ? is_allowed(one.call) : one.what != action::capture;
    });
  }
  bool serves_under_alarm(byte_view request) const override { return !runs_user_code(request); }
  bool is_administrative(byte_view bytes) const override {
    auto const is_marked = [this](byte_view call) {
      return detail::has_flag(config().calls, call, &detail::call_type::is_administrative);
    };
    if (auto const plain = without_locks(bytes)) return is_marked(plain->call);
    auto const is_restricted = [&]<class Request>([[maybe_unused]] Request const& one) {
      if constexpr (requires { one.operations; }) {
        return std::ranges::any_of(one.operations, [&](shard_operation const& each) {
          return each.what == action::capture || each.what == action::load || is_marked(each.call);
        });
      } else if constexpr (requires { one.call; }) {
        return is_marked(one.call);
      } else {
        return detail::is_listed<Request,
                                 calls<read_image, write_image, drop_image, stage_image,
                                       pinned_image, hold_transaction, list_prepared, list_torn>>;
      }
    };
    auto const request = decode<data_request>(bytes);
    return request && std::visit(is_restricted, *request);
  }
  void configure(transaction_limits const& limits, bool for_restore) override {
    machine_.configure(limits, for_restore);
  }
  void set_original(std::shared_ptr<machine_versions const> const& original) override {
    machine_.set_original(original);
  }
  any_machine const* user() const noexcept override { return &machine_.user(); }
  bool is_upgrading() const override { return config().versions.is_upgrading(machine_.user()); }
  bool has_call_without_members_of(machine_versions const& next) const override {
    for (auto const& [id, record] : table_.open) {
      for (shard_operation const& one : record.prepared) {
        if (one.what == action::prepare &&
            shard_versions::lacks_members(machine_.user(), one.call, next))
          return true;
      }
    }
    return false;
  }
  bool awaits_restore() const noexcept override { return machine_.awaits_restore(); }
  bool is_restoring() const noexcept override {
    return !machine_.data().is_used && !machine_.data().images.empty();
  }
  std::uint64_t loaded_era() const noexcept override { return machine_.loaded_era(); }

  error halted() const noexcept override { return machine_.halted(); }
  std::uint64_t fingerprint() const noexcept override {
    detail::fingerprint_fold fold;
    fold.add(table_);
    fold.add(machine_.data());
    fold.number(machine_.user().fingerprint());
    if (auto const& staged = machine_.staged()) fold.number(staged->user.fingerprint());
    return fold.value();
  }
  void save(std::vector<std::byte>& out) const override {
    auto const& staged = machine_.staged();
    machine::detail::append(out, staged ? staged_format : format, table_, machine_.data());
    if (staged) {
      machine::detail::append(out, staged->about, shard_versions::saved_size(staged->user));
      shard_versions::save(staged->user, out);
    }
    shard_versions::save(machine_.user(), out);
  }
  void write_to(detail::chunk_writer& to) const override {
    auto const& staged = machine_.staged();
    to.put(staged ? staged_format : format);
    to.put(table_);
    to.put(machine_.data());
    if (staged) {
      to.copy(to_bytes(staged->about, shard_versions::saved_size(staged->user)));
      shard_versions::write_to(staged->user, to);
    }
    shard_versions::write_to(machine_.user(), to);
  }
  std::uint64_t overhead(detail::overhead_count& count) const noexcept override {
    return machine_.user().synod_memory_overhead(count) + detail::memory_overhead(table_, count) +
           locks_.memory_bytes() + in_doubt_.memory_bytes();
  }
  bool saves_within(std::uint64_t budget) const noexcept override {
    std::uint64_t const own = encoded_size(table_) + encoded_size(machine_.data());
    if (machine_.staged() && !machine_.staged()->user.saves_within(budget)) return false;
    return own <= budget && machine_.user().saves_within(budget - own);
  }
  bool can_freeze() const noexcept override { return machine_.user().can_freeze(); }
  result<std::unique_ptr<group_state>> restored(byte_view saved) const override {
    detail::byte_reader from{saved};
    std::uint8_t version = 0;
    transaction_table table;
    shard_machine_data data;
    if (!from.get(version) || (version != format && version != staged_format))
      return error{errc::bad_input, "shard: unknown snapshot format", 0};
    if (!from.get(table) || !from.get(data)) return from.error();
    std::optional<staged_image> staged;
    std::uint64_t staged_bytes = 0;
    if (version == staged_format) {
      if (!from.get(staged.emplace().about) || !from.get(staged_bytes)) return from.error();
      if (staged_bytes > saved.size() - from.at())
        return error{errc::bad_input, "shard: the staged image is cut short", from.at()};
      auto image =
          machine_.restored_user(saved.subspan(from.at(), static_cast<std::size_t>(staged_bytes)));
      if (!image) return image.error();
      staged->user = *std::move(image);
    }
    auto user =
        machine_.restored_user(saved.subspan(from.at() + static_cast<std::size_t>(staged_bytes)));
    if (!user) return user.error();
    return std::unique_ptr<group_state>{std::make_unique<shard_state>(
        shard_machine{config(), *std::move(user), std::move(data), std::move(staged)},
        std::move(table))};
  }

 private:
  using output = std::span<std::byte>;
  static constexpr std::uint8_t format = 1;
  static constexpr std::uint8_t staged_format = 2;
  static constexpr std::size_t max_early_aborts = 64;
  static constexpr std::size_t locks_when_full = 256;             // beyond the node's reserve
  static constexpr duration expiry_patience = milliseconds(250);  // a replicated rule
  /// The wake space. Its keys are tickets, and `all_waiters`.
  static constexpr wake_key tickets = detail::lock_tickets;
  static constexpr std::uint64_t all_waiters = 0;

  shard_config const& config() const noexcept { return machine_.config(); }

  struct lockless_call {
    std::uint32_t shards = 0;
    byte_view call;
  };
  /// Reads a `plain_call` without allocating. Empty for other bytes.
  SYNOD_FLATTEN static std::optional<lockless_call> without_locks(byte_view command) noexcept {
    if (auto const head = read_keyed_head(command))
      return lockless_call{head->shards, command.subspan(keyed_head_bytes)};
    return skip_locks(command);
  }
  SYNOD_NOINLINE SYNOD_FLATTEN static std::optional<lockless_call> skip_locks(
      byte_view command) noexcept {
    detail::byte_reader from{command};
    std::uint8_t alternative = 0;
    std::uint32_t locks = 0;
    lockless_call plain;
    if (!from.get(alternative) || alternative != 0 || !from.get(plain.shards) || !from.get(locks))
      return std::nullopt;
    for (lock_request lock; locks != 0 && from.get(lock);) --locks;
    if (locks != 0 || !from.get(plain.call) || !from.at_end()) return std::nullopt;
    return plain;
  }

  std::size_t read(plain_call const& request, output out) const {
    if (request.shards != config().shards) return write_status(call_status::wrong_shard, out);
    if (is_locked(request.locks)) return detail::respond(locked_response, out);
    return machine_.query(request.call, out);
  }
  std::size_t read(locked_query const& request, output out) const {
    if (!holds(request.id, {})) return write_status(call_status::conflict, out);
    if (awaits_restore()) return write_status(call_status::shard_unavailable, out);
    return machine_.user().query(request.call, out);
  }
  std::size_t read(await_locks const& request, output out) const {
    auto const found = table_.open.find(request.id);
    if (found == table_.open.end()) return send({step_verdict::lost}, out);
    open_transaction const& record = found->second;
    std::uint64_t const ahead = blocker(record.locks, record.ticket);
    if (ahead == 0) return send({}, out);
    if (is_in_doubt(record.locks)) return send({step_verdict::in_doubt}, out);
    for (std::uint64_t const key : {ahead, record.ticket, all_waiters})
      synod::wait_on(tickets, key);
    return no_answer_yet;
  }
  std::size_t read(auto const&, output out) const {
    return write_status(call_status::not_understood, out);
  }

  std::size_t execute(context const& in, plain_call& request, output out) {
    if (request.shards != config().shards) return write_status(call_status::wrong_shard, out);
    if (is_locked(request.locks)) return detail::respond(locked_response, out);
    return machine_.apply(in, request.call, out);
  }
  std::size_t execute(context const& in, write_image& request, output out) {
    return write_status(machine_.write(in, request), out);
  }
  std::size_t execute(context const& in, stage_image& request, output out) {
    return write_status(machine_.stage(in, request), out);
  }
  std::size_t execute(context const&, drop_image& request, output out) {
    machine_.drop(request.image);
    return write_status(call_status::done, out);
  }
  /// It is only valid as a query.
  static std::size_t execute(context const&, pinned_image&, output out) {
    return write_status(call_status::not_understood, out);
  }
  std::size_t execute(context const& in, auto& request, output out) {
    return send(handle(in, request), out);
  }
  std::size_t send(step_response response, output out) const {
    response.epoch = table_.epoch;
    return write_value(std::move(response), out);
  }

  step_response handle(context const& in, transaction_step& step) {
    if (call_status const why = check(step); why != call_status::done) return rejected_step(why);
    for (transaction const id : step.forget) table_.outcomes.erase(id);
    if (is_full_for(step)) return rejected_step(call_status::too_many_transactions);
    if (step_verdict const verdict = admit(step); verdict != step_verdict::ok) return {verdict};
    if (step.kind < step_kind::prepare) return {};

    std::vector<shard_operation> prepared;
    step_response response = machine_.prepare(in, step.id, step.operations, prepared);
    bool const is_ok = response.verdict == step_verdict::ok;
    if (is_ok && step.kind == step_kind::prepare) {
      open_transaction& record = table_.open[step.id];
      record.prepared = std::move(prepared);
      record.decider = step.decider;
      record.last_active = ++table_.sequence;
    } else {
      machine_.finish(in, step.id, prepared, is_ok);
      close(in, step.id, false);
    }
    return response;
  }
  step_response handle(context const& in, decide_commit& request) {
    for (group_id const writer : request.writers) {
      if (writer >= config().shards) return rejected_step(call_status::wrong_shard);
    }
    if (table_.outcomes.contains(request.id)) return {};
    auto const found = table_.open.find(request.id);
    bool const is_prepared = found != table_.open.end() && decides(found->second.decider);
    if (!is_prepared) return {step_verdict::lost};
    close(in, request.id, true);
    if (!request.writers.empty())
      table_.outcomes[request.id] = {++table_.sequence, std::move(request.writers)};
    return {};
  }
  step_response handle(context const& in, finish_transactions& request) {
    auto& early = table_.early_aborts;
    for (transaction const id : request.ids) {
      if (close(in, id, request.is_committed) || request.is_committed) continue;
      if (early.size() >= max_early_aborts) early.erase(early.begin());
      early.push_back(id);
    }
    return {};
  }
  step_response handle(context const& in, resolve_transaction& request) {
    if (table_.outcomes.contains(request.id)) return {};
    bool const may_arrive = !close(in, request.id, false) && request.epoch == table_.epoch;
    if (may_arrive) ++table_.epoch;
    return {step_verdict::lost};
  }
  step_response handle(context const& in, abandon_transaction& request) {
    auto const found = table_.open.find(request.id);
    if (found == table_.open.end()) return {};
    open_transaction& record = found->second;
    if (!record.decider || decides(record.decider)) {
      close(in, request.id, false);
      return {};
    }
    return mark_in_doubt(in, record);
  }
  step_response handle(context const& in, hold_transaction& request) {
    auto const found = table_.open.find(request.id);
    if (found == table_.open.end() || !found->second.decider) return {};
    return mark_in_doubt(in, found->second);
  }
  /// Whoever waits for it leaves the queue, so that the requests behind them can proceed.
  step_response mark_in_doubt(context const& in, open_transaction& record) {
    record.is_in_doubt = true;
    in_doubt_.add(record.locks, record.ticket);
    if (table_.expiry_ticket != 0) table_.expiry_ticket = lock_index::last_ticket;
    in.wake(tickets, all_waiters);
    return {step_verdict::in_doubt};
  }
  step_response handle(context const&, renew_locks& request) {
    auto const found = table_.open.find(request.id);
    if (found == table_.open.end()) return {step_verdict::lost};
    found->second.last_active = ++table_.sequence;
    return {};
  }
  step_response handle(context const&, forget_outcomes& request) {
    for (transaction const id : request.ids) table_.outcomes.erase(id);
    return {};
  }
  step_response handle(context const&, auto&) { return rejected_step(call_status::not_understood); }

  call_status check(transaction_step const& step) const {
    if (step.shards != config().shards || (step.decider && step.decider->shard >= step.shards))
      return call_status::wrong_shard;
    if (std::max(step.locks.size(), step.operations.size()) > config().limits.max_operations)
      return call_status::too_many_operations;
    bool const is_final = step.kind == step_kind::execute;
    for (shard_operation const& one : step.operations) {
      bool const is_valid = one.what == action::apply
                                ? is_final && step.operations.size() == 1
                                : is_final || step.decider || !is_write(one.what);
      if (!is_valid) return call_status::invalid_argument;
    }
    return call_status::done;
  }
  bool is_full_for(transaction_step const& step) const {
    std::size_t const limit = config().limits.max_transactions;
    bool const opens = !step.holds_locks && step.kind != step_kind::execute;
    return (opens && table_.open.size() >= limit) ||
           (decides(step.decider) && table_.outcomes.size() >= limit);
  }
  /// `ok` if the step has its locks.
  step_verdict admit(transaction_step& step) {
    if (step.holds_locks) return holds(step.id, step.locks) ? step_verdict::ok : step_verdict::lost;
    auto const& early = table_.early_aborts;
    if (table_.open.contains(step.id) ||
        std::find(early.begin(), early.end(), step.id) != early.end())
      return step_verdict::lost;
    if (step.decider && decides(step.decider) && step.decider->epoch != table_.epoch)
      return step_verdict::busy;
    if (is_in_doubt(step.locks)) return step_verdict::in_doubt;
    if (step.kind == step_kind::execute)
      return is_locked(step.locks) ? step_verdict::busy : step_verdict::ok;

    bool const must_wait = blocker(step.locks, lock_index::last_ticket) != 0;
    if (must_wait && step.kind != step_kind::enqueue) return step_verdict::busy;
    std::uint64_t const number = ++table_.sequence;
    std::sort(step.locks.begin(), step.locks.end());
    locks_.add(step.locks, number);
    table_.open[step.id] = {number, number, std::move(step.locks)};
    if (!must_wait) return step_verdict::ok;
    return locks_.has_whole_shard_before(number) ? step_verdict::queued_behind_shard
                                                 : step_verdict::queued;
  }
  /// Returns whether the transaction was open.
  bool close(context const& in, transaction id, bool is_committed) {
    auto const found = table_.open.find(id);
    if (found == table_.open.end()) return false;
    open_transaction const& record = found->second;
    machine_.finish(in, id, record.prepared, is_committed);
    locks_.remove(record.locks, record.ticket);
    if (record.is_in_doubt) in_doubt_.remove(record.locks, record.ticket);
    in.wake(tickets, record.ticket);
    table_.open.erase(found);
    return true;
  }

  bool decides(std::optional<decider_ref> const& decider) const {
    return decider && decider->shard == config().shard;
  }
  bool is_locked(lock_index::lock_list locks) const { return locks_.blocker(locks) != 0; }
  std::uint64_t blocker(lock_index::lock_list locks, std::uint64_t number) const {
    if (table_.expiry_ticket != 0 && table_.expiry_ticket < number) return table_.expiry_ticket;
    std::uint64_t const ahead = locks_.blocker(locks, number);
    return ahead == 0 ? 0 : table_.blocker_of_backup(locks, number, false).value_or(ahead);
  }
  bool is_in_doubt(lock_index::lock_list locks) const {
    return in_doubt_.blocker(locks) != 0 &&
           table_.blocker_of_backup(locks, lock_index::last_ticket, true) != 0U;
  }
  bool holds(transaction id, lock_index::lock_list locks) const {
    auto const found = table_.open.find(id);
    if (found == table_.open.end()) return false;
    open_transaction const& record = found->second;
    return !record.decider && blocker(record.locks, record.ticket) == 0 &&
           lock_index::covers(record.locks, locks);
  }

  instant end_of_patience() const {
    // The deadline of a past date is always now, so it is taken as of `expiry_patience` ago.
    detail::logged_date earlier = detail::current_date;
    earlier.now.ns -= std::min(earlier.now.ns, expiry_patience.ns);
    earlier.unix_ms -= std::min(earlier.unix_ms, expiry_patience.ns / 1'000'000);
    detail::date_scope const dated{earlier};
    std::optional<instant> const due = machine_.user_deadline();
    if (!due || !shard_versions::has_left_old_releases(machine_.user())) return {};
    return *due + expiry_patience;
  }
  /// `expire` names no keys, so it needs a shard without locks. It waits for such a moment at the
  /// end of the queue, where it delays nobody. When its patience ends, later locks wait for it,
  /// unless a transaction is in doubt.
  void run_queued_expiry(context const& in) {
    std::uint64_t& number = table_.expiry_ticket;
    if (number == 0 || !in_doubt_.empty()) return;
    if (number == lock_index::last_ticket) {
      if (!locks_.empty() && in.now < end_of_patience()) return;
      number = ++table_.sequence;
    }
    if (locks_.has_any_before(number)) return;
    machine_.expire_user(in);
    in.wake(tickets, std::exchange(number, 0));
  }

  shard_machine machine_;
  transaction_table table_;
  // Both are derived from `table_.open`.
  lock_index locks_;
  lock_index in_doubt_;
};

}  // namespace synod::inline SYNOD_ABI::runtime::sharding
