// SPDX-License-Identifier: BSL-1.0
// Asks the Sentinels which server is the primary.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "synod/adapters/redis/detail/connection.hpp"
#include "synod/adapters/redis/detail/statuses.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail {

/// Throws `service_error` if the list is invalid.
inline std::vector<peer_address> sentinel_addresses(redis_sentinel const& settings) {
  std::vector<peer_address> all;
  auto const add = [&](std::string_view entry) -> std::optional<std::string> {
    auto const address = parse_peer_address(entry);
    if (!address || address->port == 0 || entry.find('@') != entry.npos ||
        std::find(all.begin(), all.end(), *address) != all.end())
      return "invalid";
    all.push_back(*address);
    return std::nullopt;
  };
  // The text is not repeated: a URL may contain a password.
  if (read_entries(settings.endpoints, add))
    throw service_error("sentinel.endpoints: expected different HOST:PORT, separated by commas");
  if (settings.primary_name.empty())
    throw service_error("sentinel.primary_name: must not be empty");
  return all;
}

/// It keeps asking, because a primary that was replaced still accepts writes for a while. Used in
/// the loop's thread.
class redis_sentinels {
 public:
  redis_sentinels(runtime::client_loop& loop, redis_options const& options)
      : loop_(loop), options_(options) {
    for (peer_address const& each : sentinel_addresses(*options.sentinel))
      members_.push_back({each});
  }

  /// The address that a majority names has changed; empty if there is none.
  std::function<void(std::optional<peer_address> const&)> on_change;
  /// The status is `done` unless a majority rejects the client for good.
  std::function<void(std::string const&, call_status)> on_error;

  void poll() {
    for (member& each : members_) ask(each);
    loop_.clock().start_timer(loop_.clock().now() + milliseconds(200),
                              [this](bool is_due) { is_due ? poll() : close(); });
  }

 private:
  struct member {
    peer_address address;
    std::shared_ptr<redis_connection> connection{};
    std::optional<peer_address> named{};
    call_status rejection = call_status::done;
    std::string error{};
  };

  void close() {
    for (member& each : members_) {
      if (auto const closing = std::exchange(each.connection, {})) closing->close();
    }
  }
  void ask(member& one) {
    if (!one.connection) connect(one);
    if (one.connection->in_flight() > 1) return;
    one.connection->send({"SENTINEL", "get-master-addr-by-name", options_.sentinel->primary_name},
                         [this, &one](redis_response const& response) { accept(one, response); });
  }
  void connect(member& one) {
    one.connection = std::make_shared<redis_connection>(
        loop_, options_.response_timeout, [this, &one](std::string const& why) {
          fail(one, why,
               is_redis_tls_rejection(why) ? call_status::permission_denied : call_status::done);
        });
    one.connection->open(one.address, options_);
    one.connection->log_in(options_.sentinel->user, options_.sentinel->password,
                           [this, &one](redis_response const& response) {
                             if (!response.error.empty()) accept(one, response);
                           });
  }
  void accept(member& one, redis_response const& response) {
    if (!response.error.empty()) {
      return fail(one, response.error,
                  is_transient_redis_error(response.error) ? call_status::done
                                                           : redis_error_status(response.error));
    }
    peer_address const named{response.text(0), response.number<std::uint16_t>(1)};
    if (named.host.empty() || named.port == 0)
      return fail(one, "it does not monitor primary_name", call_status::not_found);
    one.named = named;
    one.rejection = call_status::done;
    one.error.clear();
    tally();
  }
  void fail(member& one, std::string const& why, call_status rejection) {
    std::exchange(one.connection, {})->close();
    one.named.reset();
    one.rejection = rejection;
    tally();
    bool const is_final = rejection != call_status::done && is_majority([&](member const& each) {
                            return each.rejection == rejection;
                          });
    if (std::exchange(one.error, why) != why || is_final)
      on_error("Sentinel " + to_text(one.address) + ": " + why,
               is_final ? rejection : call_status::done);
  }
  bool is_majority(std::function<bool(member const&)> const& agrees) const {
    return 2 * std::count_if(members_.begin(), members_.end(), agrees) > std::ssize(members_);
  }
  void tally() {
    std::optional<peer_address> chosen;
    for (member const& one : members_) {
      if (is_majority([&](member const& each) { return each.named == one.named; }))
        chosen = one.named;
    }
    if (std::exchange(primary_, chosen) != chosen) on_change(chosen);
  }

  runtime::client_loop& loop_;
  redis_options const& options_;
  std::vector<member> members_;
  std::optional<peer_address> primary_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail
