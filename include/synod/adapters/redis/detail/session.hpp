// SPDX-License-Identifier: BSL-1.0
// Runs the script's operations in order, across reconnections.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "synod/adapters/detail/random_bits.hpp"
#include "synod/adapters/redis/detail/connection.hpp"
#include "synod/adapters/redis/detail/redis_options.hpp"
#include "synod/adapters/redis/detail/script.hpp"
#include "synod/adapters/redis/detail/sentinels.hpp"
#include "synod/adapters/redis/detail/statuses.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/backoff.hpp"
#include "synod/runtime/asio/client_loop.hpp"
#include "synod/service/detail/operation.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

inline std::string redis_id(std::uint64_t number) {
  char digits[17];
  std::snprintf(digits, sizeof digits, "%016llx", static_cast<unsigned long long>(number));
  return digits;
}
inline std::string redis_time(duration span) { return std::to_string(span.ns / 1000 + 1); }

enum class redis_effect : std::uint8_t {
  none,  ///< that the caller must know of, so the outcome is never unknown
  repeatable,
  recorded,  ///< repeatable while Redis has the session, which keeps the response
};

/// Used in the loop's thread, except for `last_error`.
class redis_session {
 public:
  using completion = synod::detail::completion<redis_response>;

  redis_session(runtime::client_loop& loop, redis_options chosen, peer_address address)
      : options(std::move(chosen)), loop_(loop), address_(std::move(address)) {
    if (options.sentinel) sentinels_.emplace(loop, options);
  }

  redis_options const options;
  std::function<void(redis_command&)> before_hello;
  redis_connection::handler after_hello;

  void start() {
    if (!sentinels_) return connect();
    sentinels_->on_change = [this](std::optional<peer_address> const& primary) { follow(primary); };
    sentinels_->on_error = [this](std::string const& why, call_status status) {
      report(why);
      if (status != call_status::done) fail_all(status);
    };
    sentinels_->poll();
  }
  /// A second connection, which receives the claims whose turn has come.
  std::shared_ptr<redis_connection> subscribe(redis_connection::failure_handler on_failure,
                                              redis_connection::handler const& on_message) {
    auto subscriber = open(std::move(on_failure), on_message);
    log_in(*subscriber, [](redis_response const&) {});
    subscriber->send({"SUBSCRIBE", options.key_prefix + "state:" + id_}, on_message);
    return subscriber;
  }
  void stop() {
    close();
    is_stopped_ = true;
    fail_all(call_status::not_running);
  }

  /// `then` runs inline if the request cannot start.
  void send(redis_effect effect, redis_command arguments, call_options const& limits,
            completion then) {
    duration const timeout = limits.timeout.value_or(options.call_timeout);
    if (is_stopped_) return then(call_status::not_running);
    if (limits.cancel && limits.cancel->is_cancelled()) return then(call_status::cancelled);
    if (timeout == duration{}) return then(call_status::timed_out);
    std::uint64_t const sequence = ++last_sequence_;
    auto const ending = [this, sequence](call_status why) {
      return [this, sequence, why](bool is_due) {
        if (is_due) fail(sequence, why);
      };
    };
    request& added = requests_[sequence] = {effect, std::move(arguments), std::move(then)};
    added.deadline =
        loop_.clock().start_timer(loop_.clock().now() + timeout, ending(call_status::timed_out));
    if (limits.cancel) {
      added.on_cancel = limits.cancel->subscribe(
          [this, cancel = ending(call_status::cancelled)] { loop_.post(cancel); });
    }
    flush();
  }
  std::uint64_t next_sequence() const noexcept { return last_sequence_ + 1; }
  /// Stops sending this request, and drops its completion.
  void discard(std::uint64_t sequence) {
    if (auto const found = requests_.extract(sequence))
      loop_.clock().cancel_timer(found.mapped().deadline);
  }
  bool has_said_hello() const noexcept { return !digest_.empty(); }
  bool is_ready() const noexcept { return is_ready_; }
  /// Reports it if `count` has reached `max_calls`.
  bool is_full(std::size_t count) {
    if (count < options.max_calls) return false;
    report("too many calls, leases or locks; raise max_calls");
    return true;
  }
  bool is_full() { return is_full(requests_.size()); }
  /// Reports it if a recovery would not outlast a lease with this TTL.
  bool is_too_long(duration ttl) {
    duration const longest = std::max<duration>(options.max_ttl, recovery_delay());
    if (ttl <= longest) return false;
    report(
        "a TTL of " + milliseconds_text(ttl) + " exceeds max_ttl (" + milliseconds_text(longest) +
        "), so the lock could get a second holder after a restart; raise max_ttl in all clients");
    return true;
  }
  /// Later tokens and versions exceed this one, even if Redis loses it and its clock is behind.
  void observe(std::uint64_t issued) { highest_seen_ = std::max(highest_seen_, issued); }

  std::string last_error() const {
    std::lock_guard const lock(error_mutex_);
    return last_error_;
  }

 private:
  static constexpr std::size_t pipeline_depth = 256;

  struct request {
    redis_effect effect{};
    redis_command arguments{};
    completion then{};
    synod::detail::scheduler::timer deadline{};
    subscription on_cancel{};
    std::uint64_t possible_executions = 0;  // attempts that Redis has not rejected
  };

  static std::string milliseconds_text(duration span) {
    return std::to_string(span.ns / milliseconds(1).ns) + " ms";
  }
  duration recovery_delay() const { return options.recovery_delay.value_or(options.max_ttl); }

  void connect() {
    ++generation_;
    connection_ = open([this](std::string const& why) {
      report(why);
      reconnect();
      if (is_redis_tls_rejection(why)) fail_all(call_status::permission_denied);
    });
    connection_->set_patience(patience_);
    log_in(*connection_, [this](redis_response const& response) { accept(response); });
    connection_->send({"SCRIPT", "LOAD", std::string(redis_script)},
                      [this](redis_response const& loaded) {
                        if (accept(loaded)) say_hello(loaded.text(0));
                      });
  }
  void follow(std::optional<peer_address> const& primary) {
    close();
    loop_.clock().cancel_timer(reconnection_);
    if (!primary) return report("no majority of the Sentinels names a primary");
    address_ = *primary;
    connect();
  }
  std::shared_ptr<redis_connection> open(redis_connection::failure_handler on_failure,
                                         redis_connection::handler on_message = {}) {
    auto opened = std::make_shared<redis_connection>(loop_, options.response_timeout,
                                                     std::move(on_failure), std::move(on_message));
    opened->open(address_, options);
    return opened;
  }
  void log_in(redis_connection& to, redis_connection::handler const& each) const {
    to.log_in(options.user, options.password, each);
    if (options.database != 0) to.send({"SELECT", std::to_string(options.database)}, each);
  }
  /// False, with the connection closed, if this step of the handshake has failed.
  bool accept(redis_response const& response) {
    if (response.error.empty()) return true;
    report(response.error);
    reconnect();
    if (!is_transient_redis_error(response.error)) fail_all(redis_error_status(response.error));
    return false;
  }
  void say_hello(std::string digest) {
    digest_ = std::move(digest);
    char const* const counters = options.accepts_counter_loss ? "any"
                                 : options.sentinel           ? "replicated"
                                                              : "durable";
    redis_command hello{"hello", redis_time(recovery_delay()), std::to_string(highest_seen_),
                        counters};
    before_hello(hello);
    connection_->send(script_call(0, hello), [this](redis_response const& response) {
      if (accept(response)) resume(response);
    });
  }
  void resume(redis_response const& hello) {
    if (!std::exchange(last_event_, {}).empty()) announce("connected");
    if (epoch_ != 0 && epoch_ != hello.number(2))
      announce("the server has restarted or lost data; counters have the values that it kept");
    if (duration const left = microseconds(hello.number(3));
        epoch_ != hello.number(2) && left > seconds(2))
      announce("no lock is granted for " + milliseconds_text(left) +
               ", because the server may have lost locks that are still held (recovery_delay)");
    epoch_ = hello.number(2);
    bool const is_new = std::exchange(created_, hello.number(1)) != hello.number(1);
    if (is_new) fail_unresolvable();
    retry_delay_ = retry_pauses.first;
    last_sent_ = 0;
    is_ready_ = true;
    after_hello(hello);
    flush();
  }
  void close() {
    is_ready_ = false;
    digest_.clear();
    if (connection_) patience_ = connection_->patience();
    if (auto const closing = std::exchange(connection_, {})) closing->close();
  }
  void reconnect() {
    close();
    reconnection_ =
        loop_.clock().start_timer(loop_.clock().now() + retry_delay_, [this](bool is_due) {
          if (is_due) connect();
        });
    // Well below `recovery_delay`, within which a holder must be back.
    retry_delay_ = retry_pauses.after(retry_delay_);
  }

  redis_command script_call(std::uint64_t sequence, redis_command const& arguments) const {
    redis_command command{"EVALSHA", digest_, "4"};
    for (char const* key : {"state", "index", "deadlines", "counters"})
      command.push_back(options.key_prefix + key);
    std::uint64_t const oldest = requests_.empty() ? 0 : requests_.begin()->first;
    command.insert(command.end(),
                   {id_, std::to_string(generation_), redis_id(sequence), redis_id(oldest)});
    command.insert(command.end(), arguments.begin(), arguments.end());
    return command;
  }
  void flush() {
    for (auto next = requests_.upper_bound(last_sent_);
         is_ready_ && next != requests_.end() && connection_->in_flight() < pipeline_depth;
         ++next) {
      last_sent_ = next->first;
      ++next->second.possible_executions;
      connection_->send(script_call(last_sent_, next->second.arguments),
                        std::bind_front(&redis_session::on_response, this, last_sent_));
    }
  }
  void on_response(std::uint64_t sequence, redis_response const& response) {
    if (!response.error.empty()) {
      on_error(sequence, response.error);
    } else if (auto const status = redis_script_status(response.text(0));
               status == call_status::done) {
      finish(sequence, response);
    } else {
      if (status == call_status::not_supported) report(response.text(1));
      status == call_status::not_understood ? fail(sequence, status) : finish(sequence, status);
    }
    // After an error the pipeline drains first, so that no outcome is left open needlessly.
    !is_ready_ && connection_->in_flight() == 0 ? reconnect() : flush();
  }
  void on_error(std::uint64_t sequence, std::string const& error) {
    if (!has_redis_code(error, {"NOSESSION", "NOSCRIPT"})) report(error);
    bool const is_transient = is_transient_redis_error(error);
    call_status const status = redis_error_status(error);
    if (status != call_status::over_quota) is_ready_ = false;
    auto const found = requests_.find(sequence);
    if (found == requests_.end()) return;
    if (is_transient || (status != call_status::not_understood && !is_redis_script_denial(error)))
      --found->second.possible_executions;
    if (!is_transient) fail(sequence, status);
  }

  void finish(std::uint64_t sequence, reply<redis_response> outcome) {
    auto const finished = requests_.extract(sequence);
    if (finished.empty()) return;
    loop_.clock().cancel_timer(finished.mapped().deadline);
    finished.mapped().then(std::move(outcome));
  }
  void fail(std::uint64_t sequence, call_status why) {
    auto const found = requests_.find(sequence);
    if (found == requests_.end()) return;
    request const& failed = found->second;
    bool const is_open = failed.effect != redis_effect::none && failed.possible_executions != 0;
    finish(sequence, is_open ? call_status::unknown : why);
  }
  void fail_all(call_status why) {
    std::uint64_t const last = last_sequence_;  // completions may add requests
    while (!requests_.empty() && requests_.begin()->first <= last)
      fail(requests_.begin()->first, why);
  }
  void fail_unresolvable() {
    for (auto next = requests_.begin(); next != requests_.end();) {
      auto const& [sequence, each] = *next++;
      if (each.effect == redis_effect::recorded && each.possible_executions != 0)
        finish(sequence, call_status::unknown);
    }
  }

  void report(std::string const& error) {
    if (std::exchange(last_event_, error) == error) return;
    {
      std::lock_guard const lock(error_mutex_);
      last_error_ = error;
    }
    announce(error);
  }
  void announce(std::string const& event) const {
    std::string const& name = options.sentinel ? options.sentinel->primary_name : options.endpoint;
    if (options.events) options.events("redis " + name + ": " + event);
  }

  runtime::client_loop& loop_;
  peer_address address_;
  std::optional<redis_sentinels> sentinels_;
  synod::detail::scheduler::timer reconnection_;
  std::string id_ = redis_id(random_bits());
  std::shared_ptr<redis_connection> connection_;
  std::string digest_;
  std::map<std::uint64_t, request> requests_;
  std::uint64_t last_sequence_ = 0;
  std::uint64_t last_sent_ = 0;
  std::uint64_t generation_ = 0;  // of the connection
  std::uint64_t created_ = 0;     // identifies the session's record in Redis
  std::uint64_t epoch_ = 0;
  std::uint64_t highest_seen_ = 0;
  static constexpr synod::detail::backoff retry_pauses{milliseconds(5), milliseconds(200)};
  duration retry_delay_ = retry_pauses.first;
  duration patience_;  // of the last connection
  bool is_ready_ = false;
  bool is_stopped_ = false;
  std::string last_event_;
  mutable std::mutex error_mutex_;
  std::string last_error_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail
