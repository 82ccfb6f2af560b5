// SPDX-License-Identifier: BSL-1.0
// Admission at the limits, on a scripted member.
#include <array>
#include <memory>
#include <optional>
#include <vector>

#include "synod/machine/detail/session_nodes.hpp"
#include "synod/machine/kv.hpp"
#include "synod/machine/sessions.hpp"
#include "synod/runtime/calls/any_machine.hpp"
#include "synod/runtime/plain/command_admission.hpp"
#include "synod/runtime/plain/service_tuning.hpp"
#include "synod/service/detail/memory_disk.hpp"
#include "synod/wire/detail/peer_address.hpp"
#include "tests/runtime/service/scripted_group.hpp"
#include "tests/support/catch.hpp"

namespace {
namespace admission_test {

using synod::call_status;
using synod::machine::session_status;
using kv_sessions = synod::machine::sessions<synod::runtime::any_machine>;

kv_sessions make_sessions(synod::machine::session_limits limits = {}) {
  return kv_sessions::make(limits, synod::detail::erase_type<synod::machine::kv>({})).value();
}

struct scripted_disk : synod::memory_disk {
  using memory_disk::memory_disk;
  std::optional<std::uint64_t> available_bytes() const { return free; }
  std::uint64_t free = 1 << 20;
};

namespace node = synod::runtime;

/// Also stands in for its replica.
struct scripted_member : synod::test::scripted_environment {
  explicit scripted_member(std::shared_ptr<scripted_disk> const& stored)
      : scripted_environment(synod::any_log{stored}), disk(stored) {}

  static constexpr bool takes_snapshots = false;
  std::shared_ptr<scripted_disk> disk;
  kv_sessions state = make_sessions();
  node::space_usage space;
  node::log_usage logged;
  node::memory_usage memory;

  scripted_member const& replica() const { return *this; }
  kv_sessions const& machine() const { return state; }
  static synod::log_index applied() { return {}; }
  static synod::instant now() { return {}; }
  static bool has_quota() { return true; }
  static bool leads() { return true; }
  static bool has_replica_on(synod::node_id) { return true; }
};

struct idle_driver final : node::node_driver {
  synod::instant now() const noexcept override { return {}; }
  std::uint64_t random_bits() override { return 0; }
  void set_timer(std::optional<synod::instant>) override {}
  std::shared_ptr<node::peer_network> make_network(synod::adapters::peer_options const&,
                                                   node::link_events&) override {
    return nullptr;
  }
};

/// A remote client, and the node that it talks to.
struct admission_rig {
  void propose(synod::ticket id, synod::payload entries) {
    auto const respond = [&](synod::answer const& what) { client.on_answer(id, what); };
    synod::payload const admitted = admission.admit_remote(id, entries, respond);
    std::uint32_t offset = 0;
    for (synod::payload_reader each{admitted}; executes && !each.done(); ++offset) {
      auto const response = execute(each.next());
      if (responds) respond({synod::outcome::response, offset, response, {}, {}});
    }
    space.on_answer(id);
  }
  static void query(synod::ticket, std::span<std::byte const>) {}
  std::span<std::byte const> execute(std::span<std::byte const> entry) {
    return std::span{buffer}.first(member.state.apply({++index}, entry, buffer));
  }
  session_status tell(auto const& command) {
    auto const framed = synod::machine::framed_command(command);
    return synod::machine::read_response(execute(synod::payload_reader{{framed, 1}}.next()))
        .value()
        .status;
  }
  void submit() {
    std::array<std::byte, 32> bytes{};
    std::size_t const size =
        synod::machine::encode_command(synod::machine::kv_add{{}, 1}, bytes).value();
    synod::outstanding_call call;
    call.until = now + synod::seconds(1);
    client.add(call, std::span{bytes}.first(size));
    turn();
  }
  void turn() {
    now = now + synod::milliseconds(100);
    space.turn(now);
    client.send(*this, now);
  }
  call_status wait() {
    while (client.finished().empty()) turn();
    call_status const status = client.finished().front().status;
    client.finished().pop();
    return status;
  }

  scripted_member member{std::make_shared<scripted_disk>(1)};
  node::host_settings settings{{1}, {}, {}, 0, 0, 1000};
  node::group_table<scripted_member> groups{member};
  node::group_compactor<scripted_member> compactor{groups, UINT64_MAX};
  synod::runtime::outstanding_calls own;
  synod::runtime::outstanding_calls client;
  idle_driver driver;
  node::group_space<scripted_member> space{groups, member, settings, compactor, driver};
  node::command_admission<scripted_member> admission{member, space, own, {}, 10};
  synod::instant now;
  std::uint64_t index = 0;
  std::array<std::byte, 128> buffer{};
  bool executes = true;
  bool responds = true;
};

TEST_CASE_METHOD(admission_rig, "admission: a rejected retry is never reported as not done",
                 "[rejections_forget_attempts]") {
  submit();
  REQUIRE(wait() == call_status::done);
  bool const was_executed = GENERATE(true, false);
  executes = was_executed;
  responds = false;
  submit();
  member.disk->free = 0;
  client.disconnected();
  executes = responds = true;
  CHECK(wait() == (was_executed ? call_status::done : call_status::unknown));
  submit();
  CHECK(wait() == call_status::disk_full);
}

TEST_CASE_METHOD(admission_rig, "admission: commands in flight count against the disk") {
  turn();
  admission.serve();
  std::array const set{static_cast<std::byte>(synod::machine::kv_verb::set)};
  synod::outstanding_call call;
  call.bytes = 1 << 20;
  own.add(call, set);
  CHECK(own.finished().empty());
  own.add(call, set);
  REQUIRE_FALSE(own.finished().empty());
  CHECK(own.finished().front().status == call_status::disk_full);
  CHECK(own.command_bytes() == call.bytes);
}

TEST_CASE_METHOD(admission_rig, "admission: a peer's report holds until the next one") {
  space.receive({2}, {0, 0});
  turn();
  CHECK(space.decide(member, 0) == call_status::disk_full);
  space.receive({2}, {});
  CHECK(space.decide(member, 0) == call_status::done);
}

TEST_CASE_METHOD(admission_rig, "admission: a client can tell a full log from a full disk") {
  space.receive({2}, {0, node::space_report::log_is_full});
  submit();
  CHECK(wait() == call_status::log_full);
  CHECK(space.metrics().disk_rejections == 0);
}

TEST_CASE_METHOD(admission_rig, "admission: no snapshot is requested that cannot fit") {
  turn();
  CHECK(space.has_room_for_snapshot(member));
  member.disk->free = 0;
  turn();
  CHECK_FALSE(space.has_room_for_snapshot(member));
}

TEST_CASE_METHOD(admission_rig,
                 "admission: entries before protocol 8 open at most 4,096 sessions") {
  member.state = make_sessions(synod::service_tuning{}.limits);
  kv_sessions::history_access::replay_as_service(member.state);
  synod::machine::session_open const open{synod::seconds(60)};
  for (int each = 0; each < 4096; ++each) tell(open);
  tell(synod::machine::session_protocol{7});
  CHECK(tell(open) == session_status::too_many_sessions);
  std::vector<std::byte> saved;
  member.state.save(saved);
  member.state = member.state.restored(saved).value();
  CHECK(tell(open) == session_status::too_many_sessions);
  tell(synod::machine::session_protocol{8});
  CHECK(tell(open) == session_status::ok);
  CHECK(member.state.open_sessions() == 4097);
}

}  // namespace admission_test
}  // namespace
