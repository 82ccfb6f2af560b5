// SPDX-License-Identifier: BSL-1.0
// etcd's Lease service.
#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "apps/etcd/errors.hpp"
#include "apps/etcd/key_values.hpp"
#include "apps/etcd/lease.hpp"
#include "apps/etcd/member.hpp"
#include "etcd.pb.h"

namespace synod_etcd {
namespace {

using lease_reply = synod::reply<lease_calls::outcome>;

constexpr std::int64_t min_lease_seconds = 2;  // etcd's, with its default election timeout

std::int64_t whole_seconds(synod::duration time) {
  return static_cast<std::int64_t>(time.ns / synod::seconds(1).ns);
}

template <class Response>
Response lease_response(member const& node, lease_calls::outcome const& outcome) {
  Response response;
  node.fill(*response.mutable_header(), outcome.revision);
  response.set_id(static_cast<std::int64_t>(outcome.id.value));
  response.set_ttl(whole_seconds(outcome.ttl));
  return response;
}

void serve_grant(member& node, pb::LeaseGrantRequest const& request, rpc_ptr const& call) {
  lease_calls::grant const command{
      lease_named_in(request), lease_ttl(std::max<std::int64_t>(request.ttl(), min_lease_seconds))};
  node.submit(*call, command, [&node, call](lease_reply const& granted) {
    if (!granted) return call->finish(status_of(granted.status()));
    call->respond(lease_response<pb::LeaseGrantResponse>(node, *granted));
  });
}

void serve_revoke(member& node, pb::LeaseRevokeRequest const& request, rpc_ptr const& call) {
  lease_calls::revoke const command{lease_named_in(request)};
  node.submit(*call, command, [&node, call](lease_reply const& revoked) {
    if (!revoked) return call->finish(status_of(revoked.status()));
    pb::LeaseRevokeResponse response;
    node.fill(*response.mutable_header(), revoked->revision);
    call->respond(response);
  });
}

/// Returns false if the keys exceed the limit of a response.
bool add_attached_keys(member const& node, synod::lease_id id, pb::LeaseTimeToLiveResponse& to) {
  synod::page_budget budget{response_limit(node)};
  auto const& all = node.store().data.leased;
  for (auto at = all.lower_bound({id, {}}); at != all.end() && at->first.first == id; ++at) {
    auto const& key = at->first.second;
    if (!budget.take(synod::encoded_size(key))) return false;
    to.add_keys(key.data(), key.size());
  }
  return true;
}

void respond_with_ttl(member const& node, lease_calls::outcome const& found, bool with_keys,
                      rpc& call) {
  if (!call.is_open()) return;
  if (!call.is_writable()) return call.retry_when_writable();
  auto response = lease_response<pb::LeaseTimeToLiveResponse>(node, found);
  if (found.ttl == synod::duration{}) {
    response.set_ttl(-1);
    return call.respond(response);
  }
  response.set_grantedttl(whole_seconds(found.ttl));
  // Some time has passed since the renewal, even if the replicated clock does not show it.
  response.set_ttl(std::min(whole_seconds(found.remaining), whole_seconds(found.ttl) - 1));
  if (with_keys && !add_attached_keys(node, found.id, response))
    return call.finish({status_code::resource_exhausted,
                        "synod-etcd: the lease's keys exceed --max-response-mib"});
  call.respond(response);
}

void serve_time_to_live(member& node, pb::LeaseTimeToLiveRequest const& request,
                        rpc_ptr const& call) {
  lease_calls::inspect const command{lease_named_in(request)};
  node.submit(*call, command, [&node, call, with_keys = request.keys()](lease_reply const& found) {
    if (!found) return call->finish(status_of(found.status()));
    respond_with_ttl(node, *found, with_keys, *call);
  });
}

using lease_deadlines = std::vector<std::pair<synod::instant, std::int64_t>>;

/// Fetches the remaining pages, and responds in order of expiry.
void list_leases_from(member& node, rpc_ptr const& call, synod::list_leases const& next,
                      std::shared_ptr<lease_deadlines> const& found) {
  using page_reply = synod::reply<synod::answer_of<machine, synod::list_leases>>;
  if (!call->is_open()) return;
  if (!call->is_writable()) return call->retry_when_writable();
  node.submit(*call, next, [&node, call, found](page_reply const& listed) {
    if (!listed) return call->finish(status_of(listed.status()));
    for (auto const& [id, info] : listed->items)
      found->emplace_back(info.deadline, static_cast<std::int64_t>(id.value));
    if (listed->next) return list_leases_from(node, call, {listed->next}, found);
    std::sort(found->begin(), found->end());
    pb::LeaseLeasesResponse response;
    node.fill(*response.mutable_header());
    for (auto const& each : *found) response.add_leases()->set_id(each.second);
    call->respond(response);
  });
}

void serve_lease_list(member& node, pb::LeaseLeasesRequest const&, rpc_ptr const& call) {
  node.linearize([&node, call](synod::call_status status) {
    if (node.store().is_importing) status = synod::call_status::busy;
    if (status != synod::call_status::done) return call->finish(status_of(status));
    list_leases_from(node, call, {}, std::make_shared<lease_deadlines>());
  });
}

/// Renews concurrently, because a client sends all its leases on one stream, and responds in order.
class keep_alive_stream final : public stream_handler,
                                public std::enable_shared_from_this<keep_alive_stream> {
 public:
  /// `in_flight` counts the renewals of all streams.
  keep_alive_stream(member& node, rpc_ptr call, std::shared_ptr<std::size_t> in_flight)
      : node_(node), call_(std::move(call)), in_flight_(std::move(in_flight)) {}

  void on_request(message& request) override {
    lease_calls::renew const command{
        lease_named_in(static_cast<pb::LeaseKeepAliveRequest&>(request))};
    auto* const slot = &pending_.emplace_back();
    ++*in_flight_;
    if (is_full()) call_->pause_requests(true);
    node_.submit(*call_, command, [self = shared_from_this(), slot](lease_reply const& renewed) {
      --*self->in_flight_;
      slot->emplace(renewed);
      self->flush();
    });
  }
  void on_requests_end() override {
    has_ended_ = true;
    flush();
  }
  void on_writable() override { flush(); }

 private:
  static constexpr std::size_t own_window = 64;
  static constexpr std::size_t shared_window = 16'384;

  /// Further requests then wait in the transport.
  bool is_full() const {
    return pending_.size() >= own_window && std::max(pending_.size(), *in_flight_) >= shared_window;
  }

  void flush() {
    for (; !pending_.empty() && pending_.front() && call_->is_writable(); pending_.pop_front()) {
      lease_reply const& renewed = *pending_.front();
      if (!renewed) return call_->finish(status_of(renewed.status()));
      call_->write(lease_response<pb::LeaseKeepAliveResponse>(node_, *renewed));
    }
    if (has_ended_ && pending_.empty()) return call_->finish({});
    call_->pause_requests(is_full());
  }

  member& node_;
  rpc_ptr call_;
  std::shared_ptr<std::size_t> in_flight_;
  std::deque<std::optional<lease_reply>> pending_;
  bool has_ended_ = false;
};

void renew_leases_from(member& node, std::uint64_t term, synod::lease_id first) {
  if (node.term() != term || node.leader() != node.id()) return;
  node.calls().submit(lease_calls::renew_from{first},
                      [&node, term, first](synod::reply<synod::lease_id> const& next) {
                        if (!next.done()) {
                          node.after(std::chrono::milliseconds{100}, [&node, term, first] {
                            renew_leases_from(node, term, first);
                          });
                        } else if (*next != synod::lease_id{}) {
                          renew_leases_from(node, term, *next);
                        }
                      });
}

/// As in etcd, a new leader restarts every TTL, which gives holders time to reconnect.
void renew_leases_after_elections(member& node) {
  node.on_applied([&node, last_term = std::uint64_t{0}]() mutable {
    if (node.leader() == node.id() && std::exchange(last_term, node.term()) != node.term())
      renew_leases_from(node, last_term, {});
  });
}

}  // namespace

void add_lease(routes& to, member& node) {
  renew_leases_after_elections(node);
  auto const on_node = [&node](auto serve) { return std::bind_front(serve, std::ref(node)); };
  to.add_unary<pb::LeaseGrantRequest>("/etcdserverpb.Lease/LeaseGrant", {"/lease/grant"},
                                      on_node(serve_grant));
  to.add_unary<pb::LeaseRevokeRequest>("/etcdserverpb.Lease/LeaseRevoke",
                                       {"/lease/revoke", "/kv/lease/revoke"},
                                       on_node(serve_revoke));
  to.add_unary<pb::LeaseTimeToLiveRequest>("/etcdserverpb.Lease/LeaseTimeToLive",
                                           {"/lease/timetolive", "/kv/lease/timetolive"},
                                           on_node(serve_time_to_live));
  to.add_unary<pb::LeaseLeasesRequest>("/etcdserverpb.Lease/LeaseLeases",
                                       {"/lease/leases", "/kv/lease/leases"},
                                       on_node(serve_lease_list));
  to.methods.push_back(
      {.path = "/etcdserverpb.Lease/LeaseKeepAlive",
       .json_paths = {"/lease/keepalive"},
       .request_type = &pb::LeaseKeepAliveRequest::default_instance(),
       .open_stream = [&node, in_flight = std::make_shared<std::size_t>()](rpc_ptr const& call) {
         return std::make_shared<keep_alive_stream>(node, call, in_flight);
       }});
}

}  // namespace synod_etcd
