// SPDX-License-Identifier: BSL-1.0
// One long-lived watch of Kubernetes' API.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "synod/adapters/http/detail/api.hpp"
#include "synod/adapters/http/detail/encoding.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

inline std::string resource_version(json const& object) {
  return text_at(member(object, "metadata"), "resourceVersion");
}

struct object_event {
  json object;
  bool is_deleted = false;
};

/// For one caller at a time, in the client's thread. The server ends a watch after a minute.
class event_stream {
 public:
  /// A caller checks that the server responds after this much silence.
  static constexpr duration longest_silence = seconds(10);

  /// The API outlives this object. `selection` is a path with a query.
  event_stream(http_api& api, std::string selection)
      : api_(api), selection_(std::move(selection)) {}

  bool is_open() const noexcept { return watch_ != nullptr; }
  std::size_t endpoint() const noexcept { return endpoint_; }
  /// Whether the server has ever failed a watch after accepting it, as for a compacted version.
  bool has_failed() const noexcept { return has_failed_; }

  /// Watches the changes after `version`, unless it is open. False if the caller must poll.
  bool open(instant now, std::string const& version) {
    if (watch_ || !api_.can_watch() || now < watches_from_) return is_open();
    endpoint_ = api_.preferred_endpoint();
    watch_ = api_.open_stream(
        {.target =
             selection_ + "&watch=1&timeoutSeconds=60&resourceVersion=" + percent_encoded(version),
         .wait = seconds(60)});
    return true;
  }
  void close() { watch_.reset(); }

  /// It is open. Closes it if it has ended; otherwise, `arrival` is signalled when there is more.
  std::vector<object_event> take(instant now, cancellation const& arrival) {
    std::string lines = watch_->stream->take_lines(arrival);
    bool const has_ended = watch_->finished.is_cancelled();
    if (has_ended) lines += watch_->stream->take_lines(arrival);
    if (has_ended && watch_->status >= 400) on_refusal(now, lines);
    if (has_ended) close();
    std::vector<object_event> events;
    for (std::string const& line : split(lines, '\n')) {
      json const event = parse_json(line);
      json const& object = member(event, "object");
      if (object.is_null()) continue;  // the body of a refusal, whose status follows
      if (resource_version(object).empty()) {
        has_failed_ = true;
        close();
        break;
      }
      events.push_back({object, text_at(event, "type") == "DELETED"});
    }
    return events;
  }

 private:
  void on_refusal(instant now, std::string const& body) {
    api_.report(endpoint_, "cannot watch; polling after status " + std::to_string(watch_->status),
                body);
    watches_from_ = now + std::max(seconds(30), watch_->retry_after);
  }

  http_api& api_;
  std::string selection_;
  http_transfer_ptr watch_;
  std::size_t endpoint_ = 0;
  instant watches_from_;
  bool has_failed_ = false;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
