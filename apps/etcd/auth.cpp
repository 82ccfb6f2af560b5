// SPDX-License-Identifier: BSL-1.0
// The methods of Auth that work while authentication is off, which it always is.

#include "apps/etcd/errors.hpp"
#include "apps/etcd/member.hpp"
#include "etcd.pb.h"

namespace synod_etcd {

void add_auth(routes& to, member& node) {
  to.add_unary<pb::AuthStatusRequest>("/etcdserverpb.Auth/AuthStatus", {"/auth/status"},
                                      [&node](pb::AuthStatusRequest const&, rpc_ptr const& call) {
                                        pb::AuthStatusResponse response;
                                        node.fill(*response.mutable_header());
                                        response.set_authrevision(1);
                                        call->respond(response);
                                      });
  // After this error, a client continues without a token.
  to.add_unary<pb::AuthenticateRequest>(
      "/etcdserverpb.Auth/Authenticate", {"/auth/authenticate"},
      [](pb::AuthenticateRequest const&, rpc_ptr const& call) {
        call->finish(etcd_error{status_code::failed_precondition, "authentication is not enabled"});
      });
}

}  // namespace synod_etcd
