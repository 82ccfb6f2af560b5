// SPDX-License-Identifier: BSL-1.0
#include "apps/etcd/local_member.hpp"
#include <algorithm>
#include <utility>
#include "apps/etcd/errors.hpp"
#include "synod/runtime/calls/read_barrier.hpp"
#include "synod/service.hpp"

namespace synod_etcd {

using synod::call_status;

// Hides the service from the files that include the header.
class local_member::running_service final : public synod::service<machine> {
 public:
  running_service(boost::asio::io_context& loop, synod::service_options const& options,
                  synod::service_tuning const& tuning)
      : service(loop, options, initial_state(), tuning) {}
};

local_member::local_member(synod_daemon::node_process& process, etcd_options const& options,
                           std::string client_url, std::function<std::string()> more_metrics)
    : process_(process), options_(options), client_url_(std::move(client_url)) {
  if (!options.setup.name.empty()) client_url_ += " " + options.setup.name;
  synod::service_tuning tuning = process.tuning();
  tuning.program = "synod-etcd";
  raise_limits(tuning);
  tuning.answer_timeout = synod::service_tuning{}.answer_timeout;  // leaves time for retries
  tuning.sessions.pool_size = 128;
  tuning.broadcasts_commits = true;  // responses and watch events wait for the local apply
  tuning.more_metrics = std::move(more_metrics);
  service_ = std::make_unique<running_service>(process.loop(), process.service_options(), tuning);
  metrics_ = node().current_metrics();
  node().attach(*this);
  after({}, [this] { tick(); });
}

local_member::~local_member() { stop(); }

void local_member::stop() { service_->stop(); }
local_member::service_node& local_member::node() const { return service_->node(); }
synod::replicated<machine>& local_member::calls() { return *service_; }
machine const& local_member::state() const { return node().state().inner().value<machine>(); }

member::clock::duration local_member::request_timeout() const {
  return std::chrono::milliseconds{options_.request_timeout_ms};
}

// Abandoning a command holds up all later calls until its session is closed. So a client's
// deadline must not cut off a command that is taking its normal time.
member::clock::duration local_member::time_for(rpc const& from) const {
  auto const until = from.deadline();
  if (!until) return request_timeout();
  clock::duration const left = *until - clock::now();
  if (left <= clock::duration{}) return {};
  return std::min(request_timeout(), std::max<clock::duration>(left, std::chrono::seconds{1}));
}

void local_member::linearize(completion then) {
  if (pending_reads_ >= settings().max_pending_reads) {
    out().write(synod_daemon::log_level::warn, reads_rejected_,
                "rejects reads: --max-pending-reads is reached");
    return after({}, [reject = std::move(then)] { reject(call_status::overloaded); });
  }
  if (next_round_.empty()) after({}, [this] { start_read_round(); });
  next_round_.push_back(std::move(then));
  ++pending_reads_;
}

// A lagging follower forwards the query, so its response alone says nothing about the local store.
void local_member::start_read_round() {
  completion finish = [this, round = std::exchange(next_round_, {})](call_status status) mutable {
    bool const is_idle = confirmed_reads_.empty();
    for (completion& each : round) confirmed_reads_.emplace_back(std::move(each), status);
    if (is_idle) run_reads();
  };
  calls().submit(synod::coordination::store_calls::status{},
                 [this, then = std::move(finish)](
                     synod::reply<synod::coordination::store_status> got) mutable {
                   store_progress const needed = progress_in(got);
                   has_reached(needed) ? then(got.status()) : when_reached(needed, std::move(then));
                 });
}

void local_member::run_reads() {
  auto const until = clock::now() + std::chrono::milliseconds{2};
  while (!confirmed_reads_.empty()) {
    auto const& [read, status] = confirmed_reads_.front();
    read(status);
    confirmed_reads_.pop_front();
    --pending_reads_;
    if (!confirmed_reads_.empty() && clock::now() >= until)
      return after({}, [this] { run_reads(); });
  }
}

bool local_member::has_reached(store_progress needed) const {
  return (needed.revision == 0 || revision() >= needed.revision) &&
         (needed.compact_revision == 0 || store().compacted.revision >= needed.compact_revision);
}

void local_member::when_reached(store_progress needed, completion then) {
  waiters_.push_back({needed, clock::now() + request_timeout(), std::move(then)});
}

void local_member::release_waiters() {
  while (!waiters_.empty()) {
    bool const is_reached = has_reached(waiters_.front().needed);
    if (!is_reached && clock::now() < waiters_.front().until) return;
    completion const then = std::move(waiters_.front().then);
    waiters_.pop_front();
    then(is_reached ? call_status::done : call_status::timed_out);
  }
}

void local_member::on_applied(std::function<void()> listener) {
  apply_listeners_.push_back(std::move(listener));
}

void local_member::on_leader_presence(std::function<void(bool)> listener) {
  leader_listener_ = std::move(listener);
  leader_listener_(leader_seen_.has_value());
}

void local_member::on_turn() noexcept {
  if (!std::exchange(is_observing_, true)) after({}, [this] { observe(); });
}

void local_member::observe() {
  is_observing_ = false;
  bool const was_corrupt = is_corrupt();
  synod::log_index const before = std::exchange(metrics_, node().metrics()).applied;
  track_leader();
  if (metrics_.applied != before || is_corrupt() != was_corrupt) {
    for (auto const& listener : apply_listeners_) listener();
  }
  release_waiters();
}

void local_member::track_leader() {
  bool const had_one = leader_seen_.has_value();
  if (leader() != 0) {
    leader_seen_ = clock::now();
    if (std::exchange(last_leader_term_, term()) != term()) ++leader_changes_;
  } else if (had_one && clock::now() - *leader_seen_ >
                            std::chrono::milliseconds{options_.election_timeout_ms}) {
    leader_seen_.reset();
  }
  if (leader_listener_ && had_one != leader_seen_.has_value()) leader_listener_(!had_one);
}

void local_member::track_peers() {
  std::erase_if(missed_contacts_, [this](auto const& each) {
    return synod::runtime::find_node(node().nodes(), {each.first}) == nullptr;
  });
  for (auto const& each : node().nodes()) {
    if (each.node.value != id())
      missed_contacts_[each.node.value] += node().is_connected(each.node) ? 0 : 1;
  }
}

void local_member::tick() {
  track_peers();
  track_leader();
  release_waiters();
  publish();
  after(std::chrono::milliseconds{100}, [this] { tick(); });
}

void local_member::on_end(synod::service_error const* failed) noexcept { process_.end(failed); }

bool local_member::is_published() const {
  auto const found = state().client_urls.find(id());
  return found != state().client_urls.end() && found->second == client_url_;
}

std::string local_member::client_url_of(std::uint64_t which) const {
  if (which == id()) return client_url_;
  auto const found = state().client_urls.find(which);
  return found == state().client_urls.end() ? "" : found->second;
}

// A member that is dropped because our list is stale publishes itself again.
void local_member::publish() {
  if (is_published() || std::exchange(is_publishing_, true)) return;
  publish_member command{id(), client_url_};
  for (auto const& each : state().client_urls) {
    if (synod::runtime::find_node(node().nodes(), {each.first}) == nullptr)
      command.former.push_back(each.first);
  }
  calls().submit(command, [this](synod::reply<void> const&) { is_publishing_ = false; });
}

void local_member::catch_up(completion then) {
  send(synod::delivery::question, synod::runtime::read_barrier_query(), std::move(then));
}

void local_member::change_nodes(std::span<std::byte const> entry, completion then) {
  send(synod::delivery::entry_at_most_once, entry, std::move(then));
}

void local_member::send(synod::delivery how, std::span<std::byte const> bytes, completion then) {
  changes_[++last_change_] = std::move(then);
  node().add({last_change_}, how, 0, synod::from_chrono(clock::now() + request_timeout()), bytes);
  node().wake();
}

void local_member::on_reply(synod::ticket which, call_status status,
                            std::span<std::byte const> response) noexcept {
  using synod::machine::session_status;
  if (status == call_status::done && !response.empty()) {  // a barrier has no response
    auto const read = synod::machine::read_response(response);
    if (!read || read->status != session_status::ok) {
      status = read && read->status == session_status::stale ? call_status::conflict
                                                             : call_status::not_understood;
    }
  }
  after({}, [this, which, status] { changes_.extract(which.value).mapped()(status); });
}

void when_caught_up(local_member& self, rpc_ptr const& call, std::function<void()> then) {
  self.catch_up([call, run = std::move(then)](call_status status) {
    status == call_status::done ? run() : call->finish(status_of(status));
  });
}

void local_member::hand_over(std::uint64_t to) {
  node().hand_over({to});
  node().wake();
}

void local_member::after(clock::duration delay, std::function<void()> then) {
  if (delay <= clock::duration{}) return synod::runtime::post_to(process_.loop(), std::move(then));
  node().timers()->start_timer(synod::from_chrono(clock::now() + delay),
                               [run = std::move(then)](bool is_due) {
                                 if (is_due) run();
                               });
}

void local_member::poll(std::function<bool()> step) {
  if (!step())
    after(std::chrono::milliseconds{10}, [this, again = std::move(step)] { poll(again); });
}

void local_member::poll_for(rpc_ptr const& call, std::function<bool()> step) {
  poll([call, is_done = std::move(step), until = clock::now() + request_timeout()] {
    if (!call->is_open() || is_done()) return true;
    if (clock::now() < until) return false;
    call->finish(errors::timed_out);
    return true;
  });
}

}  // namespace synod_etcd
