// SPDX-License-Identifier: BSL-1.0
// What the handles of one `queue` share: a channel, and a lease that is obtained on demand.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/detail/lease_source.hpp"
#include "synod/coordination/queue_machine.hpp"
#include "synod/service/detail/enrollment.hpp"

namespace synod::inline SYNOD_ABI::detail {

class queue_client : public std::enable_shared_from_this<queue_client> {
 public:
  using batch = std::vector<coordination::message>;

  template <class Machine>
  queue_client(replicated<Machine> const& machine, duration ttl, std::optional<lease> given)
      : to_(machine),
        leases_(make_source(to_, detail::leases_on(machine), ttl, std::move(given))) {}

  SYNOD_LAZY reply<batch> receive(coordination::queue_calls::receive const& call,
                                  call_options const& options, use_blocking token);
  /// Nacks in the background.
  SYNOD_LAZY void abandon(coordination::queue_calls::nack const& call);
  /// Blocks until the command has an outcome, even through an outage.
  template <class Call>
  call_status finish(Call const& call, use_blocking const& token) {
    return detail::run_blocking<void>(
               to_.clock(), [&](completion<void> const& then) { persist(call, then); },
               token.caller)
        .status();
  }
  /// Sends the command until it has an outcome. Keeps the lease alive meanwhile.
  template <class Call>
  void persist(Call const& call, completion<void> const& then) {
    send(call, {no_timeout}, [self = shared_from_this(), call, then](auto const& response) {
      if (!is_transient(response.status())) return then(response.status());
      scheduler& clock = self->to_.clock();
      clock.start_timer(clock.now() + milliseconds(50), [self, call, then](bool is_due) {
        is_due ? self->persist(call, then) : then(call_status::not_running);
      });
    });
  }

  /// One call as an operation that yields `convert(response)`. It keeps the lease alive, so that
  /// the revocation cannot overtake an acknowledgement.
  template <class T, class Call, class Token, class Convert = std::identity>
  auto run(Call call, call_options const& options, Token&& token, Convert const& convert = {}) {
    return detail::run_operation<T>(
        to_.clock(), options, std::forward<Token>(token),
        [self = shared_from_this(), request = std::move(call), convert](call_options const& chosen,
                                                                        completion<T> then) {
          self->send(request, chosen, [self, convert, done = std::move(then)](auto response) {
            done(queue_client::converted<T>(std::move(response), convert));
          });
        });
  }

 private:
  struct receiving {
    coordination::queue_calls::receive call;
    instant deadline;
    std::optional<cancellation> cancel;
    completion<batch> then;
    bool is_dated = true;  // false once the cluster has not understood `unix_ms`
  };
  using receiving_ptr = std::shared_ptr<receiving>;

  template <class T, class Response, class Convert>
  static reply<T> converted(Response&& response, [[maybe_unused]] Convert const& convert) {
    call_status const status = response.status();
    if constexpr (!std::is_void_v<T>) {
      if (response) return convert(*std::forward<Response>(response));
    }
    return status;
  }

  template <class Call, class Then>
  void send(Call const& call, call_options const& options, Then then) {
    if constexpr (enrolls<Call>) {
      duration const timeout = options.timeout
                                   ? duration{*options.timeout}
                                   : to_.timeout().value_or(call.wait ? no_timeout : seconds(10));
      attempt(std::make_shared<receiving>(
          receiving{call, to_.clock().now() + timeout, options.cancel, std::move(then)}));
    } else if constexpr (std::is_same_v<Call, coordination::queue_calls::nack>) {
      send_nack(call, options, std::move(then));
    } else {
      to_.send(call, options, std::move(then));
    }
  }

  /// Leaves out the reason if the cluster does not know it yet, or has no room for it.
  SYNOD_LAZY void send_nack(coordination::queue_calls::nack const& call,
                            call_options const& options, completion<void> then);

  using lease_source = coordination::detail::lease_source;

  SYNOD_LAZY static std::shared_ptr<lease_source> make_source(
      channel<coordination::queue_machine> const& to, std::shared_ptr<lease_backend const> table,
      duration ttl, std::optional<lease> given);
  SYNOD_LAZY void attempt(receiving_ptr const& op);
  SYNOD_LAZY void attempt_later(receiving_ptr const& op);
  SYNOD_LAZY void on_received(receiving_ptr const& op, reply<batch> got);
  /// A command whose session was lost times out before the deadline.
  SYNOD_LAZY void on_failure(receiving_ptr const& op, call_status why);

  channel<coordination::queue_machine> const to_;
  std::shared_ptr<lease_source> const leases_;
  std::atomic<bool> is_granting_{false};
};

}  // namespace synod::inline SYNOD_ABI::detail

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/queue_client.ipp"
#endif
