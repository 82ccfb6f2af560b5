// SPDX-License-Identifier: BSL-1.0
#include "examples/server/request_sessions.hpp"

#include <algorithm>

#include "synod/machine/session_commands.hpp"

namespace synod_server {

namespace machine = synod::machine;

void request_sessions::number(translation& command, time_point now) {
  if (most_ == 0 || command.once || command.replies_value) return;
  auto const inner = command_in(command.command);
  if (inner.empty()) return;
  made_.resize(inner.size() + 64);
  for (std::size_t looks = std::min(looked_at, sessions_.size()); looks > 0; --looks, ++next_) {
    if (next_ >= sessions_.size()) next_ = 0;
    session& in = sessions_[next_];
    if (in.is_ending) continue;
    if (now - in.used > longest_rest) {
      in.is_ending = true;
      continue;
    }
    auto const built = in.client.request(inner, made_);
    if (!built) continue;
    made_.resize(built->size);
    command.command.swap(made_);
    command.once = true;
    command.session = in.client.session();
    in.used = now;
    ++in.waiting;
    return;
  }
  lacks_room_ = true;
}

bool request_sessions::on_response(translation& command, std::span<std::byte const> answer) {
  auto const said = machine::read_response(answer);
  synod::log_index const in = std::exchange(command.session, {});
  if (said && said->status == machine::session_status::no_session) {
    leave(in, true);
    wrap_for_log(command_in(command.command), made_);
    command.command.swap(made_);
    command.once = false;
    return false;
  }
  for (session& each : sessions_) {
    if (said && each.client.session() == in) each.client.on_response(*said);
  }
  leave(in, false);
  return true;
}

void request_sessions::give_up(translation const& command) {
  if (command.session != synod::log_index{}) leave(command.session, true);
}

void request_sessions::opened(synod::answer const& what, time_point now) {
  is_opening_ = false;
  if (what.what != synod::outcome::response) return;
  auto const said = machine::read_response(what.response);
  if (!said || said->status != machine::session_status::ok) return;
  sessions_.push_back({machine::session_client{said->session}, now});
}

// A request less; a session that ends is closed with the last one.
void request_sessions::leave(synod::log_index which, bool ends) {
  auto const in = std::find_if(sessions_.begin(), sessions_.end(),
                               [&](session const& each) { return each.client.session() == which; });
  if (in == sessions_.end()) return;
  --in->waiting;
  in->is_ending |= ends;
  if (!in->is_ending || in->waiting != 0) return;
  ended_.push_back(which);
  sessions_.erase(in);
}

}  // namespace synod_server
