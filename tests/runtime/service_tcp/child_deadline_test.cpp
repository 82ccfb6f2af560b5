// SPDX-License-Identifier: BSL-1.0
// A child process that hangs while it saves or hashes a state is killed, and its job fails.
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include "synod/runtime/asio/background_hasher.hpp"
#include "synod/runtime/asio/snapshot_saver.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/eventually.hpp"

namespace child_deadline_test {

using namespace std::chrono_literals;
using synod::runtime::background_worker;
using synod::runtime::snapshot_saver;
using synod::test::eventually;

struct slow_machine {
  std::chrono::milliseconds delay;

  std::uint64_t fingerprint() const noexcept {
    std::this_thread::sleep_for(delay);
    return 0;
  }
  void save(std::vector<std::byte>& out) const {
    std::this_thread::sleep_for(delay);
    out.push_back(std::byte{1});
  }
};

bool is_saved(slow_machine const& machine) {
  boost::asio::io_context loop;
  bool is_complete = false;
  auto const saver = std::make_shared<snapshot_saver>(
      loop, snapshot_saver::listener{[](auto, auto) { return true; },
                                     [&](bool all) { is_complete = all; }});
  saver->begin(machine);
  CHECK(eventually([&] {
    saver->read();
    loop.poll();
    return loop.stopped();
  }));
  return is_complete;
}

bool is_hashed(slow_machine const& machine) {
  synod::runtime::background_hasher<slow_machine> hasher;
  hasher.begin(machine);
  bool has_digest = false;
  CHECK(eventually([&] {
    auto const outcome = hasher.take();
    has_digest = outcome && outcome->digest;
    return outcome.has_value();
  }));
  return has_digest;
}

TEST_CASE("a child that saves or hashes is killed after its timeout, and not before") {
  CHECK(is_saved({50ms}));
  CHECK(is_hashed({50ms}));
#if defined(SYNOD_PATCHED)
  auto const usual = std::exchange(background_worker::child_timeout, 0min);
  CHECK_FALSE(is_saved({20s}));
  CHECK_FALSE(is_hashed({20s}));
  background_worker::child_timeout = usual;
#endif
}

}  // namespace child_deadline_test
