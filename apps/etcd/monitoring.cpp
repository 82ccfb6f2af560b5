// SPDX-License-Identifier: BSL-1.0
#include "apps/etcd/monitoring.hpp"
#include <memory>
#include <string_view>
#include <utility>
#include "apps/etcd/errors.hpp"
#include "apps/etcd/maintenance.hpp"

namespace synod_etcd {

using synod_daemon::text_of;

namespace {

using page_callback = std::function<void(page_response)>;
constexpr char plain_text_type[] = "text/plain; charset=utf-8";

bool has_parameter(std::string const& query, std::string const& parameter) {
  return ("&" + query + "&").find("&" + parameter + "&") != std::string::npos;
}

// Passes `then` the reason why the node cannot serve, or an empty string.
void check_health(local_member& self, std::string const& query,
                  std::function<void(std::string const&)> const& then) {
  if (self.node().unready() == synod::adapters::detail::lacks_rules_text)
    return then("CLIENT CERTIFICATES REQUIRED");
  for (auto const& each : active_alarms(self)) {
    std::string const name{pb::AlarmType_Name(each.alarm())};
    if (!has_parameter(query, "exclude=" + name)) return then("ALARM " + name);
  }
  if (has_parameter(query, "serializable=true") ||
      has_parameter(query, "exclude=linearizable_read"))
    return then("");
  if (self.leader() == 0) return then("RAFT NO LEADER");
  if (!self.is_published()) return then("STARTING");
  self.linearize([then](synod::call_status status) {
    then(status == synod::call_status::done ? "" : "RANGE ERROR:" + status_of(status).text);
  });
}

void health_page(local_member& self, std::string const& query, page_callback const& respond) {
  auto const report = [respond](std::string const& reason) {
    respond({reason.empty() ? 200u : 503u, "application/json",
             text_of(R"({"health":")", reason.empty() ? "true" : "false", R"(","reason":")", reason,
                     R"("})")});
  };
  self.store().is_importing ? report("IMPORT INCOMPLETE") : check_health(self, query, report);
}

// A full node stays ready, because clients must reach it to free space.
void ready_page(local_member& self, std::string const& query, page_callback const& respond) {
  check_health(self, query + "&exclude=NOSPACE", [respond](std::string const& reason) {
    respond(
        {reason.empty() ? 200u : 503u, plain_text_type, reason.empty() ? "ok\n" : reason + "\n"});
  });
}

// As in etcd, gRPC health means that the process serves, with or without a leader.
pb::HealthCheckResponse serving_status(pb::HealthCheckRequest const& request) {
  pb::HealthCheckResponse response;
  response.set_status(request.service().empty() ? pb::HealthCheckResponse::SERVING
                                                : pb::HealthCheckResponse::SERVICE_UNKNOWN);
  return response;
}

class health_stream final : public stream_handler {
 public:
  explicit health_stream(rpc_ptr call) : call_(std::move(call)) {}
  void on_request(message& request) override {
    call_->write(serving_status(static_cast<pb::HealthCheckRequest&>(request)));
  }

 private:
  rpc_ptr call_;
};

void add_grpc_health(routes& to) {
  to.add_unary<pb::HealthCheckRequest>(
      "/grpc.health.v1.Health/Check", {},
      [](pb::HealthCheckRequest const& request, rpc_ptr const& call) {
        if (!request.service().empty())
          return call->finish({status_code::not_found, "unknown service"});
        call->respond(serving_status(request));
      });
  to.methods.push_back(
      {.path = "/grpc.health.v1.Health/Watch",
       .json_paths = {},
       .request_type = &pb::HealthCheckRequest::default_instance(),
       .open_stream = [](rpc_ptr const& call) { return std::make_shared<health_stream>(call); }});
}

}  // namespace

void add_monitoring(routes& to, local_member& self,
                    std::function<std::string()> const& more_metrics) {
  auto const constant = [](page_response const& response) {
    return [response](std::string const&, page_callback const& respond) { respond(response); };
  };
  auto const metrics = [&self, more_metrics](std::string const&, page_callback const& respond) {
    respond({200, "text/plain; version=0.0.4", self.node().prometheus_text() + more_metrics()});
  };
  std::string const versions = text_of(R"({"etcdserver":")", api_version, R"(","etcdcluster":")",
                                       api_version, R"(","storage":")", api_version, R"("})");
  to.pages.push_back({"/version", constant({200, "application/json", versions})});
  to.pages.push_back({"/livez", constant({200, plain_text_type, "ok\n"})});
  to.pages.push_back({"/health", std::bind_front(health_page, std::ref(self))});
  to.pages.push_back({"/readyz", std::bind_front(ready_page, std::ref(self))});
  to.pages.push_back({"/metrics", metrics});
  add_grpc_health(to);
}

}  // namespace synod_etcd
