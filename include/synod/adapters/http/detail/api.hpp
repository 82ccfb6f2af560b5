// SPDX-License-Identifier: BSL-1.0
// Requests to a JSON API: endpoints, the token, retries and the meaning of errors.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/adapters/detail/lock_engine/system.hpp"
#include "synod/adapters/http/detail/json.hpp"
#include "synod/adapters/http/detail/transfers.hpp"
#include "synod/base/detail/abi.hpp"
#include "synod/base/detail/backoff.hpp"
#include "synod/runtime/wire/single_line.hpp"
#include "synod/service/detail/service_options.hpp"
#include "synod/wire/detail/peer_address.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

struct http_settings {
  std::string endpoints;
  std::optional<backend_tls> tls;
  std::string token;
  std::string token_file;
  duration response_timeout;
  std::size_t max_watches;
};

/// It may reach the server more than once.
struct http_request {
  std::string method = "GET";
  std::string target{};
  std::string body{};
  duration wait{};  ///< for how long the server may hold it
  char const* accept = "application/json";
  std::optional<std::size_t> endpoint{};  ///< default: any
  int attempts = INT32_MAX;               ///< then it fails as `unknown`
};

struct http_response {
  long status = 0;
  std::string body{};
  std::optional<std::uint64_t> index{};
  std::size_t endpoint = 0;
  bool was_repeated = false;
  bool is_filtered = false;  ///< Consul has omitted results that the token may not read

  bool is_ok() const noexcept { return status / 100 == 2; }
};

/// For the client's thread.
class http_api {
 public:
  /// How long a waiter pauses if it cannot watch.
  static constexpr duration poll_interval = seconds(1);

  http_api(environment& surroundings, http_settings settings)
      : in(surroundings),
        settings_(std::move(settings)),
        transfers_(settings_.tls.value_or(backend_tls{}), settings_.max_watches) {
    for (std::string const& each : split(settings_.endpoints, ',')) add_endpoint(each);
    if (settings_.response_timeout == duration{})
      throw service_error("response_timeout: must be positive");
    if (!settings_.token.empty() && !settings_.token_file.empty())
      throw service_error("token_file: cannot be combined with token");
    if (has_control_character(settings_.token))
      throw service_error("token: must not contain control characters");
    backend_tls const files = settings_.tls.value_or(backend_tls{});
    // No value is repeated: it may be a secret instead of its path.
    for (auto const& [name, path] : {std::pair{"certificate", files.certificate},
                                     {"key", files.key},
                                     {"authorities", files.authorities}}) {
      if (!path.empty() && std::ifstream(path).peek() == EOF)
        throw service_error(std::string{"tls: cannot read the file that `"} + name + "` names");
    }
    if (!load_token()) throw service_error("token_file: cannot read one line from this file");
  }

  environment& in;

  void close() { transfers_.close(); }
  bool can_watch() const {
    return watches_ < settings_.max_watches && in.clock.now() >= watches_resume_;
  }
  /// Holders leave half of the watches to waiters and observers, which would otherwise poll.
  bool has_spare_watch() const { return can_watch() && 2 * watches_ < settings_.max_watches; }

  /// Grows whenever the file has another token.
  std::uint64_t token_number() {
    (void)load_token();
    return token_number_;
  }
  std::size_t preferred_endpoint() const noexcept { return preferred_; }
  /// One attempt, whose body goes to its `stream`. It counts as a watch until it is dropped, which
  /// aborts it.
  http_transfer_ptr open_stream(http_request const& request) {
    http_transfer_ptr const transfer = prepare(request, preferred_, 0, false);
    transfer->stream = std::make_unique<http_stream>();
    // Ending a stream closes its connection, so it must not take one that a renewal could reuse.
    transfer->needs_new_connection = true;
    ++watches_;
    transfers_.start(transfer);
    return {transfer.get(), [this, transfer, link = abort_when_shedding(transfer)](http_transfer*) {
              --watches_;
              transfers_.abort(*transfer);
            }};
  }

  /// Yields a success, a 404 or a 409. Sets `was_sent` if the server may have executed the request
  /// although it fails.
  task<reply<http_response>> send(call_scope& scope, http_request const& request,
                                  bool* was_sent = nullptr) {
    int copies = 0;
    std::size_t untrusted = 0;
    instant starting_until;
    bool is_unresolved = false;
    subscription retrying;
    http_transfer_ptr first;  // of a renewal; it goes on beside later attempts
    std::size_t const first_endpoint = request.endpoint.value_or(preferred_);
    for (int attempt = 0; scope.is_active(); ++attempt) {
      if (attempt == request.attempts) co_return call_status::unknown;
      if (attempt != 0) co_await scope.sleep(pause_before(attempt));
      std::size_t endpoint = request.endpoint.value_or(preferred_);
      if (!scope.is_active()) break;
      http_transfer_ptr transfer = prepare(request, endpoint, attempt, scope.is_urgent);
      // The connection may lead to a failed server, but without DNS it is the only one.
      transfer->needs_new_connection = attempt != 0 && !is_unresolved;
      if (first) transfer->lane = http_lane::duplicate;
      if (attempt == 0 && scope.is_urgent) first = prolong(transfer, scope.remaining());
      bool is_finished = co_await perform(scope, transfer, first);
      if (!is_finished && transfer == first && scope.is_active()) {
        if (preferred_ == endpoint) preferred_ = (endpoint + 1) % endpoints_.size();
        continue;
      }
      if (first && has_succeeded(*first)) {
        transfer = first;
        endpoint = first_endpoint;
        is_finished = true;
      }
      if (!is_finished && was_sent != nullptr) *was_sent = true;
      if (!is_finished) break;
      copies += transfer->copies;
      call_status const status = status_of(*transfer, endpoint);
      if (transfer->outcome != CURLE_ABORTED_BY_CALLBACK)
        in.is_cut_off = status == call_status::unknown;
      if (was_sent != nullptr) *was_sent = copies > (status == call_status::unknown ? 0 : 1);
      if (status == call_status::done) {
        has_worked_ = true;
        co_return http_response{transfer->status,
                                std::move(transfer->response),
                                to_number<std::uint64_t>(transfer->index),
                                endpoint,
                                copies > 1,
                                transfer->filtered == "true"};
      }
      // A server that has just come back denies requests until it has loaded its roles.
      if (transfer->status == 403 && scope.now() < starting_until) continue;
      if (status != call_status::unknown) co_return status;
      if (!retrying && !transfer->is_aborted) retrying = in.count_retry();
      if (has_worked_ || static_cast<std::size_t>(attempt) + 1 >= endpoints_.size())
        starting_until = scope.now() + seconds(10);
      is_unresolved = is_unresolved || transfer->outcome == CURLE_COULDNT_RESOLVE_HOST ||
                      mentions(transfer->error.data(), "Resolving timed out");
      if (is_refusal(*transfer)) shed_watches();
      if (preferred_ == endpoint && !transfer->is_aborted)
        preferred_ = (endpoint + 1) % endpoints_.size();
      untrusted = is_untrusted(transfer->outcome) ? untrusted + 1 : 0;
      if (untrusted == endpoints_.size()) co_return call_status::permission_denied;
      co_await scope.sleep(requested_pause(scope, *transfer));
    }
    co_return scope.status();
  }
  call_status reject(http_response const& response, call_status as = call_status::not_understood) {
    report(response.endpoint, "unexpected response " + std::to_string(response.status),
           response.body);
    return as;
  }
  /// Adds the server's reason, without any token.
  void report(std::size_t endpoint, std::string const& what, std::string const& body) {
    std::string text = text_at(parse_json(body), "message");
    if (text.empty()) text = body;
    for (std::string const* secret : {&settings_.token, &previous_token_}) {
      for (std::size_t at = 0; !secret->empty() && (at = text.find(*secret, at)) != text.npos;
           at += 7)
        text.replace(at, secret->size(), "(token)");
    }
    text.resize(std::min(text.find_last_not_of("\r\n") + 1, std::size_t{400}));
    in.errors.report(endpoints_[endpoint].name + ": " + what + (text.empty() ? "" : ": ") +
                     runtime::single_line(text));
  }

 private:
  struct endpoint_url {
    std::string name;
    std::string url;
    std::string connect_to;
  };

  void add_endpoint(std::string_view text) {
    bool const is_https = text.starts_with("https://");
    bool const is_http = text.starts_with("http://");
    if (is_http && settings_.tls) throw service_error("endpoints: http:// contradicts tls");
    if (is_https || is_http) text.remove_prefix(text.find('/') + 2);
    if (text.ends_with('/')) text.remove_suffix(1);
    std::string name{text};
    if ((is_https || is_http) && !name.empty() && (name.ends_with(']') || !mentions(name, ":")))
      name += is_https ? ":443" : ":80";
    auto const address = parse_peer_address(name);
    // The text is not repeated: a URL may contain a password.
    if (!address || address->port == 0 || name.find_first_of("@?# ") != name.npos ||
        has_control_character(name))
      throw service_error("endpoints: expected [http[s]://]HOST:PORT, separated by commas");
    std::string const scheme = is_https || settings_.tls ? "https://" : "http://";
    if (!settings_.tls || settings_.tls->server_name.empty())
      return endpoints_.push_back({name, scheme + name, ""});
    peer_address const expected{settings_.tls->server_name, address->port};
    endpoints_.push_back({name, scheme + adapters::to_text(expected), "::" + name});
  }
  /// The previous token stays while the file is being replaced.
  bool load_token() {
    if (settings_.token_file.empty()) return true;
    std::string text(std::size_t{64} << 10, '\0');
    std::ifstream file(settings_.token_file, std::ios::binary);
    file.read(text.data(), static_cast<std::streamsize>(text.size()));
    text.resize(static_cast<std::size_t>(file.gcount()));
    text.erase(text.find_last_not_of(" \t\r\n") + 1);
    if (text.starts_with("\xef\xbb\xbf")) text.erase(0, 3);
    text.erase(0, text.find_first_not_of(" \t\r\n"));
    if (!file.eof() || text.empty() || has_control_character(text)) return false;
    if (text == settings_.token) return true;
    previous_token_ = std::exchange(settings_.token, text);
    ++token_number_;
    return true;
  }

  static duration pause_before(int attempt) {
    constexpr synod::detail::backoff pauses{milliseconds(10), milliseconds(640)};
    std::uint64_t const longest = pauses.at(static_cast<std::uint64_t>(attempt)).ns;
    return {longest / 2 + random_bits() % (longest / 2)};
  }
  /// A renewal does not wait until its lease is lost.
  static duration requested_pause(call_scope const& scope, http_transfer const& refused) {
    return std::min(refused.retry_after,
                    scope.is_urgent ? duration{scope.remaining().ns / 2} : no_timeout);
  }
  /// Lets it run until the result is dropped. Null if it may run that long already.
  http_transfer_ptr prolong(http_transfer_ptr const& transfer, duration timeout) {
    if (timeout <= transfer->timeout) return nullptr;
    transfer->timeout = timeout;
    return {transfer.get(), [this, transfer](http_transfer*) {
              if (!transfer->finished.is_cancelled()) transfers_.abort(*transfer);
            }};
  }
  static bool has_succeeded(http_transfer const& one) {
    return one.finished.is_cancelled() && one.outcome == CURLE_OK && one.status / 100 == 2;
  }
  duration& latency_of(http_transfer const& one) {
    return one.method == "GET" ? read_latency_ : write_latency_;
  }

  http_transfer_ptr prepare(http_request const& request, std::size_t endpoint, int attempt,
                            bool is_urgent) {
    if (!load_token()) in.errors.report("cannot read one line from token_file");
    auto transfer = std::make_shared<http_transfer>();
    transfer->method = request.method;
    transfer->url = endpoints_[endpoint].url + request.target;
    transfer->connect_to = endpoints_[endpoint].connect_to;
    transfer->headers = {"Content-Type: application/json", std::string{"Accept: "} + request.accept,
                         "Expect:", "User-Agent: synod"};
    if (!settings_.token.empty())
      transfer->headers.push_back("Authorization: Bearer " + settings_.token);
    transfer->request = request.body;
    std::size_t const round = static_cast<std::size_t>(attempt) / endpoints_.size();
    std::uint64_t const least = std::min(settings_.response_timeout, hours(1)).ns;
    transfer->connect_timeout = {std::clamp(3 * latency_of(*transfer).ns,
                                            least << std::min(round, std::size_t{2}), 4 * least)};
    transfer->timeout = {transfer->connect_timeout.ns + request.wait.ns / 10 * 11};
    transfer->lane = is_urgent ? http_lane::urgent : http_lane::ordinary;
    if (request.wait != duration{}) transfer->lane = http_lane::watch;
    return transfer;
  }
  task<bool> perform(call_scope& scope, http_transfer_ptr const& transfer,
                     http_transfer_ptr const& first) {
    bool const is_watch = transfer->lane == http_lane::watch;
    subscription const link = is_watch ? abort_when_shedding(transfer) : nullptr;
    instant const began = scope.now();
    watches_ += is_watch ? 1 : 0;
    subscription const race =
        first && first != transfer ? abort_on_success(*first, transfer) : nullptr;
    transfers_.start(transfer);
    bool const is_finished = co_await scope.wait(
        transfer->finished, transfer == first ? transfer->connect_timeout : no_timeout);
    watches_ -= is_watch ? 1 : 0;
    if (!is_finished && transfer != first) transfers_.abort(*transfer);
    if (!is_watch && !transfer->is_aborted) latency_of(*transfer) = scope.now() - began;
    co_return is_finished;
  }
  subscription abort_on_success(http_transfer const& earlier, http_transfer_ptr const& later) {
    return earlier.finished.subscribe([this, &earlier, later] {
      if (earlier.outcome == CURLE_OK && earlier.status / 100 == 2) transfers_.abort(*later);
    });
  }
  subscription abort_when_shedding(http_transfer_ptr const& watch) {
    return shedding_.subscribe([this, watch] { transfers_.abort(*watch); });
  }
  /// As by a server that limits the connections of one address.
  static bool is_refusal(http_transfer const& failed) {
    return failed.needs_new_connection && failed.lane != http_lane::watch &&
           ((failed.status == 429 && failed.retry_after == duration{}) ||
            failed.outcome == CURLE_GOT_NOTHING || failed.outcome == CURLE_RECV_ERROR ||
            failed.outcome == CURLE_SEND_ERROR || failed.outcome == CURLE_SSL_CONNECT_ERROR);
  }
  /// Frees their connections for renewals.
  void shed_watches() {
    if (watches_ == 0) return;
    in.errors.report(
        "the server refuses connections, perhaps for its limit per address; watches pause for 30 "
        "s");
    watches_resume_ = in.clock.now() + seconds(30);
    std::exchange(shedding_, {}).cancel();
  }

  static bool is_untrusted(::CURLcode outcome) {
    return outcome == CURLE_PEER_FAILED_VERIFICATION || outcome == CURLE_SSL_CERTPROBLEM ||
           outcome == CURLE_SSL_CACERT_BADFILE;
  }
  /// The server has rejected the client's certificate, or does not use TLS.
  static bool is_tls_mismatch(char const* error) {
    return (mentions(error, "alert") && mentions(error, "certificate")) ||
           mentions(error, "unknown ca") || mentions(error, "wrong version number");
  }
  /// `unknown` if another attempt may succeed.
  call_status status_of(http_transfer const& done, std::size_t endpoint) {
    if (done.response.size() > http_transfers::max_response_bytes)
      return in.fail(call_status::result_too_large, "a response exceeds 64 MiB");
    if (done.outcome == CURLE_ABORTED_BY_CALLBACK) return call_status::unknown;
    if (done.outcome != CURLE_OK) {
      report(endpoint, ::curl_easy_strerror(done.outcome),
             done.outcome == CURLE_OPERATION_TIMEDOUT || done.outcome == CURLE_COULDNT_CONNECT
                 ? ""
                 : done.error.data());
      return is_tls_mismatch(done.error.data()) ? call_status::permission_denied
                                                : call_status::unknown;
    }
    if (done.filtered == "true") report(endpoint, "the token may not read all results", "");
    if (done.status / 100 == 2) return call_status::done;
    call_status const status = status_of_error(done.status, done.response);
    if (status != call_status::done)
      report(endpoint, "status " + std::to_string(done.status), done.response);
    return status;
  }
  /// Older versions of Consul report most errors as 500, so the text decides too.
  static call_status status_of_error(long status, std::string const& text) {
    static constexpr std::array<std::pair<std::string_view, call_status>, 8> known{
        {{"exceeded quota", call_status::over_quota},
         {"database space exceeded", call_status::over_quota},
         {"invalid key name", call_status::invalid_argument},
         {"Invalid Session TTL", call_status::invalid_ttl},
         {"Permission denied", call_status::permission_denied},
         {"ACL not found", call_status::permission_denied},
         {"does not have associated TTL", call_status::done},
         {"Unknown service", call_status::done}}};
    for (auto const& [part, meaning] : known) {
      if (mentions(text, part)) return meaning;
    }
    if (status == 404 || status == 409) return call_status::done;
    if (status == 401 || status == 403) return call_status::permission_denied;
    if (status == 400 || status == 422) return call_status::invalid_argument;
    if (status == 413) return call_status::too_large;
    if (status == 408 || status == 429 || status >= 500) return call_status::unknown;
    return call_status::not_understood;
  }

  http_settings settings_;
  std::string previous_token_;
  std::vector<endpoint_url> endpoints_;
  std::size_t preferred_ = 0;
  std::size_t watches_ = 0;
  cancellation shedding_;
  instant watches_resume_;
  std::uint64_t token_number_ = 0;
  bool has_worked_ = false;
  duration read_latency_;  // of the last such request
  duration write_latency_;
  http_transfers transfers_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
