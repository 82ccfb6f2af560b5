// SPDX-License-Identifier: BSL-1.0
#include "apps/etcd/http_call.hpp"

#include <algorithm>
#include <charconv>
#include <limits>
#include <utility>

#include "apps/etcd/errors.hpp"
#include "apps/etcd/http_session.hpp"

namespace synod_etcd {

namespace {

constexpr std::size_t call_overhead_bytes = 1 << 10;   // this object and HTTP/2's stream
constexpr std::size_t large_message_bytes = 32 << 10;  // below the initial window of a stream
constexpr std::size_t stream_backlog_bytes = 256 << 10;
constexpr std::size_t reused_request_bytes = 4 << 10;
constexpr std::size_t max_status_text = 512;
constexpr int stream_requests_per_turn = 256;

rpc_status deadline_status() {
  return {status_code::deadline_exceeded, "context deadline exceeded"};
}

}  // namespace

http_call::http_call(http_session& session, request_head const& head)
    : session_(&session),
      route_(session.context_.paths.find(head)),
      requires_leader_(head.requires_leader),
      uses_chunks_(head.uses_chunks) {
  if (route_.format == call_format::json) {
    rpc_status foreign = session.context_.rules.check_origin(session.client, head);
    if (foreign.code != status_code::ok)
      route_ = {.format = call_format::json, .error = std::move(foreign)};
  }
  if (route_.timeout) deadline_ = session.context_.now + *route_.timeout;
}

// The session holds a call until it has aborted it, so only the gates are left.
http_call::~http_call() {
  for (gate_kind const kind : all_gates) release(kind);
}

void http_call::start() {
  ++session_->context_.counters.calls;
  ++session_->context_.counters.open_calls;
  started_ = session_->context_.now;
  if (route_.to_method != nullptr) ++route_.to_method->calls.started;
  accept(std::exchange(route_.error, {}));
  schedule();
}

bool http_call::is_stream() const {
  return route_.to_method != nullptr && !route_.to_method->served->unary;
}

// --- requests ---

std::size_t http_call::max_body_bytes() const {
  std::size_t const limit = session_->context_.limits.max_message_bytes;
  return is_grpc() ? limit + grpc_prefix_bytes : 2 * limit;
}

void http_call::receive(std::string_view bytes) {
  if (!is_open_ || bytes.empty() || route_.to_method == nullptr) return;
  session_->last_progress_ = session_->context_.now;
  bool const is_small = input_.size() + bytes.size() <= call_overhead_bytes;  // such as keep-alives
  if (!is_small && session_->request_bytes_ >
                       std::max(session_->context_.limits.max_memory_bytes / 4, max_body_bytes())) {
    return close({status_code::resource_exhausted,
                  "this connection's requests exceed a quarter of --client-memory-mib"});
  }
  append_text(input_, bytes);
  update_usage();
  schedule();
}

void http_call::end_input() {
  if (!std::exchange(has_input_ended_, true)) schedule();
}

void http_call::pause_requests(bool paused) {
  if (std::exchange(is_paused_, paused) && !paused && is_open_) schedule();
}

void http_call::run() {
  if (is_open_ && is_stream()) {
    is_scheduled_ = false;  // a stream may need another turn
    run_stream();
  } else {
    if (is_open_ && !is_dispatched_) route_.to_page != nullptr ? run_page() : run_unary();
    is_scheduled_ = false;
  }
  if (!is_open_) handler_.reset();
  update_usage();
  update_timeout();
  session_->on_call_changed(*this);
}

void http_call::run_page() {
  if (!acquire(gate_kind::execution)) return;
  is_dispatched_ = true;
  route_.to_page->get(route_.query, [self = shared_from_this()](page_response response) {
    if (self->is_open_) {
      self->http_status_ = response.status;
      self->page_type_ = std::move(response.content_type);
      append_text(self->output_, response.body);
    }
    self->finish({});
  });
}

void http_call::run_unary() {
  frame const next = next_frame();
  if (!accept(next.error)) return;
  if (is_grpc() && next.size == 0 && has_input_ended_) return close({status_code::unknown, "EOF"});
  if (is_grpc() && next.size != 0 && next.size != input_.size()) {
    return close({status_code::internal, "cardinality violation: expected exactly one request"});
  }
  if (input_.size() > max_body_bytes()) {
    return close(message_too_large(input_.size(), max_body_bytes()));
  }
  if (!has_input_ended_) {
    if (input_.size() >= large_message_bytes) acquire(gate_kind::upload);
    return;
  }
  if (route_.uses_gzip && !may_upload()) return enqueue(gate_kind::upload);  // it may be large
  if (!check_preconditions()) return;
  if (route_.to_method->served->may_write && !is_retry_ && !acquire(gate_kind::write)) return;
  if (acquire(is_retry_ ? gate_kind::retry : gate_kind::execution)) deliver(next.size);
}

void http_call::run_stream() {
  if (!std::exchange(is_dispatched_, true) && check_preconditions()) {
    handler_ = route_.to_method->served->open_stream(shared_from_this());
  }
  if (!handler_) return;
  release(gate_kind::stream_output);
  if (owes_writable_ && is_open_ && stream_has_room()) {
    owes_writable_ = false;
    handler_->on_writable();
  }
  int left = route_.uses_gzip ? 1 : stream_requests_per_turn;
  while (left != 0 && is_open_ && deliver_next()) --left;
  if (!is_open_) return;
  if (input_.empty()) input_.release();
  // With output of its own, the stream is scheduled when that has been sent.
  bool const awaits_others = owes_writable_ && output_.empty();
  if (left == 0 || (awaits_others && acquire(gate_kind::stream_output))) schedule();
}

bool http_call::deliver_next() {
  frame const next = next_frame();
  is_holding_request_ = next.size != 0;
  if (!accept(next.error) || is_paused_) return false;
  if (next.size == 0) {
    if (has_input_ended_ && !std::exchange(has_reported_end_, true)) handler_->on_requests_end();
    return false;
  }
  if (!is_writable()) return false;
  deliver(next.size);
  if (is_open_) input_.drop_front(next.size);
  splitter_ = {};
  return true;
}

void http_call::deliver(std::size_t size) {
  method const& served = *route_.to_method->served;
  std::size_t const limit = session_->context_.limits.max_message_bytes;
  bool const may_be_large = size > reused_request_bytes || route_.uses_gzip;
  std::unique_ptr<message> const large{may_be_large ? served.request_type->New() : nullptr};
  message& request = large ? *large : *route_.to_method->reused_request;
  std::string_view const bytes = buffered_text(input_).substr(0, size);
  if (!accept(is_grpc() ? parse_grpc_frame(bytes, limit, request) : parse_json(bytes, request)))
    return;
  if (!is_grpc() && request.ByteSizeLong() > limit) {
    return close(message_too_large(request.ByteSizeLong(), limit));
  }
  if (!accept(session_->context_.rules.authorize(session_->client, served, request))) return;
  is_dispatched_ = true;
  if (handler_) return handler_->on_request(request);
  served.unary(request, shared_from_this());
}

frame http_call::next_frame() {
  std::string_view const bytes = buffered_text(input_);
  frame next = is_grpc() ? find_grpc_frame(bytes, session_->context_.limits.max_message_bytes,
                                           route_.uses_gzip)
                         : splitter_.find(bytes, max_body_bytes());
  if (next.size == 0 && next.error.code == status_code::ok && has_input_ended_ &&
      has_partial_request()) {
    auto const grpc_code = is_stream() ? status_code::internal : status_code::unknown;
    next.error = {is_grpc() ? grpc_code : status_code::invalid_argument, "unexpected EOF"};
  }
  return next;
}

bool http_call::has_partial_request() const {
  return is_grpc() ? !input_.empty() : splitter_.has_started();
}

bool http_call::accept(rpc_status status) {
  if (status.code != status_code::ok) close(std::move(status));
  return is_open_;
}

bool http_call::check_preconditions() {
  if (deadline_ && *deadline_ <= session_->context_.now) close(deadline_status());
  if (requires_leader_ && !session_->context_.has_leader) close(errors::no_leader);
  return is_open_;
}

// --- responses ---

void http_call::write(message const& response) {
  if (!is_open_) return;
  std::size_t const size = response.ByteSizeLong();
  if (!reserve(size)) return;
  if (is_grpc()) {
    append_grpc_frame(output_, response, size);
  } else {
    auto const json = to_json(response);
    if (!json) return close({status_code::internal, "the response cannot be written as JSON"});
    if (!reserve(json->size())) return;
    append_json("{\"result\":", *json);
  }
  has_written_ = true;
  update_usage();
  if (is_stream() && !stream_has_room()) owes_writable_ = true;
  schedule();
}

void http_call::write_encoded(byte_buffer response) {
  if (!is_open_ || !reserve(response.size())) return;
  output_.swap(response);
  has_written_ = true;
  update_usage();
  schedule();
}

bool http_call::reserve(std::size_t size) {
  if (size < large_message_bytes) return true;
  if (size > std::size_t{std::numeric_limits<int>::max()}) {
    return accept(
        {status_code::resource_exhausted, "grpc: trying to send message larger than max"});
  }
  if (session_->context_.make_room(*session_, size)) return true;
  // Clients resume a stream after Unavailable.
  return accept(
      {is_stream() ? status_code::unavailable : status_code::resource_exhausted,
       "no room for a response of " + std::to_string(size) + " bytes (--client-memory-mib)"});
}

// One chunk per message: some clients parse each chunk separately.
void http_call::append_json(std::string_view stream_prefix, std::string_view json) {
  if (!is_stream()) return append_text(output_, json);
  constexpr std::string_view suffix = "}\n";
  std::size_t const size = stream_prefix.size() + json.size() + suffix.size();
  std::array<char, 16> digits{};
  output_.room(size + digits.size() + 4);
  if (uses_chunks_) {
    char* const end = std::to_chars(digits.data(), digits.data() + digits.size(), size, 16).ptr;
    append_text(output_, {digits.data(), end});
    append_text(output_, "\r\n");
  }
  for (std::string_view const part : {stream_prefix, json, suffix}) append_text(output_, part);
  if (uses_chunks_) append_text(output_, "\r\n");
}

std::string_view http_call::content_type() const {
  if (route_.format == call_format::page) return page_type_;
  return is_grpc() ? "application/grpc" : "application/json";
}

void http_call::consume_output(std::size_t count) {
  if (count == 0) return;
  output_.drop_front(count);
  if (output_.empty()) output_.release();
  session_->last_progress_ = session_->context_.now;
  update_usage();
  if (owes_writable_ && output_.empty()) schedule();
}

// When many streams are behind, each keeps one message, which leaves room for the others.
bool http_call::stream_has_room() const {
  if (output_.empty()) return session_->admits(gate_kind::stream_output);
  return output_.size() < stream_backlog_bytes &&
         session_->stream_backlog_ <= session_->usual_backlog();
}

bool http_call::is_writable() const {
  if (!is_open_) return false;
  // A retry has waited for its turn, and must not starve.
  if (!is_stream()) return is_retry_ || session_->has_room_for_unary();
  if (!owes_writable_ && !stream_has_room()) {  // because of other streams
    auto const self = std::const_pointer_cast<http_call>(shared_from_this());
    self->owes_writable_ = true;
    self->schedule();
  }
  return !owes_writable_;
}

void http_call::mark_read_only() {
  write_slot_.reset();
  release(gate_kind::write);
}

void http_call::retry_when_writable() {
  mark_read_only();
  release(gate_kind::execution);
  release(gate_kind::retry);
  if (!is_open_) return;
  is_dispatched_ = false;
  is_retry_ = true;
  enqueue(gate_kind::retry);
}

// --- closing ---

void http_call::finish(rpc_status status) {
  close(std::move(status));
  for (gate_kind const kind : all_gates) release(kind);
}

void http_call::close(rpc_status status) {
  if (!std::exchange(is_open_, false)) return;
  status_ = {status.code, status.text.substr(0, max_status_text)};
  --session_->context_.counters.open_calls;
  if (status_.code != status_code::ok) ++session_->context_.counters.failed_calls;
  if (route_.to_method != nullptr)
    route_.to_method->calls.add(
        status_.code, synod::from_chrono(session_->context_.now) - synod::from_chrono(started_));
  if (auto const notify = std::exchange(on_close_, nullptr)) notify();
  if (status_.code != status_code::ok && route_.format == call_format::json && !is_aborted_) {
    if (!is_stream()) output_.release();
    if (!is_stream() || !has_written_) http_status_ = http_status_of(status_.code);
    append_json("{\"error\":", to_json(status_));
  }
  input_.release();
  leave_queue();
  update_usage();
  schedule();
}

void http_call::abort() {
  if (std::exchange(is_aborted_, true)) return;
  close({status_code::cancelled});
  output_.release();
  update_usage();
  update_timeout();
}

void http_call::detach() {
  unlink();
  held_ = {};
  session_ = nullptr;
  handler_.reset();
}

void http_call::expire() {
  bool const is_deadline = deadline_ && *deadline_ <= session_->context_.now;
  if (is_deadline && !output_.empty()) abort();  // a status cannot overtake the backlog
  close(is_deadline ? deadline_status()
                    : rpc_status{status_code::deadline_exceeded,
                                 "the request is incomplete after --client-timeout-ms"});
  update_timeout();
  schedule();
}

// --- scheduling and accounting ---

bool http_call::acquire(gate_kind kind) {
  if (holds(kind)) return true;
  if (session_->at(kind).waiting.empty() && session_->admits(kind)) {
    admit(kind);
  } else if (queued_at_ != kind) {
    enqueue(kind);
  }
  return holds(kind);
}

void http_call::enqueue(gate_kind kind) {
  leave_queue();
  auto& waiting = session_->at(kind).waiting;
  queue_position_ = waiting.insert(waiting.end(), this);
  queued_at_ = kind;
  session_->wake_if_waiting();
}

void http_call::admit(gate_kind kind) {
  leave_queue();
  held_[static_cast<std::size_t>(kind)] = true;
  ++session_->at(kind).holders;
  if (kind == gate_kind::write) write_slot_ = session_->writes_.begin(session_->now());
  schedule();
}

void http_call::release(gate_kind kind) {
  if (!std::exchange(held_[static_cast<std::size_t>(kind)], false)) return;
  --session_->at(kind).holders;
  if (kind == gate_kind::write) {
    bool const has_run = write_slot_ && is_dispatched_;
    has_run ? session_->writes_.end(*write_slot_) : session_->writes_.cancel();
  }
  session_->wake_if_waiting();
}

void http_call::leave_queue() {
  if (queued_at_) session_->at(*queued_at_).waiting.erase(queue_position_);
  queued_at_.reset();
}

void http_call::schedule() {
  if (std::exchange(is_scheduled_, true)) return;
  session_->scheduled_.push_back(shared_from_this());
  session_->wake_();
}

void http_call::update_timeout() {
  transport_context& context = session_->context_;
  constexpr transport_time never = transport_time::max();
  bool const is_over = is_aborted_ || status_.code == status_code::deadline_exceeded ||
                       (!is_open_ && output_.empty());
  transport_time due = is_over ? never : deadline_.value_or(never);
  bool const is_incomplete =
      is_stream() ? has_partial_request() && !is_holding_request_ : !is_dispatched_;
  if (is_open_ && is_incomplete && !has_input_ended_ && !queued_at_) {
    due = std::min<transport_time>(due, context.now + context.limits.client_timeout);
  }
  if (timeout_ && (*timeout_)->first == due) return;
  if (timeout_) context.timeouts.erase(*timeout_);
  timeout_.reset();
  if (due != never) timeout_ = context.timeouts.emplace_hint(context.timeouts.end(), due, this);
}

void http_call::update_usage() {
  std::size_t const fixed = is_aborted_ ? 0 : call_overhead_bytes + route_.query.size();
  usage const now{fixed + input_.capacity() + output_.capacity(), input_.size(), output_.size()};
  usage const before = std::exchange(counted_, now);
  if (now.backlog != 0 && !session_->has_backlog())
    session_->last_progress_ = session_->context_.now;
  session_->context_.counters.memory_bytes += now.memory - before.memory;
  session_->call_memory_ += now.memory - before.memory;
  session_->request_bytes_ += now.request - before.request;
  (is_stream() ? session_->stream_backlog_ : session_->unary_backlog_) +=
      now.backlog - before.backlog;
  if (now.backlog < before.backlog) session_->wake_if_waiting();
}

}  // namespace synod_etcd
