// SPDX-License-Identifier: BSL-1.0
#include "apps/proxy/load.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/intrusive/list.hpp>
#include <optional>
#include <utility>

#include "apps/proxy/message.hpp"
#include "apps/proxy/proxy.hpp"

namespace synod_proxy {

// --- a server ---

namespace {
using hook =
    boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>>;
}

struct demo_server::shared {
  shared(asio::io_context& loop, std::string its_name, manners its_manners, std::uint16_t port)
      : acceptor(std::move(listen_on(loop, {"127.0.0.1", port}).front())),
        name(std::move(its_name)),
        how(its_manners) {}

  struct connection;
  void accept(std::shared_ptr<shared> const& self);

  tcp_acceptor acceptor;
  std::string name;
  manners how;
  synod::splitmix64 random{1};
  boost::intrusive::list<connection, boost::intrusive::base_hook<hook>,
                         boost::intrusive::constant_time_size<false>>
      connections;
};

struct demo_server::shared::connection : std::enable_shared_from_this<connection>, hook {
  connection(std::shared_ptr<shared> server, tcp_socket its)
      : all(std::move(server)), socket(std::move(its)), timer(socket.get_executor()) {
    asked.emplace();
  }

  void read() {
    if (error_code const wrong = asked->read(in)) return;
    if (asked->is_done()) return work();
    socket.async_read_some(in.space(),
                           [self = shared_from_this()](error_code wrong, std::size_t count) {
                             if (wrong) return;
                             self->in.received(count);
                             self->read();
                           });
  }
  void work() {
    if (all->random.below(100) < all->how.failing_percent) return answer("503 Out of Order");
    if (all->how.takes.count() == 0) return answer("200 OK");
    timer.expires_after(all->how.takes);
    timer.async_wait([self = shared_from_this()](error_code stopped) {
      if (!stopped) self->answer("200 OK");
    });
  }
  void answer(std::string_view status) {
    out = "HTTP/1.1 " + std::string{status} +
          "\r\nContent-Length: " + std::to_string(all->name.size()) + "\r\n\r\n" + all->name;
    asked.emplace();
    write_all(socket, out, [self = shared_from_this()](error_code wrong, bool) {
      if (!wrong) self->read();
    });
  }

  std::shared_ptr<shared> all;
  tcp_socket socket;
  asio::basic_waitable_timer<std::chrono::steady_clock,
                             asio::wait_traits<std::chrono::steady_clock>,
                             asio::io_context::executor_type>
      timer;
  input in;
  std::optional<request> asked;
  std::string out;
};

void demo_server::shared::accept(std::shared_ptr<shared> const& self) {
  acceptor.async_wait(tcp_acceptor::wait_read, [self](error_code wrong) {
    tcp_socket socket{self->acceptor.get_executor()};
    if (!wrong) wrong = os::accept_socket(self->acceptor, socket);
    if (wrong == asio::error::would_block) return self->accept(self);
    if (wrong) return;
    prepare(socket);
    auto const one = std::make_shared<connection>(self, std::move(socket));
    self->connections.push_back(*one);
    one->read();
    self->accept(self);
  });
}

demo_server::demo_server(asio::io_context& loop, std::string name, manners how, std::uint16_t port)
    : all_(std::make_shared<shared>(loop, std::move(name), how, port)) {
  all_->accept(all_);
}

demo_server::~demo_server() {
  error_code ignored;
  all_->acceptor.close(ignored);
  for (shared::connection& one : all_->connections) {
    one.socket.close(ignored);
    one.timer.cancel();
  }
}

std::uint16_t demo_server::port() const { return all_->acceptor.local_endpoint().port(); }

// --- clients ---

namespace {

using clock = std::chrono::steady_clock;

struct load_client : std::enable_shared_from_this<load_client> {
  load_client(asio::io_context& loop, std::uint16_t at, clock::time_point end, load_report& to)
      : socket(loop.get_executor()), port(at), until(end), report(to) {}

  void connect() {
    if (clock::now() >= until) return;
    error_code ignored;
    socket.close(ignored);
    in = {};
    if (os::open_socket(socket, tcp::v4())) return failed();
    socket.async_connect({asio::ip::address_v4::loopback(), port},
                         [self = shared_from_this()](error_code wrong) {
                           if (wrong) return self->failed();
                           prepare(self->socket);
                           self->ask();
                         });
  }
  void ask() {
    if (clock::now() >= until) return;
    began = now();
    heard.emplace();
    write_all(socket, line, [self = shared_from_this()](error_code wrong, bool) {
      wrong ? self->failed() : self->read();
    });
  }
  void read() {
    socket.async_read_some(in.space(),
                           [self = shared_from_this()](error_code wrong, std::size_t count) {
                             self->in.received(count);
                             if (!wrong) wrong = self->heard->read(self->in);
                             if (wrong) return self->failed();
                             self->heard->is_done() ? self->answered() : self->read();
                           });
  }
  void answered() {
    ++report.requests;
    if (heard->status != 200) ++report.errors;
    report.latencies.record(now() - began);
    heard->keep_alive() ? ask() : connect();
  }
  void failed() {
    ++report.requests;
    ++report.errors;
    asio::post(socket.get_executor(), [self = shared_from_this()] { self->connect(); });
  }

  std::string const line = "GET / HTTP/1.1\r\nHost: demo\r\n\r\n";
  tcp_socket socket;
  std::uint16_t port;
  clock::time_point until;
  load_report& report;
  input in;
  std::optional<response> heard;
  synod::instant began{};
};

}  // namespace

void send_load(asio::io_context& loop, std::uint16_t port, std::uint32_t connections,
               clock::time_point until, load_report& report) {
  for (std::uint32_t i = 0; i < connections; ++i) {
    std::make_shared<load_client>(loop, port, until, report)->connect();
  }
}

}  // namespace synod_proxy
