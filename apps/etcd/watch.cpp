// SPDX-License-Identifier: BSL-1.0
// etcd's Watch service, served from the local history. No event is queued: a watch is either idle
// in an index by key, or holds a position and waits for its stream's turn.
#include <boost/intrusive/list.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "apps/etcd/errors.hpp"
#include "apps/etcd/watch_cursor.hpp"
#include "synod/replica/detail/range_index.hpp"

namespace synod_etcd::watching {
namespace {

namespace intrusive = boost::intrusive;
/// An object leaves its queues when it is destroyed.
template <class Tag>
using hook =
    intrusive::list_base_hook<intrusive::tag<Tag>, intrusive::link_mode<intrusive::auto_unlink>>;
template <class T, class Hook>
using queue = intrusive::list<T, intrusive::base_hook<Hook>, intrusive::constant_time_size<false>>;
using turn_hook = hook<struct turn_tag>;
using tick_hook = hook<struct tick_tag>;

constexpr std::int64_t no_watch_id = -1;

class hub;
class stream;

struct watch : turn_hook {
  watch(stream& parent, std::int64_t number, cursor from, pb::WatchCreateRequest const& request)
      : owner(parent),
        id(number),
        position(std::move(from)),
        start_revision(request.start_revision()),
        fragments(request.fragment()),
        reports_progress(request.progress_notify()) {}

  stream& owner;
  std::int64_t id;
  cursor position;
  std::int64_t start_revision;
  bool fragments;
  bool reports_progress;
  bool had_events = false;  // since the last tick
  bool owes_progress = false;
  std::optional<std::size_t> index_entry;  // while idle
};

/// One call, with any number of watches.
class stream final : public stream_handler, public turn_hook, public tick_hook {
 public:
  stream(std::shared_ptr<hub> shared, member& node, rpc_ptr call)
      : hub_(std::move(shared)), node_(node), call_(std::move(call)) {}
  stream(stream const&) = delete;
  stream& operator=(stream const&) = delete;
  ~stream() override;

  void on_request(message& received) override;
  void on_requests_end() override;
  void on_writable() override;

  /// Queues a watch that has no unread events before `revision`.
  void wake(watch& one, std::int64_t revision);
  /// Serves the watch that has waited longest.
  void take_turn();
  void tick();

  member::clock::time_point next_tick;

 private:
  void create(pb::WatchCreateRequest const& request);
  void reject(std::string reason);
  std::int64_t unused_id();
  void cancel(std::int64_t id);
  void stop(watch& one);
  void fail_as_compacted(watch& one);
  void serve(watch& one);
  void send_events(watch& one, pb::WatchResponse& response, std::int64_t revision);
  void send_requested_progress();
  void finish_if_unused();
  void send(pb::WatchResponse& response, std::int64_t id, std::int64_t revision);

  std::shared_ptr<hub> hub_;
  member& node_;
  rpc_ptr call_;
  queue<watch, turn_hook> behind_;
  std::map<std::int64_t, watch> watches_;  // as in etcd, a failed one stays until it is cancelled
  std::set<std::pair<std::int64_t, std::int64_t>> running_;  // start revision, id
  std::int64_t next_id_ = 0;
  bool owes_progress_ = false;
  bool have_requests_ended_ = false;
};

/// Wakes the watches whose keys have changed, and shares the loop's time among the streams.
class hub : public std::enable_shared_from_this<hub> {
 public:
  explicit hub(member& node) : node_(node) {}

  bool admit(mvcc::key_range const& keys) {
    if (used_ + weight(keys) > node_.settings().max_watches) return false;
    used_ += weight(keys);
    return true;
  }
  void release(mvcc::key_range const& keys) { used_ -= weight(keys); }

  void add_idle(watch& one) {
    // Indexed keys have the prefix "a", so that "b" is beyond all of them.
    auto const& keys = one.position.keys();
    std::string first = 'a' + keys.key;
    std::string end = keys.end.empty() ? first + '\0' : 'a' + keys.end;
    if (keys.is_unbounded()) end.assign(1, 'b');
    one.index_entry = idle_.insert({std::move(first), std::move(end)}, &one);
    all_idle_.push_back(one);
  }
  /// Takes a watch out of the index or its stream's queue.
  void detach(watch& one) {
    if (one.index_entry) idle_.erase(*one.index_entry);
    one.index_entry.reset();
    one.unlink();
  }
  /// Afterwards, no idle watch has unread events.
  void wake_changed() {
    auto const& store = node_.store();
    std::int64_t const from = std::exchange(unseen_, store.data.next.revision);
    if (from == unseen_ || idle_.empty()) return;
    if (from <= store.compacted.retained) {  // a snapshot or an import has skipped revisions
      while (!all_idle_.empty()) all_idle_.front().owner.wake(all_idle_.front(), from);
    }
    auto const& log = store.data.log;
    for (auto at = log.lower_bound({from}); at != log.end() && !idle_.empty(); ++at)
      wake_for(at->first.revision, at->second);
  }

  void add_ready(stream& one) {
    if (!one.turn_hook::is_linked()) ready_.push_back(one);
  }
  void run() {
    wake_changed();
    while (node_.is_corrupt() && !all_idle_.empty())  // their turn ends them
      all_idle_.front().owner.wake(all_idle_.front(), unseen_);
    if (ready_.empty()) return;
    auto const until = member::clock::now() + time_slice;
    do {
      stream& next = ready_.front();
      ready_.pop_front();
      next.take_turn();
    } while (!ready_.empty() && member::clock::now() < until);
    run_later();
  }
  void run_later() {
    if (ready_.empty() || std::exchange(is_run_posted_, true)) return;
    node_.after({}, [self = shared_from_this()] {
      self->is_run_posted_ = false;
      self->run();
    });
  }

  void add_ticking(stream& one) {
    if (one.tick_hook::is_linked()) return;
    one.next_tick =
        member::clock::now() + std::chrono::milliseconds{node_.settings().watch_progress_ms};
    ticking_.push_back(one);
    set_timer();
  }

 private:
  static constexpr std::chrono::milliseconds time_slice{2};

  /// Long keys count as several watches, so that the limit bounds memory.
  static std::size_t weight(mvcc::key_range const& keys) {
    return 1 + (keys.key.size() + keys.end.size()) / 1024;
  }

  void wake_for(std::int64_t revision, mvcc::logged_change const& change) {
    key_.assign(1, 'a').append(change.key.view());
    found_.clear();
    idle_.find(key_, found_);
    for (watch* const each : found_) {
      if (revision >= each->position.next() && each->position.passes_filters(change))
        each->owner.wake(*each, revision);
    }
  }
  void set_timer() {
    if (ticking_.empty() || std::exchange(is_timer_set_, true)) return;
    node_.after(ticking_.front().next_tick - member::clock::now(),
                [self = shared_from_this()] { self->tick(); });
  }
  void tick() {
    wake_changed();
    auto const now = member::clock::now();
    while (!ticking_.empty() && ticking_.front().next_tick < now) {
      stream& due = ticking_.front();
      ticking_.pop_front();
      due.tick();
      add_ticking(due);
    }
    is_timer_set_ = false;
    set_timer();
    run();
  }

  member& node_;
  synod::detail::range_index<watch*> idle_;
  queue<watch, turn_hook> all_idle_;
  queue<stream, turn_hook> ready_;
  queue<stream, tick_hook> ticking_;  // by `next_tick`
  std::int64_t unseen_ = 0;           // the first revision not yet matched against `idle_`
  std::size_t used_ = 0;
  bool is_run_posted_ = false;
  bool is_timer_set_ = false;
  std::string key_;
  std::vector<watch*> found_;
};

stream::~stream() {
  for (auto& [id, each] : watches_) {
    hub_->detach(each);
    hub_->release(each.position.keys());
  }
}

void stream::on_request(message& received) {
  auto const& request = static_cast<pb::WatchRequest const&>(received);
  hub_->wake_changed();
  if (request.has_create_request()) create(request.create_request());
  if (request.has_cancel_request()) cancel(request.cancel_request().watch_id());
  owes_progress_ |= request.has_progress_request();
  send_requested_progress();
  hub_->run_later();
}

void stream::on_requests_end() {
  have_requests_ended_ = true;
  finish_if_unused();
}

/// jetcd ends a watch by cancelling it and closing its side of the stream, without a reset.
void stream::finish_if_unused() {
  if (have_requests_ended_ && running_.empty()) call_->finish({});
}

void stream::on_writable() {
  if (!behind_.empty()) hub_->add_ready(*this);
  hub_->run_later();
}

void stream::create(pb::WatchCreateRequest const& request) {
  auto const& store = node_.store();
  if (node_.is_corrupt()) return call_->finish(errors::corrupt);
  if (store.is_importing) return call_->finish(status_of(synod::call_status::busy));
  if (request.start_revision() < 0) return reject(rpc_status(errors::compacted).text);
  cursor from{request, store};
  if (!from.keys().contains(from.keys().key)) return reject("mvcc: watcher range is empty");
  if (request.watch_id() != 0 && watches_.contains(request.watch_id()))
    return reject("mvcc: duplicate watch ID provided on the WatchStream");
  if (!hub_->admit(from.keys())) return reject("synod-etcd: too many watches; raise --max-watches");

  std::int64_t const id = request.watch_id() != 0 ? request.watch_id() : unused_id();
  watch& added = watches_.try_emplace(id, *this, id, std::move(from), request).first->second;
  pb::WatchResponse response;
  response.set_created(true);
  send(response, id, node_.revision());

  if (added.position.next() < store.oldest_watchable()) return fail_as_compacted(added);
  running_.emplace(added.start_revision, id);
  if (added.reports_progress) hub_->add_ticking(*this);
  if (added.position.is_replaying()) return wake(added, added.start_revision);
  hub_->add_idle(added);
}

void stream::reject(std::string reason) {
  pb::WatchResponse response;
  response.set_created(true);
  response.set_canceled(true);
  response.set_cancel_reason(std::move(reason));
  send(response, no_watch_id, node_.revision());
}

std::int64_t stream::unused_id() {
  while (watches_.contains(next_id_)) ++next_id_;
  return next_id_++;
}

void stream::cancel(std::int64_t id) {
  auto const found = watches_.find(id);
  if (found == watches_.end()) return;
  stop(found->second);
  hub_->release(found->second.position.keys());
  watches_.erase(found);
  pb::WatchResponse response;
  response.set_canceled(true);
  send(response, id, node_.revision());
}

void stream::stop(watch& one) {
  hub_->detach(one);
  running_.erase({one.start_revision, one.id});
}

void stream::fail_as_compacted(watch& one) {
  stop(one);
  pb::WatchResponse response;
  response.set_canceled(true);
  response.set_compact_revision(node_.store().oldest_watchable());
  send(response, one.id, 0);  // etcd reports no revision here
}

void stream::wake(watch& one, std::int64_t revision) {
  hub_->detach(one);
  one.position.skip_to(revision);
  behind_.push_back(one);
  hub_->add_ready(*this);
}

void stream::tick() {
  for (auto& [id, each] : watches_) {
    if (std::exchange(each.had_events, false) || !each.reports_progress || !each.index_entry ||
        each.start_revision > node_.revision())
      continue;
    each.owes_progress = true;
    wake(each, node_.revision() + 1);
  }
}

void stream::take_turn() {
  if (behind_.empty() || !call_->is_open() || !call_->is_writable()) return;
  if (node_.is_corrupt()) return call_->finish(errors::corrupt);
  watch& next = behind_.front();
  behind_.pop_front();
  serve(next);
  send_requested_progress();
  finish_if_unused();
  if (!behind_.empty()) hub_->add_ready(*this);
}

void stream::serve(watch& one) {
  auto const& store = node_.store();
  if (one.position.is_lost(store)) return fail_as_compacted(one);
  std::int64_t const now = store.data.revision();
  bool const is_batch = one.position.is_replaying();
  pb::WatchResponse response;
  if (!one.position.read(store.data, response_limit(node_), response)) {
    // Without a compact revision, clientv3 would report no error. The client can resume from it.
    stop(one);
    response.set_canceled(true);
    response.set_compact_revision(one.position.next() + 1);
    response.set_cancel_reason("synod-etcd: the events of a revision exceed --max-response-mib");
    return send(response, one.id, 0);
  }
  if (!response.events().empty())
    send_events(one, response, is_batch ? now : response.events(0).kv().mod_revision());
  if (one.position.next() <= now) return behind_.push_back(one);
  if (std::exchange(one.owes_progress, false)) send(response, one.id, now);
  hub_->add_idle(one);
}

/// Fragments are written together, because clients cannot reassemble interleaved ones.
void stream::send_events(watch& one, pb::WatchResponse& response, std::int64_t revision) {
  one.had_events = true;
  one.owes_progress = false;
  if (!one.fragments) return send(response, one.id, revision);
  constexpr std::size_t allowance = std::size_t{512} * 1024;  // etcd's, for gRPC
  constexpr std::size_t header_bytes = 64;
  constexpr std::size_t event_prefix_bytes = 5;
  std::size_t const limit = node_.settings().max_request_bytes + allowance - header_bytes;
  pb::WatchResponse part;
  part.set_fragment(true);
  std::size_t used = 0;
  for (pb::Event& each : *response.mutable_events()) {
    std::size_t const bytes = event_prefix_bytes + each.ByteSizeLong();
    if (used != 0 && used + bytes > limit) {
      send(part, one.id, revision);
      part.clear_events();
      used = 0;
    }
    used += bytes;
    *part.add_events() = std::move(each);
  }
  part.set_fragment(false);
  send(part, one.id, revision);
}

/// Waits until all events are sent. As in etcd, there is no response without a watch, or if it
/// would move a client's watch back before its start.
void stream::send_requested_progress() {
  if (!behind_.empty() || !std::exchange(owes_progress_, false)) return;
  if (running_.empty() || running_.rbegin()->first > node_.revision()) return;
  pb::WatchResponse response;
  send(response, no_watch_id, node_.revision());
}

void stream::send(pb::WatchResponse& response, std::int64_t id, std::int64_t revision) {
  response.set_watch_id(id);
  node_.fill(*response.mutable_header(), revision);
  call_->write(response);
}

}  // namespace
}  // namespace synod_etcd::watching

void synod_etcd::add_watch(routes& to, member& node) {
  auto const hub = std::make_shared<watching::hub>(node);
  node.on_applied([hub] { hub->run(); });
  to.methods.push_back({.path = "/etcdserverpb.Watch/Watch",
                        .json_paths = {"/watch"},
                        .request_type = &pb::WatchRequest::default_instance(),
                        .open_stream = [hub, &node](rpc_ptr const& call) {
                          return std::make_shared<watching::stream>(hub, node, call);
                        }});
}
