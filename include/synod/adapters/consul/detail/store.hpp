// SPDX-License-Identifier: BSL-1.0
// Consul's key-value store and blocking queries.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "synod/adapters/http/detail/api.hpp"
#include "synod/adapters/http/detail/encoding.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

struct consul_entry {
  std::uint64_t query_index = 0;   ///< for the next blocking query
  std::uint64_t modify_index = 0;  ///< 0 if the key is missing
  std::uint64_t token = 0;
  std::uint64_t flags = 0;
  std::string session{};
  std::string value{};
};

inline consul_entry read_consul_entry(json const& entry) {
  // Each acquisition takes a Raft index, so this grows whether or not the key was deleted between.
  std::uint64_t const token = number_at(entry, "CreateIndex") +
                              std::max(number_at(entry, "LockIndex"), std::uint64_t{1}) - 1;
  return {0,
          number_at(entry, "ModifyIndex"),
          token,
          number_at(entry, "Flags"),
          text_at(entry, "Session"),
          from_base64(text_at(entry, "Value"))};
}

/// For the client's thread.
class consul_store {
 public:
  explicit consul_store(http_api& to) : api(to) {}

  http_api& api;

  /// A linearizable read. Unless `after` is 0, it first waits a while for a change since that
  /// index.
  task<reply<http_response>> query(call_scope& scope, std::string target, std::uint64_t after) {
    http_request request{"GET", std::move(target)};
    request.target += mentions(request.target, "?") ? "&consistent" : "?consistent";
    if (after != 0 && api.can_watch()) {
      request.wait = seconds(10);
      request.target += "&wait=10s&index=" + std::to_string(after);
      request.attempts = 1;  // a failure may hide a restore, after which the index is too high
      auto response = co_await api.send(scope, request);
      if (!response.unknown()) co_return with_index(std::move(response));
      request.target.erase(request.target.rfind("&wait"));
      request = http_request{"GET", request.target};
      co_await scope.sleep(milliseconds(100));
    } else if (after != 0) {
      co_await scope.sleep(http_api::poll_interval);
    }
    auto response = co_await api.send(scope, request);
    co_return with_index(std::move(response));
  }

  task<reply<consul_entry>> read(call_scope& scope, std::string key, std::uint64_t after = 0) {
    std::uint64_t const known = highest_index_;
    auto const response = co_await query(scope, "/v1/kv/" + percent_encoded(key), after);
    if (!response) co_return response.status();
    consul_entry found = read_consul_entry(first_of(parse_json(response->body)));
    if (response->is_ok() && found.modify_index == 0) co_return api.reject(*response);
    found.query_index = std::max(*response->index, std::uint64_t{1});
    // The index of a missing key is that of the whole store.
    if (found.query_index < (found.modify_index == 0 ? known : after)) {
      api.in.note_restore();
      highest_index_ = 0;
    }
    note_index(found.modify_index);
    co_return found;
  }

  static json operation(char const* verb, std::string const& key, json details = json::object()) {
    details["Verb"] = verb;
    details["Key"] = key;
    return {{"KV", std::move(details)}};
  }
  /// Its status is 409 if an operation has failed.
  task<reply<http_response>> transact(call_scope& scope, json const& operations) {
    http_request const request{"PUT", "/v1/txn", to_text(operations)};
    auto response = co_await api.send(scope, request);
    if (response && !response->is_ok() && response->status != 409) co_return api.reject(*response);
    co_return response;
  }
  void note_index(std::uint64_t index) { highest_index_ = std::max(highest_index_, index); }

 private:
  reply<http_response> with_index(reply<http_response> response) {
    if (response && !response->index) return api.reject(*response);
    return response;
  }

  std::uint64_t highest_index_ = 0;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
