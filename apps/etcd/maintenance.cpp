// SPDX-License-Identifier: BSL-1.0
#include "apps/etcd/maintenance.hpp"
#include <algorithm>
#include <exception>
#include <string>
#include "apps/daemon/operations.hpp"
#include "apps/etcd/errors.hpp"

namespace synod_etcd {

namespace {

constexpr std::size_t max_manual_alarms = 64;

template <class Response>
void respond_with_header(member const& self, rpc& call, Response response = {}) {
  self.fill(*response.mutable_header());
  call.respond(response);
}

bool is_out_of_space(local_member const& self) {
  synod::limit_metrics const& space = self.metrics().limits;
  return space.is_over_quota || space.is_disk_full || space.is_log_full;
}

bool is_voter(local_member const& self, std::uint64_t id) {
  auto const* const role = self.metrics().members.find({id});
  return role != nullptr && role->votes();
}

pb::AlarmMember alarm_of(std::uint64_t id, pb::AlarmType type) {
  pb::AlarmMember alarm;
  alarm.set_memberid(id);
  alarm.set_alarm(type);
  return alarm;
}

void report_status(local_member& self, pb::StatusRequest const&, rpc_ptr const& call) {
  synod::service_metrics const& now = self.metrics();
  pb::StatusResponse response;
  response.set_version(api_version);
  response.set_storageversion(api_version);
  response.set_dbsize(static_cast<std::int64_t>(database_bytes(self)));
  response.set_dbsizeinuse(response.dbsize());
  response.set_dbsizequota(static_cast<std::int64_t>(now.limits.quota_bytes));
  response.set_leader(self.leader());
  response.set_raftindex(now.committed.value);
  response.set_raftterm(self.term());
  response.set_raftappliedindex(now.applied.value);
  response.set_islearner(!is_voter(self, self.id()));
  response.mutable_downgradeinfo();
  if (self.leader() == 0) response.add_errors(rpc_status(errors::no_leader).text);
  for (auto const& each : active_alarms(self)) {
    response.add_errors(synod_daemon::text_of("memberID:", each.memberid(),
                                              " alarm:", pb::AlarmType_Name(each.alarm())));
  }
  respond_with_header(self, *call, std::move(response));
}

void list_alarms(local_member& self, pb::AlarmType type, rpc_ptr const& call) {
  when_caught_up(self, call, [&self, type, call] {
    pb::AlarmResponse response;
    for (auto const& each : active_alarms(self)) {
      if (type == pb::NONE || type == each.alarm()) *response.add_alarms() = each;
    }
    respond_with_header(self, *call, std::move(response));
  });
}

void change_alarm(local_member& self, set_alarm command, rpc_ptr const& call) {
  if (command.is_raised && self.state().alarms.size() >= max_manual_alarms) {
    return call->finish(
        {status_code::resource_exhausted,
         synod_daemon::text_of("synod-etcd: ", max_manual_alarms, " alarms are already active")});
  }
  self.submit(*call, command, [&self, command, call](synod::reply<bool> const& was_raised) {
    if (!was_raised.done()) return call->finish(status_of(was_raised.status()));
    pb::AlarmResponse response;
    if (command.is_raised || *was_raised)
      *response.add_alarms() = alarm_of(command.member, pb::NOSPACE);
    self.linearize([&self, call, response](synod::call_status) {
      respond_with_header(self, *call, response);
    });
  });
}

// An alarm that the node raised itself ends with its cause, not by request.
void handle_alarm(local_member& self, pb::AlarmRequest const& request, rpc_ptr const& call) {
  if (!pb::AlarmRequest::AlarmAction_IsValid(request.action()))
    return call->finish(status_of(synod::call_status::invalid_argument));
  if (request.action() == pb::AlarmRequest::GET) return list_alarms(self, request.alarm(), call);
  bool const raises = request.action() == pb::AlarmRequest::ACTIVATE;
  if (request.alarm() == pb::NOSPACE) return change_alarm(self, {request.memberid(), raises}, call);
  if (raises && request.alarm() != pb::NONE)
    return call->finish({status_code::unimplemented, "synod-etcd: only NOSPACE can be activated"});
  respond_with_header<pb::AlarmResponse>(self, *call);
}

// Takes a snapshot, which shortens the log and measures the state for the quota. While space is
// short, compacted history must be gone first, so that writes succeed after the response.
void defragment(local_member& self, pb::DefragmentRequest const&, rpc_ptr const& call) {
  self.poll([&self, call, covers = std::optional<synod::log_index>{},
             failures = self.metrics().counters.snapshots_failed]() mutable {
    if (!call->is_open()) return true;
    if (!covers) {
      if (is_out_of_space(self) && self.leader() != 0 && self.store().next_deadline()) return false;
      // `self.metrics()` may be from before the turn that ended the compaction.
      covers = self.node().current_metrics().applied;
    }
    synod::limit_metrics const& space = self.metrics().limits;
    auto const held = self.node().log().snapshot().value_or(synod::snapshot_info{});
    if (held.at.index >= *covers) {
      if (space.state_bytes == held.bytes) respond_with_header<pb::DefragmentResponse>(self, *call);
    } else if (self.metrics().counters.snapshots_failed != failures) {
      call->finish({status_code::internal, "synod-etcd: the snapshot failed; see the node's log"});
    } else if (!self.node().take_snapshot() && space.disk_required_bytes != 0 &&
               space.disk_available_bytes <= database_bytes(self)) {
      call->finish(errors::no_space);
    }
    self.node().wake();
    return !call->is_open();
  });
}

void transfer_to(local_member& self, std::uint64_t target, rpc_ptr const& call) {
  if (self.leader() != self.id()) return call->finish(errors::not_leader);
  if (target != self.id()) {
    if (!is_voter(self, target) || !self.node().is_connected({target}))
      return call->finish(errors::bad_leader_transferee);
    self.hand_over(target);
  }
  self.poll_for(call, [&self, call, target] {
    if (self.leader() != target) return false;
    respond_with_header<pb::MoveLeaderResponse>(self, *call);
    return true;
  });
}

// A deposed leader may not know it yet.
void move_leader(local_member& self, pb::MoveLeaderRequest const& request, rpc_ptr const& call) {
  if (self.leader() != self.id()) return call->finish(errors::not_leader);
  when_caught_up(self, call,
                 [&self, call, target = request.targetid()] { transfer_to(self, target, call); });
}

void take_backup(local_member& self, pb::BackupRequest const& request, rpc_ptr const& call) {
  auto const fail = [call](std::string const& why) {
    call->finish({status_code::failed_precondition, "synod-etcd: " + why});
  };
  if (self.options().backup_dir.empty()) return fail("backups are disabled without --backup-dir");
  if (!synod_daemon::is_backup_name(request.name())) {
    return call->finish({status_code::invalid_argument,
                         "synod-etcd: a backup's name is a letter or digit, then up to 127 "
                         "letters, digits, '.', '_' or '-'"});
  }
  pb::BackupResponse response;
  response.set_path(self.options().backup_dir + "/" + request.name() + ".backup");
  auto const done = [&self, call, fail, response](std::string const& problem) {
    problem.empty() ? self.out().info("backup written: " + response.path())
                    : self.out().warn("backup failed: " + problem);
    problem.empty() ? respond_with_header(self, *call, response) : fail(problem);
  };
  try {
    self.node().start_backup(response.path(),
                             synod::milliseconds(self.settings().request_timeout_ms), done);
  } catch (std::exception const& problem) {
    fail(problem.what());
  }
}

}  // namespace

std::vector<pb::AlarmMember> active_alarms(local_member const& self) {
  auto full = self.state().alarms;
  if (is_out_of_space(self)) full.insert(self.id());
  std::vector<pb::AlarmMember> alarms;
  alarms.reserve(full.size());
  for (std::uint64_t const id : full) alarms.push_back(alarm_of(id, pb::NOSPACE));
  if (self.metrics().state_diverged != synod::log_index{})
    alarms.push_back(alarm_of(self.id(), pb::CORRUPT));
  return alarms;
}

std::uint64_t database_bytes(local_member const& self) {
  synod::any_log const& log = self.node().log();
  auto const held = log.snapshot().value_or(synod::snapshot_info{});
  synod::log_index const saved = std::max(held.at.index, log.base().index);
  synod::log_index const applied = self.metrics().applied;
  return held.bytes + (saved < applied ? log.bytes_of({saved.value + 1}, applied) : 0);
}

void add_maintenance(routes& to, local_member& self) {
  auto const bound = [&](auto handler) { return std::bind_front(handler, std::ref(self)); };
  std::string const service = "/etcdserverpb.Maintenance/";
  to.add_unary<pb::StatusRequest>(service + "Status", {"/maintenance/status"},
                                  bound(report_status));
  to.add_unary<pb::AlarmRequest>(service + "Alarm", {"/maintenance/alarm"}, bound(handle_alarm));
  to.reserve_last<pb::AlarmRequest>([](auto const& request) -> std::optional<std::string> {
    if (request.action() == pb::AlarmRequest::GET) return std::nullopt;
    return request.action() == pb::AlarmRequest::ACTIVATE ? " active=1" : " active=0";
  });
  to.add_unary<pb::DefragmentRequest>(service + "Defragment", {"/maintenance/defragment"},
                                      bound(defragment));
  to.reserve_last<pb::DefragmentRequest>([](auto const&) { return ""; });
  to.add_unary<pb::MoveLeaderRequest>(service + "MoveLeader", {"/maintenance/transfer-leadership"},
                                      bound(move_leader));
  to.reserve_last<pb::MoveLeaderRequest>(
      [](auto const& request) { return " node=" + std::to_string(request.targetid()); });
  to.add_unary<pb::BackupRequest>("/synod.Admin/Backup", {"/synod/backup"}, bound(take_backup));
  to.reserve_last<pb::BackupRequest>(
      [](auto const& request) { return synod::runtime::audit_field("name", request.name()); });
}

}  // namespace synod_etcd
