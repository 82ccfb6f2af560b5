// SPDX-License-Identifier: BSL-1.0
// The part of a connection that handles transactions and responses beyond the size of a log entry.
#include <string>
#include <utility>

#include "apps/server/call_errors.hpp"
#include "apps/server/clients.hpp"
#include "apps/server/connection.hpp"
#include "synod/base/chrono.hpp"

namespace synod_server {

// One at a time, so that other connections get their turn in the log.
void connection::send_part(request& r, clock::time_point now) {
  if (writing_) r.due = now + all_.limits().request_timeout;
  if (now >= r.due) return fail(first_ + issued_, synod::call_status::timed_out);
  r.stands = request::state::sends_part;
  all_.behind()->add(all_.ticket_of(*this, first_ + issued_), synod::delivery::exactly_once, order_,
                     synod::from_chrono(r.due), r.what.parts.back());
}

void connection::on_part_sent(request& r, synod::call_status status) {
  if (status == synod::call_status::unknown)
    status = synod::call_status::timed_out;  // a part executes nothing
  if (status != synod::call_status::done) return fail(first_ + issued_, status);
  held_ -= r.what.parts.back().size();
  r.what.parts.pop_back();
  r.stands = request::state::queued;
}

// An MGET in the log cannot be repeated if its response is too long: later writes follow it.
void connection::allow_long_response(request& r, bool in_log) {
  bool const is_read = in_log && r.what.form == reply_form::values;
  if ((!is_read && !r.what.has_batch()) || synod::is_entry(r.what.how)) return;
  batch_limits const& limits = all_.limits().batch;
  held_ -= r.what.command.size();
  if (is_read) make_long_read(r.what, limits, r.protocol);
  held_ += r.what.command.size();
  r.expects_long_response.reset();
  r.expects_long_response = all_.behind().keys().mailbox().expect(
      r.what.batch_id,
      [this, &r](std::string response) { on_long_response(r, std::move(response)); });
}

void connection::on_long_response(request& r, std::string response) {
  r.reply = std::move(response);
  held_ += r.reply.size();
  expected_ = r.reply.size();
  if (r.stands == request::state::awaits_apply) r.stands = request::state::done;
  all_.mark(*this);
}

}  // namespace synod_server
