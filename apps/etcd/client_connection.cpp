// SPDX-License-Identifier: BSL-1.0
#include "apps/etcd/client_connection.hpp"

#include <algorithm>
#include <chrono>
#include <span>
#include <utility>

namespace synod_etcd {

namespace {

constexpr std::size_t min_socket_read = 4 << 10;
constexpr std::size_t max_socket_read = 128 << 10;
constexpr std::chrono::milliseconds max_backlog_read_time{25};
constexpr std::size_t max_socket_write = 256 << 10;
constexpr std::size_t kept_output_bytes = 32 << 10;
constexpr std::size_t tls_state_bytes = 24 << 10;  // an estimate

}  // namespace

client_connection::client_connection(connection_owner& owner, transport_context& context,
                                     boost::asio::ip::tcp::socket socket, std::string name,
                                     std::unique_ptr<synod::adapters::encrypted_stream> tls)
    : owner_(owner),
      context_(context),
      socket_(std::move(socket)),
      name_(std::move(name)),
      tls_(std::move(tls)),
      read_size_(min_socket_read),
      phase_start_(context.now) {}

void client_connection::schedule() {
  if (!std::exchange(is_scheduled_, true)) owner_.schedule(shared_from_this());
}

void client_connection::pump() {
  is_scheduled_ = false;
  if (is_open() && session_) session_->run();
  if (is_open() && session_) fill_output();
  if (is_open()) write();
  if (is_open() && is_closing_ && unsent().empty()) linger();
  if (!is_open()) return session_.reset();
  read();
  count_memory();
}

// --- reading ---

bool client_connection::wants_input() {
  return !has_input_ended_ && (!session_ || session_->wants_input()) &&
         unsent().size() <= 4 * max_socket_write;  // TLS responds to some records by itself
}

boost::asio::mutable_buffer client_connection::input_buffer() {
  if (input_.capacity() != read_size_) input_.release();
  return {input_.room(read_size_).data(), read_size_};
}

void client_connection::read() {
  if (is_reading_ || !wants_input()) return;
  is_reading_ = true;
  socket_.async_read_some(input_buffer(), [self = shared_from_this()](
                                              boost::system::error_code failed, std::size_t count) {
    if (self->is_open()) self->on_read(failed, count);
  });
}

void client_connection::on_read(boost::system::error_code failed, std::size_t count) {
  context_.now = std::chrono::steady_clock::now();
  if (!failed && tls_ && !tls_->is_open() && !is_closing_) return await_handshake_turn(count);
  is_reading_ = false;
  schedule();
  // A backlog of writes must not stay in the socket: keep-alives and window updates are behind it.
  while (!failed) {
    receive(count);
    if (!is_open() || !session_ || session_->waiting_writes() == 0 || !wants_input()) return;
    transport_time const now = std::chrono::steady_clock::now();
    context_.backlog_read_time += now - std::exchange(context_.now, now);
    if (context_.backlog_read_time >= max_backlog_read_time) return;
    count = socket_.read_some(input_buffer(), failed);
  }
  if (failed == boost::asio::error::would_block) return;
  failed == boost::asio::error::eof ? end_input() : close();
}

void client_connection::await_handshake_turn(std::size_t count) {
  handshake_.wait(socket_, input_.room(0).first(count),
                  [this, count, since = context_.now, self = shared_from_this()](bool is_wanted) {
                    if (!is_wanted) return close();
                    is_reading_ = false;
                    context_.now = std::chrono::steady_clock::now();
                    phase_start_ += context_.now - since;
                    schedule();
                    receive(count);
                  });
}

void client_connection::receive(std::size_t count) {
  context_.counters.received_bytes += count;
  std::string_view const bytes{reinterpret_cast<char const*>(input_.room(0).data()), count};
  if (count == read_size_) read_size_ = std::min(4 * read_size_, max_socket_read);
  if (count < read_size_ / 16) read_size_ = std::max(read_size_ / 2, min_socket_read);
  if (is_closing_) return;
  tls_ ? decrypt(bytes) : deliver(bytes);
  if (session_) session_->run();
  owner_.enforce_memory_limit();
}

void client_connection::decrypt(std::string_view bytes) {
  byte_buffer plain;
  auto const problem = tls_->receive(std::as_bytes(std::span{bytes}), plain);
  if (!problem) return deliver(buffered_text(plain));
  if (!tls_->is_open()) report_violation(*problem);
  begin_closing();  // only an alert may still be sent
}

void client_connection::deliver(std::string_view bytes) {
  if (session_) return session_->receive(bytes);
  constexpr std::string_view http2_start = "PRI ";
  first_bytes_ += bytes;
  if (http2_start.starts_with(first_bytes_)) return;
  auto const make = first_bytes_.starts_with(http2_start) ? make_http2_session : make_http1_session;
  session_ = make(context_, [this] { schedule(); });
  session_->client = {{tls_ ? tls_->peer_names() : std::vector<std::string>{}, name_},
                      tls_ != nullptr};
  session_->receive(std::exchange(first_bytes_, {}));
}

void client_connection::end_input() {
  has_input_ended_ = true;
  session_ ? session_->end_input() : begin_closing();
}

// --- writing ---

void client_connection::fill_output() {
  std::size_t const limit = unsent().empty() ? max_socket_write : 0;
  session_->produce(output_, limit);
  if (!is_blocked_ && output_.size() >= limit) schedule();  // the session may have more
  if (tls_ && !output_.empty()) {
    tls_->send(output_.bytes());
    output_.clear();
  }
  if (!session_->is_finished()) return;
  if (!session_->violation().empty()) report_violation(session_->violation());
  if (tls_) tls_->end();
  begin_closing();
}

void client_connection::write() {
  byte_buffer& bytes = unsent();
  if (is_blocked_ || bytes.empty()) return;
  boost::system::error_code failed;
  std::size_t const count =
      socket_.write_some(boost::asio::buffer(bytes.bytes().data(), bytes.size()), failed);
  if (failed && failed != boost::asio::error::would_block) return close();
  context_.counters.sent_bytes += count;
  bytes.drop_front(count);
  if (bytes.empty()) return;
  is_blocked_ = true;
  socket_.async_wait(boost::asio::socket_base::wait_write,
                     [self = shared_from_this()](boost::system::error_code) {
                       self->is_blocked_ = false;
                       if (self->is_open()) self->schedule();
                     });
}

// --- closing ---

void client_connection::drain() {
  if (!is_open()) return;
  session_ ? session_->drain() : begin_closing();
  schedule();
}

bool client_connection::is_drained() const {
  if (!is_open() || is_lingering_) return true;
  return is_stalled() && (is_blocked_ || (session_ && session_->has_backlog()));
}

bool client_connection::is_stalled() const {
  return context_.now - last_progress() >= std::chrono::seconds{1};
}

void client_connection::begin_closing() {
  if (!std::exchange(is_closing_, true)) phase_start_ = context_.now;
  session_.reset();
}

// Closing with unread input would reset the connection, and the client could lose the response.
void client_connection::linger() {
  if (has_input_ended_) return close();
  if (std::exchange(is_lingering_, true)) return;
  boost::system::error_code ignored;
  socket_.shutdown(boost::asio::socket_base::shutdown_send, ignored);
}

void client_connection::close() {
  if (!is_open()) return;
  boost::system::error_code ignored;
  socket_.close(ignored);
  if (session_) session_->abort();
  output_.release();
  unsent().release();
  context_.counters.memory_bytes -= std::exchange(counted_, 0);
  schedule();
}

void client_connection::evict(std::string_view why) {
  ++context_.counters.evicted;
  owner_.warn("evicted", ("client " + name_ + " disconnected: ").append(why));
  close();
}

void client_connection::report_violation(std::string const& what) {
  ++context_.counters.protocol_errors;
  owner_.warn("protocol", "client " + name_ + " rejected: " + what);
}

void client_connection::sweep() {
  if (!is_open() || handshake_.is_waiting()) return;
  if (auto const why = tls_ ? tls_->lost_trust() : std::nullopt) {
    owner_.warn("untrusted", "client " + name_ + " disconnected: " + *why);
    return close();
  }
  if (session_) session_->wake_if_waiting();
  transport_time const since =
      session_ ? session_->incomplete_since().value_or(context_.now) : phase_start_;
  if (context_.now - since <= context_.limits.client_timeout) return;
  is_closing_ ? close() : evict("no complete request within --client-timeout-ms");
}

void client_connection::count_memory() {
  for (byte_buffer* const each : {&output_, &unsent()}) {
    if (!is_scheduled_ && each->empty() && each->capacity() > kept_output_bytes) each->release();
  }
  std::size_t const bytes = input_.capacity() + output_.capacity() +
                            (tls_ ? tls_state_bytes + tls_->to_send.capacity() : 0);
  context_.counters.memory_bytes += bytes - std::exchange(counted_, bytes);
}

}  // namespace synod_etcd
