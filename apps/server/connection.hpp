// SPDX-License-Identifier: BSL-1.0
// One client: requests in, replies in their order.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "apps/server/database.hpp"
#include "apps/server/resp_reader.hpp"
#include "apps/server/transaction.hpp"
#include "synod/base/detail/array_queue.hpp"
#include "synod/base/reply.hpp"
#include "synod/runtime/asio/handshake_service.hpp"
#include "synod/wire/detail/encryption.hpp"

namespace synod_server {

class clients;

using clock = std::chrono::steady_clock;

/// A request under way.
struct request {
  enum class state : std::uint8_t {
    queued,  ///< not yet given to the service
    under_way,
    sends_part,    ///< one of its `parts` is in flight
    awaits_apply,  ///< it has a long response, which this node has yet to compute
    done,          ///< its reply waits for those before it
  };

  translation what;
  std::string reply;
  std::shared_ptr<void> expects_long_response;
  clock::time_point due;  ///< after it, the service gives it up, or is not given it
  state stands = state::queued;
  std::uint8_t protocol = 2;
};

/// What the limits of all clients are.
struct client_limits {
  resp_limits resp;
  std::uint32_t max_clients = 10'000;
  std::uint32_t max_outstanding = 1024;  ///< requests of a connection that are not answered
  /// Commands of a connection that are under way in the log at a time, but at least one: who sends
  /// more waits behind itself, not others behind it.
  std::size_t max_bytes_in_log = 64 << 10;
  std::size_t max_unsent_bytes = 1 << 20;    ///< replies of a connection, before it is read on
  std::size_t max_memory_bytes = 128 << 20;  ///< of all connections
  std::chrono::milliseconds request_timeout{2500};
  std::size_t max_transaction_bytes = 32 << 20;
  std::uint32_t response_mib = 32;  ///< for `batch`
  batch_limits batch = {};
};

/// Reads requests, gives them to the service as calls of one order, and writes the replies.
class connection : public std::enable_shared_from_this<connection> {
 public:
  connection(clients& all, boost::asio::ip::tcp::socket socket, std::uint32_t place,
             std::uint64_t id, std::uint64_t first_number, std::string from,
             std::unique_ptr<synod::adapters::encrypted_stream> tls);

  void start();
  /// What became of the request with this number.
  void on_reply(std::uint64_t number, synod::call_status status, std::span<std::byte const> answer);
  /// Replies, gives the service what may go to it, and reads on. To be called when something
  /// changed.
  void pump();
  /// Ends it where its handshake, or its end, takes too long.
  void expire(clock::time_point now);
  /// Says why, after the replies that are ready, and ends.
  void end_with(std::string_view error);
  /// Ends now.
  void drop();

  /// A reply at once, in its place.
  template <class Write>
  void reply(Write&& write) {
    if (slots_.empty() || captured_ != nullptr) {
      reply_writer writer{captured_ != nullptr ? *captured_ : out_, protocol_};
      write(writer);
      return;
    }
    request& r = new_request();
    r.stands = request::state::done;
    reply_writer writer{r.reply, protocol_};
    write(writer);
    held_ += r.reply.size();
  }
  /// Returns what `act` replies, instead of sending it.
  std::string capture(auto const& act) {
    std::string response;
    captured_ = &response;
    act();
    captured_ = nullptr;
    return response;
  }
  /// A request for the service, whose translation is filled in by the caller.
  request& new_request();
  /// The request gets this error, in its place.
  void finish(request& r, std::string_view error);
  /// The request gets this bulk string.
  void succeed(request& r, std::string_view text) {
    r.stands = request::state::done;
    reply_writer{r.reply, r.protocol}.bulk(text);
    held_ += r.reply.size();
  }
  /// After the replies to all that came so far.
  void close_when_answered() noexcept { closing_ = true; }

  // What CLIENT tells and sets.
  std::uint64_t id() const noexcept { return id_; }
  std::string const& from() const noexcept { return from_; }
  std::string name;
  std::string user;       ///< who has said the password; empty: nobody
  std::string user_hash;  ///< of that password
  /// Null without TLS.
  synod::adapters::encrypted_stream* tls() const noexcept { return tls_.get(); }
  client_transaction transaction;
  std::string library;
  std::string library_version;
  std::string_view last_command;
  int protocol() const noexcept { return protocol_; }
  void set_protocol(int version) noexcept { protocol_ = static_cast<std::uint8_t>(version); }
  clock::time_point since() const noexcept { return since_; }

  bool waits() const noexcept { return !slots_.empty(); }
  bool is_open() const noexcept { return !dropped_; }
  std::uint32_t place() const noexcept { return place_; }
  std::uint64_t next_number() const noexcept { return first_ + slots_.size(); }
  /// Bytes this connection holds.
  std::size_t memory() const noexcept {
    std::size_t const sealed = tls_ ? tls_memory + tls_->to_send.capacity() : 0;
    return in_.capacity() + out_.capacity() + reader_.memory() + transaction.memory() + held_ +
           sealed + sizeof *this;
  }
  std::size_t charged = 0;  ///< as the clients count it
  bool is_dirty = false;    ///< is to be pumped

 private:
  static constexpr std::size_t tls_memory = 24 << 10;  // of OpenSSL, about, while nothing is said

  std::string_view unread() const noexcept { return {in_.data() + head_, tail_ - head_}; }
  bool may_parse() const noexcept;
  std::size_t room() const noexcept;
  bool has_room_for_value(bool in_log) const noexcept;
  void lands(request const& r) noexcept;

  void parse();
  void issue();
  bool proposes_change(request& r);
  void send_part(request& r, clock::time_point now);
  void on_part_sent(request& r, synod::call_status status);
  void allow_long_response(request& r, bool in_log);
  void on_long_response(request& r, std::string response);
  void fail(std::uint64_t number, synod::call_status status);
  void reject_backlog();
  bool has_backlog() const noexcept;
  bool has_hung_up() noexcept;
  void excuse_queued();
  void drain();
  void flush();
  void read_on();
  void unseal(std::size_t count);
  bool has_unsent() const noexcept;
  std::size_t write_some(boost::system::error_code& wrong);
  void on_read(boost::system::error_code wrong, std::size_t count);
  void linger();
  bool make_room();

  clients& all_;
  boost::asio::ip::tcp::socket socket_;
  std::unique_ptr<synod::adapters::encrypted_stream> tls_;
  synod::runtime::handshake_turn handshake_;
  std::uint64_t id_;
  std::uint64_t order_;
  std::uint64_t first_;  // number of the first slot
  std::uint32_t place_;
  std::string from_;
  clock::time_point since_ = clock::now();
  clock::time_point linger_until_{};

  std::vector<char> in_;
  std::size_t head_ = 0;
  std::size_t tail_ = 0;
  resp_reader reader_;
  clock::time_point parsed_at_{};  // commands that arrive together time out together

  synod::array_queue<std::unique_ptr<request>> slots_;
  std::size_t issued_ = 0;    // slots before this one have been given to the service
  std::uint32_t asked_ = 0;   // under way beside the log
  std::uint32_t told_ = 0;    // under way through it
  std::uint32_t values_ = 0;  // of asked_ and told_, those whose reply may be a whole value
  std::size_t in_log_ = 0;    // bytes of the commands that told_ counts
  std::size_t held_ = 0;      // bytes in slots
  // How long the next reply with a value is taken to be: the longest of late.
  std::size_t expected_ = 16 << 10;

  std::uint64_t last_write_ = 0;      // number of the latest write given to the service
  std::uint64_t reject_before_ = 0;   // queued requests with lower numbers are overdue
  clock::time_point reject_until_{};  // and so is the backlog that is parsed before this time

  std::string out_;
  std::string* captured_ = nullptr;
  std::size_t sent_ = 0;

  std::uint8_t protocol_ = 2;
  bool reading_ = false;    // a read is under way
  bool writing_ = false;    // the socket is awaited
  bool closing_ = false;    // nothing more is read; ends when all is answered and sent
  bool lingering_ = false;  // all is sent; what comes in is thrown away
  bool dropped_ = false;
};

}  // namespace synod_server
