// The snippets of docs/service.md on machines that work on bytes: `kv` as a service.
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <iostream>
#include <span>
#include <string_view>
#include <vector>

#include "synod/machine/kv.hpp"
#include "synod/service.hpp"

namespace machine = synod::machine;

template <class Command>
std::vector<std::byte> bytes_of(Command const& command) {
  std::vector<std::byte> bytes(64);
  bytes.resize(machine::encode_command(command, bytes).value());
  return bytes;
}
auto const visits = std::as_bytes(std::span{std::string_view{"visits"}});

// begin caller
// Counts to 100, all at once and in order.
struct counting final : synod::adapters::loop_caller {
  explicit counting(synod::adapters::call_host& of) : node(of), order(of.new_order()) {
    node.attach(*this);
  }
  void on_turn() noexcept override {
    auto const until = synod::from_chrono(std::chrono::steady_clock::now()) + synod::seconds(10);
    while (sent < 100) {
      node.add({++sent}, synod::delivery::exactly_once, order, until, one_more);
    }
  }
  void on_reply(synod::ticket, synod::call_status status,
                std::span<std::byte const>) noexcept override {
    ++(status == synod::call_status::done ? done : failed);
  }
  void on_end(synod::service_error const*) noexcept override {}

  synod::adapters::call_host& node;
  std::uint64_t order, sent = 0, done = 0, failed = 0;
  std::vector<std::byte> one_more = bytes_of(machine::kv_add{visits, 1});
};
// end caller

int main() {
  // begin calls
  synod::service<machine::kv> keys{{.id = 1, .peers = "1=127.0.0.1:0", .data = synod::in_memory}};
  keys.call(synod::byte_command{bytes_of(machine::kv_add{visits, 5})}).value();
  std::vector<std::byte> const response =
      *keys.call(synod::byte_question{bytes_of(machine::kv_count{})});
  // end calls
  if (synod::decode<machine::kv_response>(response)->number != 1) return 1;

  // begin attach
  boost::asio::io_context loop;
  synod::service<machine::kv> in_loop{
      loop, {.id = 1, .peers = "1=127.0.0.1:0", .data = synod::in_memory}};
  counting caller{in_loop.node()};
  while (caller.done + caller.failed < 100) loop.run_one();
  in_loop.stop();  // before its caller is gone
  // end attach
  if (caller.failed != 0) return 2;

  // Limits under which calls would wait in vain are refused.
  synod::service_options const outside{
      .id = 1, .peers = "1=127.0.0.1:0", .data = synod::in_memory, .clients = "127.0.0.1:0"};
  for (auto const& wrong : {synod::service_tuning{.limits = {}},
                            synod::service_tuning{.limits = {}, .sessions = {.window = 16}},
                            synod::service_tuning{.limits = {1, 64, 1, synod::seconds(1)}},
                            synod::service_tuning{.max_call_bytes = 4096}}) {
    try {
      synod::service<machine::kv> const never{outside, {}, wrong};
      return 3;
    } catch (synod::service_error const& why) {
      std::cout << why.what() << '\n';
    }
  }
  return 0;
}
