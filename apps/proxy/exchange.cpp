// SPDX-License-Identifier: BSL-1.0
#include "apps/proxy/exchange.hpp"

#include <string_view>
#include <utility>

#include "apps/proxy/gateway.hpp"

namespace synod_proxy {

bool forwarded_request::is_idempotent() const noexcept {
  for (std::string_view const one : {"GET", "HEAD", "PUT", "DELETE", "OPTIONS", "TRACE"}) {
    if (message.method == one) return true;
  }
  return false;
}

exchange::exchange(backends& all, std::shared_ptr<forwarded_request> what)
    : all_(all), what_(std::move(what)) {}

exchange::~exchange() {
  settle(synod::call_outcome::cancelled);
  if (connection_ && is_uploaded() && answer_ && answer_->is_done() && answer_->keep_alive() &&
      connection_->in.unread().empty()) {
    all_.keep(which_, std::move(connection_));
  }
}

void exchange::begin(listener then) {
  then_ = std::move(then);
  new_answer();
  if (what_->attempt_timeout.count() != 0) limit_time();
  connect(1);
}

void exchange::connect(std::size_t nth) {
  began_ = now();
  permit_ = all_.pick(what_->tried);
  if (!has_backend(permit_)) return fail(asio::error::host_unreachable, false);
  which_ = backend_of(permit_);
  place_ = what_->tried.size();
  connection_ = all_.idle_connection(which_);
  if (connection_) return send();
  if (!all_.make_room()) return fail(asio::error::no_descriptors, false);
  connection_ = all_.connect(which_, [this, nth, self = shared_from_this()](error_code wrong) {
    if (!wrong) return send();
    all_.connect_failed(permit_, wrong, began_, nth) ? connect(nth + 1) : fail(wrong, false);
  });
}

void exchange::limit_time() {
  deadline_.emplace(all_.loop, what_->attempt_timeout);
  deadline_->async_wait([weak = weak_from_this()](error_code stopped) {
    auto const self = weak.lock();
    if (stopped || !self || !self->then_) return;
    self->connection_->close();
    self->settle(synod::call_outcome::failure);
    bool const is_over = self->sent_ != 0 || self->is_sending_;
    self->tell(is_over ? synod::call_failure::fatal : synod::call_failure::retryable,
               asio::error::timed_out);
  });
}

void exchange::new_answer() {
  answer_.emplace();
  if (what_->message.method == "HEAD") answer_->skip(true);
  answer_->without_chunks = what_->message.version < 11;
  answer_->connection = connection_option(what_->message.version, what_->wants_keep_alive);
}

// Reads while it writes: a backend may respond before it has read the body.
void exchange::send() {
  error_code wrong;
  sent_ = connection_->socket.write_some(asio::buffer(what_->message.out), wrong);
  if (wrong && wrong != asio::error::would_block) return fail(wrong, false);
  if (!is_uploaded()) send_rest();
  read();
}

void exchange::send_rest() {
  is_sending_ = true;
  // The handler owns only the buffer, so that a stalled upload cannot keep the exchange alive.
  connection_->socket.async_write_some(
      asio::buffer(what_->message.out) + sent_,
      [weak = weak_from_this(), buffer_owner = what_](error_code wrong, std::size_t count) {
        auto const self = weak.lock();
        if (!self || !self->connection_) return;
        self->sent_ += count;
        if (!wrong && !self->is_uploaded()) return self->send_rest();
        self->is_sending_ = false;
        self->upload_deadline_.reset();
        // After any other error, the read yields an early response or fails as well.
        if (is_local_shortage(wrong)) self->fail(wrong, true);
      });
}

// The response is complete, but the request is not. A backend that accepted it gets the rest.
void exchange::finish_upload() {
  if (answer_->status >= 300) return connection_->close();
  upload_deadline_.emplace(all_.loop, what_->upload_timeout);
  upload_deadline_->async_wait([keep_alive = shared_from_this()](error_code) {});
}

error_code exchange::parse() {
  while (true) {
    bool const had_header = answer_->is_header_done();
    error_code const wrong = answer_->read(connection_->in);
    if (wrong || had_header || !answer_->is_header_done()) return wrong;
    prepare_response(*answer_);
    if (answer_->status >= 200) return {};
    what_->on_interim(answer_->out);
    new_answer();
  }
}

void exchange::read() {
  connection_->socket.async_read_some(
      connection_->in.space(), [self = shared_from_this()](error_code wrong, std::size_t count) {
        self->on_read(wrong, count);
      });
}

void exchange::on_read(error_code wrong, std::size_t count) {
  if (!then_) return;  // stopped
  if (wrong == asio::error::eof && answer_->got_some()) {
    answer_->put_eof(wrong);  // which may be how a response ends
  } else if (!wrong) {
    connection_->in.received(count);
    wrong = parse();
  }
  if (wrong) return fail(wrong, true);
  if (!answer_->is_header_done()) return read();
  if (!is_told_ && !answer_->is_done() &&
      answer_->content_length().value_or(held_back + 1) <= held_back) {
    return read();
  }
  bool const is_first = !std::exchange(is_told_, true);
  int const status = answer_->status;
  if (answer_->is_done()) {
    settle(status >= 500 ? synod::call_outcome::failure : synod::call_outcome::success);
    if (is_sending_) finish_upload();
  }
  // Statuses that say that another server may do better.
  bool const is_failure = is_first && what_->is_idempotent() && status >= 502 && status <= 504;
  tell(is_failure ? std::optional{synod::call_failure::retryable} : std::nullopt, {});
}

void exchange::read_on(listener then) {
  then_ = std::move(then);
  read();
}

void exchange::stop(error_code why) {
  then_ = nullptr;
  // Who was asked first and is overtaken by a copy is slow, or hangs. If that said nothing, second
  // copies would hide a frozen backend, which then looks idle and gets ever more.
  bool const is_overtaken = what_->tried.size() > place_;
  settle(why == asio::error::timed_out || is_overtaken ? synod::call_outcome::failure
                                                       : synod::call_outcome::cancelled);
  if (connection_) connection_->close();
}

void exchange::fail(error_code why, bool reached_backend) {
  if (!then_) return;
  settle(is_local_shortage(why) ? synod::call_outcome::cancelled : synod::call_outcome::failure);
  connection_.reset();
  bool const may_repeat = !reached_backend || what_->is_idempotent();
  tell(may_repeat ? synod::call_failure::retryable : synod::call_failure::fatal, why);
}

void exchange::tell(std::optional<synod::call_failure> failure, error_code why) {
  deadline_.reset();
  std::exchange(then_, nullptr)(shared_from_this(), failure, why);
}

void exchange::settle(synod::call_outcome how) {
  if (has_backend(permit_)) all_.finished(permit_, how, began_);
}

}  // namespace synod_proxy
