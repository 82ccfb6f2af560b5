// SPDX-License-Identifier: BSL-1.0
// A copy of a Service's EndpointSlices, which one watch keeps current.
#pragma once

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "synod/adapters/kubernetes/detail/event_stream.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

/// For one caller at a time, in the client's thread. The watch stays open between calls.
class slice_feed {
 public:
  /// The API outlives this object.
  slice_feed(http_api& api, std::string selection) : api_(api), selection_(std::move(selection)) {}

  /// By name.
  json const& slices() const noexcept { return slices_; }

  /// The first call returns the current slices; later ones wait until they may have changed.
  task<call_status> update(call_scope& scope) {
    while (!version_.empty() && scope.is_active() && events_.open(scope.now(), version_)) {
      cancellation const arrival;
      bool const has_changed = apply(events_.take(scope.now(), arrival));
      // A restored server would accept a version from its future, so each watch follows a list.
      if (!events_.is_open()) version_.clear();
      if (has_changed) co_return call_status::done;
      if (version_.empty()) break;
      bool is_alive = co_await scope.wait(arrival, event_stream::longest_silence);
      if (!is_alive) is_alive = co_await probe(scope);
      if (!is_alive) break;
    }
    events_.close();
    co_await scope.sleep(not_before_ - scope.now());
    co_return co_await load(scope);
  }

 private:
  /// Whether the server of a silent watch still responds, and has the same slices.
  task<bool> probe(call_scope& scope) {
    http_request const request{
        .target = selection_,
        .accept =
            "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json",
        .endpoint = events_.endpoint(),
        .attempts = 1};
    auto const response = co_await api_.send(scope, request);
    if (!response) co_return false;
    json const all = parse_json(response->body);
    json const& items = member(all, "items");
    bool is_same = items.size() == slices_.size();
    for (json const& each : items) {
      is_same = is_same &&
                resource_version(each) == resource_version(member(slices_, name_of_slice(each)));
    }
    co_return is_same;
  }
  /// Returns whether anything has changed.
  bool apply(std::vector<object_event> const& events) {
    for (object_event const& each : events) {
      version_ = resource_version(each.object);
      slices_[name_of_slice(each.object)] = each.object;
      if (each.is_deleted) slices_.erase(name_of_slice(each.object));
    }
    return !events.empty();
  }
  task<call_status> load(call_scope& scope) {
    http_request const request{"GET", selection_};
    auto const response = co_await api_.send(scope, request);
    if (!response) co_return response.status();
    json const all = parse_json(response->body);
    if (text_at(all, "kind") != "EndpointSliceList") co_return api_.reject(*response);
    slices_.clear();
    for (json const& each : member(all, "items")) slices_[name_of_slice(each)] = each;
    version_ = resource_version(all);
    not_before_ = scope.now() + http_api::poll_interval;
    co_return call_status::done;
  }
  static std::string name_of_slice(json const& slice) {
    return text_at(member(slice, "metadata"), "name");
  }

  http_api& api_;
  std::string selection_;
  json slices_ = json::object();
  std::string version_;
  event_stream events_{api_, selection_};
  instant not_before_;  // of the next list
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
