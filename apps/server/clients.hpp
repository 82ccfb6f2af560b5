// SPDX-License-Identifier: BSL-1.0
// All clients of a server: who may connect, how much memory they may take together, and what they
// ask.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "apps/daemon/client_access.hpp"
#include "apps/daemon/listening.hpp"
#include "apps/server/connection.hpp"
#include "apps/server/log.hpp"
#include "apps/server/node.hpp"
#include "apps/server/users.hpp"
#include "synod/wire/detail/byte_buffer.hpp"
#include "synod/wire/detail/encryption.hpp"

namespace synod_server {

using synod_daemon::acceptor_list;
using synod_daemon::listen_for_clients;

/// What has happened since the start, for INFO.
struct client_counts {
  std::uint64_t accepted = 0;
  std::uint64_t rejected = 0;  ///< beyond max_clients
  std::uint64_t commands = 0;
  std::uint64_t protocol_errors = 0;
  std::uint64_t evicted = 0;     ///< to make room for others
  std::uint64_t unanswered = 0;  ///< ended as UNKNOWN
};

/// Everything happens in the loop of the service.
class clients final : private synod::adapters::loop_caller {
 public:
  /// `tls` outlives the clients; none: they are plain.
  /// `who`: outlives them too; none: everybody may ask.
  clients(boost::asio::io_context& loop, client_limits const& limits, event_log& out,
          synod::adapters::encryption* tls = nullptr, users* who = nullptr,
          synod_daemon::client_access access = {});

  /// Begins to take connections. When the service has stopped, what
  /// is left is answered, all connections end, and `ended` is called, with the reason where it has
  /// stopped by itself.
  void serve(acceptor_list acceptors, node behind,
             std::function<void(synod::service_error const*)> ended);
  /// Takes no more connections and requests, and stops the service when all is answered and
  /// another node leads, at the latest after `longest`.
  void drain(std::chrono::milliseconds longest);

  void close_all();

  // For the connections.
  client_limits const& limits() const noexcept { return limits_; }
  node const& behind() const noexcept { return node_; }
  event_log& out() noexcept { return out_; }
  bool is_draining() const noexcept { return draining_; }
  /// Whether the loop has just stalled for longer than the request timeout.
  bool was_suspended() noexcept;
  void execute(connection& from, std::vector<std::string_view> const& words);
  /// Checks a password, and remembers who asks. Gives the error for the client; empty: none.
  std::string log_in(connection& which, std::string_view name, std::string_view password);
  /// Whether a password is still wanted.
  bool is_stranger(connection const& which) const noexcept {
    return users_ != nullptr && which.user.empty();
  }
  /// It is to be pumped, in the next `turn`.
  void mark(connection& which);
  void turn() { node_->turn(); }
  /// Runs a turn after all ready sockets were read, so that their commands share a message and a
  /// sync.
  void schedule_turn() { node_->wake(); }
  void remember(connection& which);
  /// Whether a connection may take so many bytes more. Where all have too much together, those
  /// that hold most are ended first, this one too.
  bool has_room(connection& asks, std::size_t more);
  void forget(connection& which);
  std::unique_ptr<request> take_request();
  void give_back(std::unique_ptr<request> used);
  synod::ticket ticket_of(connection const& which, std::uint64_t number) const noexcept;
  void count_protocol_error(connection const& which, std::string_view problem);
  client_counts& counts() noexcept { return counts_; }

  template <class Do>
  void for_each(Do&& act) const {
    for (seat const& each : seats_) {
      if (each.who) act(*each.who);
    }
  }
  clock::time_point started() const noexcept { return started_; }
  std::size_t connected() const noexcept { return connected_; }
  std::size_t memory() const noexcept { return memory_; }
  std::vector<std::string_view>& words() noexcept { return words_; }
  /// What was said by bytes of TLS, of one connection at a time.
  synod::adapters::byte_buffer& unsealed() noexcept { return unsealed_; }

 private:
  void on_reply(synod::ticket id, synod::call_status status,
                std::span<std::byte const> answer) noexcept override;
  void on_turn() noexcept override;
  void on_end(synod::service_error const* failed) noexcept override;

  void accept(std::size_t index);
  void admit(boost::asio::ip::tcp::socket socket);
  void sweep();
  void close_if_withdrawn(connection& which);
  /// Returns the error, if any.
  std::string authorize(connection const& from, argument_list words);
  bool is_drained() const;

  struct seat {
    std::shared_ptr<connection> who;
    std::uint64_t next_number = 0;
  };

  client_limits limits_;
  std::uint64_t own_quota_ = limits_.batch.quota_bytes;
  event_log& out_;
  synod::adapters::encryption* tls_;
  users* users_;
  synod_daemon::client_access access_;
  node node_;
  acceptor_list acceptors_;
  std::vector<std::size_t> paused_;  // acceptors that wait for the next sweep
  boost::asio::steady_timer sweeper_;
  std::vector<seat> seats_;
  std::vector<std::uint32_t> free_seats_;
  std::vector<std::shared_ptr<connection>> dirty_;
  std::vector<std::shared_ptr<connection>> pumping_;
  std::vector<std::unique_ptr<request>> spare_;
  std::vector<std::string_view> words_;
  synod::adapters::byte_buffer unsealed_;
  client_counts counts_;
  std::uint64_t next_id_ = 1;
  std::size_t connected_ = 0;
  std::size_t memory_ = 0;
  clock::time_point started_ = clock::now();
  clock::time_point last_active_ = started_;
  clock::time_point recovering_until_{};
  repeated_event rejected_said_;
  repeated_event protocol_said_;
  repeated_event password_said_;
  repeated_event evicted_said_;
  repeated_event accept_said_;
  bool draining_ = false;
  std::optional<clock::time_point> drain_until_;
  std::function<void(synod::service_error const*)> ended_;
};

}  // namespace synod_server
