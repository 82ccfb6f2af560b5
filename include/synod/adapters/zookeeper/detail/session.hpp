// SPDX-License-Identifier: BSL-1.0
// One ZooKeeper session. The C client's threads complete its requests and signal its watches.
#pragma once

// Conan's package has no folder, and takes precedence over the system's. A program may have its own
// zookeeper.h, so another header identifies the layout.
#if __has_include(<zookeeper.jute.h>)
#include <zookeeper.h>
#else
#include <zookeeper/zookeeper.h>
#endif

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "synod/adapters/detail/lock_engine/system.hpp"
#include "synod/adapters/zookeeper/detail/zookeeper_options.hpp"
#include "synod/base/detail/abi.hpp"

namespace synod::inline SYNOD_ABI::adapters::detail::remote {

struct zookeeper_request {
  enum class verb : std::uint8_t {
    create,
    erase,
    get,
    set,
    exists,
    children,
    sync,    ///< later reads see every write that was committed before it
    confirm  ///< like `exists`, but committed by a quorum
  };
  verb what = verb::get;
  std::string path{};
  std::string data{};
  int mode_or_version = -1;
  /// Signalled at the node's next change, and whenever the connection changes.
  std::optional<cancellation> watch{};
};

struct zookeeper_response {
  int code = ZOK;
  std::string data{};  ///< or the path that was created
  std::vector<std::string> children{};
  ::Stat stat{};
};

/// May be read once `finished` is signalled.
struct zookeeper_exchange {
  zookeeper_response response;
  cancellation finished;
  ::zoo_op_result_t checked{};
};

/// For the client's thread. A thread of its own opens and closes the handle, since both block.
class zookeeper_session {
 public:
  zookeeper_session(scheduler const& clock, std::string hosts, zookeeper_options const& options,
                    duration timeout)
      : clock_(clock),
        timeout_(timeout),
        acl_(options.user.empty() ? &ZOO_OPEN_ACL_UNSAFE : &ZOO_CREATOR_ALL_ACL),
        thread_(&zookeeper_session::run, this, std::move(hosts),
                options.user.empty() ? "" : options.user + ":" + options.password) {}
  zookeeper_session(zookeeper_session const&) = delete;
  zookeeper_session& operator=(zookeeper_session const&) = delete;
  ~zookeeper_session() {
    close();
    thread_.join();
  }

  /// Ends the session in the background.
  void close() {
    std::lock_guard const lock(mutex_);
    is_closing_ = true;
    closing_.notify_one();
  }
  bool is_closed() const noexcept { return is_closed_; }
  /// Also after a disconnection of one timeout: a restored server would reject it for ever.
  bool has_ended() const {
    std::lock_guard const lock(mutex_);
    return is_closing_ || has_expired_ || is_rejected_ ||
           (disconnected_at_ && clock_.now() - *disconnected_at_ > timeout_);
  }
  bool is_rejected() const {
    std::lock_guard const lock(mutex_);
    return is_rejected_;
  }
  /// What the server has granted. Empty while it is not connected.
  std::optional<duration> timeout() const {
    std::lock_guard const lock(mutex_);
    if (handle_ == nullptr || is_closing_ || disconnected_at_) return std::nullopt;
    return timeout_;
  }
  cancellation next_state_change() const {
    std::lock_guard const lock(mutex_);
    return state_change_;
  }

  /// Whether no name of a server could be resolved.
  bool is_unresolved() const {
    std::lock_guard const lock(mutex_);
    return has_expired_ && handle_ == nullptr;
  }
  /// After a reconnection, the C client sends all watches in one request, each up to twice. The
  /// server rejects more than 1 MB.
  bool can_watch() const {
    std::lock_guard const lock(mutex_);
    return watched_bytes_ < std::size_t{400} << 10;
  }
  /// Counts the path as watched. Once nothing does, its watches are removed. Drop it before this
  /// object.
  subscription use_watch(std::string const& path) {
    std::lock_guard const lock(mutex_);
    if (watch_users_[path]++ == 0) watched_bytes_ += path.size() + 4;
    return {this, [this, path](void*) { release_watch(path); }};
  }

  /// Only while `timeout` is not empty. A watch lasts while `link` and a `use_watch` do.
  std::shared_ptr<zookeeper_exchange> send(zookeeper_request const& request, subscription& link) {
    subscription const use = request.watch ? use_watch(request.path) : nullptr;
    if (request.watch)
      link = watch_of(request).subscribe([signal = *request.watch] { signal.cancel(); });
    auto exchange = std::make_shared<zookeeper_exchange>();
    auto* const pending = new pending_request{*this, exchange, request, use};
    if (int const code = submit(*pending); code != ZOK) on_void(code, pending);
    return exchange;
  }

 private:
  using verb = zookeeper_request::verb;
  using watch_key = std::pair<std::string, verb>;
  struct pending_request {
    zookeeper_session& session;
    std::shared_ptr<zookeeper_exchange> exchange;
    zookeeper_request request;
    subscription watch_use;  // a watch can be removed only once it is set
  };

  void run(std::string const& hosts, std::string const& credentials) {
    // The C client's log repeats what `events` reports.
    ::zhandle_t* const opened = ::zookeeper_init2(hosts.c_str(), &on_event, requested_ms_, nullptr,
                                                  this, ZOO_NO_LOG_CLIENTENV, [](char const*) {});
    // By default, it resolves the names before each poll of its connection.
    if (opened != nullptr) ::zoo_set_servers_resolution_delay(opened, -1);
    if (opened != nullptr && !credentials.empty()) {
      ::zoo_add_auth(opened, "digest", credentials.data(), static_cast<int>(credentials.size()),
                     nullptr, nullptr);
    }
    std::unique_lock lock(mutex_);
    handle_ = opened;
    has_expired_ = has_expired_ || opened == nullptr;
    announce_state(lock);
    lock.lock();
    closing_.wait(lock, [this] { return is_closing_; });
    announce_state(lock);
    if (opened != nullptr) ::zookeeper_close(opened);
    is_closed_ = true;
  }
  /// Unlocks.
  void announce_state(std::unique_lock<std::mutex>& lock) {
    cancellation const change = std::exchange(state_change_, {});
    auto const watches = std::exchange(watches_, {});
    lock.unlock();
    change.cancel();
    for (auto const& each : watches) each.second.cancel();
  }
  static void on_event(::zhandle_t* handle, int type, int state, char const* path, void* context) {
    auto& self = *static_cast<zookeeper_session*>(context);
    if (type != ZOO_SESSION_EVENT) {
      for (verb const each : {verb::get, verb::exists, verb::children}) self.fire({path, each});
      return;
    }
    std::unique_lock lock(self.mutex_);
    if (state == ZOO_CONNECTED_STATE) {
      self.disconnected_at_.reset();
      self.timeout_ = milliseconds(static_cast<std::uint64_t>(::zoo_recv_timeout(handle)));
    } else if (!self.disconnected_at_) {
      self.disconnected_at_ = self.clock_.now();
    }
    self.has_expired_ = self.has_expired_ || state == ZOO_EXPIRED_SESSION_STATE;
    self.is_rejected_ = self.is_rejected_ || state == ZOO_AUTH_FAILED_STATE;
    self.announce_state(lock);
  }
  void release_watch(std::string const& path) {
    std::lock_guard const lock(mutex_);
    if (--watch_users_[path] != 0) return;
    watch_users_.erase(path);
    watched_bytes_ -= path.size() + 4;
    for (verb const each : {verb::get, verb::exists, verb::children}) watches_.erase({path, each});
    if (handle_ == nullptr || is_closing_) return;
    if (!disconnected_at_) {
      // The function takes the completion itself, although it declares a pointer to one.
      ::void_completion_t const ignore = [](int, void const*) {};
      ::zoo_aremove_all_watches(handle_, path.c_str(), ZWATCHTYPE_ANY, 0,
                                reinterpret_cast<::void_completion_t*>(ignore), nullptr);
    }
    // The client's own list, in case the connection breaks first. This does not block.
    ::zoo_remove_all_watches(handle_, path.c_str(), ZWATCHTYPE_ANY, 1);
  }
  cancellation watch_of(zookeeper_request const& request) {
    std::lock_guard const lock(mutex_);
    return watches_[{request.path, request.what}];
  }
  void fire(watch_key const& key) {
    std::unique_lock lock(mutex_);
    auto const found = watches_.extract(key);
    lock.unlock();
    if (found) found.mapped().cancel();
  }

  int submit(pending_request& one) const {
    zookeeper_request const& request = one.request;
    char const* const path = request.path.c_str();
    char const* const data = request.data.data();
    int const size = static_cast<int>(request.data.size());
    int const watches = request.watch ? 1 : 0;
    switch (request.what) {
      case verb::create:
        return ::zoo_acreate2(handle_, path, data, size, acl_, request.mode_or_version, &on_created,
                              &one);
      case verb::erase: return ::zoo_adelete(handle_, path, -1, &on_void, &one);
      case verb::get: return ::zoo_aget(handle_, path, watches, &on_data, &one);
      case verb::set:
        return ::zoo_aset(handle_, path, data, size, request.mode_or_version, &on_stat, &one);
      case verb::exists: return ::zoo_aexists(handle_, path, watches, &on_stat, &one);
      case verb::children: return ::zoo_aget_children(handle_, path, watches, &on_children, &one);
      case verb::sync: return ::zoo_async(handle_, path, &on_synced, &one);
      case verb::confirm: break;
    }
    ::zoo_op_t operation{};
    ::zoo_check_op_init(&operation, path, -1);
    return ::zoo_amulti(handle_, 1, &operation, &one.exchange->checked, &on_void, &one);
  }
  static zookeeper_response& response_of(void const* context) {
    return static_cast<pending_request const*>(context)->exchange->response;
  }
  static void on_void(int code, void const* context) {
    std::unique_ptr<pending_request const> const done{static_cast<pending_request const*>(context)};
    done->exchange->response.code = code;
    // The server has set no watch, so nothing else would remove ours.
    bool const is_watched = code == ZOK || (code == ZNONODE && done->request.what == verb::exists);
    if (done->request.watch && !is_watched)
      done->session.fire({done->request.path, done->request.what});
    done->exchange->finished.cancel();
  }
  static void on_stat(int code, ::Stat const* stat, void const* context) {
    if (code == ZOK && stat != nullptr) response_of(context).stat = *stat;
    on_void(code, context);
  }
  static void on_data(int code, char const* data, int size, ::Stat const* stat,
                      void const* context) {
    if (code == ZOK && size > 0)
      response_of(context).data.assign(data, static_cast<std::size_t>(size));
    on_stat(code, stat, context);
  }
  static void on_created(int code, char const* path, ::Stat const* stat, void const* context) {
    if (code == ZOK) response_of(context).data = path;
    on_stat(code, stat, context);
  }
  static void on_children(int code, ::String_vector const* names, void const* context) {
    if (code == ZOK) response_of(context).children.assign(names->data, names->data + names->count);
    on_void(code, context);
  }
  static void on_synced(int code, char const*, void const* context) { on_void(code, context); }

  scheduler const& clock_;
  mutable std::mutex mutex_;
  std::condition_variable closing_;
  duration timeout_;
  int requested_ms_ = static_cast<int>(timeout_.ns / 1'000'000);
  ::ACL_vector const* acl_;
  ::zhandle_t* handle_ = nullptr;
  std::optional<instant> disconnected_at_ = clock_.now();
  bool has_expired_ = false;
  bool is_rejected_ = false;
  bool is_closing_ = false;
  std::atomic<bool> is_closed_{false};
  cancellation state_change_;
  std::map<watch_key, cancellation> watches_;
  std::map<std::string, std::size_t> watch_users_;
  std::size_t watched_bytes_ = 0;
  std::thread thread_;
};
using zookeeper_session_ptr = std::shared_ptr<zookeeper_session>;

}  // namespace synod::inline SYNOD_ABI::adapters::detail::remote
