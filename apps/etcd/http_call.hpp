// SPDX-License-Identifier: BSL-1.0
// One request and its response, on either HTTP version.
#pragma once

#include <array>
#include <boost/intrusive/list_hook.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "apps/etcd/framing.hpp"
#include "apps/etcd/router.hpp"
#include "apps/etcd/rpc.hpp"
#include "apps/etcd/write_window.hpp"

namespace synod_etcd {

class http_call;
class http_session;
using transport_time = std::chrono::steady_clock::time_point;
using call_timeouts = std::multimap<transport_time, http_call*>;

/// What the calls of a connection queue for.
enum class gate_kind : std::uint8_t {
  upload,         ///< to receive the rest of a large request
  retry,          ///< to execute again after `retry_when_writable`
  write,          ///< for room in the `write_window`
  execution,      ///< held until the handler is done, so resetting a stream gains a client nothing
  stream_output,  ///< for other streams to send their backlog
};
inline constexpr std::array all_gates{gate_kind::upload, gate_kind::retry, gate_kind::write,
                                      gate_kind::execution, gate_kind::stream_output};

class http_call final : public rpc,
                        public std::enable_shared_from_this<http_call>,
                        public boost::intrusive::list_base_hook<
                            boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
 public:
  http_call(http_session& session, request_head const& head);
  ~http_call() override;

  void write(message const& response) override;
  void write_encoded(byte_buffer response) override;
  void finish(rpc_status status) override;
  bool is_open() const override { return is_open_; }
  void on_close(std::function<void()> then) override { on_close_ = std::move(then); }
  bool is_writable() const override;
  void retry_when_writable() override;
  void mark_read_only() override;
  void pause_requests(bool paused) override;
  std::optional<transport_time> deadline() const override { return deadline_; }
  void const* connection() const override { return session_; }
  bool requires_leader() const override { return requires_leader_; }

  // For the session.
  void start();
  void receive(std::string_view bytes);
  void end_input();
  /// Invokes the handler, then reports to the session.
  void run();
  void admit(gate_kind kind);
  void expire();
  /// Like `finish`, while the handler may still be working.
  void close(rpc_status status);
  /// Closes the call and discards its output.
  void abort();
  void detach();
  void consume_output(std::size_t count);

  bool is_stream() const;
  bool may_wait() const {
    return route_.to_method != nullptr && route_.to_method->served->may_wait;
  }
  bool is_grpc() const override { return route_.format == call_format::grpc; }
  bool is_aborted() const { return is_aborted_; }
  bool wants_input() const { return !is_holding_request_ || !is_open_; }
  bool may_upload() const { return holds(gate_kind::upload); }
  std::size_t max_body_bytes() const;
  /// Whether the response's header is known.
  bool has_response() const { return !is_open_ || (is_stream() && has_written_); }
  std::string_view output() const { return buffered_text(output_); }
  rpc_status const& status() const { return status_; }
  unsigned http_status() const { return http_status_; }
  std::string_view content_type() const;

  std::int32_t stream_id = 0;

 private:
  void run_page();
  void run_unary();
  void run_stream();
  bool deliver_next();
  void deliver(std::size_t size);
  frame next_frame();
  bool has_partial_request() const;
  bool accept(rpc_status status);
  bool check_preconditions();
  bool reserve(std::size_t size);
  void append_json(std::string_view stream_prefix, std::string_view json);
  bool stream_has_room() const;

  bool holds(gate_kind kind) const { return held_[static_cast<std::size_t>(kind)]; }
  bool acquire(gate_kind kind);
  void enqueue(gate_kind kind);
  void release(gate_kind kind);
  void leave_queue();
  void schedule();
  void update_timeout();
  void update_usage();

  struct usage {
    std::size_t memory = 0;
    std::size_t request = 0;
    std::size_t backlog = 0;
  };

  http_session* session_;  // null once the connection is gone; the call is then aborted
  route route_;
  std::shared_ptr<stream_handler> handler_;
  std::function<void()> on_close_;
  transport_time started_;
  byte_buffer input_;
  byte_buffer output_;
  json_splitter splitter_;
  rpc_status status_;
  std::string page_type_;
  unsigned http_status_ = 200;
  usage counted_;
  std::optional<transport_time> deadline_;
  std::optional<call_timeouts::iterator> timeout_;
  std::optional<gate_kind> queued_at_;
  std::list<http_call*>::iterator queue_position_;
  std::array<bool, all_gates.size()> held_{};
  std::optional<write_window::slot> write_slot_;
  bool requires_leader_;
  bool uses_chunks_;
  bool is_open_ = true;
  bool is_aborted_ = false;
  bool is_scheduled_ = false;
  bool is_dispatched_ = false;
  bool is_retry_ = false;
  bool is_paused_ = false;
  bool is_holding_request_ = false;
  bool has_input_ended_ = false;
  bool has_reported_end_ = false;
  bool has_written_ = false;
  bool owes_writable_ = false;
};

}  // namespace synod_etcd
