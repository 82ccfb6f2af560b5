// SPDX-License-Identifier: BSL-1.0
// The proxy: clients in front, backends behind, and the policies in between.
#pragma once

#include <array>
#include <boost/asio/steady_timer.hpp>
#include <boost/intrusive/list.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "apps/proxy/backend_names.hpp"
#include "apps/proxy/backends.hpp"
#include "apps/proxy/options.hpp"
#include "apps/proxy/socket.hpp"
#include "synod/adapters/asio/async_call.hpp"
#include "synod/resilience.hpp"

namespace synod_proxy {

/// Counts the retries that it does not pay for: their clients get errors.
struct counted_budget : synod::retry_budget {
  bool try_withdraw(synod::instant now) noexcept {
    bool const pays = retry_budget::try_withdraw(now);
    denied += pays ? 0 : 1;
    return pays;
  }
  std::uint64_t denied = 0;
};

/// What all calls share. It must outlive the loop.
struct shared_policies {
  explicit shared_policies(proxy_options const& options);

  synod::retry_policy retry;
  synod::retry_policy patient_retry;  ///< of what may not be executed twice: gives no attempt up
  synod::hedging_policy hedging;
  synod::hedging_policy no_copies;
  counted_budget budget;
  synod::bulkhead room;
};

/// What the proxy has told its clients.
struct counters {
  std::uint64_t requests = 0;                ///< over TCP: connections
  std::uint64_t retries = 0;                 ///< second copies among them
  std::array<std::uint64_t, 6> responses{};  ///< by the first digit of the status
  std::uint64_t refused = 0;                 ///< beyond a limit
  std::uint64_t timed_out = 0;
  std::uint64_t failed = 0;  ///< no backend gave an answer
  synod::latency_histogram latencies;
};

/// One client. Lives as long as an operation of it is under way.
class client : public boost::intrusive::list_base_hook<
                   boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
 public:
  client(std::uint32_t& count, std::uint32_t& sockets) : count_(count), sockets_(sockets) {
    ++count_;
    ++sockets_;
  }
  client(client const&) = delete;
  client& operator=(client const&) = delete;

  /// Every 100 ms: ends it, if the client has been silent for too long, or the proxy stops.
  virtual void tick(synod::instant now) = 0;

 protected:
  ~client() {
    --count_;
    --sockets_;
  }

 private:
  std::uint32_t& count_;
  std::uint32_t& sockets_;
};

/// The loop must be idle before it ends: run it after `stop`.
class proxy {
 public:
  /// Listens; throws where it cannot, and where a backend has an unknown name or is the proxy.
  proxy(asio::io_context& loop, proxy_options const& options, shared_policies& policies);

  /// Takes no more clients. Those that wait for nothing end now, others with their response.
  void stop();
  bool is_stopping() const noexcept { return is_stopping_; }
  std::uint16_t port() const;
  backend_names& names() noexcept { return names_; }

  proxy_options const options;
  shared_policies& policies;
  backends behind;
  counters told;
  std::uint32_t clients = 0;  ///< that are connected

  /// A call through all policies. Where it may not be executed twice, there are no copies, and no
  /// attempt is given up for another one; what certainly did nothing is tried again all the same.
  template <class Result, class Operation, class Handler>
  void call(bool may_repeat, Operation operation, Handler handler) {
    ++told.requests;
    synod::adapters::async_call<Result>(
        behind.loop,
        synod::resilient(behind.random(), may_repeat ? policies.retry : policies.patient_retry,
                         may_repeat ? policies.hedging : policies.no_copies, policies.budget,
                         policies.room),
        {.timeout = synod::milliseconds(options.timeout_ms)},
        [this, operation](synod::adapters::call_attempt attempt, auto done) {
          if (attempt.number > 1) ++told.retries;
          return operation(done);
        },
        std::move(handler));
  }
  void add(client& one) { clients_.push_back(one); }

 private:
  void await_client(std::size_t listener);
  void accept(std::size_t listener);
  void tick();

  bool is_stopping_ = false;
  std::vector<tcp_acceptor> listeners_;
  std::vector<std::size_t> paused_;  // listeners that the next tick resumes
  backend_names names_;
  asio::steady_timer timer_;
  boost::intrusive::list<client, boost::intrusive::constant_time_size<false>> clients_;
};

/// Listens on every local address of the host; throws if that fails.
std::vector<tcp_acceptor> listen_on(asio::io_context& loop, peer_address const& where);

void serve_http(proxy& all, tcp_socket socket);
void serve_tcp(proxy& all, tcp_socket socket);

}  // namespace synod_proxy
