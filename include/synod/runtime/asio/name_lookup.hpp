// SPDX-License-Identifier: BSL-1.0
// Host name lookups that delay neither each other nor shutdown. Asio's resolver runs all lookups
// of an io_context in one thread, and the io_context's destructor joins it.
#pragma once

#include <netdb.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstring>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/any_handler.hpp"
#include "synod/runtime/asio/blocked_signals.hpp"
#include "synod/runtime/asio/sockets.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// An error, or at least one endpoint, without duplicates and in the system's order of preference.
struct lookup_result {
  boost::system::error_code failed;
  std::vector<boost::asio::ip::tcp::endpoint> endpoints;
};

inline boost::system::error_code lookup_error(int status, int number) {
  // Without a free descriptor, glibc may claim that the name does not exist.
  if (number == EMFILE || number == ENFILE) return system_code(number);
  if (status == EAI_SYSTEM && number != 0) return system_code(number);
  if (status == EAI_MEMORY) return system_code(ENOMEM);
  if (status == EAI_AGAIN) return boost::asio::error::host_not_found_try_again;
  if (status == EAI_FAIL) return boost::asio::error::no_recovery;
  return boost::asio::error::host_not_found;
}

/// Blocks. An empty host means the wildcard address.
inline lookup_result look_up_now(std::string const& host, std::uint16_t port) {
  ::addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_PASSIVE;
  ::addrinfo* first = nullptr;
  std::string const service = std::to_string(port);
  int status = 0;
  do {
    errno = 0;
    status = ::getaddrinfo(host.empty() ? nullptr : host.c_str(), service.c_str(), &hints, &first);
  } while (status == EAI_SYSTEM && errno == EINTR);
  if (status != 0) return {lookup_error(status, errno), {}};

  std::unique_ptr<::addrinfo, void (*)(::addrinfo*)> const owned{first, &::freeaddrinfo};
  std::vector<boost::asio::ip::tcp::endpoint> found;
  for (::addrinfo const* each = first; each != nullptr; each = each->ai_next) {
    if (each->ai_family != AF_INET && each->ai_family != AF_INET6) continue;
    boost::asio::ip::tcp::endpoint at;
    std::memcpy(at.data(), each->ai_addr, each->ai_addrlen);
    if (std::find(found.begin(), found.end(), at) == found.end()) found.push_back(at);
    if (host.empty()) break;  // the wildcards of IPv4 and IPv6 overlap
  }
  if (found.empty()) return {boost::asio::error::host_not_found, {}};
  return {{}, std::move(found)};
}

/// Its handler waits on `wake`, so the loop owns it like that of any other operation.
struct lookup_request {
  explicit lookup_request(boost::asio::io_context& loop)
      : wake(loop, std::chrono::steady_clock::time_point::max()) {}
  void complete(lookup_result found) {
    result = std::move(found);
    wake.cancel();
  }

  boost::asio::steady_timer wake;
  lookup_result result;
  bool is_cancelled = false;
};

/// The lookups of one loop: a detached thread for each distinct HOST:PORT in flight.
class lookup_service final : public boost::asio::io_context::service {
 public:
  static inline boost::asio::io_context::id id;

  explicit lookup_service(boost::asio::io_context& loop) : service(loop) { mailbox_->loop = &loop; }

  void start(std::string const& host, std::uint16_t port,
             std::shared_ptr<lookup_request> const& request) {
    query const name{host, port};
    std::erase_if(late_, [](auto const& each) { return clock::now() > each.second.expires; });
    if (auto late = late_.extract(name)) return request->complete(std::move(late.mapped().result));
    auto const [entry, is_new] = waiting_.try_emplace(name);
    std::erase_if(entry->second, [](auto const& each) { return each.expired(); });
    entry->second.push_back(request);
    if (is_new) spawn(name);
  }

 private:
  using clock = std::chrono::steady_clock;
  using query = std::pair<std::string, std::uint16_t>;
  struct mailbox {
    std::mutex mutex;
    boost::asio::io_context* loop = nullptr;  // null after shutdown
  };
  struct late_result {
    lookup_result result;
    clock::time_point expires;
  };

  void shutdown() override {
    std::lock_guard const lock(mailbox_->mutex);
    mailbox_->loop = nullptr;
  }

  void spawn(query const& name) {
    blocked_signals const inherited;
    try {
      std::thread([this, name, to = mailbox_] {
        std::function<void()> done = [this, name, found = look_up_now(name.first, name.second)] {
          deliver(name, found);
        };
        std::lock_guard const lock(to->mutex);
        if (to->loop != nullptr) post_to(*to->loop, std::move(done));
      }).detach();
    } catch (std::system_error const&) {
      deliver(name, {system_code(EAGAIN), {}});
    }
  }

  void deliver(query const& name, lookup_result const& found) {
    bool is_used = false;
    auto const entry = waiting_.extract(name);
    for (auto const& each : entry.mapped()) {
      auto const request = each.lock();
      if (!request || request->is_cancelled) continue;
      request->complete(found);
      is_used = true;
    }
    // Kept for the retry, or a name service slower than the caller's timeout would never succeed.
    if (!is_used && !found.failed) late_[name] = {found, clock::now() + std::chrono::seconds(30)};
  }

  std::shared_ptr<mailbox> mailbox_ = std::make_shared<mailbox>();
  std::map<query, std::vector<std::weak_ptr<lookup_request>>> waiting_;
  std::map<query, late_result> late_;
};

/// One asynchronous lookup at a time. The loop must run in one thread and allow `post` from others.
class name_lookup {
 public:
  explicit name_lookup(boost::asio::io_context& loop) : loop_(loop) {}
  name_lookup(name_lookup const&) = delete;
  name_lookup& operator=(name_lookup const&) = delete;
  ~name_lookup() { cancel(); }

  /// Calls `then` later, from the loop; never after `cancel`, another `start` or destruction.
  /// A numeric address needs no thread.
  void start(std::string const& host, std::uint16_t port, std::function<void(lookup_result)> then) {
    cancel();
    auto request = std::make_shared<lookup_request>(loop_);
    request_ = request;
    wait_on(request->wake, [request, then = std::move(then)] {
      if (!request->is_cancelled) then(std::move(request->result));
    });
    boost::system::error_code not_numeric;
    auto const address = boost::asio::ip::make_address(host, not_numeric);
    if (!not_numeric) return request->complete({{}, {{address, port}}});
    boost::asio::use_service<lookup_service>(loop_).start(host, port, request);
  }

  void cancel() {
    if (auto const request = std::exchange(request_, {}).lock()) {
      request->is_cancelled = true;
      request->wake.cancel();
    }
  }

 private:
  boost::asio::io_context& loop_;
  std::weak_ptr<lookup_request> request_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
