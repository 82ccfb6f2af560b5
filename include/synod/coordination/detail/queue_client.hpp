// SPDX-License-Identifier: BSL-1.0
// What the handles of one `queue` share: a channel, and a lease that is obtained on demand.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "synod/base/abi.hpp"
#include "synod/base/detail/linkage.hpp"
#include "synod/coordination/queue_machine.hpp"
#include "synod/service/detail/enrollment.hpp"

namespace synod::inline SYNOD_ABI::detail {

class queue_client : public std::enable_shared_from_this<queue_client> {
 public:
  using batch = std::vector<coordination::message>;

  template <class Machine>
  queue_client(replicated<Machine> const& machine, duration ttl, std::optional<lease> given)
      : to_(machine),
        leases_(given ? nullptr : detail::leases_on(machine)),
        ttl_(ttl),
        lease_(std::move(given)) {}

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
    } else {
      to_.send(call, options, std::move(then));
    }
  }

  SYNOD_LAZY void attempt(receiving_ptr const& op);
  SYNOD_LAZY void attempt_later(receiving_ptr const& op);
  SYNOD_LAZY void on_granted(receiving_ptr const& op, reply<lease> const& granted);
  SYNOD_LAZY void on_received(receiving_ptr const& op, reply<batch> got);
  /// A command whose session was lost times out before the deadline.
  SYNOD_LAZY void on_failure(receiving_ptr const& op, call_status why);

  channel<coordination::queue_machine> const to_;
  std::shared_ptr<lease_backend const> const leases_;  // null if the user supplied the lease
  duration const ttl_;
  std::mutex mutex_;
  std::optional<lease> lease_;
  bool is_granting_ = false;
};

}  // namespace synod::inline SYNOD_ABI::detail

#if !defined(SYNOD_SEPARATE_COMPILATION)
#include "synod/coordination/detail/queue_client.ipp"
#endif
