// SPDX-License-Identifier: BSL-1.0
#include "apps/server/connection.hpp"

#include <poll.h>

#include <algorithm>
#include <cstring>
#include <limits>
#include <span>
#include <tuple>

#include "apps/server/call_errors.hpp"
#include "apps/server/clients.hpp"
#include "apps/server/long_responses.hpp"
#include "apps/server/node_commands.hpp"
#include "synod/base/chrono.hpp"
#include "synod/base/detail/contract.hpp"
#include "synod/base/detail/protocol_version.hpp"
#include "synod/runtime/node/admission.hpp"

namespace synod_server {

namespace {

namespace asio = boost::asio;
using error_code = boost::system::error_code;

constexpr std::size_t first_buffer = 512;
constexpr std::size_t usual_buffer = 16 << 10;  // what an idle connection may keep
constexpr std::size_t longest_read = 64 << 10;  // at once, beyond which it is another's turn
constexpr std::chrono::seconds linger_time{2};
constexpr std::chrono::seconds longest_handshake{10};
constexpr std::uint32_t values_in_log = 16;  // commands under way that may reply a whole value

}  // namespace

connection::connection(clients& all, asio::ip::tcp::socket socket, std::uint32_t place,
                       std::uint64_t id, std::uint64_t first_number, std::string from,
                       std::unique_ptr<synod::adapters::encrypted_stream> tls)
    : all_(all),
      socket_(std::move(socket)),
      tls_(std::move(tls)),
      id_(id),
      order_(all.behind()->new_order()),
      first_(first_number),
      place_(place),
      from_(std::move(from)),
      in_(first_buffer),
      reader_(all.limits().resp) {}

void connection::start() {
  error_code ignored;
  socket_.set_option(asio::ip::tcp::no_delay{true}, ignored);
  socket_.non_blocking(true, ignored);
  read_on();
}

request& connection::new_request() {
  std::unique_ptr<request>& made = slots_.extend();
  made = all_.take_request();
  made->due = parsed_at_ + all_.limits().request_timeout;
  made->protocol = protocol_;
  return *made;
}

// --- requests ---

bool connection::may_parse() const noexcept {
  return !closing_ && !dropped_ && !all_.is_draining() && !transaction.awaits_watch() &&
         slots_.size() < all_.limits().max_outstanding &&
         (room() != 0 || transaction.is_collecting());  // clients read only after EXEC
}

// Bytes that may still wait to be sent.
std::size_t connection::room() const noexcept {
  std::size_t const waits = out_.size() - sent_ + held_;
  std::size_t const most = all_.limits().max_unsent_bytes;
  return waits < most ? most - waits : 0;
}

// Whether one more answer with a value would probably find room; the first always does, once what
// was said before has been sent. An answer of the log cannot be thrown away.
bool connection::has_room_for_value(bool in_log) const noexcept {
  if (values_ == 0 && sent_ == out_.size()) return true;
  return room() / expected_ > values_ && (!in_log || values_ < values_in_log);
}

// A request comes back from the service.
void connection::lands(request const& r) noexcept {
  bool const in_log = r.what.how != synod::delivery::question;
  --(in_log ? told_ : asked_);
  if (in_log) in_log_ -= r.what.command.size();
  if (r.what.replies_value) --values_;
}

void connection::parse() {
  if (head_ != tail_) parsed_at_ = clock::now();
  while (may_parse() && head_ != tail_) {
    switch (reader_.read(unread())) {
      case resp_reader::status::incomplete: return;
      case resp_reader::status::malformed:
        all_.count_protocol_error(*this, reader_.problem());
        reply([&](reply_writer& r) { r.error("ERR " + reader_.problem()); });
        closing_ = true;
        return;
      case resp_reader::status::complete: {
        std::vector<std::string_view>& words = all_.words();
        reader_.arguments(unread(), words);
        std::size_t const before = slots_.size();
        if (!words.empty()) all_.execute(*this, words);
        if (slots_.size() != before) held_ += slots_.back()->what.bytes();
        head_ += reader_.consumed();
        reader_.next();
        if (reject_until_ != clock::time_point{}) {
          reject_before_ = std::max(reject_before_, next_number());
          if (!has_backlog() || parsed_at_ >= reject_until_) reject_until_ = {};
        }
        break;
      }
    }
  }
}

// The service keeps the order. Here it is bounded what one connection has under way, and what its
// replies may take.
void connection::issue() {
  using synod::delivery;
  if (issued_ == slots_.size()) return;
  auto const now = clock::now();
  for (; issued_ < slots_.size(); ++issued_) {
    request& r = *slots_[issued_];
    if (r.stands == request::state::done || r.stands == request::state::awaits_apply) continue;
    if (r.stands == request::state::queued && first_ + issued_ < reject_before_) {
      finish(r, error_of(synod::call_status::timed_out, r.what));
      continue;
    }
    if (r.what.form == reply_form::page && told_ != 0) return;  // the log takes no kv_scan
    if (r.what.form == reply_form::awaits_barrier && told_ != 0) return;
    if (r.what.form == reply_form::passed_barrier && !proposes_change(r)) continue;
    // A question behind a command goes with it, instead of waiting for its sync. A command waits
    // for the questions before it, which may have to be asked again.
    bool const in_log = r.what.how != delivery::question || told_ != 0;
    if (r.stands != request::state::queued || (in_log && asked_ != 0)) return;
    if (!r.what.parts.empty()) return send_part(r, now);
    allow_long_response(r, in_log);
    std::size_t const bytes = in_log ? r.what.command.size() : 0;
    if (in_log_ != 0 && in_log_ + bytes > all_.limits().max_bytes_in_log) return;
    if (r.what.replies_value && !has_room_for_value(in_log)) return;
    if (now >= r.due && !writing_) {
      fail(first_ + issued_, synod::call_status::timed_out);
      continue;
    }
    if (writing_) r.due = now + all_.limits().request_timeout;
    if (in_log && r.what.how == delivery::question) r.what.how = delivery::exactly_once;
    r.stands = request::state::under_way;
    ++(in_log ? told_ : asked_);
    in_log_ += bytes;
    if (!r.what.only_reads) last_write_ = first_ + issued_;
    if (r.what.replies_value) ++values_;
    all_.behind()->add(all_.ticket_of(*this, first_ + issued_), r.what.how, order_,
                       synod::from_chrono(r.due), r.what.command);
    if (r.stands == request::state::queued) --issued_;  // see `forbid_storing`
  }
}

// Otherwise the request is done.
bool connection::proposes_change(request& r) {
  held_ -= r.what.bytes();
  reply_writer writer{r.reply, r.protocol};
  bool const proposes = run_node_command(all_.behind(), r.what, writer);
  held_ += r.what.bytes() + r.reply.size();
  if (!proposes) r.stands = request::state::done;
  return proposes;
}

void connection::on_reply(std::uint64_t number, synod::call_status status,
                          std::span<std::byte const> answer) {
  if (number < first_ || number - first_ >= slots_.size()) return;  // of one that had this place
  std::size_t const which = number - first_;
  request& r = *slots_[which];
  all_.mark(*this);
  if (r.stands == request::state::sends_part) return on_part_sent(r, status);
  lands(r);
  if (!r.reply.empty() ||
      (r.what.batch_id != 0 && arguments::text_of_bytes(answer) == long_response_mark)) {
    r.stands = r.reply.empty() ? request::state::awaits_apply : request::state::done;
    return;
  }
  bool const is_full = status == synod::call_status::over_quota ||
                       status == synod::call_status::disk_full ||
                       status == synod::call_status::log_full;
  // Such a rejection arrives during `issue`, so a second attempt keeps its place in the order.
  if (is_full && which == issued_ && forbid_storing(r.what)) {
    r.stands = request::state::queued;
    return;
  }
  if (status != synod::call_status::done) return fail(number, status);
  if (r.what.form == reply_form::awaits_barrier) {  // the replica is busy, so `issue` continues
    r.what.form = reply_form::passed_barrier;
    r.stands = request::state::queued;
    issued_ = std::min(issued_, which);
    return;
  }
  if (r.what.form == reply_form::watched) {
    std::string_view const line = arguments::text_of_bytes(answer);  // ":INDEX\r\n"
    transaction.on_watched(arguments::integer_in(line.substr(1, line.size() - 3)).value_or(0));
  }
  held_ -= r.what.command.size();
  bool const is_too_long = is_too_long_read(r.what, answer);
  if (is_too_long) make_long_read(r.what, all_.limits().batch, r.protocol);
  held_ += r.what.command.size();
  if (r.what.replies_value) expected_ = std::max(answer.size() + 64, expected_ - expected_ / 8);
  // An answer that finds no room is thrown away: it is asked for again, and so are those behind it.
  if (is_too_long || (r.what.how == synod::delivery::question &&
                      (which >= issued_ || (which != 0 && room() < answer.size())))) {
    r.stands = request::state::queued;
    issued_ = std::min(issued_, which);
    return;
  }
  r.stands = request::state::done;
  reply_writer writer{which == 0 ? out_ : r.reply, r.protocol};
  render(r.what, answer, writer);
  held_ += r.reply.size();
}

void connection::fail(std::uint64_t number, synod::call_status status) {
  using synod::call_status;
  request& r = *slots_[number - first_];
  if (clock::now() >= r.due) reject_backlog();
  if (status == call_status::unknown && !r.what.only_reads) ++all_.counts().unanswered;
  // go-redis repeats a whole pipeline whose first response is TRYAGAIN.
  bool const was_sent = status == call_status::unknown || status == call_status::response_too_large;
  if (was_sent && r.what.only_reads && number < last_write_) {
    return finish(r, "UNKNOWN outcome: this read failed, and writes after it may be executed");
  }
  std::string const why = status == call_status::timed_out ? all_.behind()->unready() : "";
  if (why.starts_with(synod::runtime::bootstrap_wait_prefix))
    return finish(r, "TRYAGAIN not executed: " + why);
  finish(r, error_of(status, r.what));
}

// A client has one timeout for a whole pipeline. Once that is nearly over, the commands that wait
// here or in the socket must not start timeouts of their own. The time limit is for clients that
// never pause.
void connection::reject_backlog() {
  reject_before_ = std::max(reject_before_, next_number());
  if (has_backlog()) reject_until_ = clock::now() + all_.limits().request_timeout;
}

bool connection::has_backlog() const noexcept {
  error_code ignored;
  return head_ != tail_ || socket_.available(ignored) != 0;
}

bool connection::has_hung_up() noexcept {
#ifdef POLLRDHUP
  pollfd closed{socket_.native_handle(), POLLRDHUP, 0};
#else
  pollfd closed{socket_.native_handle(), POLLHUP, 0};
#endif
  return ::poll(&closed, 1, 0) == 1;
}

void connection::finish(request& r, std::string_view error) {
  r.expects_long_response.reset();
  r.stands = request::state::done;
  if (r.what.form == reply_form::watched) transaction.on_watched(0);
  // After a bare TRYAGAIN, a client might repeat the transaction without its watches.
  bool const is_discarded = r.what.form == reply_form::transaction &&
                            (error.starts_with("TRYAGAIN") || error.starts_with("OOM"));
  reply_writer{r.reply, r.protocol}.error(
      std::string{is_discarded ? discarded_because : ""}.append(error));
  held_ += r.reply.size();
}

void connection::expire(clock::time_point now) {
  if (issued_ < slots_.size() && slots_[issued_]->what.has_batch()) all_.mark(*this);
  if (!slots_.empty() && slots_[0]->stands == request::state::awaits_apply &&
      now >= slots_[0]->due) {
    finish(*slots_[0], error_of(synod::call_status::response_too_large, slots_[0]->what));
    all_.mark(*this);
  }
  if (lingering_ && now >= linger_until_) return drop();
  if (tls_ && !tls_->is_open() && !handshake_.is_waiting() && now >= since_ + longest_handshake)
    drop();
}

// What was not asked because the client did not read has its time before it.
void connection::excuse_queued() {
  auto const due = clock::now() + all_.limits().request_timeout;
  for (std::size_t i = issued_; i < slots_.size(); ++i) {
    if (slots_[i]->stands == request::state::queued) slots_[i]->due = due;
  }
}

// --- replies ---

void connection::drain() {
  std::size_t ready = 0;
  while (ready < slots_.size() && slots_[ready]->stands == request::state::done) {
    request& r = *slots_[ready];
    out_ += r.reply;
    std::size_t const freed = r.reply.size() + r.what.bytes();
    SYNOD_EXPECTS(freed <= held_, "server: a connection gives back more than it holds");
    held_ -= freed;
    all_.give_back(std::move(slots_[ready]));
    ++ready;
  }
  if (ready == 0) return;
  slots_.drop_front(ready);
  first_ += ready;
  issued_ -= std::min(issued_, ready);
}

bool connection::has_unsent() const noexcept {
  if (!tls_) return sent_ < out_.size();
  return !tls_->to_send.empty() || (tls_->is_open() && sent_ < out_.size());
}

// How many bytes of out_ need no more thought.
std::size_t connection::write_some(error_code& wrong) {
  std::size_t count = out_.size() - sent_;
  if (!tls_) return socket_.write_some(asio::buffer(out_.data() + sent_, count), wrong);
  auto& sealed = tls_->to_send;
  count = sealed.empty() ? std::min(count, longest_read) : 0;
  if (count != 0) tls_->send(std::as_bytes(std::span{out_}.subspan(sent_, count)));
  auto const bytes = sealed.bytes();
  sealed.drop_front(socket_.write_some(asio::buffer(bytes.data(), bytes.size()), wrong));
  if (sealed.empty() && sealed.capacity() > usual_buffer) sealed.release();
  return count;
}

void connection::flush() {
  if (writing_ || dropped_) return;
  while (has_unsent()) {
    error_code wrong;
    sent_ += write_some(wrong);
    if (wrong == asio::error::would_block) {
      if (sent_ >= usual_buffer && sent_ >= out_.size() / 2) {
        out_.erase(0, sent_);
        sent_ = 0;
      }
      writing_ = true;
      socket_.async_wait(asio::ip::tcp::socket::wait_write,
                         [self = shared_from_this()](error_code failed) {
                           self->writing_ = false;
                           if (failed) return self->drop();
                           self->excuse_queued();
                           self->all_.mark(*self);
                           self->all_.turn();
                         });
      return;
    }
    if (wrong) return drop();
  }
  sent_ = 0;
  out_.clear();
  if (out_.capacity() > usual_buffer) std::string{}.swap(out_);
}

void connection::pump() {
  if (dropped_) return;
  // What is sent makes room for what waits, which may be answered at once.
  auto const progress = [this] {
    return std::tuple{first_, issued_, tail_ - head_, out_.size() - sent_};
  };
  bool moved = true;
  while (moved) {
    auto const before = progress();
    drain();
    parse();
    issue();
    drain();
    flush();
    moved = !dropped_ && !writing_ && before != progress();
  }
  if (dropped_) return;
  if (closing_ && slots_.empty() && out_.empty()) return linger();
  read_on();
  all_.remember(*this);
}

// --- reading ---

void connection::read_on() {
  if (reading_ || handshake_.is_waiting() || dropped_ || !(may_parse() || lingering_)) return;
  if (!make_room()) return;
  reading_ = true;
  std::size_t const room = std::min(in_.size() - tail_, longest_read);
  socket_.async_read_some(asio::buffer(in_.data() + tail_, room),
                          [self = shared_from_this()](error_code wrong, std::size_t count) {
                            self->reading_ = false;
                            self->on_read(wrong, count);
                          });
}

// Bytes of TLS have come behind tail_: what was said by them takes their place. Nothing more is
// heard where the other side has said that it ends, or may not go on.
void connection::unseal(std::size_t count) {
  synod::adapters::byte_buffer& said = all_.unsealed();
  auto const problem = tls_->receive(std::as_bytes(std::span{in_}.subspan(tail_, count)), said);
  while (!said.empty() && make_room()) {
    std::size_t const next = std::min(said.size(), in_.size() - tail_);
    std::memcpy(in_.data() + tail_, said.bytes().data(), next);
    tail_ += next;
    said.drop_front(next);
  }
  said.clear();
  if (dropped_) return;
  bool const is_refused = problem && !tls_->is_open();
  if (is_refused) {
    all_.count_protocol_error(*this, *problem);
    closing_ = true;
  }
  all_.mark(*this);
  if (!problem) return all_.schedule_turn();
  all_.turn();
  if (!is_refused) on_read(asio::error::eof, 0);
}

// Room behind tail_ for the next bytes: what is not read moves to the front, and where it fills
// the buffer, that grows twofold. A request that is announced takes no room before it comes.
bool connection::make_room() {
  if (lingering_) head_ = tail_ = 0;
  if (head_ == tail_) {
    head_ = tail_ = 0;
    if (in_.size() > usual_buffer) {
      in_.resize(first_buffer);
      in_.shrink_to_fit();
    }
  } else if (head_ != 0 && (tail_ == in_.size() || head_ >= in_.size() / 2)) {
    std::memmove(in_.data(), in_.data() + head_, tail_ - head_);
    tail_ -= head_;
    head_ = 0;
  }
  if (tail_ != in_.size()) return true;
  std::size_t const more = in_.size();
  if (!all_.has_room(*this, more)) return false;
  in_.resize(in_.size() + more);
  return true;
}

void connection::on_read(error_code wrong, std::size_t count) {
  if (dropped_) return;
  // The client gave up while this process was suspended, and may have sent the commands again.
  if (all_.was_suspended() && has_hung_up()) {
    reject_before_ = std::numeric_limits<std::uint64_t>::max();
  }
  if (wrong == asio::error::eof && waits() && !lingering_) {
    closing_ = true;  // it may still listen
  } else if (wrong) {
    return drop();
  } else if (lingering_) {
    return read_on();
  } else if (tls_) {
    if (tls_->is_open()) return unseal(count);
    return handshake_.wait(
        socket_, std::as_bytes(std::span{in_}.subspan(tail_, count)),
        [this, count, began = clock::now(), self = shared_from_this()](bool is_wanted) {
          if (dropped_) return;
          since_ += clock::now() - began;
          is_wanted && !closing_ ? unseal(count) : drop();
        });
  }
  tail_ += count;
  // A pipeline is read whole: what is left would wait for the sync of its beginning.
  while (!wrong && tail_ == in_.size() && tail_ - head_ < usual_buffer && make_room()) {
    tail_ += socket_.read_some(asio::buffer(in_.data() + tail_, in_.size() - tail_), wrong);
  }
  all_.mark(*this);
  all_.schedule_turn();
}

// Everything is said: no more is sent, and what still comes in is thrown away for a while, so that
// it does not cost the client the last reply.
void connection::linger() {
  if (lingering_) return;
  lingering_ = true;
  linger_until_ = clock::now() + linger_time;
  error_code wrong;
  if (tls_ && tls_->is_open()) {
    tls_->end();
    write_some(wrong);
  }
  socket_.shutdown(asio::ip::tcp::socket::shutdown_send, wrong);
  if (wrong) return drop();
  read_on();
}

void connection::end_with(std::string_view error) {
  if (dropped_ || closing_) return drop();
  closing_ = true;
  for (std::size_t i = 0; i < slots_.size(); ++i) all_.give_back(std::move(slots_[i]));
  first_ += slots_.size();
  slots_.clear();
  issued_ = asked_ = told_ = values_ = 0;
  in_log_ = 0;
  transaction = {};
  held_ = 0;
  std::vector<char>(first_buffer).swap(in_);
  head_ = tail_ = 0;
  if (out_.size() - sent_ < usual_buffer) reply_writer{out_, protocol_}.error(error);
  flush();
  drop();
}

void connection::drop() {
  if (dropped_) return;
  dropped_ = true;
  error_code ignored;
  socket_.close(ignored);
  for (std::size_t i = 0; i < slots_.size(); ++i) all_.give_back(std::move(slots_[i]));
  first_ += slots_.size();
  slots_.clear();
  all_.forget(*this);
}

}  // namespace synod_server
