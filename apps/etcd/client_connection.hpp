// SPDX-License-Identifier: BSL-1.0
// Moves bytes between a socket, TLS and a session.
#pragma once

#include <algorithm>
#include <boost/asio/ip/tcp.hpp>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "apps/etcd/http_session.hpp"
#include "synod/runtime/asio/handshake_service.hpp"
#include "synod/wire/detail/encryption.hpp"

namespace synod_etcd {

class client_connection;

class connection_owner {
 public:
  /// Requests a later call of `pump`.
  virtual void schedule(std::shared_ptr<client_connection> which) = 0;
  virtual void enforce_memory_limit() = 0;
  virtual void warn(std::string_view topic, std::string const& text) = 0;

 protected:
  ~connection_owner() = default;
};

class client_connection : public std::enable_shared_from_this<client_connection> {
 public:
  client_connection(connection_owner& owner, transport_context& context,
                    boost::asio::ip::tcp::socket socket, std::string name,
                    std::unique_ptr<synod::adapters::encrypted_stream> tls);

  /// Runs the session, writes once and continues reading. After `close`, releases the session.
  void pump();
  /// Applies the timeouts.
  void sweep();
  void drain();
  /// Invokes no handler. After the next `pump`, the owner and the context are no longer used.
  void close();
  void evict(std::string_view why);

  bool is_open() const { return socket_.is_open(); }
  bool is_drained() const;
  /// Whether its calls have made no progress for a second.
  bool is_stalled() const;
  /// Whether it has had no call for a second.
  bool is_idle() const {
    return is_open() && (!session_ || !session_->has_calls()) && is_stalled();
  }
  transport_time last_progress() const {
    return session_ ? std::max(session_->last_progress(), phase_start_) : phase_start_;
  }
  std::size_t memory() const { return counted_ + (session_ ? session_->memory() : 0); }
  /// Null until the protocol is known, and after the last response.
  http_session* session() const { return session_.get(); }

 private:
  void schedule();
  bool wants_input();
  boost::asio::mutable_buffer input_buffer();
  void read();
  void on_read(boost::system::error_code failed, std::size_t count);
  void await_handshake_turn(std::size_t count);
  void receive(std::size_t count);
  void decrypt(std::string_view bytes);
  void deliver(std::string_view bytes);
  void end_input();
  void fill_output();
  void write();
  void begin_closing();
  void linger();
  void report_violation(std::string const& what);
  void count_memory();
  byte_buffer& unsent() { return tls_ ? tls_->to_send : output_; }

  connection_owner& owner_;
  transport_context& context_;
  boost::asio::ip::tcp::socket socket_;
  std::string name_;
  std::unique_ptr<synod::adapters::encrypted_stream> tls_;
  std::unique_ptr<http_session> session_;
  std::string first_bytes_;
  byte_buffer input_;
  byte_buffer output_;
  std::size_t read_size_ = 0;
  std::size_t counted_ = 0;
  transport_time phase_start_;  // of the handshake, or of closing
  synod::runtime::handshake_turn handshake_;
  bool is_scheduled_ = false;
  bool is_reading_ = false;
  bool is_blocked_ = false;
  bool has_input_ended_ = false;
  bool is_closing_ = false;
  bool is_lingering_ = false;
};

}  // namespace synod_etcd
