// SPDX-License-Identifier: BSL-1.0
// Every hook of a typed machine, on one in memory and on one on disk.
#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>

#include "synod/adapters/files/restore.hpp"
#include "synod/client.hpp"
#include "synod/service/detail/limits.hpp"
#include "tests/runtime/disk/site.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace synod::test::hooks {

struct store_text {
  std::string key;
  std::string value;
};
struct drop_text {
  static constexpr bool allowed_when_full = true;
  std::string key;
};
struct set_alarm {};
struct await_text {
  std::string key;
  bool is_keyed = true;
};

// Both machines get their calls and hooks from here. The one in memory cannot have a base class.
#define SYNOD_TEST_HOOKS                                                                         \
  using calls = synod::calls<store_text, drop_text, set_alarm, await_text>;                      \
  static constexpr std::uint32_t version = 7;                                                    \
  fallible<std::uint32_t> apply(context const& in, store_text const& call) {                     \
    if (call.key.size() > max_key) return call_status::name_too_long;                            \
    write(call.key, call.value);                                                                 \
    in.wake(call.key);                                                                           \
    return in.version;                                                                           \
  }                                                                                              \
  void apply(drop_text const& call) { write(call.key, ""); }                                     \
  void apply(context const& in, set_alarm const&) {                                              \
    write("due", std::to_string((in.now + milliseconds(50)).ns));                                \
  }                                                                                              \
  blocking<std::string> query(await_text const& call) const {                                    \
    if (call.key == "throw") throw std::runtime_error("query");                                  \
    if (!read(call.key).empty()) return read(call.key);                                          \
    return call.is_keyed ? wait_on(call.key) : not_yet;                                          \
  }                                                                                              \
  std::optional<instant> next_deadline() const {                                                 \
    if (read("due").empty()) return std::nullopt;                                                \
    return instant{std::stoull(read("due"))};                                                    \
  }                                                                                              \
  void expire(context const& in) { write("due", ""), write("alarm", "rang"), in.wake("alarm"); } \
  void era_began(context const&, era const&) { write("era", "new"); }                            \
  void visit_limits(limit_visitor const& visit) { visit("hooks.max_key", max_key, 1, 100); }     \
  bool allowed_when_full(store_text const& call) const {                                         \
    return call.value.size() <= read(call.key).size();                                           \
  }

struct in_memory {
  std::uint32_t max_key = 0;
  std::map<std::string, std::string> texts = {};

  static in_memory open(std::string const&, std::uint32_t limit) { return {limit}; }
  std::string read(std::string const& key) const {
    return texts.contains(key) ? texts.at(key) : "";
  }
  void write(std::string const& key, std::string const& value) { texts[key] = value; }
  SYNOD_TEST_HOOKS
};

struct on_disk : file_store {
  std::uint32_t max_key = 0;

  on_disk(std::string const& directory, std::uint32_t limit)
      : file_store(directory), max_key(limit) {}
  static on_disk open(std::string const& directory, std::uint32_t limit) {
    return {directory, limit};
  }
  std::string read(std::string const& key) const { return file_store::query({key}).value_or(""); }
  void write(std::string const& key, std::string const& value) { load(key, value); }
  SYNOD_TEST_HOOKS
};

TEMPLATE_TEST_CASE("hooks work alike in memory and on disk", "", in_memory, on_disk) {
  site const at;
  service_options options = at.options(1);
  options.quota_bytes = 50'000;
  options.clients = "127.0.0.1:" + std::to_string(free_port());
  std::optional<service<TestType>> node;
  node.emplace(options, TestType::open(at.database(1), 5));
  CHECK(node->call(store_text{"a", "text"}).value() == TestType::version);

  SECTION("a query that throws") {
    CHECK(node->call(await_text{"throw"}).status() == call_status::query_threw);
    CHECK(node->call(await_text{"a"}).value() == "text");
  }
  SECTION("wait_on, wake and not_yet") {
    auto keyed = node->submit(await_text{"b"});
    auto unkeyed = node->submit(await_text{"b", false});
    REQUIRE(eventually([&] { return node->metrics().counters.keyed_queries == 1; }));
    REQUIRE(node->call(store_text{"b", "late"}).done());
    CHECK(keyed.get().value() == "late");
    CHECK(unkeyed.get().value() == "late");
  }
  SECTION("next_deadline and expire") {
    REQUIRE(node->call(set_alarm{}).done());
    CHECK(node->call(await_text{"alarm"}).value() == "rang");
  }
  SECTION("visit_limits") {
    node.reset();
    node.emplace(options, TestType::open(at.database(1), 50));
    CHECK(node->call(store_text{"longer", "x"}).status() == call_status::name_too_long);
    CHECK(set_limit(*node, "hooks.max_key", 101).status() == call_status::limit_out_of_range);
    REQUIRE(set_limit(*node, "hooks.max_key", 6).done());
    CHECK(node->call(store_text{"longer", "x"}).done());
    CHECK(node->call(store_text{"longest", "x"}).status() == call_status::name_too_long);
  }
  SECTION("allowed_when_full") {
    store_text const large{"large", std::string(60'000, 'x')};
    REQUIRE(node->call(large).done());
    REQUIRE(eventually([&] { return node->metrics().limits.is_over_quota; }));
    CHECK(node->call(large).done());  // now an overwrite
    synod::client<TestType> remote{
        {.servers = options.clients, .call_timeout = hang_guard(), .events = {}}};
    CHECK(node->call(store_text{"a", "longer"}).status() == call_status::over_quota);
    CHECK(remote.call(store_text{"a", "longer"}).status() == call_status::over_quota);
    CHECK(node->call(store_text{"a", "abc"}).done());
    CHECK(remote.call(store_text{"a", "ab"}).done());
    CHECK(node->call(store_text{"a", "abc"}).status() == call_status::over_quota);
    CHECK(node->call(drop_text{"large"}).done());
  }
  SECTION("era_began, and limits in a backup") {
    node->backup(at.here / "backup");
    node.reset();
    options.data = at.here / "restored";
    restore_backup(at.here / "backup", options);
    node.emplace(options, TestType::open(at.database(2), 50));
    CHECK(node->call(await_text{"era"}).value() == "new");
    CHECK(node->call(store_text{"longer", "x"}).status() == call_status::name_too_long);
  }
}

}  // namespace synod::test::hooks

// NOLINTEND(bugprone-chained-comparison)
