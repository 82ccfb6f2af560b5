// SPDX-License-Identifier: BSL-1.0
#include "synod/service/exactly_once_client.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <vector>

#include "synod/base/detail/random.hpp"
#include "synod/machine/sessions.hpp"
#include "tests/support/catch.hpp"

using namespace synod;

namespace {

// Remembers which commands it has executed, in order.
struct journal {
  std::vector<std::uint64_t> executed;

  std::size_t apply(log_index, std::span<std::byte const> command,
                    std::span<std::byte> out) noexcept {
    executed.push_back(decode<std::uint64_t>(command).value());
    return encode(executed.back(), out).value();
  }
  std::uint64_t fingerprint() const noexcept { return executed.size(); }
  bool operator==(journal const&) const = default;
};

// A log that answers at once, late or never.
class log_of_one {
 public:
  machine::sessions<journal> decided;

  answer decide(std::vector<std::byte> const& entry) {
    auto const size = decided.apply({++index_}, entry, out_);
    return {outcome::response, 0, std::span{out_}.first(size), {}, {}};
  }
  void let_pass(duration time) {
    std::array<std::byte, 32> advance;
    now_ = now_ + time;
    auto const size = decided.advance(now_, advance);
    decided.apply({++index_}, std::span{advance}.first(size), out_);
  }
  std::vector<std::byte> entry_of(payload const& framed) {
    auto const entry = payload_reader{framed}.next();
    return {entry.begin(), entry.end()};
  }

 private:
  std::array<std::byte, 2048> out_;
  std::uint64_t index_ = 0;
  instant now_;
};

std::array<std::byte, 8> command_of(std::uint64_t number) {
  std::array<std::byte, 8> bytes;
  (void)encode(number, bytes).value();
  return bytes;
}

answer without(outcome what) { return {what, 0, {}, refusal::not_leader, {}}; }

}  // namespace

TEST_CASE("a client that rested longer than its session lasts goes on in another one") {
  log_of_one log;
  exactly_once_client client{seconds(60)};
  for (std::uint64_t number = 1; number <= 3; ++number) {
    client.begin(command_of(number));
    while (client.waits()) client.on_answer(log.decide(log.entry_of(client.next())));
    CHECK(client.now() == exactly_once_client::state::done);
    CHECK(decode<std::uint64_t>(client.response()).value() == number);
    log.let_pass(seconds(61));
  }
  CHECK(log.decided.inner().executed == std::vector<std::uint64_t>{1, 2, 3});
}

TEST_CASE("whatever is lost, late or expired: done is once, not done never, unknown at most once",
          "[client_forgets_attempts][client_leaves_late_copies]") {
  std::array<std::uint64_t, 5> ends{};
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    splitmix64 random{seed};
    log_of_one log;
    exactly_once_client client{seconds(60)};
    std::vector<std::vector<std::byte>> late;  // proposed, and not decided yet
    std::vector<exactly_once_client::state> became;
    for (std::uint64_t number = 0; number < 40; ++number) {
      client.begin(command_of(number));
      for (int tries = 0; client.waits() && tries < 6; ++tries) {
        auto const entry = log.entry_of(client.next());
        switch (random.below(8)) {
          case 0: client.on_answer(without(outcome::refused)); break;
          case 1: client.on_answer(without(outcome::superseded)); break;
          case 2: client.on_answer(without(outcome::unknown)); break;
          case 3:  // executed, and nobody says so
            (void)log.decide(entry);
            client.no_answer();
            break;
          case 4:  // executed later
            late.push_back(entry);
            client.no_answer();
            break;
          default: client.on_answer(log.decide(entry)); break;
        }
        if (random.below(10) == 0) log.let_pass(seconds(61));
        while (!late.empty() && random.below(2) == 0) {
          (void)log.decide(late.back());
          late.pop_back();
        }
      }
      client.give_up();
      became.push_back(client.now());
      ++ends[static_cast<std::size_t>(client.now())];
    }
    for (auto const& entry : late) (void)log.decide(entry);

    std::vector<std::uint64_t> times(became.size());
    for (std::uint64_t const number : log.decided.inner().executed) ++times[number];
    for (std::size_t number = 0; number < became.size(); ++number) {
      INFO("seed " << seed << ", command " << number);
      switch (became[number]) {
        case exactly_once_client::state::done: CHECK(times[number] == 1); break;
        case exactly_once_client::state::not_done: CHECK(times[number] == 0); break;
        default: CHECK(times[number] <= 1); break;
      }
    }
    // A late copy is shut out before the next command is executed.
    auto const& order = log.decided.inner().executed;
    CHECK(std::is_sorted(order.begin(), order.end()));
  }
  CHECK(ends[static_cast<std::size_t>(exactly_once_client::state::done)] > 1000);
  CHECK(ends[static_cast<std::size_t>(exactly_once_client::state::not_done)] > 20);
  CHECK(ends[static_cast<std::size_t>(exactly_once_client::state::unknown)] > 100);
}
