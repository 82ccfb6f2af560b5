// SPDX-License-Identifier: BSL-1.0
// The outside of a plain or a sharded node: TLS, the probe of its address, and the status pages.
#pragma once

#include "synod/base/detail/suspend_macros.inc"

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "synod/base/abi.hpp"
#include "synod/runtime/asio/heap_trimmer.hpp"
#include "synod/runtime/asio/loopback_check.hpp"
#include "synod/runtime/asio/peer_acceptor.hpp"
#include "synod/runtime/asio/status_pages.hpp"
#include "synod/runtime/node/access_requirement.hpp"
#include "synod/runtime/node/checked_options.hpp"
#include "synod/runtime/node/status_text.hpp"
#include "synod/wire/encryption.hpp"

namespace synod::inline SYNOD_ABI::runtime {

/// What the status pages show.
class status_source {
 public:
  virtual std::string prometheus_text() const = 0;
  /// Why `/readyz` fails; empty if it succeeds.
  virtual std::string unready() const = 0;
  virtual detail::status_report tables() const = 0;

 protected:
  ~status_source() = default;
};

/// The constructor, `probe` and `listen` throw `service_error`.
class node_shell {
 public:
  /// From `service_options` or `sharded_options`.
  node_shell(boost::asio::io_context& loop, auto const& options,
             std::function<void(std::string_view)> warn)
      : loop_(loop),
        cluster_(options.cluster),
        id_(options.id),
        status_address_(options.status),
        warn_(std::move(warn)),
        tls_(runtime::open(options.tls, true, warn_)),
        trimmer_(options.memory_bytes != 0 ? keep_heap_trimmed(loop) : nullptr),
        client_address_(options.clients),
        trusts_network_(options.trusts_network),
        shows_names_(options.status_shows_names) {}

  /// It outlives the shell.
  void follow(access_requirement const* access) noexcept { access_ = access; }
  /// What the status port may show of it.
  detail::status_report for_anyone(detail::status_report all) const {
    if (hides_names()) remove_names(all);
    return all;
  }

  /// Null without TLS.
  std::shared_ptr<adapters::encryption> const& tls() const noexcept { return tls_; }

  /// Call it before the directory records the node's ID: a wrong one usually shows as another
  /// node's address.
  void probe(adapters::peer_address const& own, char const* option) const {
    require_protection(option, own);
    if (!client_address_.empty())
      require_protection("clients", read_address("clients", client_address_));
    if (!status_address_.empty())
      require_protection("status", read_address("status", status_address_));
    if (auto const why = peer_acceptor{loop_}.listen(own))
      refuse(option, *why, failure_kind::address);
  }

  /// Binds the status address, if any. The node is used from `start` to `stop`.
  void listen(status_source const& node) {
    if (status_address_.empty()) return;
    auto const page = [this, &node] {
      return page_of(for_anyone(node.tables()), cluster_, id_, node.unready());
    };
    pages_ = std::make_shared<adapters::status_pages>(
        loop_, adapters::status_pages::host{
                   .metrics = [this, &node] { return node.prometheus_text() + own_metrics(); },
                   .unready = [&node] { return node.unready(); },
                   .page = page,
                   .warn = warn_});
    adapters::peer_address const at = read_address("status", status_address_);
    if (!trusts_network_ && !hides_names() && is_loopback(loop_, at)) pages_->require_host(at.host);
    if (auto const why = pages_->listen(at)) refuse("status", *why, failure_kind::address);
  }
  void start() {
    if (pages_) pages_->begin();
  }
  void stop() {
    trimmer_.reset();
    if (pages_) pages_->stop();
  }

 private:
  void require_protection(char const* option, adapters::peer_address const& at) const {
    if (!tls_ && !trusts_network_ && !is_loopback(loop_, at))
      refuse(option, open_listener_text(at, "`tls`"));
  }
  std::string own_metrics() const {
    detail::metrics_writer out;
    if (tls_) {
      out.add("certificates_last_reload_successful",
              "0 while the TLS files are unusable and the previous ones apply.",
              tls_->is_outdated() ? 0U : 1U);
    }
    return out.take();
  }
  bool hides_names() const noexcept {
    return !shows_names_ && (tls_ || (access_ != nullptr && access_->is_required));
  }

  boost::asio::io_context& loop_;
  std::string cluster_;
  std::uint64_t id_;
  std::string status_address_;
  std::function<void(std::string_view)> warn_;
  std::shared_ptr<adapters::encryption> tls_;
  std::shared_ptr<void> trimmer_;  // otherwise the heap is the program's business
  std::shared_ptr<adapters::status_pages> pages_;
  std::string client_address_;
  access_requirement const* access_ = nullptr;
  bool trusts_network_;
  bool shows_names_;
};

}  // namespace synod::inline SYNOD_ABI::runtime

#include "synod/base/detail/restore_macros.inc"
