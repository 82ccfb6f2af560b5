// SPDX-License-Identifier: BSL-1.0
// The order of TLS handshakes, under virtual time.
#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "synod/base/detail/random.hpp"
#include "synod/runtime/wire/handshake_queue.hpp"
#include "tests/support/catch.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace {

using synod::milliseconds;

/// A handshake has two steps of 1 ms, a round trip apart. A client waits 100 ms, then tries again.
struct handshake_storm {
  enum class attempt : std::uint8_t { waiting, abandoned, connected };

  void dial_soon() {
    events.emplace(now + synod::microseconds(random.below(100'000)), [this] {
      auto const state = std::make_shared<attempt>(attempt::waiting);
      add_step(state, false);
      events.emplace(now + milliseconds(100), [this, state] {
        if (*state == attempt::connected) return;
        *state = attempt::abandoned;
        dial_soon();
      });
    });
  }
  void add_step(std::shared_ptr<attempt> const& state, bool has_begun) {
    auto const run = [this, state, has_begun](bool is_wanted) {
      if (!is_wanted) return void(++closed);
      now = now + milliseconds(1);
      if (has_begun) {
        *state = attempt::connected;
        ++connected;
      } else {
        events.emplace(now + milliseconds(20), [this, state] { add_step(state, true); });
      }
    };
    queue.add(has_begun, {[state] { return *state == attempt::abandoned; }, run});
  }
  void turn() {
    while (!events.empty() && events.begin()->first <= now)
      events.extract(events.begin()).mapped()();
    queue.turn([this] { return now; });
  }

  synod::runtime::handshake_queue queue;
  std::multimap<synod::instant, std::function<void()>> events;
  synod::splitmix64 random{1};
  synod::instant now;
  int connected = 0;
  int closed = 0;
};

TEST_CASE_METHOD(handshake_storm, "handshakes: a storm of impatient clients drains",
                 "[handshakes_go_in_order]") {
  for (int i = 0; i < 600; ++i) dial_soon();
  // Twice the time of the cryptography.
  for (auto const end = now + milliseconds(2400); now < end; now = now + synod::microseconds(100))
    turn();
  CHECK(connected == 600);
  CHECK(queue.empty());
}

TEST_CASE_METHOD(handshake_storm, "handshakes: abandoned ones cost nothing") {
  for (int i = 0; i < 300; ++i) add_step(std::make_shared<attempt>(attempt::abandoned), i % 3 == 0);
  turn();
  CHECK(closed == 300);
  CHECK(now == synod::instant{});
  CHECK(queue.empty());
}

TEST_CASE_METHOD(handshake_storm,
                 "handshakes: a turn is short, and prefers those that have begun") {
  for (int i = 0; i < 20; ++i) add_step(std::make_shared<attempt>(attempt::waiting), i % 2 == 0);
  for (int i = 0; i < 4; ++i) turn();
  CHECK(now == synod::instant{} + milliseconds(8));
  CHECK(connected == 6);
}

}  // namespace
// NOLINTEND(bugprone-chained-comparison)
