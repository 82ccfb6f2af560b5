// SPDX-License-Identifier: BSL-1.0
// The stores on plain files lose nothing when an allocation fails.
#include <memory>
#include <string>
#include <vector>

#include "synod/adapters/files/detail/shared_log.hpp"
#include "synod/adapters/files/file_log.hpp"
#include "synod/adapters/files/file_record.hpp"
#include "tests/runtime/out_of_memory/log_workload.hpp"

namespace synod::test::out_of_memory {
namespace {

struct shared_log {
  std::unique_ptr<runtime::sharding::group_storage> storage;

  std::string open(scratch_directory const& here) {
    std::string why;
    auto made = adapters::open_shared_log(
        here.log(), me(), {.segment_bytes = 32U << 10, .inline_snapshot_bytes = 4096}, why);
    if (!made) return "it does not open: " + why;
    storage = std::move(made).value();
    return {};
  }
  auto& log() const { return storage->open(0, {1}); }
  bool sync() const {
    std::vector<runtime::sharding::group_id> progressed;
    bool const is_done = storage->sync().code == errc::ok;
    storage->poll({}, progressed);
    return is_done;
  }
  void put_note(std::string const& text) const {
    storage->put_record("note", std::as_bytes(std::span{text}));
  }
  std::string note() const {
    auto const bytes = storage->record("note");
    return {reinterpret_cast<char const*>(bytes.data()), bytes.size()};
  }
};

}  // namespace

TEST_CASE("the file log opens with all that was acknowledged", "[interrupted_change_is_written]") {
  using store = single_log<adapters::file_log, adapters::file_log_options>;
  CHECK(sweep(log_workload<store>(GENERATE(1U, 2U), true)) > 100);
}

TEST_CASE("the shared log opens with all that was acknowledged", "[interrupted_frame_is_written]") {
  CHECK(sweep(log_workload<shared_log>(GENERATE(1U, 2U), true)) > 100);
}

TEST_CASE("a file record opens with the last value that was acknowledged, or the next") {
  using record = adapters::file_record<std::string>;
  auto const write = [](scratch_directory const& here, std::function<void()> const& arm) {
    arm();
    std::string why;
    record store = record::open(here.log(), why).value();
    life const boot = store.recover().value().life;
    for (int step = 1; step <= 3; ++step) {
      store.write(note_of(step), {}, {boot, static_cast<std::uint64_t>(step)});
      if (store.poll({})) current->acknowledged = step;
    }
  };
  auto const check = [](scratch_directory const& here, int acknowledged) -> std::string {
    std::string why;
    auto const held = record::open(here.log(), why).value().recover();
    if (!held) return held.error().what;
    int const step = std::atoi(held->record.c_str());
    return step == acknowledged || step == acknowledged + 1 ? "" : "it has another value";
  };
  CHECK(sweep({write, check}) > 10);
}

}  // namespace synod::test::out_of_memory
