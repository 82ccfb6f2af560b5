// SPDX-License-Identifier: BSL-1.0
#include "apps/etcd/listener.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <sstream>
#include <unordered_set>
#include <utility>

#include "apps/etcd/client_connection.hpp"
#include "synod/runtime/asio/sockets.hpp"

namespace synod_etcd {

class listener::state final : public connection_owner, public std::enable_shared_from_this<state> {
  using tcp = boost::asio::ip::tcp;
  using error_code = boost::system::error_code;

 public:
  state(boost::asio::io_context& loop, std::vector<tcp::acceptor> acceptors, routes served,
        listener_options options)
      : loop_(loop),
        options_(std::move(options)),
        context_(std::move(served), options_.limits),
        acceptors_(std::move(acceptors)),
        timer_(loop) {
    context_.rules = options_.rules;
    context_.make_room = [this](http_session const& asking, std::size_t size) {
      return make_room(asking, size);
    };
  }

  void start() {
    if (is_stopped_) return;
    for (std::size_t i = 0; i < acceptors_.size(); ++i) await_clients(i);
    on_timer();
  }
  void set_has_leader(bool has_leader) {
    if (!std::exchange(context_.has_leader, has_leader) || has_leader) return;
    for (auto const& each : connections_) {
      if (http_session* const session = each->session()) session->close_leader_streams();
    }
  }
  void close_connections() {
    for (auto const& each : connections_) each->close();
  }
  void drain() {
    acceptors_.clear();
    for (auto const& each : connections_) each->drain();
  }
  bool is_drained() const {
    return std::all_of(connections_.begin(), connections_.end(),
                       [](auto const& each) { return each->is_drained(); });
  }
  void stop() {
    if (std::exchange(is_stopped_, true)) return;
    acceptors_.clear();
    timer_.cancel();
    close_connections();
    turn();
  }
  transport_counters const& counters() const { return context_.counters; }
  std::vector<routed_method> const& methods() const { return context_.paths.methods(); }

  void schedule(std::shared_ptr<client_connection> which) override {
    scheduled_.push_back(std::move(which));
    if (scheduled_.size() > 1 || is_stopped_) return;
    boost::asio::post(loop_, [weak = weak_from_this()] {
      if (auto const self = weak.lock()) self->turn();
    });
  }
  void enforce_memory_limit() override {
    while (context_.counters.memory_bytes > context_.limits.max_memory_bytes &&
           evict_one(nullptr, 0)) {
    }
  }
  void warn(std::string_view topic, std::string const& text) override {
    if (options_.warn) options_.warn(topic, text);
  }

 private:
  static constexpr std::chrono::milliseconds sweep_interval{500};
  static constexpr int accepts_per_turn = 64;
  static constexpr std::size_t idle_connection_bytes = 256 << 10;
  static constexpr std::string_view alpn_protocols = "\x02h2\x08http/1.1\x08http/1.0";

  void turn() {
    context_.now = std::chrono::steady_clock::now();
    context_.backlog_read_time = {};
    pumping_.swap(scheduled_);
    for (auto const& each : pumping_) {
      each->pump();
      if (!each->is_open()) connections_.erase(each);
      enforce_memory_limit();
    }
    pumping_.clear();
    context_.counters.connections = connections_.size();
    if (!is_stopped_ && next_due() < timer_.expiry()) arm_timer();
  }

  // --- one timer for all deadlines ---

  transport_time next_due() const {
    if (context_.timeouts.empty()) return next_sweep_;
    return std::min(next_sweep_, context_.timeouts.begin()->first);
  }
  void arm_timer() {
    timer_.expires_at(next_due());
    timer_.async_wait([weak = weak_from_this()](error_code cancelled) {
      auto const self = weak.lock();
      if (self && !cancelled && !self->is_stopped_) self->on_timer();
    });
  }
  void on_timer() {
    context_.now = std::chrono::steady_clock::now();
    context_.expire_calls();
    if (context_.now >= next_sweep_) {
      next_sweep_ = context_.now + sweep_interval;
      for (auto const& each : connections_) each->sweep();
      for (std::size_t const index : std::exchange(paused_acceptors_, {})) accept_clients(index);
      if (options_.tls != nullptr) options_.tls->look();
    }
    arm_timer();
  }

  // --- accepting ---

  void await_clients(std::size_t index) {
    acceptors_[index].async_wait(tcp::acceptor::wait_read,
                                 [weak = weak_from_this(), index](error_code) {
                                   if (auto const self = weak.lock()) self->accept_clients(index);
                                 });
  }
  void accept_clients(std::size_t index) {
    if (acceptors_.empty()) return;
    context_.now = std::chrono::steady_clock::now();
    error_code failed;
    for (int i = 0; i < accepts_per_turn && !failed; ++i) {
      tcp::socket socket{loop_};
      failed = synod::runtime::accept_socket(acceptors_[index], socket);
      if (!failed) admit(std::move(socket), index < options_.first_plain_acceptor);
    }
    if (!failed || failed == boost::asio::error::would_block) return await_clients(index);
    warn("accept", "cannot accept a client: " + failed.message());
    paused_acceptors_.push_back(index);
  }
  void admit(tcp::socket socket, bool uses_tls) {
    error_code failed;
    std::ostringstream name;
    name << socket.remote_endpoint(failed);
    if (!failed) socket.non_blocking(true, failed);
    if (!failed) socket.set_option(tcp::no_delay{true}, failed);
    if (failed) return;
    if (connections_.size() >= context_.limits.max_clients && !evict_idle()) {
      ++context_.counters.rejected;
      return warn("rejected", "client " + name.str() +
                                  " rejected: " + std::to_string(connections_.size()) +
                                  " are connected (--max-clients)");
    }
    synod::runtime::enable_keep_alive(socket);
    auto const admitted = std::make_shared<client_connection>(
        *this, context_, std::move(socket), name.str(), uses_tls ? begin_tls() : nullptr);
    connections_.insert(admitted);
    ++context_.counters.accepted;
    context_.counters.connections = connections_.size();
    admitted->pump();
  }
  // Closes the connection that has been without a call for longest. Its client can connect again.
  bool evict_idle() {
    std::shared_ptr<client_connection> victim;
    for (auto const& each : connections_) {
      if (each->is_idle() && (!victim || each->last_progress() < victim->last_progress()))
        victim = each;
    }
    if (!victim) return false;
    victim->evict("it is idle, and --max-clients is reached");
    connections_.erase(victim);
    return true;
  }

  std::unique_ptr<synod::adapters::encrypted_stream> begin_tls() const {
    if (options_.tls == nullptr) return nullptr;
    return options_.tls->accept_client(
        {.protocols = alpn_protocols,
         .requires_certificate = options_.requires_client_certificate,
         .allows_tls_1_2 = options_.allows_tls_1_2});
  }

  // --- memory ---

  // Large responses leave an eighth for everything else. They displace a client that is making
  // progress only if it holds far more.
  bool make_room(http_session const& asking, std::size_t size) {
    std::size_t const limit = context_.limits.max_memory_bytes / 8 * 7;
    if (size > limit || asking.memory() > limit - size) return false;
    while (context_.counters.memory_bytes > limit - size) {
      if (!evict_one(&asking, 2 * (asking.memory() + size))) return false;
    }
    return true;
  }
  // Closes the largest stalled connection, or else the largest with more than `tolerated` bytes.
  bool evict_one(http_session const* spared, std::size_t tolerated) {
    client_connection* victim = nullptr;
    std::pair worst{false, tolerated};
    for (auto const& each : connections_) {
      if (!each->is_open() || (spared != nullptr && each->session() == spared)) continue;
      std::pair const rank{each->memory() > idle_connection_bytes && each->is_stalled(),
                           each->memory()};
      if (rank <= worst) continue;
      worst = rank;
      victim = each.get();
    }
    if (victim == nullptr) return false;
    victim->evict("it holds " + std::to_string(worst.second) +
                  " bytes, and --client-memory-mib is used up");
    return true;
  }

  boost::asio::io_context& loop_;
  listener_options options_;
  transport_context context_;
  std::vector<tcp::acceptor> acceptors_;
  std::vector<std::size_t> paused_acceptors_;  // until the next sweep
  std::unordered_set<std::shared_ptr<client_connection>> connections_;
  std::vector<std::shared_ptr<client_connection>> scheduled_;
  std::vector<std::shared_ptr<client_connection>> pumping_;
  boost::asio::steady_timer timer_;
  transport_time next_sweep_;
  bool is_stopped_ = false;
};

listener::listener(boost::asio::io_context& loop,
                   std::vector<boost::asio::ip::tcp::acceptor> acceptors, routes served,
                   listener_options options)
    : state_(std::make_shared<state>(loop, std::move(acceptors), std::move(served),
                                     std::move(options))) {}

listener::~listener() { stop(); }
void listener::start() { state_->start(); }
void listener::set_has_leader(bool has_leader) { state_->set_has_leader(has_leader); }
void listener::close_connections() { state_->close_connections(); }
void listener::drain() { state_->drain(); }
bool listener::is_drained() const { return state_->is_drained(); }
void listener::stop() { state_->stop(); }
transport_counters const& listener::counters() const { return state_->counters(); }

std::vector<routed_method> const& listener::methods() const { return state_->methods(); }

}  // namespace synod_etcd
