// SPDX-License-Identifier: BSL-1.0
// Reads that watch what they have read.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "synod/adapters/zookeeper/detail/ensemble.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

/// Reads through one session, and waits until anything that it has read changes.
class zookeeper_reader {
 public:
  using verb = zookeeper_request::verb;

  zookeeper_reader(zookeeper_ensemble& servers, zookeeper_session& session, bool watches)
      : servers_(servers), session_(session), watches_(watches) {}

  task<reply<zookeeper_response>> read(call_scope& scope, verb what, std::string path) {
    zookeeper_request request{what, std::move(path)};
    polls_ = polls_ || (watches_ && !session_.can_watch());
    if (watches_ && !polls_) {
      request.watch = changed_;
      links_.push_back(session_.use_watch(request.path));
    }
    co_return co_await servers_.call(scope, session_, request, links_.emplace_back());
  }
  /// None if the node is missing; its creation is then watched.
  task<reply<std::vector<std::string>>> children(call_scope& scope, std::string path) {
    if (watches_) {
      auto const found = co_await read(scope, verb::exists, path);
      if (!found) co_return found.status();
      if (found->code == ZNONODE) co_return found->children;
    }
    auto const listed = co_await read(scope, verb::children, path);
    if (!listed) co_return listed.status();
    co_return listed->children;
  }
  task<bool> await_change(call_scope& scope) const {
    return scope.wait(changed_, seconds(polls_ ? 1 : 60));
  }

 private:
  zookeeper_ensemble& servers_;
  zookeeper_session& session_;
  bool watches_;
  bool polls_ = false;
  cancellation changed_;
  std::vector<subscription> links_;
};

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
