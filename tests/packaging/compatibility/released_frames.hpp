// SPDX-License-Identifier: BSL-1.0
// Reads handshake frames as a release does. It does not use the library's types, so that it stays
// the same when they change. Do not adapt it to a protocol that has not been released.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>

#include "synod/reflect/frame_bytes.hpp"

namespace synod::test::released {

enum class service_kind : std::uint8_t { plain, sharded };
enum class side : std::uint8_t { dialer, acceptor };

struct release {
  char const* commit;
  std::uint64_t protocol;
  bool lacks_node_3 = false;  ///< it has never started, so the cluster has agreed on no protocol
};
inline constexpr release releases[] = {{"32f306fa", 10}, {"32f306fa", 10, true}};

/// Describes what a release depends on in a frame. It omits random values and whatever the release
/// lets later versions vary: protocol numbers within its range, and trailing bytes where it skips
/// them.
class frame_summary {
 public:
  /// Throws `std::runtime_error` if `reader` cannot read the frame.
  static std::string of(std::string_view whole, release reader, service_kind kind, side sender) {
    require(static_cast<bool>(read_frame(1, std::as_bytes(std::span{whole}), whole.size())),
            "a valid frame of version 1");
    frame_summary summary{whole.substr(frame_overhead), reader.protocol};
    summary.payload(kind, sender);
    return summary.text_;
  }

 private:
  frame_summary(std::string_view bytes, std::uint64_t protocol)
      : rest_(bytes), protocol_(protocol) {}

  void payload(service_kind kind, side sender) {
    bool const is_plain = kind == service_kind::plain;
    bool const is_short = rest_.size() <= 512;
    switch (number(1)) {
      case 1: return require(is_short, "a hello of at most 512 bytes"), hello();
      case 2: return is_plain ? ready(sender) : notice();
      case 3: return require(is_short, "a rejection of at most 512 bytes"), rejection();
      case 4: return add("alive");
      case 5: return add("consensus");
      case 6: return is_plain ? forwarded() : calls();
      default: require(false, "a known kind of frame");
    }
  }

  void hello() {
    add("hello");
    require(number(4) >= protocol_, "its own protocol or a later one");
    add("cluster=" + text());
    std::uint64_t const node = show("node", 8);
    show("boot", 8);
    show("disk", 8);
    node == 0 ? show("schemas", 8) : number(8);  // or a node's process
    text();                                      // about
    add("founders=" + text());
    std::string const protocol = text();
    add("protocol=" + protocol);
    show("to", 8);
    require(number(4) <= protocol_, "support for its protocol");
    if (protocol == "sharded raft") return shard_hello(node);
    node != 0 ? history_claim() : show_bytes("calls", rest_);
  }
  void rejection() {
    add("rejection");
    show("reason", 1);
    add(text().find("stranger") != std::string::npos ? "of the stranger" : "of another");
    add("expected=" + text());
    end();
  }

  // --- plain services ---

  void ready(side sender) {
    add("ready");
    if (sender != side::acceptor || rest_.empty()) return;
    add("holds queries");
    require(number(4) >= protocol_, "its own protocol or a later one");
    show("schemas", 8);
  }
  void history_claim() {
    show("cluster-id", 8);
    show("upgraded", 1);
    show("has-entries", 1);
    // A mark of no boot names only the stored disk, which gives a release nothing to compare.
    std::uint64_t const disk = number(8), boot = number(8);
    add("your-disk=" + std::to_string(boot == 0 ? 0 : disk) + " your-boot=" + std::to_string(boot));
    for (char const* name : {"your-term", "your-index"}) show(name, 8);
    for (auto disks = number(1); disks > 0; --disks) show("node", 8), show("disk", 8);
    add("founders=" + std::string{take(number(1))});
    take(number(1) * 40);  // the marks of other nodes
    generation();
  }
  void generation() {
    if (rest_.empty()) return add("generation=0 applies-for=0 logs-no-members=0 members=");
    show("generation", 8);
    show("applies-for", 8);
    show("logs-no-members", 1);
    add("members=" + text());
  }
  void forwarded() {
    constexpr std::uint64_t response = 2, history = 8;
    std::uint64_t members = number(1);
    require(members <= 7, "at most the seven members of a forwarded request");
    auto const member = [&](std::size_t bytes) {
      return members == 0 ? 0 : (--members, number(bytes));
    };
    add("forwarded");
    std::uint64_t const type = member(1), id = member(8);
    add("type=" + std::to_string(type));
    if (type == response) add("request=" + std::to_string(id));
    add("entries=" + std::to_string(member(4)));
    add("offset=" + std::to_string(member(4)));
    add("outcome=" + std::to_string(member(1)));
    member(1);                      // reason
    if (member(1) != 0) number(8);  // leader
    type == history ? history_claim() : show_bytes("bytes", rest_);
  }

  // --- sharded services ---

  void shard_hello(std::uint64_t node) {
    require(number(4) >= 1, "sharding protocol 1 or later");
    require(number(4) <= 1, "support for sharding protocol 1");
    show("machine", 8);
    show("shards", 4);
    show("replicas", 4);
    show("limits", 8);
    show("origin", 8);
    add(number(8) != 0 ? "has a map" : "has no map");
    if (rest_.empty()) return;
    if (node != 0) return history_hello();
    add("calls");  // a later client may have more
    for (auto lists = number(4); lists > 0; --lists) skip_layouts(number(4));
  }
  void history_hello() {
    show("upgraded", 1);
    show("max-sessions", 4);
    show_bytes("transaction-limits", take(28));
    show("bootstrapped", 1);
    show_bytes("recovery", take(25));
  }
  void notice() {
    std::uint64_t const type = number(1);
    require(type <= 8, "a known notice");
    switch (type) {
      case 0: introduction(); break;
      case 1: add("progress"), take(16); break;
      case 2: add("map-request"), show("known", 8); break;
      case 3: add("map-response"), shard_map(); break;
      case 4: directory(); break;
      case 5: add("space"), take(16); break;
      case 6: machine_notice(); break;
      case 7: add("bootstrap"), take(17); break;
      default: show_bytes("recovery", take(rest_.size()));
    }
    end();
  }
  /// A later node may have more calls and members. It compares them with the recorded ones itself.
  void machine_notice() {
    add("machine");
    program();
    if (show("has-history", 1) == 0) return;
    show_bytes("original", program());
    show_bytes("required", program());
  }
  std::string_view program() {
    std::string_view const start = rest_;
    number(8);  // signature
    for (auto versions = number(4); versions > 0; --versions) {
      number(4);        // rules
      skip_layouts(1);  // state
      skip_layouts(number(4));
    }
    take(number(4) * 2);  // transactional calls
    return start.substr(0, start.size() - rest_.size());
  }
  void skip_layouts(std::uint64_t count) {
    for (; count > 0; --count) number(1), take(number(4) * 4);
  }
  void introduction() {
    add("introduction");
    for (auto nodes = number(4); nodes > 0; --nodes) show("initial", 8);
    std::uint64_t current_process = 0;
    for (auto boots = number(4); boots > 0; --boots) {
      show("boot", 8);
      current_process = boots == 1 ? number(8) : show("process", 8);
      show("first-mark", 8);
    }
    for (auto disks = number(4); disks > 0; --disks) {
      for (char const* name : {"node", "disk", "boot"}) show(name, 8);
      std::uint64_t const process = number(8), mark = number(8);
      if (process == current_process) continue;
      add("process=" + std::to_string(process) + " mark=" + std::to_string(mark));
    }
    text();  // client address
    shard_map();
  }
  void shard_map() {
    std::string map = text();
    if (!map.empty()) map.erase(1, 8);  // its version
    show_bytes("map", map);
  }
  void directory() {
    add("directory");
    number(8);  // map version
    for (auto nodes = number(4); nodes > 0; --nodes) show("node", 8), text();
  }
  void calls() {
    constexpr std::uint64_t response = 3;
    add("calls");
    while (!rest_.empty()) {
      std::uint64_t const verb = show("verb", 1);
      show("group", 4);
      verb == response ? show("request", 8) : number(8);
      number(4);  // destination, or leader hint
      show("count", 4);
      show_bytes("bytes", text());
      show("outcome", 1);
      number(1);  // reason
    }
  }

  // --- the codec ---

  static void require(bool holds, char const* what) {
    if (!holds) throw std::runtime_error(std::string{"the release requires "} + what);
  }
  void end() const { require(rest_.empty(), "that no bytes follow"); }
  std::string_view take(std::uint64_t bytes) {
    require(bytes <= rest_.size(), "more bytes");
    std::string_view const taken = rest_.substr(0, static_cast<std::size_t>(bytes));
    rest_.remove_prefix(taken.size());
    return taken;
  }
  std::uint64_t number(std::size_t bytes) {
    std::uint64_t value = 0;
    for (unsigned shift = 0; char const each : take(bytes)) {
      value |= std::uint64_t{static_cast<unsigned char>(each)} << shift;
      shift += 8;
    }
    return value;
  }
  std::string text() { return std::string{take(number(4))}; }

  void add(std::string const& words) { text_ += (text_.empty() ? "" : " ") + words; }
  std::uint64_t show(std::string const& name, std::size_t bytes) {
    std::uint64_t const value = number(bytes);
    add(name + "=" + std::to_string(value));
    return value;
  }
  void show_bytes(std::string const& name, std::string_view bytes) {
    add(name + "=");
    for (char const each : bytes) {
      for (int const shift : {4, 0}) text_ += "0123456789abcdef"[(each >> shift) & 15];
    }
  }

  std::string_view rest_;
  std::uint64_t protocol_;
  std::string text_;
};

}  // namespace synod::test::released
