// SPDX-License-Identifier: BSL-1.0
// Any bytes as a snapshot, a log entry, a script, and a transaction with one command per line.
// Replicas with different hash seeds must agree.
#include <cstdint>
#include <cstdlib>
#include <iterator>
#include <sstream>

#include "apps/server/redis_machine.hpp"

namespace {

using namespace synod_server;

void apply_twice(redis_machine first, std::span<std::byte const> entry) {
  byte_list saved;
  first.save(saved);
  redis_machine second = redis_machine{1}.restored(saved).value();
  byte_list one(4096), other(4096);
  bool const same_size = first.apply({1}, entry, one) == second.apply({1}, entry, other);
  if (!same_size || one != other || first != second) std::abort();
}

void apply_commands(byte_list const& list) {
  apply_twice(
      {}, encode_batch(
              {.limits = {.steps = 50'000}, .kind = batch_kind::transaction, .commands = list}));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
  auto const input = std::as_bytes(std::span{data, size});
  auto const restored = redis_machine{}.restored(input);
  apply_twice(restored ? *restored : redis_machine{}, input);

  std::string const text{arguments::text_of_bytes(input)};
  byte_list list;
  append_command(list, std::vector<std::string_view>{"eval", text, "0"});
  std::istringstream lines{text};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream in{line};
    std::vector<std::string> const words(std::istream_iterator<std::string>{in}, {});
    if (!words.empty())
      append_command(list, std::vector<std::string_view>(words.begin(), words.end()));
  }
  apply_commands(list);
  return 0;
}
