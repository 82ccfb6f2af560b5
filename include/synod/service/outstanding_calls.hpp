// SPDX-License-Identifier: BSL-1.0
// The calls of one program that are under way: many at a time, each executed once.
//
// Commands go through sessions (machine/sessions.hpp), so that the machine executes each once,
// however often it arrives. A session takes 64 commands at a time; while more wait, more sessions
// are opened. What was not answered is sent again, under the same number.
//
// Where a session has ended, and a command in it was certainly never in a log, the command goes on
// in another session. Where it may have been, what became of it is unknown. So is a command whose
// time is up after it was sent; then late copies of it may still be on their way. They are shut out
// before anything else is asked: the session is closed by an entry of the log.
//
// The calls of an order go in rounds, one at a time: commands as one proposal, or questions. Each
// proposal begins with the first command that is not answered, and a log takes of a proposal all,
// or a first part. So, whichever copies are executed, none has a command before those in front of
// it were. A command keeps its place by its number in a session. One that loses its session gets
// another one only if nothing behind it may have been executed; otherwise it is `out_of_order`.
//
// Renewals go first, in proposals and if necessary in sessions of their own. When the service is
// overloaded, other calls wait here (send_window.hpp), and end early if they would be too late.
//
// long because sending, answering and giving up a call all change the same few fields of it
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/array_queue.hpp"
#include "synod/base/byte_queue.hpp"
#include "synod/base/ids.hpp"
#include "synod/base/mutant.hpp"
#include "synod/base/random.hpp"
#include "synod/base/time.hpp"
#include "synod/consensus/payload.hpp"
#include "synod/machine/session_commands.hpp"
#include "synod/replica/answer.hpp"
#include "synod/service/call_orders.hpp"
#include "synod/service/detail/parked_queries.hpp"
#include "synod/service/detail/send_window.hpp"
#include "synod/service/outstanding_call.hpp"
#include "synod/service/session_pool.hpp"

namespace synod::inline SYNOD_ABI {

/// Somebody drives it: `add` what is called, `send` when something was added or answered,
/// and when `next_deadline` is due; tell it every answer; take what is `finished`. No clock, no
/// I/O, one thread at a time. Calls need memory until they are finished; nothing here bounds how
/// many there are.
class outstanding_calls {
 public:
  /// What stands around a command in a proposal is less than this.
  static constexpr std::size_t proposal_overhead = 256;
  /// As much as goes together in one; a single call may be longer.
  static constexpr std::size_t batch_bytes = std::size_t{256} << 10;

  /// A session ends after so much replicated time without a command. Every `resolution`, and
  /// where the `leeway` of a call asks for it, it is looked for calls whose time is up.
  explicit outstanding_calls(duration session_timeout = seconds(60),
                             duration resolution = milliseconds(100), session_use use = {}) noexcept
      : session_timeout_(session_timeout), resolution_(resolution), use_(use), sessions_(use) {}

  void add(outstanding_call const& call, std::span<std::byte const> bytes) {
    look_in_time_for(call);
    bool const is_renewal = call.how == delivery::renewal;
    bool const is_question = call.how == delivery::question;
    if (!is_question) {
      call_status const verdict =
          gate_ != nullptr ? gate_->admit(call.how, bytes) : call_status::done;
      command_bytes_ += call.bytes;
      if (verdict != call_status::done) return tell(call, verdict);
    }
    bool const is_stale = is_question && call.order == 0 && call.min_index;
    if (call.order == 0 && !is_stale && (is_question || call.how == delivery::exactly_once)) {
      return (is_question ? questions_ : commands_).push(bytes, call);
    }
    std::size_t const added = take_place(is_question ? kind::question : kind::command);
    place& one = places_[added];
    one.call = call;
    one.bytes.assign(bytes.begin(), bytes.end());
    one.command_size = bytes.size();
    if (is_stale) return stale_.push_back(added);
    one.call.min_index.reset();
    if (is_renewal) one.call.how = delivery::exactly_once;
    if (!is_renewal || call.order != 0) return orders_.append(call.order, added);
    one.is_urgent = SYNOD_MUTANT(renewals_wait_for_calls, true, false);
    (one.is_urgent ? urgent_ : without_session_).push_back(added);
  }

  /// Null: every command is admitted.
  void set_gate(detail::command_gate* gate) noexcept { gate_ = gate; }
  /// The sum of `outstanding_call::bytes` over the unfinished commands.
  std::size_t command_bytes() const noexcept { return command_bytes_; }
  /// While set, calls that time out end as `too_many_clients`.
  void set_connection_rejected(bool is_rejected) noexcept { is_connection_rejected_ = is_rejected; }

  /// A command, such as a `session_direct`, that is executed before anything is called. It may be
  /// executed more than once.
  template <class Command>
  void add_first(Command const& command) {
    std::size_t const added = take_place(kind::first);
    std::vector<std::byte>& bytes = places_[added].bytes;
    bytes.resize(encoded_size(command) + 1);
    bytes.resize(machine::encode_command(command, bytes).value());
    ready_.push_back(added);
    ++firsts_;
  }

  /// Whether all those were executed, and late copies of commands given up are shut out.
  bool is_settled() const noexcept { return firsts_ == 0 && !sessions_.is_closing(); }
  /// What the machine has said to the last of them that was no `session_direct`.
  machine::session_status first_status() const noexcept { return first_status_; }
  /// The size of the machine's response to the last `session_direct` among them.
  std::size_t first_response_bytes() const noexcept { return first_response_bytes_; }

  /// Sends what can be sent: `to.propose(ticket, payload)`, and `to.query(ticket, question)`. They
  /// may take a `flow_id` too, and call `on_answer`, but nothing else. The optional
  /// `to.cancel_query(ticket)` receives the queries that were given up in flight, and returns false
  /// to be called again later.
  template <class To>
  void send(To& to, instant now) {
    now_ = now;
    expire(now);
    send_cancellations(to);
    rest_where_refused(now);
    send_renewals(to);
    send_stale(to);
    if (now >= resumes_) send_others(to);
    rest_where_refused(now);
    observe_backlog(now);
  }
  /// What was refused need not wait any longer: there is another leader. `send` is due.
  void resume() noexcept {
    refused_ = false;
    resumes_ = renewals_resume_ = {};
  }

  /// What became of something that was sent, as a replica tells it. An answer to what is not waited
  /// for changes nothing.
  void on_answer(ticket id, answer const& what) {
    last_index_ = std::max(last_index_, what.index);
    if (id.value < front_) {
      if (auto const which = parked_.find(id.value)) return hear(*which, what);
    }
    bool const ends_all = what.what == outcome::refused || what.what == outcome::unknown;
    std::uint64_t number = ends_all ? id.value : id.value + what.offset;
    if (number < front_) number = ends_all ? front_ : front_ + sent_.size();
    for (; number - front_ < sent_.size(); ++number) {
      sent_entry& entry = sent_[static_cast<std::size_t>(number - front_)];
      if (entry.id != id.value) break;
      if (!std::exchange(entry.answered, true)) hear(entry.place, what);
      if (!ends_all) break;
    }
    forget_answered();
  }
  /// Nobody will answer what was sent: the connection is gone.
  void disconnected() {
    is_session_rejected_ = false;
    auto const lose = [this](std::size_t which) {
      note_given_up(places_[which]);
      hear(which, answer{});
    };
    while (parked_.size() != 0) lose(parked_.oldest());
    for (std::size_t i = 0; i < sent_.size(); ++i) {
      if (!std::exchange(sent_[i].answered, true)) lose(sent_[i].place);
    }
    forget_answered();
  }

  /// When to `send` next at the latest, where nothing else happens; empty: never.
  std::optional<instant> next_deadline() const noexcept {
    if (!waits()) return std::nullopt;
    instant const due = now_ < resumes_ ? std::min(resumes_, looks_) : looks_;
    return now_ < renewals_resume_ ? std::min(renewals_resume_, due) : due;
  }
  /// Whether a call is not finished.
  bool waits() const noexcept { return in_use_ != 0 || !commands_.empty() || !questions_.empty(); }
  /// Whether a query has been in flight for long, presumably because a node holds it.
  bool has_held_queries() const noexcept { return parked_.size() != 0; }
  /// The highest `answer::index`.
  log_index last_index() const noexcept { return last_index_; }

  /// How often a machine has answered.
  std::uint64_t responses() const noexcept { return responses_; }

  /// The calls of these scopes, which are sorted, end as if their time were up: as cancelled where
  /// that is certain, otherwise as unknown. `send` is due.
  void cancel(std::span<std::uint64_t const> scopes) {
    give_up_if(call_status::cancelled, parked_.in_scopes(scopes),
               [&](outstanding_call const& call) {
                 return std::binary_search(scopes.begin(), scopes.end(), call.scope);
               });
  }

  /// Everything ends: as not running where that is certain, otherwise as unknown.
  void end() {
    end_waiting(commands_);
    end_waiting(questions_);
    for (std::size_t i = 0; i < places_.size(); ++i) {
      place const& one = places_[i];
      if (!is_call(one)) continue;
      finish(i, may_be_executed(one) ? call_status::unknown : call_status::not_running);
    }
    auto untold = std::move(finished_);
    log_index const last = last_index_;
    *this = outstanding_calls(session_timeout_, resolution_, use_);
    finished_ = std::move(untold);
    last_index_ = last;
  }

  /// Those without a `handler`, the oldest first; to be taken by who drives this.
  byte_queue<finished_call>& finished() noexcept { return finished_; }

 private:
  enum class kind : std::uint8_t { none, first, command, question, open_session, close_session };
  /// Something that is sent until it is answered.
  struct place {
    kind what = kind::none;
    bool under_way = false;        // sent, and not answered
    bool may_be_in_log = false;    // an earlier attempt may be
    bool is_numbered = false;      // a command that has its form for the log
    bool is_urgent = false;        // a renewal, or the opening of its session
    bool is_counted = false;       // in a `send_window`
    bool is_ending = false;        // it is about to be given up
    bool is_overtaken = false;     // one behind it in its order may have been executed
    std::uint32_t session = 0;     // its place
    std::uint64_t number = 0;      // under which it was sent last
    std::size_t command_size = 0;  // the end of `bytes` is the command itself
    std::size_t active_at = 0;     // its position in `active_`; `none` if it is parked
    detail::send_window::attempt attempt;
    outstanding_call call;
    std::vector<std::byte> bytes;  // the entry, or the question
  };
  struct sent_entry {
    std::uint64_t id = 0;  // the number of the first of its proposal
    std::size_t place = 0;
    bool answered = false;
  };
  using order = detail::call_orders::order;

  static constexpr std::size_t none = detail::call_orders::none;
  static constexpr std::size_t request_head = 64;  // more than stands around a command
  static constexpr std::uint32_t batch_entries = 2048;
  static constexpr std::size_t limited_batch_bytes = std::size_t{32} << 10;
  /// A longer round of an order is a flow of its own, so that it does not hold up the others.
  static constexpr std::uint32_t shared_round = 32;
  static constexpr flow_id shared_flow = flow_id::of(0);
  /// After a refusal, and after an attempt of which nothing is known.
  static constexpr duration pause = milliseconds(5);

  // --- out ---

  template <class To>
  void send_cancellations([[maybe_unused]] To& to) {
    if constexpr (requires { to.cancel_query(ticket{}); }) {
      while (!given_up_.empty() && to.cancel_query(given_up_.back())) given_up_.pop_back();
    } else {
      given_up_.clear();
    }
  }
  void note_given_up(place const& one) {
    if (one.what == kind::question) given_up_.push_back({one.number});
  }
  void rest_where_refused(instant now) noexcept {
    if (std::exchange(is_renewal_refused_, false)) renewals_resume_ = now + pause;
    if (!std::exchange(refused_, false)) return;
    duration const backoff =
        std::max(command_window_.take_pause(now), query_window_.take_pause(now));
    // Callers that were returned together come back at different times.
    std::uint64_t const spread = mix64(use_.seed + front_) % (1 + backoff.ns / 2);
    resumes_ = now + (backoff != duration{} ? duration{backoff.ns - spread} : pause);
  }
  detail::send_window& window_of(place const& one) noexcept {
    return one.what == kind::question ? query_window_ : command_window_;
  }
  void observe_backlog(instant now) noexcept {
    bool const has_commands = !commands_.empty() || !ready_.empty() || !without_session_.empty() ||
                              !orders_.blocked.empty();
    command_window_.observe(has_commands, now);
    query_window_.observe(!questions_.empty() || !asked_again_.empty() || !stale_.empty(), now);
    if (command_window_.needs_turns() || query_window_.needs_turns())
      looks_ = std::min(looks_, now + detail::send_window::period);
  }

  template <class To>
  void send_renewals(To& to) {
    while (!urgent_.empty() && firsts_ == 0 && now_ >= renewals_resume_ && !is_renewal_refused_) {
      for (std::size_t left = urgent_.size(); left != 0; --left) {
        std::size_t const which = urgent_.front();
        place& one = places_[which];
        if (!fits(one.bytes.size() + request_head)) break;
        urgent_.drop_front(1);
        bool const is_ready = !is_call(one) || one.is_numbered || give_session(one);
        is_ready ? append(which) : urgent_.push_back(which);
      }
      if (auto const opens = batch_.empty() ? open_session(true) : std::nullopt) append(*opens);
      if (batch_.empty()) return;
      flush(to, flow_id::urgent());
    }
  }
  /// They need no leader, so they wait neither for refusals nor for a session to close.
  template <class To>
  void send_stale(To& to) {
    for (std::size_t left = stale_.size(); left != 0 && query_window_.has_room(); --left) {
      std::size_t const which = stale_.front();
      stale_.drop_front(1);
      ask(to, which);
    }
  }

  template <class To>
  void send_others(To& to) {
    std::uint64_t before = 0;
    do {
      before = responses_;
      send_renewals(to);
      send_stale(to);
      is_query_refused_ = false;
      send_orders(to);
      // Queries that find no room must not hold up commands, such as lease renewals.
      if (is_query_refused_) refused_ = false;
      propose(to);
      refused_ |= is_query_refused_;
      ask(to);
    } while (!refused_ && (responses_ != before || !orders_.due.empty()));
  }

  template <class To>
  void propose(To& to) {
    while (!refused_) {
      while (std::optional<std::size_t> const next = next_entry()) append(*next);
      if (batch_.empty()) return;
      flush(to);
    }
  }
  template <class To>
  void flush(To& to, flow_id flow = shared_flow) {
    if (in_batch_ == 0) return;
    ticket const id{sent_.back().id};
    payload const entries{batch_, std::exchange(in_batch_, 0)};
    if constexpr (requires { to.propose(id, entries, flow); }) {
      to.propose(id, entries, flow);
    } else {
      to.propose(id, entries);
    }
    batch_.clear();
  }
  template <class To>
  void ask(To& to) {
    while (!refused_ && (!asked_again_.empty() || (!questions_.empty() && is_settled())) &&
           query_window_.has_room()) {
      std::size_t which = 0;
      if (!asked_again_.empty()) {
        which = asked_again_.front();
        asked_again_.drop_front(1);
      } else {
        which = take_place(kind::question);
        place& added = places_[which];
        added.call = questions_.front();
        added.bytes.assign(questions_.front_bytes().begin(), questions_.front_bytes().end());
        questions_.pop();
      }
      ask(to, which);
    }
  }
  template <class To>
  void ask(To& to, std::size_t which, flow_id flow = shared_flow) {
    std::uint64_t const id = front_ + sent_.size();
    note_sent(which, id);
    std::span<std::byte const> const question = places_[which].bytes;
    if constexpr (requires { to.query_stale(ticket{id}, question, log_index{}, flow); }) {
      if (auto const min_index = places_[which].call.min_index)
        return to.query_stale(ticket{id}, question, *min_index, flow);
    }
    if constexpr (requires { to.query(ticket{id}, question, flow); }) {
      to.query(ticket{id}, question, flow);
    } else {
      to.query(ticket{id}, places_[which].bytes);
    }
  }

  /// The next round of each order that has none under way. Its last commands stay in the batch.
  template <class To>
  void send_orders(To& to) {
    while (!refused_ && !orders_.blocked.empty() && send_round(to, *orders_.blocked.front())) {
      end_turn(orders_.blocked);
    }
    while (!refused_ && !orders_.due.empty()) {
      order& in = *orders_.due.front();
      if (send_round(to, in)) {
        end_turn(orders_.due);
      } else {
        orders_.due.drop_front(1);
        orders_.blocked.push_back(&in);
      }
    }
    if (!std::exchange(lacks_session_, false)) return;
    if (auto const opens = open_session()) ready_.push_back(*opens);
  }
  void end_turn(array_queue<order*>& queue) {
    order& in = *queue.front();
    queue.drop_front(1);
    in.is_queued = false;
    if (in.first != none) orders_.offer(in);
  }
  /// False: the order is blocked.
  template <class To>
  bool send_round(To& to, order& in) {
    if (std::exchange(in.has_lost_session, false)) end_overtaken(in);
    if (in.first == none) return true;
    bool const asks = places_[in.first].what == kind::question;
    if (!is_settled() && !places_[in.first].is_numbered) return false;
    if (!window_of(places_[in.first]).has_room()) return false;
    bool const is_long = is_long_round(in);
    flow_id const flow = is_long ? flow_id::of(1 + places_[in.first].call.order) : shared_flow;
    if (asks || is_long || !fits(places_[in.first].bytes.size() + request_head)) flush(to);
    round_.clear();
    for (std::size_t i = in.first; i != none && !refused_; i = orders_.next(i)) {
      place& one = places_[i];
      if (asks != (one.what == kind::question) || round_.size() == batch_entries) break;
      if (!window_of(one).has_room(round_.size())) break;
      if (asks) {
        round_.push_back(i);
      } else if (fits(one.bytes.size() + request_head) && (one.is_numbered || number(one))) {
        append(i);
      } else if (i == in.first) {
        return false;
      } else {
        break;
      }
    }
    if (is_long) flush(to, flow);
    for (std::size_t i = 0; i < round_.size() && !refused_; ++i) ask(to, round_[i], flow);
    return true;
  }
  bool is_long_round(order const& in) const noexcept {
    std::size_t i = in.first;
    for (std::uint32_t n = 0; n != shared_round && i != none; ++n) i = orders_.next(i);
    return i != none;
  }
  /// Gives a command of an order its form for the log. False: it has to wait.
  bool number(place& one) {
    if (!is_settled()) return false;
    if (one.call.how == delivery::exactly_once && !give_session(one)) {
      lacks_session_ = true;
      if (use_.waits_for_session) return false;
      one.call.how = delivery::at_most_once;
    }
    if (!use_.waits_for_session && one.is_numbered) {  // one more is opened before it is needed
      lacks_session_ |= !sessions_.has_reserve(one.session);
    }
    if (one.call.how == delivery::at_most_once) {
      scratch_.resize(one.command_size + request_head);
      scratch_.resize(
          machine::encode_command(machine::session_direct{command_of(one)}, scratch_).value());
      one.bytes.swap(scratch_);
    }
    return one.is_numbered = true;
  }
  static std::span<std::byte const> command_of(place const& one) noexcept {
    return std::span{one.bytes}.last(one.command_size);
  }
  /// Commands that have lost their session, and cannot be executed before all that stand behind.
  void end_overtaken(order& in) {
    bool is_followed = false;
    for (std::size_t i = in.last; i != none;) {
      place const& one = places_[i];
      std::size_t const which = std::exchange(i, orders_.previous(i));
      is_followed |= one.is_numbered;
      if (!one.is_numbered && SYNOD_MUTANT(orders_let_pass, is_followed || one.is_overtaken, false))
        finish(which, call_status::out_of_order);
    }
  }

  /// What is proposed next, as long as it fits into the batch.
  std::optional<std::size_t> next_entry() {
    bool const is_idle = ready_.empty() && without_session_.empty() && commands_.empty();
    if (is_idle || !command_window_.has_room()) return std::nullopt;
    // A proposal is forwarded only once it has arrived whole, so a slow link needs small ones.
    if (command_window_.is_limited() && batch_.size() >= limited_batch_bytes) return std::nullopt;
    if (!ready_.empty()) {
      std::size_t const next = ready_.front();
      if (!fits(places_[next].bytes.size())) return std::nullopt;
      ready_.drop_front(1);
      return next;
    }
    if (!is_settled()) return std::nullopt;
    if (!without_session_.empty()) {
      std::size_t const next = without_session_.front();
      place& one = places_[next];
      if (!fits(one.command_size + request_head)) return std::nullopt;
      if (!give_session(one)) return open_session();
      without_session_.drop_front(1);
      return next;
    }
    if (commands_.empty() || !fits(commands_.front_bytes().size() + request_head)) {
      return std::nullopt;
    }
    std::size_t const next = take_place(kind::command);
    if (!give_session(places_[next], commands_.front_bytes())) {
      free_place(next);
      return open_session();
    }
    places_[next].call = commands_.front();
    commands_.pop();
    return next;
  }
  bool fits(std::size_t more) const noexcept {
    return batch_.empty() ||
           (batch_.size() + framed_bytes(more) <= batch_bytes && in_batch_ < batch_entries);
  }

  /// False: none has room. The command may be the end of `one.bytes`.
  bool give_session(place& one, std::span<std::byte const> command) {
    scratch_.resize(command.size() + request_head);
    auto const in = sessions_.enter(command, scratch_, now_, one.is_urgent);
    if (!in) return false;
    one.bytes.swap(scratch_);
    one.command_size = command.size();
    one.session = *in;
    return one.is_numbered = true;
  }
  bool give_session(place& one) { return give_session(one, command_of(one)); }
  static bool has_session(place const& one) noexcept {
    return one.is_numbered && one.call.how == delivery::exactly_once;
  }
  /// The entry that opens another one; nothing where one is being opened, or there are enough.
  std::optional<std::size_t> open_session(bool is_urgent = false) {
    auto const which = sessions_.begin_opening(is_urgent);
    if (!which) return std::nullopt;
    std::size_t const added =
        step(kind::open_session, *which, machine::session_open{session_timeout_});
    places_[added].is_urgent = is_urgent;
    return added;
  }
  template <class Command>
  std::size_t step(kind what, std::uint32_t session, Command const& command) {
    std::size_t const added = take_place(what);
    place& one = places_[added];
    one.session = session;
    one.bytes.resize(request_head);
    one.bytes.resize(machine::encode_command(command, one.bytes).value());
    return added;
  }

  void append(std::size_t which) {
    std::span<std::byte const> const bytes = places_[which].bytes;
    std::size_t const at = batch_.size();
    batch_.resize(at + framed_bytes(bytes.size()));
    frame_entry(bytes, batch_.data() + at);
    note_sent(which, front_ + sent_.size() - in_batch_++);
  }
  void note_sent(std::size_t which, std::uint64_t id) {
    place& one = places_[which];
    one.number = front_ + sent_.size();
    one.under_way = true;
    one.is_counted = is_call(one) && !one.is_urgent;
    if (one.is_counted) one.attempt = window_of(one).on_sent(now_);
    sent_.push_back({id, which, false});
    if (order* const in = orders_.of(which)) in->under_way += SYNOD_MUTANT(rounds_overlap, 1u, 0u);
  }
  void note_answered(std::size_t which) {
    place& one = places_[which];
    one.under_way = false;
    if (std::exchange(one.is_counted, false)) window_of(one).on_landed();
    if (one.active_at == none) {
      parked_.remove(which, one.number, one.call);
      activate(which);
    }
    order* const in = orders_.of(which);
    if (in == nullptr) return;
    in->under_way -= SYNOD_MUTANT(rounds_overlap, 1u, 0u);
    orders_.offer(*in);
  }

  // --- in ---

  void hear(std::size_t which, answer const& what) {
    place& one = places_[which];
    if (!one.is_urgent) measure(one, what);
    note_answered(which);
    switch (what.what) {
      case outcome::refused:
        note_refusal(one);
        is_query_refused_ |= one.what == kind::question &&
                             (what.reason == refusal::full || what.reason == refusal::overloaded);
        return again(which);
      case outcome::pending: ++responses_; return again(which);
      case outcome::superseded: return again(which);
      case outcome::unknown: return no_answer(which);
      case outcome::response_too_large:
        if (!is_call(one)) return again(which);
        return finish(which, call_status::response_too_large);
      case outcome::response: break;
    }
    ++responses_;
    if (one.what == kind::question) {
      // An answer is no older than those to the questions before it.
      bool const is_early = orders_.of(which) != nullptr && orders_.previous(which) != none;
      if (SYNOD_MUTANT(answers_overtake, is_early, false)) return;
      return finish(which, call_status::done, what.response);
    }
    auto const said = machine::read_response(what.response);
    if (!said) return no_answer(which);
    switch (one.what) {
      case kind::first:
        if (one.bytes[0] != static_cast<std::byte>(machine::session_verb::direct)) {
          first_status_ = said->status;
        } else {
          first_response_bytes_ = said->response.size();
        }
        --firsts_;
        return free_place(which);
      case kind::open_session: return opened(which, *said);
      case kind::close_session: sessions_.closed(one.session); return free_place(which);
      default: break;
    }
    if (has_session(one)) return executed(which, *said);
    finish(which, call_status::done, is_entry(one.call.how) ? what.response : said->response);
  }
  void measure(place const& one, answer const& what) noexcept {
    if (what.what == outcome::refused && what.reason == refusal::overloaded) {
      if (is_call(one)) window_of(one).on_overload(one.attempt, one.what == kind::command);
    } else if (what.what == outcome::refused || what.what == outcome::unknown) {
      window_of(one).reset();
    } else if (one.is_counted) {
      window_of(one).on_response(one.attempt);
    }
  }
  void note_refusal(place const& one) noexcept {
    (one.is_urgent ? is_renewal_refused_ : refused_) = true;
  }
  void again(std::size_t which) {
    if (places_[which].is_urgent) return urgent_.push_back(which);
    if (orders_.of(which) != nullptr) return;  // with the next round
    (places_[which].what == kind::question ? asked_again_ : ready_).push_back(which);
  }
  void no_answer(std::size_t which) {
    place& one = places_[which];
    one.may_be_in_log = SYNOD_MUTANT(calls_forget_attempts, true, false);
    bool const goes_once = one.what == kind::command && !has_session(one) &&
                           one.call.how != delivery::entry_at_least_once;
    if (goes_once) return finish(which, call_status::unknown);
    note_refusal(one);
    again(which);
  }

  void opened(std::size_t which, machine::session_response const& said) {
    std::uint32_t const in = places_[which].session;
    is_session_rejected_ =
        use_.waits_for_session && said.status == machine::session_status::too_many_sessions;
    if (said.status == machine::session_status::ok) {
      sessions_.opened(in, said.session, now_);
      if (!command_window_.is_limited()) command_window_.forget_rate();
    } else if (use_.waits_for_session) {  // as many are open as may be: later
      note_refusal(places_[which]);
      return again(which);
    } else {
      sessions_.not_opened(in);
    }
    free_place(which);
  }

  void executed(std::size_t which, machine::session_response const& said) {
    place& one = places_[which];
    // Stale, though it is waited for: the session is somebody else's (`session_use::seed`).
    if (said.status == machine::session_status::no_session ||
        said.status == machine::session_status::stale) {
      sessions_.expired(one.session);
      if (one.may_be_in_log) return finish(which, call_status::unknown);
      leave_session(one);
      order* const its_order = orders_.of(which);
      if (its_order == nullptr)
        return (one.is_urgent ? urgent_ : without_session_).push_back(which);
      its_order->has_lost_session = true;
      return;
    }
    bool const is_over_quota = said.status == machine::session_status::over_quota;
    bool const is_rejected = is_over_quota || said.status == machine::session_status::disk_full;
    // The rejection covers only this attempt.
    if (is_rejected && SYNOD_MUTANT(rejections_forget_attempts, one.may_be_in_log, false)) {
      return give_up(which, call_status::unknown);
    }
    if (!sessions_.on_response(one.session, said)) return no_answer(which);  // of something else
    if (is_rejected) {
      return finish(which, is_over_quota ? call_status::over_quota : call_status::disk_full);
    }
    // A response that is too long to be kept comes with the first answer alone.
    if (said.status == machine::session_status::ok || !said.response.empty()) {
      return finish(which, call_status::done, said.response);
    }
    finish(which, said.status == machine::session_status::reply_too_large
                      ? call_status::response_too_large
                      : call_status::unknown);
  }

  void leave_session(place& one) {
    one.is_numbered = false;
    if (auto const id = sessions_.leave(one.session)) {
      ready_.push_back(step(kind::close_session, one.session, machine::session_close{*id}));
    }
  }

  // --- ends ---

  static bool is_call(place const& one) noexcept {
    return one.what == kind::command || one.what == kind::question;
  }
  static bool may_be_executed(place const& one) noexcept {
    return one.what == kind::command && (one.under_way || one.may_be_in_log);
  }

  void look_in_time_for(outstanding_call const& call) noexcept {
    looks_ = std::min(looks_, call.until + call.leeway);
  }
  void expire(instant now) {
    if (now < looks_) return;
    if (command_window_.is_overloaded() || query_window_.is_overloaded()) reject_late_calls(now);
    give_up_if(call_status::timed_out, parked_.expired(now),
               [now](outstanding_call const& call) { return call.until <= now; });
    // A query that waits for a busy node is not held, and must stay in its window.
    if (!query_window_.is_limited() || now - parked_at_ >= milliseconds(300)) {
      forget_answered(std::exchange(sent_by_last_look_, front_ + sent_.size()));
      parked_at_ = now;
    }
    plan_next_look(now);
    // This scans the orders of parked queries too, so it is spread over more looks.
    if (++look_count_ % (1 + parked_.size() / 256) == 0) orders_.forget_empty();
    if (in_use_ == 0 && places_.size() > std::size_t{2} * batch_entries) {  // after a burst
      places_ = std::vector<place>{};
      free_ = std::vector<std::size_t>{};
      active_ = std::vector<std::size_t>{};
      orders_ = {};
    }
    sessions_.drop_idle({session_timeout_.ns / 2}, now);  // they may have ended by now
  }
  void plan_next_look(instant now) {
    looks_ = parked_.next_expiry(now + resolution_);
    auto const in_time = [this](outstanding_call const& call) { look_in_time_for(call); };
    commands_.for_each_head(in_time);
    questions_.for_each_head(in_time);
    for (std::size_t const i : active_) {
      if (is_call(places_[i])) in_time(places_[i].call);
    }
  }
  /// `ending` starts with the parked queries for which `ends` holds.
  template <class Ends>
  void give_up_if(call_status reason, std::vector<std::size_t> ending, Ends ends) {
    give_up_unsent(commands_, reason, ends);
    give_up_unsent(questions_, reason, ends);
    for (std::size_t const i : active_) {
      if (is_call(places_[i]) && ends(places_[i].call)) ending.push_back(i);
    }
    give_up_all(reason, std::move(ending));
  }
  void give_up_all(call_status reason, std::vector<std::size_t> ending) {
    if (ending.empty()) return;
    for (std::size_t const i : ending) places_[i].is_ending = true;
    for (auto* const queue : {&asked_again_, &ready_, &without_session_, &urgent_, &stale_})
      forget_ending(*queue);
    std::sort(ending.begin(), ending.end());
    for (std::size_t const i : ending) {
      if (is_call(places_[i])) give_up(i, reason);  // it may have ended with an earlier one
    }
  }
  /// Ends the waiting calls that the service would not reach in time.
  void reject_late_calls(instant now) {
    std::vector<std::size_t> ending;
    auto const judge = [&](std::size_t which, std::uint64_t& ahead) {
      place const& one = places_[which];
      bool const is_late = is_call(one) && !one.under_way && !one.may_be_in_log &&
                           window_of(one).is_too_late(ahead, one.call.until, now);
      is_late ? ending.push_back(which) : void(++ahead);
    };
    auto const judge_all = [&](array_queue<std::size_t> const& retries, auto& unsent,
                               auto& window) {
      std::uint64_t ahead = 0;
      for (std::size_t i = 0; i < retries.size(); ++i) judge(retries[i], ahead);
      give_up_unsent(unsent, call_status::overloaded,
                     [&window, now, ahead](outstanding_call const& call) mutable {
                       bool const is_late = window.is_too_late(ahead, call.until, now);
                       if (!is_late) ++ahead;
                       return is_late;
                     });
    };
    judge_all(ready_, commands_, command_window_);
    judge_all(asked_again_, questions_, query_window_);
    for (std::size_t const first : active_) {
      if (orders_.of(first) == nullptr || orders_.previous(first) != none) continue;
      std::uint64_t ahead = 0;
      for (std::size_t i = first; i != none; i = orders_.next(i)) judge(i, ahead);
    }
    give_up_all(call_status::overloaded, std::move(ending));
  }
  template <class Ends>
  void give_up_unsent(byte_queue<outstanding_call>& queue, call_status reason, Ends ends) {
    std::vector<outstanding_call> ended;
    queue.remove_if([&](outstanding_call const& call) {
      if (!ends(call)) return false;
      ended.push_back(call);
      return true;
    });
    for (outstanding_call const& call : ended) tell(call, reason);
  }
  void give_up(std::size_t which, call_status reason) {
    order const* const in = orders_.of(which);
    std::size_t next =
        in != nullptr && may_be_executed(places_[which]) ? orders_.next(which) : none;
    give_up_one(which, reason);
    // Sent again without it, those behind it might come before a late copy.
    while (next != none && SYNOD_MUTANT(orders_leave_late_copies, true, false)) {
      place const& behind = places_[next];
      if (!behind.is_numbered && !in->has_lost_session) return;
      std::size_t const follower = std::exchange(next, orders_.next(next));
      if (!behind.is_numbered) continue;
      give_up_one(follower,
                  behind.call.until <= now_ ? call_status::timed_out : call_status::out_of_order);
    }
  }
  void give_up_one(std::size_t which, call_status reason) {
    place& one = places_[which];
    if (may_be_executed(one)) reason = call_status::unknown;
    if (one.under_way) {
      if (one.active_at != none)
        sent_[static_cast<std::size_t>(one.number - front_)].answered = true;
      note_given_up(one);
      note_answered(which);
    }
    // Late copies must not come behind what is called next.
    if (has_session(one)) sessions_.abandon(one.session);
    finish(which, reason);
  }
  void forget_ending(array_queue<std::size_t>& queue) const {
    std::size_t const before = queue.size();
    std::size_t kept = 0;
    for (std::size_t i = 0; i < before; ++i) {
      if (!places_[queue[i]].is_ending) queue[kept++] = queue[i];
    }
    queue.truncate(kept);
  }

  void finish(std::size_t which, call_status status, std::span<std::byte const> response = {}) {
    place& one = places_[which];
    tell(one.call, status, response);
    if (orders_.of(which) != nullptr) {
      std::size_t before = one.is_numbered ? orders_.previous(which) : none;
      while (before != none && !std::exchange(places_[before].is_overtaken, true)) {
        before = orders_.previous(before);
      }
      orders_.remove(which);
    }
    if (has_session(one)) leave_session(one);
    free_place(which);
  }
  void tell(outstanding_call const& call, call_status status,
            std::span<std::byte const> response = {}) {
    bool const is_command = call.how != delivery::question;
    if (is_command) command_bytes_ -= call.bytes;
    if (status == call_status::timed_out) {
      if (is_session_rejected_ && is_command) status = call_status::too_many_sessions;
      if (is_connection_rejected_) status = call_status::too_many_clients;
    }
    if (call.handler != nullptr) return call.handler->on_reply(call, status, response);
    finished_.push(response, call, status);
  }
  void end_waiting(byte_queue<outstanding_call>& queue) {
    for (; !queue.empty(); queue.pop()) tell(queue.front(), call_status::not_running);
  }

  /// Shrinks `sent_` from the front. A query in the way is parked if its number is below
  /// `park_below`, or if most requests after it are answered.
  void forget_answered(std::uint64_t park_below = 0) {
    std::size_t done = 0;
    for (; done < sent_.size(); ++done) {
      if (sent_[done].answered) continue;
      std::size_t const which = sent_[done].place;
      bool const is_old =
          front_ + done < park_below || sent_.size() - done > 2 * active_.size() + batch_entries;
      if (!is_old || places_[which].what != kind::question) break;
      park(which);
    }
    if (done == 0) return;
    sent_.drop_front(done);
    front_ += done;
  }

  void park(std::size_t which) {
    place& one = places_[which];
    if (std::exchange(one.is_counted, false)) query_window_.on_landed();
    parked_.add(which, one.number, one.call);
    deactivate(which);
    // An earlier query of its order may need another round, which starts only after this one ends.
    bool const follows = orders_.of(which) != nullptr && orders_.previous(which) != none;
    if (SYNOD_MUTANT(held_query_blocks_its_order, follows, false)) note_given_up(one);
  }
  void activate(std::size_t which) {
    places_[which].active_at = active_.size();
    active_.push_back(which);
  }
  void deactivate(std::size_t which) noexcept {
    std::size_t const at = places_[which].active_at;
    if (at == none) return;
    active_[at] = active_.back();
    places_[active_[at]].active_at = at;
    places_[which].active_at = none;
    active_.pop_back();
  }
  /// Places keep their memory for who has them next, unless that is much.
  std::size_t take_place(kind what) {
    if (free_.empty()) {
      free_.push_back(places_.size());
      places_.emplace_back();
    }
    std::size_t const taken = free_.back();
    free_.pop_back();
    place& one = places_[taken];
    one.what = what;
    one.under_way = one.may_be_in_log = one.is_numbered = one.is_overtaken = false;
    one.is_urgent = one.is_counted = one.is_ending = false;
    ++in_use_;
    activate(taken);
    return taken;
  }
  void free_place(std::size_t which) {
    place& one = places_[which];
    one.what = kind::none;
    if (one.bytes.capacity() > 4096) {
      if (one.bytes.capacity() > scratch_.capacity()) one.bytes.swap(scratch_);  // for the next one
      std::vector<std::byte>{}.swap(one.bytes);
    }
    free_.push_back(which);
    --in_use_;
    deactivate(which);
  }

  duration session_timeout_;
  duration resolution_;
  session_use use_;
  byte_queue<outstanding_call> commands_;   // not sent yet
  byte_queue<outstanding_call> questions_;  // not sent yet
  std::vector<place> places_;
  std::vector<std::size_t> free_;
  std::size_t in_use_ = 0;
  std::vector<std::size_t> active_;  // the places in use that are not parked
  detail::parked_queries parked_;    // in flight, but no longer in `sent_`
  std::vector<ticket> given_up_;     // queries that a node may still hold
  std::uint64_t sent_by_last_look_ = 0;
  instant parked_at_;
  std::uint64_t look_count_ = 0;
  array_queue<std::size_t> ready_;            // to be proposed, or once more
  array_queue<std::size_t> without_session_;  // theirs has ended, and they were in no log
  array_queue<std::size_t> asked_again_;      // questions that were refused
  array_queue<std::size_t> urgent_;           // renewals to be proposed
  array_queue<std::size_t> stale_;            // questions that were not sent yet
  log_index last_index_;
  detail::send_window command_window_;
  detail::send_window query_window_;
  detail::call_orders orders_;
  std::vector<std::size_t> round_;  // of questions
  detail::session_pool sessions_;
  bool lacks_session_ = false;  // the commands of orders want one more
  std::uint32_t firsts_ = 0;    // of `add_first`, not yet answered
  array_queue<sent_entry> sent_;
  std::uint64_t front_ = 0;  // the number of the oldest; the others follow it without a gap
  std::vector<std::byte> batch_;
  std::uint32_t in_batch_ = 0;
  std::vector<std::byte> scratch_;
  byte_queue<finished_call> finished_;
  std::uint64_t responses_ = 0;
  machine::session_status first_status_ = machine::session_status::ok;
  std::size_t first_response_bytes_ = 0;
  detail::command_gate* gate_ = nullptr;
  std::size_t command_bytes_ = 0;
  bool is_connection_rejected_ = false;
  bool is_session_rejected_ = false;
  bool refused_ = false;
  bool is_query_refused_ = false;  // for lack of room
  bool is_renewal_refused_ = false;
  instant renewals_resume_;
  instant resumes_;  // nothing is sent before
  instant looks_;    // for calls whose time is up
  instant now_;
};

}  // namespace synod::inline SYNOD_ABI

#include "synod/base/detail/restore_macros.inc"
