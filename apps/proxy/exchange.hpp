// SPDX-License-Identifier: BSL-1.0
// One request at one backend, and its response.
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apps/proxy/backends.hpp"
#include "apps/proxy/message.hpp"
#include "synod/resilience.hpp"

namespace synod_proxy {

/// A request as all its attempts share it.
struct forwarded_request {
  request message;
  std::vector<std::uint32_t> tried;
  bool wants_keep_alive = false;
  /// How long an attempt may take; zero: until it is stopped.
  std::chrono::milliseconds attempt_timeout{};
  /// How long the upload may continue after an early 2xx response.
  std::chrono::milliseconds upload_timeout{};
  /// Receives each 1xx response.
  std::function<void(std::string_view)> on_interim;

  /// Whether it may be executed twice (RFC 9110, 9.2.2).
  bool is_idempotent() const noexcept;
};

/// Responses up to this size are read to their end before anybody hears of them, so that another
/// attempt can take the place of one that breaks off.
inline constexpr std::uint64_t held_back = 64 << 10;

class exchange : public std::enable_shared_from_this<exchange> {
 public:
  /// Is told once after `begin` and after each `read_on`: no failure, or the failure and its cause.
  using listener = std::function<void(std::shared_ptr<exchange> const&,
                                      std::optional<synod::call_failure>, error_code)>;

  exchange(backends& all, std::shared_ptr<forwarded_request> what);
  exchange(exchange const&) = delete;
  exchange& operator=(exchange const&) = delete;
  /// Keeps the connection where the response was read to its end, and closes it otherwise.
  ~exchange();

  void begin(listener then);
  /// More of the response, into `answer().out`.
  void read_on(listener then);
  /// Nobody waits for it any more.
  void stop(error_code why);

  response& answer() noexcept { return *answer_; }

 private:
  void connect(std::size_t nth);
  void limit_time();
  void new_answer();
  void send();
  void send_rest();
  void finish_upload();
  bool is_uploaded() const noexcept { return sent_ == what_->message.out.size(); }
  void read();
  error_code parse();
  void on_read(error_code wrong, std::size_t count);
  void fail(error_code why, bool reached_backend);
  void tell(std::optional<synod::call_failure> failure, error_code why);
  void settle(synod::call_outcome how);

  backends& all_;
  std::shared_ptr<forwarded_request> what_;
  balancing::permit permit_;
  std::uint32_t which_ = synod::no_backend;
  std::size_t place_ = 0;  // among those that were tried, from 1
  synod::instant began_{};
  std::unique_ptr<backend_connection> connection_;
  std::optional<response> answer_;
  listener then_;
  std::optional<asio::steady_timer> deadline_;
  std::optional<asio::steady_timer> upload_deadline_;
  std::size_t sent_ = 0;  // bytes of the request
  bool is_sending_ = false;
  bool is_told_ = false;  // of the beginning of the response
};

}  // namespace synod_proxy
