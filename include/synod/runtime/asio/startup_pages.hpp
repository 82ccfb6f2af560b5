// SPDX-License-Identifier: BSL-1.0
// Answers `/livez` while a node is starting, and its loop does not run yet.
#pragma once

#include <memory>
#include <string>

#include "synod/base/detail/abi.hpp"
#include "synod/runtime/asio/background_worker.hpp"
#include "synod/runtime/asio/status_pages.hpp"
#include "synod/wire/detail/peer_address.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// Holds the address for as long as it exists. If that is taken, the node reports it later.
class startup_pages {
 public:
  explicit startup_pages(adapters::peer_address const& at) {
    if (pages_->listen(at)) return;
    pages_->begin();
    thread_.start_thread([this] { loop_.run(); }, true);
  }
  startup_pages(startup_pages const&) = delete;
  startup_pages& operator=(startup_pages const&) = delete;
  ~startup_pages() {  // NOLINT(bugprone-exception-escape): closing sockets does not throw
    loop_.stop();
    thread_.finish();
    pages_->stop();
  }

 private:
  static std::string no_metrics() { return {}; }
  static std::string unready() {
    return "starting: the database is being opened or brought up to date";
  }

  boost::asio::io_context loop_{1};
  std::shared_ptr<adapters::status_pages> pages_ = std::make_shared<adapters::status_pages>(
      loop_, adapters::status_pages::host{no_metrics, unready});
  background_worker thread_;
};

}  // namespace synod::inline SYNOD_ABI::runtime
