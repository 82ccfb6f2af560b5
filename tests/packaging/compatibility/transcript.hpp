// SPDX-License-Identifier: BSL-1.0
// Plays one side of a handshake that record_handshakes.py has recorded.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <fstream>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "tests/packaging/compatibility/frame_socket.hpp"
#include "tests/packaging/compatibility/released_frames.hpp"
#include "tests/support/catch.hpp"

namespace synod::test::released {

/// Sets the header for the payload that follows it.
inline void seal(std::string& whole) {
  REQUIRE(seal_frame(1, whole.size() - frame_overhead, std::as_writable_bytes(std::span{whole})));
}

class transcript {
 public:
  struct step {
    side sender;
    std::string frame;
  };
  std::vector<step> steps;

  transcript(release recorded, service_kind kind, std::string const& path)
      : release_(recorded), kind_(kind) {
    std::ifstream file{path};
    for (std::string sender, hex; file >> sender >> hex;) {
      steps.push_back({sender == "dialer" ? side::dialer : side::acceptor, {}});
      for (std::size_t at = 0; at < hex.size(); at += 2)
        steps.back().frame += static_cast<char>(std::stoi(hex.substr(at, 2), nullptr, 16));
    }
    REQUIRE((steps.size() >= 2));
  }

  /// Names make today's hash of the schemas differ from the recorded one, so that the two sides
  /// would exchange their schemas. No transcript has that; `./dev compatibility upgrade` does.
  void replace_schema_hash(std::uint64_t today) {
    std::string const hello = frame_summary::of(steps[0].frame, release_, kind_, side::dialer);
    std::size_t const field = hello.find("schemas=");
    std::uint64_t const recorded =
        field != std::string::npos ? std::stoull(hello.substr(field + 8)) : 0;
    if (recorded == 0) return;
    auto const bytes_of = [](std::uint64_t hash) {
      std::string bytes;
      for (int shift = 0; shift < 64; shift += 8) bytes += static_cast<char>(hash >> shift);
      return bytes;
    };
    for (step& each : steps) {
      std::size_t const at = each.frame.find(bytes_of(recorded));
      if (at == std::string::npos) continue;
      each.frame.replace(at, sizeof today, bytes_of(today));
      seal(each.frame);
    }
  }

  /// Sends the frames of the side that is not `tested`, each after the frames that it followed when
  /// it was recorded. Then keeps the connection alive until `has_effect`.
  ///
  /// The tested side may close a connection because this thread was slow, so there are retries.
  void replay(side tested, std::function<frame_socket()> const& connect,
              std::function<bool()> const& has_effect) const {
    for (int attempt = 0; attempt < 10; ++attempt) {
      frame_socket const link = connect();
      if (exchange(tested, link) && keep_alive_until(link, has_effect)) return;
    }
    FAIL("the connection was closed every time");
  }

 private:
  using clock = std::chrono::steady_clock;

  static clock::time_point deadline() {
    return clock::now() + std::chrono::milliseconds(patience_ms);
  }

  bool exchange(side tested, frame_socket const& link) const {
    for (auto const& [sender, frame] : steps) {
      if (sender != tested) {
        link.send(frame);
      } else if (!expect(link, tested, frame_summary::of(frame, release_, kind_, sender))) {
        return false;
      }
    }
    return true;
  }

  /// False if the connection has closed or timed out.
  bool expect(frame_socket const& link, side tested, std::string const& recorded) const {
    for (auto const end = deadline(); auto const whole = link.receive();) {
      std::string const received = frame_summary::of(*whole, release_, kind_, tested);
      if (received.starts_with("rejection reason=10 ")) return false;  // no hello in time
      bool const is_unsolicited = received == "alive" || received.starts_with("directory");
      if (received != recorded && is_unsolicited && clock::now() < end) continue;
      REQUIRE(received == recorded);  // NOLINT(bugprone-chained-comparison)
      return true;
    }
    return false;
  }

  static bool keep_alive_until(frame_socket const& link, std::function<bool()> const& has_effect) {
    std::string alive = std::string(frame_overhead, '\0') + '\4';
    seal(alive);
    for (auto const end = deadline(); !has_effect();) {
      if (clock::now() > end) FAIL("the handshake had no effect");
      if (!link.is_readable(20)) {
        link.send(alive);
      } else if (!link.receive()) {
        return has_effect();
      }
    }
    return true;
  }

  release release_;
  service_kind kind_;
};

}  // namespace synod::test::released
