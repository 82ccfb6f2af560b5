// SPDX-License-Identifier: BSL-1.0
// The methods that list and change the members.
#include <string>
#include "apps/daemon/operations.hpp"
#include "apps/etcd/errors.hpp"
#include "apps/etcd/local_member.hpp"
#include "etcd.pb.h"

namespace synod_etcd {

namespace {

constexpr etcd_error member_not_found{status_code::not_found, "member not found"};

void respond_with_members(local_member const& self, rpc& call) {
  pb::MemberListResponse response;
  self.fill(*response.mutable_header(), 0);
  for (auto const& each : self.node().nodes()) {
    pb::Member& listed = *response.add_members();
    listed.set_id(each.node.value);
    listed.add_peerurls(self.options().url_of(each.at, !self.options().certificate.empty()));
    auto const* const role = self.metrics().members.find(each.node);
    listed.set_islearner(role == nullptr || !role->votes());
    std::string const published = self.client_url_of(each.node.value);
    if (published.empty()) continue;  // clients take a member without a name as not yet started
    std::string const url = published.substr(0, published.find(' '));
    listed.set_name(url != published ? published.substr(url.size() + 1)
                                     : "node-" + std::to_string(each.node.value));
    for (std::size_t at = 0; at < url.size(); at += listed.clienturls().rbegin()->size() + 1)
      listed.add_clienturls(url.substr(at, url.find(',', at) - at));
  }
  call.respond(response);
}

void list_members(local_member& self, pb::MemberListRequest const& request, rpc_ptr const& call) {
  if (!request.linearizable()) return respond_with_members(self, *call);
  when_caught_up(self, call, [&self, call] { respond_with_members(self, *call); });
}

// Responds once the new list is committed. The leader then carries it out.
void change_members(local_member& self, synod_daemon::node_change const& change,
                    rpc_ptr const& call) {
  if (!change.error.empty())
    return call->finish({status_code::failed_precondition, "synod-etcd: " + change.error});
  self.change_nodes(change.entry, [&self, call](synod::call_status status) {
    if (status == synod::call_status::conflict)
      return call->finish(
          {status_code::unavailable, "synod-etcd: the members have just changed; try again"});
    if (status != synod::call_status::done) return call->finish(status_of(status));
    self.catch_up([&self, call](synod::call_status) { respond_with_members(self, *call); });
  });
}

void remove_member(local_member& self, pb::MemberRemoveRequest const& request,
                   rpc_ptr const& call) {
  when_caught_up(self, call, [&self, call, id = synod::node_id{request.id()}] {
    auto const now = synod_daemon::view_of(self.node(), self.id());
    if (synod::runtime::find_node(now.nodes, id) == nullptr) return call->finish(member_not_found);
    change_members(self, plan_removal(now, id), call);
  });
}

void set_members(local_member& self, pb::SetNodesRequest const& request, rpc_ptr const& call) {
  when_caught_up(self, call, [&self, call, list = request.peers()] {
    change_members(self, plan_nodes(synod_daemon::view_of(self.node(), self.id()), list), call);
  });
}

}  // namespace

void add_cluster(routes& to, local_member& self) {
  auto const bound = [&](auto handler) { return std::bind_front(handler, std::ref(self)); };
  to.add_unary<pb::MemberListRequest>("/etcdserverpb.Cluster/MemberList", {"/cluster/member/list"},
                                      bound(list_members));
  to.add_unary<pb::MemberRemoveRequest>("/etcdserverpb.Cluster/MemberRemove",
                                        {"/cluster/member/remove"}, bound(remove_member));
  to.reserve_last<pb::MemberRemoveRequest>(
      [](auto const& request) { return " node=" + std::to_string(request.id()); });
  to.add_unary<pb::SetNodesRequest>("/synod.Admin/SetNodes", {"/synod/nodes"}, bound(set_members));
  to.reserve_last<pb::SetNodesRequest>(
      [](auto const& request) { return synod::runtime::audit_field("nodes", request.peers()); });
}

}  // namespace synod_etcd
