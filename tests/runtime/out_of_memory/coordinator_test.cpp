// SPDX-License-Identifier: BSL-1.0
// The coordinator's memory, while clients fill it with each kind of thing in skewed mixes.
#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "synod/coordination.hpp"
#include "synod/service.hpp"
#include "tests/runtime/out_of_memory/sweep.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace synod::test::out_of_memory {
namespace {

namespace co = coordination;
namespace queues = co::queue_calls;

constexpr std::int64_t mebibyte = 1 << 20;

enum class thing : std::uint8_t {
  leases,
  keys,
  counters,
  locks,
  instances,
  topics,
  messages,
  keyed_messages,
  receives,
  producers,
};
constexpr std::uint64_t kinds_of_things = 10;

/// Adds one thing after another. Its names sort in the order of their creation.
template <class Target>
class filler {
 public:
  explicit filler(Target& to) : to_(to), lease_(to.call(grant_lease{seconds(60)}).value()) {}

  /// `bytes` is the length of its value, as far as the limits allow.
  call_status add(thing kind, std::size_t bytes) {
    std::string const name = std::to_string(++count_);
    std::string const value(bytes, 'v');
    std::string const long_name = name + value.substr(0, 200);
    switch (kind) {
      case thing::leases: return to_.call(grant_lease{seconds(60)}).status();
      case thing::keys: return to_.call(co::store_calls::put{long_name, value, lease_}).status();
      case thing::counters: return to_.call(co::counter_calls::add{long_name}).status();
      case thing::locks:
        return to_
            .call(co::lock_calls::acquire{
                .lease = lease_, .request = count_, .name = long_name, .value = value})
            .status();
      case thing::instances:
        return to_.call(co::registry_calls::add{lease_, count_, name, {name, 1, "", value}})
            .status();
      case thing::topics: return to_.call(queues::create_group{topic_ = name, "g"}).status();
      case thing::messages: return produce("", value);
      case thing::keyed_messages: return produce(name, value);
      case thing::receives:
        return to_.call(queues::receive{lease_, count_, "idle" + value.substr(0, 200), "g"})
            .status();
      case thing::producers: return to_.call(queues::open_producer{long_name}).status();
    }
    return call_status::invalid_argument;
  }

 private:
  call_status produce(std::string const& key, std::string const& body) {
    queues::outgoing const one{topic_, key, body};
    return to_.call(queues::settle{.produce = std::vector(10, one)}).status();
  }

  Target& to_;
  lease_id lease_;
  std::uint64_t count_ = 1'000'000;
  std::string topic_ = "0";
};

/// The state machine as a node holds it.
struct bare_coordinator {
  runtime::any_machine state = detail::erase_type<co::machine>({});
  std::vector<std::byte> response = std::vector<std::byte>(4096);
  std::uint64_t index = 0;

  template <class Call>
  auto call(Call const& command) {
    constexpr auto type = detail::type_of<co::machine, Call>();
    std::vector<std::byte> bytes(type.size(&command));
    type.write(&command, bytes);
    std::size_t const size = state.apply(log_index{++index}, bytes, response);
    return read_reply<co::machine, Call>(std::span{response}.first(size));
  }
};

TEST_CASE("coordinator: the size that a node counts is near the heap that the state takes") {
  std::uint64_t const seed = GENERATE(range(std::uint64_t{0}, 2 * kinds_of_things));
  CAPTURE(seed);
  splitmix64 random{seed};
  bare_coordinator bare;
  filler fill{bare};
  std::int64_t const before = heap_bytes;
  auto const add = [&](std::uint64_t kind, std::uint64_t count) {
    std::size_t const bytes = std::array<std::size_t, 3>{0, 20, 300}[random.below(3)];
    while (count-- != 0) REQUIRE(fill.add(static_cast<thing>(kind), bytes) == call_status::done);
  };
  for (std::uint64_t kind = 0; kind < kinds_of_things; ++kind) add(kind, 20);
  add(seed % kinds_of_things, 1500);
  if (seed >= kinds_of_things) add(random.below(kinds_of_things), 500);

  detail::overhead_count count;
  auto const counted =
      static_cast<std::int64_t>(bare.state.saved_size() + bare.state.synod_memory_overhead(count));
  std::int64_t const taken = heap_bytes - before;
  CAPTURE(counted, taken);
  CHECK(counted >= taken / 10 * 8);
  CHECK(counted <= taken * 3);
}

TEST_CASE(
    "coordinator: what is allowed at the quota ends within the memory size, and deletes run") {
  thing const last = GENERATE(thing::locks, thing::instances);
  service<co::machine> node{{.id = 1,
                             .peers = "1=127.0.0.1:0",
                             .data = in_memory,
                             .events = nullptr,
                             .memory_bytes = 128 * mebibyte}};
  filler fill{node};
  std::int64_t const before = peak_heap_bytes = heap_bytes.load();
  auto const add_until_rejected = [&](thing kind) {
    int added = 0;
    call_status status = call_status::done;
    for (; status == call_status::done && heap_bytes - before < 128 * mebibyte; ++added)
      status = fill.add(kind, 4000);
    CHECK(status == call_status::over_quota);
    return added;
  };
  REQUIRE(node.call(queues::create_group{"0", "g"}).done());
  add_until_rejected(thing::messages);
  CHECK(add_until_rejected(last) > 100);
  lease_id const consumer = node.call(grant_lease{seconds(60)}).value();
  CHECK(node.call(queues::receive{consumer, 1, "0", "g"}).value().has_value());
  int dead_letters = 0;
  auto const failing = co::queue{node}.consumer("0", "g");
  auto next = failing.receive();
  for (; next; next = failing.receive(), ++dead_letters)
    REQUIRE(failing.dead_letter(*next, "a reason without room").done());
  CHECK(next.status() == call_status::over_quota);
  CHECK(dead_letters == 64);
  add_until_rejected(thing::leases);
  CHECK(node.metrics().limits.state_bytes < 8 * mebibyte);
  CHECK(peak_heap_bytes - before < 128 * mebibyte);
  CHECK(node.call(queues::delete_topic{"0"}).done());
}

}  // namespace
}  // namespace synod::test::out_of_memory
// NOLINTEND(bugprone-chained-comparison)
