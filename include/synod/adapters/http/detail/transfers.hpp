// SPDX-License-Identifier: BSL-1.0
// HTTP requests by libcurl, in a thread of their own.
#pragma once

#include <curl/curl.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <new>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "synod/adapters/detail/backend_tls.hpp"
#include "synod/adapters/detail/lock_engine/text.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/time.hpp"
#include "synod/runtime/asio/blocked_signals.hpp"
#include "synod/service/detail/cancellation.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

/// Each has its own connections, so that renewals never wait for other requests.
enum class http_lane : std::uint8_t { urgent, duplicate, ordinary, watch };

/// The body of a response, while it arrives. Thread-safe.
class http_stream {
 public:
  /// Returns the number of unread bytes.
  std::size_t append(std::string_view bytes) {
    std::unique_lock lock(mutex_);
    std::size_t const size = unread_.append(bytes).size();
    cancellation const arrival = arrival_;
    lock.unlock();
    arrival.cancel();
    return size;
  }
  /// `next` is signalled when more arrives, or the response ends.
  std::string take_lines(cancellation const& next) {
    std::lock_guard const lock(mutex_);
    arrival_ = next;
    std::string lines = unread_.substr(0, unread_.rfind('\n') + 1);
    unread_.erase(0, lines.size());
    return lines;
  }

 private:
  std::mutex mutex_;
  std::string unread_;
  cancellation arrival_;
};

struct http_transfer {
  std::string method;
  std::string url;
  std::string connect_to;  ///< if the URL has another host: "::HOST:PORT"
  std::vector<std::string> headers;
  std::string request;
  duration connect_timeout;
  duration timeout;
  http_lane lane = http_lane::ordinary;
  bool needs_new_connection = false;
  std::unique_ptr<http_stream> stream;  ///< instead of `response`

  std::atomic<bool> is_aborted{false};
  cancellation finished;  ///< then the rest may be read

  ::CURLcode outcome = CURLE_OK;
  std::array<char, CURL_ERROR_SIZE> error{};
  long status = 0;
  std::string response;
  std::string index;     ///< the header X-Consul-Index
  std::string filtered;  ///< the header X-Consul-Results-Filtered-By-ACLs
  duration retry_after;
  int copies = 0;  ///< libcurl repeats a request whose connection turns out to be closed
};
using http_transfer_ptr = std::shared_ptr<http_transfer>;

/// Thread-safe.
class http_transfers {
 public:
  static constexpr std::size_t max_response_bytes = std::size_t{64} << 20;

  http_transfers(backend_tls tls, std::size_t max_watches) : tls_(std::move(tls)) {
    [[maybe_unused]] static ::CURLcode const once = ::curl_global_init(CURL_GLOBAL_DEFAULT);
    multi_.reset(::curl_multi_init());
    if (!multi_) throw std::bad_alloc{};
    ::curl_multi_setopt(multi_.get(), CURLMOPT_MAXCONNECTS,
                        static_cast<long>(std::min(max_watches, std::size_t{10'000}) + 16));
    runtime::blocked_signals const inherited;
    thread_ = std::thread([this] { run(); });
  }
  http_transfers(http_transfers const&) = delete;
  http_transfers& operator=(http_transfers const&) = delete;
  ~http_transfers() { close(); }

  void close() {
    is_closed_ = true;
    ::curl_multi_wakeup(multi_.get());
    if (thread_.joinable()) thread_.join();
  }
  void start(http_transfer_ptr const& one) {
    {
      std::lock_guard const lock(mutex_);
      lane_of(*one).queue.push_back(one);
    }
    ::curl_multi_wakeup(multi_.get());
  }
  void abort(http_transfer& one) {
    one.is_aborted = true;
    ::curl_multi_wakeup(multi_.get());
  }

 private:
  using list_ptr = std::unique_ptr<::curl_slist, decltype(&::curl_slist_free_all)>;
  struct lane {
    std::size_t free;
    std::deque<http_transfer_ptr> queue{};
  };
  struct running {
    http_transfer_ptr transfer;
    list_ptr headers;
    list_ptr connect_to;
  };

  lane& lane_of(http_transfer const& one) { return lanes_.at(static_cast<std::size_t>(one.lane)); }
  void run() {
    while (!is_closed_) {
      for (lane& each : lanes_) admit(each);
      int count = 0;
      ::curl_multi_perform(multi_.get(), &count);
      std::vector<std::pair<::CURL*, ::CURLcode>> ended;
      while (::CURLMsg const* const done = ::curl_multi_info_read(multi_.get(), &count))
        ended.emplace_back(done->easy_handle, done->data.result);
      for (auto const& [handle, each] : running_) {
        if (each.transfer->is_aborted) ended.emplace_back(handle, CURLE_ABORTED_BY_CALLBACK);
      }
      for (auto const& [handle, outcome] : ended) finish(handle, outcome);
      if (ended.empty()) ::curl_multi_poll(multi_.get(), nullptr, 0, 60'000, nullptr);
    }
    while (!running_.empty()) finish(running_.begin()->first, CURLE_ABORTED_BY_CALLBACK);
  }
  void admit(lane& from) {
    while (from.free != 0) {
      std::unique_lock lock(mutex_);
      if (from.queue.empty()) return;
      http_transfer_ptr const next = std::move(from.queue.front());
      from.queue.pop_front();
      lock.unlock();
      if (next->is_aborted) {
        next->outcome = CURLE_ABORTED_BY_CALLBACK;
        next->finished.cancel();
        continue;
      }
      --from.free;
      begin(next);
    }
  }
  static list_ptr list_of(std::vector<std::string> const& lines) {
    ::curl_slist* list = nullptr;
    for (std::string const& each : lines) {
      if (each.empty()) continue;
      list = ::curl_slist_append(list, each.c_str());
      if (list == nullptr) throw std::bad_alloc{};
    }
    return {list, &::curl_slist_free_all};
  }
  void begin(http_transfer_ptr const& one) {
    ::CURL* const handle = ::curl_easy_init();
    if (handle == nullptr) throw std::bad_alloc{};
    running const& added =
        running_.emplace(handle, running{one, list_of(one->headers), list_of({one->connect_to})})
            .first->second;
    auto const set = [handle](::CURLoption option, auto value) {
      ::curl_easy_setopt(handle, option, value);
    };
    auto const in_ms = [](duration span) {
      return static_cast<long>(std::min(span, hours(1)).ns / 1'000'000 + 1);
    };
    set(CURLOPT_URL, one->url.c_str());
    set(CURLOPT_CONNECT_TO, added.connect_to.get());
    set(CURLOPT_PROXY, "");
    set(CURLOPT_HTTPHEADER, added.headers.get());
    // With HTTP/2, a request that times out would leave its dead connection in use.
    set(CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
    set(CURLOPT_FRESH_CONNECT, one->needs_new_connection ? 1L : 0L);
    set(CURLOPT_NOSIGNAL, 1L);
    // A quiet watch would not notice a dead connection.
    set(CURLOPT_TCP_KEEPALIVE, 1L);
    set(CURLOPT_TCP_KEEPIDLE, 5L);
    set(CURLOPT_TCP_KEEPINTVL, 1L);
    set(CURLOPT_CONNECTTIMEOUT_MS, in_ms(one->connect_timeout));
    set(CURLOPT_TIMEOUT_MS, in_ms(one->timeout));
    if (one->method != "GET") {
      set(CURLOPT_CUSTOMREQUEST, one->method.c_str());
      set(CURLOPT_POSTFIELDSIZE, static_cast<long>(one->request.size()));
      set(CURLOPT_POSTFIELDS, one->request.data());
    }
    if (!tls_.authorities.empty()) {
      set(CURLOPT_CAINFO, tls_.authorities.c_str());
      set(CURLOPT_CAPATH, static_cast<char const*>(nullptr));
#if LIBCURL_VERSION_NUM >= 0x075700
      set(CURLOPT_CA_CACHE_TIMEOUT, 0L);
#endif
    }
    if (!tls_.certificate.empty()) set(CURLOPT_SSLCERT, tls_.certificate.c_str());
    if (!tls_.key.empty()) set(CURLOPT_SSLKEY, tls_.key.c_str());
    set(CURLOPT_KEYPASSWD, "");  // or OpenSSL would ask on the terminal
    set(CURLOPT_ERRORBUFFER, one->error.data());
    set(CURLOPT_WRITEFUNCTION, &on_body);
    set(CURLOPT_HEADERFUNCTION, &on_header);
    set(CURLOPT_PREREQFUNCTION, &on_sending);
    for (::CURLoption const each : {CURLOPT_WRITEDATA, CURLOPT_HEADERDATA, CURLOPT_PREREQDATA})
      set(each, static_cast<void*>(one.get()));
    if (::curl_multi_add_handle(multi_.get(), handle) != CURLM_OK)
      finish(handle, CURLE_FAILED_INIT);
  }
  void finish(::CURL* handle, ::CURLcode outcome) {
    auto const ended = running_.extract(handle);
    if (!ended) return;
    http_transfer& one = *ended.mapped().transfer;
    one.outcome = outcome;
    ::curl_easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &one.status);
    if (::curl_off_t pause = 0;
        ::curl_easy_getinfo(handle, CURLINFO_RETRY_AFTER, &pause) == CURLE_OK && pause > 0)
      one.retry_after = seconds(std::min<std::uint64_t>(static_cast<std::uint64_t>(pause), 60));
    ::curl_multi_remove_handle(multi_.get(), handle);
    ::curl_easy_cleanup(handle);
    ++lane_of(one).free;
    one.finished.cancel();
    if (one.stream) one.stream->append({});
  }

  static std::size_t on_body(char* data, std::size_t, std::size_t size, void* context) {
    auto& one = *static_cast<http_transfer*>(context);
    if (one.stream) return one.stream->append({data, size}) > max_response_bytes ? 0 : size;
    one.response.append(data, size);
    return one.response.size() > max_response_bytes ? 0 : size;
  }
  static std::size_t on_header(char* data, std::size_t, std::size_t size, void* context) {
    auto const read = [=](std::string_view name, std::string& value) {
      if (size <= name.size() || ::curl_strnequal(data, name.data(), name.size()) == 0) return;
      value.assign(data + name.size(), size - name.size());
      std::erase_if(value, [](char c) { return c <= ' '; });
    };
    auto& one = *static_cast<http_transfer*>(context);
    read("X-Consul-Index:", one.index);
    read("X-Consul-Results-Filtered-By-ACLs:", one.filtered);
    return size;
  }
  static int on_sending(void* context, char*, char*, int, int) {
    ++static_cast<http_transfer*>(context)->copies;
    return CURL_PREREQFUNC_OK;
  }

  backend_tls tls_;
  std::unique_ptr<::CURLM, decltype(&::curl_multi_cleanup)> multi_{nullptr, &::curl_multi_cleanup};
  std::mutex mutex_;
  std::array<lane, 4> lanes_{{{16}, {16}, {8}, {SIZE_MAX}}};
  std::map<::CURL*, running> running_;
  std::atomic<bool> is_closed_{false};
  std::thread thread_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
