// SPDX-License-Identifier: BSL-1.0
#include "apps/server/clients.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>

#include "apps/server/node_commands.hpp"
#include "apps/server/own_commands.hpp"
#include "synod/base/chrono.hpp"
#include "synod/runtime/asio/sockets.hpp"

namespace synod_server {

namespace {

namespace asio = boost::asio;
using error_code = boost::system::error_code;

constexpr std::chrono::milliseconds sweep_every{200};
// As Redis with `tcp-keepalive 300`.
constexpr synod::runtime::keep_alive_timing client_keep_alive{std::chrono::seconds{300},
                                                              std::chrono::seconds{100}, 3};
constexpr std::size_t spare_requests = 1024;
constexpr std::size_t spare_bytes = 1024;  // that a spare request keeps

// A ticket is a seat and the number of a request; numbers go on where a seat is taken again.
constexpr int number_bits = 44;

std::string text_of_endpoint(asio::ip::tcp::endpoint const& where) {
  std::string host = where.address().to_string();
  if (where.address().is_v6()) host = "[" + host + "]";
  return host + ":" + std::to_string(where.port());
}

}  // namespace

clients::clients(asio::io_context& loop, client_limits const& limits, event_log& out,
                 synod::adapters::encryption* tls, users* who, synod_daemon::client_access access)
    : limits_(limits),
      out_(out),
      tls_(tls),
      users_(who),
      access_(std::move(access)),
      sweeper_(loop) {
  limits_.batch.response_mib = limits_.response_mib;
}

void clients::serve(acceptor_list acceptors, node behind,
                    std::function<void(synod::service_error const*)> ended) {
  acceptors_ = std::move(acceptors);
  node_ = std::move(behind);
  ended_ = std::move(ended);
  node_->attach(*this);
  for (std::size_t i = 0; i < acceptors_.size(); ++i) accept(i);
  sweep();
}

void clients::accept(std::size_t index) {
  if (draining_) return;
  acceptors_[index].async_wait(asio::socket_base::wait_read, [this, index](error_code wrong) {
    if (wrong == asio::error::operation_aborted || draining_) return;
    for (int left = 16; left != 0 && !wrong; --left) {
      asio::ip::tcp::socket socket{acceptors_[index].get_executor()};
      wrong = synod::runtime::accept_socket(acceptors_[index], socket);
      if (!wrong) admit(std::move(socket));
    }
    if (!wrong || wrong == asio::error::would_block) return accept(index);
    out_.write(log_level::warn, accept_said_,
               text_of("cannot accept a client connection: ", wrong.message()));
    paused_.push_back(index);
  });
}

void clients::admit(asio::ip::tcp::socket socket) {
  error_code wrong;
  auto const from = socket.remote_endpoint(wrong);
  if (wrong) return;
  if (connected_ >= limits_.max_clients) {
    ++counts_.rejected;
    out_.write(log_level::warn, rejected_said_,
               text_of("client ", text_of_endpoint(from), " rejected: ", connected_,
                       " are connected (--max-clients)"));
    if (tls_ != nullptr) return;  // it would not understand a word
    std::string text;
    reply_writer{text, 2}.error("ERR max number of clients reached");
    socket.non_blocking(true, wrong);
    socket.write_some(asio::buffer(text), wrong);
    return;
  }
  synod::runtime::enable_keep_alive(socket, client_keep_alive);
  std::uint32_t place = static_cast<std::uint32_t>(seats_.size());
  if (free_seats_.empty()) {
    seats_.emplace_back();
  } else {
    place = free_seats_.back();
    free_seats_.pop_back();
  }
  ++counts_.accepted;
  ++connected_;
  seats_[place].who = std::make_shared<connection>(
      *this, std::move(socket), place, next_id_++, seats_[place].next_number,
      text_of_endpoint(from), begin_stream(tls_, synod::adapters::link_side::from_client));
  remember(*seats_[place].who);
  seats_[place].who->start();
}

void clients::forget(connection& which) {
  memory_ -= which.charged;
  which.charged = 0;
  --connected_;
  seat& left = seats_[which.place()];
  left.next_number = which.next_number();
  left.who.reset();
  free_seats_.push_back(which.place());
}

// --- answers ---

synod::ticket clients::ticket_of(connection const& which, std::uint64_t number) const noexcept {
  return {std::uint64_t{which.place()} << number_bits | number};
}

void clients::on_reply(synod::ticket id, synod::call_status status,
                       std::span<std::byte const> answer) noexcept {
  connection* const to = seats_[id.value >> number_bits].who.get();
  if (to != nullptr)
    to->on_reply(id.value & ((std::uint64_t{1} << number_bits) - 1), status, answer);
}

void clients::mark(connection& which) {
  if (which.is_dirty || !which.is_open()) return;
  which.is_dirty = true;
  dirty_.push_back(which.shared_from_this());
}

void clients::on_turn() noexcept {
  while (!dirty_.empty()) {
    pumping_.swap(dirty_);
    for (auto const& each : pumping_) {
      each->is_dirty = false;
      each->pump();
    }
    pumping_.clear();
  }
  if (!drain_until_ || !is_drained()) return;
  drain_until_.reset();
  asio::post(sweeper_.get_executor(), [this] { node_.stop(); });
}

bool clients::was_suspended() noexcept {
  auto const now = clock::now();
  if (now - std::exchange(last_active_, now) > limits_.request_timeout + sweep_every) {
    recovering_until_ = now + limits_.request_timeout;
  }
  return now < recovering_until_;
}

void clients::sweep() {
  was_suspended();  // so that an idle loop does not look stalled
  std::uint64_t const lowest_quota = node_->current_metrics().limits.quota_bytes;
  limits_.batch.quota_bytes = lowest_quota != 0 ? lowest_quota : own_quota_;
  sweeper_.expires_after(sweep_every);
  sweeper_.async_wait([this](error_code stopped) {
    if (stopped) return;
    auto const now = clock::now();
    for (std::size_t i = 0; i < seats_.size(); ++i) {
      if (auto const who = seats_[i].who) who->expire(now);
      if (auto const who = seats_[i].who) close_if_withdrawn(*who);
    }
    for (std::size_t const index : std::exchange(paused_, {})) accept(index);
    if (users_ != nullptr) users_->refresh();
    turn();
    sweep();
  });
}

// --- access ---

void clients::close_if_withdrawn(connection& which) {
  auto why = which.tls() != nullptr ? which.tls()->lost_trust() : std::nullopt;
  if (!which.user.empty() && users_->hash_of(which.user) != which.user_hash)
    why = "its user was removed, or has a new password";
  if (!why) return;
  out_.info(text_of("client ", which.from(), " disconnected: ", *why));
  which.drop();
}

void clients::close_all() {
  for (std::size_t i = 0; i < seats_.size(); ++i) {
    if (auto const who = seats_[i].who) who->drop();
  }
}

std::string clients::authorize(connection const& from, argument_list words) {
  using synod::runtime::audit_field;
  for (std::string_view const name : {"nodes", "remove", "transfer", "backup", "snapshot"}) {
    if (!same_word(words[1], name) || (name == "nodes" && words.size() == 2)) continue;
    std::vector<std::string> names{from.user};
    if (users_ == nullptr) names = tls_ != nullptr ? from.tls()->peer_names() : decltype(names){};
    std::string const why = access_.authorize(
        out_, {std::move(names), from.from()},
        text_of("synod.", name, words.size() > 2 ? audit_field("argument", words[2]) : ""));
    return why.empty() ? why : "NOPERM " + why;
  }
  return {};
}

// --- memory ---

void clients::remember(connection& which) {
  if (!which.is_open()) return;
  std::size_t const now = which.memory();
  memory_ += now - which.charged;
  which.charged = now;
  if (memory_ > limits_.max_memory_bytes) has_room(which, 0);
}

bool clients::has_room(connection& asks, std::size_t more) {
  while (memory_ + more > limits_.max_memory_bytes) {
    connection* largest = &asks;
    for (seat const& each : seats_) {
      if (each.who && each.who->charged > largest->charged + (largest == &asks ? more : 0)) {
        largest = each.who.get();
      }
    }
    ++counts_.evicted;
    out_.write(log_level::warn, evicted_said_,
               text_of("client ", largest->from(), " disconnected: it uses ", largest->charged,
                       " bytes, more than any other, and --client-memory-mib is exhausted"));
    auto const ended = largest->shared_from_this();
    ended->end_with(
        "ERR client memory is exhausted (--client-memory-mib), and this connection uses the most");
    if (ended.get() == &asks) return false;
  }
  return true;
}

std::unique_ptr<request> clients::take_request() {
  if (spare_.empty()) return std::make_unique<request>();
  auto taken = std::move(spare_.back());
  spare_.pop_back();
  return taken;
}

void clients::give_back(std::unique_ptr<request> used) {
  if (!used || spare_.size() >= spare_requests ||
      used->what.command.capacity() + used->reply.capacity() > spare_bytes) {
    return;
  }
  used->what.clear();
  used->reply.clear();
  used->expects_long_response.reset();
  used->stands = request::state::queued;
  spare_.push_back(std::move(used));
}

void clients::count_protocol_error(connection const& which, std::string_view problem) {
  ++counts_.protocol_errors;
  out_.write(log_level::warn, protocol_said_,
             text_of("client ", which.from(), " ended: ", problem));
}

// --- commands ---

void clients::execute(connection& from, std::vector<std::string_view> const& words) {
  ++counts_.commands;
  command_info const* const info = find_command(words[0]);
  if (info == nullptr && (same_word(words[0], "post") || same_word(words[0], "host:"))) {
    count_protocol_error(from, "it speaks HTTP");
    return from.close_when_answered();
  }
  if (access_.blocks_clients()) {
    from.reply([](reply_writer& r) {
      r.error("DENIED the cluster requires --users, and this node has none");
    });
    return from.close_when_answered();
  }
  if (is_stranger(from) && (info == nullptr || !is_for_strangers(*info))) {
    return from.reply([](reply_writer& r) { r.error("NOAUTH Authentication required."); });
  }
  if (info == nullptr) return from.transaction.reject(from, unknown_command(words));
  from.last_command = info->name;
  if (!info->takes(words.size())) return from.transaction.reject_arity(from, *info);
  if (from.transaction.takes(*info)) return from.transaction.execute(*this, from, *info, words);
  if (info->what == verb::synod) {
    if (std::string const why = authorize(from, words); !why.empty())
      return from.reply([&](reply_writer& r) { r.error(why); });
  }
  if (is_own_command(*info, words)) {
    return run_own_command(*this, from, *info, words);
  }
  request& made = from.new_request();
  if (info->what != verb::synod || !translate_node_command(words, made.what)) {
    translate(*info, words, made.what, limits_.batch, made.protocol);
  }
  if (!made.what.error.empty()) {
    made.what.command.clear();
    from.finish(made, made.what.error);
  }
}

std::string clients::log_in(connection& which, std::string_view name, std::string_view password) {
  if (users_ == nullptr) return "ERR AUTH: this server has no users and no passwords (--users)";
  auto const said =
      users_->check(name, password, synod::from_chrono(std::chrono::steady_clock::now()));
  if (said == users::verdict::right) {
    which.user = name;
    which.user_hash = users_->hash_of(name);
    return {};
  }
  if (said == users::verdict::busy) return "ERR too many authentication attempts: try again later";
  out_.write(log_level::warn, password_said_,
             text_of("client ", which.from(), ": wrong password or unknown user '",
                     name.substr(0, 64), "'"));
  return "WRONGPASS invalid username-password pair or user is disabled.";
}

// --- the end ---

void clients::drain(std::chrono::milliseconds longest) {
  draining_ = true;
  drain_until_ = clock::now() + longest;
  acceptors_.clear();
  node_->hand_over({});
  turn();
}

bool clients::is_drained() const {
  auto const waits = [](seat const& each) { return each.who && each.who->waits(); };
  return clock::now() >= *drain_until_ ||
         (!node_->hands_over() && std::none_of(seats_.begin(), seats_.end(), waits));
}

void clients::on_end(synod::service_error const* failed) noexcept {
  drain_until_.reset();
  draining_ = true;
  acceptors_.clear();
  sweeper_.cancel();
  on_turn();
  close_all();
  ended_(failed);
}

}  // namespace synod_server
