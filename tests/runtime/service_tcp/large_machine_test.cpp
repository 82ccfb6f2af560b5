// SPDX-License-Identifier: BSL-1.0
// Machines that are saved by another process or thread, and restored by another thread.
#include <sys/resource.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "synod/runtime/asio/snapshot_saver.hpp"
#include "synod/runtime/asio/thread_background.hpp"
#include "synod/runtime/node/large_snapshots.hpp"
#include "synod/service.hpp"
#include "synod/store/detail/snapshot_stream.hpp"
#include "tests/runtime/service_tcp/three_nodes.hpp"
#include "tests/support/catch.hpp"

using namespace synod;

namespace {

struct put {
  std::uint64_t key = 0;
  std::string value;
};
struct sum {};
struct shelf {
  using calls = synod::calls<put, sum>;
#if defined(SYNOD_TESTS_SANITIZED)  // a sanitizer's allocator may stay locked in a forked child
  static constexpr bool snapshot_by_copy = true;
#endif
  std::map<std::uint64_t, std::string> held;

  std::uint64_t apply(put const& p) {
    held[p.key] = p.value;
    return held.size();
  }
  /// Of keys and the first characters.
  std::uint64_t query(sum const&) const {
    std::uint64_t all = 0;
    for (auto const& [key, value] : held) all += key * static_cast<unsigned char>(value.front());
    return all;
  }
};

/// 10 MiB, and its own frozen view.
struct many_zeros {
  std::size_t apply(log_index, std::span<std::byte const>, std::span<std::byte>) noexcept {
    return 0;
  }
  std::uint64_t fingerprint() const noexcept { return 0; }
  many_zeros freeze() const { return {}; }
  void save(std::vector<std::byte>&) const { std::abort(); }  // never in one piece
  void save(auto&& sink) const {
    std::vector<std::byte> const part(1 << 20);
    for (int left = 10; left != 0 && sink(std::span{part});) --left;
  }
  result<many_zeros> restored(std::span<std::byte const>) const { return *this; }
  bool operator==(many_zeros const&) const = default;
};

/// Its snapshot is the nice value of who saves it.
struct tells_priority : many_zeros {
  void freeze() const = delete;
  void save(std::vector<std::byte>& out) const {
    out.push_back(static_cast<std::byte>(::getpriority(PRIO_PROCESS, 0)));
  }
  result<tells_priority> restored(std::span<std::byte const>) const { return *this; }
};
struct view_tells_priority : tells_priority {
  view_tells_priority freeze() const { return {}; }
  using tells_priority::save;
  void save(auto&& sink) const {
    std::vector<std::byte> part;
    tells_priority::save(part);
    sink(std::span<std::byte const>{part});
  }
  result<view_tells_priority> restored(std::span<std::byte const>) const { return *this; }
};
static_assert(!freezable<tells_priority> && freezable<view_tells_priority>);

/// Replica and log in one.
struct slow_node {
  std::size_t unwritten = 0;
  snapshot_stream written;

  many_zeros machine() const { return {}; }
  bool snapshot_due() const { return false; }
  bool begin_snapshot() { return true; }
  bool add_to_snapshot(std::span<std::byte const> part, std::uint64_t) {
    return written.add(part), ++unwritten, true;
  }
  void give_up_snapshot() { FAIL_CHECK("given up"); }
  std::optional<snapshot_info> snapshot_to_restore() const { return {}; }
  std::size_t unwritten_snapshot_parts() const { return unwritten; }
  std::optional<std::span<std::byte const>> read_snapshot(snapshot_chunk const&) const {
    return {};
  }
};

}  // namespace

TEST_CASE("a large machine is saved and restored while commands go on", "[service]") {
  test::three_nodes three;
  std::array<std::unique_ptr<service<shelf>>, 3> nodes;
  auto const start = [&](std::size_t i) {
    nodes[i] = std::make_unique<service<shelf>>(three.options(i + 1));
  };
  start(0);
  start(1);
  std::uint64_t expected = 0;
  std::map<std::uint64_t, std::uint64_t> first;
  std::uint64_t writes = 0;
  auto const write = [&](std::uint64_t n) {
    for (std::uint64_t const end = writes + n; writes < end; ++writes) {
      std::uint64_t const key = writes % 700;
      char const letter = static_cast<char>('a' + writes % 23);
      REQUIRE(nodes[writes % 2]->call(put{key, std::string(16'000, letter)}));
      expected += key * (static_cast<std::uint64_t>(letter) - std::exchange(first[key], letter));
    }
  };
  write(1'000);  // 11 MB
  auto const taken = [&] { return nodes[0]->metrics().counters.snapshots_taken; };
  CHECK(test::eventually([&] { return taken() >= 1; }));
  std::uint64_t const before = taken();
  write(1'000);
  CHECK(test::eventually([&] { return write(1), taken() > before; }));
  CHECK(nodes[0]->call(sum{}).value() == expected);

  // On a busy machine snapshots lag, and with them the cutting of the logs.
  auto const is_cut = [&](std::size_t i) { return nodes[i]->metrics().compacted > log_index{1}; };
  REQUIRE(test::eventually([&] { return write(1), is_cut(0) && is_cut(1); }));
  start(2);  // it gets a snapshot, and what came after it
  write(300);
  CHECK(nodes[2]->call(sum{}).value() == expected);
  CHECK(test::eventually([&] { return nodes[2]->metrics().counters.snapshots_installed == 1; }));

  for (auto& each : nodes) each.reset();
  for (std::size_t i = 0; i < 3; ++i) start(i);
  CHECK(nodes[2]->call(sum{}).value() == expected);
}

TEST_CASE("a frozen view is read no faster than the disk takes it",
          "[service][OP27][saves_faster_than_the_disk]") {
  boost::asio::io_context loop;
  slow_node node;
  runtime::large_snapshots<many_zeros, runtime::thread_background> large{loop, {}};
  REQUIRE(large.begin_snapshot(node, node));
  loop.run();
  REQUIRE(node.unwritten == 16);
  if (GENERATE(true, false)) return;  // its end does not wait for the disk
  while (std::exchange(node.unwritten, 0) != 0) {
    large.serve(node, node, [](result<many_zeros>&& made, snapshot_info const&) { return made; });
    loop.restart();
    loop.run();
  }
  CHECK(node.written.finish().code == errc::ok);
}

TEMPLATE_TEST_CASE("a machine is saved at a lower priority, and the loop keeps its own",
                   "[service]", tells_priority, view_tells_priority) {
  int const of_loop = ::getpriority(PRIO_PROCESS, 0);
  std::optional<int> of_saver;
  auto const part = [&](std::span<std::byte const> bytes, std::uint64_t) {
    return of_saver = static_cast<std::int8_t>(bytes.back()), true;
  };
  boost::asio::io_context loop;
  auto const saver = std::make_shared<runtime::snapshot_saver>(
      loop, runtime::snapshot_saver::listener{part, [](bool) {}});
  saver->begin(TestType{});
  saver->read();
  loop.run();
  CHECK(of_saver == std::min(of_loop + 10, 19));
  CHECK(::getpriority(PRIO_PROCESS, 0) == of_loop);
}
