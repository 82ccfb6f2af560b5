// SPDX-License-Identifier: BSL-1.0
// The database's thread: what runs in it, and what continues while it is busy.
#include <atomic>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <condition_variable>
#include <fstream>
#include <future>
#include <mutex>
#include <set>
#include <string>
#include <thread>

#include "examples/disk/lmdb_store.hpp"
#include "synod/adapters/files/restore.hpp"
#include "synod/sim/check_disk_machine.hpp"
#include "tests/runtime/disk/site.hpp"

// NOLINTBEGIN(bugprone-chained-comparison): Catch2's assertions expand to one
namespace synod::test::threads {

/// Sees each call of a `watched_store`, and holds those of one name.
class watcher {
 public:
  void on_call(std::string const& name) {
    std::unique_lock lock{mutex_};
    threads_.insert(std::this_thread::get_id());
    if (name == held_) is_holding = true;
    released_.wait(lock, [&] { return name != held_; });
  }
  void hold(std::string const& name) {
    std::scoped_lock const lock{mutex_};
    held_ = name;
    released_.notify_all();
  }
  std::size_t threads() {
    std::scoped_lock const lock{mutex_};
    return threads_.size();
  }
  std::atomic<bool> is_holding{false};

 private:
  std::mutex mutex_;
  std::condition_variable released_;
  std::set<std::thread::id> threads_;
  std::string held_;
};

struct watched_store : file_store {
  watched_store(std::string const& directory, std::shared_ptr<watcher> by)
      : file_store(directory), seen(std::move(by)) {
    seen->on_call("open");
  }
  ~watched_store() override { seen->on_call("close"); }

  using file_store::apply;
  void apply(example::put const& call) { seen->on_call("apply"), file_store::apply(call); }
  std::optional<std::string> query(example::get const& call) const {
    return seen->on_call("query"), file_store::query(call);
  }
  void commit(std::string_view bytes) override {
    seen->on_call("commit"), file_store::commit(bytes);
  }
  void clear() override { seen->on_call("clear"), file_store::clear(); }
  std::string checkpoint() override {
    return seen->on_call("checkpoint"), file_store::checkpoint();
  }
  std::uint64_t size_bytes() override { return seen->on_call("size"), file_store::size_bytes(); }
  std::unique_ptr<disk_view> freeze() override {
    return seen->on_call("freeze"), file_store::freeze();
  }

  std::shared_ptr<watcher> seen;
};

inline std::string page(std::uint16_t port, std::string const& path) {
  boost::asio::io_context loop;
  boost::asio::ip::tcp::socket socket{loop};
  boost::system::error_code ended;
  std::string text;
  (void)socket.connect({boost::asio::ip::address_v4::loopback(), port}, ended);
  boost::asio::write(socket, boost::asio::buffer("GET " + path + " HTTP/1.0\r\n\r\n"), ended);
  boost::asio::read(socket, boost::asio::dynamic_buffer(text), ended);
  return text;
}

TEST_CASE("one thread makes all calls, and status requests do not wait for it") {
  std::string const held = GENERATE(as<char const*>{}, "open", "clear", "apply", "query", "commit");
  site const at;
  at.start(1)->backup(at.here / "backup");
  service_options options = at.options(1);
  std::uint16_t const port = free_port();
  options.status = "127.0.0.1:" + std::to_string(port);
  options.data = at.here / "restored";
  restore_backup(at.here / "backup", options);

  auto const seen = std::make_shared<watcher>();
  bool const is_at_start = held == "open" || held == "clear";
  if (is_at_start) seen->hold(held);
  auto value = std::async(std::launch::async, [&] {
    service<watched_store> node{options, open_database<watched_store>(at.database(2), seen)};
    if (!is_at_start) seen->hold(held);
    node.call(example::put{"a", "x"}).value();
    node.backup(at.here / "second");
    node.call(example::put{"b", "x"}).value();
    bool const has_waited = held != "commit" || eventually([&] { return seen->is_holding.load(); });
    return node.call(example::get{"a"}).value() == "x" && has_waited;
  });
  CHECK(eventually([&] { return seen->is_holding.load(); }));
  CHECK(mentions(page(port, "/livez"), "200 OK"));
  CHECK(mentions(page(port, is_at_start ? "/readyz" : "/metrics"),
                 is_at_start ? "starting" : "synod_leads"));
  seen->hold("");
  CHECK(value.get());
  CHECK(seen->threads() == 1);
}

TEST_CASE("a constructor that throws in the database's thread stops the start") {
  site const at;
  std::ofstream{at.database(1)} << "a file";
  CHECK(mentions(at.error_at_start(), "the database failed in its constructor"));
}

TEST_CASE("LMDB follows the rules, is copied to a new node, and restarts") {
  using example::lmdb_store;
  // begin check
  auto const open = [](std::string const& directory) {
    return synod::open_database<lmdb_store>(directory);
  };
  synod::disk_report const report = synod::check_disk_machine(open, draw_call);
  // end check
  INFO(report.text());
  CHECK(report);

  site at;
  at.keep_entries = 0;
  auto first = at.start<lmdb_store>(1);
  std::uint64_t length = 0;
  while (first->metrics().compacted == log_index{})
    length = first->call(example::append{"a", "x"}).value();
  auto second = at.start<lmdb_store>(2, 2, true);
  REQUIRE(eventually([&] { return second->metrics().state_verified != log_index{}; }));
  second.reset();
  CHECK(at.start<lmdb_store>(2, 2, true)->call(example::append{"a", "x"}).value() == length + 1);
}

TEST_CASE("the check finds a transaction that would change threads") {
  struct bound_store : file_store {
    using file_store::file_store;
    void commit(std::string_view bytes) override {
      if (owner != std::this_thread::get_id()) throw std::runtime_error("another thread");
      file_store::commit(bytes);
    }
    std::thread::id owner = std::this_thread::get_id();
  };
  auto const by_value = [](std::string const& at) { return bound_store{at}; };
  auto const in_place = [](std::string const& at) { return open_database<bound_store>(at); };
  CHECK(mentions(check_disk_machine(by_value, draw_call, 1).text(), "another thread"));
  CHECK(check_disk_machine(in_place, draw_call, 1));
}

TEST_CASE("the check reports a call that does not return") {
  auto const seen = std::make_shared<watcher>();
  seen->hold("commit");
  auto const subject = synod::detail::machine_subject::of<watched_store>(
      [&](std::string const& at) { return open_database<watched_store>(at, seen); }, draw_call);
  CHECK(mentions(synod::detail::check_subject(subject, 1, seconds(1)).text(), "has not returned"));
  seen->hold("");
  CHECK(eventually([&] { return seen.use_count() == 1; }));
}

}  // namespace synod::test::threads

// NOLINTEND(bugprone-chained-comparison)
