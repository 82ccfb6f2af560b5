// SPDX-License-Identifier: BSL-1.0
// The definitions of coordination/detail/store_paging.hpp.
#pragma once

#include "synod/coordination/detail/store_paging.hpp"
#include "synod/coordination/detail/store_range.hpp"

namespace synod::inline SYNOD_ABI::detail::mvcc {

SYNOD_LAZY_INLINE api::next_page continuation(api::range request, store_result const& received) {
  if (request.limit > 0) request.limit -= std::ssize(received.items);
  return {std::move(request), *received.rest,
          received.items.empty() ? "" : received.items.back().key};
}

SYNOD_LAZY_INLINE void append_page(store_result& into, store_result fetched) {
  std::move(fetched.items.begin(), fetched.items.end(), std::back_inserter(into.items));
  into.more = fetched.more;
  into.rest = fetched.rest;
}

SYNOD_LAZY_INLINE void sort_and_trim(api::range const& request, store_result& found) {
  std::stable_sort(found.items.begin(), found.items.end(),
                   [&](key_value const& a, key_value const& b) {
                     return std::is_lt(sort_order(request, a, b));
                   });
  found.more = request.limit > 0 && std::ssize(found.items) > request.limit;
  if (found.more) found.items.resize(static_cast<std::size_t>(request.limit));
  if (!request.keys_only) return;
  for (key_value& each : found.items) each.value.clear();
}

SYNOD_LAZY_INLINE void result_collector::start() {
  backend_->send(request_, deadline_.remaining(),
                 [self = shared_from_this()](reply<store_result> response) {
                   if (!response) return self->then_(response.status());
                   self->result_ = *std::move(response);
                   self->find_gaps(self->request_, self->result_);
                   self->fetch();
                 });
}

SYNOD_LAZY_INLINE void result_collector::find_gaps(api::operation const& request,
                                                   store_result& found) {
  if (auto const* txn = std::get_if<api::txn>(&request)) {
    auto const& branch = found.succeeded ? txn->then : txn->otherwise;
    for (std::size_t i = 0; i < branch.size() && i < found.results.size(); ++i)
      find_gaps(branch[i], found.results[i]);
  } else if (auto const* range = std::get_if<api::range>(&request)) {
    if (found.rest) gaps_.push_back(range_gap(*range, found));
  } else {
    has_written_ = true;
    auto const* put = std::get_if<api::put>(&request);
    if (found.rest)
      gaps_.push_back(
          {&found, {put != nullptr ? key_range{put->key} : std::get<api::erase>(request).keys}});
  }
}

SYNOD_LAZY_INLINE auto result_collector::range_gap(api::range const& request, store_result& found)
    -> gap {
  bool const is_short =
      request.limit > 0 && request.limit / max_sorted_pages <= std::ssize(found.items);
  if (request.sort_by == api::sort_target::key || is_short) return {&found, request};
  api::range by_key = request;
  by_key.limit = 0;
  by_key.sort_by = api::sort_target::key;
  by_key.descending = false;
  by_key.keys_only = request.keys_only && request.sort_by != api::sort_target::value;
  found.items.clear();
  return {&found, std::move(by_key), &request};
}

SYNOD_LAZY_INLINE void result_collector::fetch() {
  if (gaps_.empty()) return then_(std::move(result_));
  backend_->send(continuation(gaps_.back().request, *gaps_.back().into), deadline_.remaining(),
                 [self = shared_from_this()](reply<store_result> response) {
                   // A write that took effect must not be reported as not done.
                   if (!response)
                     return self->then_(self->has_written_ ? call_status::response_too_large
                                                           : response.status());
                   self->append(*std::move(response));
                   self->fetch();
                 });
}

SYNOD_LAZY_INLINE void result_collector::append(store_result fetched) {
  store_result& into = *gaps_.back().into;
  append_page(into, std::move(fetched));
  if (into.rest) return;
  if (gaps_.back().sort_as != nullptr) sort_and_trim(*gaps_.back().sort_as, into);
  gaps_.pop_back();
}

SYNOD_LAZY_INLINE void collect(backend_ptr const& backend, api::operation request,
                               call_options const& options, completion<store_result> then) {
  std::make_shared<result_collector>(backend, std::move(request), options, std::move(then))
      ->start();
}

SYNOD_LAZY_INLINE reply<page<key_value, api::next_page>> scan_page(backend_ptr const& backend,
                                                                   scan_query const& query,
                                                                   call_options const& options) {
  auto const start = [&](completion<store_result> then) {
    if (query.cursor) return backend->send(*query.cursor, options, std::move(then));
    if (query.request.sort_by != api::sort_target::key)
      return collect(backend, query.request, options, std::move(then));
    backend->send(query.request, options, std::move(then));
  };
  auto response =
      run_blocking<store_result>(backend->clock(), start, std::source_location::current());
  if (!response) return response.status();
  page<key_value, api::next_page> found;
  if (response->rest)
    found.next = continuation(query.cursor ? query.cursor->request : query.request, *response);
  found.items = (*std::move(response)).items;
  return found;
}

}  // namespace synod::inline SYNOD_ABI::detail::mvcc
