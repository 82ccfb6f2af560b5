// SPDX-License-Identifier: BSL-1.0
// A queue_machine without a cluster.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "synod/coordination/queue_machine.hpp"
#include "synod/reflect/detail/time_types.hpp"
#include "synod/reflect/fingerprint.hpp"
#include "tests/support/catch.hpp"

namespace queue_rules_test {

using namespace std::chrono_literals;
namespace calls = synod::coordination::queue_calls;
using synod::call_status;
using synod::coordination::message;
using synod::coordination::outgoing;
using offsets = std::vector<std::uint64_t>;

inline offsets offsets_of(std::vector<message> const& all) {
  offsets found;
  for (message const& one : all) found.push_back(one.offset);
  return found;
}

/// Topic "t", group "g" and lease 1 unless stated.
struct rig final : synod::detail::wake_sink {
  synod::coordination::queue_machine machine;
  synod::context in{{}, {}, {}, synod::coordination::queue_machine::version};
  std::uint64_t requests = 0;
  offsets woken;
  std::uint64_t awaited = 0;

  rig() { synod::detail::current_wake_sink = this; }
  ~rig() { synod::detail::current_wake_sink = nullptr; }
  void wake(synod::wake_key, synod::wake_key key) noexcept override { woken.push_back(key.value); }
  void wait_on(synod::wake_key, synod::wake_key key) noexcept override { awaited = key.value; }
  void wait_on_range(synod::wake_key, synod::wake_key, synod::wake_key) noexcept override {}

  auto run(auto const& call) { return synod::detail::applied(machine, in, call); }
  bool rejects(call_status why, auto const& call) {
    std::uint64_t const before = synod::fingerprint(machine);
    return run(call).status() == why && synod::fingerprint(machine) == before;
  }
  void produce(std::vector<std::string> const& keys) {
    for (std::string const& key : keys) run(calls::settle{{}, {{"t", key, "body"}}}).value();
  }
  std::vector<message> take(std::uint64_t limit = 10, std::string const& group = "g") {
    return **run(calls::receive{{1}, ++requests, "t", group, limit, {}, false});
  }
  void finish(std::vector<message> const& all) {
    for (message const& one : all) run(calls::acknowledge{{one.receipt}}).value();
  }
  void pass(std::chrono::milliseconds time) {
    in.now = in.now + time;
    if (auto const due = machine.next_deadline(); due && *due <= in.now) machine.expire(in);
  }
  auto topic() const { return *machine.query(calls::describe_topic{"t"}); }
  auto group(std::string const& name = "g") const { return topic().groups.at(name); }
};

}  // namespace queue_rules_test
