// SPDX-License-Identifier: BSL-1.0
// One connection without its socket or clock: bytes in, bytes out.
#pragma once

#include <array>
#include <boost/intrusive/list.hpp>
#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "apps/etcd/access.hpp"
#include "apps/etcd/http_call.hpp"
#include "apps/etcd/transport_limits.hpp"
#include "synod/base/chrono.hpp"

namespace synod_etcd {

/// Shared by all sessions, which it outlives.
struct transport_context {
  transport_context(routes served, transport_limits const& chosen)
      : paths(std::move(served)), limits(chosen) {}

  /// Closes the calls whose time has run out.
  void expire_calls();

  router paths;
  transport_limits limits;
  request_rules rules;
  transport_counters counters;
  transport_time now;
  transport_time::duration backlog_read_time{};  ///< of all connections, in this turn
  call_timeouts timeouts;
  bool has_leader = true;
  /// Whether a session may add a large response. May abort other sessions.
  std::function<bool(http_session const&, std::size_t)> make_room;
};

/// Schedules a connection's calls and accounts for their memory. Subclasses speak HTTP.
/// Handlers are invoked and released only by `run` and the destructor.
class http_session {
 public:
  /// `wake` requests a later call of `run` and `produce`.
  http_session(transport_context& context, std::function<void()> wake);
  http_session(http_session const&) = delete;
  http_session& operator=(http_session const&) = delete;
  virtual ~http_session();

  virtual void receive(std::string_view bytes) = 0;
  virtual void end_input() = 0;
  virtual bool wants_input() const = 0;
  /// Appends output until `out` holds about `limit` bytes.
  virtual void produce(byte_buffer& out, std::size_t limit) = 0;
  /// Whether all output has been produced, and the connection is to be closed.
  virtual bool is_finished() const = 0;

  void run();
  void drain();
  void close_leader_streams();
  /// Call it periodically too: a stalled `write_window` opens as time passes.
  void wake_if_waiting();
  /// Frees the buffers of all calls. Only destruction may follow.
  void abort();

  std::size_t memory() const { return call_memory_ + protocol_memory_; }
  std::size_t waiting_writes() { return at(gate_kind::write).waiting.size(); }
  bool has_calls() const { return !calls_.empty(); }
  bool has_backlog() const { return unary_backlog_ + stream_backlog_ != 0; }
  /// When a call last received or sent anything.
  transport_time last_progress() const { return last_progress_; }
  /// Since when a preface or header has been incomplete.
  std::optional<transport_time> incomplete_since() const { return incomplete_since_; }
  /// How the client violated the protocol, if it did.
  std::string const& violation() const { return violation_; }

  client_info client;

 protected:
  /// The call may have output, have been aborted, or want input.
  virtual void on_call_changed(http_call& call) = 0;
  virtual void reject_new_calls() = 0;

  std::shared_ptr<http_call> start_call(request_head const& head);
  void set_protocol_memory(std::size_t bytes);

  transport_context& context_;
  std::function<void()> wake_;
  std::optional<transport_time> incomplete_since_;
  std::string violation_;

 private:
  friend class http_call;

  struct gate {
    std::size_t holders = 0;
    std::list<http_call*> waiting;
  };
  gate& at(gate_kind kind) { return gates_[static_cast<std::size_t>(kind)]; }
  bool admits(gate_kind kind);
  std::size_t usual_backlog() const { return context_.limits.max_memory_bytes / 128; }
  bool has_room_for_unary() const { return unary_backlog_ <= usual_backlog(); }
  void admit_waiting(gate_kind kind);
  void reject_late_writes();
  synod::instant now() const { return synod::from_chrono(context_.now); }

  // Includes the closed calls that a handler still holds.
  boost::intrusive::list<http_call, boost::intrusive::constant_time_size<false>> calls_;
  std::vector<std::shared_ptr<http_call>> scheduled_;
  std::vector<std::shared_ptr<http_call>> running_;
  std::array<gate, all_gates.size()> gates_;
  write_window writes_;
  std::size_t call_memory_ = 0;
  std::size_t protocol_memory_ = 0;
  std::size_t request_bytes_ = 0;
  std::size_t unary_backlog_ = 0;
  std::size_t stream_backlog_ = 0;
  transport_time last_progress_;
};

std::unique_ptr<http_session> make_http1_session(transport_context&, std::function<void()> wake);
std::unique_ptr<http_session> make_http2_session(transport_context&, std::function<void()> wake);

}  // namespace synod_etcd
